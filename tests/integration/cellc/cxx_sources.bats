#!/usr/bin/env bats
# Projects with CXX_SOURCES: cell-cxx(7).

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/until"

setup() {
	skip_if_sanitized
	compile_setup
	compile_by_make
	node_folder cxx
	export CELL_TELEMETRY_HTTP=off
	unset MAKEFLAGS MFLAGS MAKEOVERRIDES CC CXX
	cd "$dir" || return
	dev=
}

teardown() {
	[ -n "${dir:-}" ] || return 0
	if [ -n "$dev" ]; then
		kill "$dev"
		wait "$dev" || true
		cat "$dir/shown"
	fi
	cell -q down --force || true
	rm -rf "$dir"
}

rates_new() {
	cell -q new --web rates
	cd rates || return
	rm notes.[ch] test.c
	mkdir -p src/deep
	cat >rates.h <<-'C'
		#pragma once
		#include <cell/cell.h>
		[[cell::service("rates")]];
		struct [[cell::message]] sum { [[validate::range(0, 99)]] int32_t n; };
		struct [[db::table]] seen { [[db::key]] int32_t n; };

		[[cell::handler, validate::checked]] [[db::atomic]]
		int twice(struct cell_call *call, const struct sum *in, struct sum *out);
		#ifdef __cplusplus
		extern "C"
		#endif
		int remember(struct cell_call *call, int32_t n);
		[[cell::handler, http::get("/mine"), auth::protected]]
		int mine(struct cell_call *call, struct sum *out);
		[[cell::handler]] int naps(struct cell_call *call);
		[[cell::handler]] int blocks(struct cell_call *call);
	C
	cat >store.c <<-'C'
		#include "rates.h"
		int remember(struct cell_call *call, int32_t n)
		{
			return seen_insert(call, &(struct seen){ n });
		}
	C
	cat >rates.cc <<-'C'
		#include "rates.h"
		#include <unistd.h>
		int doubled(int n);
		int twice(cell_call *call, const sum *in, sum *out)
		{
			int err = remember(call, in->n);
			out->n = doubled(in->n);
			return err;
		}
		int mine(cell_call *, sum *) { return 0; }
		int naps(cell_call *call) { return cell_sleep_ms(call, 1500); }
		int blocks(cell_call *call) { usleep(150000); return cell_sleep_ms(call, 1); }
	C
	cat >src/deep/double.cpp <<-'C'
		#include <stdexcept>
		int doubled(int n)
		{
			static int n_throws;
			if (n == 13 && n_throws++ == 0)
				throw std::runtime_error("unlucky");
			return 2 * n;
		}
	C
}

shows() { grep -q -- "$1" "$dir/shown"; }
is_named() { cell call rates blocks && shows 'event=loop_blocked handler=Blocks '; }

@test "C++ defines a header's handlers, an exception fails one call, and cell dev names a block" {
	rates_new
	cell dev >"$dir/shown" 2>&1 3>&- &
	dev=$!
	until_so 90 shows 'is ready\|failed'
	shows 'is ready'
	run -1 shows 'rates\.\(h\|cc\).*warning\|not checked'
	[ "$(cell call rates twice '{"n": 4}' | jq .n)" = 8 ]
	run ! cell call rates twice '{"n": 100}'
	url=$(grep -o 'http://[0-9.:]*' "$dir/shown" | head -1)
	[ "$(curl -s -o /dev/null -w '%{http_code}' "$url/mine")" = 401 ]

	run ! cell call rates twice '{"n": 13}'
	[[ $output == *'threw an exception'* && $output != *unlucky* ]]
	until_so 20 shows 'event=exception what="unlucky"'
	# The process has lived on, and the first row was rolled back.
	[ "$(cell call rates twice '{"n": 13}' | jq .n)" = 26 ]

	until_so 20 is_named
	cell call rates naps
	run -1 shows 'handler=Naps ms=1[5-9][0-9][0-9]'
}

@test "C++ serves a .proto, is tested and links statically; without CXX_SOURCES it is ignored" {
	cell -q new echo
	cd echo
	rm ./*.c
	cat >main.cc <<-'C'
		#include "echo.cell.h"
		#include <cell/catch.h>
		#include <cell/cell.h>
		static int fail(cell_call *, int n) { throw n; }
		int main() { return CELL_CATCHING(fail)(cell_open("echo"), 1) != CELL_INTERNAL; }
	C
	echo 'int main() { return 0; }' >test.cpp
	cell build --offline STATIC_LINK=yes all build/test
	build/test
	program=$(find . -type f -name echo)
	run -0 "$program"
	[[ $output == *event=exception* ]]

	echo 'int main(void) { return 0; }' >main.c
	run -1 cell build --offline
	[[ $output == *'main.cc and another source would both become build/main.o'* ]]
	sed -i /^CXX_SOURCES/d Makefile
	echo 'no C++' >main.cc
	cell build --offline clean
	cell build --offline
}

@test "a handler that the rules cannot serve fails the build" {
	cell -q new --app bank
	cd bank
	rm ./*.[ch]
	echo '[[cell::handler]] int show(struct cell_call *);' >../show.h
	echo '#include "../show.h"' >show.cc
	run -1 cell build --offline build/show.o
	[[ $output == *'cell::handler would have no effect'* ]]
	cp ../show.h .
	echo '#include "show.h"' >show.cc
	run -1 cell build --offline build/show.h.o
	[[ $output == *"show.h:1:3: error: the prototype of the handler 'show' must name each"* ]]
}

@test "a setting below the include works, or is refused" {
	printf '[cell]\nexec = bank\n' >bank.cell
	echo 'int main(void) { return 0; }' >main.c
	below() { printf '%s\n' 'CXX_SOURCES = lib' 'include $(shell cellc --makefile)' "$@" >Makefile; }
	for line in 'CXX_SOURCES += *.cc' 'PROTOS = a/b.proto' 'SAN = address' 'NAME = other' 'O = out'; do
		below "$line"
		run -1 cell build --offline
		[[ $output == *"${line%% *} has no effect below the include"* ]]
	done
	cell build --offline clean

	below 'NAME = bank' 'V = 1' 'PROTOS = own.txt' 'show: ; @echo $(PROTOS:.txt=)'
	run -0 cell build --offline
	[[ $output == *' -c -o build/main.o main.c'* ]]

	echo 'syntax = "proto3"; package bank.v1; import "validate_marks.proto";
		service S { rpc M(A) returns (A); }
		message A { int32 n = 1 [(cell.validate.rules).min = 1]; }' >rules.proto
	below
	run -0 cell build --offline build/rules.cell.h
	[[ $output == *'rules.proto: warning: '*'must check these validation marks itself'* ]]

	mkdir -p .cell
	touch .cell/project
	below 'CC = gcc'
	run -2 make
	[[ $output == *"'gcc' is not cellc"* ]]
}

@test "a Makefile with its own rules for CXX_SOURCES keeps them" {
	printf '[cell]\nexec = bank\n' >bank.cell
	echo 'int rate(void); int main(void) { return rate(); }' >main.c
	echo 'extern "C" int rate() { return RATE; }' >rates.cc
	cat >Makefile <<-'END'
		CXX_SOURCES = rates.cc
		include $(shell cellc --makefile)
		bank: $(CXX_SOURCES:%.cc=$(O)/%.o)
		$(O)/%.o: %.cc $(O)/.flags ; $(CXX) -DRATE=3 -c -o $@ $<
	END
	cell build --offline
	run -3 ./bank
}
