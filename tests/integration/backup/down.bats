#!/usr/bin/env bats
# Backups of a mesh go on while a server is down.

load mesh

teardown() {
	[ -z "${frozen:-}" ] || mesh_kill 3
	mesh_stop
}

schedule_lacks() { [[ $(cell backup --schedule --json | jq -r .lacks) == *"$1"* ]]; }

@test "a backup says that it lacks the server, and takes the place of no whole one" {
	cd "$BATS_TEST_TMPDIR"
	servers_new 1 2 3
	cell -q backup --mesh --keep 1 saves
	whole=$(echo saves/*.tar)
	mesh_kill 2

	for _ in 1 2; do
		run -0 cell -q backup --mesh --keep 1 saves
		[[ $output == *"the backup lacks the data of @${name[2]}"* ]]
	done
	files=(saves/*.tar)
	[ "${#files[@]} ${files[0]}" = "2 $whole" ]
	run -0 cell -q backup --verify "${files[1]}"
	[[ $output == *"partial: it lacks the data of @${name[2]}"* ]]

	run ! cell -q backup --mesh --force "$whole"
	[[ $output == *"--without @${name[2]}"* ]]

	cell -q backup --mesh --every 1d --keep 1 saves
	until_so 60 schedule_lacks "@${name[2]}"
	[ -e "$whole" ]
}

@test "a server that hangs is left out too" {
	cd "$BATS_TEST_TMPDIR"
	servers_new 1 2 3
	frozen=$(mesh_freeze 3)
	run -0 timeout 45 cell -q backup --mesh mesh.tar
	[[ $output == *"the backup lacks the data of @${name[3]}"* ]]
}
