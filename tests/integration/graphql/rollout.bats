#!/usr/bin/env bats
# The resolvers of deployed cells, through the door of another node.
# shellcheck disable=SC2034,SC2154 # the helpers share $dir, $home, $name and $url

load story
load "$CELL_TOP/tests/lib/mesh"

setup() {
	skip_if_sanitized
	mesh_start 2 "deployers = node1-$$"
	dir=${home[1]}
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state
	cell -q deploy consensus --instances 1
	url=$(cell http address)
}
teardown() { mesh_stop; }

# deploy CELL FLAGS LINES [OPTION...]: stars.c with these flags, and these lines of [deploy]
deploy() {
	# shellcheck disable=SC2086 # a list of words
	MANIFEST="[serves]\nremote = */*\n[deploy]\nwait = 100ms\n$3" http_build "$1" "$sources/stars.c" $2
	cell deploy "$dir/$1" --node "${name[2]}" "${@:4}"
}
stars() { ask "$@" | jq -c '[.data[]?.stars]'; }

@test "both versions answer during a rollout" {
	deploy stars '-DOLD -DECHO' '' --instances 2
	deploy stars '-DNEW -DECHO' '' --force --strategy canary --steps 50%,100% --wait 10m --detach
	until_so 60 prints '[1,2]' stars '{ a: older { stars } b: newer { stars } }'
	for _ in {1..20}; do
		[ "$(stars '{ a: older { stars } b: newer { stars } }')" = '[1,2]' ]
		[ "$(stars '{ echo(stars: 5) { stars } }')" = '[5]' ]
	done
	cell -q rollout undo stars
	until_so 60 eval '! cell graphql schema | grep -q newer'
	[ "$(stars '{ older { stars } }')" = '[1]' ]
}

@test "an interface has the types of both versions, and a version gets what it requires" {
	deploy stars -DBODIES=1 '' --instances 2
	deploy stars -DBODIES=2 '' --force --strategy canary --steps 50%,100% --wait 10m --detach
	types() { for _ in {1..8}; do ask '{ body(n: 0) { __typename stars } }'; done | jq -sc 'map(.data.body) | unique'; }
	until_so 60 prints '[{"__typename":"Comet","stars":2},{"__typename":"Moon","stars":1}]' types
	for _ in {1..10}; do
		[ "$(stars '{ body { stars } }')" = '[2]' ]
	done
	cell -q rollout undo stars
	until_so 60 eval '! cell graphql schema | grep -q Comet'
}

@test "the first resolver of a cell runs on all new instances, and on no old one" {
	deploy stars -DNONE '' --instances 4
	deploy stars -DCOUNT='"count"' '' --force --strategy canary --steps 50%,100% --wait 10m --detach
	# Each instance counts its own calls.
	alternate() { for _ in 1 2 3; do stars '{ count { stars } }'; done | jq -es 'add | all and .[2] == .[0] + 1'; }
	until_so 60 alternate
	for _ in {1..20}; do
		ask '{ count { stars } }' | jq -e .data.count.stars
	done
}

@test "the plan of an application names fields, and not their handlers" {
	for it in one two; do
		MANIFEST='[deploy]\nwait = 10ms' http_build "$it" "$sources/stars.c" -DCOUNT="\"$it\""
	done
	mkdir "$dir/app"
	cd "$dir/app"
	cp ../one/one{,.cell} ../two/two{,.cell} .
	printf '[app]\ncells = one two\n' >both.app
	run -0 cell deploy --plan
	[[ $output == *'GRAPHQL Query.one'* && $output == *'GRAPHQL Query.two'* ]]
	cp one two
	run ! cell deploy --plan
	[[ $output == *'needs the route GRAPHQL Query.one'* ]]
}

@test "each host has its own schema, and a deployment cannot take a field" {
	deploy first -DOLD 'host = first.test'
	deploy second -DNEW 'host = second.test'
	until_so 30 prints '[2]' stars '{ newer { stars } }' -H 'Host: second.test'
	[ "$(stars '{ older { stars } }' -H 'Host: first.test')" = '[1]' ]
	[ "$(stars '{ older { stars } }' -H 'Host: second.test')" = '[]' ]
	[ "$(http_code /graphql)" = 404 ]
	cell graphql schema first.test | grep -q older
	run ! cell graphql schema
	[[ $output == *'name one: cell graphql schema '*.test ]]
	run ! deploy third -DOLD 'host = first.test'
	[[ $output == *older* && $output == *first* ]]
}

@test "a deployed cell named graphql answers through the doors of both nodes" {
	http_build rival "$sources/stars.c" -DOLD
	deploy graphql -DOLD ''
	until_so 30 prints '[1]' stars '{ older { stars } }'
	url=$(CELL_RUNDIR=${home[2]}/run cell http address)
	until_so 30 prints '[1]' stars '{ older { stars } }'
	run ! cell deploy "$dir/rival"
	[[ $output == *older* && $output == *graphql* ]]
}

@test "a rollout is taken back if the door cannot check its resolvers, and names the remedy" {
	deploy stars -DOLD '' --node "${name[1]}"
	MANIFEST='[serves]\nremote = */*\n[deploy]\nwait = 100ms' http_build stars "$sources/stars.c" -DNEW
	cell -q disable graphql
	run ! cell deploy "$dir/stars" --node "${name[1]}" --force
	[[ $output == *'cell enable graphql'* ]]

	cell -q enable graphql
	until_so 30 prints '[1]' stars '{ older { stars } }'
	cell deploy "$dir/stars" --node "${name[1]}" --force
	until_so 30 prints '[2]' stars '{ newer { stars } }'
}
