#!/usr/bin/env bats
# Static files, from a cell's sandbox to curl.
# shellcheck disable=SC2154 # the helpers set $dir and $url

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	mkdir -p "$dir/site/web/docs/deep"
	cd "$dir/site" || return
	echo secret | tee beside web/.env >web/docs/.env
	for name in index.html docs/index.html 'docs/a é.txt' app.js app.js.br word; do
		echo "$name" >"web/$name"
	done
	gzip -k web/app.js
	: >web/docs/empty
	seq 100000 >web/docs/medium
	seq 1000000 >web/docs/large
	ln -s index.html web/docs/inside
	ln -s ../../beside web/docs/up
	ln -s /app/beside web/docs/absolute
	ln -s ../.. web/docs/top
	mkfifo web/docs/fifo
	MANIFEST='[sandbox]\nfiles = web beside' http_app site "$BATS_TEST_DIRNAME/files/site.c"
}

teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	cd "$dir/site" || return
}

# header NAME PATH [CURL-OPTION...]
header() { http_get "${@:2}" -o /dev/null -w "%header{$1}"; }

@test "a path gives a route, a file, a folder's index or the fallback" {
	[ "$(http_get /word | jq -r .text)" = route ]
	[ "$(http_get /docs/a%20%C3%A9.txt)" = 'docs/a é.txt' ]
	[ "$(header content-type /app.js)" = 'text/javascript; charset=utf-8' ]
	[ "$(http_get /)" = index.html ]
	[ "$(http_get /orders/7)" = index.html ]
	[ "$(http_code /posted) $(header allow /posted)" = '405 POST' ]
	[ "$(header location '/docs?a=1')" = './docs/?a=1' ]
	[ "$(http_get /plain -L)" = docs/index.html ]
	[ "$(http_code /plain/deep/)" = 404 ]
	[ "$(http_code /plain/empty)" = 200 ]
	run -0 cell describe site
	[[ $output != *Folders* ]]
}

@test "no path or link leads out of the folder, and dot files are hidden" {
	[ "$(http_get /plain/inside)" = docs/index.html ]
	for path in up absolute top/beside fifo .env ../app.js %2e%2e/app.js ..%2fapp.js /app/beside a%00; do
		[[ $(http_code "/plain/$path") == 40[04] ]]
	done
	[ "$(http_get /docs/up)" = index.html ]
}

@test "files of every size come whole and in ranges, over both versions of HTTP" {
	for version in --http1.1 --http2-prior-knowledge; do
		for name in index.html medium large; do
			http_get "/plain/$name" $version | cmp - "web/docs/$name"
			http_get "/plain/$name" $version -r -9 | cmp - <(tail -c 9 "web/docs/$name")
			[ "$(header content-length "/plain/$name" $version -I)" = "$(wc -c <"web/docs/$name")" ]
		done
	done
	[ "$(header content-range /plain/large -r 2-5)" = 'bytes 2-5/6888896' ]
	[ "$(http_code /plain/large -r 6888896-)" = 416 ]
}

@test "text without a packed twin is compressed, but a range is not" {
	local lines
	for lines in 1000 100000; do
		seq $lines >web/docs/$lines.txt
		http_get /plain/$lines.txt -H 'Accept-Encoding: gzip' | gunzip | cmp - web/docs/$lines.txt
	done
	[ "$(header etag /plain/1000.txt --compressed)" != "$(header etag /plain/1000.txt)" ]
	[ "$(http_get /plain/1000.txt --compressed -r -5)" = 1000 ]
	[ "$(header content-encoding /plain/medium --compressed)" = '' ]
	printf %02000d 7 >web/docs/1000.txt
	until_so 30 prints "$(cat web/docs/1000.txt)" http_get /plain/1000.txt --compressed
}

@test "a client that has the file gets 304, until it changes" {
	echo one >web/docs/news
	etag=$(header etag /plain/news)
	[ "$(http_code /plain/news -H "If-None-Match: $etag")" = 304 ]
	[ "$(http_code /plain/news -H "If-Modified-Since: $(header last-modified /plain/news)")" = 304 ]
	echo two >web/docs/news
	until_so 30 prints two http_get /plain/news -H "If-None-Match: $etag"
	rm web/docs/news
	until_so 30 prints 404 http_code /plain/news
}

@test "a client gets the packed copy that it accepts" {
	[ "$(http_get /app.js -H 'Accept-Encoding: gzip, br')" = app.js.br ]
	[ "$(http_get /app.js -H 'Accept-Encoding: gzip, br;q=0' | gunzip)" = app.js ]
	[ "$(header content-encoding /app.js -H 'Accept-Encoding: gzip')" = gzip ]
	[ "$(header content-type /app.js -H 'Accept-Encoding: br')" = 'text/javascript; charset=utf-8' ]
	[ "$(header etag /app.js -H 'Accept-Encoding: br')" != "$(header etag /app.js)" ]
	[ -z "$(header content-encoding / -H 'Accept-Encoding: br')" ]
}

@test "a challenge in the web root is served at once, before a fallback" {
	[ "$(http_get /.well-known/acme-challenge/a_B-1)" = index.html ]
	(umask 022 && mkdir -p "$CELL_STATEDIR/http/webroot/.well-known/acme-challenge")
	install -m 644 web/word "$CELL_STATEDIR/http/webroot/.well-known/acme-challenge/a_B-1"
	[ "$(http_get /.well-known/acme-challenge/a_B-1)" = word ]
}

@test "a file starts its cell, and a cell that does not see its folder says what to add" {
	cell -q retire site
	echo late >web/docs/late
	[ "$(http_get /plain/late)" = late ]
	cell -q retire site
	sed -i '/^files =/d' site.cell
	mkdir -p "$CELL_STATEDIR/site/web/docs"
	run ! cell run .
	# shellcheck disable=SC2016 # the message has these quotes
	[[ $output == *'add `files = web'*'` under [sandbox]'* && $output != *'it said'* ]]
}
