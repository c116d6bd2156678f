#!/usr/bin/env bats
# Code that was written for threads runs on the stacks of handlers.
# shellcheck disable=SC2086 # lists of words

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

setup() {
	compile_setup
	sources=$BATS_TEST_DIRNAME/stacks
	cd "$BATS_TEST_TMPDIR"
}

teardown() { [ -z "${dir:-}" ] || node_stop; }

# As a library or a released Makefile would: without stack probes.
frames_build() {
	gcc $flags -D_GNU_SOURCE -I"$CELL_TOP/core/runtime" -g -fno-stack-clash-protection -o frames "$sources/frames.c" \
		${libs#-Wl,--strip-debug}
}

@test "frames of 7 MiB stay apart" {
	frames_build
	[ "$(./frames large)" = 8 ]
}

@test "a limit on reserved memory does not count stacks" {
	frames_build
	[ "$(prlimit --data=$((64 << 20)) ./frames many)" = 4000 ]
}

# A page of stack, a page of page tables, and the call with its arena.
@test "a waiting task holds under 9.5 KiB" {
	[ "$(getconf PAGESIZE)" = 4096 ] || skip "the bound is for pages of 4 KiB"
	frames_build
	run -0 ./frames idle
	[ "$output" -gt 4096 ]
	[ "$output" -lt 9728 ]
}

@test "in a small address space, further waits fail, and malloc still works" {
	frames_build
	run -0 prlimit --as=$((512 << 20)) ./frames many
	[ "$output" -ge 25 ]
	[ "$output" -lt 4000 ]
}

@test "without overcommit, a large frame crashes with its line" {
	frames_build
	echo 2 >mode
	run -139 unshare -rm sh -c 'mount --bind mode /proc/sys/vm/overcommit_memory && exec ./frames large'
	[[ $output == *'overflowed (256 KiB, since vm.overcommit_memory is 2)" function=large at="'*'frames.c:'* ]]
}

@test "each task keeps its C++ exceptions, however the library is loaded" {
	gcc $flags -c "$sources/catching.c"
	g++ -std=c++17 -fPIC -c "$sources/throwing.cc"
	g++ -shared -o libthrowing.so throwing.o

	g++ -o catching catching.o throwing.o $libs
	[ "$(./catching)" = 4 ]
	g++ -static-libstdc++ -o catching catching.o throwing.o $libs
	[ "$(./catching)" = 4 ]
	gcc -o catching catching.o $libs
	[ "$(./catching ./libthrowing.so 2>&1)" = 4 ]
	g++ -shared -static-libstdc++ -o libthrowing.so throwing.o
	[ "$(./catching ./libthrowing.so 2>&1)" = 4 ]
	g++ -static-libstdc++ -o catching catching.o throwing.o $libs
	[ "$(./catching ./libthrowing.so 2>&1)" = 4 ]
}

hiding='-std=c++17 -s -static-libstdc++ -Wl,--exclude-libs,ALL'

@test "a library that hides its own C++ run-time library is named, wherever it lies" {
	gcc $flags -o catching "$sources/catching.c" $libs
	g++ $hiding -static-libgcc -fPIC -shared -o libthrowing.so "$sources/throwing.cc"
	run ./catching ./libthrowing.so
	[[ $output == *'event=own_cxx_runtime library="./libthrowing.so"'* ]]
	run ./catching "/usr/lib/../..$PWD/libthrowing.so"
	[[ $output == *'event=own_cxx_runtime library="/usr/lib/'* ]]
}

@test "so is a program that hides it from a shared libcell" {
	gcc $flags -c "$sources/catching.c"
	g++ $hiding -o catching catching.o "$sources/throwing.cc" "$CELL_BUILD/lib/libcell.so.0"
	LD_LIBRARY_PATH=$CELL_BUILD/lib run ./catching
	[[ $output == *'event=own_cxx_runtime library="catching"'* ]]
}

@test "health fails once a handler has waited in such a library, and only then" {
	g++ $hiding -fPIC -shared -o libthrowing.so "$sources/throwing.cc"
	gcc $flags -o hiding "$sources/hiding.c" "$CELL_BUILD/gen/greeter.cell.c" -L. -lthrowing \
		-Wl,-rpath,/app $libs
	printf '[cell]\nexec = hiding\n[sandbox]\nfiles = libthrowing.so\n' >hiding.cell
	node_start
	cell run ./hiding.cell
	cell call hiding greet '{"name": "beside"}'
	cell health hiding
	cell call hiding greet '{"name": "within"}'
	run -8 cell health hiding
	[[ $output == *'libthrowing.so hides its own libstdc++'* ]]
	cell call hiding greet '{"name": "beside"}'
}

@test "a long reason of health is cut between two characters" {
	gcc $flags -o wordy "$sources/wordy.c" "$CELL_BUILD/gen/greeter.cell.c" $libs
	printf '[cell]\nexec = wordy\n' >wordy.cell
	node_start
	cell run ./wordy.cell
	cell call wordy greet "{\"name\": \"$(printf 'é%.0s' {1..300})\"}"
	run -8 cell health wordy --json
	[[ $output == *ééé* ]]
}
