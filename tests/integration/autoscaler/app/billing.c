/* The cell that front.c calls. */
#include <cell/cell.h>
#include <stdlib.h>

[[cell::config(rate = 0.5, currency = "EUR")]];
[[cell::service("billing")]];

struct [[cell::message]] quote {
	double rate;
	const char *currency, *node;
};

[[cell::handler]] static int ask(struct cell_call *call, struct quote *out)
{
	out->rate = rate(call);
	out->currency = currency(call);
	out->node = getenv("CELL_NODE");
	return 0;
}
