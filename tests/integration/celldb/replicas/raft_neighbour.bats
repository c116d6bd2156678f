#!/usr/bin/env bats
# Other writers go on during a large commit: cells/celldb/raft/stage.c.

load "$CELL_TOP/tests/integration/celldb/replicas/teller"

teardown() { replicas_stop; }

# overtakers TABLE: the deposits that came after its last commit had begun, and ended before it
overtakers() {
	local large
	large=$(db_on 1 commits "$1" --limit 1 --json | jq '.[-1]')
	db_on 1 commits deposit --limit 1000000 --json |
		jq --argjson large "$large" 'map(select(.time > $large.time and .commit < $large.commit)) | length'
}

@test "a neighbour commits while 150,000 rows are deleted" {
	teller_start 3
	teller_on "$leader" fill 0 150000 1
	deposits_begin "$leader" "$follower"
	db_on "$third" sql --write 'DELETE FROM item WHERE id >= 0'
	deposits_end
	(($(overtakers item) >= 10))
	for node in 1 2 3; do
		[ "$(db_on "$node" count item)" = 0 ]
	done
	books_hold 1 2 3
	copies_agree
}

@test "a large commit keeps its rules, a long cascade lets others go on, and both are logged" {
	teller_start 3
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/library.c"
	patiently_on 1 ./library
	seq 20000 | awk '{ printf "{\"id\": %d, \"shelf\": 1, \"number\": %d, \"reader\": \"r%d\"}\n", $1, $1, $1 }' |
		db_on "$leader" put book
	db_on "$follower" sql --write 'UPDATE book SET number = number + 1 WHERE id > 0'
	before=$(db_on 1 scan book --csv | cksum)
	run ! db_on "$follower" sql --write 'UPDATE book SET number = number + 1 WHERE id < 20000'
	[[ $output == *number*20001* ]]

	deposits_begin "$leader"
	db_on "$follower" delete shelf 1
	deposits_end
	(($(overtakers shelf) > 0))
	[ "$(db_on "$third" count book)" = 0 ]
	db_on 1 rewind shelf --commit "$(db_on 1 commits shelf --limit 1 --json | jq '.[-1].commit')" --yes
	[ "$(db_on 1 scan book --csv | cksum)" = "$before" ]
	copies_agree
}

# fill_begin ROUND: start a large commit, and wait until some of its pieces are in the log
fill_begin() {
	local index
	roles_find
	index=$(($(log_of "$leader" committed) + 30))
	mesh_begin "$third" ./teller fill 0 40000 "$1"
	client=$begun
	until_so 300 has_reached "$leader" "$index" "$client"
}

# rounds_are TEXT: at each node
rounds_are() {
	for node in 1 2 3; do
		[ "$(teller_on "$node" rounds | xargs)" = "$1" ]
	done
}

@test "between its pieces, a writer of its table waits, and anybody may die" {
	mesh_apart=unrecorded
	teller_start 3
	links_delay 20ms

	fill_begin 1
	teller_on "$leader" fill 39999 2 9
	mesh_await "$client"
	rounds_are '1 39999 9 2'
	[ "$(db_on 1 count item)" = 40001 ]

	fill_begin 2
	replicas_kill "$follower" celldb
	teller_on "$leader" put
	replicas_revive "$follower" celldb
	mesh_await "$client"
	rounds_are '2 40000 9 1'

	fill_begin 3
	replicas_kill "$leader" celldb
	replicas_revive "$leader" celldb
	mesh_await "$client"
	rounds_are '3 40000 9 1'

	fill_begin 4
	kill -9 "$client"
	mesh_await "$client" || true
	teller_on "$leader" fill 40000 1 8
	[[ $(teller_on 1 rounds | xargs) == [34]' 40000 8 1' ]]
	links_delay 0ms
	copies_agree
}
