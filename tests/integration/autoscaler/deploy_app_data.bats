#!/usr/bin/env bats
# What an application declares, on three nodes: shown, kept by a removal, and deleted with --data.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup_file() {
	! has_sanitizer || return 0
	node_start
	MANIFEST='[uses]\nstream = app macro\njobs = app\ncelldb = app macro\nsearch = app macro' \
		dir=$BATS_FILE_TMPDIR http_build store "$BATS_TEST_DIRNAME/app/store.c"
	MANIFEST='[uses]\nstream = app macro' dir=$BATS_FILE_TMPDIR http_build audit "$BATS_TEST_DIRNAME/app/audit.c"
	node_stop
	printf '[app]\ncells = store\n' >"$BATS_FILE_TMPDIR/shop.app"
}
teardown_file() { node_stop; }
setup() {
	skip_if_sanitized
	mesh_start 3 "deployers = node1-$$" "observers = node1-$$" "replicas = *"
	consensus_start 3
	at 1
	cd "$BATS_FILE_TMPDIR" || return
}
teardown() { mesh_stop; }

at() { export CELL_RUNDIR=${home[$1]}/run CELL_STATEDIR=${home[$1]}/state; }
deploy() { cell deploy --separate-tables "$@"; }
place() { mesh_on "$1" cell call store place "{\"id\": $2}"; }
bills() { cell db tables --json | jq '[.[] | select(.name == "bill").rows] | add'; }
dead() { cell stream dead orders billing --json | jq -s 'length'; }

# names FILTER VERB...: what a listing has. A failure must not look like an empty one.
names() {
	local json
	json=$(cell "${@:2}" --json) || echo "failed: ${*:2}"
	jq -r "$1" <<<"$json" || echo "failed: $1"
}
# lists I: the names of all that node I has
lists() {
	mesh_on "$1" names '.[] | select(.store != "jobs").name' db tables
	mesh_on "$1" names '.topics[].name' stream topics
	mesh_on "$1" names '.groups[].group' stream lag
	mesh_on "$1" names '.jobs[].job' jobs
	mesh_on "$1" names '.indexes[].table' search
	mesh_on "$1" names '.routes[].path' http routes
}
all_list() { lists 1 && lists 2 && lists 3; }

@test "remove keeps the data, and after --data no node lists anything" {
	run -0 deploy --plan
	[[ $output == *'group orders/billing'*'job tidy'*'route POST /orders'*'table bill'*'topic orders'* ]]
	[ -z "$(all_list)" ]
	deploy --instances 3
	[[ $(cell app show) == *'job '*'tidy '*'cron 0 3 1 7 *'*'topic '*'orders '*'kept 7d'* ]]
	place 1 1
	place 2 2
	place 3 13
	cell jobs run store/tidy
	until_so 60 prints 2 bills
	until_so 60 prints 1 dead
	[[ $(lists 2 | xargs) == *article*orders*billing*tidy*article*/orders ]]

	cell app remove shop
	[ "$(bills)" = 2 ]
	deploy --instances 3
	[ "$(dead)" = 1 ]

	run ! mesh_on 2 cell app remove shop --data
	[[ $output == *'nothing was changed'*"takes no orders from ${name[2]}"* ]]
	mesh_down 3
	run ! cell app remove shop --data
	[[ $output == *'nothing was changed'*"${name[3]}"* ]]
	mesh_again 3
	at 1
	mesh_wait 3
	[ "$(bills)" = 2 ]

	cell consensus put jobs/store/tidy/hold released
	run -0 cell app remove shop --data
	[[ $output == *'deleted the table store/bill'*'deleted the topic orders'* ]]
	run -3 cell consensus get jobs/store/tidy/hold
	until_so 60 prints '' all_list || { all_list; false; }
	until_so 60 cell health --mesh

	# Nothing comes back from a disk or from the cluster, and a new deploy starts empty.
	mesh_down 2
	mesh_again 2
	at 1
	mesh_wait 3
	[ -z "$(all_list)" ]
	deploy
	place 1 3
	until_so 60 prints 1 bills
	[ "$(dead)" = 0 ]
	until_so 60 cell health --mesh

	# A node without an instance has the route.
	url=$(mesh_on 3 cell http address)
	[ "$(http_code /orders --json '{"id": 4}')" = 204 ]

	# A topic stays while a stranger reads it, even on another node.
	cell deploy ./audit --node "${name[3]}"
	run -0 cell app remove shop --data
	[[ $output == *'deleted the topic notes'*'kept topic orders: audit uses it'* ]]
	[ "$(cell stream topics --json | jq -c '[.topics[] | [.name, .messages]]')" = '[["orders",2]]' ]

	# A stranger's topic stays, although its name and its record are like an aggregate's.
	deploy
	cell call stream Stream.Publish '{"messages": [{"topic": "store.copy", "type": "cell.events.v1.Envelope"}]}'
	cell app remove shop --data
	[ "$(cell stream topics --json | jq '.topics[] | select(.name == "store.copy").messages')" = 1 ]
}
