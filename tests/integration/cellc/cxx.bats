#!/usr/bin/env bats
# The compiler drops the attributes of C++ and of preprocessed input. No guard is lost so.

load "$CELL_TOP/tests/lib/until"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	project_enter "$BATS_TEST_TMPDIR/notes" notes
	echo '[[auth::protected]] int show(struct cell_call *) { return 0; }' >show.txt
}

teardown() { [ -z "${core:-}" ] || node_stop; }

# refuses PLACE ATTRIBUTE COMMAND...
refuses() {
	run -1 "${@:3}"
	echo "$output"
	[[ $output == *"$1: error: $2 would have no effect"* ]]
}

@test "a guard in C++ fails the build, however the language is chosen" {
	cp show.txt show.cc
	cp show.txt show.c
	refuses show.cc:1:3 auth::protected cellc -w -c show.cc
	refuses show.cc:1:3 auth::protected env CELLC_CC=clang++ cellc -c show.cc
	refuses show.c:1:3 auth::protected env CELLC_CC=g++ cellc -c show.c
	refuses show.txt:1:3 auth::protected cellc -x c++ -c show.txt
	refuses '<stdin>:1:3' auth::protected sh -c 'cellc -x c++ -c - <show.txt'
	[ ! -e show.o ]
}

@test "so does one in a header or a macro, and any wrapper" {
	echo '#include "show.txt"' >a.cpp
	refuses show.txt:1:3 auth::protected cellc -c a.cpp
	printf '#define GUARD [[auth::protected]]\nGUARD int show();\n' >a.cpp
	refuses a.cpp:2:3 auth::protected cellc -c a.cpp
	sed s/auth::protected/db::atomic/ show.txt >a.cpp
	refuses a.cpp:1:3 db::atomic cellc -c a.cpp
}

@test "no spelling hides an attribute, in C++ or in C" {
	for list in '[[using auth: protected]]' '[[using db: atomic]]' '[[using __auth__:a,protected]]' \
		'[[__auth__::__protected__]]' '[[auth::__protected__]]' '<:<:auth::protected:>:>' \
		'[ /**/ [ auth /**/ :: protected ] ]' '[[,gnu::cold, nodiscard("x"),, auth::protected]]' \
		'[[other(T)..., auth::protected]]' $'[[au\\\nth:\\\n:protected]]'; do
		echo "$list"
		body=';'
		[[ $list != *db:* ]] || body='{ return 0; }'
		echo "struct cell_call; $list int show(struct cell_call *call) $body" >show.h
		echo '#include "show.h"' | tee a.c >a.cc
		run -1 cellc -w -c a.cc
		[[ $output == *'would have no effect'* ]]
		run -1 cellc --offline -w -c a.c
	done
}

@test "a guard in C cannot get its brackets from a macro" {
	printf '#define LIST(x) [[x]]\nLIST(auth::protected) int show(void);\n' >a.c
	run -1 cellc -w -c a.c
	[[ $output == *'a.c:2:6: error: auth: a guard is read before macros'* ]]
}

@test "brackets from a macro hide no attribute from any compiler" {
	printf '#define LIST(x) [[x]]\n#define ATOMIC LIST(db::atomic)\n#ifdef ON\nUSE\n#endif\n' >a.txt
	for use in 'LIST(db::atomic)' ATOMIC 'LIST(auth::protected)'; do
		sed "s/USE/$use int show(struct cell_call *call) { return 0; }/" a.txt >a.c
		for compiler in gcc clang g++; do
			[ $compiler = g++ ] && std=c++17 || std=gnu2x
			CELLC_CC=$compiler cellc -std=$std -w -c a.c
			CELLC_CC=$compiler run -1 cellc -std=$std -DON -w -c a.c
			[[ $output == *a.c:4:*' error: '*@(before macros|no effect)* ]]
		done
	done
	printf '#define TEXT(x) #x\n[[gnu::used]] char name[] = TEXT(std::string);\n' >a.c
	cellc -c a.c
}

@test "a guard in preprocessed input fails the build" {
	cp show.txt show.i
	cp show.txt show.c
	refuses show.i:1:3 auth::protected cellc -w -c show.i
	refuses show.c:1:3 auth::protected cellc -fpreprocessed -c show.c
}

@test "a link and cell build find a guard that g++ has compiled" {
	mkdir src
	cp show.txt src/show.cpp
	echo 'int main(void) { return 0; }' >main.c
	g++ -w -c src/show.cpp
	refuses src/show.cpp:1:3 auth::protected cellc -o notes main.c show.o
	printf 'notes:\n\tg++ -o notes main.c show.o\n' >Makefile
	refuses src/show.cpp:1:3 auth::protected cell build --offline
	[ ! -e notes ]
}

@test "a guard on a prototype in a header that only C++ includes is found" {
	mkdir src inc
	echo '[[auth::protected]] int show(struct cell_call *);' >inc/show.h
	printf '#pragma once\n#include "all.h"\n# include <show.h>\n' >src/all.h
	cellc --check-cxx .
	echo '#include "all.h"' >src/show.cpp
	refuses show.h:1:3 auth::protected cellc --check-cxx .
	refuses show.h:1:3 auth::protected cellc -Iinc -c src/show.cpp
}

@test "the rules of cell-make(7) for C++ follow a header outside the project, and check it" {
	skip_if_sanitized
	project_enter "$BATS_TEST_TMPDIR/bank" bank
	printf '[cell]\nexec = bank\n' >bank.cell
	echo 'int rate(void); int main(void) { return rate(); }' >main.c
	printf '#include <rate.h>\nextern "C" int rate() { return RATE; }\n' >rates.cc
	echo '#define RATE 3' >../rate.h
	# shellcheck disable=SC2016 # for make
	echo 'include $(shell cellc --makefile)' >Makefile
	sed -n '/^LDLIBS += -lstdc++/,/^-include/p' "$CELL_TOP/man/cell-make.7" >>Makefile
	export CPATH=..
	cell build --offline
	run -3 ./bank
	grep -qa -e -fstack-clash-protection build/rates.o
	cat ../notes/show.txt >>../rate.h
	refuses rate.h:2:3 auth::protected cell build --offline
}

@test "a compiler that the Makefile calls by name finds a guard outside the project" {
	mkdir ../outside
	echo '#include <show.h>' >show.cc
	for compiler in g++ '/usr/bin/g++ -MMD -pipe' 'c++ -MMD -pipe' 'gcc -save-temps'; do
		printf 'show.o:\n\t%s -w -I../outside -c show.cc\n' "$compiler" >Makefile
		cp show.txt ../outside/show.h
		refuses show.h:1:3 auth::protected cell build --offline
		[ ! -e show.o ]
		printf '#ifndef __cplusplus\n%s\n#endif\nint shown;\n' "$(<show.txt)" >../outside/show.h
		cell build --offline
		nm show.o | grep -q shown
		rm show.o
	done
}

@test "so it does under plain make with Cell's rules, and for standard input" {
	cat >Makefile <<-'END'
		NAME = notes
		include $(shell cellc --makefile)
		show.o: ; cat show.txt | $(CXX) -x c++ -c -o $@ -
	END
	run -2 make show.o CXX=g++
	[[ $output == *'<stdin>:1:3: error: auth::protected would have no effect'* ]]
	echo 'int shown;' >show.txt
	make show.o
	nm show.o | grep -q shown
}

# shellcheck disable=SC2016 # for make
@test "clang++ by its full path fails each build, until the guard has gone" {
	mkdir ../outside
	cp show.txt ../outside/show.h
	printf '#include <show.h>\nint main() {}\n' >show.cc
	printf 'show: show.o\n\t$(X) -Werror -o $@ $<\nshow.o:\n\t$(X) -isystem ../outside -c show.cc\n' >Makefile
	echo "X = $(command -v clang++)" >>Makefile
	for _ in 1 2; do refuses show.h:1:3 auth::protected cell build --offline; done
	: >../outside/show.h
	run -0 cell build --offline
	[[ $output != *warning* ]]

	echo 'piped: ; $(X) -w -x c++ -c -o $@ - <show.txt' >>Makefile
	run -0 cell build --offline -- piped
	[[ $output == *"warning: '-' is not checked"* ]]
}

# clang_project RECIPE: Cell's rules link show.o, whose header has a guard
clang_project() {
	skip_if_sanitized
	cp show.txt ../show.h
	echo '#include <show.h>' >show.cc
	echo 'int main(void) { return 0; }' >main.c
	printf '[cell]\nexec = notes\n' >notes.cell
	# shellcheck disable=SC2016 # for make
	printf 'include $(shell cellc --makefile)\nnotes: show.o\nshow.o: ; %s\n' "$1" >Makefile
	export CELLC_FLAGS=--offline CPLUS_INCLUDE_PATH=..
}

@test "any clang fails the link under plain make, also if .cell takes no records" {
	clang_project 'cp show.cc café && clang -x c++ -c café -o $@'
	for _ in 1 2; do
		TMPDIR=$BATS_TEST_TMPDIR run -2 make
		[[ $output == *'show.h:1:3: error: auth::protected would have no effect'* ]]
		[ ! -e notes ]
		rm -r show.o .cell/state/clang
		touch .cell/state/clang
	done
	TMPDIR=$BATS_TEST_TMPDIR refuses show.h:1:3 auth::protected cell build --offline
	: >../show.h
	TMPDIR=$BATS_TEST_TMPDIR run -0 make
	[[ $output != *warning* ]]
}

@test "any clang's C++ is named if its source has gone" {
	clang_project 'cp show.cc gone.cc && clang -c gone.cc -o $@ && rm gone.cc'
	run -0 cell build --offline
	[[ $output == *"warning: 'gone.cc' is not checked"* ]]
}

# shellcheck disable=SC2016,SC2086 # for make; words
@test "a link names the C++ of another build, until that is checked" {
	clang_project '$(X) -c show.cc'
	sed -i 's/^/extern "C" /' ../show.h
	for compiler in g++ 'g++ -flto' clang++; do
		$compiler -w -c show.cc
		run -0 make
		[[ $output == *"warning: 'show.o' is not checked"* ]]
	done

	: >../show.h
	CELLC_CC=c++ cellc -c show.cc
	run -0 make
	[[ $output == *LD* && $output != *warning* ]]
	for compiler in g++ 'g++ -flto' clang++ 'CELLC_CC=clang++ cellc'; do
		run -0 make -B X="$compiler"
		[[ $output != *warning* ]]
	done
}

# libraries_link COMPILER...: compile $SOURCE or ../show.cc into each kind of library, and link those
libraries_link() {
	mkdir -p lib
	rm -f lib/*
	"$@" -w -fPIC -I"$CELL_BUILD/include" -c "${SOURCE:-../show.cc}"
	ar rc lib/libshow.a show.o
	ar rcT lib/thin.a show.o
	gcc -shared -o lib/own.so show.o
	echo 'int main(void) { return 0; }' | gcc -x c -c -o main.o -
	LIBRARY_PATH=lib run -0 cellc main.o -lshow lib/thin.a lib/own.so
}

libraries_are_named() {
	[[ $output == *"'lib/libshow.a(show.o)' is not checked"* ]]
	[[ $output == *"'lib/thin.a(../show.o)' is not checked"* ]]
	[[ $output == *"'lib/own.so' is not checked"* ]]
}

@test "a link names a library only if its unchecked C++ can have had a guard" {
	cp show.txt ../show.cc
	libraries_link g++
	libraries_are_named
	sed 's/^/extern "C" /' show.txt >../show.cc
	libraries_link clang++ -g
	libraries_are_named
	echo '#include <cell/call.h>' >../show.cc
	libraries_link g++
	libraries_are_named
	echo 'int show(cell_call *) { return 0; }' >>../show.cc
	libraries_link cellc
	[ -z "$output" ]

	echo 'int solve(int) { return 0; }' >../show.cc
	libraries_link g++ -g
	[ -z "$output" ]
	run -0 cellc main.o "$(g++ -print-file-name=libstdc++.a)"
	[ -z "$output" ]
	echo 'struct cell_call; int show(struct cell_call *call) { return 0; }' >../show.c
	SOURCE=../show.c libraries_link gcc -g
	[ -z "$output" ]
}

@test "a checked object does not hide an unchecked one that is joined with it" {
	export CPLUS_INCLUDE_PATH=$CELL_BUILD/include
	echo '#include <cell/call.h>' | tee one.cc >two.cc
	echo 'int main(void) { return 0; }' | gcc -x c -c -o main.o -
	cellc -fPIC -c one.cc
	g++ -fPIC -c two.cc
	gcc -shared -o mixed.so one.o two.o
	cellc -shared -o warned.so one.o two.o
	ld -r -o mixed.o one.o two.o
	ld -r -x -o bare.o one.o two.o
	g++ -fPIC -flto -O2 -shared -o lto.so one.o two.cc
	for file in ./mixed.so ./warned.so mixed.o bare.o ./lto.so; do
		run -0 cellc main.o $file
		[[ $output == *"'$file' may hold C++ that is not checked"* ]]
	done
	g++ -fPIC -flto -O2 -fdata-sections -shared -s -Wl,--gc-sections -o stripped.so two.cc
	run -0 cellc main.o ./stripped.so
	[[ $output == *"'./stripped.so' is not checked"* ]]

	cellc -fPIC -c two.cc
	cellc -shared -o objects.so one.o two.o
	cellc -flto -shared -fPIC -o sources.so one.cc two.cc
	cellc -flto -ffat-lto-objects -c -o fat.o one.cc
	run -0 cellc main.o ./objects.so ./sources.so fat.o
	[ -z "$output" ]
}

@test "a link also names the C++ that options pass to the linker" {
	cp show.txt ../show.cc
	libraries_link g++
	echo '"show.o"' >words
	echo 'GROUP(-lshow)' >lib/libscript.so
	echo 'INPUT(show.o)' >show.ld
	echo 'SEARCH_DIR(lib) INCLUDE lib/libscript.so' >search.ld
	echo 'INPUT(libshow.a)' >lib/beside.ld
	echo 'STARTUP(show.o) SECTIONS { .own : { *(.own) } } INSERT AFTER .text;' >start.ld
	for words in -Wl,--whole-archive,lib/libshow.a,--no-whole-archive '-Wl,-Llib -lshow' \
		'-Llib -Wl,-lshow' -Wl,-L,lib,--library=show '-Xlinker lib/libshow.a' -Wl,show.o \
		search.ld lib/beside.ld '-T start.ld' '-Blib/ -lshow' \
		-Wl,@words --for-linker=show.o -Wl,show.ld '-Llib -lscript' \
		-Wl,--library-path,lib,--library,show '-Llib -Xlinker -l -Xlinker show'; do
		# shellcheck disable=SC2086 # words
		run -0 cellc main.o $words
		[[ $output == *"show.o"*"' is not checked"* ]]
	done
	gcc -shared -o lib/libshow.so main.o
	run -0 cellc main.o -Llib -static -lshow
	[[ $output == *"libshow.a(show.o)"* ]]
	run -0 cellc main.o -Llib -lshow -Wl,--exclude-libs,libshow.a
	[ -z "$output" ]
}

@test "a header that another build has precompiled stays valid" {
	echo '#include <cell/call.h>' >all.h
	echo '#include "all.h"' >show.cc
	g++ -I"$CELL_BUILD/include" -x c++-header all.h
	cellc -I"$CELL_BUILD/include" -Winvalid-pch -Werror -c show.cc
	printf 'all: ; g++ -I%s -H -Winvalid-pch -Werror -c show.cc\n' "$CELL_BUILD/include" >Makefile
	run -0 cell build --offline
	[[ $output == *'! all.h.gch'* ]]
}

@test "CELL() hides no guard before C++17, where it expands to nothing" {
	for compiler in g++ 'CELLC_CC=clang++ cellc' clang++; do
		clang_project "$compiler -std=c++14 -I$CELL_BUILD/include -c show.cc"
		printf '#include <cell/attr.h>\nCELL(auth::protected) int show(struct cell_call *);\n' >../show.h
		run -2 make
		[[ $output == *'auth::protected would have no effect'* ]]
	done
}

@test "a hit of ccache is checked" {
	command -v ccache || skip "ccache is not installed"
	export CCACHE_DIR=$BATS_TEST_TMPDIR/ccache CCACHE_DEPEND=1
	export CCACHE_SLOPPINESS=include_file_ctime,include_file_mtime
	clang_project 'ccache clang++ -MD -c show.cc'
	for build in make make 'cell build --offline'; do
		# shellcheck disable=SC2086 # words
		run ! $build
		[[ $output == *'auth::protected would have no effect'* ]]
		rm -r show.o .cell/state/clang
	done
	ccache --print-stats | grep -E 'cache_hit\s[1-9]'
}

@test "a rule of one's own that links with clang is checked under plain make" {
	for setting in '' .ONESHELL: $'SHELL = bash\n.SHELLFLAGS = -o pipefail -c'; do
		clang_project 'clang++ -c show.cc'
		printf 'own: show.o ; clang -shared -o "$@" $<\nbad: ; exit 7\n%s\n' "$setting" >>Makefile
		run -2 make -B own
		[[ $output == *'auth::protected would have no effect'* ]]
		[ ! -e own ]
		make clean
		: >../show.h
		make own
		rm own
		run -2 make bad
	done
}

@test "ccache finds the real clang++, and no script" {
	echo 'all: ; command -v clang++ >found' >Makefile
	cell build --offline
	[ "$(<found)" = "$(command -v clang++)" ]
}

@test "a guard that C++ skips is no error" {
	printf '#ifndef __cplusplus\n%s\n#endif\n' "$(<show.txt)" >../show.h
	echo '#include "../show.h"' >show.cc
	for compiler in g++ clang++; do CELLC_CC=$compiler cellc -c show.cc; done
}

@test "--check-cxx fails for what is no folder" {
	run -1 cellc --check-cxx nosuch
	[[ $output == *"cannot read 'nosuch'"* ]]
	run -1 cellc --check-cxx show.txt
}

@test "C++ with a shared header and another tool's attributes gives the compiler's object, with a mark" {
	cat >notes.h <<-'C'
		[[auth::role("editor", may = ["notes:write"])]];
		struct [[db::table]] note { [[db::key]] int id; };
		[[db::query("SELECT count(*) FROM note")]] int count(struct cell_call *, int *);
	C
	cat >a.cc <<-'C'
		#include "notes.h"
		// [[auth::protected]]
		const char *text = R"("[[auth::protected]])";
		[[using other: one, two]] [[other::action(= 1)]] int id(note *it) { return it->id; }
		[[gnu::cold]] int show(cell_call *) { return 0; }
	C
	gcc -w -MD -c a.cc -frecord-gcc-switches -fno-builtin-cell_cxx_is_checked
	mkdir theirs
	mv a.o a.d theirs
	[ -z "$(cellc -w -MD -c a.cc 2>&1)" ]
	cmp a.o theirs/a.o
	cmp a.d theirs/a.d
	cellc --check-cxx .
}

@test "a program is checked also if its own link rule has its own shell flags" {
	clang_project 'clang++ -c show.cc'
	printf 'notes: .SHELLFLAGS = -ec\nnotes: ; clang -o $@ main.c show.o\n' >>Makefile
	run -2 make
	[[ $output == *'auth::protected would have no effect'* ]]
}

# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
@test "one command compiles C++ beside C that has attributes" {
	compile_setup
	node_start
	printf '#include <cell/cell.h>\n[[cell::service("notes")]];\n' >a.c
	echo '[[cell::handler]] int hello(struct cell_call *) { return 0; }' >>a.c
	echo 'int twice(int n) { return 2 * n; }' >b.cc
	cellc --start -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c a.c b.cc
	run -0 cellc -o notes a.o b.o $main $libs
	[[ $output != *warning* ]]
	run -1 cellc -c -o both.o a.c b.cc
}
