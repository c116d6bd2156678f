#!/usr/bin/env bats
# The schedule of backups comes back with a mesh, but waits for its owner.

load mesh

teardown() { mesh_stop; }

has_backups() { [ "$(find 'my saves' -name '*.tar' | wc -l)" = "$1" ]; }

@test "a restore pauses the schedule, and names the command that resumes it" {
	cd "$BATS_TEST_TMPDIR"
	servers_new 1
	cell -q backup --mesh --every 1d --keep 3 'my saves'
	until_so 60 has_backups 1
	servers_lose 1

	servers_new 2
	run -0 cell -q restore 'my saves'/*.tar
	[[ $output == *"the backup schedule is paused; to resume it, run on node2-"* ]]
	resume=${output##*: }
	[[ $(cell backup --schedule) == *"to resume it, run: $resume" ]]
	[[ $(cell health) == *"a restore has paused the backup schedule"* ]]
	has_backups 1

	sh -c "$resume"
	until_so 60 has_backups 2
	[[ $(cell backup --schedule) == "every 1d: "*--mesh*--keep=3* ]]
	until_so 30 all_healthy
}

@test "a copy gets no schedule, and does not write into the original's folder" {
	cd "$BATS_TEST_TMPDIR"
	servers_new 1
	cell -q backup --mesh --every 1d 'my saves'
	until_so 60 has_backups 1
	servers_lose 1
	before=$(ls 'my saves')

	servers_new 2
	run -0 cell restore --copy 'my saves'/*.tar
	[[ $output != *resume* ]]
	[[ $(cell backup --schedule 2>&1) == *"this node has no schedule"* ]]
	for words in '--every 1d --continuous' '--keep 2'; do
		# shellcheck disable=SC2086 # several words
		run ! cell backup --mesh $words 'my saves'
		[[ $output == *"this is a copy"* ]]
	done
	run ! cell backup 'my saves/one.tar'
	[ "$(ls 'my saves')" = "$before" ]
	cell -q backup --mesh --keep 2 own
	cell -q backup --mesh --keep 2 own
}
