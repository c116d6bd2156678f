#!/usr/bin/env bats
# Marks in schemas, and secrets: see cell-marks(7).

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/tap"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	node_start "log = log"
	cell -q run macro
	project_enter "$dir/app"
}

teardown() { node_stop; }

# serve NAME [FILE...]: compile NAME.c, and run it
serve() {
	printf '[cell]\nname = %s\nexec = %s\n[uses]\ncelldb = app macro\n' "$1" "$1" >"$1.cell"
	cellc $flags --start -o "$1" "$1.c" "${@:2}" $main $libs
	cell -q run "$1.cell"
}

@test "a secret is in no spy, log or error: nested, in streams, in fragments and in rows" {
	cp "$BATS_TEST_DIRNAME/marks/vault.c" .
	serve vault
	run -0 cell describe vault
	[[ $output == *'string password = 2 [(cell.secret) = true];'* ]]
	[[ $output == *'string iban = 2 [(cell.secret) = true];'* ]]
	[ "$(cell describe vault --json | jq -c '.messages[] | select(.name | test("Signup|Code")) |
		.fields[].marks["cell.validate.rules"]')" = "$(jq -c . <<-'JSON'
		{"min": "1", "max": "9"} {"max_real": 0.5} {"one_of_number": ["0", "1"]}
		{"min_length": "3", "max_length": "40", "email": true} null {"one_of": ["a", "b"]}
	JSON
	)" ]

	login='{"user":"ada","password":"MARKER","pin":"4711","home":{"street":"MARKER"},'
	login+='"cards":[{"number":"MARKER","bank":"plain"}]}'
	tap_begin vault
	[ "$(cell call vault echo "$login" | jq_in_order -c .)" = "$login" ]
	printf '%s\n' "$login" "$login" | cell call vault echo_all >/dev/null
	cell call --one-way vault echo "$login"
	printf '{"user": "big", "password": "%s"}' "$(printf 'MARKER%.0s' {1..20000})" >large
	cell call vault echo @large >/dev/null
	cell call vault create_account '{"id": 1, "iban": "MARKER"}' >/dev/null
	cell call vault create_session '{"id": "MARKER-1", "token": "MARKER"}' >/dev/null
	run ! cell call vault create_session '{"id": "MARKER-2", "token": "MARKER"}'
	[[ $output == *'session with id (secret): another session has token (secret)' ]]
	run ! cell call vault get_session '{"id": "MARKER-3"}'
	[[ $output == *'no session with id (secret)' ]]
	run ! cell call vault create_session '{"id": "4", "token": "MARKER"}'
	run ! cell call vault create_session '{"id": "5", "token": "MARKER-short"}'
	[[ $output == *'token is (secret)' ]]
	run ! cell call vault echo '{"pin": "MARKER"}'
	[[ $output == *'pin: the secret value is not valid'* ]]
	run ! cell call vault sign_up '{"seats": 1, "mail": "MARKER", "code": {"word": "MARKER"}}'
	[[ $output == *'mail: the secret value is no e-mail address'* && $output != *MARKER* ]]
	run ! cell call vault sign_up '{"seats": 1, "mail": "a@b.c", "code": {"word": "MARKER"}}'
	[[ $output == *'code: the secret value is not valid'* && $output != *MARKER* ]]
	tap_end vault 'code: the secret'
	[ "$(grep -ac MARKER bodies spied)" = $'bodies:0\nspied:0' ]
	[ "$(grep -ao plain bodies | wc -l)" -ge 7 ]
	run ! grep -aqP '\x18\xe7\x24' bodies
	[ "$(jq_in_order -c 'select(.kind == "item") | .item' spied | grep -m1 ada)" = \
		'{"user":"ada","password":"(secret)","home":"(secret)","cards":[{"number":"(secret)","bank":"plain"}]}' ]

	tap_begin celldb
	cell call vault create_account '{"id": 2, "iban": "MARKER"}' >/dev/null
	cell call vault create_note '{"id": 1, "text": "plain"}' >/dev/null
	cell call vault list_account | grep -q MARKER
	cell call vault get_session '{"id": "MARKER-1"}' | grep -q MARKER
	cell call vault get_note '{"id": 1}' >/dev/null
	tap_end celldb 'Get.*note'
	[ "$(grep -ac MARKER bodies)" = 0 ]
	[ "$(grep -ao plain bodies | wc -l)" -ge 2 ]
	cell logs >logged
	run ! grep MARKER logged
}

@test "a provider marks a service, a method, a message and a field" {
	protoc --cell_out=. -I "$BATS_TEST_DIRNAME/marks" slow.proto
	cc $flags -c slow.cell.c
	cc $flags -I. -o ../slow "$BATS_TEST_DIRNAME/marks/provider.c" slow.cell.o $libs
	printf '[cell]\nname = slow\nexec = slow\n[macros]\nnamespace = slow\n' >../slow.cell
	cell -q run ../slow.cell
	cat >line.h <<-'C'
		#include <cell/cell.h>
		#include "slow.cell.h"
		struct [[cell::message(name = "Row"), slow::limit(2)]] line { [[slow::limit(3)]] int32_t n; };
	C
	echo '#include "line.h"' >other.c
	cat >app.c <<-'C'
		#include "line.h"
		[[cell::service("app")]];
		[[slow::limit(1)]];
		[[cell::handler(name = "take_line", idempotent = true), slow::limit(4)]]
		static int take(struct cell_call *, const struct line *) { return 0; }
		[[cell::handler]]
		static int plain(struct cell_call *) { return 0; }
	C
	serve app other.c slow.cell.o
	[ "$(cell describe app | sed '/^$/,$d')" = "$(cat <<-'TXT'
		service App { // cell.app.v1.App
		  option (50001) = ?;
		  rpc plain(Empty) returns (Empty);
		  rpc take_line(Row) returns (Empty) {
		    option (slow.method) = { calls: 4 };
		  } // idempotent
		}
	TXT
	)" ]
	[ "$(cell describe app row --json | jq -c '.messages[0] | [.marks, .fields[0].marks]')" = \
		'[{"slow.message":{"calls":"2"}},{"slow.field":{"calls":"3"}}]' ]
	cell generate app --language java --output java
	cell generate app --language python --output app.py
	PYTHONPATH=$CELL_TOP/clients/python/src /usr/bin/python3 -Bc 'import app; app.AppClient().take_line(n=1)'

	printf '[[cell::handler(service = "more")]]\nstatic int more(struct cell_call *) { return 0; }\n' >>other.c
	cell -q retire app
	run ! serve app other.c slow.cell.o
	[[ $output == *'at file scope may mean any of 2 services; put cell::service("'* ]]
	sed -i '/^..slow::limit(1)/d; s/cell::service("app")/&, slow::limit(1)/' app.c
	serve app other.c slow.cell.o
	[ "$(cell describe app --json | jq -c '[.services[] | has("marks")] | sort')" = '[false,true]' ]
}

@test "a mark in a place that no schema has is refused" {
	refused() {
		printf '#include <cell/cell.h>\n%s\n' "$1" >x.c
		run -1 cellc $flags --start -c x.c
		[[ $output == *"$2"* ]]
	}
	refused 'struct s { [[cell::secret]] int32_t n; };' "'s' needs the attribute cell::message"
	refused 'struct [[cell::message]] s { [[cell::secret]] bool has_n; int32_t n; };' \
		"put it before 'n', not before 'has_n'"
	refused 'struct [[cell::message]] s { [[cell::secret]] int32_t n; };
		[[coord::mutex("job-{n}")]] int f(struct cell_call *call, const struct s *in) { return 0; }' \
		"'n' is secret, so it cannot be part of a name"
}

@test "a Python cell reports the options of its .proto file, and cell-host blanks its secrets" {
	cp -r "$BATS_TEST_DIRNAME/marks/server.py" "$CELL_TOP/clients/python/src/cell" .
	cell generate "$BATS_TEST_DIRNAME/marks/marked.proto" --language python --output marked.py
	printf '%s\n' '[cell]' 'name = marked' 'language = python' 'exec = /usr/bin/python3 -B server.py' \
		'[sandbox]' 'files = server.py marked.py cell' >marked.cell
	chmod -R a+rX .
	cell -q run marked.cell
	[ "$(cell describe marked | sed '/^$/d')" = "$(cat <<-'TXT'
		service Marked { // cell.marked.v1.Marked
		  option (cell.http.service_routes) = { public: true };
		  rpc echo(Login) returns (Login) {
		    option (google.api.http) = { post: "/login" body: "*" };
		  }
		}
		message Login {
		  option (cell.marked.v1.limit) = { calls: 5 level: HIGH };
		  string user = 1 [(cell.validate.rules) = { min_length: 1 one_of: ["ada", "bob"] }];
		  string password = 2 [(cell.secret) = true];
		  string note = 3;
		}
	TXT
	)" ]
	tap_begin marked
	# http may fetch the schema meanwhile, so the note is a word that the schema lacks.
	cell call marked echo '{"user": "ada", "note": "zora", "password": "MARKER"}' | grep -q MARKER
	tap_end marked zora
	[ "$(grep -ao 'zora\|MARKER' bodies | xargs)" = 'zora zora' ]
}

@test "a lock from before marks holds, and gains them in a build that may write it" {
	cp -r "$CELL_TOP/tests/formats/lock-1-marks/." .
	cellc $flags --frozen -c shop.c
	cellc $flags --start --locked -c shop.c
	run ! grep -r CELL_LINK_MARK .cell/exp
	cellc $flags -c shop.c
	grep -rq CELL_LINK_MARK .cell/state/exp/db
	grep -rq CELL_LINK_MARK .cell/state/exp/validate
	grep -rq 'the secret value' .cell/state/exp/validate
	rm -r .cell/state
	cellc $flags --locked -c shop.c
	sed -i 's/validate::email/validate::length(1)/' shop.c
	run -1 cellc $flags --locked -c shop.c
}

@test "a lock that checks absent bytes holds, until a build may write it" {
	cp -r "$CELL_TOP/tests/formats/lock-2-bytes/." .
	cellc $flags --start --locked -c seal.c
	run -1 grep -r 'it->has_seal' .cell
	cellc $flags -c seal.c
	grep -rq 'it->has_seal' .cell
}

@test "the rows of a replicated table do not show in a spy of consensus" {
	consensus_start_alone
	cat >app.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("app")]];
		struct [[cell::message, db::table(replicate = "raft"), db::crud]] badge {
			[[db::key]] uint64_t id;
			[[cell::secret]] const char *token;
		};
	C
	serve app
	tap_begin consensus
	cell call app create_badge '{"id": 1, "token": "MARKER"}'
	cell consensus put last plain
	tap_end consensus "$(printf plain | base64)"
	grep -q /Append tapped
	[ "$(grep -ao 'plain\|MARKER' bodies | sort -u)" = plain ]
}
