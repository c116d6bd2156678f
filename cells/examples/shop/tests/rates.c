/* rates.c is linked into this test, and a mock plays the bank. */
#include <assert.h>
#include <cell/cell.h>
#include <cell/egress.h>
#include <cell/test.h>
#include <stdio.h>

[[cell::remote(shop = "shop")]];

static bool is_down;

[[test::mock(egress, fetch)]]
static int bank(struct cell_call *, const struct egress_request *, struct egress_reply *out)
{
	*out = (struct egress_reply){ is_down ? 503 : 200, .n_body = 4, .body = (const uint8_t *)"1.25" };
	return 0;
}

int main(void)
{
	struct cell_call *call = cell_open("rates");
	struct shop_quote quote;

	assert(shop_rate(call, &quote) == 0 && quote.dollars == 1.25 && !quote.is_old);

	/* Three attempts, and then the last rate. */
	is_down = true;
	bank_forget();
	assert(shop_rate(call, &quote) == 0 && quote.dollars == 1.25 && quote.is_old);
	assert(bank_count() == 3);

	/* After five failures, the bank is left alone. */
	for (int i = 0; i < 10; i++)
		assert(shop_rate(call, &quote) == 0 && quote.is_old);
	assert(bank_count() == 5);
	puts("ok: rates");
	return cell_exit(call, 0);
}
