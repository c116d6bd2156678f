#!/usr/bin/env bats
# After kills during writes, and after a long stop, an index equals a new one.
# `make check-search` runs this with 100 kills.

load shop

setup() {
	export CELL_CELLDB_LOG=2000
	shop_setup
}

teardown() {
	[ -z "${writer:-}" ] || kill "$writer" 2>/dev/null || true
	postgres_stop
	node_stop
}

# The dump itself compares the hits with the table.
equals_a_new_one() {
	local builds
	until_so 60 ./shop dump >/dev/null
	./shop dump | sort >kept
	[ "$(wc -l <kept)" -gt 100 ]
	builds=$(listed .builds)
	cell -q search --rebuild product
	./shop dump | sort | diff kept -
	[ "$(listed .builds)" = $((builds + 1)) ]
}

has_searched() { [ "$(listed .searches)" -gt "$1" ]; }

kills() {
	local victim
	shop_build
	./shop churn 100
	./shop churn 1000000000 3>&- &
	writer=$!
	for ((i = 0; i < ${SEARCH_KILLS:-3}; i++)); do
		until_so 60 has_searched $((RANDOM % 4))
		[ $((i % 7)) != 5 ] || cell -q search --rebuild product
		victim=search
		[ $((i % 3)) != 1 ] || victim=$database
		node_kill "$victim"
		# This ends the pause, which grows with each kill.
		until_so 60 cell -q run "$victim"
	done
	kill "$writer"
	wait "$writer" || true
	equals_a_new_one
}

# stop COMMAND...: it makes the change log forget, while search is off
stop() {
	cell -q disable search
	./shop churn 200
	"$@"
	cell -q enable search
	./shop dump >/dev/null
	[ "$(listed .builds)" = 1 ]
	equals_a_new_one
}

@test "celldb" {
	kills
	stop ./shop churn 1000
}

@test "PostgreSQL" {
	on_postgres
	kills
	stop sql "WITH gone AS (DELETE FROM cell.changes RETURNING at) INSERT INTO cell.pruned SELECT max(at) FROM gone"
}
