/* What a euro is worth in dollars. A bank's web server knows, unless it is down. */
#include <cell/cell.h>
#include <cell/egress.h>
#include <cell/resilience.h>
#include <stdlib.h>

[[cell::service("shop")]];
[[egress::client(bank = "https://bank.example.org")]];

struct [[cell::message]] quote { double dollars; bool is_old; };

static double last;

static int last_rate(struct cell_call *call, struct quote *out)
{
	*out = (struct quote){ last, true };
	return last ? 0 : cell_error(call)->code;
}

[[cell::handler(idempotent = true), resilience::retry(2), resilience::timeout("2s"),
  resilience::breaker(failures = 5, open = "30s"), resilience::fallback(last_rate)]]
static int rate(struct cell_call *call, struct quote *out)
{
	struct egress_reply reply;
	int err = bank_get(call, "/rates/usd", NULL, &reply);

	if (!err && reply.status == 200)
		out->dollars = atof(cell_arena_strndup(cell_arena(call), (const char *)reply.body, reply.n_body) ?: "");
	if (!err && !(out->dollars > 0))
		return cell_refuse(call, CELL_UNAVAILABLE, "the bank has no rate: HTTP %u", reply.status);
	last = err ? last : out->dollars;
	return err;
}
