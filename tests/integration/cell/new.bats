#!/usr/bin/env bats
# A newcomer's own cell, from nothing, with the tree's Cell.

load "$CELL_TOP/tests/lib/story"

setup() {
	node_folder new
	# The tree under test, not what may be installed.
	export PKG_CONFIG_PATH=/nonexistent
	# A sanitized library wants a sanitized program.
	sanitizer=$(grep -oE -- '-fsanitize=[a-z]+' "$CELL_BUILD/flags" | sort -u | xargs)
	cd "$dir" || return
}

teardown() {
	cell -q down --force || true
	rm -rf "$dir"
}

@test "builds, runs and passes its test as it is made" {
	[ -e "$CELL_BUILD/../core/include/cell/cell.h" ] || skip "built outside of the tree"
	run -0 cell new hello-world
	[[ $output == *"(next: cd hello-world && make && cell run .)" ]]
	cd hello-world
	# protoc's plugin leaves its memory to exit.
	ASAN_OPTIONS=detect_leaks=0 make CFLAGS="-O1 -Werror $sanitizer" LDFLAGS="$sanitizer" >"$dir/made" 2>&1 ||
		{ cat "$dir/made"; false; }
	# A second make does nothing.
	[[ "$(make CFLAGS="-O1 -Werror $sanitizer" LDFLAGS="$sanitizer")" == *"Nothing to be done"* ]]
	cell -q up
	run -0 cell run .
	[ "$(cell call hello-world echo '{"text": "hi", "count": 2}')" = '{"text":"hihi","number":"1"}' ]
	[[ "$(cell describe hello-world)" == *"Say the text back, COUNT times."* ]]
	cell -q down
	make test CFLAGS="-O1 -Werror $sanitizer" LDFLAGS="$sanitizer"
}

@test "a new cell links libcell-issue as its page says" {
	cell -q new login
	cd login
	printf '#include <cell/issue.h>\n__typeof__(cell_issue_hash) *hash = cell_issue_hash;\n' >hash.c
	ASAN_OPTIONS=detect_leaks=0 make CFLAGS="$sanitizer" LDFLAGS="$sanitizer"
	nm login | grep ' T cell_issue_hash$'
}

@test "a new cell has room for libsodium's standard password hash" {
	cell -q new plain
	cell -q new --app app
	cp "$CELL_BUILD/tests/bin/sandbox_probe" .
	for manifest in plain/plain.cell app/app.cell; do
		# crypto_pwhash_MEMLIMIT_INTERACTIVE
		run cell-sandbox --node "new$$" --no-sandbox --program "$dir/sandbox_probe" "$manifest" \
			-- allocate $((64 << 20))
		cell-sandbox --node "new$$" --cleanup
		[[ $output == *"allocate: allowed" ]]
	done
}

# core.proto and common.proto are libcell's, too: with messages of the same names.
@test "a schema has times, and files that are called like Cell's own" {
	[ -e "$CELL_BUILD/../core/include/cell/cell.h" ] || skip "built outside of the tree"
	cell -q new clock
	cd clock
	printf 'syntax = "proto3";\npackage clock.common.v1;\nmessage Empty { string zone = 1; }\n' >common.proto
	cat >core.proto <<-'E'
		syntax = "proto3";
		package clock.core.v1;
		import "common.proto";
		message HelloRequest { clock.common.v1.Empty a = 1; repeated string b = 2; }
		message Welcome { uint32 number = 1; }
	E
	sed -i 's,^package .*,&\nimport "core.proto"; import "google/protobuf/timestamp.proto";,
		s,^message EchoRequest {,&\n  google.protobuf.Timestamp since = 9; clock.core.v1.HelloRequest hello = 10;,' clock.proto
	sed -i 's,\.text = text\,,.text = cell_arena_printf(cell_arena(call)\, "%s %d %s"\, text\, (int)in->since->seconds\, in->hello->a->zone)\,,' rpc.c
	ASAN_OPTIONS=detect_leaks=0 make CFLAGS="-O1 -Werror $sanitizer" LDFLAGS="$sanitizer" >"$dir/made" 2>&1 ||
		{ cat "$dir/made"; false; }
	cell -q up
	cell -q run .
	run cell call clock echo '{"text": "hi", "since": "1970-01-01T00:00:07Z", "hello": {"a": {"zone": "UTC"}}}'
	[ "$output" = '{"text":"hi 7 UTC","number":"1"}' ]
}

@test "a provider of macros builds, runs and passes its test as it is made" {
	[ -e "$CELL_BUILD/../core/include/cell/cell.h" ] || skip "built outside of the tree"
	cell -q new --provider two-shapes
	cd two-shapes
	make CFLAGS="-O1 -Werror $sanitizer" LDFLAGS="$sanitizer" >"$dir/made" 2>&1 || { cat "$dir/made"; false; }
	[[ "$(make CFLAGS="-O1 -Werror $sanitizer" LDFLAGS="$sanitizer")" == *"Nothing to be done"* ]]
	make test CFLAGS="-O0 -Werror $sanitizer" LDFLAGS="-Wl,--strip-debug $sanitizer"
	# All that its author keeps up, with the test, but for the Makefile.
	[ "$(cat ./*.[ch] ./*.cell client/* test/* | wc -l)" -lt 200 ]
}

@test "leaves alone what is there, and refuses names that cannot be" {
	mkdir hello
	echo mine >hello/main.c
	run -7 cell new hello
	[ "$(cat hello/main.c)" = mine ]
	for name in Hello 1st a_b int core ''; do
		run -2 cell new "$name"
	done
	[ "$(ls)" = hello ]
	[ "$(cell new --json other "$dir/elsewhere" | jq -r '.folder')" = "$dir/elsewhere" ]
	[ -e elsewhere/other.proto ]
	grep -F '"name": "other"' elsewhere/.devcontainer/devcontainer.json
}
