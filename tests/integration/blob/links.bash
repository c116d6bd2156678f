# Helpers for the cell of links.c.
# shellcheck disable=SC2154 # http_app sets $url

load "$CELL_TOP/tests/lib/http"

links_start() {
	MANIFEST='[uses]\nblob = app macro\ncelldb = app macro' \
		http_app links "$CELL_TOP/tests/integration/blob/links.c"
}

# down QUERY, up QUERY: an address. The query begins with the object's name.
down() { http_get "/link?name=$1" -f | jq -er .url; }
up() { down "$1&upload=true"; }

# put QUERY FILE [CURL-OPTION...]: prints the status
put() { http_code "$(up "$1")" -T "${@:2}"; }

# program_pid CELL: the process inside its sandbox
program_pid() {
	local pid child
	pid=$(node_pids "$1")
	while child=$(pgrep -oP "$pid"); do pid=$child; done
	echo "$pid"
}

# put_many N FILE: store it under N names, and print their addresses
put_many() {
	http_get "/link?name=$2-[1-$1]&upload=true" -f |
		jq -r --arg at "$url" --arg file "$2" '"url = \($at + .url)\nupload-file = \($file)"' |
		curl -fZ --parallel-max 8 --no-progress-meter --noproxy '*' -K - >/dev/null || return
	down "$2-[1-$1]"
}

# ask PATH: send a GET on a new $socket. status_on SOCKET: wait for the reply's status.
ask() {
	exec {socket}<>"/dev/tcp/127.0.0.1/${url##*:}"
	printf 'GET %s HTTP/1.1\r\nHost: a\r\n\r\n' "$1" | cat >&"$socket"
}
status_on() { head -n 1 <&"$1" | cut -d' ' -f2; }
