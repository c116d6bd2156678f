# For the stories of cell db rewind on one node.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

pets_start() {
	skip_if_sanitized
	node_start
	cell -q run celldb
	project_enter "$dir/pets" pets
}

# declare_tables: those of the source on stdin
declare_tables() {
	{ echo '#include <cell/cell.h>'; cat; } >pets.c
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c pets.c
}

now() { date -u +%FT%T.%6NZ; }
put() { cell -q db put "$@" >/dev/null; }
write() { cell -q db sql --write "$1" >/dev/null; }
# rows TABLE: as "1,Ada 2,Bob"
rows() { cell -q db scan "$1" --csv | tail -n +2 | tr -d '\r' | xargs; }
last_commit() { cell -q db commits "$1" --json | jq '.[-1].commit'; }
# advice TEXT: run the command that $output has behind TEXT
advice() {
	local line
	line=$(sed -n "s/.*$1: //p" <<<"$output")
	[[ $line == 'cell db rewind '* ]]
	$line --yes
}
