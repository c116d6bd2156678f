# h2spec judges our HTTP/2, with and without TLS. It is built from its Go module.

load "$CELL_TOP/tests/lib/until"

setup_file() {
	mkdir -p "$CELL_BUILD/h2spec"
	cd "$CELL_BUILD/h2spec" || return
	[ ! -x h2spec ] || return 0
	echo 'module check-h2spec' >go.mod
	go get github.com/summerwind/h2spec/cmd/h2spec@v2.2.1+incompatible
	go build -o h2spec github.com/summerwind/h2spec/cmd/h2spec
}

setup() {
	dir=$(folder_new h2spec)
	cd "$dir" || return
	mkdir -p tls/a
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a -keyout tls/a/privkey.pem \
		-out tls/a/fullchain.pem 2>/dev/null
	printf '[http]\nlisten = 127.0.0.1:0 https://127.0.0.1:0\n' >http.conf
	: >urls
	http_echo "$dir" >>urls 2>log 3>&- &
	pid=$!
	until_so 30 has_lines urls 1
	read -r plain secure <urls
}

teardown() {
	kill "$pid"
	wait "$pid"
	rm -rf "$dir"
}

# One case fails. nghttp2 ignores a new stream with a lower number, where the standard wants
# the connection closed: it cannot tell that from a late frame of a stream that it has forgotten.
judge() {
	run "$CELL_BUILD/h2spec/h2spec" -h 127.0.0.1 "$@"
	[[ $output == *'145 tests, 144 passed, 0 skipped, 1 failed'* ]]
	[[ $output == *'× 2: Sends stream identifier that is numerically smaller than previous'* ]]
}

@test "h2spec passes with prior knowledge" {
	judge -p "${plain##*:}"
}

@test "h2spec passes over TLS" {
	judge -t -k -p "${secure##*:}"
}
