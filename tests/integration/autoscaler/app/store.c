/* A cell with each kind of state. */
#include <cell/cell.h>
#include <cell/jobs.h>
#include <cell/search.h>

[[cell::service("store")]];

struct [[db::table, search::index(language = "english")]] article
{
	[[db::key]] uint64_t id;
	[[search::text]] const char *name;
};

struct [[db::table(replicate = "raft")]] account
{
	[[db::key]] uint64_t id;
};

struct [[db::table(replicate = "raft")]] bill
{
	[[db::key]] uint64_t id;
	[[db::ref("account")]] uint64_t account;
};

struct [[db::table(replicate = "gossip")]] visit
{
	[[db::key]] uint64_t id;
};

struct [[cell::message, stream::topic("orders", replicate = "raft")]] order
{
	uint64_t id;
};

struct [[cell::message, stream::topic("notes")]] note
{
	uint64_t id;
};

/* Order 13 becomes a dead letter. */
[[stream::subscribe("orders", group = "billing", retries = 0)]] static int charge(
	struct cell_call *call, const struct order *in)
{
	if (in->id == 13)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "unlucky");
	return bill_put(call, &(struct bill){ .id = in->id, .account = in->id });
}

[[jobs::cron("0 3 1 7 *")]] static int tidy(struct cell_call *)
{
	return 0;
}

[[cell::handler, http::post("/orders", public = true)]] static int place(
	struct cell_call *call, const struct order *in)
{
	return article_put(call, &(struct article){ .id = in->id, .name = "tea" })
		       ?: account_put(call, &(struct account){ .id = in->id })
		       ?: visit_put(call, &(struct visit){ .id = in->id })
		       ?: note_publish(call, &(struct note){ .id = in->id })
		       ?: order_publish(call, in);
}
