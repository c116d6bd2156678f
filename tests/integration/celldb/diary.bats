#!/usr/bin/env bats
# What most handlers need: times, lists, guards, and the rule that a write broke.

load diary/diary
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	source=$BATS_TEST_DIRNAME/diary/diary.c
}

teardown() {
	postgres_stop
	node_stop
}

# sql_advises ADVICE CONDITION PARAMETER
sql_advises() {
	run ! cell db sql "SELECT count(*) FROM entry WHERE $2" "$3"
	[[ $output == *"$1"* ]]
}

# microseconds_become_times NAMESPACE: leaves the table `event`
microseconds_become_times() {
	project_enter "$dir/old" old
	cat >old.c <<-C
		#include <cell/cell.h>
		struct [[$1::table]] event { [[$1::key]] int32_t id; [[$1::index, $1::default(now())]] int64_t at; };
	C
	cellc $flags -c old.c
	"rows_$1" 1,253402300799999999 2,253402300800000000
	sed -i s/int64_t/cell_time/ old.c
	run -1 cellc $flags -c old.c
	[[ $output == *'1 row'* ]] || { echo "$output"; false; }
	"rows_$1" 2,-1
	cellc $flags -c old.c
}
rows_db() { printf '%s\n' id,at "$@" | cell db put event --csv; }
rows_postgres() {
	for row; do
		sql "INSERT INTO event VALUES ($row) ON CONFLICT (id) DO UPDATE SET at = excluded.at"
	done
}

@test "on celldb" {
	cell -q run celldb
	MANIFEST='[uses]\ncelldb = all' http_app diary "$source"
	broken_rules_are_named
	times_are_kept
	times_are_queried

	cell db put entry at=2000-01-01T01:00:00+01:00 nick=bob
	[[ $(cell db get entry 2000-01-01T00:00:00Z) == *2000-01-01T00:00:00Z* ]]
	[ "$(cell db scan entry --where 'at > "2030-01-01T00:00:00Z"' --json | jq -r '.. | .at? // empty')" = \
		2031-05-06T07:08:09.123456Z ]
	run -2 cell db get entry 2000-02-30T00:00:00Z
	[[ $output == *'is not a time with a zone, such as'* ]]
	[[ $(http_get '/entries?from=1960-01-01T00:00:00') == *'time with a zone'* ]]
	run ! cell db put entry --csv <<<$'at,nick\n2000-01-01 10:00,bob'
	[[ $output == *'has no zone; name one'* ]]
	sql_advises 'for its date' "datetime(at / 1000000, 'unixepoch') < \$1" 2027-01-01T00:00:00Z
	sql_advises 'AS INTEGER' "strftime('%Y', at / 1000000, 'unixepoch') = \$1" 2026
	sql_advises 'pass 03' "strftime('%m', at / 1000000, 'unixepoch') = \$1" '"3"'
	microseconds_become_times db
	[ "$(cell db scan event --csv | xargs)" = 'id,at 1,9999-12-31T23:59:59.999999Z 2,1969-12-31T23:59:59.999999Z' ]
	rows_db '3,2026-03-04 10:30:00Z' 4,2026-03-04T10:30:00+0000 '5,2026-03-04 11:30:00+01'
	[ "$(cell db scan event --csv | grep -c ,2026-03-04T10:30:00Z)" = 3 ]

	# Characters are not bytes, and every bad field is named.
	cell call diary enrol "{\"nick\": \"ivan\", \"city\": \"$(printf 'я%.0s' {1..40})\", \"street\": \"яя\", \"tags\": [\"😀\"]}"
	fails 'bad field city: 41 characters, at most 40' enrol \
		"{\"city\": \"$(printf 'я%.0s' {1..41})\", \"street\": \"яяя\", \"tags\": [\"a\", \"\"]}"
	[[ $output == *'bad field street: 3 characters, at most 2'*'bad field tags[1]: 0 characters, not 1 to 1'* ]]
	cell call diary pair '{"nick": "a"}'
	fails 'bad field tags[0]: 2 characters' pair '{"nick": "ab", "street": "abc"}'
	[[ $output == *'bad field street: 3'*'INVALID_ARGUMENT: street: 3'* ]]
	cell http openapi diary >api.json
	[ "$(jq -c '[.. | .city? // empty | .maxLength] | unique' api.json)" = '[40]' ]
	[ "$(jq -c '[.. | .tags? | objects | .items | [.minLength, .maxLength]] | unique' api.json)" = '[[1,1]]' ]
	[ "$(jq -c '[.. | .until? // empty | .format] | unique' api.json)" = '["date-time"]' ]
}

@test "on PostgreSQL" {
	postgres_skip
	postgres_start
	cell -q run postgres
	sed 's/\<db::/postgres::/g' "$source" >"$dir/diary.c"
	MANIFEST='[uses]\npostgres = all' http_app diary "$dir/diary.c" -DPOSTGRES
	broken_rules_are_named
	times_are_kept
	times_are_queried

	[ "$(sql 'SELECT DISTINCT pg_typeof(at), pg_typeof(edits) FROM entry')" = \
		'timestamp with time zone|timestamp with time zone[]' ]
	sql "INSERT INTO entry (at, nick) VALUES ('10000-01-01Z', 'ada')"
	fails OUT_OF_RANGE between '{}'
	# An index of another name, which a query breaks.
	sql 'ALTER INDEX writer_email_key RENAME TO mine'
	fails 'rule writer(email)' merge '{"email": "same"}'
	microseconds_become_times postgres
	[ "$(sql "SELECT at AT TIME ZONE 'UTC' FROM event ORDER BY id" | xargs)" = \
		'9999-12-31 23:59:59.999999 1969-12-31 23:59:59.999999' ]
}
