#!/usr/bin/env bats
# Five attributes of five providers on one handler. The code of all 120 orders is compared, and
# $ORDERS of them are called: `make check-cache` calls all.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/node"

# source_of N: a program with the first N orders, as the handlers h100, h101 and so on
source_of() {
	python3 - "$1" <<-'PYTHON'
		import itertools, sys
		print('''#include <cell/cell.h>
		#include <cell/extend.h>
		#include <cell/resilience.h>
		[[cell::service("five")]];
		[[auth::role("editor")]];
		struct [[cell::message]] ask { uint64_t ms; };
		struct [[cell::message]] told { uint64_t run; };''')
		five = ('auth::require("editor")', 'telemetry::span', 'coord::rate_limit(3, per = "24h")',
		        'cache::memoize(ttl = "1h")', 'resilience::timeout("100ms")')
		for n, order in enumerate(list(itertools.permutations(five))[:int(sys.argv[1])], 100):
		    print(f'''[[cell::handler, {", ".join(order)}]]
		static int h{n}(struct cell_call *call, const struct ask *in, struct told *out)
		{{ out->run = cell_now_ns(); return in->ms ? cell_sleep_ms(call, in->ms) : 0; }}''')
	PYTHON
}

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	for cell in cache coord resilience telemetry; do cell -q run $cell; done
	consensus_start_alone
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	compile_setup
	project_enter "$dir/five$BATS_TEST_NUMBER" five
	printf '[uses]\nauth = ticket\ncache = app\ncoord = app\ntelemetry = app\n' >five.cell
}

# says STATUS OPTION...: a call fails so
says() {
	run ! cell call "${@:2}"
	[[ $output == *"$1"* ]]
}

@test "every order gives the same code, and the same behaviour" {
	source_of 120 >five.c
	cellc $flags -S -o five.s five.c
	# Each handler's functions, without its number and the labels.
	awk '/^[a-z_0-9]*h[12][0-9][0-9]:/ && !/^cell_method/ { match($0, /h[12][0-9][0-9]/); name = substr($0, RSTART, 4) }
		name { line = $0; gsub(name, "H", line); gsub(/\.L[A-Z]*[0-9]+/, "L", line); print line >(name ".code") }
		/^\t\.size/ { name = "" }' five.s
	[ "$(cksum h*.code | wc -l)" = 120 ]
	grep -q cell_cache_hit h100.code
	[ "$(cksum h*.code | cut -d ' ' -f 1 | sort -u | wc -l)" = 1 ]

	cellc $flags -L"$CELL_BUILD/lib" -o five five.s $main "$CELL_BUILD"/lib/libcell-{cache,resilience,telemetry}.a $libs
	chmod -R a+rX .
	cell -q run .
	cell -q auth add ada editor <<<'correct horse'
	cell -q auth add bob <<<'correct horse'
	for n in $(seq 100 $((120 / ${ORDERS:-4})) 219); do
		first=$(cell call --as ada five "h$n")
		says UNAUTHENTICATED five "h$n"
		says PERMISSION_DENIED --as bob five "h$n"
		[ "$(cell call --as ada five "h$n")" = "$first" ]
		says DEADLINE_EXCEEDED --as ada five "h$n" '{"ms": 20000}'
		says RESOURCE_EXHAUSTED --as ada five "h$n"
	done
}

# Guards stay on purpose, and refuse every call: see auth/guards.bats.
@test "a feature that is off leaves no symbol" {
	source_of 1 >five.c
	cellc $flags -c five.c -o all.o
	for feature in cache coord resilience telemetry; do
		nm all.o | grep -q "$feature"
		cellc $flags --features $feature=off -L"$CELL_BUILD/lib" -o off five.c $main $libs
		run -1 grep -E "cell_([0-9_]+)?${feature}_|libcell_${feature}_" < <(nm off)
	done
}
