#!/usr/bin/env bats
# Aggregates in each kind of database, and programs that change.

load bank
load "$CELL_TOP/tests/lib/follow"

setup() {
	compile_setup
	node_start
}

teardown() {
	postgres_stop
	node_stop
}

all_stories() {
	bank_start
	story_of_a_race
	story_of_the_past 1 50
	story_of_a_rebuild
}

@test "a rebuild replaces the rows of a projection while events come" {
	bank_start
	story_of_a_rebuild
}

@test "aggregates and projections on raft tables" {
	place=raft
	all_stories
	[ "$(cell db tables --json | jq -r '[.[].mode] | unique[]')" = raft ]
}

@test "aggregates and projections on PostgreSQL" {
	place=postgres
	all_stories
	cell call bank Name '{"id": 1, "owner": "Ada"}'
	run ! bank_build '/SPARE/d'
	[[ $output == *"account has stored events 'named', and no apply for them"* ]]
}

@test "nothing that is renamed or removed starts empty" {
	bank_start '/SPARE/d'
	mv bank older
	bank_start
	deposit 1 5
	cell call bank Name '{"id": 1, "owner": "Ada"}'
	run ! bank_build '/SPARE/d'
	[[ $output == *"error: "*"account has stored events 'named', and no apply for them"* ]]
	mv older bank
	run ! bank_restart
	[[ $output == *"account has stored events 'named', and no apply"* ]]

	# A renamed event keeps its stored name, and the numbers of its fields.
	event='s/named/called/g; /on_name/s/events::apply/&(name = "named")/'
	bank_build "$event; s/\(const char \*owner;\) \(int32_t age;\)/\2 \1/; s/in->owner, 1/1, in->owner/"
	run ! bank_restart
	[[ $output == *"the stored events 'named' have 'owner' as field 1; give that member cell::field(1)"* ]]

	aggregate='s/account/purse/g'
	bank_build "$aggregate"
	run ! bank_restart
	[[ $output == *'write events::aggregate(name = "account"), else [[events::retired("account")]];'* ]]
	bank_start "$aggregate; s/snapshot = 100/name = \"account\"/; s/\"purse\"/\"account\"/"
	[ "$(loaded 1 '"\(.balance) \(.owner)"')" = "5 Ada" ]
	bank_start "$aggregate; \$a [[events::retired(\"account\")]];"
	[ "$(loaded 1 .version)" = 0 ]
}

@test "a new projection gets the events from before, and a revision keeps snapshots" {
	revision='s/snapshot = 100/&, revision = 1/'
	bank_start "$revision; /events::projection/,\$d"
	deposit 4 2 100
	until_so 30 prints 100 eval "cell stream topics bank.account --json | jq -r '.topics[0].messages'"
	bank_build "$revision"
	bank_restart
	until_so 30 prints 200 branch 4
	until_so 30 prints 0 eval "cell db count bank/cell_next_branch"
	[ "$(loaded 4 '"\(.balance) \(.applied // 0)"')" = "200 0" ]
	[ "$(branch 4)" = 200 ]
}

@test "without a build id, a new first value of a variable ends the snapshots" {
	libs+=' -Wl,--build-id=none'
	bank_start '$a int rate = 1;'
	deposit 4 2 100
	bank_restart
	[ "$(loaded 4 '.applied // 0')" = 0 ]
	bank_build '$a int rate = 2;'
	bank_restart
	[ "$(loaded 4 '.applied // 0')" = 100 ]
}

@test "events, a snapshot and positions of format 1 go on" {
	gunzip <"$CELL_TOP/tests/formats/events-1.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	bank_start 's/snapshot = 100/&, revision = 1/'
	[ "$(loaded 1 '"\(.balance) \(.owner) \(.version) \(.applied)"')" = "206 Ada 104 3" ]
	deposit 1 1
	until_so 30 prints 207 branch 1
}

@test "the examples of the pages work" {
	project_enter "$dir/bank" bank
	blocks events-macros.7 EXAMPLES | grep -v '^\.\\"' >bank.c
	printf '%s\n' '[cell]' 'exec = bank' '[uses]' 'celldb = app macro' 'stream = app' 'events = macro' >bank.cell
	cellc --start $flags -o bank bank.c $main "-L$CELL_BUILD/lib" -lcell-events $libs
	cell -q run .
	follow cell-events.1 EXAMPLES
}
