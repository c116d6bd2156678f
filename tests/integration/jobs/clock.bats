#!/usr/bin/env bats
# Schedules after a clock was ahead. Only the cell jobs gets that clock, from libfaketime.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/replicas"

setup_file() {
	node_start
	shop_build ticking -DTICK
	node_stop
}
teardown_file() { node_stop; }

setup() { skip_if_sanitized; }
teardown() { if [ -n "${home[1]:-}" ]; then replicas_stop; else node_stop; fi; }

# clock_set OFFSET: the first one must come before the cell starts
clock_set() {
	local folder=$CELL_RUNDIR/jobs.cell.d file=${CELL_RUNDIR%/*}/clock
	echo "$1" >"$file.new"
	mv "$file.new" "$file"
	[ ! -d "$folder" ] || return 0
	mkdir "$folder"
	cat >"$folder/clock.conf" <<-E
		[cell]
		exec = $(command -v faketime) -f +0 env -u FAKETIME $CELL_BUILD/cells/jobs/jobs
		init = yes
		[sandbox]
		env = DONT_FAKE_MONOTONIC=1 FAKETIME_NO_CACHE=1 FAKETIME_TIMESTAMP_FILE=$file
	E
}

# has_ticked SINCE: a run is done whose time is in the hour after these seconds
has_ticked() {
	cell jobs list --json --state 'done' shop/tick |
		jq -e --argjson since "$1" 'any(.runs[].id | fromdate; . > $since and . < $since + 3600)' >/dev/null
}

@test "a schedule follows a clock that is set back" {
	node_start "sandbox = none"
	clock_set +8h
	shop_run ticking
	until_so 60 has_ticked $((EPOCHSECONDS + 8 * 3600))
	switch broken
	run -1 cell jobs run --wait shop/report
	switch mended
	clock_set +0
	until_so 60 has_ticked "$EPOCHSECONDS"
	cell jobs run --wait shop/report
	until_so 60 is_healthy
}

any_has_ticked() { mesh_on 1 has_ticked "$1" || mesh_on 2 has_ticked "$1"; }

@test "in a mesh, health names the node that is ahead, and all go on when it is right or gone" {
	replicas_start 1 2 "sandbox = none"
	mesh_on 2 clock_set +8h
	for node in 2 1; do dir=${home[node]} mesh_on $node shop_run ticking; done
	until_so 60 mesh_on 1 health_says "node node2-$$ has started shop/tick"
	mesh_on 2 clock_set +0
	until_so 60 any_has_ticked "$EPOCHSECONDS"
	until_so 60 mesh_on 1 is_healthy
	mesh_on 2 clock_set +8h
	until_so 60 mesh_on 1 health_says "node node2-$$ has started shop/tick"
	mesh_on 2 cell jobs forget shop
	until_so 60 mesh_on 1 has_ticked "$EPOCHSECONDS"
	until_so 60 mesh_on 1 is_healthy
}
