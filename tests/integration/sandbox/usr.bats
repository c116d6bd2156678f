#!/usr/bin/env bats
# Every cell sees /usr, and a node may keep its folders there, as in /usr/local/var.

bats_require_minimum_version 1.5.0

@test "a cell does not see the node's folders below /usr" {
	unshare --mount true 2>/dev/null || skip "no mount namespaces: for root only"
	cd "$BATS_TEST_TMPDIR"
	printf '[cell]\nexec = /usr/bin/find /usr/src -type f\n' >finder.cell
	for rundir in /usr/src/run /usr/src/state/run; do
		run -0 env CELL_RUNDIR=$rundir CELL_STATEDIR=/usr/src/state unshare --mount sh -ec '
			mount -t tmpfs none /usr/src
			mkdir -p "$CELL_STATEDIR" "$CELL_RUNDIR"
			touch "$CELL_STATEDIR/key" "$CELL_RUNDIR/log" /usr/src/public
			cell-sandbox finder.cell'
		[ "$(grep ^/usr <<<"$output")" = /usr/src/public ]
	done
}
