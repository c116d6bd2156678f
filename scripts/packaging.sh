#!/bin/sh
# Join scripts/debian and what the cells declare into the folder that dpkg-buildpackage reads.
set -eu

usage() {
	cat <<'TXT'
usage: packaging.sh [-h] FOLDER

Makes the new FOLDER a copy of scripts/debian, with the build dependencies for this release of
Debian. A cell with a file debian.control gets the package cell-NAME, which has its daemon,
its verbs and their pages. That file is its paragraph of debian/control.
A cell gets none if both Debian and this machine lack its library.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
[ $# -eq 1 ] || { usage >&2; exit 2; }
mkdir "$1"
folder=$(realpath "$1")
cd "$(dirname "$0")/.."

# files NAME VERB...: the contents of the package
files() {
	[ ! -e "cells/$1/main.c" ] || echo "usr/lib/cell/cells/$1"
	for word; do
		for section in 1 8; do
			page=cell-$word.$section
			[ ! -e "man/$page" ] || echo "usr/share/man/man$section/$page"
		done
	done
	shift
	for verb; do
		echo "usr/bin/cell-$verb"
	done
}

cp -R scripts/debian/. "$folder"
depends=$(sh scripts/install-deps.sh -l build-depends)
sed -i "s/@BUILD_DEPENDS@/$(echo "$depends" | paste -sd, | sed 's/,/, /g')/" "$folder/control"

cells=$(MAKEFLAGS='' make -s --no-print-directory list-cells)
omitted=$(MAKEFLAGS='' make -s --no-print-directory list-omitted)
: >"$folder/not-installed"
echo "$cells" | while read -r name _ verbs; do
	control=cells/$name/debian.control
	[ -e "$control" ] || continue
	if echo "$omitted" | grep -qw "$name"; then
		# shellcheck disable=SC2086 # words
		files "$name" $verbs >>"$folder/not-installed"
		continue
	fi
	grep -qx "Package: cell-$name" "$control" || {
		echo "packaging: $control needs the line \"Package: cell-$name\"" >&2
		exit 1
	}
	{ echo; cat "$control"; } >>"$folder/control"
	# shellcheck disable=SC2086 # words
	files "$name" $verbs | sort -u >"$folder/cell-$name.install"
	sed "s/@CELL@/$name/" scripts/debian/retiring.postrm >"$folder/cell-$name.postrm"
	# dpkg drops a suggestion that is also recommended.
	sed -i "s/@CELL_PACKAGES@/cell-$name, &/" "$folder/control"
done
sed -i 's/@CELL_PACKAGES@, //' "$folder/control"
