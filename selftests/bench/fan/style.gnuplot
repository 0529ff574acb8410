# SPDX-License-Identifier: GPL-2.0
# The start of each plot of report.py. The line styles follow its SYSTEMS with a legend:
# AF_GROUP is thick and warm, and a variant with large writes is dashed.
set terminal svg size 760,420 background "white" noenhanced
set key outside Left reverse
set grid
set format y "%.0s%c"
set style line 1 linecolor "#d55e00" linewidth 3 pointtype 7 pointsize 0.7
set style line 2 linecolor "#e69f00" linewidth 3 pointtype 5 pointsize 0.7
set style line 3 linecolor "#d55e00" linewidth 3 pointtype 9 pointsize 0.7 dashtype 2
set style line 4 linecolor "#0072b2" linewidth 1.5 pointtype 6
set style line 5 linecolor "#56b4e9" linewidth 1.5 pointtype 4
set style line 6 linecolor "#0072b2" linewidth 1.5 pointtype 8 dashtype 2
set style line 7 linecolor "#000000" linewidth 1.5 pointtype 6
set style line 8 linecolor "#000000" linewidth 1.5 pointtype 8 dashtype 2
set style line 9 linecolor "#009e73" linewidth 1.5 pointtype 12
