#!/usr/bin/env bats
# Tagged unions in messages: see cell-oneof(7). engines/columns.bats has those in tables.
# shellcheck disable=SC2154,SC2086,SC2016 # the helpers set $dir and $flags, a list of words

load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/until"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	consensus_start_alone
	compile_by_make
	cd "$dir" || return
	cell -q new --app till
	cd till || return
	cp "$BATS_TEST_DIRNAME/oneof/till.c" .
	echo 'int main(void) { return 0; }' >client.c
	cell -q build --fix -- -s
	url=$(cell http address)
	export url
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	compile_setup
	project_enter "$dir/test$BATS_TEST_NUMBER" "shop$BATS_TEST_NUMBER"
}

says() { [[ $("${@:2}") == *"$1"* ]]; }

# compile TEXT...: as the file it.c
compile() {
	printf '%s\n' '#include <cell/cell.h>' "$@" >it.c
	cellc --start $flags -c it.c
}

# union ENUMERATORS ALTERNATIVES [ATTRIBUTES]: print the message pay
union() { echo "struct [[cell::message, cell::oneof ${3:+, $3}]] pay { enum { $1 } kind; union { $2 }; };"; }

# refused WORDS TEXT...
refused() {
	run -1 compile "${@:2}"
	[[ $output == *"$1"* ]]
}

@test "the schema has a oneof, and each alternative comes back, also if it is zero" {
	run -0 cell describe till
	[[ $output == *'oneof kind {'*'Card card = 1;'*'string iban = 2 [(cell.secret) = true];'* ]]
	for pay in '{}' '{"card":{}}' '{"card":{"bank":"b"}}' '{"iban":""}' '{"points":0}' \
		'{"points":-7}' '{"code":"ABCD"}' '{"coin":"COIN_PENNY"}' '{"sum":"0.50"}' \
		'{"due":"1970-01-01T00:00:00Z"}'; do
		order="{\"pay\":$pay,\"tips\":[{\"iban\":\"a\"},$pay]}"
		[ "$(cell call till echo "$order" | jq -c '{pay, tips}')" = "$order" ]
	done
	http_get /echo --json '{"pay": {"points": 0}}' | jq -e '.pay == {points: 0}'
	[ "$(http_code /echo --json '{"pay": {"points": 0, "iban": "a"}}')" = 400 ]
	says 'Only one member of `kind` is set.' cell http openapi
}

@test "only the chosen alternative is checked" {
	cell call till buy '{"id": 1, "pay": {"code": "ZZZZ"}}'
	run -2 cell call till buy '{"id": 1, "pay": {"points": 101}}'
	[[ $output == *pay.points* ]]
	run -2 cell call till buy '{"id": 1, "pay": {"points": 1}, "tips": [{"card": {}}]}'
	[[ $output == *'tips[0].card.bank'* ]]
	run -2 cell call till buy '{"id": 1}'
	[[ $output == *pay.kind* ]]
}

@test "the audit, a topic and a job hold the chosen alternative, and hide secret and personal ones" {
	order='{"id": 2, "pay": {"points": 42}, "tips": [{"iban": "MARKER"}, {"phone": "MARKER-2"}]}'
	cell call till buy "$order"
	until_so 60 says 'tips[1].phone' cell audit list --json
	run -0 cell audit list --json
	[[ $output == *pay.points* && $output != *pay.iban* && $output != *MARKER* ]]
	until_so 60 says MARKER-2 cell stream tail orders --show-secrets
	run -0 cell stream tail orders
	[[ $output == *points*42* && $output != *MARKER* ]]
	run -0 cell jobs run till/settle --id one --wait "$order"
	[[ $output == *points*42* && $output != *MARKER* ]]
	run -1 grep -raq MARKER-2 "$dir" --exclude-dir=till --exclude='*.out' -D skip
}

@test "a cache tells alternatives of equal value apart" {
	[ "$(for size in grams litres grams; do
		cell call till number "{\"$size\": 0}"
	done | jq -cs 'map(.n)')" = '[1,2,1]' ]
}

@test "a tag out of range is not sent" {
	[ "$(cell call till tagged '{"n": 2}' | jq -c .)" = '{"litres":0}' ]
	for tag in 3 -1; do
		run ! cell call till tagged "{\"n\": $tag}"
		[[ $output == *'a union whose tag names no alternative'* ]]
	done
}

@test "the last alternative wins, and an unknown one does not pass for none" {
	cp "$BATS_TEST_DIRNAME/oneof/wire.c" .
	cellc $flags -o wire wire.c $libs
	./wire
}

@test "alternatives keep their numbers, and a change that others would misread is refused" {
	compile "$(union 'NONE, A, B' 'int32_t a; const char *b;')"
	compile "$(union 'NONE, C, B, A' 'bool c; const char *b; int32_t a;')"
	grep -q 'field a.* 1$' .cell/cell.schema.lock
	grep -q 'field c.* 3$' .cell/cell.schema.lock
	refused 'is it a rename?' "$(union 'NONE, C, B, D' 'bool c; const char *b; int32_t d;')"
	compile "$(union 'NONE, C, D' 'bool c; [[cell::renamed(from = "a")]] int32_t d;' 'cell::dropped("b")')"
	grep -q 'field d.* 1$' .cell/cell.schema.lock
	refused 'would misread' "$(union 'NONE, C, D' 'bool c; double d;')"
	refused 'would misread' 'struct [[cell::message]] pay { bool c; int32_t d; };'
	compile "$(union 'NONE, C, D' 'bool c; [[cell::field(4)]] double d;')"
}

@test "in a column of the wire format, an older program does not lose an unknown alternative" {
	# program NAME ENUMERATORS ALTERNATIVES: it gives row 1 the tag in its argument, or rewrites it
	program() {
		cat >it.c <<-E
			#include <cell/cell.h>
			#include <stdio.h>
			#include <stdlib.h>
			$(union "$2" "$3")
			struct [[cell::message]] sale { struct pay pay; };
			struct [[db::table(replicate = true)]] row { [[db::key]] int64_t id; struct sale sale; };
			int main(int argc, char **argv)
			{
				struct cell_call *call = cell_open("shop$BATS_TEST_NUMBER");
				struct row row = { .id = 1, .sale.pay.kind = argc > 1 ? atoi(argv[1]) : 0 };
				int err = (argc > 1 ? 0 : row_get(call, 1, &row)) ?: row_put(call, &row);
				printf("%d %s", (int)row.sale.pay.kind, err ? cell_error(call)->text : "ok");
			}
		E
		cellc --start $flags -o "$1" it.c $libs
	}
	program old 'NONE, A' 'int32_t a;'
	program new 'NONE, A, B' 'int32_t a; bool b;'
	[ "$(./new 1), $(./old), $(./new 2)" = '1 ok, 1 ok, 2 ok' ]
	[[ $(./old) == "-1 "*"a union's tag is out of range"* ]]
	[ "$(./new)" = '2 ok' ]
}

@test "a wrong form is refused" {
	refused 'then a union without a name' 'struct [[cell::oneof]] pay { int32_t a; };'
	refused 'then a union without a name' \
		'struct [[cell::oneof, cell::message]] pay { int kind; union { int a; }; };'
	refused 'into a struct with cell::oneof' \
		'struct [[cell::message]] pay { enum k { NONE } kind; union { int a; }; };'
	refused 'needs 3 enumerators' "$(union 'A, B' 'int a; int b;')"
	refused "PAY_B stands for 'a'" "$(union 'NONE, PAY_B, PAY_A' 'int a; int b;')"
	refused 'A must be 1' "$(union 'NONE, A = 4' 'int a;')"
	refused 'must be one value' "$(union 'NONE, A' 'size_t n_a; const uint8_t *a;')"
	refused 'cannot be a pointer' 'struct [[cell::message]] card { int n; };' \
		"$(union 'NONE, A' 'const struct card *a;')"
	refused 'belongs on an alternative' \
		'struct [[cell::message, cell::oneof]] pay { [[cell::secret]] enum { NONE, A } kind; union { int a; }; };'
}

@test "what cannot take a union refuses it" {
	pay=$(union 'NONE, A' 'const char *a;')
	handler='static int f(struct cell_call *, const struct pay *) { return 0; }'
	row='struct [[db::table]] row { [[db::key]] int64_t id;'
	refused 'is a tagged union' "$(union 'NONE, A' 'int a;' db::table)"
	refused 'is a tagged union' "$(union 'NONE, A' '[[http::header("A")]] const char *a;')"
	refused "'a'" '[[cell::service("shop")]];' "$pay" "[[cell::handler, audit::log(\"x\", subject = \"s:{a}\")]] $handler"
	refused "'a'" '[[cell::service("shop")]];' "$pay" "[[cell::handler, auth::owner(a)]] $handler"
	refused 'cannot be in an index' "$pay" "$row [[db::index]] struct pay pay; };"
	refused 'has a tagged union' "$pay" "${row/table/table, search::index} [[search::text]] struct pay pay; };"
	refused 'a gossip table cannot hold' "$pay" "${row/table/table(replicate = true)} struct pay pay; };"
	refused 'only whole columns are sealed' "$(union 'NONE, A' '[[security::pii]] const char *a;')" \
		"$row struct pay pay; };"
}
