#!/usr/bin/env bats
# All writers of a database wait for a large commit, so its work must grow only with its rows.
# instructions.bats says how instructions are counted.
#
#   a deleted row, if others may refer to its unique column       14030, and its bound is 15 % above
# shellcheck disable=SC2154 # the helpers set them

ROWS=4000

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"
load "$CELL_TOP/tests/lib/node"

setup() {
	skip_unless_countable
	counted_setup
	sed -i "s|^cells = .*|&:$CELL_BUILD/cells|" "$dir/run/node.conf"
}
teardown() { counted_teardown; }

@test "a large DELETE does not compare each row with all others" {
	counted_start "$dir/celldb"
	cell -q run celldb
	project_enter "$dir/pets" pets
	cat >pets.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] owner { [[db::key]] uint64_t id; [[db::unique]] uint64_t card; };
		struct [[db::table]] pet { [[db::key]] uint64_t id; [[db::ref("owner.card")]] uint64_t card; };
	C
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c pets.c
	seq "$ROWS" | jq -c '{id: ., card: .}' | cell db put owner
	counted_stop

	counted_start "$dir/celldb.sh"
	cell -q run celldb
	cell db delete owner --where true
	[ "$(cell db count owner)" = 0 ]
	counted_stop
	each=$(callgrind_annotate --auto=no --inclusive=yes --threshold=100 "$dir/out/celldb.1" |
		awk -v rows="$ROWS" '/:engine_commit / { gsub(",", "", $1); print int($1 / rows); exit }')
	echo "a row: $each instructions"
	((each > 200 && each <= 16100))
}
