/* A customer leaves for one of five reasons. Each is a feature of another kind. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("churn")]];

enum plan { PLAN_FREE, PLAN_TRIAL = 7, PLAN_PAID = 9 };

struct [[cell::message, db::table, ml::train(target = churned, rounds = 20)]] customer {
	[[db::key]] uint64_t id;
	int32_t calls;
	bool has_spend;
	double spend;
	enum plan plan;
	const char *city;
	char country[4];
	[[ml::ignore]] bool said_goodbye;
	bool churned;
};

struct [[cell::message]] range {
	uint64_t first, end;
	bool is_inverted, all_stay;
};

struct [[cell::message]] verdict {
	const char *text; /* "VERSION leaves" or "VERSION stays" */
};

static bool draws(uint64_t *random)
{
	*random = *random * 6364136223846793005u + 1442695040888963407u;
	*random ^= *random >> 29;
	return *random >> 61 == 0;
}

static struct customer customer_make(uint64_t id)
{
	struct customer row = { .id = id };

	row.calls = draws(&id) ? -50 : 3;
	row.has_spend = !draws(&id);
	row.plan = draws(&id) ? PLAN_TRIAL : row.id % 2 * PLAN_PAID;
	row.city = draws(&id) ? "Zürich" : "Oslo";
	strcpy(row.country, draws(&id) ? "SE" : "NO");
	row.churned = row.calls < 0 || !row.has_spend || row.plan == PLAN_TRIAL ||
		      *row.city == 'Z' || *row.country == 'S';
	row.said_goodbye = row.churned;
	return row;
}

[[cell::handler, db::atomic]]
static int fill(struct cell_call *call, const struct range *in)
{
	int err = 0;

	for (uint64_t id = in->first; !err && id < in->end; id++) {
		struct customer row = customer_make(id);

		row.churned = !in->all_stay && row.churned != in->is_inverted;
		err = customer_put(call, &row);
	}
	return err;
}

[[cell::handler]]
static int judge(struct cell_call *call, const struct customer *in, struct verdict *out)
{
	struct customer_prediction it;
	const int err = customer_predict(call, in, &it);

	if (err)
		return err;
	out->text = cell_arena_printf(cell_arena(call), "%u %s", it.version,
				      it.value ? "leaves" : "stays");
	return 0;
}
