/* What a euro is worth in dollars. A bank's web server knows, unless it is down. */
#include <cell/cell.h>
#include <cell/egress.h>
#include <cell/resilience.h>
#include <math.h>
#include <stdlib.h>

[[cell::service("grocer")]];

/* This generates bank_get(). The manifest must list the host. */
[[egress::client(bank = "https://bank.example.org")]];

struct [[cell::message]] quote {
	double dollars;
	/* The bank did not answer, so this is its last rate. */
	bool is_old;
};

/* The last rate that this instance got from the bank, or 0 before the first. */
static double last_dollars;

/* Ask the bank once. A bad reply is CELL_UNAVAILABLE, which the attributes below retry. */
static int rate_fetch(struct cell_call *call, double *ret_dollars)
{
	struct egress_reply reply;
	const char *text;
	double dollars;
	int err;

	err = bank_get(call, "/rates/usd", NULL, &reply);
	if (err)
		return err;
	if (reply.status != 200)
		return cell_refuse(call, CELL_UNAVAILABLE, "the bank has no rate: HTTP %u",
				   reply.status);

	/* The body does not end with a NUL, which strtod() needs. */
	text = cell_arena_strndup(cell_arena(call), (const char *)reply.body, reply.n_body);
	if (!text)
		return -ENOMEM;
	dollars = strtod(text, NULL);
	if (!isfinite(dollars) || dollars <= 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "the bank's reply is not a rate");

	*ret_dollars = dollars;
	return 0;
}

/* This runs in place of rate() when all attempts have failed, or the breaker is open. */
static int rate_fallback(struct cell_call *call, struct quote *out)
{
	/* Without an earlier rate, the failure goes to the caller. */
	if (last_dollars == 0)
		return cell_error(call)->code;

	*out = (struct quote){ .dollars = last_dollars, .is_old = true };
	return 0;
}

/* Get the bank's rate, or its last one while it is down. */
[[cell::handler(idempotent = true),
  resilience::fallback(rate_fallback),
  resilience::retry(2),
  resilience::breaker(failures = 5, open = "30s"),
  resilience::timeout("2s")]]
static int rate(struct cell_call *call, struct quote *out)
{
	double dollars = 0;
	int err;

	err = rate_fetch(call, &dollars);
	if (err)
		return err;

	last_dollars = dollars;
	*out = (struct quote){ .dollars = dollars, .is_old = false };
	return 0;
}
