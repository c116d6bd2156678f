#!/usr/bin/env bats
# The examples that the manual marks with "compiles". A unit test has those of db-macros(7).

load "$CELL_TOP/tests/lib/http"

setup() { node_start; }
teardown() { node_stop; }

# examples_extract PAGE...: each one becomes the file $dir/PAGE-NUMBER.c
examples_extract() {
	awk -v folder="$dir" '
		FNR == 1 { page = FILENAME; gsub(/.*\/|\.[0-9]$/, "", page); gsub(/_/, "-", page); n = 0 }
		/^\.Ed/ { file = "" }
		file { gsub(/\\&/, ""); gsub(/\\e/, "\\"); print >file }
		/^\.\\" compiles$/ { file = folder "/" page "-" ++n ".c" }' "$@"
}

@test "each one compiles" {
	local pages source
	compile_setup
	mapfile -t pages < <(grep -rlxF '.\" compiles' "$CELL_TOP/man" | grep -v /db-macros.7)
	examples_extract "${pages[@]}"
	cell -q run greeter
	for source in "$dir"/*.c; do
		project_enter "${source%.c}" "$(basename "$source" .c)"
		cp "$source" example.c
		# shellcheck disable=SC2086 # a list of words
		cellc --start $flags -c example.c
	done
}

@test "the static files of http-macros(7) are served" {
	examples_extract "$CELL_TOP/man/http-macros.7"
	mkdir -p "$dir/site/web"
	echo welcome >"$dir/site/web/index.html"
	MANIFEST='[sandbox]\nfiles = web' http_app site "$(grep -l http::files "$dir"/*.c)"
	[ "$(http_get /some/page)" = welcome ]
	[ "$(http_get /version | jq .number)" = 1 ]
}
