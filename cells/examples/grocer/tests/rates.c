/* The grocer is linked into this test, and a mock plays the bank. See test-macros(7). */
#include <cell/cell.h>
#include <cell/egress.h>
#include <cell/test.h>
#include <stdio.h>
#include <string.h>

[[cell::remote(grocer = "grocer")]];

static bool bank_is_down;

/* This answers each web request. bank_count() counts those since bank_forget(). */
[[test::mock(egress, fetch)]]
static int bank(struct cell_call *, const struct egress_request *, struct egress_reply *out)
{
	const char *body = "1.25";

	if (bank_is_down) {
		*out = (struct egress_reply){ .status = 503 };
		return 0;
	}
	*out = (struct egress_reply){
		.status = 200,
		.n_body = strlen(body),
		.body = (const uint8_t *)body,
	};
	return 0;
}

/* Ask the grocer, which must answer. */
static struct grocer_quote quote_get(struct cell_call *call)
{
	struct grocer_quote quote;
	int err = grocer_rate(call, &quote);

	cell_assert(err == 0);
	return quote;
}

int main(void)
{
	struct cell_call *call = cell_open("rates");
	struct grocer_quote quote;

	quote = quote_get(call);
	cell_assert(quote.dollars == 1.25);
	cell_assert(!quote.is_old);

	/* The grocer tries three times, and then gives the last rate. */
	bank_is_down = true;
	bank_forget();
	quote = quote_get(call);
	cell_assert(quote.dollars == 1.25);
	cell_assert(quote.is_old);
	cell_assert(bank_count() == 3);

	/* After five failures the breaker opens, and the grocer no longer asks the bank. */
	for (int i = 0; i < 10; i++) {
		quote = quote_get(call);
		cell_assert(quote.is_old);
	}
	cell_assert(bank_count() == 5);

	puts("ok: rates");
	return cell_exit(call, 0);
}
