# Helpers for stories of the cell http. It listens on a free port of the loopback interface.
#
#	load "$CELL_TOP/tests/lib/http"
#	setup_file() { node_start; export dir core; http_app shop "$BATS_TEST_DIRNAME/rest/shop.c"; }
#	teardown_file() { node_stop; }
#	[ "$(http_code /orders/7 -X DELETE)" = 405 ]

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

# http_build NAME SOURCE [FLAG...]: compile it to the cell NAME in $dir/NAME. $MANIFEST adds lines.
http_build() {
	local flags main libs
	compile_setup
	cell -q run macro
	(
		project_enter "$dir/$1" "$1"
		cp "$2" "$1.c"
		printf '[cell]\nexec = %s\n%b\n' "$1" "${MANIFEST:-}" >"$1.cell"
		# shellcheck disable=SC2086 # lists of words
		cellc --start $flags "${@:3}" -o "$1" "$1.c" $main -L"$CELL_BUILD/lib" $libs
	)
}

# http_app NAME SOURCE [FLAG...]: build and run it, and export $url
http_app() {
	http_build "$@"
	cell -q run "$dir/$1"
	url=$(cell http address)
	export url
}

# http_get PATH [CURL-OPTION...]: print the reply's body; http_code prints its status
http_get() { curl -sS --noproxy '*' --path-as-is --max-time 60 "${@:2}" "$url$1"; }
http_code() { http_get "$@" -o /dev/null -w '%{http_code}'; }
