#!/usr/bin/env bats
# cache::cdn with a mock: cache-cdn(7). tests/real/varnish.bats has a real CDN.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

load kiosk

setup_file() {
	node_start "log = log"
	export dir core
	kiosk_start
}

teardown_file() { node_stop; }

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mock_start .
	put tea 1
}

teardown() { mocks_end; }

# cdn_set HEADER [OPTION...]: use the mock, and wait until replies have that header
cdn_set() {
	cell -q cache cdn "http://$mock" "${@:2}" >/dev/null
	has_tags() { [ -n "$(header "$1" /products/tea)" ]; }
	until_so 30 has_tags "$1"
}

# tag_of PATH [CURL-OPTION...]: that of the last name. The first is that of all replies.
tag_of() { header xkey "$@" | grep -o '[0-9a-f]\{16\}$'; }
tag_of_all() { header xkey /products/tea | cut -d' ' -f1; }
purges_of() { grep -c "$1" purges || true; }
is_purged() { [ "$(purges_of "$1")" -ge "${2:-1}" ]; }
# new_row CODE: a row that no purge has named yet, and its $tag
new_row() {
	put "$1" 1
	until_so 30 is_shared /product -G --data-urlencode "code=$1"
	tag=$(tag_of /product -G --data-urlencode "code=$1")
	until_so 30 is_purged "$tag" 2
	: >purges
}

@test "without a CDN nothing is shared, and a URL that takes no purge is taken back" {
	[ "$(header cache-control /products/tea)" = 'private, no-cache' ]
	cell logs -n 0 kiosk | grep -q 'not_sharing.*cell cache cdn'
	echo 403 >status
	run ! cell cache cdn "http://$mock"
	[[ $output == *"answers a purge with 403"* ]]
	echo 302 >status
	run ! cell cache cdn --kind fastly "http://$mock"
	[[ $output == *"redirects a purge"* ]]
	run -2 cell cache cdn "http://ada:secret@$mock"
	[[ $output != *secret@* ]]
	run -2 cell cache cdn --kind akamai "http://$mock"
	run ! is_shared /products/tea
}

@test "only a good reply to an anonymous request is shared, and no browser keeps it" {
	cdn_set xkey
	until_so 10 prints 'public, max-age=0, s-maxage=3600' header cache-control /products/tea
	[ -z "$(header cell-shared-for /products/tea)" ]
	[ "$(http_code /products/tea -H "if-none-match: $(header etag /products/tea)")" = 304 ]
	for credential in 'authorization: Bearer x' 'cookie: cell_session=x' 'x-api-key: x'; do
		[ "$(header cache-control /products/tea -H "$credential")" = 'private, no-cache' ]
	done
	[ "$(header cache-control '/products/tea?trick=cookie')" = 'private, no-cache' ]
	[ "$(header cache-control /products/none)" = no-store ]
	[ "$(header cache-control '/products/tea?trick=%ff')" = no-store ]

	cell -q db put offer code=tea ends="$(date -u -d '+100 seconds' +%FT%TZ)"
	until_so 10 is_shared /offers/tea
	[ "$(header cache-control /offers/tea | sed 's/.*=//')" -le 100 ]
}

@test "a write of any program purges its row twice, whatever its key, and no other row" {
	cdn_set xkey
	new_row other
	other=$tag
	new_row $'a b,c\r\nx-evil: \xc3\xa4'"$(printf %0300d 0)"
	put $'a b,c\r\nx-evil: \xc3\xa4'"$(printf %0300d 0)" 2
	until_so 30 is_purged "$tag" 2
	[ "$tag" != "$other" ]
	cell -q db put product code=other cents=5
	until_so 30 is_purged "$other" 2
}

@test "tags, inherited rows and the owner's commands purge" {
	cdn_set xkey
	cell -q db put motto id=1 text=old
	until_so 10 prints 'public, max-age=5, s-maxage=60' header cache-control /motto
	header vary /motto | grep -q accept-language
	read -r _ news _ < <(header xkey /motto)
	row=$(tag_of /motto)
	cell call kiosk announce
	until_so 30 is_purged "$news" 2
	: >purges
	cell -q db put motto id=1 text=new
	until_so 30 is_purged "$row" 2

	new_row milk
	cell -q cache invalidate kiosk product:milk
	is_purged "$tag"
	: >purges
	cell -q cache flush
	until_so 30 is_purged "$(tag_of_all)" 2
}

@test "a reply whose row changes while its handler runs is not shared" {
	cdn_set xkey
	put slow 41
	header cache-control '/products/slow?trick=slow' >control 3>&- &
	has_read() { cell logs -n 0 kiosk | grep -q 'has_read cents=41'; }
	until_so 30 has_read
	put slow 42
	wait $!
	[ "$(<control)" = 'private, no-cache' ]
}

@test "a purge that fails outlasts kills, and health shows it" {
	cdn_set xkey
	new_row coffee
	echo 503 >status
	put coffee 2
	until_so 30 grep -qs "$tag" refused
	node_kill kiosk cache
	complains() { cell health celldb 2>&1 | grep -q 'kiosk.*answers a purge with 503'; }
	until_so 60 complains
	rm status
	until_so 30 is_purged "$tag"
	until_so 60 cell -q health celldb >/dev/null
}

@test "many rows go in several requests; a stop and a start purge all replies" {
	cdn_set xkey
	all=$(tag_of_all)
	cell call kiosk put_many '{"cents": 250}'
	tags_count() { jq -r .xkey purges | tr ' ' '\n' | sort -u | wc -l; }
	has_all() { [ "$(tags_count)" -ge 250 ]; }
	until_so 30 has_all
	[ "$(jq -s 'map(.xkey | split(" ") | length) | max' purges)" = 100 ]

	cell -q retire kiosk
	until_so 30 prints '' node_pids kiosk
	[ "$(tail -n 1 purges | jq -r .xkey)" = "$all" ]
	: >purges
	cell -q run "$dir/kiosk"
	until_so 30 is_purged "$all"
}

@test "a URL that fails holds up no other, and too many tags become that of all replies" {
	first=$mock
	mock_start second
	cdn_set xkey "http://$first"
	all=$(tag_of_all)
	new_row cocoa
	echo 503 >second/status
	put cocoa 2
	until_so 30 is_purged "$tag"

	cell call kiosk put_many '{"cents": 150}'
	is_last() { [ "$(tail -n 1 "$1" | jq -r .xkey)" = "$all" ]; }
	until_so 30 is_last second/refused
	: >second/purges
	rm second/status
	until_so 30 grep -q "$all" second/purges
}

@test "Fastly and Cloudflare get their own requests, with the token of a secret" {
	printf sesame | cell -q secret set cdn-token
	cdn_set surrogate-key --kind fastly --token-secret cdn-token
	tail -n 1 purges | jq -e '.method == "POST" and ."fastly-key" == "sesame" and ."surrogate-key"'
	cdn_set cache-tag --kind cloudflare --token-secret cdn-token
	[[ $(header cache-tag /products/tea) =~ ^[0-9a-f]{16}(,[0-9a-f]{16}){2}$ ]]
	tag=$(header cache-tag /products/tea | sed 's/.*,//')
	: >purges
	put tea 3
	until_so 30 is_purged "$tag"
	grep -m 1 "$tag" purges | jq -e --arg tag "$tag" \
		'.authorization == "Bearer sesame" and (.body.tags | index($tag))'
	cdn_set x-tags --header X-Tags
	tail -n 1 purges | jq -e '.method == "PURGE" and ."x-tags"'
	cell -q cache cdn --off
	until_so 30 prints 'private, no-cache' header cache-control /products/tea
}

@test "a guard, another method, a stream and a private route are refused" {
	compile_setup
	project_enter "$dir/wrong" wrong
	refuses() {
		cat >wrong.c <<-C
			#include <cell/cell.h>
			[[cell::service("wrong")]];
			struct [[cell::message]] page { int32_t id; };
			[[cell::handler, $1, cache::cdn(until = "${4:-#news}")]]
			static int show(struct cell_call *, struct $2 *) { return 0; }
		C
		run ! cellc --start $flags -c wrong.c
		[[ $output == *"$3"* ]]
	}
	refuses 'http::get("/"), auth::protected' page 'has a guard'
	refuses 'http::get("/"), auth::optional' page 'has a guard'
	refuses 'http::post("/", public = true)' page 'add http::get'
	refuses 'http::get("/", public = true)' page_sink 'a stream cannot be cached'
	refuses 'http::get("/", public = true)' page "no table 'book'" book:1

	sed 's/"kiosk"/"nosy"/; s|get("/|&nosy/|; s/accept-language/cookie/' "$BATS_TEST_DIRNAME/kiosk.c" >../nosy.c
	MANIFEST='[uses]\ncache = app\ncelldb = app macro' http_build nosy ../nosy.c
	run ! cell run "$dir/nosy"
	[[ $output == *"cache::cdn cannot share them"* ]]
}

@test "a program that has no database for its outbox does not start" {
	cat >"$dir/news.c" <<-'C'
		#include <cell/cell.h>
		[[cell::service("news")]];
		struct [[cell::message]] page { int32_t id; };
		[[cell::handler, http::get("/news", public = true), cache::cdn(until = "#news")]]
		static int show(struct cell_call *, struct page *) { return 0; }
	C
	cdn_set xkey
	MANIFEST='[uses]\ncache = app' http_build news "$dir/news.c"
	run ! cell run "$dir/news"
	[[ $output$(cell logs -n 0 news) == *"cache::cdn keeps its purges in a database"*celldb* ]]
	MANIFEST='[uses]\ncache = app\ncelldb = app macro' http_build news "$dir/news.c"
	cell -q run "$dir/news"
	until_so 30 is_shared /news
}

@test "each new version of a custom table's row purges it" {
	cat >"$dir/best.c" <<-'C'
		#include <cell/cell.h>
		[[cell::service("scores")]];
		struct [[cell::message, db::table(replicate = "custom", merge = join)]] best {
			[[db::key]] const char *name;
			int32_t score;
		};
		static int join(struct cell_call *, struct best *into, const struct best *other)
		{
			if (other->score > into->score)
				*into = *other;
			return 0;
		}
		struct [[cell::message]] player { const char *name; };
		[[cell::handler, http::get("/best/{name}", public = true), cache::cdn(until = "best:{name}")]]
		static int show(struct cell_call *call, const struct player *in, struct best *out)
		{
			return best_get(call, in->name, out);
		}
	C
	cdn_set xkey
	MANIFEST='[uses]\ncache = app\ncelldb = app macro' http_build best "$dir/best.c"
	cell -q run "$dir/best"
	echo '{"name": "al", "score": 9}' | cell -q db put best
	until_so 30 is_shared /best/al
	tag=$(tag_of /best/al)
	until_so 60 is_purged "$tag" 3
	: >purges
	echo '{"name": "al", "score": 3}' | cell -q db put best
	until_so 30 is_purged "$tag"
	[ "$(http_get /best/al | jq .score)" = 9 ]
}
