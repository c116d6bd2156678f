#!/usr/bin/env bats
# Fencing tokens in an engine whose rows have no stored versions.
# shellcheck disable=SC2154 # variables of the helpers

load shop

@test "the holder of a lock writes on after the log has lost its claim" {
	cp "$BATS_TEST_DIRNAME/fence.c" .
	cellc $flags -o fence fence.c $libs
	./fence "sqlite3 -cmd '.timeout 60000' \$(cell sqlite path coord) 'DELETE FROM _cell_changes'"
}
