#!/usr/bin/env bats
# Topics and groups get other names and other cells, while messages wait.

load site
load "$CELL_TOP/tests/lib/brokers"

teardown() {
	if [ -z "$BATS_TEST_COMPLETED" ]; then
		cell stream lag || true
		cell logs stream | tail -n 30 || true
	fi
	buyer_stop
	site_stop
	server_stop
}

books='
struct [[db::table(replicate = "raft", shared = "global.books")]]
bill { [[db::key, db::serial]] int64_t id; int64_t sale; };
struct [[db::table(replicate = "raft", shared = "global.books")]]
hold { [[db::key]] int64_t customer; bool is_final; };
'

publisher='
struct [[cell::message, stream::topic("orders", key = customer)]] placed { int64_t id, customer; };
[[cell::handler, db::atomic]] static int buy(struct cell_call *call, const struct placed *in)
{
	return placed_publish(call, in);
}
'

# It fails for a customer who is on hold.
subscriber='
struct [[cell::message]] sale { int64_t customer, id; };
[[stream::subscribe("orders", group = "billing", parallel = 4, retries = 100, backoff = "5m"), db::atomic]]
static int charge(struct cell_call *call, const struct sale *in)
{
	struct hold hold;
	int err = hold_get(call, in->customer, &hold);

	if (err == CELL_NOT_FOUND)
		return bill_insert(call, &(struct bill){ .sale = in->id });
	if (err)
		return err;
	err = cell_refuse(call, CELL_FAILED_PRECONDITION, "on hold");
	return hold.is_final ? cell_permanent(call, err) : err;
}
'

buy() { cell call shop buy "{\"id\": $1, \"customer\": $2}" >/dev/null; }
bills() { site_rows global.books/bill "$@"; }
groups() { cell stream lag --json | jq -r '.groups[] | "\(.topic)/\(.group) \(.cell) \(.dead)"' | sort | xargs; }
topics() { cell stream topics --json | jq -r '.topics[].name' | xargs; }
batch() { jq -nc --arg topic "$1" --arg value "$(base64 -w0 <<<"$2")" '{messages: [{$topic, $value, isJson: true}]}'; }
lag() { cell stream lag --json | jq -r ".groups[0] | $1"; }

shop_open() {
	site_program shop <<<"#include <cell/permanent.h>$books$publisher$subscriber"
	shop_fill shop
}

# shop_fill CELL: two messages wait for it, one is a dead letter, and three later ones are billed
shop_fill() {
	site_build
	site_deploy
	cell db put global.books/hold customer=1 is_final=false
	cell db put global.books/hold customer=2 is_final=true
	buy 1 1
	buy 2 2
	buy 3 3
	buy 4 1
	buy 5 3
	buy 6 4
	sold=6
	until_so 60 prints 3 bills
	until_so 60 prints "orders/billing $1 1" groups
}

buyer_start() {
	touch "$BATS_TEST_TMPDIR/buys"
	(
		while [ -e "$BATS_TEST_TMPDIR/buys" ]; do
			buy $((sold + 1)) $((sold % 3 + 3))
			echo $((++sold)) >"$BATS_TEST_TMPDIR/sold"
			sleep 0.2
		done
	) 3>&- &
	buyer=$!
}

buyer_stop() {
	[ -n "${buyer:-}" ] || return 0
	local pid=$buyer
	buyer=
	rm "$BATS_TEST_TMPDIR/buys"
	wait "$pid"
	sold=$(<"$BATS_TEST_TMPDIR/sold")
}

# while_buying COMMAND...: afterwards, each sale is billed once, except the three that wait
while_buying() {
	buyer_start
	"$@"
	buyer_stop
	buy $((++sold)) 3
	until_so 60 prints 1 bills --where "sale == $sold"
	until_so 60 prints $((sold - 3)) bills
}

# shop_close TOPIC GROUP: the three that have waited are billed, too
shop_close() {
	cell db delete global.books/hold 1
	cell db delete global.books/hold 2
	cell -q retire stream
	until_so 60 prints 0 lag .lag
	cell stream redrive "$1" "$2"
	[ "$(bills)" = "$sold" ]
	[ "$(bills --where 'sale <= 6')" = 6 ]
}

# sources_rename [FILE]: in shop.c, and there
sources_rename() {
	sed -i 's/"orders"/"purchases"/; s/"billing"/"invoicing"/; s/charge/invoice/' shop/shop.c "$@"
}

renames_add() {
	run ! site_deploy
	[[ $output == *"orders has 3 waiting"* ]]
	site_add renamed 'topic.orders = purchases'
	site_add renamed 'group.billing = invoicing'
}

# renames_deploy CELL: it has the group afterwards
renames_deploy() {
	renames_add
	while_buying site_deploy
	[ "$(topics)" = purchases ]
	[ "$(groups)" = "purchases/invoicing $1 1" ]
	[ "$(cell stream dead purchases invoicing --json | jq -r .value.id)" = 2 ]
}

# billing_move CELL...: in the order of their rollouts
billing_move() {
	site_program shop <<<"$books$publisher"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber"
	site_cells "$@"
	site_build
}

@test "a topic, its group and its function are renamed, and an undo gives the names back" {
	site_start
	shop_open
	sources_rename
	site_build
	renames_deploy shop

	# The inbox knows what the function has handled under its old name.
	cell -q retire stream
	cell stream seek purchases invoicing start
	until_so 60 prints $((sold - 3)) lag .delivered
	[ "$(bills)" = $((sold - 3)) ]

	while_buying site_undo
	[ "$(topics)" = orders ]
	[ "$(groups)" = "orders/billing shop 1" ]
	shop_close orders billing
}

@test "a group moves to another cell and back, with a held key and a dead letter" {
	site_start
	shop_open
	billing_move shop money
	while_buying site_deploy
	until_so 60 prints "orders/billing money 1" groups
	while_buying site_undo
	until_so 60 prints "orders/billing shop 1" groups
	shop_close orders billing
}

@test "a member of a topic is renamed in two cells by one deploy" {
	site_start
	site_program shop <<<"$books$publisher"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber"
	site_cells money shop
	shop_fill money
	sed -i 's/int64_t id, customer;/[[cell::renamed(from = "id")]] int64_t number; int64_t customer;/' shop/shop.c
	sed -i 's/int64_t customer, id;/int64_t customer; [[cell::renamed(from = "id")]] int64_t number;/
		s/in->id/in->number/' money/money.c
	site_build
	site_deploy
	cell call shop buy '{"number": 7, "customer": 3}'
	until_so 60 prints 1 bills --where 'sale == 7'
	sold=7
	shop_close orders billing
	[ "$(bills --where 'sale == 0')" = 0 ]
}

@test "a group stays with its cell when the deploy that moves it fails" {
	site_start
	shop_open
	billing_move money shop
	cat >>shop/shop.c <<-'C'
		[[cell::start]] static int start(struct cell_call *call)
		{
			if (hold_get(call, 4711, &(struct hold){ 0 }) == 0)
				return cell_refuse(call, CELL_INTERNAL, "broken");
			return 0;
		}
	C
	site_build
	cell db put global.books/hold customer=4711 is_final=false
	run -8 site_deploy
	[ "$(groups)" = "orders/billing shop 1" ]

	cell db delete global.books/hold 4711
	while_buying site_deploy
	until_so 60 prints "orders/billing money 1" groups
	shop_close orders billing
}

@test "on NATS, what a build on the same node has made gives way" {
	site_start
	server_start nats "$BATS_TEST_TMPDIR/server"
	server_use
	shop_open
	site_program shop <<<"$books$publisher"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber"
	site_cells shop money
	run ! cell -q build --fix -- -s
	[[ $output == *"to move it within an application, build on another node"* ]]
	sources_rename money/money.c
	cell -q build --fix -- -s
	[ "$(topics)" = "orders purchases" ]
	renames_deploy money
	shop_close purchases invoicing
}

heard() { cell stream lag --json | jq '.groups[] | select(.is_broadcast) | .delivered'; }
revisions() { cell ps --json shop | jq -r '.. | objects | select(.revision and .state == "ready") | .revision' | sort | xargs; }

@test "both versions of a renamed broadcast get a local topic, which is deleted when it is unused" {
	site_start
	site_program shop <<-'C'
		struct [[cell::message, stream::topic("news", replicate = "local")]] note { int64_t id; };
		[[stream::subscribe("news", group = "all", broadcast = true)]]
		static int hear(struct cell_call *, const struct note *) { return 0; }
		[[stream::subscribe("news", group = "archive", retries = 0)]]
		static int keep(struct cell_call *call, const struct note *in)
		{
			return in->id ? 0 : cell_refuse(call, CELL_OUT_OF_RANGE, "no id");
		}
	C
	site_build
	site_deploy
	cell stream publish news '{"id": 0}'
	until_so 60 prints "news/all shop 0 news/archive shop 1" groups
	until_so 60 prints 1 heard
	sed -i 's/"news"/"notes"/; s/hear/listen_to/' shop/shop.c
	site_add renamed 'topic.news = notes'
	site_build
	mesh_begin 1 cell deploy --grant --strategy canary --steps 50,100 --wait 1h
	until_so 60 prints "1 2" revisions
	[ "$(topics)" = notes ]
	cell stream publish news '{"id": 1}'
	until_so 60 prints 3 heard
	cell rollout undo shop
	if mesh_await "$begun"; then return 1; fi
	until_so 60 prints news topics
	site_deploy

	site_program shop <<<'[[cell::handler]] static int ping(struct cell_call *) { return 0; }'
	site_cells shop
	site_build
	run ! site_deploy
	[[ $output == *"notes has 1 waiting"* ]]
	site_add unused 'topic = notes'
	site_deploy
	cell app delete site topic notes
	[ -z "$(topics)" ]
	[ -z "$(groups)" ]
}

@test "on three servers, a node that was away brings a message with the new name" {
	site_start 3
	shop_open
	mesh_on 3 cell call stream publish "$(batch purchases '{"id": 7, "customer": 3}')"
	sold=7
	mesh_down 3
	sources_rename
	site_build
	renames_add
	site_deploy
	mesh_again 3
	servers_at 1
	until_so 60 prints 4 bills
	until_so 60 prints purchases mesh_on 3 topics

	subscriber=${subscriber//orders/purchases} publisher=${publisher//orders/purchases}
	subscriber=${subscriber//billing/invoicing}
	billing_move shop money
	while_buying site_deploy
	for i in 1 2 3; do
		until_so 60 prints "purchases/invoicing money 1" mesh_on "$i" groups
	done
}
