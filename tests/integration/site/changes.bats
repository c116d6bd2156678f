#!/usr/bin/env bats
# A short run of the story in steps.bash. `make check-site` has the long one.

# shellcheck disable=SC2034 # for bats
BATS_TEST_TIMEOUT=560
load steps

teardown() { site_close; }

@test "a shop under load outlasts a deploy, a rollback, scaling and a drain" {
	story_tell 0 deploy rollback scale drain

	# After its removal, the shop begins anew.
	shop_change 1 deploy
	visitors_begin
	shop_check
}
