#!/usr/bin/env bats
# A cell gets another name, while it serves.
# shellcheck disable=SC2154 # bats sets $output

load site
load "$CELL_TOP/tests/lib/until"

setup() { site_start "$([[ $BATS_TEST_DESCRIPTION == *servers* ]] && echo 3 || echo 1)"; }
teardown() {
	asker_stop
	site_stop
}

route='
struct [[cell::message]] order { int64_t id; };
[[cell::handler, http::get("/ping", public = true)]]
static int ping(struct cell_call *, struct order *out) { out->id = 7; return 0; }
'

cells() { cell autoscaler --json | jq -r '.deployments[] | "\(.cell) \(.ready)"' | sort | xargs; }

# asker_start CURL_OPTION...: ask again and again. {} is the number of the request.
asker_start() {
	local n=0
	touch asking
	while [ -e asking ]; do
		n=$((n + 1))
		curl -sS --fail-with-body -o reply "${@//\{\}/$n}" || cat reply >&2
		echo $n >asked
		sleep 0.05
	done 2>failed 3>&- &
	asker=$!
}

asker_stop() {
	[ -n "${asker:-}" ] || return 0
	rm asking
	wait "$asker"
	asker=
}

@test "on three servers, each door hands its routes over" {
	site_cells front
	site_program front <<<"$route"
	site_build
	site_deploy --instances 2 --node "${name[2]}"
	asker_start "$(cell http address)/ping#[1-10]"
	site_cells store
	site_add renamed 'cell.front = store'
	site_program store <<<"$route"
	site_build

	run -0 site_deploy
	[[ $output == *"store, revision 1, has 2 instances: 2 on ${name[2]}"* ]]
	for _ in 1 2 3; do site_undo; done
	asker_stop
	diff /dev/null failed
	[ "$(cells)" = 'front 2' ]
}

@test "what needs the old name stops the rename, and the old name stays taken" {
	site_cells front caller
	site_program front <<<"$route"
	site_program caller <<<'[[cell::handler]] static int ping(struct cell_call *) { return 0; }'
	echo 'front = app' >>caller/caller.cell
	site_build
	site_deploy
	site_cells store caller
	site_add renamed 'cell.front = store'
	site_program store <<<"$route"
	touch "$(cell up --json | jq -r .statedir)/front/notes"
	site_build

	run ! site_deploy
	[[ $output == *'caller still uses front'*'"store = app" under [uses]'* ]]
	sed -i 's/^front = app/store = app/' caller/caller.cell
	run ! site_deploy
	[[ $output == *'its state folder stay under the old name'*'--accept old-name'* ]]
	sed -i '/^\[uses\]/a log = app' store/store.cell
	run ! cell deploy --accept old-name
	[[ $output == *'front asks for more: uses log app'$'\n'* ]]
	sed -i '/^log = app/d' store/store.cell
	cell deploy --accept old-name
	[ "$(cells)" = 'caller 1 store 1' ]
	run ! cell deploy ./front
	[[ $output == *'front is a former name of the cell store'* ]]
}

@test "a renamed time series or aggregate gets a warning" {
	site_program shop <<-'C'
		#include <cell/events.h>
		#include <cell/influx.h>
		struct [[influx::measurement]] load { double cpu; };
		struct [[influx::measurement("heat")]] sensor { double degrees; };
		struct [[events::aggregate]] account { int64_t balance; };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	site_build
	site_deploy
	sed -i 's/ load / cpu_load /; s/ sensor / probe /; s/ account / ledger /' shop/shop.c
	site_build

	run -0 cell deploy --plan
	[[ $output == *'shop no longer declares the time series load;'* ]]
	[[ $output == *'shop no longer declares the aggregate account;'* ]]
	[[ $output != *heat* ]]
}
