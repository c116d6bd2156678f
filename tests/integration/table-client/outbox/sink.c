/* A ledger without tables, which only counts. */
#include <cell/cell.h>

[[cell::service("ledger")]];

struct [[cell::message]] tally {
	uint64_t runs;
};

static uint64_t runs;

[[cell::handler]]
static int credit(struct cell_call *)
{
	runs++;
	return 0;
}

[[cell::handler]]
static int count(struct cell_call *, struct tally *out)
{
	out->runs = runs;
	return 0;
}
