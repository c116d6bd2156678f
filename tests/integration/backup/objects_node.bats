#!/usr/bin/env bats
# A lone node loses an object, and gets it back from its backup.
# shellcheck disable=SC2154 # the libraries set them

load ../blob/suite

setup() { node_start; }
teardown() { node_stop; }

is_locked() { ! flock -n "$(state)/contents" true; }
schedule_fails() { [[ $(cell health backup 2>&1) == *'lacks the bytes of 1 object of album'* ]]; }

@test "a schedule and a restore name the gap, and --objects closes it" {
	album_run
	put cat 'a cat on a mat'
	# The first check of the cell itself must not find the damage.
	until_so 60 test -e "$(state)/verified"
	cell -q backup good.tar
	# This backup waits between its check and its copy.
	exec {lock}>>"$CELL_STATEDIR/celldb/outbox.pause"
	flock $lock
	cell -q backup bad.tar 3>&- &
	until_so 60 is_locked
	damage "$(files)" 0
	flock -u $lock
	wait $!
	cell -q backup --every 1d "$PWD/saves"
	until_so 60 schedule_fails
	CELL_RUNDIR=$dir/new CELL_STATEDIR=$dir/new/state run -0 cell restore saves/*.incomplete.tar
	[[ $output == *'warning: the backup lacks the bytes of 1 object'* ]]

	until_so 60 health_says 'cell restore --objects FILE'
	refused 'this one lacks 1' cell restore --objects bad.tar
	run -2 cell restore --objects --same-node good.tar
	[ "$(cell -q restore --objects --json good.tar | jq -c '[.restored, .missing]')" = '[1,0]' ]
	[ "$(get cat)" = 'a cat on a mat' ]
	until_so 60 cell health blob
}
