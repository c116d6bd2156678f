#!/usr/bin/env bats
# cell backup --drill restores into scratch nodes, and checks them.
# shellcheck disable=SC2154 # the libraries set them

load mesh

setup_file() { shop_build "$BATS_TEST_DIRNAME/customers.c"; }
setup() {
	skip_if_sanitized
	unshare -rn true || skip "no network namespaces"
	cd "$BATS_TEST_TMPDIR"
	mkdir scratch
}
teardown() { mesh_stop; }

drill() { TMPDIR=$PWD/scratch cell backup --drill "$@"; }

# scratch_pid: of a cellcore of the drill
scratch_pid() { pgrep -f "cellcore .*--statedir $PWD/scratch/" | grep -m1 .; }

@test "the drill of a mesh has no network, changes nothing, and leaves nothing" {
	servers_new 1 2 3
	shop_deploy
	until_so 60 web 1 /sales --json '{"id": 1}'
	cell -q backup --mesh mesh.tar
	drill mesh.tar >said 2>&1 3>&- &
	until_so 60 scratch_pid
	[ "$(readlink "/proc/$(scratch_pid)/ns/net")" != "$(readlink /proc/self/ns/net)" ]
	wait $! || { cat said; false; }
	[[ $(<said) == *"checking the objects"*"the drill has passed"* ]]
	[[ $(<said) == *"checking the tables"* ]]
	[ -z "$(ls scratch)" ]
	run ! scratch_pid
	[ "$(column purchase id)" = 1 ]

	rm personal-*.keys
	run ! drill mesh.tar
	[[ $output == *"the keys of personal data are not beside the backup"* ]]
}

@test "the drill of a node passes, and fails when an object is lost" {
	servers_new 1
	cell -q secret set shop-key --cell shop <<<sesame
	cell -q db shards 1
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[1]}"
	cell -q deploy "${home[1]}/shop"
	until_so 60 web 1 /sales --json '{"id": 1}'
	cell -q backup node.tar
	run -0 drill node.tar
	[[ $output == *"the drill has passed"* ]]

	find "${home[1]}"/state/blob*/contents -type f -delete
	run -8 cell -q backup lost.tar
	run -8 drill lost.tar
	[[ $output == *"the drill has failed at the objects"* ]]
}

@test "the drill of a folder applies its changes" {
	servers_new 1
	tar -xzf "$CELL_TOP/tests/formats/backups-changes-1.tar.gz"
	run -0 drill saves
	[[ $output == *"the drill has passed"* ]]
	rm saves/changes-*/00000001.tar
	run ! drill saves
	[[ $output == *"have a gap"* ]]
}

@test "the drill fails when the key file does not open a personal value" {
	servers_new 1
	cell -q secret set shop-key --cell shop <<<sesame
	cell -q db shards 1
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[1]}"
	cell -q deploy "${home[1]}/shop"
	until_so 60 web 1 /sales --json '{"id": 1}'
	cell -q security backup old.keys
	web 1 /sales --json '{"id": 2}'
	web 1 /sales --json '{"id": 3}'
	cell -q security forget --yes shop/customer:3
	cell -q backup node.tar
	run -8 drill --keys old.keys node.tar
	[[ $output == *"shop/customer:2"*"the drill has failed at the personal data"* ]]
	run -0 drill node.tar
	[[ $output == *"table shop/customer"*2*"values opened"* ]]
}
