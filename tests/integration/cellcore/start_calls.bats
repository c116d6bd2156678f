#!/usr/bin/env bats
# The expensive system calls of a cell's start and of a command, counted with strace.
# tests/bench/method/nodes.md says what each of them costs.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/counted"

setup() {
	skip_unless_release_build
	strace -o /dev/null true || skip "no strace: not permitted here"
	cell-sandbox --check >/dev/null 2>&1 || skip "sandboxes do not work here"
	trace=$BATS_TEST_TMPDIR/trace
	cells=$BATS_TEST_TMPDIR/cells
	mkdir -m 755 "$cells"
	cp -r "$CELL_BUILD/cells/greeter" "$cells"
}

teardown() { node_stop; }

traced_node() {
	NODE_IN="strace -D -f -qq -o $trace -e trace=execve,clone,clone3,openat" \
		node_start "cells = $cells"
}

# start_traced: start a new greeter; $trace.start gets the calls of that start alone
start_traced() {
	local before
	before=$(wc -l <"$trace")
	cell greeter Ada
	tail -n "+$((before + 1))" "$trace" >"$trace.start"
	cell -q retire greeter
}

# count PATTERN FILE: the number of matching lines
count() { grep -cE -- "$1" "$2" || true; }

user_namespaces() { count 'clone.*CLONE_NEWUSER' "$trace.start"; }

@test "only a node's first start tries namespaces and searches for the user" {
	traced_node
	start_traced
	[ "$(user_namespaces)" -eq 2 ]
	start_traced
	[ "$(user_namespaces)" -eq 1 ]
	[ "$(count '"/etc/passwd", O_RDONLY\|O_CLOEXEC' "$trace.start")" -le 1 ]
	[ "$(count 'execve\(' "$trace.start")" -eq 3 ] # cell-sandbox, bwrap, the cell
}

@test "a reload and a failed start make the next start check again" {
	printf '[cell]\nexec = /usr/bin/false\nrestart = never\n' >"$cells/quitter.cell"
	traced_node
	start_traced
	kill -HUP "$core"
	until_so 60 grep -q 'event=reloaded' "$dir/log"
	start_traced
	[ "$(user_namespaces)" -eq 2 ]
	run ! cell run quitter
	start_traced
	[ "$(user_namespaces)" -eq 2 ]
}

@test "a sandbox has no more bind mounts than it needs" {
	cell-sandbox --print "$CELL_BUILD/cells/greeter/greeter.cell" >"$trace"
	# /usr, three names in /etc, two libraries and the program; /lib and its like may be folders.
	# The machine may also name folders of libraries.
	sed -n 's|^/.*| & |p' /etc/ld.so.conf /etc/ld.so.conf.d/*.conf >"$trace.folders"
	[ "$(grep -vE ' /(s?bin|lib[^/ ]*) ' "$trace" | grep -vFf "$trace.folders" | count '^ *--(ro-)?bind' -)" -eq 7 ]
}

@test "a command loads six libraries, and no locale for ASCII" {
	node_start
	LC_ALL=C.UTF-8 strace -z -o "$trace" -e trace=execve,openat cell greeter Ada
	[ "$(count '^execve' "$trace")" -eq 2 ]
	# libc for `cell`; then libcell, libc, libev and libsodium
	[ "$(count '\.so\.[0-9]' "$trace")" -le 6 ]
	[ "$(count 'locale|gconv' "$trace")" -eq 0 ]
}

@test "cell links nothing that only its verbs need" {
	[ "$(readelf -r "$CELL_BUILD/bin/cell" | count R_ -)" -le 500 ]
}
