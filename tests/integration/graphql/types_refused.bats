#!/usr/bin/env bats
# A mark of a type that does not fit stops the build, or the start of its cell.
# shellcheck disable=SC2154 # the helpers set $dir and $sources

load story

setup() {
	skip_if_sanitized
	node_start
}
teardown() { node_stop; }

fleet_run() { http_build fleet "$BATS_TEST_TMPDIR/fleet.c" && cell run "$dir/fleet"; }

# refused WORDS SED-SCRIPT: for fleet.c
refused() {
	sed "$2" "$sources/fleet.c" >"$BATS_TEST_TMPDIR/fleet.c"
	rm -rf "$dir/fleet"
	run ! fleet_run
	[[ $output == *"$1"* ]]
}

@test "each type of an interface needs its fields" {
	refused "gives Ship no member or resolver" 's/"id"/&, "age"/'
	refused 'needs the same type' 's/int32_t age/int32_t dock/; s/\.age/.dock/; s/"id"/&, "dock"/'
	refused 'give each of its types a resolver' 's/of = "pilot"/of = "node"/; s/const struct pilot \*,/const struct node *,/'
}

@test "a union has only objects, and each once" {
	refused 'needs the attribute cell::oneof' 's/message]] text/message, graphql::union]] text/'
	refused 'must be a struct with members' 's/NODE_PILOT }/NODE_PILOT, NODE_N }/; 0,/struct pilot pilot;/s//& int32_t n;/'
	refused 'give each its own struct' 's/NODE_PILOT }/NODE_PILOT, NODE_N }/; 0,/struct pilot pilot;/s//& struct ship n;/'
}

@test "an ID is a string or an integer, and a plain result is one member" {
	refused 'must be a string or an integer' 's/int32_t dock/double dock/'
	refused 'must have exactly one member' 's/const char \*text;/& bool more;/'
}
