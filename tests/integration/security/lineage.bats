#!/usr/bin/env bats
# A restored copy has a lineage of its own, and changes no file of the original.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/node"
load ../s3/server
load keys

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
	ada=$(sealer seal shop/customer:7 Ada)
	bob=$(sealer seal shop/customer:8 Bob)
}
teardown() {
	[ -z "${s3:-}" ] || s3_stop
	node_stop
}

# shelve NAME: stop the node, and keep its state under that name
shelve() {
	kill "$core"
	wait "$core"
	mv "$dir/state" "$dir/$1"
}
resume() {
	mv "$dir/$1" "$dir/state"
	node_run
}
count() { echo $#; }
schedule_says() { [[ $(cell backup --schedule) == *"$1"* ]]; }

# drill PLACE FOLDER [OPTION]: the backups go to PLACE, whose files are in FOLDER
drill() {
	cell -q backup --keep 1 "$1"
	tar=$1/$(basename "$2"/*.tar)
	first=$(basename "$2"/*.keys)
	b2sum "$2"/* >sums
	shelve original
	cell -q restore "$tar"
	node_run
	forget shop/customer:7
	run -0 cell -q backup --keep 1 "$1"
	b2sum -c sums
	[[ $output == *"$first' still has the keys"*shop/customer:7*"keep it"* ]]
	[[ $output != *delete* ]]
	cell -q backup --every 1h --keep 1 "$1" "${@:3}"
	until_so 60 schedule_says "$first' still has the keys"
	b2sum -c sums
	prints 4 count "$2"/*
	later=$(basename "$2"/personal-*-*.keys)
	shelve copy

	run -0 cell -q restore --statedir "$dir/third" "$tar"
	[[ $output == *"$later' has a later lineage"* ]]
	resume original
	run -0 cell -q backup --keep 1 "$1"
	[[ $output != *.keys* ]]
	run -7 cell security restore "$2/$later"
	[[ $output == shop/customer:7*--forget* ]]
	opens "$ada" Ada
	cell -q security restore --forget "$2/$later"
	is_forgotten "$ada"
	opens "$bob" Bob
	cell -q backup --keep 1 "$1"
	prints '' cell security restore --still-held "$2/$first"
	prints 4 count "$2"/*
}

@test "a drill in the original's folder harms nobody" {
	drill saves saves
}

@test "a drill in the original's bucket harms nobody" {
	s3_start
	export AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame
	cell -q secret set s3 <<<ada:sesame
	drill "$bucket/saves" "$s3/bucket/saves" --secret=s3
}

@test "a copy replaces no named key file, and --same-node continues the copy" {
	cell -q backup --keys named.keys node.tar
	forget shop/customer:8
	cell -q security backup --force named.keys
	b2sum named.keys >sums
	shelve original
	cell -q restore node.tar
	node_run
	is_forgotten "$bob"
	run -8 cell backup --keys named.keys copy.tar
	[[ $output == *'of another lineage'* ]]
	run -7 cell security backup --force named.keys
	b2sum -c sums

	cell -q backup --keep 1 saves
	shelve copy
	cell -q restore --same-node saves/*.tar
	node_run
	cell -q backup --keep 1 saves
	prints 2 count saves/*
}

@test "a copy that has written the original's file forgets nobody there unasked" {
	cell -q backup --keep 1 saves
	shelve original
	cp -a "$dir/original" "$dir/clone"
	resume clone
	forget shop/customer:7
	cell -q backup --keep 1 saves
	shelve clone
	resume original
	run -8 cell backup --keep 1 saves
	run -7 cell security restore saves/*.keys
	opens "$ada" Ada
	mv saves/*.keys .
	cell -q backup --keep 1 saves

	b2sum saves/*.keys >sums
	shelve original
	resume clone
	cell -q security fork
	cell -q backup saves/clone.tar
	b2sum -c sums
}

@test "keys of each format begin a lineage on a new node, unless it takes their place" {
	formats=$CELL_TOP/tests/formats
	for file in keys-backup-{1,2}; do
		shelve "before-$file"
		node_run
		cp "$formats/$file" .
		cell -q security restore "$file"
		prints '2 whole, 1 forgotten' sealer check "$formats/envelopes-1"
		run -7 cell security backup --force "$file"
		cell -q security restore --same-lineage "$file"
		cell -q security backup --force "$file"
		prints "$(head -n 1 "$formats/$file")" head -n 1 "$file"
	done
}

@test "the stored lineage and the mark of a copy are read" {
	formats=$CELL_TOP/tests/formats
	shelve original
	install -Dm600 "$formats/key-slots-1-lineage" "$dir/$KEY_FILE"
	install -Dm600 "$formats/backup-copy-1" "$dir/state/backup.shipped/copy"
	node_run
	cell -q backup --keep 1 saves
	prints "$(head -n 1 "$formats/keys-backup-2")" head -n 1 saves/*.keys
	ls saves/*."$(<"$formats/backup-copy-1")"-*.tar
}

# killed_at CALL N COMMAND...: it dies just before its Nth such system call
killed_at() { run -137 strace -o /dev/null -e "inject=$1:signal=KILL:when=$2" "${@:3}"; }

@test "no node starts on half of a restore" {
	cell -q backup node.tar
	shelve original
	killed_at /^renameat 2 cell -q restore node.tar
	run ! timeout 60 cellcore --rundir "$dir/run" --statedir "$dir/state"
	[[ $output == *"a restore into '$dir/state' did not finish"* ]]
	rm -r "$dir/state"
	cell -q restore node.tar
	node_run
	opens "$ada" Ada
}

@test "a backup from before the first key takes the named keys" {
	cell -q security backup named.keys
	shelve original
	node_run
	cell -q run security
	cell -q backup node.tar
	shelve empty
	cell -q restore --keys named.keys node.tar
	node_run
	opens "$ada" Ada
}

@test "a killed restore leaves no address of the original" {
	conf=$dir/run/node.conf
	echo 'server = 127.0.0.1:7' >>"$conf"
	cell -q backup node.tar
	shelve original
	for n in $(seq 50); do
		rm -rf "$conf" "$dir/state"
		run strace -o /dev/null -e "inject=fsync:signal=KILL:when=$n" cell -q restore node.tar
		[ "$status" = 137 ] || break
		run ! grep '^server' "$conf"
	done
	[[ $n -gt 1 && $status = 0 ]]
	grep '^; server = 127' "$conf"
	node_run
}
