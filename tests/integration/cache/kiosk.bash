# The cell of kiosk.c and the mocks of cdn.py, for the stories of cache::cdn.
# shellcheck disable=SC2154,SC2034,SC2086 # the helpers set and use them; lists of words

load "$CELL_TOP/tests/lib/http"

kiosk_start() {
	MANIFEST='[uses]\ncache = app\ncelldb = app macro' \
		http_app kiosk "$CELL_TOP/tests/integration/cache/kiosk.c"
}

# mock_start FOLDER [HOST:PORT]: $mock is its address
mock_start() {
	mkdir -p "$1"
	: >"$1/purges"
	python3 "$CELL_TOP/tests/integration/cache/cdn.py" "$@" >"$1/port" 3>&- &
	mocks="${mocks:-} $!"
	until_so 30 test -s "$1/port"
	mock=127.0.0.1:$(<"$1/port")
}

mocks_end() {
	[ -n "${mocks:-}" ] || return 0
	kill $mocks
	wait $mocks || true
}

# put CODE CENTS
put() { cell call kiosk put "$(jq -n --arg code "$1" "{\$code, cents: $2}")" >/dev/null; }

# header NAME PATH [CURL-OPTION...]
header() { http_get "${@:2}" -o /dev/null -D - | tr -d '\r' | sed -n "s/^$1: //Ip"; }

is_shared() { [[ $(header cache-control "$@") == *s-maxage* ]]; }
