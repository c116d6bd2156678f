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

# deploy CELL FLAG LINES [OPTION...]: stars.c with that flag, and these lines of [deploy]
deploy() {
	MANIFEST="[serves]\nremote = */*\n[deploy]\nwait = 100ms\n$3" http_build "$1" "$sources/stars.c" "$2"
	cell deploy "$dir/$1" --node "${name[2]}" "${@:4}"
}
stars() { ask "$@" | jq -c '[.data[]?.stars]'; }

@test "both versions answer during a rollout" {
	deploy stars -DOLD '' --instances 2
	deploy stars -DNEW '' --force --strategy canary --steps 50%,100% --wait 10m --detach
	until_so 60 prints '[1,2]' stars '{ a: older { stars } b: newer { stars } }'
	for _ in {1..20}; do
		[ "$(stars '{ a: older { stars } b: newer { stars } }')" = '[1,2]' ]
	done
	cell -q rollout undo stars
	until_so 60 eval '! cell graphql schema | grep -q newer'
	[ "$(stars '{ older { stars } }')" = '[1]' ]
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
