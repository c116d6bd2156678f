#!/usr/bin/env bats
# Changes of routes: their handlers, paths, guards and names.
# shellcheck disable=SC2154 # bats sets $output

load site
load "$CELL_TOP/tests/lib/until"

setup() { site_start "$([[ $BATS_TEST_DESCRIPTION == *servers* ]] && echo 3 || echo 1)"; }
teardown() {
	[ -z "${asker:-}" ] || kill "$asker"
	site_stop
}

edit() {
	sed -i "$1" shop/shop.c
	site_build
}

shop_write() {
	site_program shop <<-'C'
		struct [[cell::message]] query { int32_t count; };
		struct [[cell::message]] answer { int32_t total; };
		[[cell::handler, http::get("/items", public = true)]]
		static int list(struct cell_call *, const struct query *in, struct answer *out) { out->total = in->count; return 0; }
		[[cell::handler, graphql::query(name = "sum", public = true)]]
		static int list_sum(struct cell_call *, const struct query *in, struct answer *out) { out->total = in->count; return 0; }
		[[cell::handler, http::get("/events", public = true)]]
		static int list_events(struct cell_call *, const struct query *in, struct answer_sink *out) { return answer_send(out, &(struct answer){ in->count }); }
	C
}

# Print each reply that is wrong.
ask() {
	curl -s "$url/items?count=7" | grep -v '"total": *7'
	curl -s "$url/graphql" --json '{"query": "{ sum(count: 7) { total } }"}' | grep -v '"total": *7'
	curl -s "$url/events?count=7" | tr -d '\n' | grep -v '"total": *7.*event: end'
	echo >>rounds
}

@test "renamed handlers keep their routes, and no request fails in the rollout or its undo" {
	shop_write
	site_build
	site_deploy --instances 2
	url=$(cell http address)
	edit 's/int list/int show/'
	while :; do ask || :; done >wrong 3>&- &
	asker=$!
	run -0 site_deploy --wait 1s --accept slower
	[[ $output != *warning* ]]
	cell call shop show '{}'
	site_undo --wait 1s
	cell call shop list '{}'
	[ "$(wc -l <rounds)" -ge 5 ]
	diff /dev/null wrong
}

# The door may lose the old version's routes a moment before its last instance retires.
@test "on three servers, no request fails at the end of such a rollout" {
	shop_write
	site_build
	site_deploy --instances 2 --node "${name[2]}"
	url=$(cell http address)
	edit 's/int list/int show/'
	while :; do
		ask || :
		curl -s "$url/events?count=7#[1-40]" | grep UNIMPLEMENTED || :
	done >wrong 3>&- &
	asker=$!
	site_deploy --wait 100ms --accept slower
	for _ in {1..12}; do site_undo --wait 100ms; done
	diff /dev/null wrong
}

@test "a handler keeps its name while another cell may call it" {
	shop_write
	mkdir front
	cp "$CELL_BUILD/cells/greeter/greeter" front/front
	printf '%s\n' '[uses]' 'shop = app' '[deploy]' 'wait = 10ms' >front/front.cell
	site_cells shop front
	site_build
	site_deploy
	edit 's/int list(/int show(/'
	run -1 site_deploy
	[[ $output == *'Shop/List is gone'*'front may call shop'*'add --accept callers' ]]
	site_deploy --accept callers
}

@test "what the clients of a route would notice stands out, also in a plan and with --quiet" {
	site_program shop <<-'C'
		struct [[cell::message]] query { int32_t count; };
		[[auth::role("admin")]];
		struct [[cell::message]] key { int32_t id; };
		struct [[cell::message]] answer { int32_t total; };
		[[cell::handler, http::get("/items", public = true)]] static int list(struct cell_call *, const struct query *, struct answer *) { return 0; }
		[[cell::handler, http::get("/items/{id}", public = true)]] static int get(struct cell_call *, const struct key *) { return 0; }
		[[cell::handler, http::get("/old", public = true)]] static int old(struct cell_call *) { return 0; }
		[[cell::handler, http::get("/cart", public = true)]] static int cart(struct cell_call *) { return 0; }
		[[cell::handler, http::get("/bills"), auth::protected]] static int bills(struct cell_call *) { return 0; }
		[[cell::handler, http::get("/staff"), auth::require("admin")]] static int staff(struct cell_call *) { return 0; }
	C
	site_build
	site_deploy
	edit '/int old/d; s|/cart|/basket|; s/), auth::protected/, public = true)/; s/auth::require("admin")/auth::protected/
		s/int32_t count/[[cell::renamed(from = "count")]] int32_t limit/
		s/int32_t total/[[cell::renamed(from = "total")]] int32_t grand_total/
		s/int32_t id/[[cell::renamed(from = "id")]] int32_t item/; s/{id}/{item}/'
	for option in --plan --quiet; do
		run -0 site_deploy "$option"
		[[ $output == *'warning: the route GET /old is gone'* ]]
		[[ $output == *'warning: the route GET /cart is now GET /basket'* ]]
		[[ $output == *'warning: the route GET /bills loses its guard'* ]]
		[[ $output == *'warning: the route GET /staff no longer requires admin'* ]]
		[[ $output == *"warning: in the request of the route GET /items, 'count' is now 'limit'"* ]]
		[[ $output == *"warning: in the reply of the route GET /items, 'total' is now 'grandTotal'"* ]]
		[ "$(grep -c 'warning: .*route' <<<"$output")" = 6 ]
	done
}
