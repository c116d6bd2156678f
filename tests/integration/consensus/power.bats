#!/usr/bin/env bats
# Nodes lose power under load: their processes die, and unsynced sectors are lost or torn.
#
#	POWER_LOSSES=200 BATS_TEST_TIMEOUT=3000 TEST_TIMEOUT=3000 make test T=consensus/power

load "$CELL_TOP/tests/lib/faulty"

setup() { faulty_start; }
teardown() { faulty_stop; }

# none_is_lost PREFIX I [OPTION]: node I lists all acknowledged keys with this prefix
none_is_lost() {
	kv "$2" list -k "$1" "${@:3}" | sort >has
	sort "$1"* | comm -23 - has >lost
	[ ! -s lost ] || { echo "lost on node $2: $(head lost)"; return 1; }
}

@test "no acknowledged write is lost with the power" {
	cd "$BATS_TEST_TMPDIR"
	touch "$(state 1)/disk.volatile" "$(state 2)/disk.volatile" "$(state 3)/disk.volatile"
	for ((loss = 0; loss < ${POWER_LOSSES:-4}; loss++)); do
		victims=("1 2 3" "$leader" "$leader $follower" "$follower")
		mesh_begin "$third" kv_writer "key$loss." >"key$loss."
		until_so 30 has_lines "key$loss." $((20 + RANDOM % 400))
		# shellcheck disable=SC2086 # several
		mesh_kill ${victims[loss % 4]}
		for node in ${victims[loss % 4]}; do
			mesh_again "$node"
		done
		kill -9 "$begun"
		wait "$begun" || true
		all_begun=()
		consensus_wait 3
		none_is_lost "key$loss." "$third"
		faulty_roles
	done
	all_agree
	for node in 1 2 3; do
		none_is_lost key "$node" --stale
		cat "$(state "$node")/disk.lost" >>sectors
	done
	[ -z "${POWER_LOSSES:-}" ] || echo "# $(cat key* | wc -l) writes;" \
		"$(grep -cvx 0 sectors) of $(wc -l <sectors) starts found sectors lost" >&3
}
