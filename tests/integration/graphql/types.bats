#!/usr/bin/env bats
# Unions, interfaces, IDs, required inputs and plain results. tests/real/graphql_types.bats has
# the judgement of graphql-js and Relay.
# shellcheck disable=SC2154,SC2016 # the helpers set $dir and $sources; GraphQL has variables

load story

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	http_app fleet "$sources/fleet.c"
}
teardown_file() { has_sanitizer || node_stop; }
setup() { skip_if_sanitized; }

# with DOCUMENT VARIABLES
with() { http_get /graphql --json "$(jq -cn --arg query "$1" --argjson variables "$2" '{$query, $variables}')"; }
is_invalid() { ask "$2" | jq -e --arg words "$1" '(has("data") | not) and (.errors[0].message | contains($words))'; }

@test "the schema has the marked types" {
	run -0 cell graphql schema
	for line in 'union Hit = Ship | Pilot' $'interface Node {\n  id: ID!\n  partner: Node\n}' 'type Ship implements Node {' \
		'node(id: ID!): Node' 'twice(n: Int!): Int' 'assign(input: ChangeInput!): String' \
		$'input ChangeInput {\n  pilot: ID!\n  ship: String\n}'; do
		[[ $output == *"$line"* ]]
	done
	ask '{ a: __type(name: "Hit") { kind possibleTypes { name } } b: __type(name: "Ship") { interfaces { name } } }' |
		jq -e '.data == {a: {kind: "UNION", possibleTypes: [{name: "Ship"}, {name: "Pilot"}]}, b: {interfaces: [{name: "Node"}]}}'
}

@test "each value gets the fragments and resolvers of its type" {
	ask '{ search(n: 3) { __typename ... on Node { id } ... on Ship { letters } ...P } } fragment P on Pilot { age }' |
		jq -e '. == {data: {search: [{__typename: "Ship", id: "7", letters: 6},
			{__typename: "Pilot", id: "p1", age: 32}, {__typename: "Ship", id: "", letters: 1}]}}'
	[ "$(ask '{ node(id: "p1") { ... on Ship { name } } }')" = '{"data":{"node":{}}}' ]
}

@test "none is null, and an error where null is not allowed" {
	[ "$(ask '{ node(id: "nobody") { id } }')" = '{"data":{"node":null}}' ]
	ask '{ search(n: 4) { __typename } }' | jq -e '.data.search == null and .errors[0].path == ["search", 3]'
}

@test "fields of one key need one shape, and one name if they can meet" {
	ask '{ node(id: "7") { ... on Ship { x: id } ... on Pilot { x: id } } }' | jq -e '.data.node.x == "7"'
	ask '{ node(id: "7") { ... on Ship { x: dock } ... on Pilot { x: id } } }' | jq -e '.data.node.x == "94"'
	is_invalid 'both the types' '{ node(id: "7") { ... on Ship { x: name } ... on Pilot { x: age } } }'
	is_invalid 'stands for both' '{ node(id: "7") { x: id ... on Ship { x: dock } ... on Pilot { x: id } } }'
	is_invalid 'has no field "id"' '{ search(n: 1) { id } }'
	is_invalid 'cannot apply' '{ node(id: "7") { ... on Query { __typename } } }'
}

@test "an ID is a string, and may come as an integer" {
	ask '{ node(id: 7) { id } }' | jq -e '.data.node.id == "7"'
	for id in 7 '"7"'; do
		with 'query($id: ID!) { node(id: $id) { id } }' "{\"id\": $id}" | jq -e '.data.node.id == "7"'
	done
	ask 'mutation { deleteShip(id: 123456789012345678901234) { deletedId } }' |
		jq -e '.data.deleteShip.deletedId == "123456789012345678901234"'
	with 'query($id: ID!) { node(id: $id) { id } }' '{"id": 7.5}' | jq -e 'has("data") | not'
	for id in han 1e3 1.0 007 -0 +1 ' 1' ''; do
		[ "$(ask "mutation { assign(input: {pilot: \"$id\"}) }" | codes)" = INVALID_ARGUMENT ]
	done
	ask 'mutation { a: assign(input: {pilot: "0"}) b: assign(input: {pilot: "1000"}) }' |
		jq -e '.data == {a: "keep 0", b: "keep 1000"}'
}

@test "a required input cannot be absent or null" {
	is_invalid '"n"' '{ twice }'
	is_invalid null '{ twice(n: null) }'
	is_invalid '"pilot"' 'mutation { assign(input: {ship: "x"}) }'
	with 'mutation($c: ChangeInput!) { assign(input: $c) }' '{"c": {}}' | jq -e 'has("data") | not'
	[ "$(with 'query($n: Int = 1) { twice(n: $n) }' '{"n": null}' | codes)" = INVALID_ARGUMENT ]
}

@test "a plain result may be zero" {
	[ "$(ask '{ a: twice(n: 4) b: twice(n: 0) }')" = '{"data":{"a":8,"b":0}}' ]
}

@test "a resolver tells null from absent in an input object" {
	ask 'mutation { a: assign(input: {pilot: 1, ship: null}) b: assign(input: {pilot: "2"})
		c: assign(input: {pilot: 3, ship: ""}) }' | jq -e '.data == {a: "clear 1", b: "keep 2", c: "set 3"}'
	ask 'mutation { a: sketch(input: null) b: sketch }' | jq -e '.data == {a: "1 1", b: "0 0"}'
}

@test "a small document with too many combinations of types is refused" {
	partners() {
		local selection=id
		for _ in $(seq "$1"); do selection="partner { $selection }"; done
		ask "{ node(id: 7) { $selection } }"
	}
	partners 3 | jq -e '.data.node.partner.partner.partner.id == "p1"'
	partners 18 | jq -e '.errors[0].message | contains("all possible types")'
}
