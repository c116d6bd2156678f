/* A customer buys a cart of products. */
#include "tables.h"

[[cell::service("grocer")]];

struct [[cell::message]] item {
	/* The product's code. */
	const char *product;
	int64_t pieces;
};

struct [[cell::message]] cart {
	uint64_t customer;
	size_t n_items;
	const struct item *items;
};

struct [[cell::message]] bill {
	uint64_t purchase;
	/* In cents. */
	int64_t total;
};

/*
 * Take ITEM out of stock, and add it to BILL and its purchase. Nothing here asks whether
 * there is enough: the table's check refuses a stock below zero.
 */
static int item_sell(struct cell_call *call, const struct item *item, struct bill *bill)
{
	struct product product;
	struct line line;
	int64_t cost;
	int err;

	err = product_get(call, item->product, &product);
	if (err)
		return err;

	/* The client may send any number of pieces, so each result can overflow. */
	if (__builtin_sub_overflow(product.stock, item->pieces, &product.stock) ||
	    __builtin_mul_overflow(product.price, item->pieces, &cost) ||
	    __builtin_add_overflow(bill->total, cost, &bill->total))
		return cell_refuse(call, CELL_OUT_OF_RANGE, "too many pieces of %s",
				   product.code);

	err = product_update(call, &product);
	if (err)
		return err;

	line = (struct line){
		.purchase = bill->purchase,
		.product = product.code,
		.pieces = item->pieces,
		.price = product.price,
	};
	return line_insert(call, &line);
}

/* Sell the whole cart at the prices of the moment, or sell nothing. */
[[cell::handler, db::atomic]]
static int checkout(struct cell_call *call, const struct cart *in, struct bill *out)
{
	struct purchase purchase = { .customer = in->customer };
	int err;

	if (in->n_items == 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the cart is empty");

	/* The insert sets purchase.id. */
	err = purchase_insert(call, &purchase);
	if (err)
		return err;
	*out = (struct bill){ .purchase = purchase.id, .total = 0 };

	/* db::atomic commits all writes when the handler returns 0, or else none. */
	for (size_t i = 0; i < in->n_items; i++) {
		err = item_sell(call, &in->items[i], out);
		if (err)
			return err;
	}
	return 0;
}
