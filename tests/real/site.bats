#!/usr/bin/env bats
# `make check-site`: the long story of tests/integration/site, with STEPS steps that SEED draws.

load "$CELL_TOP/tests/integration/site/steps"

teardown() { site_close; }

@test "a shop outlasts all that happens to its servers" {
	# Each tenth order has a mail, and `cell mail list` shows at most 5,000.
	order_rate=8/s story_tell "${STEPS:-200}" deploy rollback scale drain kill sqlite replace fill restore
}
