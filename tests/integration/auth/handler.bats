#!/usr/bin/env bats
# auth::handler: cell-auth-handler(7).

load club
load "$CELL_TOP/tests/lib/follow"

source=$BATS_TEST_DIRNAME/handler/feeds.c
export MANIFEST='[uses]\nauth = issue'

setup_file() {
	node_start
	export dir core
	auth_conf '[issue]\nfeeds = editor'
	http_app feeds "$source"
}
teardown_file() { node_stop; }
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cell call feeds ban '{}'
}

ada='feeds:ada|Ada König|ada@example.org|'
text() { http_get "$@" | jq -r '.text // .status'; }
key() { text /feeds/me -H "X-Auth-Token: $1"; }
checks() { cell call feeds checks | jq -r .text; }
# other_build SED-SCRIPT: a changed copy, as the cell other
other_build() {
	sed -e s/feeds/other/ -e "$1" "$source" >other.c
	http_build other "$PWD/other.c"
}

@test "a key names the user, with roles, name and address" {
	[ "$(key key-ada)" = "$ada" ]
	[ "$(key key-bob)" = 'feeds:bob|||' ]
	[ "$(key wrong)" = 401 ]
	[[ $(http_code /feeds/edit -X POST -H 'X-Auth-Token: key-ada') == 20? ]]
	[ "$(http_code /feeds/edit -X POST -H 'X-Auth-Token: key-bob')" = 403 ]
	[ "$(text /feeds/echo -X POST -H 'X-Auth-Token: key-bob' -u a:b)" = '|' ]
	cell health http
}

@test "a demand for a factor holds for a handler's users, and against a program's role" {
	edit() { http_code /feeds/edit -X POST -H 'X-Auth-Token: key-ada'; }
	cell -q auth factor on
	for grant in editor items:edit; do
		[[ $(edit) == 20? ]]
		cell -q auth demand $grant
		code=$(edit)
		cell -q auth waive $grant
		[ "$code" = 403 ]
	done
}

@test "a user learns that a permission of a program's role needs a factor" {
	needs() { http_get /auth/me -H "X-API-Key: $(cell -q auth key "$1")" | jq -r .needs_factor; }
	cell -q auth factor on
	for role in editor reader; do
		cell -q auth add --no-password $role
		cell -q auth grant $role $role
	done
	cell -q auth demand items:edit
	answers="$(needs editor) $(needs reader)"
	cell -q auth waive items:edit
	[ "$answers $(needs editor)" = 'true null null' ]
}

@test "a key also works with gRPC, and OpenAPI lists the credentials" {
	grpc() {
		printf '\0\0\0\0\0' | http_get /cell.feeds.v1.Feeds/Me -i --http2-prior-knowledge \
			-H 'Content-Type: application/grpc' -H "x-auth-token: $1" --data-binary @- | tr -d '\0'
	}
	run -0 grpc key-ada
	[[ $output == *"$ada"* && $output != *key-ada* ]]
	[[ $(grpc wrong) == *'grpc-status: 16'* ]]
	cell http openapi >api
	[ "$(jq -r '.components.securitySchemes | .["feeds.basic"].scheme, .["feeds.x-auth-token"].name' api | xargs)" = 'basic X-Auth-Token' ]
	jq -e '.paths["/feeds/me"].get.security | any(has("feeds.basic"))' api
}

@test "Basic has a challenge, a brake on guesses, and the cookie's rule on origins" {
	http_get /feeds/me -i | grep -i '^www-authenticate: Basic realm="feeds"'
	[ "$(text /feeds/me --anyauth -u bob:grü:n)" = 'feeds:bob|||' ]
	[ "$(text /feeds/me -u $'bob:gr\xfc:n')" = 'feeds:bob|||' ]
	for value in '!' Ym9i Ym9iOg== Ym9iAHg6eQ==; do
		[ "$(text /feeds/me -H "Authorization: Basic $value")" = 401 ]
	done
	[ "$(text /feeds/echo -X POST -u bob:grü:n -H "Origin: $url")" = '|' ]
	[ "$(text /feeds/echo -X POST -u bob:grü:n -H 'Origin: https://other.example')" = 403 ]
	guess() { text /feeds/me -u "eve:$RANDOM"; }
	until_so 60 prints 429 guess
	cell health http
}

@test "an answer is cached until a revocation, even one during the check" {
	key key-ada
	before=$(checks)
	cell call feeds ban '{"isBanned": true}'
	[ "$(key key-ada) $(checks)" = "$ada $before" ]
	cell call feeds ban '{"isBanned": true, "revokes": true}'
	[ "$(key key-ada)" = 401 ]
	cell call feeds ban '{}'
	until_so 30 prints "$ada" key key-ada
	[ "$(key key-late)" = 401 ]
}

@test "a stream outlives the cache, and ends with its key" {
	before=$(checks)
	http_get /feeds/news -N -H 'Authorization: Bearer key-ada' >news 3>&- &
	until_so 60 eval '(($(checks) >= before + 3))'
	kill -0 $!
	cell call feeds ban '{"isBanned": true}'
	wait $! || true
	grep -c König news
	grep revoked news
}

@test "health names a grant that the cell may not give" {
	[ "$(key key-greedy)" = 503 ]
	refuses 'auth::handler of feeds: feeds may not give this grant; add "feeds = admin"' cell health http
	key key-carl
	cell health http
}

@test "no cell gets the credentials of another" {
	echo 'correct horse' | cell -q auth add dora
	token=$(http_get /auth/login -d 'username=dora&password=correct+horse' | jq -r .access_token)
	before=$(checks)
	[[ $(text /feeds/me -H "Authorization: Bearer $token") == 'dora|'* ]]
	[ "$(text /feeds/me -H 'Authorization: Bearer cell_key_00')" = 401 ]
	[ "$(checks)" = "$before" ]

	other_build 's/"Basic"/"Pair"/; s/header = "X-Auth-Token"/header = "X-Other"/'
	cell -q run "$dir/other"
	[ "$(text /feeds/open -u a:b -H 'X-Auth-Token: key-bob')" = 'Basic YTpi|key-bob' ]
	[ "$(text /other/open -u a:b -H 'X-Auth-Token: key-bob')" = '|' ]
	[ "$(text /other/me -H 'X-Auth-Token: key-bob')" = 401 ]
	for name in feeds other; do
		[ "$(text /$name/me -H 'Authorization: Bearer key-bob')" = "$name:bob|||" ]
	done
	other_build ''
	refuses 'both ask for Basic' cell run "$dir/other"
}

@test "a Python cell checks its own keys, and gets name and address only from its host" {
	mkdir "$dir/snake"
	cd "$dir/snake"
	cp -r "$BATS_TEST_DIRNAME/handler/snake.py" "$CELL_TOP/clients/python/src/cell" .
	for file in "$BATS_TEST_DIRNAME/handler/snake" "$CELL_TOP"/proto/{http_credentials,issue}; do
		cell generate "$file.proto" --language python --output "${file##*/}_api.py"
	done
	printf '%s\n' '[cell]' 'language = python' 'exec = /usr/bin/python3 -B snake.py' \
		'[uses]' 'auth = issue' '[sandbox]' "files = $(echo *.py) cell" >snake.cell
	chmod -R a+rX .
	cell -q run .
	[ "$(text /snake/me -H 'X-Snake: 9')" = 'snake:9|Zoë|z@b.test' ] || { cell health http; false; }
	[ "$(cell call -V cell-user-name=Eve -V cell-user-email=e@b.test snake me | jq -r .text)" = 'None|None|None' ]
}

@test "cell spy shows no credential, and a generated client lacks the check" {
	cell spy --json feeds >spied 2>&1 3>&- &
	until_so 60 eval 'key "sesame$RANDOM" >/dev/null; grep -q request spied'
	kill $!
	run -1 grep sesame spied
	cell generate feeds --language python --output api.py
	run -1 grep Credentials api.py
}

@test "the build refuses mistakes" {
	refuses 'another purpose' other_build 's/header = "X-Auth-Token"/header = "Cookie"/'
	refuses 'write a time' other_build 's/"5m"/"1h"/'
	refuses 'must take the call' other_build 's/const char \*pair/int pair/'
	MANIFEST='' refuses 'auth = issue' other_build ''
}

# It stops the node, so it comes last.
@test "the example of cell-auth-handler(7) runs as typed" {
	cell -q retire feeds
	cell -q forget feeds
	rm -r "$dir/feeds"
	compile_by_make
	cd "$dir"
	follow cell-auth-handler.7 EXAMPLES
}
