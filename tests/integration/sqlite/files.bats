#!/usr/bin/env bats
# The files of sqlite:: in backups, and when they are lost.
# shellcheck disable=SC2154 # variables of the helpers

load shop
load "$CELL_TOP/tests/lib/disks"

@test "a backup has the files and their keys, and a restore makes watchers start again" {
	build
	./shop add ada
	cell -q backup "$dir/node.tar"
	./shop add bob
	last=$(sql 'SELECT last FROM _cell_state')
	cell -q down
	wait "$core"
	rm -r "${CELL_STATEDIR:?}"/*
	cell -q restore --same-node "$dir/node.tar"
	node_run
	[ "$(./shop)" = '1 ada 10' ]
	[ "$(./shop pin 1)" = hush ]
	./shop add eve
	run ! watch "$last"
	[[ $output == *OUT_OF_RANGE* ]]
}

@test "a file that is lost or damaged is reported, and never begun anew in silence" {
	build
	./shop add ada
	file=$(cell sqlite path shop)
	last=$(sql 'SELECT last FROM _cell_state')
	rm "$file"
	run -1 ./shop twice 1
	[[ $output == *"dev.db is missing"* ]]
	until_so 60 health_says 'cell sqlite drop --force shop'

	cell -q retire sqlite
	rm -f "$file"-*
	echo 'This is a text, and no database.' >"$file"
	run -1 ./shop get 1
	until_so 60 health_says 'dev.db: file is not a database'

	run ! cell sqlite drop shop
	cell sqlite drop --force shop
	./shop add bob
	[ "$(./shop)" = '1 bob 10' ]
	# A watch cannot go on from a point of the lost file.
	[ "$(sql 'SELECT pruned FROM _cell_state')" -gt "$last" ]
	until_so 60 cell -q health
}

@test "a full disk refuses writes, loses nothing, and is reported until there is room" {
	cell -q retire sqlite
	state=$CELL_STATEDIR/sqlite.shipped
	mount -t tmpfs -o "size=64M,$(stat -c mode=%a,uid=%u,gid=%g "$state")" tmpfs "$state" ||
		skip "no small disk: for root only"
	disk=$state
	cell -q run sqlite
	build
	./shop add ada
	until_so 20 disk_shrink "$disk"
	run ! ./shop twice 1
	[[ $output == *"disk is full"* ]]
	run -1 build "$(more '[[sqlite::computed(id * 30)]] int64_t triple;')"
	[[ $output == *"disk is full"* ]]
	[ "$(sql 'SELECT balance FROM account')" = 10 ]
	until_so 60 health_says 'disk is full'
	mount -o remount,size=64M "$disk"
	build
	./shop twice 1
	until_so 60 cell -q health

	cell -q retire sqlite
	until_so 20 disk_shrink "$disk"
	cell -q run sqlite
	until_so 60 health_says 'disk is full'
	mount -o remount,size=64M "$disk"
	until_so 60 cell -q health
	[ "$(./shop)" = '1 ada 20' ]
}

@test "a node without a sandbox opens its files, and prints their real paths" {
	cell -q down
	wait "$core"
	# shellcheck disable=SC2317 # node_run calls it
	unsandboxed() { exec "$@" --no-sandbox; }
	NODE_IN=unsandboxed node_run
	cell -q run sqlite
	build
	./shop add ada
	[ "$(sql 'SELECT owner FROM account')" = ada ]
}

@test "a file of format 1 is read" {
	sqlite3 dev.db <"$CELL_TOP/tests/formats/sqlite-1.sql"
	cell sqlite adopt shop dev.db
	run -0 build
	[[ $output != *"table account"* ]]
	./shop twice 1
	[ "$(./shop)" = '1 ada 20 red green' ]
}
