#!/usr/bin/env bats
# cache::preload on one node: cache-macros(7).
# shellcheck disable=SC2016,SC2154,SC2086 # the helpers set them; lists of words

load lobby

setup_file() {
	! has_sanitizer || return 0
	node_start "log = log"
	export dir core
	lobby_build "$dir/lobby"
	cell -q run "$dir/lobby"
	two_of lobby
	for id in 1 2 3 4; do cell -q db put book id=$id cents=$((10 * id)); done
}

teardown_file() { has_sanitizer || node_stop; }

setup() { skip_if_sanitized; }

health_has() { [[ $(cell health cache 2>&1) == *"$1"* ]]; }

@test "a message fills a row and results in each instance, with one computation" {
	log_in 1 ada
	until_so 20 prints 1 logged 'event=greets name=ada id=1'
	for at in "$a" "$b"; do
		until_so 20 is_warm 10 "$at" 1
		run ! is_warm 20 "$at" 2
		# With the cell stopped, only the process can have it.
		until_so 20 stopped cache cell call "$at" --timeout=500ms lobby profile '{"id": 1}'
	done
	[ "$(logged 'event=computes id=1')" = 1 ]
	[ "$(logged 'event=greets name=ada id=1')" = 1 ]
}

@test "JSON works, and a row that does not exist is no failure" {
	cell stream publish logins '{"id": 9, "name": "bob"}'
	until_so 20 is_warm none "$b" 9
	until_so 20 prints 1 logged 'event=greets name=bob id=9'
	cell health cache
}

@test "the log and the health tell of a failure, until a later message works" {
	log_in 1 mallory
	until_so 20 health_has 'lobby cannot preload greeting on logins: no greeting'
	until_so 20 prints 2 logged 'event=preload_failed name=greeting topic=logins reason="no greeting"'
	log_in 1 ada
	until_so 20 cell health cache
}

@test "the health tells that the topic is out of reach, and the processes come back to it" {
	cell disable stream
	until_so 30 health_has 'lobby cannot preload'
	cell enable stream
	until_so 30 cell health cache
	until_so 20 eval 'log_in 3 eve && is_warm 30 $a 3 && is_warm 30 $b 3'
}

@test "a process that falls far behind skips to the end, and says so" {
	flood() { yes '{"id": 1, "name": "ada"}' | head -n 30000 | cell stream publish logins; }
	stopped lobby flood
	until_so 60 eval 'cell logs -n 0 lobby | grep -q "event=preload_failed.*has skipped"'
	until_so 60 eval 'log_in 2 ada && is_warm 20 $a 2'
}

@test "a cell that is no reader of the topic gets no message" {
	edit='s/replicate = "raft")]] login/readers = ["other"], &/' lobby_build "$dir/closed/lobby"
	log_in 4 joe
	until_so 30 health_has 'is not among the readers'
	[ "$(logged 'name=joe id=4')" = 0 ]
}

# refused WORDS LINE
refused() {
	printf '%s\n' '#include <cell/cell.h>' \
		'struct [[cell::message, stream::topic("news")]] news { uint64_t item; };' "$2" >f.c
	run -1 cellc ${flags/-Werror/} -fsyntax-only f.c
	[[ $output == *f.c:3:*"$1"* ]] || { echo "$output"; false; }
}

# refused_function WORDS PARAMETER [TOPIC]
refused_function() {
	refused "$1" "[[cache::memoize(shared = true), cache::preload(when = \"${3:-news}\")]] \
		int f(struct cell_call *, $2, int *out) { return *out = 0; }"
}

@test "a preload that cannot work is a compile error" {
	compile_setup
	project_enter "$dir/wrong" wrong
	refused_function "there is no topic 'nwes'" 'uint64_t item' nwes
	refused_function "have no member 'itme'" 'uint64_t itme'
	refused_function "'item' is int32 here, but uint64 in topic 'news'" 'int item'
	refused_function "a message cannot give 'item'" 'double item'
	refused_function "'logins' have no member 'item'" 'uint64_t item' logins
	refused 'add cache::memoize' '[[cache::preload("news")]] int f(struct cell_call *) { return 0; }'
	refused 'a message has no user' \
		'[[cache::memoize, cache::preload("news")]] int f(struct cell_call *, int *o) { return *o; }'
	refused 'add cache::table' \
		'struct [[db::table, cache::preload("news")]] x { [[db::key]] uint64_t item; };'
	refused "have no member 'id'" \
		'struct [[db::table, cache::table, cache::preload("news")]] x { [[db::key]] uint64_t id; };'
}

@test "a new preload finds a topic of the lock on a node that has never had it" {
	compile_setup
	project_enter "$dir/cloned" cloned
	printf '%s\n' '#include <cell/cell.h>' \
		'struct [[cell::message, stream::topic("tips")]] tip { uint64_t id; };' >f.c
	cellc $flags -c f.c
	echo '[[cache::memoize(shared = true), cache::preload("tips")]]' \
		'int f(struct cell_call *, uint64_t id, int *out) { return *out = !id; }' >>f.c
	node_start
	status=0
	cellc --start $flags -c f.c || status=$?
	node_stop
	return $status
}
