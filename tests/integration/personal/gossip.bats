#!/usr/bin/env bats
# A new mark on a gossip table, while one node still has the older program.

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

email_on() { db_on "$1" get guest "$2" --json | jq -r .email; }
is_reported() { [[ $(mesh_on 2 cell health celldb 2>&1) == *"'email' is personal data there"* ]]; }

@test "the clear writes of a node without the mark are sealed, and it shows no empty values" {
	replicas_start 0 2
	replicas_build "$BATS_TEST_DIRNAME/inn.c" old
	replicas_build "$BATS_TEST_DIRNAME/inn.c" new --start -DMARKED
	mesh_on 1 ./old
	mesh_on 2 ./old
	db_on 2 put guest id=1 email=first
	db_on 2 put guest id=2 email=kept
	until_so 60 prints kept email_on 1 2

	mesh_begin 1 ./new first changed added >found
	until_so 60 has_lines found 1
	db_on 2 put guest id=1 email=changed
	db_on 2 put guest id=3 email=added
	until_so 60 prints '1 1 3' xargs -a found
	until_so 60 is_reported
	[ "$(email_on 2 2)" = kept ]

	[ "$(mesh_on 2 ./new changed kept added | xargs)" = '1 2 3' ]
	until_so 60 mesh_on 2 cell health celldb
}
