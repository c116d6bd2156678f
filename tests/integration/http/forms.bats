#!/usr/bin/env bats
# The door drops nothing in silence: input for a known member arrives, or gets 400.

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	http_app forms "$BATS_TEST_DIRNAME/rest/forms.c"
}
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() { [ -z "${crowd:-}" ] || kill "$crowd"; }
teardown_file() { has_sanitizer || node_stop; }

bad_fields() { http_get "$@" -g | jq -r '"\(.status) \([.errors[].field] | join(","))"'; }

@test "brackets fill lists and objects, in a query, a form and parts" {
	local form='ids%5B%5D=1&ids[]=2&page[size]=5&page[tags][0]=a&page.tags[]=b'
	local all='{"ids":[1,2],"page":{"size":5,"tags":["a","b"]}}'
	[ "$(http_get "/echo?$form&utm[x]=1" -g)" = "$all" ]
	[ "$(http_get /echo -d "$form")" = "$all" ]
	[ "$(http_get /echo -F 'ids[]=1' -F 'page[size]=5')" = '{"ids":[1],"page":{"size":5}}' ]
}

@test "items with an index arrive in its order" {
	local form='ids[10]=3&page[tags][1]=&ids[2]=2&page.tags[0]=a&ids[0]=1'
	local all='{"ids":[1,2,3],"page":{"tags":["a",""]}}'
	[ "$(http_get "/echo?$form" -g)" = "$all" ]
	[ "$(http_get /echo -d "$form")" = "$all" ]
	[ "$(http_get /echo -F 'ids[1]=2' -F 'ids[0]=1')" = '{"ids":[1,2]}' ]
	[ "$(bad_fields '/echo?ids[1]=x')" = '400 ids[1]' ]
	printf a >a
	[ "$(http_get /names -F 'file[0]=@a' -F 'file[1]=@a')" = '{"text":"a;a;"}' ]
	[ "$(bad_fields /names -F 'file[1]=@a' -F 'file[0]=@a')" = '400 file[0]' ]
}

@test "a time may have a blank for its T, and a zone without a colon or an escape" {
	local all='{"since":"2026-03-04T10:30:00Z"}'
	[ "$(http_get '/echo?since=2026-03-04+10:30:00Z')" = "$all" ]
	[ "$(http_get '/echo?since=2026-03-04T12:30:00+0200')" = "$all" ]
	[ "$(http_get /echo --json '{"since":"2026-03-04 10:30:00+00"}')" = "$all" ]
	[ "$(bad_fields '/echo?since=2026-03-04+10:30:00')" = '400 since' ]
}

@test "a known member in a spelling that cannot arrive gets 400" {
	local name
	for name in 'text[]' text.x 'ids[x]' 'ids[' 'page[]' 'page[0][size]' 'page[size' \
		'page[size]x' 'pages[0][size]' pages.size 'since[gte]'; do
		[ "$(bad_fields "/echo?$name=1")" = "400 $name" ]
	done
}

@test "the body of a DELETE arrives, and that of a GET gets 400" {
	[ "$(http_get '/echo?ids=1' -X DELETE --json '{"other":1,"ids":[2]}')" = '{"ids":[1,2]}' ]
	[ "$(http_get /echo -X DELETE -d 'other=1&ids=2' -H 'Transfer-Encoding: chunked')" = '{"ids":[2]}' ]
	[ "$(http_get /echo -X DELETE --json null)" = '{}' ]
	[ "$(bad_fields /echo -X DELETE --json '{"text":1}')" = '400 text' ]
	[[ $(http_get /echo -X GET --json '{"ids":[2]}') == *'"status":400'*'takes no body'* ]]
	[ "$(http_get /echo -X GET --json '{"other":1}')" = '{}' ]
}

@test "a second file never replaces the first" {
	printf a >a
	printf b >b
	[ "$(bad_fields /echo -F photo=@a -F photo=@b)" = '400 photo' ]
	[ "$(bad_fields /echo -F text=@a -F text=@b)" = '400 text' ]
	[ "$(http_get /echo -F text=@a -F 'photo[]=@b')" = '{"text":"a","photo":"Yg=="}' ]
	[ "$(http_get /names -F 'file[]=@a' -F 'file[]=@b')" = '{"text":"a;b;"}' ]
}

@test "a file name may have 255 characters of any script" {
	local name
	name=$(printf '語%.0s' {1..255})
	printf a >a
	[ "$(http_get /names -F "file=@a;filename=$name" | jq -r .text)" = "$name;" ]
	[[ $(http_get /names -F "file=@a;filename=$name$name") == *'"status":400'*'file name'* ]]
}

@test "a handler gets Host in each protocol" {
	[ "$(http_get /site -H 'Host: a.test')" = '{"text":"a.test"}' ]
	[ "$(http_get /site -H 'Host: a.test' --http2-prior-knowledge)" = '{"text":"a.test"}' ]
	[ "$(http_get / --request-target http://a.test/site)" = '{"text":"a.test"}' ]
}

@test "a handler's headers reach replies, errors, events and downloads" {
	local show=(-o body -w '%{http_code} %header{x-total} %header{x-kind} %header{content-language}')
	[ "$(http_get /headers "${show[@]}" -D head)" = '200 7%0D%0A member nb' ]
	[ "$(grep -c '^x-kind' head)" = 1 ]
	grep -q '^set-cookie: a=1' head
	grep -q '^cache-control: private' head
	[ "$(http_get '/headers?text=x' "${show[@]}")" = '404 7%0D%0A call ' ]
	[ "$(http_get '/events' "${show[@]}")" = '200 7%0D%0A call nb' ]
	[ "$(http_get /sheet -w ' %{content_type}')" = 'a,b text/csv' ]
}

@test "idle streams leave room for other requests, and health names their limit" {
	ulimit -Sn 4096
	/usr/bin/python3 "$BATS_TEST_DIRNAME/rest/crowd.py" "$url" '/events?text=x' 40 >counts 3>&- &
	crowd=$!
	until_so 60 test -s counts
	[ "$(cat counts)" = '[(200, 3500), (503, 500)]' ]
	[ "$(http_code /echo)" = 200 ]
	[ "$(http_code /sheet)" = 200 ]
	[[ $(http_get /events) == *'"status":503'*'too many streams'* ]]
	printf '\0\0\0\0\0' >empty
	http_get /cell.forms.v1.Forms/Events --data-binary @empty -H 'Content-Type: application/grpc-web' -o reply
	grep -aq 'grpc-status: 14' reply
	run cell health http
	[[ $output == *unhealthy*'3500 streams'* ]]
	until_so 30 grep -rq 'event=full.*too many streams' "$CELL_RUNDIR/log"
	kill "$crowd"
	crowd=
	until_so 30 prints 200 http_code /events
	until_so 30 cell health http
}
