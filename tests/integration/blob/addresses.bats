#!/usr/bin/env bats
# Signed addresses, from curl through the front door to the disk.
# shellcheck disable=SC2154 # the helpers set $dir and $url

load links

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	links_start
	cd "$dir" || return
	: >empty
	echo small >small
	seq 400000 >large
}

teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	cd "$dir" || return
	state=$CELL_STATEDIR/blob.shipped
}

teardown() { ! mountpoint -q disk || umount -l "$state" disk; }

# header NAME PATH [CURL-OPTION...]
header() { http_get "${@:2}" -o /dev/null -w "%header{$1}"; }
n_incoming() { find "$state/incoming" -type f | wc -l; }

n_lent() { find "/proc/$(program_pid http)/fd" -lname '*/contents/*' | wc -l; }
is_lent() { http_get "$1" | cmp - large && [ "$(n_lent)" -gt 0 ]; }

@test "objects of every size go up and come down, over both versions of HTTP" {
	for version in --http1.1 --http2-prior-knowledge; do
		for file in empty small large; do
			[ "$(put 'a/%C3%A9%20%3F%25' $file $version)" = 201 ]
			link=$(down 'a/%C3%A9%20%3F%25')
			http_get "$link" -f $version | cmp - $file
			http_get "$link" -f $version -r -4 | cmp - <(tail -c 4 $file)
			[ "$(header content-length "$link" $version -I)" = "$(wc -c <$file)" ]
		done
	done
	[ "$(http_code "$(down absent)")" = 404 ]
}

@test "the checksum is the ETag, and conditions hold" {
	sum=$(sha256sum <large | cut -d' ' -f1)
	[ "$(http_get "$(up tagged)" -T - <large | jq -r .sha256)" = "$sum" ]
	link=$(down tagged)
	[ "$(header etag "$link")" = "\"$sum\"" ]
	[ "$(http_code "$link" -H "If-None-Match: \"$sum\"")" = 304 ]
	[ "$(http_code "$link" -H 'If-Match: "other"')" = 412 ]
	[ "$(http_code "$link" -r 0-1 -H "If-Range: \"$sum\"")" = 206 ]
	[ "$(http_code "$link" -r 0-1 -H 'If-Range: "other"')" = 200 ]
	[ "$(http_code "$link" -r 99999999-)" = 416 ]
}

@test "the door sends a file by itself, and still follows each change" {
	put hot large
	link=$(down hot)
	until_so 60 is_lent "$link"
	[ "$(http_get "$link" -r 2-2)" = 2 ]
	put hot small
	[ "$(http_get "$link")" = small ]
	cell blob delete links/files hot
	[ "$(http_code "$link")" = 404 ]
	until_so 30 prints 0 n_lent
}

@test "a changed, expired or misused address is refused" {
	put one small
	put two small
	link=$(down one)
	absent=$(down absent)
	for changed in "${link/one/two}" "${link%\?*}" "$link&a" "${link}é" "${link/one/..\/one}" \
		"${link::-8}AAAAAAAA" "${absent::-8}AAAAAAAA" "$(up one)"; do
		[[ $(http_code "$changed") == 40[03] ]]
	done
	[ "$(http_code "$link" -T large)" = 403 ]
	[ "$(http_code "$link" -X DELETE)" = 405 ]
	[ "$(http_code '/link?name=../one')" = 400 ]
	upload=$(up 'one&expires=1')
	[ "$(http_code "$(up one | sed 's/.\{8\}$/AAAAAAAA/')" -T large)" = 403 ]
	until_so 30 prints 403 http_code "$(down 'one&expires=1')"
	[ "$(http_get "$upload" -T large | jq -r .detail)" = 'the address has expired' ]
	[ "$(http_get "$link")" = small ]
}

@test "an upload keeps to the limits of its bucket and its address" {
	truncate -s 4G sparse
	[ "$(put limited sparse)" = 413 ]
	[ "$(put 'limited&max=5' small)" = 413 ]
	[ "$(put 'limited&max=500000' - <large)" = 413 ]
	[ "$(put 'limited&type=image/*' small -H 'Content-Type: text/html')" = 422 ]
	[ "$(put "limited&sha256=$(printf %064d 0)" small)" = 422 ]
	[ "$(put limited small -H 'Content-Range: bytes 6-11/12')" = 422 ]
	[ "$(put limited small -H $'Content-Type: a/\xff')" = 422 ]
	[ "$(http_code "$(up limited)" -X PUT -F file=@small)" = 422 ]
	[ "$(http_code "$(down limited)")" = 404 ]
	[ "$(put 'limited.png&max=6&type=image/*' small)" = 201 ]
}

@test "of two uploads that may only create, the first to finish stays" {
	link=$(up 'once&fresh=true')
	exec {socket}<>"/dev/tcp/127.0.0.1/${url##*:}"
	printf 'PUT %s HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\na' "$link" >&"$socket"
	until_so 30 prints 1 n_incoming
	[ "$(http_code "$link" -T small)" = 201 ]
	printf b >&"$socket"
	read -r _ code _ <&"$socket"
	[ "$code" = 409 ]
	[ "$(http_code "$link" -T large)" = 409 ]
	[ "$(http_get "$(down once)")" = small ]
}

@test "a cut upload leaves the old object, and no file" {
	put cut small
	for length in 'Content-Length: 9000000\r\n' 'Transfer-Encoding: chunked\r\n\r\n900000'; do
		exec {socket}<>"/dev/tcp/127.0.0.1/${url##*:}"
		printf 'PUT %s HTTP/1.1\r\nHost: a\r\n%b\r\n' "$(up cut)" "$length" >&"$socket"
		cat large >&"$socket"
		until_so 30 prints 1 n_incoming
		exec {socket}>&-
		until_so 30 prints 0 n_incoming
		[ "$(http_get "$(down cut)")" = small ]
	done
}

@test "a browser shows only passive types, and saves the others" {
	for name in a.html a.svg a.xml a.js a; do
		put $name small
		run -0 http_get "$(down $name)" -I
		[[ $output == *"content-disposition: attachment; filename=\"$name\""* ]]
		[[ $output == *'content-security-policy: sandbox;'*nosniff* ]]
		[[ $output != *javascript* ]]
	done
	put a.png small
	[ -z "$(header content-disposition "$(down a.png)")" ]
	http_get "$(down 'a.png&as=my%20cat.png')" -OJ
	cmp 'my cat.png' small
	long=$(printf '%%C3%%BC%.0s' {1..192})
	put "$long" small
	[[ $(header content-disposition "$(down "$long&as=$long")") == *"$long"* ]]
	[[ $(http_get "/link?name=a.png&as=${long}x") == *'save_as may have at most 384 bytes'* ]]
}

@test "an address outlasts its cells" {
	put lasting small
	link=$(down lasting)
	for cell in http blob celldb; do cell -q retire $cell; done
	cell -q run http
	until_so 60 prints small http_get "$link"
}

# BLOB_MIB=2048 tries the size that the manual names.
@test "a large object needs little memory" {
	truncate -s "${BLOB_MIB:-64}M" huge
	[ "$(put huge huge --max-time 600)" = 201 ]
	http_get "$(down huge)" --max-time 600 | cmp - huge
	for cell in http blob; do
		awk '/^VmHWM/ { print $2 }' "/proc/$(program_pid $cell)/status"
	done | awk '{ kib += $1 } END { print kib; exit NR != 2 || kib >= 32768 }'
}

@test "a damaged block is not sent, whatever the object's size" {
	for size in 0 100K 1M 3M; do
		{ head -c $size /dev/zero; echo unmistakable; } >marked
		put marked marked
		http_get "$(down marked)" | cmp - marked
		printf X | dd conv=notrunc status=none bs=1 seek=$size \
			of="$(grep -rl unmistakable "$state/contents")"
		run ! http_get "$(down marked)" -fo "got$size"
		run ! grep -s X "got$size"
		[ "$(http_code "$(down marked)" -r -4)" = 500 ]
	done
}

@test "objects go up and come down over TLS" {
	http=$CELL_STATEDIR/http
	mkdir -p "$http/tls/a"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$http/tls/a/privkey.pem" \
		-out "$http/tls/a/fullchain.pem"
	printf '[http]\nlisten = %s https://127.0.0.1:0\n' "$url" >"$http/http.conf"
	chmod -R a+rX "$http/tls" "$http/http.conf"
	cell -q retire http
	cell -q run http
	url=$(cell http address --json | grep -o 'https://[0-9.:]*')
	export CURL_CA_BUNDLE=$http/tls/a/fullchain.pem
	for version in --http1.1 --http2; do
		for file in empty small large; do
			[ "$(put secure $file $version)" = 201 ]
			http_get "$(down secure)" -f $version | cmp - $file
			http_get "$(down secure)" -f $version -r -4 | cmp - <(tail -c 4 $file)
		done
	done
}

@test "a full disk refuses an upload, and keeps the old object" {
	cell -q disable blob
	mkdir disk
	mount -t tmpfs -o size=70M tmpfs disk 2>/dev/null || skip "no small disk: for root only"
	cp -a "$state/programs" disk
	mount --bind disk "$state"
	cell -q enable blob
	[ "$(put kept large)" = 201 ]
	[ "$(head -c 20M /dev/zero | put kept -)" = 507 ]
	http_get "$(down kept)" | cmp - large
	until_so 30 prints 0 n_incoming

	# Variants leave the same room free.
	head -c 5M /dev/zero >disk/other
	link=$(cell call blob Web.Sign '{"permit": {"recipe": "9x9-fit-q80.png",
		"key": {"program": "links", "bucket": "files", "name": "kept"}}}' | jq -r .url)
	[ "$(http_code "$link")" = 503 ]
	rm disk/other
	[ "$(http_code "$link")" = 422 ]
}
