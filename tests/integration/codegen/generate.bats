#!/usr/bin/env bats
# cell generate without a node: .proto files, and the care for the output.

load "$CELL_TOP/tests/lib/generate"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir api tmp
	export CELL_RUNDIR=$PWD/no-node TMPDIR=$PWD/tmp
	cat >api/shop.proto <<-'P'
		// Sells things: grün.
		syntax = "proto3";
		package cell.my_shop.v1;
		import "common.proto";
		import "item.proto";
		service Shop {
		  // Really??/
		  // Ends in */ and \
		  rpc Buy(things.Item) returns (cell.common.v1.Empty);
		}
	P
	echo 'syntax = "proto3"; package things; message Item { string id = 1; }' >api/item.proto
	echo 'syntax = "proto3"; message Item {} service Bare { rpc Get(Item) returns (Item); }' >bare.proto
}

teardown() {
	watch_stop
	[ -z "$(find . -name '*cell-generate*')" ]
}

@test "C: strict, with the imports that libcell lacks, and calling the right cell" {
	run cell generate api/shop.proto bare.proto -l c -o out
	[ "$status$output" = 0 ]
	[ "$(cd out && echo *.h)" = "bare.cell.h item.cell.h shop.cell.h" ]
	gcc -std=c11 -fsyntax-only -Wall -Wextra -Wpedantic -Werror -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" out/*.c
	grep -qF 'CELL_REF("my-shop")' out/shop.cell.h
	grep -qF '"Bare/Get"' out/bare.cell.c
	cell generate api/shop.proto -l c -o other --cell mall
	grep -qF 'CELL_REF("mall")' other/shop.cell.h
}

@test "every language: equal bytes for any order, path, layout and encoding" {
	mkdir 'a b:c=d'
	sed 's/);/) {}/; s/^service/\n\n&/; s/$/ \r/' api/shop.proto | iconv -f utf-8 -t utf-16 >'a b:c=d/shop.proto'
	{ printf '// detached\r\r'; cat api/item.proto; } >'a b:c=d/item.proto'
	for language in $(languages); do
		LC_ALL=C cell generate api/shop.proto bare.proto -l "$language" -o "one/$language"
		LC_ALL=C.UTF-8 cell generate "$PWD/bare.proto" 'a b:c=d/shop.proto' bare.proto -l "$language" -o "two/x$language"
		diff -r "one/$language" "two/x$language"
	done
	[ -d one/c ]
}

@test "an edition gives the code of the proto3 file with the same meaning" {
	echo 'syntax = "proto3"; package things; import "bare.proto";
		// A thing.
		message Item { optional string id = 1; reserved "a", "b"; }' >api/item.proto
	mv bare.proto api
	cell generate api/shop.proto -l python -o out.py
	echo 'edition = "2024"; package things; import option "bare.proto";
		import option "google/protobuf/go_features.proto";
		option features.(pb.go).api_level = API_OPAQUE; // Not about Item.
		// A thing.
		export message Item { string id = 1; reserved a, b; }' >api/item.proto
	cell generate api/shop.proto -l python -o out.py --check
	echo 'option features.message_encoding = DELIMITED;' >>api/item.proto
	refused 2 'api/item.proto:6:36: features.message_encoding = DELIMITED is not' api/shop.proto -l c -o out
	printf 'edition = "2023";\nmessage A {\tint32 a = 1 [features.field_presence = EXPLICIT]; B b = 2;
		int32 c = 0; }' >bad.proto
	run -2 cell generate bad.proto -l c -o out
	[[ $output == *'bad.proto:2:67: "B"'* && $output == *'bad.proto:3:27: '* ]]
}

@test "-I names the file and finds its imports" {
	mkdir lib
	mv api/item.proto lib
	refused 2 'api/shop.proto:5:1: ' api/shop.proto -l c -o out
	[ ! -e out ]
	cell generate -I lib -I . api/shop.proto -l c -o out
	ls out/api/shop.cell.h out/item.cell.h
}

@test "--check names stale, missing and left-over files; a run mends only those" {
	cell generate api/shop.proto bare.proto -l c -o out
	cell generate api/shop.proto bare.proto -l c -o out --check
	cell generate bare.proto -l c -o out/nested
	echo '/* edited */' >>out/shop.cell.c
	chmod 444 out/shop.cell.c
	rm out/item.cell.h
	mv out/bare.cell.c out/bare.cell.c.orig
	echo 'int mine;' >out/mine.c
	sed -i 's/$/\r/' out/item.cell.c
	touch -d @1000 out/shop.cell.h out/item.cell.c
	cp -r out before

	run -1 cell generate api/shop.proto -l c -o out/ --check
	[ "${lines[0]}" = "left-over: out/bare.cell.h" ]
	[ "${lines[1]}" = "missing: out/item.cell.h" ]
	[ "${lines[2]}" = "stale: out/shop.cell.c" ]
	[ "${#lines[@]}" -eq 4 ]
	diff -r out before

	states=$(cell generate api/shop.proto -l c -o out --json | jq -r '[.files[].state] | join(" ")')
	[ "$states" = "left-over current missing stale current" ]
	cell generate api/shop.proto -l c -o out --check
	[ "$(stat -c %Y out/shop.cell.h out/item.cell.c | uniq)" = 1000 ]
	[ "$(stat -c %a out/shop.cell.c)" = 444 ]
	ls out/mine.c out/bare.cell.c.orig out/nested/bare.cell.h
}

@test "a foreign file stops the run before anything is written" {
	mkdir out
	echo 'int mine;' >mine.h
	ln -s ../mine.h out/shop.cell.h
	refused 7 'out/shop.cell.h was not written by cell generate' api/shop.proto -l c -o out
	[ "$(ls out) $(cat mine.h)" = 'shop.cell.h int mine;' ]
	: >mine.h
	cell generate api/shop.proto -l c -o out
	grep -q my_shop mine.h
}

@test "a failed write changes no file" {
	cell generate api/shop.proto -l c -o out
	cp -r out before
	sed -i 's/string id/string key/' api/item.proto
	for i in $(seq 40); do echo "message M$i {}"; done >>api/shop.proto
	(
		trap '' XFSZ
		ulimit -f 16
		refused 1 'writing out/shop.cell.c: ' api/shop.proto -l c -o out
	)
	diff -r out before
}

@test "conflicts between sources are named" {
	cp api/item.proto copy.proto
	refused 7 'copy.proto and item.proto both define things.Item' api/shop.proto copy.proto -l c -o out
	sed s/string/bytes/ api/item.proto >item.proto
	refused 7 'api/shop.proto and item.proto have different files named item.proto' api/shop.proto item.proto -l c -o out
	sed '1i // Only a comment.' api/item.proto >item.proto
	cell generate api/shop.proto item.proto -l c -o out
	cell generate item.proto api/shop.proto -l c -o out --check
}

@test "bad arguments are named" {
	refused 2 '--language is missing' bare.proto -o out
	refused 2 '--output is missing' bare.proto -l c
	refused 2 cobol bare.proto -l cobol -o out
	refused 2 'either --check or --watch' bare.proto -l c -o out --check --watch
	refused 2 'takes no package' bare.proto -l c -o out -p x
	refused 2 'takes no --reuse' bare.proto -l c -o out --reuse '*'
	refused 2 "'x.proto' matches no file" bare.proto -l go -o out --reuse x.proto
	refused 2 'item.proto: it has no go_package' api/shop.proto -l go -o out --reuse shop.proto=a/b
	refused 2 'not a Go import path' bare.proto -l go -o out --reuse '*=a"b'
	refused 2 'not a valid cell name' bare.proto -l c -o out --cell 'a"b'
	refused 2 'more than 64 times' bare.proto -l c -o out -I{0..64}
	refused 2 "'api/' is not a cell name" api/ -l c -o out
	refused 3 'none.proto: ' none.proto -l c -o out
	refused 4 'cell up' greeter -l c -o out
	touch empty.proto
	refused 2 'empty.proto: the file defines nothing' empty.proto -l c -o out
	refused 2 'must name a file' bare.proto -l python -o out/
	refused 2 'api is a folder' bare.proto -l python -o api
	mkfifo pipe.proto
	refused 2 'not a regular file' pipe.proto -l c -o out
	echo 'import "../bare.proto";' >api/up.proto
	refused 2 "'../bare.proto' cannot name" api/up.proto -l c -o out
	PATH=$CELL_BUILD/bin refused 1 'install protobuf-compiler' bare.proto -l c -o out
	[ ! -e out ]
}

@test "a stock generator that is missing or fails is named" {
	mkdir bin
	ln -s "$(command -v protoc)" bin
	PATH=$CELL_BUILD/bin:$PWD/bin refused 1 'install protoc-gen-go' bare.proto -l go -o out
	printf '#!/bin/sh\necho out of order >&2\nexit 1\n' >bin/protoc-gen-go
	chmod +x bin/protoc-gen-go
	PATH=$PWD/bin:$PATH refused 2 'out of order' bare.proto -l go -o out
	refused 2 'not a valid package' bare.proto -l go -o out -p ../up
}

@test "a lock of version 1 is read; a damaged one is refused" {
	cp -r "$CELL_TOP/tests/formats/schema-1/.cell" .
	cell generate .cell/cell.schema.lock -l c -o out
	grep -q 'greeter_greet(' out/greeter.cell.h
	sed -i 9d .cell/exp/cell/*.schema
	refused 1 'is damaged' .cell/cell.schema.lock -l c -o out
	sed -i '2i <<<<<<< HEAD' .cell/cell.schema.lock
	refused 2 'lock:2: merge conflict' .cell/cell.schema.lock -l c -o out
	refused 2 'locks no cell' "$CELL_TOP/tests/formats/lock-1/.cell/cell.schema.lock" -l c -o out
}

@test "--watch follows imports, and survives errors and missing files" {
	mv api/item.proto .
	watch_start api/shop.proto -l c -o out
	appears 'api/shop.proto has errors' said
	cp item.proto api
	appears '*id;' out/item.cell.h
	echo 'message {' >>api/item.proto
	appears 'api/item.proto:2:9: ' said
	grep -qF '*id;' out/item.cell.h
	sed 's/ id/ key/' item.proto >api/item.proto
	appears '*key;' out/item.cell.h
}
