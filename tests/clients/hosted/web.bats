#!/usr/bin/env bats
# The web sees the errors of each language as those of C.

load "$CELL_TOP/tests/clients/hosted/depot"

setup() {
	node_start
	consensus_start_alone
}

teardown() { node_stop; }

# answers 'STATUS DETAIL' FORM [PATH]
answers() {
	curl -sS --noproxy '*' -m 60 -d "$2" "$url/${3:-store}" | jq -r '"\(.status) \(.detail)"' |
		diff - <(echo "$1")
}

hides_errors() {
	depot_run "$1"
	url=$(cell http address)
	cell call depot store '{"label": "taken"}'
	answers '503 null' label=huge
	answers '409 null' label=taken
	answers '400 null' shelf=missing
	answers '429 slow down' label=refuse
	answers '429 null' 'label=relay&shelf=depot'
	answers '400 name: 4 characters, at most 3' name=abcd check
	cell health depot

	answers '500 null' 'label=relay&shelf=greeter'
	cell -q db replicate depot/crate --to raft
	answers '500 null' label=a
	answers '500 null' label=b
	run -8 cell health depot
	[[ $output == *'3 requests to Store failed'*raft* ]]
}

@test "Python shows only its own refusals, and a fault is a 5xx" { hides_errors python; }

@test "Go shows only its own refusals, and a fault is a 5xx" {
	hides_errors go
	answers '500 null' label=untyped
}

@test "TypeScript shows only its own refusals, and a fault is a 5xx" { hides_errors typescript; }

@test "Java shows only its own refusals, and a fault is a 5xx" { hides_errors java; }

@test "Rust shows only its own refusals, and a fault is a 5xx" { hides_errors rust; }
