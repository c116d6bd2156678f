#!/usr/bin/env bats
# Projects of CMake and Meson, which use `cellc --with-cell`: cell-make(7).
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/story"

setup() {
	skip_if_sanitized
	compile_by_make
	unset CC MAKEFLAGS MAKELEVEL
	export CELL_TELEMETRY_HTTP=off
	node_folder builds
	cell -q up 3>&-
	project_enter "$dir/my bank"
	printf '[cell]\nexec = build/bank\n[uses]\ncelldb = app macro\n' >bank.cell
	cat >bank.h <<-'C'
		#include <cell/cell.h>
		struct [[db::table, cell::message]] account { [[db::key]] const char *owner; int64_t balance; };
		[[cell::service("bank")]];
	C
	cat >bank.c <<-'C'
		#include "bank.h"
		struct [[cell::message]] deposit { const char *owner; [[validate::range(1, 9)]] int64_t amount; };
		[[cell::handler, validate::checked]]
		static int deposit(struct cell_call *call, const struct deposit *in, struct account *out)
		{
			*out = (struct account){ .owner = in->owner, .balance = in->amount };
			return account_put(call, out);
		}
	C
	# It is in a library, and nothing refers to it.
	cat >reports.c <<-'C'
		#include "bank.h"
		[[cell::handler]] static int get(struct cell_call *call, const struct account *in, struct account *out)
		{
			return account_get(call, in->owner, out);
		}
	C
}

teardown() {
	[ -n "${dir:-}" ] || return 0
	cell -q down --force || true
	rm -rf "$dir"
}

# serves AMOUNT: both handlers answer, and the request is checked
serves() {
	cell call bank deposit "{\"owner\": \"ada\", \"amount\": $1}"
	[ "$(cell call bank get '{"owner": "ada"}' | jq -r .balance)" = "$1" ]
	run ! cell call bank deposit '{"owner": "ada", "amount": 10}'
}

# runs_and_deploys BUILD...: the built program runs, and its next version is deployed
runs_and_deploys() {
	cell -q run .
	serves 5
	sed -i 's/range(1, 9)/range(1, 7)/' bank.c
	"$@"
	cell -q deploy .
	serves 6
	run ! cell call bank deposit '{"owner": "ada", "amount": 8}'
	touch -d '+1 minute' reports.c
	run -0 cell deploy .
	[[ $output == *'reports.c has changed since bank was last built'* ]]
}

@test "a project of CMake builds, runs and is deployed" {
	cat >CMakeLists.txt <<-'E'
		cmake_minimum_required(VERSION 3.19)
		set(CMAKE_C_COMPILER cellc --with-cell)
		project(bank C)
		add_library(reports STATIC reports.c)
		add_executable(bank bank.c)
		target_link_libraries(bank reports)
	E
	cmake -B build
	cmake --build build
	runs_and_deploys cmake --build build
}

@test "so does one of Meson, with a static program" {
	cat >meson.build <<-'E'
		project('bank', 'c', default_options: ['b_pie=true', 'b_lto=true'])
		reports = static_library('reports', 'reports.c')
		executable('bank', 'bank.c', link_with: reports, link_args: '-static-pie')
	E
	CC='cellc --with-cell' meson setup build
	meson compile -C build
	run -1 grep NEEDED <(readelf -d build/bank)
	runs_and_deploys meson compile -C build

	# Meson's own files in another build folder are not sources.
	touch -r bank.h reports.c
	CC='cellc --with-cell' meson setup debug
	touch -d '+1 minute' debug/meson-private/*.c
	run -0 cell deploy .
	[[ $output != *'has changed since'* ]]
}

@test "without --with-cell, a link names the handlers that stay in an archive" {
	local libraries=("-Wl,--start-group" "$CELL_BUILD"/lib/libcell{-main,,store}.a "-Wl,--end-group"
		-lev -llmdb -lprotobuf-c -lsodium -ljansson -lm)
	cellc --with-cell -c bank.c reports.c
	ar rcs libreports.a reports.o
	run -0 cellc -o bank bank.o libreports.a "${libraries[@]}"
	[[ $output == *"warning: "*"handler 'get'"*'libreports.a(reports.o)'*--whole-archive* ]]
	run -0 cellc -s -o bank bank.o -L. -lreports "${libraries[@]}"
	[[ $output == *"handler 'get'"* ]]

	run -0 cellc -s -o bank bank.o -Wl,--whole-archive libreports.a -Wl,--no-whole-archive "${libraries[@]}"
	[ -z "$output" ]
	run -0 cellc --with-cell -o bank bank.o libreports.a
	[ -z "$output" ]
	# This tool has no part of the service.
	echo 'int main(void) { return 0; }' >tool.c
	run -0 cellc -o tool tool.c libreports.a "${libraries[@]}"
	[ -z "$output" ]
}

@test "it refuses what such a build would lose" {
	cellc --with-cell -fPIC -c reports.c
	run -1 cellc --with-cell -shared -o libreports.so reports.o
	[[ $output == *"a shared library cannot have the handler 'get'"* ]]

	echo 'const char step[] = "cell-build-step:web:";' >page.c
	cellc --with-cell -c page.c
	run -1 cellc --with-cell -o bank reports.o page.o
	[[ $output == *'page.o needs a build step'* ]]

	rm -r .cell
	mkdir build
	cd build
	run -1 cellc --with-cell -c ../bank.c
	[[ $output == *'bank.c has attributes, but is in no project'* ]]
}
