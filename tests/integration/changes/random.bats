#!/usr/bin/env bats
# Random edits, reverts, undos and killed deploys of a real application; see random/run.py.
# `make check-changes` sets SEED, STEPS and ENGINE.
# shellcheck disable=SC2154 # variables of the helpers

load site
load "$CELL_TOP/tests/lib/engine"

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

# A build node serves for so many steps. Then a fresh one replaces it.
builder_steps=4

setup() {
	site_start
	engine_choose "${ENGINE:-celldb}"
	engine_start
	# The model begins with these names.
	site_program shop1v1 </dev/null
	site_program till2v1 </dev/null
}

teardown() {
	engine_stop
	site_stop
}

model() { python3 -Bu "$BATS_TEST_DIRNAME/random/run.py" "$BATS_TEST_TMPDIR/state" "$@"; }

# model_building ARGUMENT...: the same, beside a fresh build node with an engine of its own
model_building() {
	local rundir=$CELL_RUNDIR statedir=$CELL_STATEDIR
	site_builder_start
	(
		export CELL_RUNDIR=$builder/run CELL_STATEDIR=$builder/state
		dir=$builder PG_PID=
		trap engine_stop EXIT
		engine_start
		PG_BIN=${PG_BIN:-} BUILDER=$builder CELL_RUNDIR=$rundir CELL_STATEDIR=$statedir model "$@"
	)
	site_builder_stop
}

@test "after each random change, production has the rules of its source, and all data and work" {
	local left
	model_building begin "${SEED:-22}" "$database" "$ns"
	for ((left = ${STEPS:-6}; left > 0; left -= builder_steps)); do
		model_building steps $((left < builder_steps ? left : builder_steps))
	done
	model_building end
}
