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
}
