#!/usr/bin/env bats
# --keep removes only the backups that this node has made, whatever their names.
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

count() { echo $#; }

refound() {
	mesh_down 1
	rm -r "${home[1]}/state"
	cell -q init --server "${ip[1]}"
	mesh_again 1
	until_so 30 servers_vote 1 1
}

# namesake PLACE FOLDER: the backups go to PLACE, whose files are in FOLDER
namesake() {
	local kind old
	cell -q backup --keep 1 "$1"
	cell -q backup --mesh --keep 1 "$1"
	b2sum "$2"/*.tar >sums
	refound
	for kind in '' .mesh; do
		old=$(basename "$2/${name[1]}$kind"-*.tar)
		cell -q backup ${kind:+--mesh} --keep 1 "$1"
		run -0 cell -q backup ${kind:+--mesh} --keep 1 "$1"
		[[ $output == *"warning: --keep leaves 1 backup "*"$old"* ]]
	done
	b2sum -c sums
	[ "$(count "$2"/*.tar)" = 4 ]
}

@test "an emptied node leaves the backups of its namesake in a folder" {
	namesake saves saves
}

@test "an emptied node leaves the backups of its namesake in a bucket" {
	bucket_start
	namesake "$bucket/saves" "$s3/bucket/saves"
}

@test "the node's key proves a backup without a mark, and the mark one without keys" {
	mkdir saves
	cell -q backup "saves/${name[1]}-20200101-000000.000.tar"
	cell -q backup --mesh "saves/${name[1]}.mesh-20200101-000000.000.tar"
	install -D "$CELL_TOP/tests/formats/backup-maker-1" "${home[1]}/state/backup.shipped/maker"
	for option in --no-keys --no-keys --mesh; do
		run -0 cell -q backup "$option" --keep 1 saves
		[[ $output != *--keep* ]]
	done
	[ "$(count saves/*.tar)" = 3 ]
	cell -q backup --keep 1 saves
	[ "$(count saves/*.tar)" = 2 ]
	cmp "$CELL_TOP/tests/formats/backup-maker-1" "${home[1]}/state/backup.shipped/maker"
}

@test "a server names the backups of the mesh that another has left" {
	mkdir saves
	touch saves/lost.mesh-20200101-000000.000.tar
	run -0 cell -q backup --mesh --keep 1 saves
	[[ $output == *"--keep leaves"*lost.mesh-2020* ]]
}

bucket_start() {
	s3_start
	export AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame
}

# partial PLACE FOLDER: as for namesake
partial() {
	local option
	install -D /dev/null "${home[1]}/state/notes/note"
	cell -q backup --keep 1 "$1"
	b2sum "$2"/*.tar >sums
	for option in --without=notes --without=notes --no-keys --no-keys; do
		cell -q backup "$option" --keep 1 "$1"
	done
	b2sum -c sums
	[ "$(count "$2"/*.tar)" = 3 ]
}

@test "a partial backup pushes no whole one out of a folder" {
	partial saves saves
	run ! cell restore saves
	[[ $output == *"name one of its files"* ]]
	cell -q backup --keep 1 saves
	[ "$(count saves/*.tar)" = 1 ]
}

@test "--keep reads what a backup lacks from the file" {
	install -D /dev/null "${home[1]}/state/notes/note"
	cell -q backup --keep 2 saves
	b2sum saves/*.tar >sums
	cell -q backup --without notes "saves/${name[1]}-29990101-000000.000.tar"
	cell -q backup cut.tar
	head -c -2048 cut.tar >"saves/${name[1]}-29990102-000000.000.tar"
	printf '%s-000000.000\n' 29990101 29990102 >>"${home[1]}/state/backup.shipped/made"
	cell -q backup --keep 2 saves
	b2sum -c sums
}

@test "a partial backup pushes no whole one out of a bucket, and must be named" {
	bucket_start
	partial "$bucket/saves" "$s3/bucket/saves"
	run -2 cell restore "$bucket/saves"
	[[ $output == *"newest backup"*"add that name"* ]]
	cell -q backup --keep 1 "$bucket/saves"
	[ "$(count "$s3"/bucket/saves/*.tar)" = 1 ]
}

@test "a restore does not choose between the backups of two namesakes" {
	local kind files
	bucket_start
	for kind in '' --mesh '' --mesh; do
		cell -q backup ${kind:+"$kind"} --keep 2 "$bucket/saves$kind"
		cell -q backup --verify "$bucket/saves$kind"
	done
	refound
	for kind in '' --mesh; do
		cell -q backup ${kind:+"$kind"} --keep 2 "$bucket/saves$kind"
		files=("$s3/bucket/saves$kind"/*.tar)
		run -2 cell -q restore "$bucket/saves$kind"
		[[ $output == *"${files[2]##*/}"*"${files[1]##*/}"* && $output != *"${files[0]##*/}"* ]]
		cell -q backup --verify "$bucket/saves$kind/${files[1]##*/}"
	done
}

schedule_names() { [[ $(cell backup --schedule 2>&1) == *"$1"* ]]; }

@test "a node that has gone back leaves the backups with its newer data" {
	local newer
	mesh_down 1
	cp -a "${home[1]}/state" snapshot
	mesh_again 1
	cell -q backup --keep 1 saves
	cell -q backup --keep 1 others
	b2sum saves/*.tar others/*.tar >sums
	newer=$(basename saves/*.tar)
	mesh_down 1
	rm -r "${home[1]}/state"
	mv snapshot "${home[1]}/state"
	mesh_again 1
	run -0 cell -q backup --keep 1 saves
	[[ $output == *"may have gone back"*"$newer"* ]]
	cell -q backup --keep 1 others
	cell -q backup --every 1d --keep 1 "$PWD/saves"
	until_so 30 schedule_names "$newer"
	b2sum -c sums
	[ "$(count saves/*.tar)" = 2 ]
	mv "saves/$newer" .
	run -0 cell -q backup --keep 1 saves
	[[ $output != *--keep* ]]
}

@test "--keep knows its backups after an upgrade, and after a restore" {
	local made=${home[1]}/state/backup.shipped/made
	cell -q backup --keep 1 saves
	rm "$made"
	run -0 cell -q backup --keep 1 saves
	[[ $output != *--keep* ]]
	mesh_down 1
	rm -r "${home[1]}/state"
	cell -q restore --same-node saves/*.tar
	mesh_again 1
	run -0 cell -q backup --keep 1 saves
	[[ $output != *--keep* ]]
	cp "$CELL_TOP/tests/formats/backup-made-1" "$made"
	mv saves/*.tar "saves/${name[1]}-20200102-000000.000.tar"
	cell -q backup --keep 1 saves
	[ "$(count saves/*.tar)" = 1 ]
}
