#!/usr/bin/env bats
# Personal data in tables: db-personal(7).
# shellcheck disable=SC2016,SC2086,SC2154 # SQL has $1; the helpers set lists of words

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	cell -q run celldb
	project_enter "$BATS_TEST_TMPDIR/people" people
	cp "$BATS_TEST_DIRNAME/columns/check.h" .
}

teardown() {
	engine_stop
	node_stop
}

# build NAME [SCRIPT]: that program, after sed has edited it
build() {
	local queries=
	! engine_has_queries || queries=-DQUERIES
	sed -e "${2:-}" "$BATS_TEST_DIRNAME/personal/$1.c" | sed "$to_engine" >"$1.c"
	cellc --start $flags $queries -o "$1" "$1.c" $libs
}

# refuses TEXT COMMAND...
refuses() {
	run ! "${@:2}"
	echo "$output"
	[[ $output == *"$1"* ]]
}

# is_one SUBJECT..., is_two SUBJECT...: how many people the export takes each for
is_one() { for it; do cell security export "people/$it"; done; }
is_two() { for it; do refuses "two people" cell security export "people/$it"; done; }

# is_sure SUBJECT, is_unsure SUBJECT REASON: whether the export knows the history of the id
is_sure() {
	run -0 cell security export "people/$1"
	[[ $output != *"cannot tell"* ]]
}
is_unsure() {
	run -0 cell security export "people/$1"
	[[ $output == *"missing: "*"cannot tell whether an earlier person"*"$2"* ]]
}

# advice_follow: run the command that the last export has named
advice_follow() {
	run -0 eval "$(cut -s -d'`' -f2 <<<"$output")"
	[[ $output == people/* && $output != *"cannot tell"* ]]
}

marks='s/]] guest {/, security::subject(id)&/; s/]] const char/, security::pii&/'

# guests_fill N
guests_fill() {
	seq "$1" | sed 's/.*/{"id": &, "email": "&@x", "name": "n&"}/' | cell -q db put guest
}

# bats test_tags=engines
@test "programs and commands see the values, and no file has them" {
	build people
	./people fill

	[ "$(cell db get customer --index email ada@MARKER --json | jq -c '[.id, .aliases[0], length]')" = '[1,"a MARKER",6]' ]
	cell -q db put customer id=2 phone='3 MARKER'
	cell -q db update parcel --where 'id == 10' town='Rome MARKER'
	[ "$(cell db count parcel --index town --from 'Rome MARKER' --to 'Rome MARKER')" = 6 ]
	rows=$(cell db scan customer --csv)
	cell -q db delete customer --where true
	cell -q db put customer --csv <<<"$rows"
	[ "$(cell db get customer --index email bob@MARKER --json | jq -r .phone)" = '3 MARKER' ]
	refuses "personal data" cell db scan customer --where 'email == "x"'
	refuses "personal data" cell db scan customer --index email --prefix a

	[ "$database" != postgres ] || "$PG_BIN/pg_dump" >"$dir/dump.sql"
	grep -rqa --exclude-dir=people people/customer:1 "$dir"
	run -1 grep -rla --exclude-dir=people MARKER "$dir"

	cell security forget --yes people/customer:1
	./people forgotten

	if [ "$database" != celldb ]; then
		to_engine='' build people
		cell -q db copy customer --from "$database" --to celldb
	fi
	[ "$(cell db sql --json 'SELECT * FROM customer WHERE email = $1' bob@MARKER | jq -r .phone)" = '3 MARKER' ]
	refuses "cell db put" cell db sql --write 'UPDATE customer SET phone = $1' 4
	./people get
	cell -q disable security
	refuses "keys of personal data" ./people get
}

# bats test_tags=engines
@test "a new mark seals the rows, and shuts out the older program" {
	build guest
	guests_fill 1700
	mv guest old
	build guest "$marks"
	refuses "is personal data now" ./old 7@x
	# An older query, or the cell of another node, sends such statements.
	[ "$database" != postgres ] || refuses "does not exist" sql "SELECT name FROM guest"
	refuses "not sealed yet" cell db count guest --index email --from 7@x --to 7@x
	[ "$database" != celldb ] || refuses "not sealed yet" cell db sql 'SELECT name FROM guest'
	# The first run is killed at its first report. Two others go on together.
	mkfifo log
	CELL_LOG=info ./guest 7@x 2>log &
	grep -q sealing_begun log
	kill -9 $! || true
	./guest 7@x >first &
	[ "$(./guest 1700@x)" = "1700 n1700" ]
	wait $!
	grep -x "7 n7" first
	[ "$(CELL_LOG=info ./guest 8@x 2>&1 | grep -c sealing)" = 0 ]

	refuses "security::pii" build guest
	refuses 'of = "people/guest"' build guest "$marks; s#subject(id#&, of = \"shop/other\"#"
	build guest "$marks; s/db::default(\"none\")/db::unique, db::renamed(from = \"name\")/; s/\\([*> ]\\)name\\>/\\1nick/"
	[ "$(./guest 9@x)" = "9 n9" ]
	[ "$(cell db get guest --index nick n500 --json | jq .id)" = 500 ]
}

# bats test_tags=engines
@test "a table does not change if the program could not seal or hash its rows" {
	host='s/db::key.*/& bool has_host; int64_t host;/; s/ifdef QUERIES/if 0/'
	marked="$marks; $host; s/subject(id/subject(host, of = \"inn\/host\"/"
	build guest "$host"
	guests_fill 2
	refuses "2 rows name no subject" build guest "$marked"
	filter=$(sed -n 's/.*the filter \(.*\) finds them.*/\1/p' <<<"$output" | head -1)
	cell -q db update guest --where "$filter" host=1

	unique="$marked; s/db::default(\"none\")/db::unique/"
	cell -q db put guest id=2 name=n1
	build guest "$unique"
	refuses "not sealed yet" cell db put guest id=3 host=1 name=n1
	refuses "have equal values" ./guest 1@x
	cell -q db put guest id=2 name=n2
	[ "$(./guest 1@x)" = "1 n1" ]

	# The index goes, and comes back with the older lock.
	cp .cell/*.schema.lock "$dir"
	build guest "$marked"
	cp "$dir"/*.schema.lock .cell
	refuses "without the index once" build guest "$unique"
}

# bats test_tags=engines
@test "a plain column may have a name like that of a hash" {
	build namesake
	./namesake
}

# bats test_tags=engines
@test "an id that comes again without a forget is not exported" {
	build reuse
	for id in 1 2 3 4; do ./reuse add $id; done
	./reuse delete 1
	./reuse commit 2
	cell -q db delete tenant --where 'id == 3'
	cell -q db delete clerk 3
	./reuse rollback 4
	is_one tenant:1 tenant:4
	./reuse replace 4
	for id in 1 2 3; do ./reuse add $id; done
	is_two clerk:{1,2,3,4} tenant:{1,2,4,3}
	eval "$(cut -s -d'`' -f2 <<<"$output")" | grep Ada
	is_one tenant:3
	./reuse delete 3
	cell -q db put tenant id=3 name=Eve
	is_two tenant:3
	cell -q db delete tenant 3
	cell security forget --yes people/tenant:3
	is_sure tenant:3
	./reuse add 3
	is_sure tenant:3

	cell -q db put clerk id=5 login=eve
	cell -q db put clerk id=6 login=joe
	cell -q db put clerk id=5 login=eva
	cell -q db put clerk id=6 login=eve
	is_one clerk:eva
	is_two clerk:eve
}

# bats test_tags=engines
@test "updates, failed inserts and other rows of a subject are no second person" {
	build reuse
	./reuse add 1
	./reuse clash 2
	./reuse add 2
	keys=$(cell security keys --json | jq .keys)
	./reuse touch 2
	cell -q db put tenant id=2 name=Eve
	cell -q db put desk tenant=2
	[ "$(cell security keys --json | jq .keys)" = "$keys" ]
	is_one tenant:{1,2} clerk:{1,2}
}

@test "the notes of one id have a limit, behind which each export must be confirmed" {
	build reuse
	./reuse add 1
	for _ in $(seq 64); do ./reuse clash 2; done
	keys=$(cell security keys --json | jq .keys)
	./reuse clash 2
	[ "$(cell security keys --json | jq .keys)" = "$keys" ]
	cell security export --same-person people/tenant:2
	is_two tenant:2
}

@test "it does not matter how the first row went, or whether it had personal members" {
	build reuse
	for id in 1 2 3; do ./reuse add $id; done
	cell db sql --write 'DELETE FROM tenant WHERE id < 3'
	./reuse add 1
	cell db sql --write 'INSERT INTO tenant (id) VALUES (2)'
	is_two tenant:{1,2} badge:1

	cell -q db put badge id=3 ends=2001-01-01T00:00:00Z
	cell -q db put badge id=3 tenant=3 ends=2999-01-01T00:00:00Z
	is_two badge:3

	is_one clerk:1
	cell -q db drop --force people/clerk
	./reuse add 4
	cell -q db put clerk id=1 login=1
	is_two clerk:1

	cell disable security
	cell -q db delete badge 4
	refuses "keys of personal data" cell db put badge id=4 tenant=4 ends=2999-01-01T00:00:00Z
	run -3 cell db get badge 4
}

@test "a row from before the mark counts, also in a renamed table" {
	build guest
	guests_fill 2
	build guest "$marks"
	./guest 1@x
	build guest "$marks; s/guest/lodger/g; s/subject(id)/subject(id, of = \"people\/guest\"), db::renamed(from = \"guest\")/"
	cell -q db delete lodger 1
	for id in 1 2 3; do cell -q db put lodger id=$id email=$id@y name=m; done
	is_two guest:1
	is_one guest:{2,3}
}

# bats test_tags=engines
@test "an export tells of a row whose birth nobody has noted" {
	build guest
	guests_fill 2
	build guest "$marks"
	./guest 1@x
	cell -q db put guest id=3 email=3@x name=n3
	is_sure guest:3
	is_unsure guest:1 "without a note"
	advice_follow
	is_sure guest:1
	cell security export --json people/guest:2 | jq -r '.missing[]' | grep "cannot tell"
}

@test "an export without a doubt says what it assumes, in each format" {
	build reuse
	./reuse add 1
	cell security export people/tenant:1 | grep '^assumes: .*older libcell'
	cell security export --csv people/tenant:1 | grep '^assumes,,,.*older libcell'
	cell security export --json people/tenant:1 | jq -e '.missing == [] and .assumes'
	cell security forget --yes people/tenant:1
	cell security export --json people/tenant:1 | jq -e '.assumes == null'
}

# old_seal SUBJECT [CURSOR]: ask for a key, as a library does that leaves no notes
old_seal() {
	cell call security Keys.Fetch \
		"{\"queries\": [{\"purpose\": \"SEAL_NEW\", \"name\": \"people/$1\"}], \"cursor\": ${2:-null}}"
}

@test "an export tells of each write by an older library, and of a row that came and went unseen" {
	build reuse
	for id in 1 2; do ./reuse add $id; done
	cursor=$(old_seal tenant:1 | jq .cursor)
	is_unsure tenant:1 "older libcell"
	advice_follow
	./reuse touch 1
	is_sure tenant:1
	is_sure tenant:2

	# The program must ask again, and not write with the key in its cache.
	old_seal tenant:1 "$cursor" | jq -e '.dropped == ["people/tenant:1"]'
	is_unsure tenant:1 "older libcell"
	keys=$(cell security keys --json | jq .keys)
	old_seal tenant:1
	[ "$(cell security keys --json | jq .keys)" = "$keys" ]

	cell -q db put desk tenant=3
	is_unsure tenant:3 "without a note"
}

# bats test_tags=engines
@test "an export tells of a table that other clients write" {
	if [ "$database" = postgres ]; then
		sql 'CREATE TABLE owner (id bigint PRIMARY KEY)'
		build unseen 's/]] buyer/, db::outside_writes&/'
	else
		build unseen
	fi
	for table in owner buyer; do
		cell -q db put $table id=1
		if [ "$database" = postgres ]; then
			is_unsure $table:1 "other clients"
			advice_follow
			is_unsure $table:1 "other clients"
		else
			is_sure $table:1
		fi
	done
}

@test "an export tells of subjects without a single table, unless they have UUIDs" {
	uuid=01234567-89ab-4def-8123-456789abcdef
	build unseen
	cell -q db put lodger id=1
	cell -q db put visit id=1 visitor=0x${uuid//-/}
	is_sure visitor:$uuid
	is_unsure guest:1 "no single table"
	advice_follow
	is_unsure guest:1 "no single table"
	advice_follow
}

@test "an export tells of a mistyped table without personal members, and so does a forget" {
	build unseen
	cell -q db put buyer id=1
	cell -q db put bill id=5 buyer=1
	for verb in export 'forget --yes'; do
		run -0 cell security $verb people/buyer:1
		[[ $output == *'table people/bill: '*people/byuer:1* && $output != *people/visit* ]]
	done
	cell security export people/byuer:1 | grep 'people/bill, id 5'
}

# In the file, tenant 1 is from a release without notes. 2 was made twice, 3 twice and then
# confirmed, and the insert of 4 has failed.
# bats test_tags=engines
@test "ids are known when the keys are newer than the table" {
	build reuse
	cell -q security restore "$CELL_TOP/tests/formats/personal-notes-1"
	[ "$(./reuse add 0)" = 5 ]
	is_one tenant:{1,3}
	for id in 1 3 4; do ./reuse add $id; done
	is_two tenant:{1,2,3}
	is_one tenant:4
}

@test "a confirmation comes back with the keys" {
	build guest
	guests_fill 2
	cell -q security restore "$CELL_TOP/tests/formats/personal-notes-confirmed-1"
	build guest 's/]] guest {/, security::subject(id)&/'
	is_sure guest:1
	is_unsure guest:2 "without a note"
}

# Only celldb renames a store.
@test "a renamed program keeps its subjects, and a dropped member takes its envelopes" {
	build guest "$marks; s/db::key.*/&[[security::pii]] const char *note;/"
	cell -q db put guest id=1 email=1@x name=n1 note=hi
	run -0 cell db rename people folk
	[[ $output == *'of = "people/guest"'* ]]
	project_enter "$BATS_TEST_TMPDIR/folk" folk
	cp ../people/check.h .
	build guest "$marks; s/subject(id)/subject(id, of = \"people\\/guest\"), db::dropped(\"note\")/"
	[ "$(./guest 1@x)" = "1 n1" ]
	[[ $(cell db describe guest) != *note__sealed* ]]
}

# Only celldb has modes.
@test "replicated tables are sealed too" {
	for mode in raft gossip sharded; do
		edit="s/db::table/&(replicate = \"$mode\")/; s/ifdef QUERIES/if 0/"
		build guest "$edit"
		guests_fill 20
		build guest "$marks; $edit"
		[ "$(./guest 20@x)" = "20 n20" ]
		if [ $mode = gossip ]; then
			was=$(cell db sql --csv 'SELECT hex(email__sealed) FROM guest')
			cell -q db put guest id=20 name=other
			[ "$(cell db sql --csv 'SELECT hex(email__sealed) FROM guest')" = "$was" ]
			[ "$(./guest 20@x)" = "20 other" ]
		fi
		cell -q db drop --force people/guest
	done
}

# bats test_tags=engines
@test "whatever needs the value in the database is a compile error" {
	refuses "cannot be in the key" build guest "$marks; s/db::index/db::key/"
	refuses "cannot be in a check" build guest "$marks; s/db::index/&, db::check(email != \"\")/"
	refuses "no ranges" build guest "$marks; s/guest_by_email/&_with_prefix/"
	refuses "would keep it in plain text" build guest "$marks; s/db::table/&, search::index/; s/db::index/&, search::text/"
	refuses "after set_null" build guest "$marks; s/subject(id/subject(host/; s/db::index, security::pii/db::index/
		s/db::key.*/& bool has_host; [[db::ref(\"guest\", on_delete = \"set_null\")]] int64_t host;/"
	engine_has_queries || return 0
	refuses "cannot read, order or search" build guest "$marks; s/email = /email LIKE /"
	refuses "give it an index" build guest "$marks; s/email = /name = /"
	[ "$database" = postgres ] || return 0
	build guest "$marks"
	echo '[[postgres::query("UPDATE guest SET name = $1")]] int f(struct cell_call *call, const char *name);' >other.c
	refuses "must declare or include" cellc $flags -c other.c
}
