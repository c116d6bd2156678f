#!/usr/bin/env bats
# What `cell health --mesh --redundancy` says of a backup that lacks data, or is lost.

load mesh

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	servers_new 1
}
teardown() { mesh_stop; }

check_says() {
	[[ $(cell health --mesh --redundancy --json | jq -c '.checks[] | select(.check == "backup")') == *"$1"* ]]
}

@test "a backup without the tables warns, and does not count" {
	cell -q run celldb
	run -0 cell -q backup --mesh --without celldb mesh.tar
	[[ $output == *"warning: "*celldb*"does not count"* ]]
	cell -q backup --without celldb node.tar
	check_says 'no backup'
	cell -q backup --mesh whole.tar
	until_so 30 check_says passing
}

@test "the remedy for a lost backup of the mesh says --mesh" {
	cell -q backup --mesh whole.tar
	rm whole.tar
	until_so 30 check_says 'no longer at'
	check_says 'cell backup --mesh'
}

# An application's cell has state, but need not run.
notes_make() { install -D /dev/null "${home[1]}/state/notes/note"; }

@test "each report says what a partial backup lacks" {
	notes_make
	cell -q backup --mesh --every 1d --without notes saves
	until_so 30 sh -c 'cell backup --schedule | grep "the backup of"'
	run -0 cell backup --schedule
	[[ $output == *"is partial: it lacks the data of notes"* && $output != *"is whole"* ]]
	[ "$(cell backup --schedule --json | jq -r .lacks)" = 'the data of notes' ]
	cell health backup
	check_says 'lacks the data of notes'
	run -0 cell backup --verify saves/*.tar
	[[ $output == *"lacks the data of notes"* && $output != *"is whole"* ]]
	run -0 cell backup --read-back 'cat saves/*.tar'
	[[ $output == *"lacks the data of notes"* ]]
	cell -q backup --mesh --force mesh.tar
	tar -xf mesh.tar nodes
	run -0 cell backup --verify nodes/*.tar
	[[ $output == *"lacks the other parts"* && $output != *"is whole"* ]]
	cell -q backup --without notes node.tar
	until_so 30 check_says passing
	CELL_RUNDIR=$PWD/new CELL_STATEDIR=$PWD/new/state run -0 cell -q restore node.tar
	[[ $output == *"lacks the data of notes"* ]]
}

@test "a backup without keys does not count" {
	cell -q backup --no-keys node.tar
	check_says 'lacks the keys'
	run -0 cell backup --verify node.tar
	[[ $output == *"lacks the keys"* && $output != *"is whole"* ]]
	cp "$CELL_TOP/tests/formats/backup-last-partial-1" "${home[1]}/state/backup.shipped/last-partial"
	check_says 'lacks the data of notes'
}

@test "no other backup stands in for the lost file of a schedule" {
	notes_make
	cell -q backup --mesh --every 1d saves
	until_so 30 sh -c 'cell backup --schedule | grep "is whole"'
	mv saves/*.tar "saves/${name[1]}.5e1f09c2.mesh-29990101-000000.000.tar"
	run -8 cell health backup
	cell -q backup --keep 1 saves
	cell -q backup --mesh --keep 1 --without notes saves
	run -8 cell health backup
	cell -q backup --mesh --keep 1 saves
	cell health backup
}
