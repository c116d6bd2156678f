#!/usr/bin/env bats
# Users' programs turn their messages into JSON and back, with <cell/json.h>.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

setup() {
	skip_if_sanitized
	node_start
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() { node_stop; }

# example N: the Nth block of the page's examples
example() {
	awk -v n="$1" '/^\.Ed/ { is_in = 0 } is_in { print } /^\.Bd/ { is_in = ++seen == n }' \
		"$CELL_TOP/man/cell_json.3" | sed "s/\\\\(aq/'/g"
}

@test "the manual's example prints what the manual shows" {
	example 1 >order.c
	mkdir pkgconfig
	for name in cell cell-json; do
		sed "s,@PREFIX@,$CELL_BUILD,; s,@LIBDIR@,$CELL_BUILD/lib,; s,@VERSION@,0,; /^Cflags/s,\$, -I$CELL_BUILD/gen," \
			"$CELL_TOP/core/$name.pc.in" >"pkgconfig/$name.pc"
	done
	example 2 | sed -n 's/^\$ //p' >typed
	PKG_CONFIG_PATH=$PWD/pkgconfig run -2 env -u LD_LIBRARY_PATH sh typed
	diff <(example 2 | grep -v '^\$ ') - <<<"$output"
}

@test "a new project links the library, and keeps its own names" {
	cell -q new echoer
	cd echoer
	cat >main.c <<-'E'
		#include "echoer.cell.h"
		#include <cell/cell.h>
		#include <cell/json.h>
		#include <stdio.h>

		int json_parse, schema_parse, guess_try;

		int main(void)
		{
			struct cell_call *call = cell_open("echoer");
			const char *text = "";
			int err = cell_json_write(&echoer_echo_reply_type,
						  &(struct echoer_echo_reply){ "hi", 3 }, 0,
						  cell_arena(call), &text, cell_error_slot(call));

			puts(text);
			return cell_exit(call, err);
		}
	E
	make -s echoer 3>&-
	[ "$(./echoer)" = '{"text":"hi","number":"3"}' ]
}

@test "a client writes the reply of another cell" {
	cat >client.c <<-'E'
		#include <cell/cell.h>
		#include <cell/json.h>
		#include <stdio.h>

		[[cell::remote("greeter")]];

		int main(void)
		{
			struct cell_call *call = cell_open("client");
			struct greeter_greeting greeting;
			const char *text = "";
			int err = greeter_greet(call, &(struct greeter_hello){ .name = "Ada" }, &greeting);

			if (!err)
				err = cell_json_write(&cell_greeter_greeting_type, &greeting, 0,
						      cell_arena(call), &text, cell_error_slot(call));
			puts(text);
			return cell_exit(call, err);
		}
	E
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -o client client.c -L"$CELL_BUILD/lib" \
		-lcell-json -lcell -ljansson -lprotobuf-c -Wl,-rpath,"$CELL_BUILD/lib"
	[ "$(./client)" = '{"text":"Hello, Ada!","number":"1"}' ]
}

@test "a message of attributes may have a time" {
	cat >late.c <<-'E'
		#include <cell/cell.h>
		#include <cell/json.h>
		#include <stdio.h>

		struct [[cell::message]] late { cell_time since; };

		int main(void)
		{
			struct cell_call *call = cell_open("late");
			const char *text = "";
			int err = cell_json_write(&cell_late_type, &(struct late){ 86400500000 }, 0,
						  cell_arena(call), &text, cell_error_slot(call));

			puts(text);
			return cell_exit(call, err);
		}
	E
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -o late late.c -L"$CELL_BUILD/lib" \
		-lcell-json -lcell -ljansson -lprotobuf-c -Wl,-rpath,"$CELL_BUILD/lib"
	[ "$(./late)" = '{"since":"1970-01-02T00:00:00.500Z"}' ]
}
