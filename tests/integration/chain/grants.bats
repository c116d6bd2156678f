#!/usr/bin/env bats
# A later cell must not inherit the right to spend.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/lib/bft"

setup() { servers_new 1; }
teardown() { mesh_stop; }

@test "app remove --data ends the grants of chain and bft, but only for its own cells" {
	mkdir -p "$dir/app/clerk"
	cd "$dir/app/clerk"
	gunzip <"$CELL_TOP/tests/formats/chain-1.gz" >backup
	cell db -q restore backup
	printf '#!/bin/sh\nexec sleep 600\n' >cometbft
	cell bft init acme 127.0.0.1:26656 >card
	install -D cometbft "$CELL_STATEDIR/bft.shipped/bin/cometbft"
	cell -q bft found trade card >charter
	cell bft join charter
	for name in clerk other; do
		cell chain grant treasury "$name"
		cell bft grant put "$name"
		cell bft grant transfer "$name"
	done
	clerk_run
	cell forget clerk
	cd "$dir/app"
	printf '%s\n' '[app]' 'cells = clerk' >office.app
	cell -q deploy
	run -0 cell app remove --data office <<<office
	[[ $output == *'chain grant treasury clerk'* && $output == *'bft grant transfer clerk'* ]]
	run -3 cell chain revoke treasury clerk
	run -3 cell bft revoke put clerk
	run -3 cell bft revoke transfer clerk
	cell chain revoke treasury other
	cell bft revoke transfer other
}
