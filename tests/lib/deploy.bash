# Helpers for stories of deploying, beside tests/lib/node and tests/lib/mesh. The program is
# shop_cell.c, in the folder $BATS_TEST_TMPDIR/shop. Commands go to the node of $CELL_RUNDIR.

load "$CELL_TOP/tests/lib/until"

shop=$BATS_TEST_TMPDIR/shop

# shop_version LABEL [VARIABLE=VALUE...]: write the folder; $MANIFEST adds lines below [cell].
# Its files count as a cache.
shop_version() {
	mkdir -p "$shop"
	[ -e "$shop/shop" ] || cp "$(command -v shop_cell)" "$shop/shop"
	printf '[serves]\nremote = */*\n[sandbox]\nenv = LABEL=%s\n[cell]\nexec = shop\nlabels = state=cache\n%b\n' \
		"$*" "${MANIFEST:-}" >"$shop/shop.cell"
}

# shop_says FILTER: jq finds it true of the deployment
shop_says() { [ "$(cell rollout status shop --json 2>/dev/null | jq "$1")" = true ]; }
shop_has() { shop_says ".settled and .ready == $1 and .count == $1"; }
shop_label() { cell call shop add '{}' | jq -r .label; }

# shop_marks [LABEL]: the calls that each instance has run, one a line, ordered by their files
shop_marks() {
	local state
	for state in "${home[@]:-$dir}"; do
		find "$state/state/shop" -name "${1:-*}-*" -printf '%p %s\n' 2>/dev/null
	done | sort
}
shop_ran() { shop_marks "$@" | awk '{ n += $2 } END { print n + 0 }'; }
shop_ran_more() { [ "$(shop_ran "${@:2}")" -gt "$1" ]; }

# shop_callers N TASKS PAUSE_MS [REQUEST]: N more programs call it, each on one connection
shop_callers() {
	local i
	rm -f "$BATS_TEST_TMPDIR/stop"
	for ((i = 0; i < $1; i++)); do
		${CALLER:-steady_caller} shop cell.tally.v1.Tally/Add "${4:-}" "$2" "$3" \
			"$BATS_TEST_TMPDIR/stop" >>"$BATS_TEST_TMPDIR/answered" 3>&- &
		shop_pids+=($!)
	done
}

# shop_callers_end: fails if a call has failed
shop_callers_end() {
	local pid failed=0
	touch "$BATS_TEST_TMPDIR/stop"
	for pid in "${shop_pids[@]}"; do
		wait "$pid" || failed=1
	done
	shop_pids=()
	return "$failed"
}

# shop_callers_check: the same, and each answered call has run once
shop_callers_check() {
	shop_callers_end
	[ "$(awk '{ n += $1 } END { print n }' "$BATS_TEST_TMPDIR/answered")" -eq "$(shop_ran)" ]
}

# shop_mesh [START]: three nodes with a cluster, which obey the first; commands go to that one
shop_mesh() {
	"${1:-mesh_start}" 3 "deployers = node1-$$" "observers = node1-$$"
	consensus_start 3
	shop_at 1
}
shop_at() { export CELL_RUNDIR=${home[$1]}/run CELL_STATEDIR=${home[$1]}/state; }

# shop_on I: how many instances are ready on node I
shop_on() {
	mesh_on "$1" cell ps shop --json 2>/dev/null | jq '[.instances[] | select(.state == "ready")] | length'
}
shop_spread() { [ "$(shop_on 1) $(shop_on 2) $(shop_on 3)" = "$*" ]; }
