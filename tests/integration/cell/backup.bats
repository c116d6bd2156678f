#!/usr/bin/env bats
# cell backup and cell restore on one node. tests/unit/backup/tar_test.c damages each byte.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/deploy"
load "$CELL_TOP/tests/lib/follow"

setup() {
	node_start "resolver = nucleus" "gateway = gateway" "spawn = nucleus"
	mkdir "$dir/files"
	cd "$dir/files"
	new=$dir/new/state
}

teardown() {
	shop_callers_end || true
	copy cell -q down || true
	node_stop
}

# copy COMMAND...: on the node that is restored
copy() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$new "$@"; }
copy_up() {
	copy cell -q init --name "copy$$-$BATS_TEST_NUMBER"
	copy cell -q up
}

how_of() { cell -q backup --verify --json "$1" | jq -r ".cells[] | select(.cell == \"$2\").how"; }
shop_count_is() { [ "$(cell ps shop --json | jq "[.instances[] | select(.state == \"$1\")] | length")" = "$2" ]; }

# backup_under_load: no call fails, and the copy has all calls that had run before
backup_under_load() {
	shop_callers 2 2 2
	until_so 30 shop_ran_more 20
	before=$(shop_ran)
	cell -q backup node.tar
	until_so 30 shop_count_is ready 2
	until_so 30 shop_ran_more "$(shop_ran)"
	shop_callers_check
	[ "$(how_of node.tar shop)" = drained ]
	copy cell -q restore node.tar
	[ "$(cat "$new"/shop/* | wc -c)" -ge "$before" ]
	copy_up
	until_so 30 prints v1 copy shop_label
}

@test "a cell with state is drained, its calls wait, and its instances come back" {
	shop_version v1
	cell -q run "$shop"
	cell -q run --new shop
	backup_under_load
}

@test "a deployed cell is drained, too, and runs from its bundle after the restore" {
	shop_version v1
	cell -q deploy "$shop" --instances 2
	rm -r "$shop"
	backup_under_load
}

@test "a deployed cell is ready again when the backup ends" {
	shop_version v1
	cell -q deploy "$shop"
	shop_label
	# As failures, these drains would hold the next start back for a minute in all.
	for _ in {1..9}; do
		timeout 20 cell -q backup --force node.tar
		shop_count_is ready 1
	done
	[ "$(how_of node.tar shop)" = drained ]
	cell -q backup --without registry --without gateway less.tar
	run -1 copy cell restore --same-node less.tar
	[[ $output == *"--without gateway, so --same-node finds no key"* ]]
	run -0 copy cell restore less.tar
	[[ $output == *"no bundles: deploy each cell again"* ]]
}

@test "a cell does not start while its folder is copied" {
	shop_version v1
	# The holder lives until its input ends. In a container, /proc/locks hides the locks of
	# ended processes, and their waiters.
	exec {lock}> >(flock "$CELL_STATEDIR/shop.paused" sh -c ': >held; cat' 3>&-)
	until_so 30 test -e held
	cell -q run "$shop" {lock}>&- 3>&- &
	until_so 30 grep -qE -- "-> FLOCK .*:$(stat -c %i "$CELL_STATEDIR/shop.paused") " /proc/locks
	[ -z "$(ls "$CELL_STATEDIR/shop")" ]
	exec {lock}>&-
	wait $!
	[ -n "$(ls "$CELL_STATEDIR/shop")" ]
}

@test "a killed backup leaves no file, keeps the old one, and frees the cell" {
	shop_version v1
	cell -q run "$shop"
	echo old >node.tar
	pid=$(node_pids shop)
	kill -STOP "$pid"
	cell -q backup --force node.tar 3>&- &
	until_so 30 shop_count_is draining 1
	kill -KILL $!
	wait $! || true
	kill -CONT "$pid"
	[ "$(ls -A)" = node.tar ]
	[ "$(cat node.tar)" = old ]
	[ "$(shop_label)" = v1 ]
	run -7 cell backup node.tar
	cell -q backup --force node.tar
	[ "$(stat -c %a node.tar)" = 600 ]
	[ "$(ls -A)" = node.tar ]
}

@test "files, modes, links and settings come back, and tar and b2sum read them" {
	state=$CELL_STATEDIR/notes
	mkdir -p "$state/empty" "$state/closed" "$CELL_RUNDIR/greeter.cell.d"
	printf '[limits]\nmemory = 99M\n' >"$CELL_RUNDIR/greeter.cell.d/more.conf"
	head -c 700000 /dev/urandom >"$state/closed/$(printf 'long%.0s' {1..50})"
	echo odd >"$state/"$'a\\b\nc\xff'
	ln -s "$CELL_RUNDIR/key" "$state/link"
	ln -s /state/empty "$state/inside"
	ln -s "$state/empty" "$state/inside-too"
	chmod 751 "$state/closed"
	cell -q disable pinger
	cp -a "$state" wanted
	mkfifo "$state/pipe"
	run -0 cell backup node.tar
	[[ $output == *"state/notes/pipe "*"a socket, pipe or device"* ]]
	[[ $output == *"the link state/notes/link"* && $output != *notes/inside* ]]
	run -2 cell backup "$state/node.tar"
	[[ $output == *"is in the node's state directory"* ]]
	tar -xf node.tar
	b2sum --quiet -c B2SUMS

	copy cell -q restore node.tar
	diff -r --no-dereference wanted "$new/notes"
	[ "$(stat -c %a "$new/notes/closed")" = 751 ]
	[ -e "$new/.disabled/pinger" ]
	cmp "$CELL_RUNDIR/node.conf" "$dir/new/node.conf"
	diff -r "$CELL_RUNDIR/greeter.cell.d" "$dir/new/greeter.cell.d"

	run -3 cell backup --without nobody less.tar
	[ "$(cell backup --without notes --json less.tar | jq -r '.left_out[].name')" = state/notes ]
	run -1 grep state/notes < <(tar -tf less.tar)
}

@test "a cut or changed file is refused, and so is a node with state; nothing changes" {
	mkdir "$CELL_STATEDIR/notes"
	echo precious >"$CELL_STATEDIR/notes/text"
	cell -q backup node.tar
	head -c -1 node.tar >cut.tar
	LC_ALL=C sed s/precious/precioux/ node.tar >changed.tar
	run -1 copy cell restore cut.tar
	[[ $output == *"'cut.tar': it is cut short or changed"* ]]
	run -1 copy cell restore changed.tar
	[[ $output == *"the checksum of 'state/notes/text' is wrong" ]]
	run -1 cell backup --verify changed.tar
	run -1 copy cell restore "$CELL_RUNDIR/node.conf"
	[[ $output == *'not a file of `cell backup`' ]]
	gzip -k node.tar
	run -1 copy cell restore node.tar.gz
	[[ $output == *"decompress it first" ]]
	tar -cf other.tar cut.tar
	run -1 copy cell restore other.tar
	[[ $output == *"packed again" ]]
	[ ! -e "$dir/new" ]

	run -1 cell restore node.tar
	[[ $output == *"a node runs in"* ]]
	mkdir -p "$new/mine"
	run -7 copy cell restore node.tar
	[ "$(ls -A "$new")" = mine ]
	mv "$new/mine" "$new/.restoring"
	copy cell -q init --name kept
	run -0 copy cell restore node.tar
	[[ $output == *"node.conf' stays as it is"* ]]
	grep -qx 'name = kept' "$dir/new/node.conf"
}

@test "the node's key returns only with --same-node, and a member's identity never" {
	echo hush | cell -q secret set word
	cell -q run consensus
	cell -q consensus put color blue
	cell -q run celldb
	cell -q backup node.tar
	[ "$(how_of node.tar consensus) $(how_of node.tar celldb)" = "online online" ]
	copy cell -q restore --same-node node.tar
	diff -r -x clock-offset "$CELL_STATEDIR/gateway" "$new/gateway"
	[ -z "$(ls -A "$new/consensus")" ]
	rm -r "$dir/new"
	copy cell -q restore node.tar
	[ -z "$(ls -A "$new/gateway")" ]
	cmp "$CELL_STATEDIR/secret/master.key" "$new/secret/master.key"
	rm -r "$dir/new"

	run -0 cell backup --no-keys bare.tar
	[[ $output == *state/secret/master.key* ]]
	run -1 grep key < <(tar -tf bare.tar)
	run -1 copy cell restore --same-node bare.tar
	run -0 copy cell -q restore bare.tar
	[[ $output == *"put '$new/secret/master.key' back"*--db-keys* && $output != *gateway* ]]
	[[ $output == *'without a key file, people who were forgotten'* ]]
	[ -e "$new/secret/word.sealed" ]

	rm "$CELL_STATEDIR/secret/master.key"
	run -0 cell backup lost.tar
	[[ $output == *"the master key: systemd keeps it, or it is lost"* ]]
}

@test "a full disk is not blamed on a cell" {
	mkdir "$CELL_STATEDIR/notes" small
	head -c 2000000 /dev/urandom >"$CELL_STATEDIR/notes/text"
	run -1 bwrap --dev-bind / / --size 1048576 --tmpfs "$PWD/small" cell backup small/node.tar
	[[ $output == *"No space left on device" ]]
}

@test "a prepared transaction is decided before celldb is saved" {
	cell -q run celldb
	txn=$(cell call txn begin '{"participants": ["celldb"], "timeout_ms": 30000}' | jq .txn)
	cell call celldb prepare "{\"txn\": $txn, \"coordinator\": \"txn\", \"commit\": {}}"
	run ! cell backup node.tar
	[[ $output == *"a transaction in 'local' is not decided"* ]]
	[ -z "$(ls -A)" ]
	cell call txn commit "{\"txn\": $txn}"
	cell -q backup node.tar
}

@test "a backup of format 1 is restored, by the commands that the restore prints" {
	run -0 copy cell restore "$CELL_TOP/tests/formats/backup-1/node.tar"
	copy_up
	copy sh -c "$(sed -n 's/.*make a new one: //p' <<<"$output")"
	[ "$(copy cell consensus get color)" = blue ]
	[ "$(copy cell db count memo)" = 1 ]
	until_so 30 prints opensesame eval 'copy cell db get card 1 --json | jq -r .pin'
	[[ $(copy cell secret list) == *word* ]]
	[ "$(cat "$new/notes/text")" = precious ]
}

@test "the examples of both pages run as typed" {
	blocks cell-backup.1 EXAMPLES | cut -c3- >typed
	blocks cell-restore.1 EXAMPLES | cut -c3- >>typed
	bash -e typed 3>&-
}
