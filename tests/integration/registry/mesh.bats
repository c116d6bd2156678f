#!/usr/bin/env bats
# Bundles and packages on their way between nodes.

load "$CELL_TOP/tests/lib/bundle"
load "$CELL_TOP/tests/lib/registry"

setup() { app_new; }
teardown() { mesh_stop; }

@test "a damaged piece comes from another node, or is refused with the node's name" {
	mesh_start 3
	seq 300000 >"$app/data/big"
	pack 1
	pack 2
	damage 1 data/big 600000
	damage 2 data/big 5
	refuses 1 "DATA_LOSS: node ${name[1]} has a damaged copy of 'data/big'" fetch 3 1
	[ ! -e "$(stored 3)" ]
	rm -r "$(stored 3 incoming)"
	fetch 3 1 2
	diff -r "$app" "$(stored 3)"
	# A fetch and an upload both repair.
	fetch 2 3
	diff -r "$app" "$(stored 2)"
	pack 1
	diff -r "$app" "$(stored 1)"
	hash=sha256:$(printf '0%.0s' {1..64})
	refuses 4 "no node has sent the bundle" fetch 3 1 2
}

@test "a node that does not answer holds no fetch up" {
	mesh_start 3
	pack 1
	pack 2
	frozen=$(mesh_on 1 node_pids registry)
	kill -STOP "$frozen"
	run fetch 3 1 2
	kill -CONT "$frozen"
	[ "$status" -eq 0 ]
	diff -r "$app" "$(stored 3)"
}

@test "200 MiB arrive whole after an interruption, in little memory" {
	mesh_start 2
	peak() { awk '$1 == "VmHWM:" { print $2 }' "/proc/$(mesh_on "$1" node_pids registry)/status"; }
	mesh_on 1 cell -q run registry
	idle=$(peak 1)
	yes "$(seq 1000)" | head -c 200M >"$app/data/big"
	pack
	# Node 1 has only the first half, so the first fetch cannot end.
	truncate -s 100M "$(stored 1)/data/big"
	mesh_begin 2 fetch 2 1 >/dev/null 2>&1
	until_so 60 test -s "$(stored 2 incoming)/data/big"
	until_so 60 cmp -s -n 1M "$app/data/big" "$(stored 2 incoming)/data/big"
	mesh_kill 2
	mesh_again 2
	mesh_wait 2
	# Now it has all but the first piece: node 2 must go on with its own.
	cp "$app/data/big" "$(stored 1)/data/big"
	damage 1 data/big 0
	mesh_begin 2 fetch 2 1 >/dev/null
	fetch 2 1 >/dev/null
	wait "$begun"
	cmp "$app/data/big" "$(stored 2)/data/big"
	echo "kB: idle $idle, sender $(peak 1), receiver $(peak 2)"
	# A sanitizer holds freed memory back.
	! grep -qE "__[at]san_" "$CELL_BUILD/lib/libcell.a" || return 0
	[ $(($(peak 1) - idle)) -lt 32768 ]
	[ $(($(peak 2) - idle)) -lt 32768 ]
}

@test "a node that lacks a library or a symbol's version says so before any file travels" {
	mesh_start 2
	cd "$BATS_TEST_TMPDIR"
	echo 'int f(void) { return 0; }' >f.c
	echo 'int f(void); int main(void) { return f(); }' >main.c
	echo 'FUTURE_9 { global: f; };' >versions
	cc -shared -fPIC -Wl,-soname,librare.so.3 -o librare.so f.c
	cc -o "$app/hello" main.c librare.so
	pack
	refuses 1 "hello needs the library librare.so.3, which this node lacks; install" fetch 2 1
	[ ! -e "$(stored 2 incoming)" ]
	cc -shared -fPIC -Wl,-soname,libm.so.6 -Wl,--version-script=versions -o newer.so f.c
	cc -o "$app/hello" main.c newer.so
	pack
	refuses 1 "hello needs libm.so.6 with FUTURE_9" fetch 2 1
	# A library that travels need not be installed.
	cc -o "$app/hello" main.c librare.so
	cp librare.so "$app/data/librare.so.3"
	pack
	fetch 2 1
}

@test "a library of the system is found without the loader's cache, which a sandbox may have lost" {
	unshare --mount true 2>/dev/null || skip "no namespaces: for root only"
	cd "$BATS_TEST_TMPDIR"
	printf '#!/bin/sh\nmount --bind "%s/empty" /etc/ld.so.cache && exec "$@"\n' "$PWD" >uncached
	: >empty
	mesh_up 1
	wired[2]="unshare --mount sh $PWD/uncached"
	mesh_up 2
	unset wired
	mesh_join 2
	mesh_wait 2
	echo 'int main(void) { return 0; }' >main.c
	cc -o "$app/hello" main.c -Wl,--no-as-needed -lev
	pack
	fetch 2 1
}

@test "the owner of another node may not fetch, delete, upload or read" {
	mesh_start 2
	pack
	far() { mesh_on 2 cell call "registry@${name[1]}" "$@"; }
	refuses 5 "owner and its nucleus" far fetch "{\"hash\": \"$hash\"}"
	refuses 5 "owner and its nucleus" far keep '{"cell": "hello"}'
	refuses 5 "may upload" far upload '{}'
	refuses 5 "may share" far share '{}'
	refuses 5 "may list" far ListBundles
	refuses 5 "may read" far ReadInventory "{\"hash\": \"$hash\"}"
	refuses 5 "may read" far ReadPieces "{\"hash\": \"$hash\"}"
	# Nobody reads what is beside the bundle.
	[ "$(mesh_on 1 cell call registry ReadPieces "{\"hash\": \"$hash\", \"pieces\": [
		{\"path\": \"data/one\", \"size_bytes\": 3},
		{\"path\": \"../../inventories/${hash#sha256:}\", \"size_bytes\": 3}]}" | jq -r .content)" = b25lAAAA ]
}

@test "a node with no way to the index bundles a package that another node shares" {
	registry_start
	index_new public
	become alice public
	cell registry trust add -q alice "$(key_file alice)"
	package_new words 1.0.0
	package_publish words
	package_new hello 1.0.0 'words = 1.0.0' '[provides]' 'cells = hello.cell' '[build]' 'command = true'
	cp "$app/hello" packages/hello
	echo '[cell]' >packages/hello/hello.cell
	package_publish hello
	mesh_start 2
	refuses 1 "run there: cell registry share" mesh_on 2 cell registry search --node "${name[1]}"
	mesh_on 1 cell -q registry share hello
	first=$(mesh_on 1 cell -q registry bundle --package hello@1.0.0 --json)
	[ "$(jq -r '.cell + .manifest' <<<"$first")" = hello ]
	[ "$(mesh_on 1 cell -q registry list --json | jq '.packages | length')" -eq 0 ]
	refuses 1 "words 1.0.0 provides no cell" mesh_on 1 cell registry bundle --package words

	rm -rf indexes packages
	become bob
	far() { mesh_on 2 cell call "registry@${name[1]}" "$@"; }
	[ "$(far search '{"words": ["WOR"]}' | jq -r '.packages[].name')" = words ]
	[ "$(far show '{"name": "hello"}' | jq -r '.releases[0].signer')" = "$(key_of alice)" ]
	[ "$(far resolve '{"name": "hello"}' | jq -j '.releases[].name + " "')" = "words hello " ]
	[ "$(mesh_on 2 cell registry show hello --node "${name[1]}" --json | jq -r .version)" = 1.0.0 ]
	refuses 5 "trust" mesh_on 2 cell registry bundle --package hello --node "${name[1]}"
	cell registry trust add -q alice "$(key_file alice)"
	[ "$(mesh_on 2 cell -q registry bundle --package hello --node "${name[1]}" --json)" = "$first" ]
	sed -i 's/The words package/The wrong package/' "${home[1]}"/state/registry/shared/sha256:*
	refuses 1 "differ from the signed tree" far GetSource '{"name": "words"}'
	mesh_on 1 cell -q registry share --undo
	refuses 1 "shares no index" far search
}
