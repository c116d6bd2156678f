#!/bin/sh
# Print the manual page cell-attributes(7), from what the built providers say of their macros.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD attributes.sh [-h]

Starts a node with every cell of cells/ that provides macros, and prints one line for each macro.
It leaves out what scripts/refused-attributes.txt names.
`make lists` writes the result to man/cell-attributes.7.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."
PATH=$(cd "${O:-build}/bin" && pwd):$PATH
temp=$(mktemp -d)
export CELL_RUNDIR="$temp/run" CELL_STATEDIR="$temp/state" CELL_TELEMETRY_HTTP=off
trap 'cell -q down || true; rm -rf "$temp"' EXIT

# The node has no gateway and no peers, and the cell postgres finds no server.
mkdir -m 700 "$CELL_RUNDIR" "$CELL_STATEDIR" "$CELL_STATEDIR/postgres"
printf '[node]\nname = attributes\n' >"$CELL_RUNDIR/node.conf"
echo "host = $temp" >"$CELL_STATEDIR/postgres/postgres.conf"
cell -q up --no-sandbox
providers=$(grep -l '^\[macros\]' cells/*/*.cell | xargs basename -s .cell)
for provider in macro $providers; do
	cell -q run "$provider"
done

# {"sqlite::merge": [], "db::table": ["partitions", ...], ...}
refused=$(grep '^[a-z]' scripts/refused-attributes.txt |
	jq -Rn '[inputs | split(" ") | { key: .[0], value: .[1:] }] | from_entries')

cat <<TXT
.Dd $(LC_ALL=C date '+%B %-d, %Y')
.Dt CELL-ATTRIBUTES 7
.Os
.\\" "make lists" writes this page. Change the macro's text in its provider.
.Sh NAME
.Nm cell-attributes
.Nd every attribute, in one line each
.Sh DESCRIPTION
These are the attributes of the cells that come with Cell.
Each has the names of its arguments, and ends with the places where it can stand.
.Ql cell macro info db::table
describes the arguments.
That command also shows a few attributes and arguments that cannot work, such as those for the replication of an SQLite table.
This page leaves them out.
TXT
for namespace in $(cell macro list --json | jq -r '.[].namespaces[]' | LC_ALL=C sort); do
	page=$namespace-macros.7
	[ -e "man/$page" ] || page=cell-$(echo "$namespace" | tr _ -).8
	[ "$namespace" != dht ] || page=cell_announce.3
	printf '.Ss %s\nSee\n.Xr %s %s .\n.Bl -tag -width Ds -compact\n' \
		"$namespace" "${page%.*}" "${page##*.}"
	cell macro info "$namespace" --json | jq -r --argjson refused "$refused" 'sort_by(.name)[] |
		$refused["\(.namespace)::\(.name)"] as $left_out |
		select($left_out != []) |
		([.arguments[].name] - ($left_out // []) | map("Ar " + .) | join(" , ")) as $arguments |
		".It Ic \(.namespace)::\(.name)\(if $arguments == "" then "" else " Ns Pq " + $arguments end)\n" +
		"\(.doc | split("\n")[0] | gsub("\\. "; ".\n"))\n" +
		".Pq \(.places | join(" , "))"'
	echo .El
done
printf '.Sh SEE ALSO\n.Xr cellc 1 ,\n.Xr cell-providers 7 ,\n.Xr cell-macro 8\n'
