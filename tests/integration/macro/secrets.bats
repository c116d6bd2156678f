#!/usr/bin/env bats
# Secret members in topics, jobs, events and queries: see cell-marks(7).

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/tap"

payee='{"id": 1, "iban": "MARKER", "pin": 4711, "name": "plain", "card": {"number": "MARKER"}}'

# build NAME SOURCE: and run it
build() {
	MANIFEST='[uses]\ncelldb = app macro\nstream = app macro\njobs = app\nevents = macro' http_build "$@"
	cell -q run "$dir/$1"
}

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	build payroll "$BATS_TEST_DIRNAME/marks/payroll.c" -Wl,-u,cell_json_write \
		"$CELL_BUILD/lib/libcell-json.a" -ljansson 2>&1 | tee "$dir/built"
	cell call payroll hire "$payee"
}
teardown_file() { has_sanitizer || node_stop; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}

says() { [[ $("${@:2}") == *"$1"* ]]; }

# hides COMMAND...: it prints the secrets only when it is told to
hides() {
	until_so 60 says MARKER "$@" --show-secrets
	run -0 "$@"
	[[ $output == *plain* && $output != *MARKER* ]]
	run -0 "$@" --json
	[[ $output == *plain* && $output != *MARKER* ]]
}

@test "the build says where an encrypted member lies in the clear, and passes -Werror" {
	for place in 'the topic' "the job's runs" 'events and snapshots'; do
		grep -q "warning: .*'iban' of struct payee .* in the clear in $place" "$dir/built"
	done
	grep -q "warning: .*encrypts 'iban', but the name .pay-{iban}. shows it" "$dir/built"
	[ "$(grep -c warning: "$dir/built")" = 4 ]
}

@test "a tail and dead letters hide secrets, also in JSON and in bytes that do not fit" {
	hides cell stream dead payees picky
	value=$(base64 -w0 <<<"$payee")
	cell call stream publish "{\"messages\": [{\"topic\": \"payees\", \"value\": \"$value\", \"is_json\": true},
		{\"topic\": \"payees\", \"value\": \"$value\"}]}"
	hides cell stream tail payees
	[ "$(jq -r '.value | .name? // .' <<<"$output" | sort | xargs)" = '(secret) plain plain' ]
}

@test "a member that becomes secret is hidden in earlier messages, too" {
	for mark in '' '[[cell::secret]]'; do
		cat >later.c <<-C
			#include <cell/cell.h>
			[[cell::service("later")]];
			struct [[cell::message, stream::topic("words")]] word { const char *a; $mark const char *b; };
			[[cell::handler]] static int say(struct cell_call *call, const struct word *in)
			{ return word_publish(call, in); }
		C
		build later "$PWD/later.c"
		cell call later say '{"a": "plain", "b": "MARKER"}'
	done
	hides cell stream tail words
}

@test "a member stays hidden when a version without its mark returns" {
	for members in 'const char *a; [[cell::secret]] const char *b;' 'const char *a, *b, *c;'; do
		cat >again.c <<-C
			#include <cell/cell.h>
			[[cell::service("again")]];
			struct [[cell::message, stream::topic("notes")]] note { $members };
			[[cell::handler]] static int say(struct cell_call *call, const struct note *in)
			{ return note_publish(call, in); }
		C
		build again "$PWD/again.c"
		cell call again say '{"a": "plain", "b": "MARKER"}'
	done
	cell stream publish notes '{"c": "new"}'
	hides cell stream tail notes
	[[ $output == *'"c":"new"'* ]]
}

@test "a run hides its secrets, also from a spy" {
	tap_begin jobs
	run -0 cell jobs run payroll/pay --id one --wait "$payee"
	tap_end jobs '/Wait\|"wait'
	[[ $output == *plain* && $output != *MARKER* ]]
	run -1 grep -a MARKER bodies
	hides cell jobs show payroll/pay one
}

@test "an event hides its secrets, also in its topic" {
	hides cell events show payroll/ledger 1
	until_so 60 says base64 cell stream tail payroll.ledger --show-secrets
	[ "$(cell stream tail payroll.ledger --json | jq -r .value)" = '(secret)' ]
}

@test "cell_json_write hides the secrets of a struct" {
	run -0 cell call payroll print "$payee"
	[[ $output == *plain* && $output != *MARKER* ]]
}

@test "a spy sees no secret in a condition, in SQL or in its result" {
	tap_begin celldb
	cell db scan payee --where 'iban == "MARKER"'
	says 4711 cell db sql "SELECT pin, iban = 'MARKER' FROM payee"
	tap_end celldb '/Run\|"run'
	run -1 grep -a MARKER bodies spied
	run -1 grep '"4711"' spied
}

@test "jobs and topics read a time as people type it, and do not hide its message" {
	typed='{"since": "2026-03-04 10:30:00Z"}'
	says 2026-03-04T10:30:00Z cell jobs run payroll/pay --id typed --wait "$typed"
	cell stream publish payees "$typed"
	cell call stream publish "{\"messages\": [{\"topic\": \"payees\", \"is_json\": true,
		\"value\": \"$(base64 -w0 <<<"$typed")\"}]}"
	[ "$(cell stream tail payees --json | grep -c 2026-03-04T10:30:00Z)" = 2 ]
}
