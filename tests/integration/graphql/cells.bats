#!/usr/bin/env bats
# One schema from several cells.
# shellcheck disable=SC2154 # the helpers set $dir and $sources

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
	cell -q retire own
	cell -q forget own
	cell -q http add shop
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

	sed -i 's/graphql.query/graphql.subscription/' snake.proto
	make snake_cell.py
	run ! cell run .
	[[ $output == *'Echo: a subscription must stream its replies'* ]]

	sed -i 's/public: true//' snake.proto
	make snake_cell.py
	run ! cell run .
	[[ $output == *'Echo: a resolver needs '?'public: true'* ]]
}
