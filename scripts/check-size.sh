#!/bin/sh
# Hold the core, and each cell, to its own bound on size.
set -eu

CORE_MAX_KIB=21000

usage() {
	cat <<'TXT'
usage: check-size.sh [-h] PREFIX

Prints the KiB that the core and each cell take below PREFIX, where `make install` has put
them. Exits 1 if one is over its bound: NAME_MAX_KIB in cells/NAME/rules.mk, or the default of
cells/rules.mk. This script has the bound of the core.

A cell's files are those in its folder, and the programs, libraries, headers, schemas and
pages that are named after it or its verbs. All others are the core's. A file counts in
blocks of 4 KiB.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
[ $# -eq 1 ] || { usage >&2; exit 2; }
[ -x "$1/bin/cell" ] || { echo "check-size: Cell is not installed in $1" >&2; exit 2; }
cells=$(MAKEFLAGS='' make -s --no-print-directory -C "$(dirname "$0")/.." list-cells)

{
	echo "$cells" | sed 's/^/part /'
	echo "part core $CORE_MAX_KIB"
	find "$1" -type f -printf 'file %s %P\n'
} | awk '
# The longest name of a cell or verb that the name of the file begins with decides.
function part_of(path,    folders, name) {
	name = folders[split(path, folders, "/")]
	if (path ~ /^lib\/cell\/cells\//)
		return folders[4]
	if (path ~ /^share\/cell\/(clients|proto\/google)\//)
		return "core"
	if (path ~ /^share\/cell\// && folders[3] in max)
		return folders[3]
	gsub(/_/, "-", name)
	sub(/^(lib)?cell-/, "", name)
	while (!(name in owner))
		if (!sub(/[-.][^-.]*$/, "", name))
			return "core"
	return owner[name]
}

$1 == "part" {
	parts[++n] = owner[$2] = $2
	max[$2] = $3
	for (i = 4; i <= NF; i++)
		owner[$i] = $2
}

$1 == "file" { kib[part_of($3)] += int(($2 + 4095) / 4096) * 4 }

END {
	printf "%-16s %6s %6s\n", "part", "KiB", "bound"
	for (i = 1; i <= n; i++) {
		part = parts[i]
		is_over = kib[part] > max[part]
		printf "%-16s %6d %6d%s\n", part, kib[part], max[part], is_over ? "  too large" : ""
		if (is_over)
			status = 1
	}
	exit status
}'
