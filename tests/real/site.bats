#!/usr/bin/env bats
# `make check-site`: the long story of tests/integration/site, with each of KINDS once, and then
# those that SEED draws, up to STEPS. SPEED is that of the clock.
# shellcheck disable=SC2034 # for the helpers

load "$CELL_TOP/tests/integration/site/steps"

speed=${SPEED:-10}
mesh_apart=unrecorded
alerts_after=${ALERTS_AFTER:-12s}
all_kinds='deploy rollback scale drain kill sqlite replace fill restore'
all_kinds+=' deaf mute freeze crash crashloop clock power blackout snapshot'

# Under SAN=, the shop gets the same sanitizers.
skip_if_sanitized() { :; }

teardown() { site_close; }

@test "a shop outlasts all that happens to its servers" {
	# shellcheck disable=SC2086 # words
	story_tell "${STEPS:-200}" ${KINDS:-$all_kinds}
}
