/* Each handler fails for good with a transient status. With IN_TEST, a test runs them. */
#include <cell/cell.h>
#include <cell/jobs.h>

[[cell::service("desk")]];

struct [[cell::message, stream::topic("cards")]] card {
	uint64_t number;
};

static int decline(struct cell_call *call)
{
	return cell_permanent(call, cell_refuse(call, CELL_UNAVAILABLE, "the card is void"));
}

[[jobs::task(backoff = "1h"), db::atomic]]
static int charge(struct cell_call *call, const struct card *in)
{
	return in->number ? decline(call) : cell_permanent(call, -ENOENT);
}

[[stream::subscribe("cards", group = "checks", backoff = "5m"), db::atomic]]
static int verify(struct cell_call *call, const struct card *)
{
	return decline(call);
}

[[jobs::step]]
static int reserve(struct cell_call *call, const struct card *)
{
	return decline(call);
}

[[jobs::workflow(backoff = "1h")]]
static int book(struct cell_call *call, const struct card *in)
{
	return reserve(call, in);
}

#ifdef IN_TEST
#include <cell/test.h>

[[test::program]];

int main(void)
{
	struct cell_call *call = cell_open("tested");
	const struct card card = { .number = 1 };

	return cell_exit(call, charge_later(call, &card, NULL) ?: card_publish(call, &card) ?: test_run_jobs());
}
#endif
