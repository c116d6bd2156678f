#!/usr/bin/env bats
# The check before a rollout, for aggregates, jobs and subscribers.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/compile"

setup() {
	compile_setup
	mesh_up 1
	project_enter "$BATS_TEST_TMPDIR/bank" bank
	printf '%s\n' '[uses]' {celldb,stream,jobs}' = app macro' 'events = macro' '[deploy]' 'wait = 10ms' >bank.cell
	printf '%s\n' '#include <cell/cell.h>' '[[cell::service("bank")]];' \
		'struct [[cell::message]] paid { int64_t cents; };' >bank.c
}
teardown() { mesh_stop; }

# build [SED-SCRIPT]
# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
build() {
	sed -i "${1:-}" bank.c
	cellc --start $flags -o bank bank.c $main $libs
}

@test "a program with an aggregate deploys again, unless it loses a method" {
	cat >>bank.c <<-'C'
		#include <cell/events.h>
		struct [[events::aggregate]] account { int64_t balance; };
		[[events::apply]] static void on_paid(struct account *a, const struct paid *e) { a->balance += e->cents; }
		[[cell::handler]] static int pay(struct cell_call *call, const struct paid *in) { return account_emit_paid(call, 1, in); }
	C
	build
	cell deploy .
	build 's/call, 1/call, 2/'
	cell deploy .
	build 's/int pay/int give/'
	run -1 cell deploy .
	[[ $output == *'the method cell.bank.v1.Bank/Pay is gone'* ]]
	[[ $output != *History* ]]
}

@test "a job or subscriber may be renamed or go, and one that goes on must fit its messages" {
	cat >>bank.c <<-'C'
		#include <cell/jobs.h>
		[[jobs::task(retries = 0)]] static int mail(struct cell_call *, const struct paid *) { return 0; }
		[[stream::subscribe("paid")]] static int book(struct cell_call *, const struct paid *) { return 0; }
	C
	build
	cell deploy .
	build 's/int mail/int notify/; s/int book/int enter/
		s/retries = 0/&, name = "mail"/; s/"paid"/&, group = "bank-book"/'
	cell deploy .
	cell stream publish paid '{}'
	until_so 30 prints 1 eval "cell stream lag --json | jq -r '.groups[0].delivered'"

	# The requests are still compared: the job's, and then the group's.
	build 's/int notify/int tell/; s/int64_t cents/[[cell::field(5)]] &/; /subscribe/s|^|//|'
	run -1 cell deploy .
	[[ $output == *'the field Paid.cents had the number 1, and now has 5'* ]]
	[[ $output != *'is gone'* ]]
	build '/jobs::task/d; s|^//||; s/int enter/int note/'
	run -1 cell deploy .
	[[ $output == *'the field Paid.cents had the number 1, and now has 5'*'would be misread'* ]]
	run -1 cell deploy . --accept callers
	build 's/.*subscribe.*/[[cell::handler]] static int ping(struct cell_call *) { return 0; }/'
	cell deploy .
}

@test "a run of a renamed job loses no attempt at an instance of the old version" {
	printf '[cell]\nmax-instances = 2\n' >>bank.cell
	cat >>bank.c <<-'C'
		#include <cell/jobs.h>
		[[jobs::task(retries = 0, name = "mail")]] static int mail(struct cell_call *, const struct paid *) { return 0; }
	C
	build
	cell -q run .
	old=$(cell ps bank --json | jq -r '.instances[0].instance')
	cell jobs run --wait bank/mail '{}'
	build 's/int mail/int notify/'
	cell -q run --new bank
	cell jobs run --id 2 bank/mail '{}'
	is_told() { [[ $(cell health jobs 2>&1) == *"bank/mail was renamed"* ]]; }
	until_so 30 is_told
	cell retire bank -i "$old"
	until_so 30 prints 'done' eval "cell jobs show --json bank/mail 2 | jq -r .state"
}
