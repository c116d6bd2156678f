#!/usr/bin/env bats
# The OpenAPI document, and the client for a page. tests/real/web.bats has their outside judges.
# shellcheck disable=SC2016 # "$ref" is JSON

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	mkdir -p "$dir/shop/web"
	MANIFEST='[sandbox]\nfiles = web' http_app shop "$BATS_TEST_DIRNAME/openapi/shop.c"
	cell http openapi shop >"$dir/shop.json"
}
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown_file() { has_sanitizer || node_stop; }

# has FILTER JSON: what the document has there
has() {
	local got
	got=$(jq -c "$1" "$dir/shop.json")
	[ "$got" = "$2" ] || { echo "got: $got"; false; }
}

@test "a request has the comments and rules, and a reply has no rules" {
	has '.tags' '[{"name":"Conduit"},{"description":"Takes orders.","name":"Shop"}]'
	has '.paths["/orders"].post | [.operationId, .description, .requestBody.content["application/json"].schema["$ref"]]' \
		'["Shop_Place_POST_orders","Places an order.","#/components/schemas/OrderInput2"]'
	has '.components.schemas.LineInput2 | [.properties.item, .properties.count, .required]' \
		'[{"maxLength":20,"minLength":1,"type":"string"},{"format":"uint32","maximum":99,"minimum":1,"type":"integer"},["item","count"]]'
	has '.components.schemas.OrderInput2.properties | [.email, .delivery.enum, .lines.maxItems, .id.type]' \
		'[{"description":"Gets the receipt.","format":"email","type":"string"},["","post","van"],5,["integer","string"]]'
	has '.components.schemas.Order2 | [.description, .properties.email, .properties.id.type, .required]' \
		'["What a customer has bought.",{"description":"Gets the receipt.","type":"string"},"string",null]'
}

@test "each member is where the route takes it" {
	has '.paths["/orders"].get | [[.parameters[] | "\(.in) \(.name)"], .security]' \
		'[["query text","query tags","query page.size","header x-shop"],[{"authorization":[]},{}]]'
	has '.paths["/orders/{id}"] | map_values([.parameters[].name, (.requestBody.content["application/json"].schema.properties // {} | has("id"))])' \
		'{"delete":["id",false],"put":["id",false]}'
	has '.paths["/orders/{id}/lines"].patch.requestBody.content[].schema.type' '"array"'
	has '.paths["/files"].post.requestBody.content["multipart/form-data"].schema.properties' \
		'{"file":{"format":"binary","type":"string"},"title":{"type":"string"}}'
	has '.paths["/raw"].put | [.requestBody.content, .responses["200"].content] | map(keys[])' \
		'["application/octet-stream","application/octet-stream"]'
	has '.paths["/events"].get | [(.responses["200"].content | keys[]), .["x-cell-receives"]]' \
		'["text/event-stream",{"$ref":"#/components/schemas/Note"}]'
	has '.paths["/talk"].get | [(.responses | keys[0]), .["x-cell-sends"]]' \
		'["101",{"$ref":"#/components/schemas/NoteInput"}]'
}

@test "a style changes names, required members, statuses and error bodies" {
	has '.components.schemas.Order | [.required, .properties.id.type, .properties.note, .properties.placed_at]' \
		'[["id","email","delivery","lines","note","placed_at","logo"],"integer",{"anyOf":[{"type":"string"},{"type":"null"}]},{"format":"date-time","type":"string"}]'
	has '.paths["/api/orders"].post.requestBody.content["application/json"].schema.required' \
		'["order"]'
	has '[.paths["/api/orders", "/orders"].post.responses | keys | join(" ")]' \
		'["200 400 401 403 404 405 408 409 413 415 422 429 431 499 500 501 503 504","201 400 401 403 404 405 408 409 413 415 429 431 499 500 501 503 504"]'
	has '.components.responses["422-Error"] | [.description, .content[].schema.properties.errors]' \
		'["INVALID_ARGUMENT.",{"additionalProperties":{"items":{"type":"string"},"type":"array"},"type":"object"}]'
	has '.paths["/orders"].get.responses | [has("304"), .["200"].headers["cache-control"].description]' \
		'[true,"private, max-age=300"]'
	has '.paths["/visit"].post.responses | [.default, .["404"]] | map(.content | keys)' \
		'[["application/json"],["application/json","application/problem+json"]]'
}

@test "a cell without routes has no document, and no client" {
	run -3 cell http openapi nobody
	[[ $output == *'nobody has no route to describe'* ]]
	run -3 cell generate greeter -l typescript --browser -o greeter.ts
	[[ $output == *'the schema has no route to describe'* ]]
	[ ! -e greeter.ts ]
	run -2 cell generate shop -l python --browser -o shop.py
	[[ $output == *'--browser needs --language typescript'* ]]
}

@test "a client for a page comes from a cell or a .proto file, and imports nothing" {
	cell generate shop -l typescript --browser -o shop.ts
	cell generate shop -l typescript --browser -o shop.ts --check
	run -1 grep -w import shop.ts
	grep -F 'cancel: (parameters: {' shop.ts
	grep -F 'http.socket<NoteInput, Note>({' shop.ts

	cp "$BATS_TEST_DIRNAME/openapi/library.proto" .
	cell generate library.proto -l typescript --browser -o library.ts
	grep -F '"/v1/shelves/" + http.segment(parameters.book_name) + "/books/" + http.segment(parameters.book_name2),' library.ts
	grep -F 'export type Options_ = {' library.ts
	grep -F 'PostV1BooksBookNameChange: (' library.ts
	run -1 cell generate library.proto -l typescript --browser -o shop.ts --check
	sed s/cell.library/cell.twin/ library.proto >twin.proto
	run -7 cell generate library.proto twin.proto -l typescript --browser -o both.ts
	[[ $output == *'two sources have the same route'* ]]
	[ "$(cell http routes library --json | jq '.routes | length')" = 0 ]
}
