#!/usr/bin/env bats
# Bundles: how they are packed, stored and deleted.

load "$CELL_TOP/tests/lib/bundle"

setup() { app_new; }
teardown() {
	mesh_stop
	[ -n "${small:-}" ] || return 0
	umount -l "$small" 2>/dev/null || true
	rmdir "$small"
}

@test "a bundle travels from whoever has it, and its cell runs without the folder" {
	mesh_start 3
	ln -s /usr/share "$app/data/system"
	ln -s ../hello "$app/data/near"
	pack
	cp -a "$app" "$app.copy"
	rm -r "$app"
	mesh_down 3
	run fetch 2 3 2 1
	[ "$status" -eq 0 ]
	diff -r --no-dereference "$app.copy" "$(stored 2)"
	[ "$(jq -r 'select(.bundle).bundle | .cell, .manifest, .rights[]' <<<"$output")" = "hello
registry/bundles/${hash#sha256:}/hello.cell
uses celldb app
uses celldb ops" ]
	mesh_on 2 cell -q run "$(stored 2)"
	[ "$(mesh_on 2 cell call hello greet '{"name": "Ada"}' | jq -r .text)" = "Hello, Ada!" ]
	[ "$(mesh_on 2 cell registry bundles --json | jq -r '.bundles[].hash')" = "$hash" ]
}

@test "the hash depends on names, contents and the right to execute, and on nothing else" {
	mesh_up 1
	pack
	first=$hash
	mv "$app" "$app.moved"
	app=$app.moved
	touch -d 2001-02-03 "$app/hello" "$app/data/one"
	chmod 600 "$app/data/one"
	echo unnamed >"$app/notes"
	[ "$(cell registry bundle --json "$app/hello.cell" | jq -r '[.hash, .cell, .manifest] | join(" ")')" = \
		"$first hello $(realpath "$app/hello.cell")" ]
	chmod +x "$app/data/one"
	pack
	[ "$hash" != "$first" ]
	# The two versions share the program.
	[ "$(stat -c %h "$(stored 1)/hello")" -eq 2 ]
}

@test "what cannot travel is refused by its path" {
	mesh_up 1
	for target in /etc/passwd ../../outside /usr/../etc "$app/hello"; do
		ln -sfn "$target" "$app/data/link"
		refuses 5 "the link 'data/link' leads to" cell registry bundle "$app"
	done
	rm "$app/data/link"
	mkfifo "$app/data/pipe"
	refuses 2 "'data/pipe' is not a file" cell registry bundle "$app"
	rm "$app/data/pipe"
	mv "$app/hello" "$app/.."
	refuses 3 "build the cell first" cell registry bundle "$app"
	printf '[cell]\nexec = ../hello\n' >"$app/hello.cell"
	refuses 5 "'../hello' is outside the cell's folder" cell registry bundle "$app"
	[ "$(cell registry bundles --json | jq '.bundles | length')" -eq 0 ]
}

@test "a file that changes while it is read is noticed" {
	mesh_up 1
	cell -q run registry
	# The command packs, and then waits for the stopped cell.
	registry=$(node_pids registry)
	kill -STOP "$registry"
	mesh_begin 1 cell registry bundle "$app" 2>"$app.log"
	has_connected() { grep -q 'memfd:' "/proc/$begun/maps"; }
	until_so 30 has_connected
	echo two >"$app/data/one"
	kill -CONT "$registry"
	wait "$begun" || status=$?
	[ "$status" -eq 7 ]
	grep "'data/one' changed while it was read" "$app.log"
}

@test "a full disk is refused, and gets its space back" {
	small=$(mktemp -d "${TMPDIR:-/tmp}/cell-small.XXXXXX")
	mount -t tmpfs -o size=6M,mode=755 tmpfs "$small" 2>/dev/null || skip "no small disk: for root only"
	NODE_STATE=$small/state mesh_up 1
	head -c 8M /dev/zero >"$app/data/big"
	refuses 1 "the disk is full: hello needs 10 MiB in $small/state/registry" cell registry bundle "$app"
	[ -z "$(ls "$small/state/registry/incoming")" ]
	rm "$app/data/big"
	pack
}

@test "keep leaves the named, the five newest and fresh uploads" {
	mesh_up 1
	for i in 1 2 3 4 5 6 7 8 9; do
		echo "$i" >"$app/data/one"
		pack
		all[i]=$hash
		touch -d "$((20 - i)) minutes ago" "$(stored 1 inventories)"
	done
	keep() { cell call registry keep "$(jq -n '{cell: "hello", hashes: $ARGS.positional}' --args "$@")"; }
	kept() { cell registry bundles --json | jq -r '[.bundles[].hash] | reverse | join(" ")'; }
	keep "${all[@]:1:3}"
	[ "$(kept)" = "${all[*]}" ]
	# The ninth becomes an old download.
	mv "$(stored 1)" "$(stored 1 incoming)"
	touch -d '2 hours ago' "$(stored 1 inventories)"
	keep "${all[2]}"
	[ "$(kept)" = "${all[2]} ${all[*]:4:5}" ]
	[ ! -e "$(stored 1 incoming)" ]
	is_swept() { [ -z "$(ls "$CELL_STATEDIR/registry/trash")" ]; }
	until_so 10 is_swept
}

@test "the state folder of format 1 opens, and its files still give its hash" {
	mesh_up 1
	cell -q run registry
	tar -xzf "$CELL_TOP/tests/formats/registry-1/state.tar.gz" --no-same-owner -C "$CELL_STATEDIR/registry"
	chown -R --reference="$CELL_STATEDIR/registry" "$CELL_STATEDIR/registry"
	hash=$(cell registry bundles --json | jq -r '.bundles[] | select(.cell == "old").hash')
	[ "$(fetch 1 | jq -r 'select(.bundle).bundle.rights[]')" = "network host" ]
	[ "$(cell registry bundle "$(stored 1)")" = "$hash" ]
	[ "$(cell call registry GetSource '{"name": "words"}' | jq -r '.files[].path')" = cell.package ]
}
