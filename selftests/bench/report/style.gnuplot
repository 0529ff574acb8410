# SPDX-License-Identifier: GPL-2.0
# The start of the plot of sweep.py. The line styles follow its ORDERS.
set terminal svg size 860,700 background "white" noenhanced
set key at screen 0.5, 0.99 center top vertical maxrows 2 Left reverse width -4
set grid xtics ytics mytics
set logscale xy
set autoscale xfix
set format y "%.0s%c"
set ylabel "messages/s"
set style line 1 linecolor "#56b4e9" linewidth 3 pointtype 4 pointsize 0.7
set style line 2 linecolor "#009e73" linewidth 1.5 pointtype 2 pointsize 0.6
set style line 3 linecolor "#d55e00" linewidth 2 pointtype 7 pointsize 0.5
set style line 4 linecolor "#000000" linewidth 1.5 pointtype 9 pointsize 0.5
set multiplot layout 2,2 margins 0.09, 0.96, 0.08, 0.91 spacing 0.11, 0.1
