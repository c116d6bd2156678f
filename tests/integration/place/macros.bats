#!/usr/bin/env bats
# The attributes place:: on one node: what the build refuses, and the deadline of a budget.
# shellcheck disable=SC2154,SC2086 # the helpers set $dir, and lists of words

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	cell -q run consensus
}
teardown_file() { has_sanitizer || node_stop; }
setup() {
	compile_setup
	project_enter "$BATS_TEST_TMPDIR/crm" crm
}

# compile ATTRIBUTE [PARAMETERS]
compile() {
	cat >crm.c <<-C
		#include <cell/cell.h>
		[[cell::service("crm")]];
		struct [[db::table(replicate = "sharded", key = id, home = region)]] customer {
			[[db::key]] uint64_t id;
			[[db::key]] const char *region;
		};
		struct [[db::table]] note { [[db::key]] uint64_t id; };
		struct [[cell::message]] who { uint64_t id; const char *region; double score; };
		struct [[cell::message]] order { uint64_t id; struct who buyer; };
		struct [[cell::message]] zone { uint64_t id; uint32_t region; };
		[[cell::handler, $1]]
		static int show(struct cell_call *${2-, const struct who *}) { return 0; }
	C
	cellc --start $flags -Wno-error -c crm.c
}

# refused TEXT ATTRIBUTE [PARAMETERS]
refused() {
	run ! compile "${@:2}"
	echo "$output"
	[[ $output == *"$1"* ]]
}

@test "near is checked against the table and the request" {
	refused 'write either near(caller) or' 'place::near'
	refused 'write either near(caller) or' 'place::near(caller, data = "customer:{id}")'
	refused 'a table and one member' 'place::near(data = "customer:{id}:{region}")'
	refused "no db::table 'client'" 'place::near(data = "client:{id}")'
	refused "table 'note' is local" 'place::near(data = "note:{id}")'
	refused "did you mean 'region'" 'place::near(data = "customer:{regoin}")'
	refused 'the type of customer.id' 'place::near(data = "customer:{region}")'
	refused 'must be one integer' 'place::near(data = "customer:{score}")'
	refused "'id' is not one struct" 'place::near(data = "customer:{id.x}")'
	refused 'the type of customer.region' 'place::near(data = "customer:{id}")' ', const struct zone *'
	refused 'has no request' 'place::near(data = "customer:{id}")' ''
	refused "'show' streams" 'place::near(caller)' ', struct who_sink *'
	refused 'with a unit' 'place::budget("50")'

	compile 'place::near(data = "customer:{id}"), place::budget("50ms"), place::prefer(cost), place::spread(region, 3)'
	run -0 compile 'place::near(data = "customer:{buyer.id}")' ', const struct order *'
	[[ $output != *guess* ]]
	run -0 compile 'place::near(data = "customer:{id}")' ', const struct order *'
	[[ $output == *"no member 'region', so callers must guess"* ]]
}

@test "a budget ends the handler's waits, and those of C callers and the door" {
	local pid
	cat >slow.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("slow")]];
		struct [[cell::message]] nap { uint32_t ms; };
		[[cell::handler, place::near(caller), place::budget("500ms"), http::get("/{ms}", public = true)]]
		static int rest(struct cell_call *call, const struct nap *in) { return cell_sleep_ms(call, in->ms); }
	C
	cat >caller.c <<-'C'
		#include <cell/cell.h>
		[[cell::remote(slow = "slow")]];
		int main(void)
		{
			struct cell_call *call = cell_open("caller");

			return cell_exit(call, slow_rest(call, &(struct slow_nap){ 0 }));
		}
	C
	http_app slow "$PWD/slow.c"
	cellc $flags -o caller caller.c $libs
	until_so 30 ./caller
	until_so 30 prints 204 http_code /1
	run ! cell call slow rest '{"ms": 3000}'
	[[ ${output,,} == *deadline* ]]

	# Now only the callers can keep the time. Their usual deadline is 30 s.
	pid=$(node_pids slow)
	kill -STOP $pid
	run timeout 10 ./caller
	output+=$(http_code /1 --max-time 10 || true)
	kill -CONT $pid
	[[ $output == *'no answer in time'*504 ]]
}

@test "the example of the manual compiles" {
	load "$CELL_TOP/tests/lib/follow"
	project_enter "$BATS_TEST_TMPDIR/page" page
	printf '%s\n' '#include <cell/cell.h>' '[[cell::service("page")]];' >page.c
	blocks place-macros.7 EXAMPLES >>page.c
	cellc --start $flags -o page page.c $main $libs
}
