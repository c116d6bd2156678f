#!/usr/bin/env bats
# Files that attributes name: see cellc(1).

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	[ -e "$BATS_FILE_TMPDIR/embed" ] ||
		cc $flags -o "$BATS_FILE_TMPDIR/embed" "$BATS_TEST_DIRNAME/files/provider.c" $libs
	cp "$BATS_FILE_TMPDIR/embed" "$dir"
	printf '[cell]\nname = embed\nexec = embed\n[macros]\nnamespace = embed\n' >"$dir/embed.cell"
	cell -q run macro
	cell -q run "$dir/embed.cell"
	project_enter "$dir/app"
	mkdir src
	cat >app.c <<-'C'
		#include <stdio.h>
		#include "src/data.h"
		int main(void) { return fwrite(data, 1, sizeof data - 1, stdout) != sizeof data - 1; }
	C
}

teardown() { node_stop; }

# embed PATH: the program prints that file
embed() { echo "[[embed::file(data, \"$1\")]];" >src/data.h; }

# refuses PATH TEXT
refuses() {
	embed "$1"
	run -1 cellc $flags -c app.c
	[[ $output == *"src/data.h:1:21: error: embed::file: "*"$2"* ]]
}

@test "a provider gets a file's bytes, and the lock gets its hash" {
	printf '\xff\0a\r\n' >'src/my, file.bin'
	embed 'my, file.bin'
	cellc $flags -o app app.c
	./app | cmp - 'src/my, file.bin'
	grep "^state cellc:file:src/my.*file.bin blake2b:$(b2sum -l 256 <'src/my, file.bin' | cut -c-64)" \
		.cell/embed.schema.lock

	cp -r . ../clone
	cd ../clone/src
	cellc $flags --offline --locked -o app ../app.c
	./app | cmp - 'my, file.bin'
}

@test "a changed file is compiled again, and is an error when locked or offline" {
	echo one >src/a.txt
	embed a.txt
	printf 'app: app.o\n-include app.d\n' >Makefile
	export CC=cellc CFLAGS="$flags -MMD" MAKEFLAGS=
	make
	make -q
	[ "$(./app)" = one ]

	echo two >src/a.txt
	run -1 cellc $flags --locked -c app.c
	[[ $output == *'src/a.txt has changed'* ]]
	run -1 cellc $flags --offline -c app.c
	make
	[ "$(./app)" = two ]

	: >src/b.txt
	rm src/a.txt
	run -2 make
	embed b.txt
	make
	[ -z "$(./app)" ]
	run -1 grep a.txt .cell/embed.schema.lock
}

@test "a file outside the project is not read, also by a link" {
	mkdir ../app2
	echo outside >../app2/a.txt
	ln -s ../../app2/a.txt src/link.txt
	ln -s "$dir/app2" src/folder
	for path in ../../app2/a.txt link.txt folder/a.txt; do
		refuses $path 'is not a file inside the project'
	done
	refuses "$dir/app2/a.txt" 'is not a relative path'

	echo inside >a.txt
	ln -sf ../a.txt src/link.txt
	embed link.txt
	cellc $flags -o app app.c
	[ "$(./app)" = inside ]
}

@test "a file that is missing, special or too large is named" {
	refuses none.txt "cannot read 'src/none.txt'"
	mkfifo src/fifo
	refuses fifo 'not a regular file'
	truncate -s 8M src/large
	refuses large 'from must have 0 to 1000 bytes, not 8388608'
	echo >>src/large
	refuses large 'may have 8 MiB'
}

@test "a released lock with a file holds" {
	cp -r "$CELL_TOP/tests/formats/lock-2-files/." .
	cellc $flags --offline --locked -o app app.c
	[ "$(./app)" = one ]
}
