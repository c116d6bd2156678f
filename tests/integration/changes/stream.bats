#!/usr/bin/env bats
# Topics and groups get other names and other cells, while messages wait.

load orders

@test "a topic, its group and its function are renamed, and an undo gives the names back" {
	site_start
	shop_open
	sources_rename
	site_build
	renames_deploy shop

	# The inbox knows what the function has handled under its old name.
	replay_bills_nothing purchases invoicing

	while_buying site_undo
	[ "$(topics)" = orders ]
	[ "$(groups)" = "orders/billing shop 1" ]
	shop_close orders billing
}

@test "a group moves to another cell and back, with a held key and a dead letter" {
	site_start
	shop_open
	billing_move shop money
	echo 'mail = app' >>money/money.cell
	run -1 site_deploy --check
	[[ $output == *'both shop and money send to mail would count twice'* ]]
	sed -i '$d' money/money.cell
	while_buying site_deploy
	until_so 60 prints "orders/billing money 1" groups

	# The inbox of shop has stayed there.
	run ! cell stream seek orders billing start
	[[ $output == *"in the cell shop"*"add --accept-repeats"* ]]
	while_buying site_undo
	until_so 60 prints "orders/billing shop 1" groups
	shop_close orders billing

	# A seek past a held message delivers none of the finished ones behind it.
	cell db put global.books/hold customer=1 is_final=false
	buy $((++sold)) 1
	buy $((++sold)) 3
	until_so 60 prints $((sold - 1)) bills
	until_so 60 prints 1 lag .held
	delivered=$(lag .delivered)
	cell stream seek orders billing "$(cell stream tail -n 1 orders --json | jq .offset)"
	until_so 60 prints 0 lag .lag
	[ "$(lag .delivered)" = "$delivered" ]
}

# member_rename CELL: its message has `number` in place of `id`
member_rename() {
	sed -i 's/int64_t id, customer;/[[cell::renamed(from = "id")]] int64_t number; int64_t customer;/' "$1/$1.c"
}

@test "a member of a topic is renamed in two cells by one deploy" {
	site_start
	site_program shop <<<"$books$publisher"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber"
	site_cells money shop
	shop_fill money
	member_rename shop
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

@test "a topic that only its publisher renames is refused" {
	site_start
	site_program shop <<<"$books$publisher"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber"
	site_cells money shop
	shop_fill money
	sed -i 's/"orders"/"purchases"/' shop/shop.c
	site_build
	run ! site_deploy
	[[ $output == *'money subscribes to the topic orders'*'subscribe to purchases, and add to site.app:   [renamed] topic.orders = purchases'* ]]
	site_add unused 'topic = orders'
	run -0 cell deploy --check --grant
	[[ $output != *warning* ]]

	site_cells money shop
	site_add renamed 'topic.orders = purchases'
	sed -i 's/"orders"/"purchases"/' money/money.c
	site_build
	site_deploy
	shop_close purchases billing
}

@test "a topic goes along with its renamed cell, which may then rename a member" {
	site_start
	site_program shop <<<"$books$publisher"
	site_build
	site_deploy
	buy 1 1

	site_program store <<<"$books$publisher"
	site_cells store
	site_add renamed 'cell.shop = store'
	site_build
	site_deploy
	member_rename store
	site_build
	site_deploy
	cell call store buy '{"number": 3, "customer": 1}'
	until_so 30 sh -c 'cell stream tail orders | grep -q number'

	# Another publisher still has the former name.
	site_program cart <<<"$books$publisher"
	sed -i 's/^cells = store/& cart/' site.app
	site_build
	site_deploy
	cell call cart buy '{"id": 4, "customer": 1}'
	until_so 30 prints 3 sh -c 'cell stream tail -n 9 orders --json | wc -l'
	cell health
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

# slow MEMBER SLEEP-MS: two groups, whose functions take so long for the number 7
slow() {
	cat <<-C
		struct [[cell::message]] sale { int64_t $1; };
		[[stream::subscribe("orders", group = "billing", timeout = "3s", backoff = "5m")]]
		static int charge(struct cell_call *call, const struct sale *in)
		{
			return in->$1 == 7 ? cell_sleep_ms(call, $2) : 0;
		}
		[[stream::subscribe("orders", group = "mails", timeout = "3s", retries = 0)]]
		static int mail(struct cell_call *call, const struct sale *in)
		{
			return in->$1 == 7 ? cell_sleep_ms(call, $2) : 0;
		}
	C
}

group_of() { cell stream lag --json | jq -r ".groups[] | select(.group == \"$1\") | $2"; }
is_in_doubt() { [[ $(cell health 2>&1) == *"shop may have handled"*"here --accept-repeats"* ]]; }

@test "a move is refused for other members, and waits for a message without an answer" {
	site_start
	slow id 60000 | site_program shop
	site_build
	site_deploy
	cell stream publish orders '{"id": 7}'
	until_so 60 prints "orders/billing shop 0 orders/mails shop 1" groups
	until_so 60 prints 1 group_of billing .held

	site_program shop <<<'[[cell::handler]] static int ping(struct cell_call *) { return 0; }'
	slow number 1 | site_program money
	site_cells money shop
	site_build
	run ! site_deploy --check
	[[ $output == *"keep id for now"* ]]
	rm -r money
	slow id 1 | sed 's/int64_t id;/int64_t customer, id;/' | site_program money
	site_build
	run ! site_deploy --check
	[[ $output == *"give id the number 1"* ]]

	rm -r money
	slow id 1 | site_program money
	site_build
	site_deploy
	until_so 60 is_in_doubt
	[ "$(group_of billing '"\(.cell) \(.delivered)"')" = "money 0" ]
	cell stream seek orders billing here --accept-repeats
	until_so 60 prints 0 group_of billing .lag
	run ! cell stream redrive orders mails
	[[ $output == *"shop may have handled"* ]]
	cell stream redrive orders mails --accept-repeats
	cell stream seek orders billing start --accept-repeats
	until_so 60 prints 2 group_of billing .delivered
	cell health
}

@test "the function of a program with an old inbox is not renamed" {
	site_start
	site_program shop <<<"#include <cell/permanent.h>$books$publisher$subscriber"
	site_build
	# An earlier libcell does not know this value.
	sed -i 's/cell-former-method/cell-unheard-value/' shop/build/shop
	site_deploy
	sed -i 's/charge/invoice/' shop/shop.c
	site_build
	run ! site_deploy --check
	[[ $output == *"rename of Charge"*"first deploy the running source again"* ]]
	site_deploy --accept repeats
	run ! site_undo
	[[ $output == *"rename of Invoice"*"--accept repeats"* ]]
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

@test "on three servers, health forgets the dead letters that another server has redriven" {
	site_start 3
	sed -i '/^cells = /a instances = 3' site.app
	shop_open
	for i in 2 3; do mesh_on $i cell stream lag; done
	run ! mesh_on 2 cell health stream
	shop_close orders billing
	until_so 30 cell -q health --mesh
}

@test "on three servers, a group with held messages moves, and no answer is unknown" {
	site_start 3
	shop_open
	billing_move shop money
	sed -i '/^cells = /a instances = 3' site.app
	for _ in 1 2; do
		while_buying site_deploy
		until_so 60 prints "orders/billing money 1" groups
		while_buying site_undo
		until_so 60 prints "orders/billing shop 1" groups
	done
	shop_close orders billing
	run -0 cell logs stream --mesh -n 1000
	[[ $output == *group_withdrawn* && $output != *answers_unknown* ]]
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

# noting STATUS: a subscriber of another group, which returns STATUS
noting() {
	echo 'struct [[cell::message]] event { int64_t id; };'
	echo '[[stream::subscribe("orders", group = "audit", parallel = 4, retries = 100, backoff = "20ms")]]'
	echo "static int note(struct cell_call *, const struct event *) { return $1; }"
}

# flood COMMAND...: meanwhile, sales without a number come; those are on hold
flood() {
	mesh_begin 1 "$@"
	while kill -0 "$begun" 2>/dev/null; do
		jq -nc "range(10) | {id: 0, customer: ($((n += 10)) + .)}" | cell -q stream publish orders
		sleep 0.3
	done
	mesh_await "$begun"
}

@test "the gate blames a version only for messages that the old one would have handled" {
	site_start
	subscriber=${subscriber/CELL_FAILED_PRECONDITION/CELL_UNAVAILABLE}
	subscriber=${subscriber/5m/20ms}
	subscriber=${subscriber/call, in->customer/call, in->id ? in->customer : 1}
	site_program shop <<<"#include <cell/permanent.h>$books$publisher$subscriber"
	noting 0 | site_program money
	site_cells shop money
	site_build
	site_deploy
	cell db put global.books/hold customer=1 is_final=false
	buy 1 3
	until_so 60 prints 1 bills

	site_program shop <<<"$books$publisher"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber$(noting 0)"
	site_build
	flood cell deploy --grant
	[ "$(group_of billing .cell)" = money ]
	flood cell rollout undo site --grant
	until_so 60 prints shop group_of billing .cell

	site_program money <<<"#include <cell/permanent.h>$books$subscriber$(noting CELL_INTERNAL)"
	site_build
	if flood cell deploy --grant; then return 1; fi
	[[ $(cell rollout history money) == *"deliveries, the old version 0 of"* ]]

	# A new group that has not moved has no excuse.
	site_program shop <<<"$books$publisher$(noting CELL_INTERNAL | sed s/audit/first/)"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber$(noting 0)"
	site_build
	if flood cell deploy --grant --wait 3s; then return 1; fi
	[[ $(cell rollout history shop) == *"deliveries, the old version 0 of 0"* ]]
}

# cell_rename SERVICE: shop becomes store, and back. A group is named after its service.
cell_rename() {
	site_start
	subscriber=${subscriber/group = \"billing\", /}
	site_program shop <<<"#include <cell/permanent.h>$books$publisher$subscriber"
	shop_fill shop shop-charge

	site_program store <<<"#include <cell/permanent.h>$books$publisher$subscriber"
	sed -i "s/service(\"store\")/service(\"$1\")/" store/store.c
	site_cells store
	site_add renamed 'cell.shop = store'
	site_build
	# The name of the cell changes, so the sales go straight to the topic.
	# shellcheck disable=SC2317 # while_buying calls it
	buy() { cell -q stream publish orders "{\"id\": $1, \"customer\": $2}"; }
	while_buying site_deploy
	until_so 60 prints "orders/$1-charge store 1" groups
	replay_bills_nothing orders "$1-charge"
	while_buying site_undo
	until_so 60 prints "orders/shop-charge shop 1" groups
	replay_bills_nothing orders shop-charge
	shop_close orders shop-charge
}

@test "the group of a renamed cell keeps its position and its inbox" {
	cell_rename store
}

@test "the inbox of a renamed cell knows its messages if the service keeps its name" {
	cell_rename shop
}

# misfit_is_refused TEXT [ARGUMENT...]: by the check, and before a rollout
misfit_is_refused() {
	run -1 site_deploy --check "${@:2}"
	[[ $output == *"$1"* ]]
	run -1 site_deploy "${@:2}"
	[[ $output == *"$1"*'nothing was changed'* ]]
}

@test "the check finds a message that does not fit its topic" {
	site_start
	reader='struct [[cell::message]] sale { int64_t id; const char *note; };
		[[stream::subscribe("orders")]] static int charge(struct cell_call *, const struct sale *) { return 0; }'
	site_program money <<<"$reader"
	site_cells money
	site_build
	site_program shop <<<"$publisher"
	site_cells shop
	site_build

	# The publisher comes in the same deploy, or has come before.
	site_cells shop money
	misfit_is_refused "its messages have no field 'note'"
	site_cells shop
	site_deploy
	misfit_is_refused "its messages have no field 'note'" ./money

	# A new field and its reader may come together, also with a new name of the topic.
	site_program shop <<<"${publisher/customer; /customer; const char *note; }"
	sed -i 's/"orders"/"purchases"/' shop/shop.c money/money.c
	site_cells shop money
	site_add renamed 'topic.orders = purchases'
	site_build
	site_deploy --check

	rm -r shop
	site_program shop <<<"${publisher/id, customer/id; int32_t customer}"
	sed -i 's/"orders"/"purchases"/' shop/shop.c
	sed -i 's/^cells.*/cells = shop/' site.app
	site_build
	misfit_is_refused "its field 'customer' is" --accept numbers --accept callers
}
