#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# pythondir.sh PREFIX: print the directory below PREFIX in which Python looks for modules.
# Distributions differ in that. If no Python looks below PREFIX, print Debian's directory.
# Without Python, the directory is known only for /usr; otherwise print nothing.
for python in python3 /usr/bin/python3; do
	"$python" - "${1%/}" 2>/dev/null <<-END && exit
		import site, sys
		paths = site.getsitepackages() + [site.getusersitepackages()]
		print(next(path for path in paths if path.startswith(sys.argv[1] + "/lib")))
	END
done
if [ "${1%/}" = /usr ] || command -v python3 >/dev/null; then
	echo "${1%/}/lib/python3/dist-packages"
fi
