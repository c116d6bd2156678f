#!/usr/bin/env bats
# A short run of the story in steps.bash. `make check-site` has the long one.

# shellcheck disable=SC2034 # for bats
BATS_TEST_TIMEOUT=560
load steps

teardown() { site_close; }

@test "a shop under load outlasts a killed server, a lost one, a full disk and the loss of all" {
	# The step sqlite includes a kill.
	story_tell 0 sqlite replace fill restore
}
