/*
 * What a customer has bought, as a stream of replies.
 *
 * A cursor reads rows one by one. Each cursor must be ended once, and that tells whether it
 * stopped at the last row or at an error.
 */
#include "tables.h"

[[cell::service("grocer")]];

/* One product of one purchase. */
struct [[cell::message]] entry {
	uint64_t purchase;
	const char *product;
	int64_t pieces;
	/* In cents. */
	int64_t total;
};

/* Send an entry for each line of a purchase. */
static int lines_send(struct cell_call *call, uint64_t purchase_id, struct entry_sink *out)
{
	struct line_cursor lines = line_each_of_purchase(call, purchase_id);
	const struct line *line;

	while ((line = line_next(&lines))) {
		struct entry entry = {
			.purchase = purchase_id,
			.product = line->product,
			.pieces = line->pieces,
			.total = line->total,
		};
		int err = entry_send(out, &entry);

		if (err) {
			(void)line_end(&lines);
			return err;
		}
	}
	return line_end(&lines);
}

/* List all that a customer has bought. The request needs only the customer's id. */
[[cell::handler(idempotent = true)]]
static int history(struct cell_call *call, const struct customer *in, struct entry_sink *out)
{
	struct purchase_cursor purchases = purchase_by_customer(call, in->id);
	const struct purchase *purchase;

	while ((purchase = purchase_next(&purchases))) {
		int err = lines_send(call, purchase->id, out);

		if (err) {
			(void)purchase_end(&purchases);
			return err;
		}
	}
	return purchase_end(&purchases);
}
