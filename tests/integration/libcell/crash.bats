#!/usr/bin/env bats
# A crash names its place, and a debugger holds the watchdog.

load faulty/faulty

setup_file() {
	! has_sanitizer || return 0
	faulty_new
	cell -q build --fix -- -s
}

teardown_file() { has_sanitizer || faulty_remove; }

setup() {
	skip_if_sanitized
	cd "$dir/faulty"
}

instance() { cell ps --json faulty | jq -r ".instances[] | select(.state == \"ready\") | .$1"; }

log_of() { cell logs --json faulty | jq -r "select(.instance == $1) | .text"; }

was_killed() { [[ $(log_of "$1") == *event=killed* ]]; }

# crash METHOD [REQUEST]: the log of the instance that this ends is $output
crash() {
	local id
	cell -q retire faulty 2>/dev/null || true
	cell -q run faulty
	id=$(instance instance)
	run ! cell call faulty "$@"
	until_so 30 was_killed "$id"
	output=$(log_of "$id")
	echo "$output"
}

# names REASON METHOD FUNCTION [MARK]: the crash in $output has these
names() {
	local method=${2:+ method=cell.faulty.v1.Faulty/$2}
	[[ $output == *"reason=\"$1\"$method function=$3 at=\"$PWD/$(line_of "${4:-$3}")\""* ]]
}

@test "a null pointer is named by method, function, file and line, without the request" {
	crash null '{"text": "hunter2"}'
	names 'null pointer' Null null
	[[ $output == *'signal=SIGSEGV '*'reason="killed by SIGSEGV"'* ]]
	[[ $output != *hunter2* ]]
	run -0 cell logs faulty
	[[ $output == *$'\n'"    null ($(line_of null))"$'\n'* ]]
	crash jump
	names 'null pointer' Jump jump
}

@test "an abort and a failed assertion are named, and end the cell by their signal" {
	crash quit
	names abort Quit quit
	[[ $output == *'reason="killed by SIGABRT"'* ]]
	crash claim
	names 'failed assertion' Claim claim
}

@test "a division by zero is named" {
	[ "$(uname -m)" = x86_64 ] || skip "this processor divides by zero"
	crash divide
	names 'division by zero' Divide divide
	[[ $output == *'reason="killed by SIGFPE"'* ]]
}

@test "an overflowed stack is named" {
	crash deep
	[[ $output == *'"stack of handler overflowed (8 MiB)" method=cell.faulty.v1.Faulty/Deep function=descend '* ]]
	[[ $output == *' repeated < deep (faulty.c:'* ]]
	crash sink
	[[ $output == *'"stack overflowed" method=cell.faulty.v1.Faulty/Sink function=descend '* ]]
}

@test "a frame that is larger than the stack and its guard is named" {
	crash vast
	[[ $output == *'"stack of handler overflowed (8 MiB)" '*'function=vast_frame at="'*/faulty.c:* ]]
}

@test "a crash in a handler's return value names that line, also under a wrapper" {
	crash load
	names 'null pointer' Load load
	crash tail '{}'
	names 'null pointer' Tail tail
	crash plain '{}'
	names 'null pointer' Plain plain
}

@test "a crash in libcell and libc names the user's line" {
	crash library
	names 'null pointer' Library library
	[[ $output == *'(libc.so.6+0x'*' < cell_arena_strdup '* ]]
}

@test "threads and tasks name their place, and no method that is not theirs" {
	crash offload
	names 'null pointer' Offload poke
	crash thread
	names 'null pointer' '' poke
	crash task
	names 'null pointer' '' poke
}

@test "a job and a subscriber are named as methods" {
	project_enter "$dir/later" later
	cp "$BATS_TEST_DIRNAME/faulty/later.c" ../faulty/Makefile .
	printf '[cell]\nexec = build/later\n' >later.cell
	cell -q build --fix -- -s
	cell jobs run later/mail '{}'
	until_so 60 sh -c 'cell logs later | grep -q "Later/Mail function=mail at=.*/later.c:[0-9]"'
	until_so 60 cell call later order
	until_so 60 sh -c 'cell logs later | grep -q "Later/Bill function=bill at=.*/later.c:[0-9]"'
	cell -q disable later
}

@test "gdb finds the source, and stops at a line" {
	run -0 cell debug faulty -- -batch -ex "break $(line_of echo)" \
		-ex "shell cell call faulty echo '{\"text\": \"hello\"}' >'$dir/reply' &" \
		-ex continue -ex 'print in->text' -ex backtrace
	[[ $output == *'/* at: echo */'*'"hello"'* ]]
	until_so 30 grep -q hello "$dir/reply"
}

@test "the watchdog waits for gdb, and is back when gdb is killed" {
	cell -q run faulty
	pid=$(instance pid) id=$(instance instance)
	mkfifo "$dir/input"
	cell debug faulty <>"$dir/input" >"$dir/gdb" 2>&1 3>&- &
	gdb=$!
	until_so 60 grep -qF '(gdb)' "$dir/gdb"
	# Twice the watchdog's time.
	run ! cell call --timeout 6s faulty echo '{}'
	[ "$(instance pid)" = "$pid" ]
	kill -STOP "$pid"
	kill -KILL "$gdb"
	until_so 30 was_killed "$id"
	[[ $(log_of "$id") == *'reason="hung: '* ]]
}

@test "cell debug says what is missing, and gives way to a user's verb" {
	run env PATH="$CELL_BUILD/bin" cell debug faulty
	[[ $status -ne 0 && $output == *'apt install gdb'* ]]
	run -3 cell debug nobody
	run -3 cell debug faulty --instance 99999
	run -2 cell debug faulty@elsewhere
	mkdir "$dir/bin"
	printf '#!/bin/sh\necho mine\n' >"$dir/bin/cell-debug"
	chmod +x "$dir/bin/cell-debug"
	[ "$(PATH=$PATH:$dir/bin cell debug)" = mine ]
}

@test "a deployed cell names its place, and one without debug data says how to get it" {
	cell -q deploy .
	until_so 30 prints 1 instance revision
	id=$(instance instance)
	run ! cell call faulty null '{}'
	until_so 30 was_killed "$id"
	output=$(log_of "$id")
	names 'null pointer' Null null

	mkdir "$dir/bare"
	strip --strip-debug -o "$dir/bare/bare" build/faulty
	printf '[cell]\nexec = bare\n' >"$dir/bare/bare.cell"
	cell -q run "$dir/bare"
	run ! cell call bare offload
	until_so 30 sh -c 'cell logs bare | grep -q event=killed'
	run -0 cell logs bare
	[[ $output =~ function=poke[.a-z0-9]*\ at=\"bare\+(0x[0-9a-f]+)\"\ hint=\"no\ debug\ data ]]
	[[ $(addr2line -e build/faulty "${BASH_REMATCH[1]}") == *"$(line_of poke)"* ]]
}
