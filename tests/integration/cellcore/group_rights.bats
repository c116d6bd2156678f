#!/usr/bin/env bats
# Folders with the set-group-ID bit, whose group has only the node's user.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/node"

setup() {
	[ "$(id -gn)" = "$(id -un)" ] || skip 'this user has no group of their own'
	node_start
	cell -q down
	install -m 660 /dev/null "$CELL_STATEDIR/notes"
}
teardown() { node_stop; }

@test "they keep the rights that their owner chose" {
	chmod 2770 "$CELL_STATEDIR" "$CELL_RUNDIR"
	node_run
	[ "$(stat -c %a "$CELL_STATEDIR/notes")" = 660 ]
	[ -g "$CELL_STATEDIR" ]
	run ! grep made_private "$dir/log"
}

@test "they lose the rights that fsGroup gave to all files" {
	mkdir -p "$CELL_STATEDIR/.node"
	chmod -R g+rwX "$CELL_STATEDIR"
	find "$CELL_STATEDIR" -type d -exec chmod g+s {} +
	node_run
	[ "$(stat -c %a "$CELL_STATEDIR/notes")" = 600 ]
	grep 'level=warn.*made_private' "$dir/log"
}
