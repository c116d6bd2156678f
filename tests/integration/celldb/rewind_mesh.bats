#!/usr/bin/env bats
# A mistaken DELETE is taken back on three servers, under load. Node 4 has no copy.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/sshd"

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}
rows=${REWIND_ROWS:-100000}

teardown() {
	touch "$BATS_TEST_TMPDIR/stop"
	sshd_stop
	replicas_stop
}

old_rows() { db_on 1 count purchase --to "$rows"; }
digest() { db_on 1 scan purchase --to "$rows" --csv | cksum; }
has_begun() { (($(old_rows) > 0)); }

@test "100,000 rows come back, although the rewind and the leader are killed" {
	replicas_start 3 4
	replicas_build "$CELL_TOP/tests/integration/celldb/rewind/buyer.c"
	mesh_on 2 ./buyer >bought 3>&- &
	buyer=$!
	until_so 60 db_on 1 get purchase 1000000
	seq "$rows" | awk '{ printf "{\"id\": %d, \"customer\": %d, \"address\": \"%d High Street\"}\n", $1, $1 % 997, $1 }' |
		db_on 1 put purchase
	before=$(digest)

	db_on 3 sql --write "DELETE FROM purchase WHERE id <= $rows"
	mistake=$(db_on 4 commits purchase --min-rows "$rows" --json | jq '.[-1].commit')
	mesh_on 4 sh -c 'echo $$ >pid; exec cell db rewind purchase --commit "$0" --yes' "$mistake" >first 2>&1 3>&- &
	first=$!
	until_so 60 has_begun
	kill -9 "$(<pid)"
	wait "$first" || true
	(($(old_rows) < rows))

	# shellcheck disable=SC2046 # a command's words
	mesh_on 4 $(sed -n 's/.*finish it with: //p' first) --yes >second 2>&1 3>&- &
	second=$!
	until_so 60 grep -q 'finish it with' second
	leader=$(replicas_leader)
	replicas_kill "$leader" celldb
	replicas_revive "$leader" celldb
	wait "$second" || { cat second; false; }
	cat second
	[ "$(digest)" = "$before" ]

	touch stop
	wait "$buyer"
	[ "$(db_on 1 count purchase --from 1000000)" = "$(<bought)" ]
	# No commit of the rewind keeps other writers waiting for long.
	[ "$(db_on 1 commits purchase --min-rows 1001 --limit 1000 --json | jq '.[-1].commit')" = "$mistake" ]
	until_so 60 db_on 1 verify
}

@test "with --env, it asks on the user's terminal, and its advice names the environment" {
	replicas_start 0 1
	replicas_build "$CELL_TOP/tests/integration/celldb/rewind/buyer.c"
	mesh_on 1 ./buyer >bought 3>&- &
	buyer=$!
	until_so 60 db_on 1 get purchase 1000000
	touch stop
	wait "$buyer"
	before=$(date -u +%FT%T.%6NZ)
	db_on 1 delete purchase --where 'id > 0'
	sshd_start 1
	printf '[app]\ncells = buyer\n[env production]\nservers = %s\n' "${sshd_url[1]}" >shop.app
	: >said
	{
		until_so 60 grep -q 'yes/no' said >&2
		echo yes
	} | CELL_RUNDIR=$PWD/none script -qefc "cell db rewind buyer/purchase --to $before --env production" said
	[ "$(db_on 1 count purchase)" = "$(<bought)" ]
	undo=$(sed -n 's/.*to undo that: //p' said | tr -d '\r')
	CELL_RUNDIR=$PWD/none $undo --yes
	[ "$(db_on 1 count purchase)" = 0 ]
}
