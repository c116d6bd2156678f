#!/usr/bin/env bats
# cache::table on one node: cache-macros(7).
# shellcheck disable=SC2016,SC2154,SC2086 # the helpers set them; lists of words

load shelf

setup_file() {
	! has_sanitizer || return 0
	node_start "log = log"
	export dir core
	shelf_build "$dir/shelf"
	cell -q run "$dir/shelf"
	two_of shelf
}

teardown_file() { has_sanitizer || node_stop; }

setup() { skip_if_sanitized; }

note() { member_of text "$a" --timeout=2s shelf read_note "{\"id\": $1, \"word\": \"$2\"}"; }

@test "a row, and the lack of one, come from the process until anybody changes them" {
	until_so 20 holds none "$a" 1
	book 1 10
	until_so 20 holds 10 "$a" 1
	cell call "$b" shelf put '{"id": 1, "cents": 11}'
	until_so 20 holds 11 "$a" 1
	cell db delete book 1
	until_so 20 holds none "$a" 1
	run -3 cell call "$a" shelf get '{"id": 1}'
	[[ $output == *"no book with id 1"* ]]
	until_so 20 eval 'cents $a 1 && cell cache --json | jq -e ".cells[0] | .process_hits > 0 and .misses > 0"'
}

@test "a transaction asks the database" {
	book 2 20
	until_so 20 holds 20 "$a" 2
	run ! stopped celldb cell call "$a" --timeout 300ms shelf get_atomically '{"id": 2}'
	[[ $output == *DEADLINE_EXCEEDED* ]]
}

@test "a process reads its own writes, and no update is lost over an old row" {
	cell call shelf own '{"id": 3}'
	book 4 0
	cell call "$a" shelf add '{"id": 4}' >/dev/null 3>&- &
	cell call "$b" shelf add '{"id": 4}'
	wait $!
	until_so 20 prints 200 cents "$a" 4
}

@test "rows with long keys and encrypted texts stay apart, and go with a cascade" {
	local long
	long=$(printf 'x%.0s' {1..300})
	book 5 1
	for reader in ada bob "${long}1" "${long}2"; do
		cell db put note book=5 reader="$reader" text="for $reader" until=1970-01-01T00:00:00Z
	done
	for reader in ada bob "${long}1" "${long}2"; do
		until_so 20 eval 'note 5 $reader && stopped celldb prints "for $reader" note 5 $reader'
	done
	[ "$(cell cache --json | jq -r '.bytes // 0')" = 0 ]
	cell db delete book 5
	until_so 20 prints none note 5 ada
}

@test "a row ends at its time, also if no watch tells of that" {
	book 6 1
	put_and_get() {
		cell db put note book=6 reader=ada text=soon until="$(date -u -d '3 seconds' +%FT%TZ)"
		prints soon note 6 ada && stopped celldb prints soon note 6 ada
	}
	until_so 30 put_and_get
	stopped celldb until_so 20 eval '[[ $(note 6 ada) == *DEADLINE_EXCEEDED* ]]'
	until_so 20 prints none note 6 ada
}

@test "a memoized function inherits the rows that it gets" {
	for title in Emma Ulysses; do
		book 7 1 $title
		cents "$a" 7
		for at in "$a" "$b"; do
			until_so 20 prints "$title!" member_of text "$at" shelf label '{"id": 7}'
			prints "$title" member_of text "$at" shelf fresh_label '{"id": 7}'
		done
	done
}

@test "no row outlasts a restore" {
	book 8 1
	cell db backup "$dir/saved"
	book 8 2
	until_so 20 holds 2 "$a" 8
	cell disable celldb
	until_so 20 eval '! cell call $a --timeout 300ms shelf get "{\"id\": 8}"'
	# The keys of encrypted columns stay.
	rm "$CELL_STATEDIR"/celldb/*.mdb*
	cell db restore "$dir/saved"
	cell enable celldb
	until_so 20 holds 1 "$a" 8
}

@test "without the cell cache, a get asks the database" {
	until_so 20 holds 1 "$a" 8
	cell disable cache
	book 8 3
	until_so 20 prints 3 cents "$a" 8
	cell logs shelf | grep -q 'event=not_caching'
	cell enable cache
	until_so 30 holds 3 "$a" 8
}

@test "no row outlasts a migration" {
	[ "$(member_of gross "$a" shelf get '{"id": 8}')" = 6 ]
	shelf_build "$dir/newer/shelf" -DMIGRATED
	until_so 20 prints 9 member_of gross "$a" shelf get '{"id": 8}'
}

# refused WORDS STRUCT
refused() {
	printf '#include <cell/cell.h>\n%s\n' "$2" >f.c
	run -1 cellc $flags -fsyntax-only f.c
	[[ $output == *f.c:2:*"$1"* ]] || { echo "$output"; false; }
}

@test "what cannot be a cached table is a compile error" {
	compile_setup
	project_enter "$dir/wrong" wrong
	refused "'x' is not a table" 'struct [[cache::table]] x { int32_t id; };'
	refused "'id' is a floating-point number" \
		'struct [[db::table, cache::table]] x { [[db::key]] double id; };'
	refused ttl 'struct [[db::table, cache::table("soon")]] x { [[db::key]] int32_t id; };'
	refused cache::table '[[cache::table]] int f(struct cell_call *) { return 0; }'
}

@test "rows follow a test's clock, an error is not kept, and a lock asks the database" {
	compile_setup
	node_start 'test = yes'
	project_enter "$dir/tested" tested
	cp "$BATS_TEST_DIRNAME/tested.c" "$CELL_TOP/tests/integration/resilience/expect.h" .
	status=0
	cellc --start $flags -DCELL_TEST -o tested tested.c $libs || status=$?
	cell -q run consensus
	./tested || status=$?
	node_stop
	return $status
}
