/* Accounts as events. FEE is what a deposit costs; SPARE marks what a test removes. */
#include <cell/events.h>
#include <cell/extend.h>

[[cell::service("bank")]];

#define FEE 0

struct [[events::aggregate(snapshot = 100)]] account {
	int64_t balance;
	uint64_t trail; /* depends on the order of the events */
	const char *owner;
};

struct [[cell::message]] deposited { int64_t cents; };
struct [[cell::message]] named { const char *owner; int32_t age; }; /* SPARE */

static uint64_t n_applied;

[[events::apply]] static void on_deposit(struct account *a, const struct deposited *e)
{
	a->balance += e->cents - FEE;
	a->trail = a->trail * 31 + (uint64_t)e->cents;
	n_applied++;
}

[[events::apply]] static void on_name(struct account *a, const struct named *e) { a->owner = e->owner; } /* SPARE */

struct [[cell::message]] order {
	uint64_t id, count, version;
	int64_t cents;
	const char *owner;
};

struct [[cell::message]] seen {
	int64_t balance;
	uint64_t version, applied, micros;
	const char *owner;
};

[[cell::handler]] static int name(struct cell_call *call, const struct order *in) { return account_emit_named(call, in->id, &(struct named){ in->owner, 1 }); } /* SPARE */

/* COUNT deposits, or one. Nobody may overdraw. */
[[cell::handler, db::atomic]]
static int deposit(struct cell_call *call, const struct order *in)
{
	struct account account;
	int err = 0;

	for (uint64_t i = 0; !err && i < (in->count ?: 1); i++)
		err = account_emit_deposited(call, in->id, &(struct deposited){ in->cents ?: (int64_t)i });
	if (!err && in->cents < 0)
		err = account_load(call, in->id, &account)
			      ?: account.balance < 0 ? cell_refuse(call, CELL_OUT_OF_RANGE, "no cover") : 0;
	return err;
}

[[cell::handler]]
static int load(struct cell_call *call, const struct order *in, struct seen *out)
{
	const uint64_t before = n_applied, began_ns = cell_now_ns();
	struct account account;
	int err = account_load(call, in->id, &account);

	if (err)
		return err;
	*out = (struct seen){ account.balance, 0, n_applied - before,
			      (cell_now_ns() - began_ns) / 1000, account.owner };
	return account_version(call, in->id, &out->version);
}

/* An account with the deposits 0, 1, ... in orders of COUNT. Each VERSIONth state is compared. */
[[cell::handler]]
static int compare(struct cell_call *call, const struct order *in, struct seen *out)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct account replayed = { 0 }, loaded;
	uint64_t last = 0;
	int err = account_version(call, in->id, &last);

	for (uint64_t version = 0; !err && version <= last; version++) {
		if (version % in->version == 0 || last - version < 3) {
			err = account_load_at(call, in->id, version, &loaded);
			if (!err && (loaded.balance != replayed.balance || loaded.trail != replayed.trail))
				return cell_refuse(call, CELL_DATA_LOSS, "version %" PRIu64, version);
			out->version++;
			cell_rewind(call, mark);
		}
		on_deposit(&replayed, &(struct deposited){ (int64_t)(version % in->count) });
	}
	return err;
}

/* All accounts with the same last digit share a row. */
struct [[cell::message, db::table, db::crud]] branch {
	[[db::key]] uint64_t digit;
	int64_t cents;
};

[[events::projection("account", table = branch)]]
static int keep_branches(struct cell_call *call, const struct events_event *event)
{
	struct branch branch = { (uint64_t)(event->id[__builtin_strlen(event->id) - 1] - '0'), 0 };
	struct deposited deposited;
	int err;

	if (account_decode_deposited(call, event, &deposited) == CELL_NOT_FOUND)
		return 0;
	err = branch_get(call, branch.digit, &branch);
	branch.cents += deposited.cents - FEE;
	return err && err != CELL_NOT_FOUND ? err : branch_put(call, &branch);
}
