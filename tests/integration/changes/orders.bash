# A shop that publishes its orders and bills them, for the stories of topics and groups.
# shellcheck disable=SC2154 # bats and the libraries set them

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

# shop_fill CELL [GROUP]: two messages wait for it, one is a dead letter, and three later ones are billed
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
	until_so 60 prints "orders/${2:-billing} $1 1" groups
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
	# A restart ends the wait for a retry. After a move, any server may be the one that waits.
	for node in $(seq "$site_nodes"); do mesh_on "$node" cell -q retire stream; done
	until_so 60 prints 0 lag .lag
	cell stream redrive "$1" "$2"
	[ "$(bills)" = "$sold" ]
	[ "$(bills --where 'sale <= 6')" = 6 ]
}

# replay_bills_nothing TOPIC GROUP: the inbox knows each sale that was billed
replay_bills_nothing() {
	cell -q retire stream
	until_so 60 cell stream seek "$1" "$2" start
	until_so 60 prints true lag ".delivered >= $((sold - 3))"
	[ "$(bills)" = $((sold - 3)) ]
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
