#!/usr/bin/env bats
# cell registry: the ways in which people set up git and its servers.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/registry"
load "$CELL_TOP/tests/lib/forge"
load "$CELL_TOP/tests/lib/until"

setup() {
	registry_start
	index_new public
	become alice public
	package_new json 1.0.0
}

teardown() { [ -z "${server:-}" ] || kill "$server"; }

repo() { git -C packages/json "$@"; }

# user_installs PACKAGE: as a user who has none of Alice's settings
user_installs() (
	become carol public
	cell registry trust add -q alice "$(key_file alice)"
	cd "$(mktemp -d -p "$REGISTRY")"
	echo '[dependencies]' >cell.package
	cell registry install "$1"
)

@test "a long trace of git does not make a release too large, but a long tag does" {
	package_publish json
	(become carol && truncate -s 600M trace && git config --global trace2.normalTarget "$PWD/trace")
	GIT_TRACE=$PWD/trace user_installs json

	rm -r home/carol/.cache
	head -c 2M /dev/zero | tr '\0' a | repo tag -f -F - v1.0.0
	run -5 user_installs json
	[[ $output == *'the tag is too large'* ]]
}
