# SPDX-License-Identifier: GPL-2.0
# The start of the plot of sweep.py, which has a panel for each pair of variables.
set terminal svg size 960,1680 background "white" noenhanced font ",11"
set key outside right top Left reverse samplen 2
set grid xtics ytics
set logscale y
set autoscale xfix
set ylabel "MB/s"
# The colours go from light to dark as the second variable grows.
set palette defined (0 "#f0b400", 1 "#21918c", 2 "#440154")
unset colorbox
set for [i = 1:9] style line i linecolor palette frac (i - 1) / 8. pointtype i pointsize 0.5
set multiplot layout 6,2
