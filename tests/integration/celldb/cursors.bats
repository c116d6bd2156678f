#!/usr/bin/env bats
# Cursors that go backwards, in pages, and count: the same program in each database.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/pages" pages
}

teardown() {
	postgres_stop
	node_stop
}

# pages_hold SCRIPT: the program passes, after sed has edited it
pages_hold() {
	sed "$1" "$BATS_TEST_DIRNAME/cursors/pages.c" >pages.c
	cellc $flags -Wno-missing-field-initializers -o pages pages.c $libs
	./pages
}

@test "pages, directions and counts of a local table" {
	pages_hold ''
}

@test "the same of a raft table" {
	pages_hold 's/db::table/&(replicate = "raft")/'
}

@test "the same of a gossip table" {
	pages_hold 's/db::table/&(replicate = "gossip")/; s/, db::unique(nick)//'
}

@test "the same of a sharded table" {
	pages_hold '/ post {/s/db::table/&(replicate = "sharded", key = thread)/'
}

@test "the same on PostgreSQL" {
	postgres_skip
	postgres_start
	cell -q run postgres
	pages_hold 's/db::/postgres::/g'
	# An index ends with the primary key, also with a new one.
	for ns in db postgres; do
		for key in id code; do
			printf '#include <cell/cell.h>\nstruct [[%s]] %s { [[%s]] int64_t %s; [[%s]] int64_t n; };\n' \
				"$ns::table" "of_$ns" "$ns::key" "$key" "$ns::index" >"$ns.c"
			cellc $flags -c "$ns.c"
		done
	done
	[[ $(sql "SELECT indexdef FROM pg_indexes WHERE indexname = 'of_postgres_n_idx'") == *"(n, code)" ]]
	[ "$(cell db count of_db --index n)" -eq 0 ]
}

@test "a crud service lists its rows page by page" {
	printf '[cell]\nname = pages\nexec = %s/pages\n[uses]\ncelldb = app macro\n' "$PWD" >pages.cell
	cat >pages.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("pages")]];
		struct [[cell::message, db::table, db::crud(pages = true)]] city {
			[[db::key]] const char *name;
			const char *note;
		};
	C
	cellc $flags -o pages pages.c $main $libs
	cell -q run .
	printf '{"name": "%s", "note": "n"}\n' Bern Oslo Rome | cell -q db put city
	page() { cell call --json pages PageCity "{$*}"; }
	names() { jq -r '[.rows[].name] | join(" ")'; }
	first=$(page '"limit": 2, "count": true')
	[ "$(names <<<"$first")" = "Bern Oslo" ]
	[ "$(jq -r .count <<<"$first")" = 3 ]
	token=$(jq .nextPageToken <<<"$first")
	[ "$(page "\"pageToken\": $token" | jq -r '.rows[0].name + (.nextPageToken // "")')" = Rome ]
	[ "$(page '"backwards": true' | names)" = "Rome Oslo Bern" ]
	run ! page "\"backwards\": true, \"pageToken\": $token"
	[[ $output == *INVALID_ARGUMENT*"page token"* ]]
	[ "$(cell call --json pages ListCity '{"name": "Oslo"}' | jq -r .name | xargs)" = "Oslo Rome" ]
	# A page of large rows ends early.
	note=$(head -c 600000 /dev/zero | tr '\0' x)
	printf '{"name": "%s", "note": "%s"}\n' Aa "$note" Ab "$note" | cell -q db put city
	token=$(page | jq .nextPageToken)
	[ "$(page "\"pageToken\": $token" | names)" = "Bern Oslo Rome" ]
}
