#!/usr/bin/env bats
# Members of messages that change their names or types: running callers know them by their numbers.

load "$CELL_TOP/tests/lib/node"

setup_file() {
	node_start "sandbox = none"
	export dir core
}

teardown_file() {
	node_stop
}

setup() {
	project_enter "$dir/$BATS_TEST_NUMBER"
	message '' '[[cell::field(3)]] int64_t id; int64_t amount;'
}

# message ATTRIBUTES MEMBERS [TAG]: compile that struct
message() {
	printf '#include <cell/cell.h>\n%sstruct [[cell::message%s]] %s {\n%s\n};\n' "${types:-}" "$1" "${3:-order}" "$2" >m.c
	cellc --start "-I$CELL_BUILD/include" -fsyntax-only m.c
}

numbers() { sed -n "/ wire /d; s/^kept ${1:-m.c} struct://p" .cell/cell.schema.lock | paste -sd ,; }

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

@test "a struct that moves to a header keeps its numbers, and a namesake gets its own" {
	message '' 'int64_t first; int64_t id; int64_t amount;'
	before=$(numbers)
	[ "$before" = "order field amount = 1,order field first = 2,order field id = 3" ]
	cp m.c m.h
	printf '#include "m.h"\nstruct order order_new(void);\n' >m.c
	cellc "-I$CELL_BUILD/include" -fsyntax-only m.c
	[ -z "$(numbers)" ]
	[ "$(numbers m.h)" = "$before" ]
	printf '#include <cell/cell.h>\nstruct [[cell::message]] order { bool other; };\n' >n.c
	cellc "-I$CELL_BUILD/include" -fsyntax-only n.c
	[ "$(numbers n.c)" = "order field other = 1" ]
	[ "$(numbers m.h)" = "$before" ]
}

@test "a message that is a table says it once" {
	run ! message ', db::table' '[[db::key]] int64_t id; int64_t cents;'
	[[ $output == *'write [[db::renamed(from = "amount")]] before its new name'* ]]
	message ', db::table' '[[db::key]] int64_t id; [[db::renamed(from = "amount")]] int64_t cents;'
	[ "$(numbers)" = "order field cents = 1,order field id = 3" ]
}

@test "a field keeps its meaning on the wire, or gets a new number" {
	local type

	run ! message '' 'int64_t id; double amount;'
	[[ ${lines[0]} == *"field 1 was int64, and 'amount' is double: programs built earlier would misread it"* ]]
	[[ $output == *'write [[cell::field(2)]] before the member'* ]]
	for type in 'const char *amount' 'size_t n_amount; const int64_t *amount' '[[cell::renamed("amount")]] float cents'; do
		run ! message '' "int64_t id; $type;"
		[[ $output == *"field 1 was int64"* ]]
	done
	message '' 'int64_t id; bool has_amount; uint32_t amount;'
	message '' 'int64_t id; [[cell::field(2)]] double amount;'
	message '' 'int64_t id; double amount;'
	run ! message '' 'int64_t id; [[cell::field(1)]] double amount;'
	[[ $output == *"field 1 was uint32"* ]]
}

@test "text may become bytes or a list, and a struct may not become another" {
	types='struct [[cell::message]] a { [[cell::field(2)]] int32_t x; };'
	message '' 'int64_t id, amount; const char *s, *t; struct a in;'
	local rest='int64_t id, amount; size_t n_s; const uint8_t *s; size_t n_t; const char *const *t;'
	message '' "$rest struct a in;"
	types='struct [[cell::message]] b { int32_t x; };'
	run ! message '' "$rest struct b in;"
	[[ $output == *'write [[cell::renamed(from = "a")]] at struct b'* ]]
	types='struct [[cell::message, cell::renamed(from = "a")]] b { int32_t x; };'
	message '' "$rest struct b in;"
	[[ $(numbers) == *"b field x = 2"* ]]
}

# states ENUMERATORS: compile a message with that enum
states() { types="enum state $1;" message '' 'int64_t id, amount; enum state state;'; }

# advised: the enumerators that the last refusal shows
advised() { sed -n 's/.*write enum state as \({.*}\).*/\1/p' <<<"$output"; }

@test "a merge that gave one value or field two meanings is named" {
	lock=.cell/cell.schema.lock
	states '{ FREE, LOST }'
	sed -i '/ state LOST = /{p;s/LOST/SENT/}' $lock
	run -1 states '{ FREE, LOST, SENT }'
	[[ $output == *"both SENT and LOST the value 1"*"delete its 'wire' lines"* ]]
	sed -i '/ state SENT = /d' $lock
	states '{ FREE, LOST, SENT }'
	sed -i '/wire 1 amount = /{p;s/int64/string/}' $lock
	run -1 states '{ FREE, LOST, SENT, PAID }'
	[[ $output == *"a merged branch gave field 1 the type string"*"'wire 1 amount'"* ]]
	sed -i '/wire 1 amount = string/d' $lock
	states '{ FREE, LOST, SENT, PAID }'
}

@test "an enumerator keeps its value, and no other gets it" {
	states '{ FREE, LENT, LOST }'
	run ! states '{ FREE, HELD, LENT, LOST }'
	[[ ${lines[0]} == *"LENT was 1, and is 2 now: programs built earlier would misread 'state'"* ]]
	[ "$(advised)" = '{ FREE = 0, HELD = 3, LENT = 1, LOST = 2 }' ]
	states "$(advised)"
	states '{ FREE, LENT, LOST }'
	run ! states '{ FREE, LENT, LOST, SOLD }'
	[[ ${lines[0]} == *"SOLD has the value 3, which was HELD: is it a rename?"* ]]
	states "$(advised)"
	run ! states '{ FREE, OUT, LOST }'
	[[ $output == *'write OUT [[cell::renamed(from = "LENT")]]'* ]]
	states '{ FREE, OUT [[cell::renamed(from = "LENT")]], LOST }'
	states '{ FREE, OUT, LOST }'
	run ! states '{ NONE, FREE, OUT, LOST }'
	states "$(advised)"
}
