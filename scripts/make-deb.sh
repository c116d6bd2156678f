#!/bin/sh
# Build the Debian packages from a release tarball.
set -eu

usage() {
	cat <<'TXT'
usage: make-deb.sh [-h] TARBALL FOLDER

Empties FOLDER, unpacks TARBALL there, and builds the packages for this machine's release
of Debian. Their version names that release and the time of the commit, as in
0.5.0+debian12.20270103061500. Never calls apt.
With DEB_BUILD_OPTIONS set, even to nothing, it also builds packages of debug symbols.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
[ $# -eq 2 ] || { usage >&2; exit 2; }
tarball=$1 folder=$2
name=$(basename "$tarball" .tar.gz)

command -v dpkg-query >/dev/null || {
	echo 'make deb: this needs Debian or a system like it; use "make install"' >&2
	exit 1
}
missing=$(sh "$(dirname "$0")/install-deps.sh" -n deb) || {
	echo "make deb: these packages are missing: $(echo "$missing" | paste -sd' ')" >&2
	echo 'make deb: "scripts/install-deps.sh deb" installs them' >&2
	exit 1
}

umask 022
rm -rf "$folder"
mkdir -p "$folder"
tar -xzf "$tarball" -C "$folder" --no-same-owner
cd "$folder/$name"
sh scripts/packaging.sh debian

# shellcheck source=/dev/null
. /etc/os-release
# All files of the tarball have the time of its commit. apt may skip a package whose version is
# installed already, so each commit gets a higher one.
version=${name#cell-}+$ID${VERSION_ID:-}.$(date -u -r Makefile +%Y%m%d%H%M%S)
cat >debian/changelog <<TXT
cell ($version) ${VERSION_CODENAME:-unstable}; urgency=medium

  * Cell ${name#cell-}, built for $PRETTY_NAME.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -u -R -r Makefile)
TXT

# The options and variables of the calling make are not meant for this build.
unset MAKEFLAGS MFLAGS MAKELEVEL O SAN FUZZ DESTDIR
DEB_BUILD_OPTIONS=${DEB_BUILD_OPTIONS-noautodbgsym} dpkg-buildpackage --build=binary --no-sign
for cell in $(make -s list-omitted); do
	echo "make deb: cell-$cell is left out; to get it, first run: make $cell" >&2
done
cd ..
for package in *.deb; do
	echo "$folder/$package"
done
