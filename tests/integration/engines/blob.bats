#!/usr/bin/env bats
# The names of a bucket in each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../blob/suite
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
}

teardown() {
	engine_stop
	node_stop
}

@test "a bucket passes its suite" {
	edit="s/\"films\"/&, database = \"$database\"/" uses="$database = app macro\n"
	[ "$database" != celldb ] || edit=$local_table uses=
	album_run "$edit"
	suite_all
	[ -e "$(state)/programs/album@$database" ]
}
