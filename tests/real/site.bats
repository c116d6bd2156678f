#!/usr/bin/env bats
# `make check-site`: the long story of tests/integration/site, with STEPS steps that SEED draws.

load "$CELL_TOP/tests/integration/site/steps"

teardown() { site_close; }

@test "a shop outlasts all that happens to its servers" {
	story_tell "${STEPS:-200}" deploy rollback scale drain kill sqlite replace fill restore
}
