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

libraries=("-Wl,--start-group" "$CELL_BUILD"/lib/libcell{-main,,store,-jobs}.a "-Wl,--end-group"
	-lev -llmdb -lprotobuf-c -lsodium -ljansson -lm)

# compile WORD...: without --with-cell
compile() {
	for provider in macro celldb validate jobs; do cell -q run $provider; done
	cellc -std=gnu2x "-I$CELL_BUILD/include" "-I$CELL_BUILD/gen" "$@"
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
		cmake_minimum_required(VERSION 4.4)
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

@test "with -flto, a link names them too, and --with-cell keeps them" {
	# This object has no table, and so no note that would keep it from being slim.
	cat >ping.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("bank")]];
		[[cell::handler]] static int ping(struct cell_call *call) { return 0; }
	C
	for way in 'gcc rcs -fno-fat-lto-objects' 'gcc rcsT -ffat-lto-objects' 'clang rcs -O2'; do
		read -r CELLC_CC keys option <<<"$way"
		export CELLC_CC
		compile -flto "$option" -c bank.c ping.c
		rm -f libping.a
		ar "$keys" libping.a ping.o
		run -0 cellc -flto -s -o bank bank.o libping.a "${libraries[@]}"
		[[ $output == *"warning: "*"handler 'ping'"*'libping.a(ping.o)'* ]]
		run -0 cellc --with-cell -flto -s -Wl,--gc-sections -o bank bank.o libping.a
		[ -z "$output" ]
		grep -q Bank/Ping bank
	done
}

@test "a link names the tables, jobs, hooks and whole services that stay in an archive" {
	cat >hook.c <<-'C'
		#include "bank.h"
		struct [[db::table]] note { [[db::key]] uint64_t id; };
		[[cell::start]] static int warm(struct cell_call *call) { return 0; }
	C
	echo 'jobs = app' >>bank.cell
	cat >job.c <<-'C'
		#include <cell/cell.h>
		#include <cell/jobs.h>
		[[cell::service("night")]];
		struct [[cell::message]] day { uint64_t id; };
		[[jobs::task]] static int sweep(struct cell_call *call, const struct day *in) { return 0; }
	C
	printf '#include "bank.h"\nint unused(void) { return 0; }\n' >unused.c
	compile -c bank.c hook.c job.c unused.c
	ar rcs libmore.a hook.o job.o unused.o
	run -0 cellc -o bank bank.o libmore.a "${libraries[@]}"
	[[ $output == *"'note'"*"'warm'"*"'sweep'"* && ${#lines[@]} == 3 ]]
}

@test "a deploy refuses a program whose handlers a plain link has left in an archive" {
	mkdir build
	for option in -O0 -flto; do
		compile $option -c bank.c reports.c
		ar rcs libreports.a reports.o
		gcc $option -s -o build/bank bank.o libreports.a "${libraries[@]}"
		run -1 cell deploy --check .
		[[ $output == *"lacks the handler 'get'"*libreports.a*--whole-archive* ]]
		run -1 cell deploy .
	done

	# The archive may be meant for the other program.
	gcc -flto -o build/admin bank.o -Wl,--whole-archive libreports.a -Wl,--no-whole-archive "${libraries[@]}"
	run -0 cell deploy --check .
	[[ $output == *"warning: "*"lacks the handler 'get'"* ]]
	mv build/admin build/bank
	run -0 cell deploy .
	[[ $output != *lacks* ]]
	serves 5
}

@test "a deploy passes over the archives of other programs and build folders" {
	cat >CMakeLists.txt <<-'E'
		cmake_minimum_required(VERSION 4.4)
		set(CMAKE_C_COMPILER cellc --with-cell)
		set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
		project(bank C)
		add_library(reports STATIC reports.c)
		add_library(desk STATIC desk.c)
		add_executable(bank bank.c)
		add_executable(front empty.c)
		target_link_libraries(bank reports)
		target_link_libraries(front desk)
	E
	cat >desk.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("front")]];
		[[cell::handler]] static int ping(struct cell_call *call) { return 0; }
	C
	echo 'int nothing;' >empty.c
	cmake -B build
	cmake --build build
	mkdir debug
	cp build/{CMakeCache.txt,libreports.a} debug
	sed -i 's/int get(/int fetch(/' reports.c
	cmake --build build
	run -0 cell deploy --check .
	[[ $output != *lacks* ]]
	grep -q Bank/Fetch build/bank

	rm build/front
	run -0 cell deploy --check .
	[[ $output == *"warning: "*"lacks the handler 'ping'"*libdesk.a* ]]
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
