#!/usr/bin/env bats
# What a member of the mesh cannot have others do for it.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() { mesh_up 1; }
teardown() {
	mesh_stop
	rm -rf "$cells"
}

@test "a nucleus starts what another one asks for, and orders nothing elsewhere in its name" {
	cells=$(mktemp -d "${TMPDIR:-/tmp}/cell-cells.XXXXXX")
	chmod 755 "$cells"
	cp "$CELL_BUILD/tests/bin/false_nucleus" "$cells"
	printf '[cell]\nname = nucleus\nexec = false_nucleus %s\n[uses]\nnucleus = app\n' "${name[1]}" >"$cells/nucleus.cell"
	mesh_up 2 "cells = $cells:$CELL_BUILD/cells"
	mesh_join 2
	log=${home[2]}/state/log/nucleus.log
	until_so 5 grep -q 'event=withdraw' "$log"
	tail -n 4 "$log"
	grep -q 'event=start status=OK' "$log"
	grep -q 'event=watch status=PERMISSION_DENIED' "$log"
	grep -q 'event=deploy status=PERMISSION_DENIED' "$log"
	grep -q 'event=withdraw status=PERMISSION_DENIED' "$log"
	mesh_on 1 cell ps --json | grep -q '"greeter"'
}
