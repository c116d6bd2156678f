#!/usr/bin/env bats
# What `cell health --mesh --redundancy` says of a backup that lacks data, or is lost.
# shellcheck disable=SC2154 # the libraries set them

load mesh
load ../s3/server

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	servers_new 1
}
teardown() {
	[ -z "${s3:-}" ] || s3_stop
	mesh_stop
}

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

@test "a backup without keys counts, unless no backup has the mesh key" {
	cell -q backup --no-keys node.tar
	check_says passing
	run -0 cell backup --verify node.tar
	[[ $output == *"lacks the keys"* && $output != *"is whole"* ]]
	cell -q mesh create
	cell -q backup --force --no-keys node.tar
	check_says 'only this node has the mesh key'
	cell -q backup whole.tar
	run -0 cell -q backup --force --no-keys node.tar
	[[ $output != *"does not count"* ]]
	check_says passing
	cell -q backup --force --no-keys whole.tar
	run -0 cell -q backup --force --no-keys node.tar
	[[ $output == *"does not count"* ]]
}

@test "a backup without a cache counts" {
	notes_make
	install -D "$CELL_TOP/tests/formats/backup-last-partial-1" "${home[1]}/state/backup.shipped/last-partial"
	check_says 'lacks the data of notes'
	check_says 'state=cache'
	mkdir "${home[1]}/state/thumbs"
	printf '[cell]\nname = thumbs\nexec = /bin/true\nlabels = state=cache\n' >thumbs.cell
	run ! cell -q run ./thumbs.cell
	cell -q backup --without thumbs --without notes less.tar
	check_says 'no backup'
	run -0 cell -q backup --without thumbs node.tar
	[[ $output != *"does not count"* ]]
	check_says passing
	run -0 cell -q backup --mesh --without thumbs mesh.tar
	[[ $output != *"does not count"* ]]
	check_says passing
}

# replaced WORDS...: they name the place of a backup
replaced() {
	cell -q backup "$@"
	cell -q backup "$@"
	cell -q backup --without notes --pipe 'cat >other.tar'
	check_says passing
	cell -q backup --without notes "$@"
	check_says 'same place'
}

@test "a backup to the same place ends the credit of the last one" {
	notes_make
	s3_start
	export AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame
	replaced --force "$bucket/node.tar"
	replaced --force node.tar
	replaced --pipe 'cat >piped.tar' --read-back 'cat piped.tar'
	cell -q backup --mesh --force mesh.tar
	cp mesh.tar copy.tar
	cell -q backup --force mesh.tar
	check_says 'same place'
	cell -q backup --read-back 'cat copy.tar'
	check_says passing
	cp "$CELL_TOP/tests/formats/backup-last-2" "${home[1]}/state/backup.shipped/last"
	check_says 'same place'
}

@test "a schedule keeps its warnings, and what its backup lacks, over a restart" {
	mkdir saves
	touch saves/lost.mesh-20200101-000000.000.tar
	cell -q backup --mesh --every 1d saves
	until_so 30 sh -c 'cell backup --schedule | grep "keep leaves"'
	cell -q retire backup
	cell -q run backup
	[[ $(cell backup --schedule) == *"keep leaves"* ]]
	touch "saves/${name[1]}.mesh-21000101-000000.000.tar"
	sed "s/ada/${name[1]}/" "$CELL_TOP/tests/formats/backup-last-scheduled-1" >"${home[1]}/state/backup.shipped/last-scheduled"
	run -0 cell backup --schedule
	[[ $output == *"lacks the rows of the region 'us'"* ]]
}

@test "no other backup stands in for the lost file of a schedule" {
	notes_make
	cell -q backup --mesh --every 1d saves
	until_so 30 sh -c 'cell backup --schedule | grep "is whole"'
	mv saves/*.tar "saves/${name[1]}.5e1f09c2.mesh-29990101-000000.000.tar"
	run -8 cell health backup
	touch "saves/${name[1]}.mesh-29990101-000000.000.tar"
	run -8 cell health backup
	cell -q backup --keep 1 saves
	cell -q backup --mesh --keep 1 --without notes saves
	run -8 cell health backup
	cell -q backup --mesh --keep 1 saves
	cell health backup
}
