#!/usr/bin/env bats
# "Large maps" of db-macros(7).
# bats file_tags=engines
# shellcheck disable=SC2086,SC2154 # the helpers set lists of words

load "$CELL_TOP/tests/lib/engine"
load "$CELL_TOP/tests/lib/mesh"

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	compile_setup
	mesh_up 1
	dir=${home[1]}
	engine_start
	project_enter "$BATS_TEST_TMPDIR/book" book
	printf '[uses]\n%s = app macro\n[deploy]\nwait = 10ms\n' "$database" >book.cell
}

teardown() {
	engine_stop
	mesh_stop
}

# build [SCRIPT]: the program, after sed has edited it
build() {
	sed -e "${1:-}" "$BATS_TEST_DIRNAME/entries/book.c" | sed "$to_engine" >book.c
	cellc --start $flags -o book book.c $main $libs
}
deploy() { build "${1:-}" && cell -q deploy . --force "${@:2}"; }

# change METHOD KEY [VALUE]
change() { cell call book "$1" "{\"key\": \"$2\", \"value\": ${3:-0}}" >/dev/null; }
fill() { cell call book fill "{\"from\": $1, \"to\": $2}" >/dev/null; }
shown() { cell call book show | jq -er ".${1:-first} // \"\""; }
shows() {
	local first
	first=$(shown) || return 1
	[ "$first" = "$1" ]
}
cost() { cell call book cost | jq -r '"\(.writes // 0) \(.bytes // 0)"'; }
crash() { kill -9 $(node_pids book); }

# refuses TEXT COMMAND...
refuses() {
	run ! "${@:2}"
	echo "$output"
	[[ $output == *"$1"* ]]
}

unmarked='s/, db::entries//'

@test "a change of one entry of 100,000 writes what one put does" {
	deploy
	for from in $(seq 0 10000 90000); do fill $from $((from + 10000)); done
	change put k77777 2
	put=$(cost)
	[[ $put == '1 '* ]]
	change add k77777 1
	[ "$(cost)" = "$put" ]
	change add k77777 0
	[ "$(cost)" = '0 0' ]
	change drop k5
	[[ $(cost) == '1 '* ]]
	[ "$(shown n) $(shown sum)" = '99999 100000' ]
}

@test "entries come, change and go, and outlast a restart" {
	deploy
	shows ''
	change add b 2
	change add c 3
	change add a 1
	change add '' 9
	change drop ''
	change add b 5
	refuses 'on purpose' cell call book add '{"key": "z", "fails": true}'
	fill 1 2
	refuses "the map 'positions' has the key k1 twice" fill 0 2
	change drop k1
	crash
	until_so 60 shows 'a=1;b=7;c=3;'
	[ "$(cell db count "$database:book/book__positions")" = 3 ]
	for key in b a c; do change drop $key; done
	crash
	until_so 60 shows ''
	[ "$(cell db count "$database:book/book__positions")" = 0 ]
}

@test "a handler may change a key in place, and move entries" {
	deploy 's/position->value += by;/if (by) position->value += by; else ++*(char *)position->key;/
		s/\*position = book->positions\[--book->n_positions];/memmove(position, position + 1, (size_t)(book->positions + --book->n_positions - position) * sizeof *position);/'
	for key in a c d f g; do change add $key 1; done
	change add a 0
	[[ $(cost) == '2 '* ]]
	refuses 'has the key d twice' change add c 0
	change drop c
	[[ $(cost) == '1 '* ]]
	shows 'b=1;d=1;f=1;g=1;'
}

@test "members beside a map stay in memory, and a value may be a struct" {
	deploy 's/, db::persist]] book {/]] book { long in_memory;/
		s/cell::map, db::entries/db::persist, &("held")/
		/^struct position/s/int64_t value;/struct { int64_t n; } value;/
		s/position->value/&.n/; s/positions\[i].value/&.n/; s/{ key, \(by\|1\) }/{ key, { \1 } }/'
	change add a 1
	change add b 2
	change add a 1
	[ "$(cell db get "$database:book/held" a --json | jq -c .value)" = '{"n":2}' ]
	crash
	until_so 60 shows 'a=2;b=2;'
}

@test "an older version does not erase a new member of a value" {
	local boxed='/^struct position/s/.*/struct [[cell::message]] box { int64_t n; MORE };\n&/
		s/int64_t value; };$/struct box value; };/; /plain {/s/struct box/int64_t/
		s/position->value/&.n/; s/positions\[i].value/&.n/; s/{ key, \(by\|1\) }/{ key, { .n = \1 } }/'
	deploy "${boxed/MORE/}"
	change add a 1
	deploy "${boxed/MORE/int64_t more;}; s/.n = by/&, .more = 7/"
	change add b 2
	cell -q rollout undo book
	change add a 1
	refuses 'value: the write would lose members' cell call book add '{"key": "b", "value": 1}'
	shows 'a=2;b=2;'
	[ "$(cell db get "$database:book/book__positions" b --json | jq .value.more)" = 7 ]
}

@test "a state has several maps, with keys and values of each form" {
	sed "$to_engine" "$BATS_TEST_DIRNAME/entries/forms.c" >book.c
	cellc --start $flags -o book book.c $main $libs
	cell -q deploy .
	cell call book fill
	crash
	until_so 60 cell call book check
}

pay_often() {
	local i
	for i in $(seq 30); do
		if change pay "$1$((i % 3))" 1 2>/dev/null; then echo; fi
	done >"paid-$1"
}

@test "two instances lose no change, and a crash leaves no half of one" {
	local payers=() paid
	deploy '' --instances 2
	for payer in x y z; do
		pay_often $payer 3>&- &
		payers+=($!)
	done
	wait "${payers[@]}"
	shows 'bank=-90;x0=10;x1=10;x2=10;y0=10;y1=10;y2=10;z0=10;z1=10;'
	for payer in x y z; do
		pay_often $payer 3>&- &
		payers+=($!)
	done
	until_so 60 test -s paid-x
	crash
	engine_crash_cell
	wait "${payers[@]:3}"
	paid=$(cat paid-? | wc -l)
	until_so 60 shown
	[[ $(shown sum) == ?(0) ]]
	[[ $(shown) =~ ^bank=-([0-9]+) ]]
	((BASH_REMATCH[1] >= 90 + paid && BASH_REMATCH[1] <= 180))
}

@test "a stored map cannot gain the mark, but its copy can have it" {
	deploy "$unmarked"
	change add a 1
	refuses "cannot gain or lose $ns::entries" deploy '' --accept old-version
	shows 'a=1;'
	cell -q scale book 0
	deploy "$unmarked"'; s/^\tsize_t n_positions;/size_t n_held; [[cell::map, db::entries]] struct position *held;\n&/
		s/(void)book;/book->held = book->positions; book->n_held = book->n_positions;/'
	cell -q scale book 1
	until_so 60 shows 'a=1;'
	cell -q scale book 0
	deploy 's/positions/held/g; s/db::persist/&, db::dropped("positions")/'
	cell -q scale book 1
	until_so 60 shows 'a=1;'
}

@test "a stored map cannot lose the mark, by a deploy or by an undo" {
	deploy "$unmarked"
	deploy '' --accept old-version
	change add a 1
	refuses "cannot gain or lose $ns::entries" deploy "$unmarked" --accept old-version
	refuses positions cell rollout undo book --accept old-version
	shows 'a=1;'
}

@test "a map is never taken for empty because its table has another name" {
	deploy
	change add a 1
	renamed='s/positions/held/g; s/cell::map/&, db::renamed(from = "positions")/'
	refuses "gave it one, write that again; else write $ns::entries(\"book__positions\")" build "$renamed"
	run ! deploy 's/db::entries/&("other")/'
	[[ $output$(cell logs book) == *"had entries, but table book/other has none"* ]]
	shows 'a=1;'
	deploy "$renamed"'; s/db::entries/&("book__positions")/'
	shows 'a=1;'
	cell -q rollout undo book
	shows 'a=1;'
}

@test "a dropped map names its table, and no later map gets its entries" {
	local more='s/^\tsize_t n_positions;/size_t n_more; [[cell::map, db::entries]] struct position *more;\n&/'
	local advice="cell db delete $database:book/book__more --where true"
	deploy "$more"'; s/(void)book;/if (!book->n_more) cell_append(call, book->n_more, book->more, (struct position){ "old", 1 });/'
	[ "$(cell db count "$database:book/book__more")" = 1 ]
	cell -q scale book 0
	run -0 deploy 's/db::persist/&, db::dropped("more")/'
	[[ $output == *"book__more has 1 row, and this release lacks it"* ]]
	cell -q scale book 1
	until_so 60 shows ''

	run ! deploy "$more"
	[[ $output$(cell logs book) == *"'more' is empty, but its table has entries"*"$advice"* ]]
	$advice
	deploy "$more"
	shows ''
	[ "$(cell db count "$database:book/book__more")" = 0 ]
}

@test "a version from before the map leaves it alone" {
	printf '%s\n' '#include <cell/cell.h>' \
		'struct [[cell::service("book"), db::persist]] book { int64_t n; };' \
		'[[cell::handler]] static int count(struct cell_call *, struct book *b) { b->n++; return 0; }' |
		sed "$to_engine" >book.c
	cellc --start $flags -o book book.c $main $libs
	cell -q deploy .
	cell call book count
	deploy 's/^\tsize_t n_positions;/int64_t n;\n&/' --accept callers
	change add a 1
	cell -q rollout undo book --accept callers
	cell call book count
	cell -q rollout undo book --accept callers
	shows 'a=1;'
}

@test "the mark is refused where it cannot work" {
	refuses 'needs cell::map' build 's/cell::map, //'
	refuses 'cannot have it' build 's/db::entries/&, db::encrypted/'
	refuses 'only a map of a persistent state' build 's/, db::persist//'
	refuses 'only a map of a persistent state' build 's/\[\[db::key]] const char \*key;/& [[db::entries]]/'
	refuses 'cache::table' build 's/db::persist/&, cache::table/'
	refuses "$ns::find" build 's/db::persist/&, db::find/'
	refuses "'twin' cannot name" build 's/db::entries/&("twin")/
		s/^\tsize_t n_positions;/size_t n_more; [[cell::map, db::entries("twin")]] struct position *more;\n&/'
	[ "$database" = celldb ] || return 0
	refuses 'a gossip state' build 's/db::persist/&(replicate = "gossip")/'
}
