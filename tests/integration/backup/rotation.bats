#!/usr/bin/env bats
# A backup while `cell secret rotate-key` runs.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/node"

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() { node_stop; }

secret_of() { cell call secret Get "{\"name\": \"$1\"}" | jq -r '.value | @base64d'; }

@test "half a rotation is saved with both keys, and refused without them" {
	folder=$CELL_STATEDIR/secret
	cell -q secret set first <<<one
	cell -q secret set second <<<two
	cp -a "$folder" before
	cell -q secret rotate-key
	mv "$folder/master.key" "$folder/master.key.next"
	cp -a before/master.key before/second.sealed "$folder"

	run ! cell backup --no-keys bare.tar
	[[ $output == *'cell secret rotate-key'* ]]
	[ ! -e bare.tar ]
	cell -q backup whole.tar
	cell -q secret rotate-key
	cell -q backup --no-keys bare.tar

	cell -q down
	wait "$core"
	rm -r "$CELL_STATEDIR"
	run -0 cell restore whole.tar
	[[ $output == *'the keys are those of the backup'*'cell-rotation(7)'* ]]
	node_run
	[ "$(secret_of first) $(secret_of second)" = 'one two' ]
}
