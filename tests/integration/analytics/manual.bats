#!/usr/bin/env bats
# The example of analytics-macros(7), and a user's cell with our name.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load story
load "$CELL_TOP/tests/lib/follow"

setup() { compile_setup; }
teardown() { [ -z "${has_node:-}" ] || node_stop; }

@test "the example of the manual runs as typed" {
	node_folder analytics
	export HOME=$dir CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	compile_by_make
	follow analytics-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}

@test "a user's cell named analytics keeps its name" {
	has_node=yes
	node_start
	project_enter "$dir/project" analytics
	cat >own.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("analytics")]];
		struct [[cell::message, db::table, db::crud]] guest { [[db::key]] uint64_t id; };
	C
	cellc --start $flags -o own own.c $main $libs
	cell_from analytics own 'celldb = app macro'
	cell call analytics create_guest '{"id": 1}'
	run ! cell analytics
	[[ $output == *"a user's cell has that name"* ]]
}

@test "a test program makes events, also with its clock moved" {
	has_node=yes
	node_start 'test = yes'
	project_enter "$dir/project" club
	cat "$BATS_TEST_DIRNAME/club.c" - >tested.c <<-'C'
		#include <assert.h>
		#include <cell/test.h>
		[[test::program]];
		[[analytics::track("left"), db::atomic]] static int quit(struct cell_call *call)
		{
			return tally_put(call, &(struct tally){ .id = 1 });
		}
		int main(void)
		{
			struct cell_call *call = cell_open("tested");

			assert(step(call) == 0);
			assert(test_advance("2d") == 0);
			assert(quit(call) == 0);
			assert(test_run_jobs() == 0);
			return cell_exit(call, 0);
		}
	C
	cellc --start $flags -o tested tested.c $libs
	./tested
	cell analytics flush
	[ "$(count_of step) $(count_of left)" = '1 1' ]
}
