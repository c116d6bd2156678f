# The HTTP server without routes: protocols, TLS, limits and draining.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/until"

setup() {
	dir=$(folder_new http)
	pids=()
	cd "$dir" || return
}

teardown() {
	kill -KILL "${pids[@]}" 2>/dev/null || true
	wait "${pids[@]}" 2>/dev/null || true
	rm -rf "$dir"
}

settings() { printf '%s\n' '[http]' "$@" >"$dir/http.conf"; }

# serve [FOLDER]: one more instance, as $pid, on $url and $url2; its output is in $out
serve() {
	out=$dir/out.${#pids[@]}
	: >"$out"
	http_echo "${1:-$dir}" >>"$out" 2>>"$dir/log" 3>&- &
	pid=$!
	pids+=("$pid")
	until_so 30 has_lines "$out" 1
	read -r url url2 <"$out"
}

get() { curl -q -sS --noproxy '*' "$@"; }
get2() { get --http2-prior-knowledge "$@"; }
client() { python3 "$BATS_TEST_DIRNAME/server/client.py" "$1" "$url" "${@:2}"; }
peak_kib() { awk '$1 == "VmHWM:" { print $2 }' "/proc/$pid/status"; }

# certificate FOLDER NAME
certificate() {
	mkdir -p "tls/$1"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
		-addext "subjectAltName=DNS:$2" -keyout "tls/$1/privkey.pem" \
		-out "tls/$1/fullchain.pem" 2>/dev/null
}

# secure TRUSTED HOST PATH [OPTION...]
secure() {
	get --cacert "$1" --connect-to "::${url2#https://}" "https://$2$3" "${@:4}"
}

@test "both protocols carry bodies, files, trailers and cookies" {
	serve
	head -c 3000000 /dev/urandom >file
	for get in get get2; do
		$get --data-binary @file "$url/" | cmp - file
		$get "$url/file?$dir/file" | cmp - file
		[ "$($get -T - "$url/count" <file)" = 3000000 ]
		[ "$($get -D headers "$url/pieces?200" | wc -c)" = 204800 ]
		grep -q '^x-last: yes' headers
		$get -I "$url/file?$dir/file" | grep -q '^content-length: 3000000'
		$get -H 'Cookie: a=1' -H 'Cookie: b=2' "$url/who" | grep -qx 'cookie=a=1; b=2;'
		run ! $get "$url/half"
	done
	[ "$(get --http2 -d 'no upgrade' "$url/")" = 'no upgrade' ]
	client pipeline
}

@test "a text cannot split a header, or a problem's JSON" {
	serve
	get -i -d ' fine ' "$url/header" | grep -q $'^x-said: fine\r'
	printf 'a"\r\nb: \xff' | get -D headers --data-binary @- "$url/header" >problem
	run -1 grep -i '^b:' headers
	[ "$(jq -c '[.status, .detail]' problem)" = '[400,"a\"??b: ?"]' ]
}

@test "bad input gets a 4xx or a closed connection, and others go on" {
	serve
	client bad_input
	client resets
	[ "$(get2 -H "A: $(printf '%040000d' 0)" "$url/" | jq .status)" = 431 ]
	[ "$(get "$url/")" = hello ]
}

@test "slow clients are dropped" {
	settings 'client-timeout = 1s' 'idle-timeout = 1s'
	serve
	client slow
	until_so 30 prints 2 grep -c 'pieces CANCELLED' "$out"
}

@test "a client that goes cancels its handler" {
	serve
	for protocol in --http1.1 --http2-prior-knowledge; do
		curl -q -s --noproxy '*' "$protocol" -D "headers$protocol" "$url/events" 3>&- &
		until_so 30 grep -qs 200 "headers$protocol"
		kill $!
	done
	until_so 30 prints 2 grep -c 'events CANCELLED' "$out"
}

@test "a WebSocket echoes, answers pings, and closes with the right code" {
	serve
	client websocket
	[ "$(get "$url/talk" | jq .status)" = 426 ]
}

@test "uploads, slow readers and idle connections take little memory" {
	local mib=${TEST_UPLOAD_MIB:-64} connections=${TEST_CONNECTIONS:-500} before
	skip_if_sanitized
	serve
	before=$(peak_kib)
	for get in get get2; do
		[ "$(head -c "${mib}M" /dev/zero | $get -T - "$url/count")" = $((mib << 20)) ]
		[ "$($get "$url/pieces?$((mib << 10))" | { sleep 0.3 && wc -c; })" = $((mib << 20)) ]
	done
	client idle "$connections"
	echo "from $before to $(peak_kib) KiB"
	[ $(($(peak_kib) - before)) -lt 16384 ]
}

@test "replies that nobody reads are limited" {
	skip_if_sanitized
	serve
	client hoard
	[ "$(peak_kib)" -lt 400000 ]
	until_so 30 prints hello get "$url/"
}

@test "connections beyond the limit are closed" {
	settings 'max-connections = 2'
	serve
	client full
	grep -q 'event=full.*max-connections' log
}

@test "CORS is off until origins are listed" {
	local ask=(-i -X OPTIONS -H 'Access-Control-Request-Method: PUT')
	mkdir off
	serve off
	run -0 get -i -H 'Origin: https://app.test' "$url/"
	[[ $output != *access-control* ]]
	settings 'origins = https://app.test:443'
	serve
	run -0 get -i -d a -H 'Origin: https://app.test' "$url/header"
	[[ $output == *'allow-origin: https://app.test'*'credentials: true'*'expose-headers: x-said'* ]]
	run -0 get -i -H 'Origin: https://app.test.other' "$url/"
	[[ $output == *'vary: origin'* && $output != *access-control* ]]
	run -0 get "${ask[@]}" -H 'Origin: https://app.test' -H 'Access-Control-Request-Headers: x-a' "$url/"
	[[ $output == *' 204 '*'allow-methods: PUT'*'allow-headers: x-a'* ]]
	run -0 get "${ask[@]}" -H 'Origin: https://other.test' "$url/"
	[[ $output == *' 403 '* ]]
}

@test "only listed proxies name the client, and the access log has it" {
	local sent=(-H 'X-Forwarded-For: 192.0.2.1, 2001:db8::7, 10.1.2.3' -H 'X-Forwarded-Proto: https')
	settings 'proxies = 127.0.0.2 10.0.0.0/9' 'access-log = yes'
	serve
	run -0 get "${sent[@]}" "$url/who"
	[[ $output == '127.0.0.1 GET http '* && $output != *forwarded* ]]
	run -0 get "${sent[@]}" --interface 127.0.0.2 "$url/who?secret"
	[[ $output == '2001:db8::7 GET https '*'x-forwarded-for=2001:db8::7;'* ]]
	grep -q 'client=2001:db8::7 method="GET" .* path="/who" status=200 bytes=' log
	run -1 grep secret log
}

@test "TLS picks a certificate by name, and takes a new one while it serves" {
	certificate a a.test
	certificate b '*.b.test'
	mkdir tls/empty
	cp tls/a/fullchain.pem old.pem
	settings 'listen = 127.0.0.1:0 https://127.0.0.1:0'
	serve
	[ "$(get "http://${url2#https://}/" -w '%{http_code}')" = $'this port needs https://\n400' ]
	[ "$(secure old.pem a.test / -w ' %{http_version}')" = 'hello 2' ]
	[ "$(secure tls/b/fullchain.pem www.b.test / --http1.1 --tls-max 1.2)" = hello ]
	head -c 3000000 /dev/urandom >file
	secure old.pem a.test "/file?$dir/file" --http1.1 | cmp - file
	secure old.pem a.test / --data-binary @file | cmp - file

	mkfifo body
	secure old.pem a.test /count -v -T - <body >counted 2>said 3>&- &
	exec 5>body
	until_so 30 grep -q '^> PUT' said
	echo damaged >tls/a/privkey.pem
	is_noticed() { secure old.pem a.test / && grep -q 'old_certificates_stay.*tls/a' log; }
	until_so 30 is_noticed
	certificate a a.test
	until_so 30 secure tls/a/fullchain.pem a.test /
	echo last >&5
	exec 5>&-
	until_so 30 prints 5 cat counted
}

@test "TLS takes records however they are cut, and ends at a goodbye or a bad one" {
	certificate a a.test
	settings 'listen = https://127.0.0.1:0' 'idle-timeout = 10m'
	serve
	client records
}

@test "the port lasts, another node cannot share it, and bad settings name their line" {
	serve
	local first=$url
	[[ $url == http://127.0.0.1:* ]]
	mkdir other
	printf '[http]\nlisten = %s\n' "$url" >other/http.conf
	run -7 http_echo other
	[[ $output == *"cannot listen on ${url#http://}: "*'change listen in http.conf' ]]
	kill "$pid"
	wait "$pid"
	serve
	[ "$url" = "$first" ]
	settings 'origin = *'
	run -2 http_echo "$dir"
	[[ $output == *"http.conf:2:1: unknown key 'origin'; did you mean 'origins'?" ]]
	settings 'origins = https://app.test/'
	run -2 http_echo "$dir"
	[[ $output == *'http.conf:2:11: origins must be '*'without a path' ]]
	settings 'listen = localhost:8080'
	run -2 http_echo "$dir"
	[[ $output == *'no host names'* ]]
}

@test "an instance drains without a lost request, while another has the port" {
	serve
	local old=$pid old_url=$url caller
	mkfifo go
	client drain "$old" <go >said 3>&- &
	caller=$!
	exec 5>go
	until_so 30 grep -q connected said
	serve
	[ "$url" = "$old_url" ]
	echo >&5
	wait "$caller"
	wait "$old"
}
