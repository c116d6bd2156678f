#!/usr/bin/env bats
# The typed functions of collab::live. socket.bats has the clients of its WebSocket.

load clients
load talks
load "$CELL_TOP/tests/integration/web/project"

setup_file() { talks_start; }
teardown_file() { node_stop; }
setup() {
	skip_if_sanitized
	id=test$BATS_TEST_NUMBER
}
teardown() { [ -z "${follower:-}" ] || kill "$follower"; }

# edit VERB [MEMBERS]
edit() { cell call talks edit "{\"id\": \"$id\", \"verb\": \"$1\"${2:+, $2}}"; }
board() { http_get "/boards/$id" | jq -cr "${1:-.}"; }

@test "positions count bytes, and no edit cuts a character" {
	edit set '"text": "a😀é"'
	edit insert '"at": 5, "text": "b"'
	edit append '"text": "!"'
	[ "$(board .body)" = 'a😀bé!' ]
	run ! edit insert '"at": 3, "text": "x"'
	[[ $output == *"member 'body': byte 3 is inside a character"* ]]
	run ! edit delete '"at": 1, "len": 9'
	[[ $output == *'the text has only 9 bytes'* ]]
	run ! edit replace '"old": "z"'
	[[ $output == *'lacks the part to replace'* ]]
	run ! edit latin
	[[ $output == *UTF-8* ]]
	edit replace '"old": "😀", "text": "😁"'
	edit delete '"at": 5, "len": 3'
	[ "$(board .body)" = 'a😁!' ]
}

@test "plain members and lists keep their values" {
	[ "$(board)" = '{}' ]
	edit numbers
	[ "$(board)" = '{"big":"1152921504606846977","done":true,"mood":"BUSY","ratio":0.1,"votes":4294967295}' ]
	edit tag '"text": "c"'
	edit tag '"text": "a"'
	edit tag '"at": 1, "text": "😀"'
	edit untag '"len": 1'
	run ! edit untag '"at": 1, "len": 2'
	[[ $output == *'the list has only 2 items'* ]]
	[ "$(board .tags)" = '["😀","c"]' ]
	edit append '"text": "x"'
	edit clear
	[ "$(board '[.body, .tags, .votes, .done]')" = '[null,null,null,true]' ]
}

@test "text with a NUL in a list spares the other members" {
	edit append '"text": "a"'
	unhex <<<"010101000401$(string tags)$(sized 00F09F9880)00" | cell collab import "talks/board/$id" -
	[ "$(board)" = '{"body":"a"}' ]
	cell retire collab
	run ! edit tag '"text": "b"'
	[[ $output == *'not a Y.Array'* ]]
}

@test "an import warns of a kind that no cell declares" {
	cd "$BATS_TEST_TMPDIR"
	typed 1 0 a | unhex >a.yjs
	run -0 cell collab import "talks/deck/$id" a.yjs
	[ -z "$output" ]
	run -0 cell collab import "talks/dek/$id" a.yjs
	[[ $output == *"talks declares no kind 'dek'"* ]]
	run -0 cell collab import "tolks/deck/$id" a.yjs
	[[ $output == *'cannot ask tolks'* ]]
}

@test "a repeated edit counts once, and a waiter goes on, also after a crash" {
	local heard=$BATS_TEST_TMPDIR/heard
	cell call talks follow "{\"id\": \"$id\"}" >"$heard" 3>&- &
	follower=$!
	until_so 30 has_lines "$heard" 1
	edit append '"text": "a", "key": "job-1"'
	until_so 30 has_lines "$heard" 2
	node_kill collab
	edit append '"text": "a", "key": "job-1"'
	edit append '"text": "b", "key": "job-1"'
	until_so 30 has_lines "$heard" 3
	[ "$(jq -cs 'map(.body)' "$heard")" = '[null,"a","ab"]' ]
	edit append '"text": "c"'
	edit append '"text": "c"'
	[ "$(board .body)" = abcc ]
}

@test "a repeated edit does nothing, even if the first one changed nothing" {
	for _ in 1 2; do
		edit clear '"key": "job-1"'
		edit append '"text": "a", "key": "job-1"'
	done
	[ "$(board .body)" = a ]
}

@test "only a public document opens without a user" {
	[ "$(http_code /collab/deck/a)" = 401 ]
	[ "$(http_code /collab/diary/a)" = 401 ]
	[ "$(http_code /live/boards/a)" = 426 ]
}

@test "a test that includes the struct shares the cell's documents, and a kind has one struct" {
	make_setup
	cd "$dir"
	cell -q new --web pads
	cd pads
	rm notes.[ch]
	echo 'struct [[collab::live("pad", write = "staff")]] pad { int32_t page; };' >pad.h
	cat >pad.c <<-'C'
		#include "pad.h"
		[[cell::service("pads")]];
		[[cell::handler]] static int turn(struct cell_call *call) { return pad_page_set(call, "a", 2); }
	C
	cat >test.c <<-'C'
		#include "pad.h"
		[[cell::remote(app = "pads")]];
		int main(void)
		{
			struct cell_call *call = cell_open("test");
			struct pad pad = { 0 };

			return cell_exit(call, app_turn(call) ?: pad_read(call, "a", &pad)) || pad.page != 2;
		}
	C
	run -0 cell build --fix
	[[ $output == *'no role is declared'* ]]
	sed -i '1i [[auth::role("stuff")]];' pad.h
	run ! cell build
	[[ $output == *"did you mean 'stuff'"* ]]
	sed -i s/stuff/staff/ pad.h
	cell test
	sed -i 's/int32_t page;/& [[collab::text]] const char *body;/' pad.h
	cell build
	sed -i 's/..collab::text..//' pad.h
	run ! cell build
	[[ $output == *'pad.body (string) would not have the content of member pad.body (Y.Text)'* ]]
	sed -i '/member pad.body/d' .cell/collab.schema.lock
	cell build
	echo 'struct [[collab::live("pad", public = true)]] twin { int32_t page; };' >twin.c
	run ! sh -c 'cell build && cell run --new .'
	[[ $output == *CollabPad* ]]
}
