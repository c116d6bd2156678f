#!/usr/bin/env bats
# An application's calls stay on their node, and spill over while its instance there is busy.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/deploy"

setup() {
	skip_if_sanitized
	shop_mesh
	dir=$BATS_TEST_TMPDIR
	cd "$dir" || return
	MANIFEST='[deploy]\nwait = 10ms' http_build report "$BATS_TEST_DIRNAME/app/report.c"
	printf '[app]\ncells = report\ninstances = 3\n' >office.app
	cell deploy
	url=$(cell http address)
}
teardown() {
	[ -z "${crowd:-}" ] || crowd_end
	mesh_stop
}

# ask CLIENTS N: print the node of each reply
ask() {
	curl -sS --fail --noproxy '*' --no-progress-meter -Z --parallel-immediate --parallel-max "$1" \
		"$url/report?n=[1-$2]" | grep -o 'node[123]' >replies
	[ "$(wc -l <replies)" -eq "$2" ] || return
	cat replies
}
elsewhere() { grep -vc node1 "$1" || :; }

crowd_start() {
	rm -f stop
	: >served
	while [ ! -e stop ]; do ask 12 60 >>served || exit; done 3>&- &
	crowd=$!
}
crowd_end() {
	local pid=$crowd
	crowd=
	touch stop
	wait "$pid"
}

others_took() { [ "$(grep -c node2 served)" -ge "$1" ] && [ "$(grep -c node3 served)" -ge "$1" ]; }
busy_nodes() { mesh_on 2 cell discover report --label busy=yes --json | grep -o 'node[123]' | sort -u; }
all_stay() { ask 1 12 >some && [ "$(elsewhere some)" -eq 0 ]; }
spills() { grep -c event=spill_begin <(cell logs nucleus) || :; }

@test "calls spill over only while their instance is busy, and only where that is safe" {
	# One client keeps the instance at work all the time, but never waits for it.
	ask 1 200 >served
	[ "$(elsewhere served)" -eq 0 ]
	[ "$(spills)" -eq 0 ]

	crowd_start
	until_so 60 others_took 30
	until_so 30 prints node1 busy_nodes
	# The other nodes would refuse a caller that is no part of the application.
	for _ in 1 2 3 4; do
		[ "$(cell call report make '{}' | jq -r .node)" = "${name[1]}" ]
	done

	# They cannot see this file, either.
	echo 1 >"${home[1]}/state/report/count"
	until_so 30 prints '' busy_nodes
	rm "${home[1]}/state/report/count"
	until_so 60 prints node1 busy_nodes

	crowd_end
	until_so 60 prints '' busy_nodes
	until_so 30 all_stay
}
