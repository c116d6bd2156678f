#!/usr/bin/env bats
# A server whose synchronous standby does not answer: no commit is acknowledged meanwhile.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

WAITING="FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND application_name = 'cell'"

setup() {
	compile_setup
	postgres_skip
	node_start
	postgres_start
	cell -q run macro
	cell -q run postgres
	project_enter "$dir/project" bank
	sed s/db::/postgres::/g "$CELL_TOP/tests/integration/celldb/move/bank.c" >"$dir/bank.c"
	compile_once "$dir/bank.c"
	./bank open
	standby_is away
	./bank add >out 2>&1 3>&- &
	add=$!
	until_so 30 prints 1 sql "SELECT count(*) $WAITING AND query = 'COMMIT'"
}

teardown() {
	postgres_stop
	node_stop
}

# standby_is NAME: commits wait for it from now on
standby_is() {
	sql "ALTER SYSTEM SET synchronous_standby_names = '$1'"
	sql 'SELECT pg_reload_conf()'
	until_so 30 prints "$1" sql 'SHOW synchronous_standby_names'
	# The checkpointer tells the sessions.
	sql CHECKPOINT
}

# is_unsure TEXT: the program is told that the deposit may have happened or not
is_unsure() {
	local status=0
	wait "$add" || status=$?
	[ $status -eq 4 ]
	grep "$1" out
}

@test "a commit whose wait for the standby is cancelled is not acknowledged" {
	sql "SELECT pg_cancel_backend(pid) $WAITING"
	is_unsure 'its synchronous standby has not confirmed'
}

@test "a repeated commit is not answered from what only the primary has" {
	kill -STOP "$(node_pids postgres)"
	sql "SELECT pg_terminate_backend(pid) $WAITING"
	until_so 30 prints 1 sql 'SELECT sum(balance) FROM account'
	node_kill postgres
	until_so 30 prints 1 sql "SELECT count(*) $WAITING AND query LIKE '%uuid_send%'"
	standby_is ''
	wait "$add"
	[ "$(./bank say)" = '1 0' ]
}

@test "a repeated commit is no conflict while its first try waits for the standby" {
	node_kill postgres
	is_unsure 'an earlier try of this commit has not ended'
	standby_is ''
	until_so 30 prints '1 0' ./bank say
}
