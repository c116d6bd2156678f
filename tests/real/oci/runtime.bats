#!/usr/bin/env bats
# The image of a node under Podman and crun, with their default rules.

load "$CELL_TOP/tests/real/oci/guest"

setup_file() {
	guest_make
	guest_start
}
teardown_file() { guest_stop; }

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || podman logs node
	podman rm --force --ignore --volumes node
}

podman() { as root "podman $*"; }

# node_runs OPTION...: it starts, answers, logs and drains
node_runs() {
	podman run -d --name node --network none -e CELL_SANDBOX=landlock "$@" localhost/cell
	until_so 300 prints 'Hello, Ada!' podman exec node cell greeter Ada
	podman stop node
	podman logs node 2>&1 | grep greeter
	[ "$(podman inspect --format '{{.State.ExitCode}}' node)" -eq 0 ]
}

@test "the image does not weaken the sandbox by itself, and names the way" {
	run -1 podman run --name node --network none localhost/cell
	[[ $output == *CELL_SANDBOX=landlock* ]]
}

@test "a node runs as root" {
	node_runs
}

@test "a node runs with the few rights of the examples" {
	node_runs --user 1000:1000 --read-only --read-only-tmpfs=false --tmpfs /tmp --cap-drop ALL \
		--security-opt no-new-privileges
}
