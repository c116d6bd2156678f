#!/usr/bin/env bats
# The first encrypted column of a replicated database makes its key.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

@test "programs that start together all get the first key" {
	replicas_start 3 3
	replicas_build "$BATS_TEST_DIRNAME/vault.c"
	for i in {1..18}; do
		mesh_on $((i % 3 + 1)) ./vault &
		started+=($!)
	done
	for pid in "${started[@]}"; do
		wait "$pid"
	done
	db_on 1 put vault/card id=1 pin=4711
	[ "$(db_on 3 get vault/card 1 --json | jq -r .pin)" = 4711 ]
}
