#!/usr/bin/env bats
# One schema from several cells.
# shellcheck disable=SC2034,SC2154 # the helpers share $dir, $sources and $url

load story

setup_file() { shop_start; }
teardown_file() { has_sanitizer || node_stop; }

setup() {
	skip_if_sanitized
	cd "$dir" || return
}

@test "another cell adds a field, and health says when its type is gone" {
	http_app stars "$sources/stars.c" -DFIELD
	ask '{ users(first: 3) { rating { stars } } }' | jq -e '[.data.users[].rating.stars] == [1, 2, 3]'
	cell -q http remove shop
	run ! cell health http
	[[ $output == *"the field 'rating' of the cell stars"* ]]
	cell -q http add shop
	cell health http
	cell -q retire stars
	cell -q forget stars
	run -0 cell graphql schema
	[[ $output != *Rating* ]]
}

@test "a second type of one name is refused, and the schema stays" {
	before=$(cell graphql schema)
	http_build rival "$sources/stars.c" -DRIVAL
	run ! cell run ./rival
	[[ $output == *User* && $output == *shop* ]]
	[ "$(cell graphql schema)" = "$before" ]
	cell -q forget rival
}

@test "an application keeps its own /graphql" {
	cell -q http remove shop
	[ "$(http_code /graphql)" = 404 ]
	run ! cell graphql schema
	http_app own "$sources/stars.c" -DROUTE
	run ! cell http add shop
	[[ $output == *'the cell own has the route POST /graphql'* ]]
	[ "$(http_code /graphql -X POST)" = 204 ]

	# It may change to resolvers. It cannot change back once other cells need the path.
	http_app own "$sources/stars.c" -DNEW
	until_so 30 prints '{"data":{"newer":{"stars":2}}}' ask '{ newer { stars } }'
	cell -q http add shop
	http_build own "$sources/stars.c" -DROUTE
	run ! cell run ./own
	[[ $output == *'the cell own has the route POST /graphql'* ]]
	cell -q retire own
	cell -q forget own
}

@test "rpc on the service of a field is refused, and so is a raw body" {
	run ! http_build open "$sources/stars.c" -DFIELD -DRPC
	[[ $output == *'move http::rpc from the service'* ]]
	http_build raw "$sources/stars.c" -DRAW
	run ! cell run ./raw
	[[ $output == *'no raw body'* ]]
	cell -q forget raw
}

# A release without GraphQL stores the marks, and does not check them.
@test "a stored schema with a fault stops only GraphQL" {
	cell http routes >/dev/null
	LC_ALL=C sed -i s/Debt/Name/ "$(find "$CELL_STATEDIR" -path '*/http/routes')"
	# `cell restart` refuses a new instance that has found the fault already.
	node_kill http
	url=$(until_so 10 cell http address)
	[ "$(http_code /graphql)" = 503 ]
	[ "$(http_code /auth/login -d username=a -d password=b)" = 401 ]
	run ! cell health http
	[[ $output == *'/graphql is not served'*'User.name twice'* ]]
	cell -q http remove shop
	cell -q http add shop
	cell health http
}

@test "a user's cell named graphql keeps its name, and may have resolvers" {
	http_build graphql "$sources/stars.c" -DOLD
	cell -q retire graphql
	cell -q run ./graphql
	cell call graphql older | jq -e '.stars == 1'
	ask '{ older { stars } }' | jq -e '.data.older.stars == 1'
	cell -q retire graphql
	cell -q forget graphql
}

@test "a guard at file scope counts" {
	http_app closed "$sources/stars.c" -DGUARDED
	[ "$(ask '{ closed { stars } }' | codes)" = UNAUTHENTICATED ]
	cell -q retire closed
	cell -q forget closed
}

@test "a Python cell has resolvers, and the door checks its marks" {
	cell -q new --language python snake
	cd snake
	# The system's protobuf, so that pip fetches nothing.
	sed -i 's,^exec = .*,exec = /usr/bin/python3 main.py,; s,\.venv ,cell ,' snake.cell
	sed -i '/^package/a import "graphql_marks.proto";
		s|^\( *rpc Echo(.*)\) *[{;].*|// Hisses.\n\1 { option (cell.graphql.query) = { public: true }; }|' snake.proto
	make snake_cell.py
	cp -R build/runtime/src/cell .
	cell -q run .
	ask '{ echo(text: "café") { text } user(id: 1) { name } }' | grep -q 'café.*Ada'
	cell graphql schema | grep -q Hisses

	cp snake.proto good
	sed -i '/^package/a import "http_marks.proto";
		/^service/a option (cell.http.service_rpc) = { public: true };
		s/graphql.query) = {/graphql.field) = { of: "user",/' snake.proto
	make snake_cell.py
	run ! cell run .
	[[ $output == *"Echo: no client may supply a field's parent"* ]]
	# A door from before GraphQL would not refuse it, so the cell needs no door for that.
	cell -q disable http
	run ! cell run .
	cell -q enable http
	[[ $output == *"Echo: no client may supply a field's parent"* ]]
	mv good snake.proto

	sed -i 's/graphql.query/graphql.subscription/' snake.proto
	make snake_cell.py
	run ! cell run .
	[[ $output == *'Echo: a subscription must stream its replies'* ]]

	sed -i 's/public: true//' snake.proto
	make snake_cell.py
	run ! cell run .
	[[ $output == *'Echo: a resolver needs '?'public: true'* ]]
}
