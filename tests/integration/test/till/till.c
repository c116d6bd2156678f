/* A service with subscribers, a task and a projection. */
#include <cell/cell.h>
#include <cell/events.h>
#include <cell/jobs.h>
#include <string.h>

[[cell::service("till"), cell::remote(payment = "payment")]];

struct [[cell::message]] sale { const char *card; int64_t n_repeats; };
struct [[cell::message]] tally { int64_t n_billed_here, n_rows, n_projected; };
struct [[cell::message, stream::topic("sales", key = card)]] sold {
	const char *card;
	int64_t n_repeats;
};
struct [[db::table]] bill { [[db::key]] const char *card; };
struct [[db::table]] view { [[db::key]] const char *id; };
struct [[events::aggregate]] shelf { int64_t n; };
struct [[cell::message]] stocked { int64_t n; };

[[db::query("SELECT count(*) FROM bill")]]
int bills_count(struct cell_call *call, int64_t *ret);
[[db::query("SELECT count(*) FROM view")]]
int views_count(struct cell_call *call, int64_t *ret);

static int64_t n_billed_here;

[[cell::handler, auth::optional, db::atomic]]
static int sell(struct cell_call *call, const struct sale *in)
{
	return sold_publish(call, &(struct sold){ .card = in->card, .n_repeats = in->n_repeats });
}

[[jobs::task, db::atomic]]
static int repeat(struct cell_call *call, const struct sale *in)
{
	return sold_publish(call, &(struct sold){ .card = in->card, .n_repeats = in->n_repeats });
}

[[stream::subscribe("sales", group = "billing", retries = 2, backoff = "5m")]]
static int charge(struct cell_call *call, const struct sold *in)
{
	const struct payment_order order = { .cents = 45, .card = cell_call_value(call, "cell-key") };
	int err = payment_charge(call, &order, &(struct payment_receipt){ 0 });

	if (err)
		return err;
	n_billed_here++;
	return bill_put(call, &(struct bill){ .card = in->card });
}

[[stream::subscribe("sales", group = "repeats"), db::atomic]]
static int plan(struct cell_call *call, const struct sold *in)
{
	const struct sale next = { .card = in->card, .n_repeats = in->n_repeats - 1 };

	if (strcmp(in->card, "relay") == 0)
		return sold_publish(call, &(struct sold){ .card = "relayed" });
	if (!in->n_repeats)
		return 0;
	return repeat_later(call, &next, NULL);
}

[[events::apply]] static void on_stocked(struct shelf *shelf, const struct stocked *event)
{
	shelf->n += event->n;
}

[[cell::handler, db::atomic]]
static int stock(struct cell_call *call)
{
	return shelf_emit_stocked(call, 1, &(struct stocked){ .n = 1 });
}

[[events::projection("shelf", table = view)]]
static int show(struct cell_call *call, const struct events_event *in)
{
	int err = payment_now(call, &(struct payment_moment){ 0 });

	return err ?: view_put(call, &(struct view){ .id = in->id });
}

[[cell::handler]]
static int count(struct cell_call *call, struct tally *out)
{
	out->n_billed_here = n_billed_here;
	return bills_count(call, &out->n_rows) ?: views_count(call, &out->n_projected);
}
