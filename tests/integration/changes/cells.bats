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

ping='[[cell::handler]] static int ping(struct cell_call *) { return 0; }'
route='
struct [[cell::message]] order { int64_t id; };
[[cell::handler, http::get("/ping", public = true)]]
static int ping(struct cell_call *, struct order *out) { out->id = 7; return 0; }
'

# A request leads to a row, a message, a run and one more row. A schedule adds a row a second.
shop='
struct [[db::table]] sale { [[db::key]] int64_t id; };
struct [[db::table]] bill { [[db::key, db::serial]] int64_t id; int64_t sale; };
struct [[db::table]] beat { [[db::key, db::serial]] int64_t id; bool is_due; };
struct [[cell::message, stream::topic("orders")]] placed { int64_t id; };
[[jobs::task, db::atomic]] static int charge(struct cell_call *call, const struct order *in)
{
	return bill_insert(call, &(struct bill){ .sale = in->id });
}
[[stream::subscribe("orders"), db::atomic]] static int note(struct cell_call *call, const struct placed *in)
{
	return charge_later(call, &(struct order){ in->id }, "100ms");
}
[[cell::handler, http::post("/buy/{id}", public = true), db::atomic]]
static int buy(struct cell_call *call, const struct order *in)
{
	return sale_insert(call, &(struct sale){ in->id }) ?: placed_publish(call, &(struct placed){ in->id });
}
[[jobs::every("1s"), db::atomic]] static int tick(struct cell_call *call)
{
	return beat_insert(call, &(struct beat){ .is_due = true });
}
'

# advice TEXT: the line or command of the last output that has it
advice() { sed -n "s/.*   //p" <<<"$output" | grep -F "$1"; }
plan() { cell deploy --plan --grant --json "$@" | jq -r '.changes[] | "\(.what): \(.now), \(.next)"'; }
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

has_more() { [ "$(site_rows "$1")" -gt "$2" ]; }

# is_whole CELL: it runs alone, and takes new work
is_whole() {
	[ "$(cells)" = "$1 2" ]
	until_so 60 has_more "$1/bill" "$(site_rows "$1/bill")"
	until_so 60 has_more "$1/beat" "$(site_rows "$1/beat")"
}

@test "a cell is renamed, undone and renamed again under load, and nothing fails or repeats" {
	site_cells front
	site_program front <<<"$route$shop"
	site_build
	began=$SECONDS
	site_deploy --instances 2
	asker_start -X POST "$(cell http address)/buy/{}"
	site_cells store
	site_program store <<<"$route$shop"
	site_build

	run ! site_deploy
	advice '[renamed] cell.front = store' >>site.app
	plan | grep 'data of table front/sale: [0-9]* rows, renamed to store/sale'
	site_deploy
	is_whole store
	site_undo
	is_whole front
	site_deploy
	is_whole store

	asker_stop
	diff /dev/null failed
	[ "$(site_rows store/sale)" = "$(cat asked)" ]
	until_so 60 prints "$(cat asked)" site_rows store/bill
	[ "$(site_rows store/beat)" -le $((SECONDS - began + 1)) ]
	cell health
}

@test "a rollout that fails leaves the old cell its routes and rows" {
	site_cells front
	site_program front <<<"$route$shop"
	site_build
	site_deploy --instances 2
	asker_start -X POST "$(cell http address)/buy/{}"
	site_cells store last
	site_add renamed 'cell.front = store'
	site_program store <<<"$route$shop"
	site_program last <<<'
		#include <stdlib.h>
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
		[[cell::start]] static int start(struct cell_call *call) { return getenv("CELL_APP") ? cell_refuse(call, CELL_INTERNAL, "no") : 0; }'
	site_build

	run ! site_deploy
	[[ $output == *'store, revision 1, has 2 instances'*'site runs what ran before;'* ]]
	is_whole front
	asker_stop
	diff /dev/null failed
	until_so 60 prints "$(cat asked)" site_rows front/bill
	cell health
}

@test "a failed rename names the command that ends the rules of its new table" {
	post='struct [[db::table]] post { [[db::key]] int64_t id; };'
	site_cells front
	site_program front <<<"$post$ping"
	site_build
	site_deploy
	cell db put front/post id=1
	site_cells store
	site_add renamed 'cell.front = store'
	site_program store <<<"$post$ping"'
		struct [[db::table]] note { [[db::key]] int64_t id; [[db::ref("post")]] int64_t parent; };
		[[cell::start]] static int seed(struct cell_call *call) { return note_put(call, &(struct note){ 1, 1 }) ? 0 : CELL_INTERNAL; }'
	site_build

	run ! site_deploy
	sh -c "$(advice 'cell restart front')"
	until_so 60 cell -q db delete front/post 1
	[ "$(site_rows front/note)" = 1 ]
}

@test "on three servers, each door hands its routes over" {
	site_cells front
	site_program front <<<"$route"
	site_build
	site_deploy --instances 2 --node "${name[2]}"
	asker_start "$(cell http address)/ping#[1-10]"
	site_cells store
	site_program store <<<"$route"
	site_build

	run ! site_deploy
	advice '[renamed] cell.front = store' >>site.app
	run -0 site_deploy
	[[ $output == *"store, revision 1, has 2 instances: 2 on ${name[2]}"* ]]
	for _ in 1 2 3; do site_undo; done
	asker_stop
	diff /dev/null failed
	[ "$(cells)" = 'front 2' ]
}

@test "on three servers, a local table that moves keeps its node" {
	table='struct [[db::table]] post { [[db::key]] int64_t id; };'
	site_cells blog
	site_program blog <<<"$table$ping"
	site_build
	site_deploy --node "${name[2]}"
	mesh_on 2 cell db put blog/post id=1
	site_cells feed blog
	site_program blog <<<"$ping"
	site_program feed <<<"$table$ping"
	site_build

	run ! site_deploy
	advice '[renamed] table.blog/post = feed/post' >>site.app
	run ! site_deploy --node "${name[3]}"
	[[ $output == *"has its data on ${name[2]}, but feed runs on ${name[3]}"* ]]
	site_deploy
	[ "$(mesh_on 2 cell db count feed/post | tr -dc 0-9)" = 1 ]
	cell rollout status feed | grep -w "${name[2]}"
}

@test "what needs the old name stops the rename, and the old name stays taken" {
	site_cells front caller
	site_program front <<<"$route"
	site_program caller <<<"$ping"
	echo 'front = app' >>caller/caller.cell
	site_build
	printf 'secret = app\n[sandbox]\nsecrets = token\n' >>front/front.cell
	echo hush | cell secret set token --cell front
	site_deploy
	site_cells store caller
	site_add renamed 'cell.front = store'
	site_program store <<<"$route"
	site_build
	printf 'secret = app\n[sandbox]\nsecrets = token\n' >>store/store.cell
	touch "$(cell up --json | jq -r .statedir)/front/notes"

	run ! site_deploy
	[[ $output == *'caller still uses front'*'"store = app" under [uses]'* ]]
	sed -i 's/^front = app/store = app/' caller/caller.cell
	run ! site_deploy
	sh -c "${output##*run: }"
	run ! site_deploy
	[[ $output == *'its state folder stay under the old name'*'--accept old-name'* ]]
	sed -i '/^\[uses\]/a log = app' store/store.cell
	run ! cell deploy --accept old-name
	[[ $output == *'front asks for more: uses log app'$'\n'* ]]
	[ "$(plan --accept old-name | grep -e --grant)" = 'right (needs --grant): null, uses log app' ]
	sed -i '/^log = app/d' store/store.cell
	cell deploy --accept old-name
	[ "$(cells)" = 'caller 1 store 1' ]
	run ! cell deploy ./front
	[[ $output == *'front is a former name of the cell store'* ]]
}

@test "a singleton, another deployment, documents and own users each stop a rename" {
	site_program front <<<"$ping"
	site_program other <<<"$ping"
	site_program store <<<"$ping"
	site_cells front other store
	site_build
	site_cells front
	site_deploy
	site_cells store
	site_add renamed 'cell.front = store'
	cell deploy --check --grant

	echo 'collab = app' >>store/store.cell
	run -1 site_deploy
	[[ $output == *'its documents stay under the old name'*'--accept old-name'* ]]
	sed -i 's/^collab = app/auth = issue/' store/store.cell
	run -1 site_deploy
	[[ $output == *'the users that it issues tokens for'*'--accept old-name'* ]]
	sed -i '/^auth = issue/d' store/store.cell

	echo 'front = app' >>other/other.cell
	cell deploy ./other
	run -1 site_deploy
	[[ $output == *'other calls front, and is no cell of site'*'--accept callers'* ]]
	cell deploy --check --grant --accept callers
	cell forget other

	sed -i '/^\[cell\]/a singleton = yes' store/store.cell
	run -1 site_deploy
	[[ $output == *'store is a singleton'*'run `cell forget front`'* ]]
	cell forget front
	site_deploy
	[ "$(cells)" = 'store 1' ]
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

@test "the plan says what a version of an earlier release does not list" {
	site_program shop <<-'C'
		#include <cell/influx.h>
		#include <cell/jobs.h>
		struct [[influx::measurement]] load { double cpu; };
		struct [[cell::message]] order { uint64_t id; };
		[[jobs::step]] static int pack(struct cell_call *, const struct order *) { return 0; }
		[[jobs::workflow]] static int fulfil(struct cell_call *call, const struct order *in) { return pack(call, in); }
	C
	site_build
	objcopy --rename-section cell_stored=a --rename-section cell_numbers=b \
		--rename-section cell_jobs_signals=c shop/build/shop
	site_deploy
	sed -i 's/ load / cpu_load /' shop/shop.c
	site_build

	run -0 site_deploy
	[[ $output == *'shop lists no time series'*'shop lists no field numbers'* ]]
	run -0 site_undo
	[[ $output != *'the running version of'* ]]
}

@test "a cell that takes the place of one with files gets a warning" {
	site_cells front
	site_program front <<<"$ping"
	site_build
	site_deploy
	site_cells store
	site_program store <<<"$ping"
	site_build

	run -0 cell deploy --plan
	[[ $output != *'if that is a rename'* ]]
	touch "$(cell up --json | jq -r .statedir)/front/notes"
	run -0 cell deploy --plan
	[[ $output == *'front ends and store is new; if that is a rename, the files in its state folder'* ]]
}

@test "the old name ends between two attempts" {
	# Each run begins the next one, so an attempt is always under way.
	chain='
		struct [[db::table]] visit { [[db::key, db::serial]] int64_t id; int64_t run; };
		struct [[cell::message]] turn { int64_t n; };
		[[jobs::task(unique = "{n}", parallel = 1)]] static int work(struct cell_call *call, const struct turn *in)
		{
			return visit_insert(call, &(struct visit){ .run = in->n })
				?: work_later(call, &(struct turn){ in->n + 1 }, NULL) ?: cell_sleep_ms(call, 1500);
		}'
	site_cells front
	site_program front <<<"$chain"
	sed -i '/^\[cell\]/a drain-timeout = 10ms' front/front.cell
	site_build
	site_deploy
	cell jobs run front/work --id 1 '{"n": 1}'
	site_cells store
	site_add renamed 'cell.front = store'
	site_program store <<<"$chain"
	site_build

	site_deploy
	until_so 60 has_more store/visit "$(($(site_rows store/visit) + 1))"
	cell db scan --json store/visit | jq .run | sort | uniq -d | diff /dev/null -
}

@test "a rename is refused if a receiver knows keys by the old name" {
	ping='[[cell::handler]] static int ping(struct cell_call *) { return 0; }'
	site_cells ledger plain front
	site_program ledger <<<"${ping/handler/handler, db::idempotent}"
	site_program plain <<<"$ping"
	site_program front <<<"$ping"
	site_build
	site_deploy
	site_cells ledger plain store
	site_add renamed 'cell.front = store'
	site_program store <<<"$ping"
	site_build

	echo 'plain = app' >>store/store.cell
	run -0 site_deploy --check
	[[ $output == *'warning: if plain stores idempotency keys itself, one that both front and store send'* ]]
	for receiver in mail stranger ledger; do
		sed -i "\$s/.*/$receiver = app/" store/store.cell
		run -1 site_deploy --check
		[[ $output == *"both front and store send to $receiver would count twice"*'--accept repeats'* ]]
	done
	site_deploy --accept repeats
}
