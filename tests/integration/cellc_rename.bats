#!/usr/bin/env bats
# Members of messages that change their names: running callers know them by their numbers.

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/node"

setup_file() {
	node_start "sandbox = none"
	export dir core
}

teardown_file() {
	node_stop
}

setup() {
	mkdir -p "$dir/$BATS_TEST_NUMBER/.cell"
	cd "$dir/$BATS_TEST_NUMBER" || return
	message '' '[[cell::field(3)]] int64_t id; int64_t amount;'
}

# message ATTRIBUTES MEMBERS [TAG]: compile that struct
message() {
	printf '#include <cell/cell.h>\nstruct [[cell::message%s]] %s {\n%s\n};\n' "$1" "${3:-order}" "$2" >m.c
	cellc --start "-I$CELL_BUILD/include" -fsyntax-only m.c
}

numbers() { sed -n 's/^kept m.c struct://p' .cell/cell.schema.lock | paste -sd ,; }

@test "what looks like a rename is refused until the source says which it is" {
	run ! message '' 'int64_t id; int64_t cents;'
	[ "${lines[0]}" = "m.c:3:21: error: cell::message: 'cents' is new in struct order, and 'amount' is gone: is it a rename? [-Wcell=cell]" ]
	[[ $output == *'write [[cell::renamed(from = "amount")]] before its new name'* ]]
	[[ $output == *'write [[cell::dropped("amount")]] at the struct'* ]]
	run ! message '' 'int64_t id; [[cell::renamed(from = "amuont")]] int64_t cents;'
	run ! message '' 'int64_t id; [[cell::renamed(from = "id")]] int64_t cents;'
	[[ $output == *"'id' is still a member"* ]]
	run ! message '' '[[cell::renamed(from = "amount")]] int64_t id;'
	[[ $output == *"'amount' is field 1, and cannot become 'id', field 3, too"* ]]
	message '' 'int64_t id; [[cell::renamed(from = "amount")]] bool has_cents; int64_t cents;'
	[ "$(numbers)" = "order field cents = 1,order field id = 3" ]
	# The attribute may go, once the lock has the new name.
	message '' 'int64_t id; int64_t cents;'
	message ', cell::dropped("cents")' 'int64_t id; int64_t euros;'
	[ "$(numbers)" = "order field euros = 2,order field id = 3,order reserved 1 = cents" ]
}

@test "a member may come or go alone, and be renamed in two builds" {
	message '' 'int64_t id;'
	message '' 'int64_t id; int64_t more; [[cell::renamed("amount")]] int64_t cents;'
	[ "$(numbers)" = "order field cents = 1,order field id = 3,order field more = 2" ]
}

@test "a renamed struct keeps its numbers" {
	message ', cell::renamed(from = "order")' 'int64_t id; int64_t amount;' purchase
	[ "$(numbers)" = "purchase field amount = 1,purchase field id = 3" ]
}

@test "a message that is a table says it once" {
	message ', db::table' '[[db::key]] int64_t id; [[db::renamed(from = "amount")]] int64_t cents;'
	[ "$(numbers)" = "order field cents = 1,order field id = 3" ]
}
