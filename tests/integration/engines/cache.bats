#!/usr/bin/env bats
# Caches hear of the writes to each engine.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load ../cache/shelf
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

@test "a row comes from the process until another one changes it" {
	edit=$to_engine
	engine_has sees-all-writes || edit="s/db::table/&, db::outside_writes/; /db::encrypted/d; $edit"
	shelf_build "$dir/shelf"
	cell -q run "$dir/shelf"
	two_of shelf
	cell call shelf own '{"id": 2}'
	until_so 20 holds none "$a" 1
	cell call "$b" shelf put '{"id": 1, "cents": 10}'
	until_so 20 holds 10 "$a" 1
	cell call -t 2m "$a" shelf add '{"id": 1}' >/dev/null 3>&- &
	cell call -t 2m "$b" shelf add '{"id": 1}'
	wait $!
	until_so 20 holds 210 "$a" 1
}

@test "writers race with the readers of a memoized function" {
	cell -q run cache
	project_enter "$dir/racer" racer
	cp "$BATS_TEST_DIRNAME/../cache/stall.h" .
	sed "$to_engine" "$BATS_TEST_DIRNAME/../cache/racer.c" >racer.c
	cellc $flags -o racer racer.c "$CELL_BUILD/lib/libcell-cache.a" $libs
	./racer race 160 10000
}
