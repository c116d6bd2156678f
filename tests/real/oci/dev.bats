#!/usr/bin/env bats
# The image for development. A compiler is too slow in the guest, so buildah runs it in a chroot.

teardown() { [ -z "${container:-}" ] || buildah rm "$container"; }

@test "a new project builds and passes its test in the image that its dev container names" {
	[ "$(id -u)" -eq 0 ] || skip 'only root can make a network'
	cd "$BATS_TEST_TMPDIR"
	cell -q new --web notes
	grep -v '^\s*//' notes/.devcontainer/devcontainer.json >container.json
	container=$(buildah from --pull-never "$(jq -r .image container.json)")
	unshare --net --pid --fork --mount-proc sh -c 'ip link set lo up && "$@"' sh \
		buildah run --isolation chroot --user "$(jq -r .remoteUser container.json)" \
		--env "CELL_SANDBOX=$(jq -r .containerEnv.CELL_SANDBOX container.json)" "$container" \
		sh -euc 'cell new --web notes && cd notes && cell build && cell test && man -w cell-tutorial'
}
