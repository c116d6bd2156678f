#!/usr/bin/env bats
# A program that is not deployed starts with an earlier declaration.
# shellcheck disable=SC2154 # variables of the helpers
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"
load "$CELL_TOP/tests/lib/mesh"
load billing

setup() {
	compile_setup
	if [[ $BATS_TEST_DESCRIPTION == *nucleus* ]]; then mesh_up 1; else node_start; fi
	engine_start
	project_enter "$BATS_TEST_TMPDIR/billing" billing
}

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT "$stopped" || true
	engine_stop
	node_stop
}

# first_start SED-SCRIPT: the first version starts, after the build of a later one
first_start() {
	billing_build 1
	cp -r . ../first
	billing_build 2 "$1"
	cell -q run ../first
}

@test "health fails for other rules, also after a crash of the engine, and its advice works" {
	first_start "$later"
	billing_fill
	[ "$(tax)" = 16 ]
	engine_crash_cell
	invoice_put 3 net=0
	run ! cell db apply-rules "$database:billing/invoice" billing
	[[ $output == *"net > 0"* ]]
	cell -q db delete "$database:billing/invoice" 3
	run -3 cell db apply-rules "$database:billing/invoice" nobody
	advice_follow
	[ "$(tax)" = 19 ]
	run ! cell call billing leave
}

@test "a shared table counts too, and only while its program runs" {
	to_engine='/] invoice/s/db::table/&(shared = "books.invoice")/; s/\[\[db::ref[^]]*]]//; '$to_engine
	first_start "$later"
	until_so 60 has_other_rules
	cell -q retire billing
	until_so 60 cell -q health
	cell -q run ../first
	advice_follow
}

@test "the nucleus names a silent engine, which hides no other and fails no program" {
	other=celldb
	[ "$database" != celldb ] || other=sqlite
	first_start "$later"
	cell -q run "$other"
	stopped=$(node_pids "$other")
	kill -STOP "$stopped"
	until_so 60 has_other_rules billing
	cell -q db apply-rules "$database:billing/invoice" billing
	run -0 cell health billing
	[[ $output == *"not checked: $other gave no answer"* ]]
	[[ $(cell health --json billing | jq -r '.unchecked[]') == *"$other gave no answer"* ]]
	run -0 cell health --mesh --timeout 10s billing
	[[ $output == *"not checked: $other@"*" gave no answer"* ]]
}

@test "an added column is no other rule" {
	first_start 's|/\* more \*/|[[db::default(1), db::index]] int64_t more;|'
	cell health
}

# tool_build RATE: the program ../RATE/billing has no handler. It writes an invoice.
tool_build() {
	main='' billing_build 1 "s/\* 19/* $1/; /cell::service/d; /cell::handler/c\\
		int main(int argc, char **) { struct cell_call *call = cell_open(\"billing\"); \
		int r = invoice_put(call, \&(struct invoice){ .id = 1, .who = 1, .net = 100 }); \
		return cell_exit(call, r || argc > 1 ? r : cell_loop_run(call)); }"
	cp -r . "../$1"
}

@test "a program from a shell fails health, until it or the table has changed" {
	tool_build 19
	billing_fill
	../19/billing once
	tool_build 16
	cell health
	../19/billing once
	until_so 60 has_other_rules
	../16/billing once
	until_so 60 cell -q health

	engine_crash_cell
	../19/billing once
	until_so 60 has_other_rules
	engine_crash_cell
	run -8 cell health
	grep -o 'cell db apply-rules.*' <<<"$output" | sh -e
	[ "$(tax)" = 19 ]
	../19/billing once
	cell health
	tool_build 7
	cell health
}

@test "each run from a shell counts, however soon it follows" {
	tool_build 19
	billing_fill
	tool_build 16
	../19/billing once
	until_so 30 has_other_rules
	../16/billing once
	until_so 30 cell -q health
	../19/billing once
	until_so 30 has_other_rules
}

@test "an instance without handlers counts" {
	[ "$database" != celldb ] || to_engine='s/db::table/&(replicate = "raft")/'
	tool_build 19
	billing_fill
	tool_build 16
	cell -q run ../19
	until_so 60 has_logged 'other_rules of=billing table=invoice'
	advice_follow
	[ "$(tax)" = 19 ]
}

has_logged() { grep -rq "$1" "$CELL_RUNDIR/log"; }

@test "the log tells too, and a directory that was started by hand hides nothing" {
	first_start "$later"
	cell -q run nucleus
	run -8 cell health billing
	advice_follow
	until_so 60 has_logged 'invoice keeps the rules of another version'
}

@test "a nucleus names a shell's program after a restart, and a stopped engine gets a note" {
	tool_build 19
	billing_fill
	tool_build 16
	# An engine that a call has started has no such mark.
	rm -f "$CELL_STATEDIR/$database"*/deployed
	../19/billing once
	until_so 60 has_other_rules
	mesh_down 1
	mesh_again 1
	until_so 30 has_other_rules
	cell disable "$database"
	run cell health
	[[ $output == *"$database does not run, so its tables are not checked"* ]]
}
