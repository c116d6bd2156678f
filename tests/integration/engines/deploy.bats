#!/usr/bin/env bats
# "Changing the engine" of db-engines(7).
# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup

load "$CELL_TOP/tests/lib/replicas"
load ../events/bank

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

teardown() {
	postgres_stop
	replicas_stop
}

# marks_build ENGINE SED-SCRIPT: the folder ENGINE
marks_build() {
	project_enter "$BATS_TEST_TMPDIR/$1" marks
	sed "$2" "$BATS_TEST_DIRNAME/marks.c" >marks.c
	printf '[uses]\n%s = app macro\n[serves]\nremote = */*\n[deploy]\nwait = 10ms\n' "$1" >marks.cell
	mesh_on 1 cellc --start $flags -o marks marks.c $main $libs
	cd ..
}

has_stars() { [ "$(mesh_on 3 cell call marks GetMark "{\"id\": $1}" | jq .stars)" = "$2" ]; }

# refuses TEXT NODE WORD...
refuses() {
	run ! mesh_on "$2" cell "${@:3}"
	echo "$output"
	[[ $output == *"$1"* ]]
}

@test "rows go from an adopted file to raft tables and back, and never stay behind" {
	replicas_start 3 3 "deployers = node1-$$ node2-$$" "observers = *"
	sqlite3 old.db 'CREATE TABLE mark (id INTEGER PRIMARY KEY, stars INT); INSERT INTO mark VALUES (1, 2)'
	mesh_on 2 cell sqlite adopt marks old.db
	marks_build sqlite ''
	until_so 30 mesh_on 1 cell -q autoscaler
	run -0 mesh_on 1 cell deploy ./sqlite
	[[ $output == *"marks runs only on node2-$$"* ]]
	until_so 30 has_stars 1 4
	refuses "on node2-$$" 3 db scan mark
	refuses "on node2-$$" 3 db migrations marks
	[[ $(db_on 2 tables 2>&1) == *sqlite:marks/mark* ]]
	refuses "Changing the engine" 1 health --mesh --redundancy

	marks_build celldb 's/sqlite::table/&(replicate = "raft")/; s/sqlite::/db::/g'
	refuses "the rows of marks/mark stay in sqlite" 1 deploy ./celldb --grant --node ''
	refuses "on node2-$$, so run this command there" 1 deploy ./celldb --grant --copy-rows
	refuses "cell scale marks 0" 2 deploy ./celldb --grant --copy-rows
	mesh_on 2 cell scale marks 0
	mesh_on 2 cell deploy ./celldb --grant --copy-rows --node ''
	mesh_on 2 cell scale marks 3
	until_so 30 has_stars 1 4
	run -0 db_on 2 put mark id=1 stars=5
	[[ $output == *"there is also sqlite:marks/mark"* ]]
	mesh_on 3 cell call marks CreateMark '{"id": 2, "stars": 7}'
	[ "$(db_on 2 count sqlite:mark 2>&1)" = 1 ]
	[ "$(db_on 2 count celldb:marks/mark 2>&1)" = 2 ]

	refuses "the rows of marks/mark stay in celldb" 1 rollout undo marks --grant
	mesh_on 2 cell scale marks 0
	refuses "outdated rows" 2 rollout undo marks --grant --copy-rows
	remedy=$(sed -n 's/.*replace them: //p' <<<"$output")
	mesh_on 2 $remedy
	mesh_on 2 cell rollout undo marks --grant --copy-rows
	mesh_on 2 cell scale marks 1
	until_so 30 has_stars 1 5
	has_stars 2 7

	echo '; changed' >>sqlite/marks.cell
	run -0 mesh_on 1 cell deploy ./sqlite --plan
	[[ $output == *"only a deploy on node2-$$ can do that"* ]]
}

@test "the deploy of an application takes its events to other engines" {
	compile_setup
	mesh_up 1
	postgres_start
	printf '[app]\ncells = bank\ninstances = 1\n' >"$dir/money.app"
	bank_build
	cell deploy "$dir/money.app" --wait 10ms
	deposit 1 50
	for engine in sqlite postgres; do
		cell scale bank 0
		place=$engine bank_build
		cell deploy "$dir/money.app" --wait 10ms --grant --copy-rows
		cell scale bank 1
		[ "$(loaded 1 .balance)" = 50 ]
	done
}

@test "events without a table do not stay behind either" {
	compile_setup
	mesh_up 1
	project_enter "$dir/till" till
	printf '%s\n' '[uses]' {celldb,sqlite,stream}' = app macro' 'events = macro' >till.cell
	cat >till.c <<-'C'
		#include <cell/events.h>
		[[cell::service("till")]];
		struct [[cell::message]] paid { int64_t cents; };
		struct [[events::aggregate]] account { int64_t balance; };
		[[events::apply]] static void on_paid(struct account *a, const struct paid *e) { a->balance += e->cents; }
		[[cell::handler]] static int pay(struct cell_call *call, const struct paid *in) { return account_emit_paid(call, 1, in); }
	C
	cellc --start $flags -o till till.c $main "-L$CELL_BUILD/lib" -lcell-events $libs
	cell deploy . --wait 10ms
	cell call till pay '{"cents": 5}'
	sed -i 's/aggregate/&(database = "sqlite")/' till.c
	cellc --start $flags -o till till.c $main "-L$CELL_BUILD/lib" -lcell-events $libs
	run ! cell deploy . --wait 10ms
	[[ $output == *"the events and buckets of till stay in celldb"* ]]
	cell scale till 0
	cell deploy . --wait 10ms --copy-rows
	cell scale till 1
	cell call till pay '{"cents": 2}'
	[ "$(cell events at till/account 1 | jq -r .state.balance)" = 7 ]
}

# club_build SED-SCRIPT
club_build() {
	sed "$1" "$BATS_TEST_DIRNAME/personal/club.c" >club.c
	cellc --start $flags -o club club.c $main "$CELL_BUILD"/lib/libcell-{cache,search}.a $libs
}

@test "a deploy seals a column, and no rollback leads back to clear text" {
	compile_setup
	mesh_up 1
	project_enter "$BATS_TEST_TMPDIR/club" club
	printf '%s\n' '[uses]' {celldb,search}' = app macro' {cache,security}' = app' '[deploy]' 'wait = 10ms' >club.cell
	club_build ''
	cell deploy .
	cell call club CreateMember '{"id": 1, "email": "ada@x", "hobby": "chess"}'
	club_build 's/search::index/&, security::subject(id)/; s/db::unique/&, security::pii/'
	refuses "would not survive" 1 deploy . --grant
	cell deploy . --grant --force
	cell db get member --index email ada@x
	[ "$(cell call club GetMember '{"id": 1}' | jq -r .email)" = ada@x ]
	[ "$(cell call club PageMember '{}' | jq -r '.rows[0].email')" = ada@x ]
	[ "$(cell call club Find '{"hobby": "chess"}' | jq -r .email)" = ada@x ]
	refuses "is personal data now" 1 rollout undo club
	sed -i /^security/d club.cell
	refuses "cannot open the personal data" 1 deploy .

	cell security forget --yes club/member:1
	[ "$(cell call club GetMember '{"id": 1}' | jq -r '.email + .hobby')" = chess ]
}

@test "a deploy warns of milliseconds in a new cell_time" {
	compile_setup
	mesh_up 1
	project_enter "$dir/shop" shop
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		struct [[sqlite::table]] visit { [[sqlite::key]] int64_t id; int64_t at; };
		[[cell::handler(service = "shop")]] static int hello(struct cell_call *) { return 0; }
	C
	printf '[cell]\nexec = shop\n[uses]\nsqlite = app macro\n' >shop.cell
	sqlite3 dev.db "CREATE TABLE visit (id INTEGER PRIMARY KEY, at INTEGER); INSERT INTO visit VALUES (1, ${EPOCHSECONDS}000)"
	cell sqlite adopt shop dev.db
	cellc --start $flags -o shop shop.c $main $libs
	cell deploy . --wait 10ms
	sed -i 's/int64_t at/cell_time at/' shop.c
	cellc --start ${flags/-Werror/} -o shop shop.c $main $libs
	run cell deploy . --plan
	[[ $output == *"warning: 'at' of shop/visit"*milliseconds* ]]

	# A first deploy, on a node that has not seen the build.
	mesh_up 2
	cell deploy . --plan
	sqlite3 live.db "CREATE TABLE visit (id INTEGER PRIMARY KEY, at INTEGER); INSERT INTO visit VALUES (1, ${EPOCHSECONDS}000)"
	cell sqlite adopt shop live.db
	run -0 cell deploy .
	[[ $output == *"warning: 'at' of shop/visit"*milliseconds* ]]
}
