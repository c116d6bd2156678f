#!/usr/bin/env bats
# search:: on the embedded database. life.bats runs the same checks on PostgreSQL.

load shop

setup() { shop_setup; }
teardown() { node_stop; }

@test "a table is found by its words, with typos, filters and any script" {
	suite
}
