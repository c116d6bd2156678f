#!/usr/bin/env bats
# A copy has none of the original's secrets. See cell-restore(1).
# shellcheck disable=SC2154 # the libraries set them

load store

setup_file() { store_build; }
teardown() { mesh_stop; }

@test "the restore of a copy names a missing secret, and its advice works" {
	cd "$BATS_TEST_TMPDIR"
	compile_setup
	servers_new 1
	cell -q secret set motto --cell store <<<tea
	cp -r "$BATS_FILE_TMPDIR/store" "${home[1]}"
	cell -q deploy "${home[1]}/store"
	cell -q backup --mesh saved.tar
	servers_lose 1
	servers_new 2
	run -8 cell restore --copy saved.tar
	[[ $output == *'run: cell secret set motto --cell store'* ]]
	[[ $output != *'waiting: store cannot start'* ]]
	cell -q secret set motto --cell store <<<coffee
	until_so 90 prints coffee text_at 2 /motto
}
