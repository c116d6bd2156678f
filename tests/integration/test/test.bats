#!/usr/bin/env bats
# Mocks, users, faults, the time and recordings: test-macros(7).

load "$CELL_TOP/tests/integration/resilience/cells"
load "$CELL_TOP/tests/lib/follow"

setup_file() {
	local flags
	! has_sanitizer || return 0
	compile_setup
	node_start 'test = yes'
	export dir core
	for cell in macro test resilience; do
		cell -q run $cell
	done
	project_enter "$dir/payment" payment
	printf '[cell]\nexec = payment\n' >payment.cell
	cp "$BATS_TEST_DIRNAME/payment.c" .
	cellc $flags -o payment payment.c $main $libs
	cell -q run .
	project_enter "$dir/app" app
	cp "$BATS_TEST_DIRNAME/mocked.c" "$CELL_TOP/tests/integration/resilience/expect.h" .
	cellc $flags -DCELL_TEST -o mocked mocked.c $libs
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	compile_setup
	cd "$dir/app" || return
}
teardown() { [ -z "${server:-}" ] || kill "$server" 2>/dev/null || true; }

@test "a mock replaces one method, and keeps its requests and keys" {
	MALLOC_PERTURB_=85 ./mocked mocks
}

@test "a test sets the user and faults" {
	./mocked users faults
	run -1 ./mocked typo
	[ "$output" = 'mocked: test_fail: the program never called payment chrage' ]
}

@test "a test moves the time, also of an instance that starts later" {
	./mocked times
	cell test --advance 1d
	cell -q retire payment
	ahead=$(($(cell call payment now | jq -r .us) / 1000000 - $(date +%s)))
	[ "$ahead" -gt $((25 * 3600)) ]
	[ "$ahead" -le $((26 * 3600)) ]
	run -1 ./mocked nonsense
	[[ $output == *"'soon' is not a duration"* ]]
}

@test "the time stops wherever a workflow or a schedule is due" {
	month_build -DWEEKLY
	run -0 ./month
	[ "${output% *}" = 4 ]
}

@test "a normal node and a development node refuse all of it" {
	payment=$dir/payment
	for line in '' 'development = yes'; do
		(
			NODE_NAME=normal$$ node_start "$line"
			trap node_stop EXIT
			cell -q run "$payment"
			run -1 ./mocked careless
			for who in test_advance test_fail test_as 'the mock decline'; do
				[[ $output == *"$who: node normal$$ is not a test's node"* ]]
			done
			[[ $output == *UNAUTHENTICATED* ]]
			run ! cell test --advance 1h
			[[ $output == *"is not a test's node"* ]]
		)
	done
}

@test "a mock in a normal build, of no method, or with other types does not compile" {
	# refused WORDS SOURCE [OPTION]
	refused() {
		printf '#include <cell/cell.h>\n#include <cell/test.h>\n[[cell::remote("payment")]];\n%s\n' "$2" >bad.c
		run -1 cellc $flags ${3--DCELL_TEST} -fsyntax-only bad.c
		[[ $output == *"$1"* ]] || { echo "$output"; false; }
	}
	body='static int f(struct cell_call *c, struct payment_moment *out) { return !c + !out; }'
	refused 'the mock f is in a normal build' "[[test::mock(payment, now)]] $body" ''
	refused 'payment_then' "[[test::mock(payment, then)]] $body"
	refused 'must have the parameters of payment_refund()' "[[test::mock(payment, refund)]] $body"
	refused 'which must not stream' "[[test::mock(payment, history)]] $body"
}

@test "cell test records calls without their secrets, and a replay shows what differs" {
	project_enter "$dir/taped" taped
	echo '1.25' >rate.txt
	/usr/bin/python3 -u -c 'import http.server as h
class Paged(h.SimpleHTTPRequestHandler):
	def end_headers(self): self.send_header("Link", "</2>"); super().end_headers()
h.test(Paged, port=0, bind="127.0.0.1")' >server.log 2>&1 3>&- &
	server=$!
	until_so 30 grep -q port server.log
	port=$(sed -n 's/.* port \([0-9]*\) .*/\1/p' server.log)
	sed "s/PORT/$port/" "$BATS_TEST_DIRNAME/taped.c" >taped.c
	cp "$BATS_TEST_DIRNAME/taped.mk" Makefile
	cp ../app/expect.h .
	export flags libs PAYMENT=$dir/payment
	said=$'really paid\nOUT_OF_RANGE too little\n200 text/plain 1.25\nHello, Ada!'

	run -3 cell test --replay
	run -0 cell test --record -- -s
	[[ $output == *"$said"$'\nrunning: payment'* ]]
	file=tests/recordings/taped.json
	run -1 grep -E 'sesame|4242-|987654' $file
	[ "$(jq -r '.calls[0].request.card, .calls[2].reply.text' $file)" = $'(secret)\n1.25' ]
	[ "$(jq -r '.calls[2].reply.headers[] | select(.name == "link").value' $file)" = '</2>' ]

	# Only a run that passes replaces the file. The user's edits and other files stay.
	sed -i 's/"450"/"(any)"/' $file
	cp $file edited
	echo '{}' >tests/recordings/mine.json
	CHANGE=failure run -1 cell test --record -- -s
	cmp $file edited
	run -0 cell test --record -- -s
	[ "$(jq -r '.calls[0].request.cents' $file)" = '(any)' ]
	[ -e tests/recordings/mine.json ]
	kill "$server"

	# The node does not know this cell, so only a replay can do without it.
	printf '[build]\ncells = payment\n' >>.cell/project
	rm taped
	cp $file tests/recordings/gone.json
	run -1 cell test --replay -- -s
	[[ $output == *"$said"$'\nrunning:\n'*'no program replayed tests/recordings/gone.json'* ]]

	# replay CHANGE: as cell test would, on no node
	replay() {
		CHANGE=$1 CELL_TEST_RUNS=$(mktemp -d "$dir/runs.XXXXXX") CELL_RUNDIR=/nonexistent \
			CELL_TEST_REPLAY=${2:-tests/recordings} ./taped
	}
	run -0 replay nothing
	run -1 replay field
	[[ $output == *'replaying taped.json: call 1, payment Charge: request.items[1].pieces was 3, and is now 4'* ]]
	run -1 replay key
	[[ $output == *'call 2, payment Charge: the idempotency key is no longer that of call 1'* ]]
	run -1 replay more
	[[ $output == *'the recording has no further call of greeter Greet'* ]]
	run -1 replay fewer
	[[ $output == *'1 recorded call was not made; the first is call 4, greeter Greet'* ]]
	run -1 replay stream
	[[ $output == *'payment History has a stream'* ]]

	mkdir old
	run -1 replay nothing old
	[[ $output == *'the file is missing or broken; run: cell test --record'* ]]
	sed "s/PORT/$port/" "$CELL_TOP/tests/formats/recording-1.json" >old/taped.json
	run -0 replay nothing old
	[ "$output" = "$said" ]
}

@test "the examples of the manual work" {
	project_enter "$dir/examples" examples
	blocks test-macros.7 EXAMPLES >example.c
	cellc $flags -DCELL_TEST -o example example.c $libs
	./example
	cell -q run egress
	blocks resilience-macros.7 EXAMPLES >rates.c
	cellc $flags -c rates.c
}
