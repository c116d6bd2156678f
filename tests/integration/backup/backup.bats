#!/usr/bin/env bats
# Backups into a folder, to a command, and on a schedule. cell/backup.bats has the file itself.

load "$CELL_TOP/tests/lib/node"

setup() {
	node_start "log = log"
	mkdir "$dir/files"
	cd "$dir/files"
}
teardown() { node_stop; }

schedule_says() { [ "$(cell backup --schedule --json | jq "$1")" = true ]; }
is_unhealthy() { [[ $(cell health) == *"$1"* ]]; }

@test "a folder keeps the last few backups of this node, and all other files" {
	cell -q backup --keep 2 'my saves'
	first=$(echo 'my saves'/*)
	others=('my saves/notes.tar' "my saves/other-20200101-000000.000.tar" "${first%.tar}.tar.gpg")
	touch "${others[@]}"
	cell -q backup --keep 2 'my saves'
	cell -q backup --verify "$first"
	cell -q backup --keep 2 'my saves'
	[ ! -e "$first" ]
	rm "${others[@]}"
	[ "$(find 'my saves' -type f | wc -l)" = 2 ]
	run -2 cell backup --keep 0 'my saves'
	run -2 cell backup --keep 2 "$CELL_STATEDIR/saves"
}

@test "a command gets the backup, and fails it unless it reads all and succeeds" {
	cell -q backup --pipe 'gzip >node.tar.gz'
	gunzip node.tar.gz
	cell -q backup --verify node.tar
	run -1 cell backup --pipe 'cat >/dev/null; echo no room >&2; exit 3'
	[[ $output == *"no room"*"has ended with status 3" ]]
	run -1 cell backup --pipe 'head -c 1 >/dev/null'
	[[ $output == *"has not read the whole backup" ]]
	run -2 cell backup --pipe cat node.tar
}

@test "a schedule outlasts its cell, and health shows a failure until a backup works" {
	cell -q backup --every 1s --pipe "cat >'$PWD/disk/node.tar'"
	until_so 30 is_unhealthy "the last backup has failed"
	until_so 10 sh -c "cell logs backup | grep -q disk/node.tar"
	node_kill backup
	mkdir disk
	until_so 30 schedule_says '.failure == null and .last != null'
	cell -q health backup
	[ "$(cell ps backup --json | jq -r '.instances[].sandbox')" = none ]

	run -2 cell backup --every 1h "$CELL_STATEDIR/saves"
	cell -q backup --every 1h --keep 1 saves
	until_so 30 schedule_says '.every_ms == 3600000 and .last != null and .failure == null'
	cell -q backup --verify saves/*
	cell -q backup --every 0
	schedule_says '.command == null'
}

@test "a schedule and the mark of a restore, in format 1, are read" {
	install -D -t "$CELL_STATEDIR/backup.shipped" "$CELL_TOP"/tests/formats/backup-mesh-1/{schedule,restoring}
	schedule_says '.every_ms == 86400000 and (.command | contains("cat >/dev/null"))'
	is_unhealthy "a restore is not finished"
	run -0 cell call backup Session <<<'{"line": "{\"step\": \"look\"}"}'
	[[ $output == *is_whole*true* ]]
}

@test "a paused schedule, in format 2, is read, and can be dropped" {
	install -D "$CELL_TOP/tests/formats/backup-schedule-2" "$CELL_STATEDIR/backup.shipped/schedule"
	schedule_says '.command == null and (.resume | test("every=1d.*mesh.*keep=7.* /mnt/backups$"))'
	is_unhealthy "a restore has paused the backup schedule"
	cell -q backup --every 0
	cell -q health backup
}

@test "a command that prints the backup has not stored it" {
	for command in cat gzip 'gzip | base64' 'od -v' 'od -v -tx1 | tr -d " "'; do
		run -2 cell backup --pipe "$command"
		[[ $output == "cell backup: the command of --pipe has printed data"* ]]
		[ "${#lines[@]}" = 1 ]
	done
	cell backup --json --pipe 'cat >node.tar; echo stored' --read-back 'cat node.tar' >list 2>said
	grep -qx stored said
	jq -e .cells list
	run -1 grep warning said
	# Messages on stderr may have any size.
	cell -q backup --pipe 'tee node.tar | od -v >&2' 2>/dev/null
}

@test "a command that prints enough for a compressed backup gets a warning" {
	run -0 cell -q backup --pipe 'gzip | od -tx8 -An'
	[[ $output == *"warning: the command of --pipe has printed"*"not kept"* ]]
	run -0 cell backup --pipe 'cat >/dev/null'
	[[ $output == *"the command has read the backup of"* && $output != *saved* ]]
}

@test "a piped backup is not verified unless a command reads it back" {
	run -0 cell -q backup --pipe 'cat >/dev/null'
	[[ $output == *"warning: the backup is not verified"*--read-back* ]]
	run -0 cell -q backup --pipe 'gzip >node.tar.gz' --read-back 'zcat node.tar.gz'
	[ -z "$output" ]
	# The file of the backup before is no proof.
	run -1 cell backup --pipe 'cat >/dev/null' --read-back 'zcat node.tar.gz'
	[[ $output == *"--read-back has printed"*"not the backup"* ]]
	run -1 cell backup --pipe 'cat >node.tar' --read-back 'cat node.tar; exit 3'
	[[ $output == *"--read-back has ended with status 3" ]]
	run -1 cell backup --pipe 'cat >/dev/null' --read-back yes
	run -2 cell backup --read-back 'cat other.tar' other.tar
	run -2 cell backup --every 1d --read-back 'cat node.tar'

	cell -q backup --every 1d --pipe 'cat >/dev/null'
	until_so 30 schedule_says '.last != null and .failure == null and .read_back == false'
	cell -q health backup
	run -0 cell backup --schedule
	[[ $output == *"is not verified"* && $output != *"is whole"* ]]
	cell -q backup --every 1d --pipe 'cat >/dev/null' --read-back true
	until_so 30 is_unhealthy "not the backup"
	cell -q backup --every 1d --pipe "cat >'$PWD/node.tar'" --read-back "cat '$PWD/node.tar'"
	until_so 30 schedule_says '.last != null and .failure == null and .read_back'
}

@test "the record of the last backup, in formats 1 and 3, is read" {
	run -3 cell backup --read-back true
	for format in 1 3; do
		install -D "$CELL_TOP/tests/formats/backup-last-$format" "$CELL_STATEDIR/backup.shipped/last"
		run -1 cell backup --read-back 'echo other'
		cell backup --read-back 'echo hello'
	done
}

@test "health fails when the file of the last scheduled backup is gone" {
	cell -q backup --keep 2 'my saves'
	older=$(echo 'my saves'/*)
	cell -q backup --every 1d 'my saves'
	until_so 30 schedule_says '.last != null and .failure == null'
	cell -q health backup
	find 'my saves' -type f ! -path "$older" -delete
	touch 'my saves/other-29990101-000000.000.tar'
	until_so 10 is_unhealthy "the last backup is lost"
	rm -r 'my saves'
	run -0 cell backup --schedule
	[[ $output == *"is no longer in"* && $output != *"is whole"* ]]

	sh -c "${output##*run: }"
	until_so 30 schedule_says '.last != null and .failure == null'
	until_so 10 cell -q health backup
	cell -q backup --verify 'my saves'/*
}

@test "a schedule warns of a folder in memory" {
	memory=$(mktemp -d /dev/shm/cell-backups.XXXXXX)
	run cell -q backup --every 1d "$memory"
	until_so 30 schedule_says '.last != null'
	rm -r "$memory"
	[[ $status == 0 && $output == *"warning: '$memory' is in memory"* ]]
}

@test "a backup leaves consensus as it was on a lone node" {
	cell -q run celldb
	cell -q backup first.tar
	[ -z "$(node_pids consensus)" ]
	cell -q run consensus
	pid=$(node_pids consensus)
	cell -q backup second.tar
	[ "$(node_pids consensus)" = "$pid" ]
}
