/* Each sale gets one mail. The build checks receipt.txt against the struct. */
#include "shop.h"

#include <stdio.h>

struct [[cell::message, mail::template("receipt.txt"),
	 security::subject(customer, of = "customer")]] receipt {
	const char *customer;
	[[security::pii]] const char *name;
	const char *euros;
	struct purchase purchase;
};

[[stream::subscribe("shop-sales", group = "shop-receipts", parallel = 32), db::atomic]]
static int mail_receipt(struct cell_call *call, const struct sale *in)
{
	char euros[32];
	struct receipt receipt = { .customer = in->customer, .euros = euros, .purchase = in->purchase };
	struct customer customer;
	int err = customer_get(call, in->customer, &customer);

	if (err)
		return err;
	/* A customer who was forgotten meanwhile has no address. */
	if (!*customer.email)
		return 0;

	receipt.name = customer.name;
	snprintf(euros, sizeof euros, "%.2f", in->purchase.cents / 100.0);
	return receipt_send(call, customer.email, &receipt);
}
