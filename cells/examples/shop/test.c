/* `cell test` runs this on a fresh node, with the shop linked in. */
#include <assert.h>
#include <cell/cell.h>
#include <cell/mail.h>
#include <cell/test.h>
#include <stdio.h>
#include <string.h>

[[test::program]];
[[cell::remote(app = "shop")]];

#define ADA "ada@example.org"
#define ADDRESS "7 Teapot Lane"

static const struct app_customer_id ada = { .id = ADA };

static int buy(struct cell_call *call, const char *id, int32_t pieces, const char *method)
{
	const struct app_item item = { .product = "tea", .cents = 450, .pieces = pieces };
	const struct app_cart cart = {
		.customer = ADA,
		.id = id,
		.address = ADDRESS,
		.method = method,
		.n_items = 1,
		.items = &item,
	};

	return app_checkout(call, &cart);
}

static void only_a_keeper_sets_products(struct cell_call *call)
{
	const struct app_product tea = { .code = "tea", .name = "Tea", .cents = 450, .stock = 3 };

	assert(app_set_product(test_as(call, ADA), &tea) == CELL_PERMISSION_DENIED);
	assert(app_set_product(test_as(call, "keeper"), &tea) == 0);
}

static void sells_each_piece_once(struct cell_call *call)
{
	struct mail_message mail;

	test_as(call, ADA);
	assert(buy(call, "A", 3, "pm_card_visa_chargeDeclined") == CELL_FAILED_PRECONDITION);
	assert(buy(call, "B", 3, "pm_card_visa") == 0);
	assert(buy(call, "B", 3, "pm_card_visa") == 0);
	assert(buy(call, "B", 2, "pm_card_visa") == CELL_ALREADY_EXISTS);
	assert(buy(call, "C", 1, "pm_card_visa") == CELL_FAILED_PRECONDITION);

	assert(test_run_jobs() == 0);
	assert(mail_take(call, ADA, 0, &mail) == 0);
	assert(strstr(mail.text, "€13.50") && strstr(mail.text, ADDRESS));
	assert(mail_take(call, ADA, 0, &mail) == CELL_NOT_FOUND);
}

static void forgets_the_address_but_not_the_sale(struct cell_call *call)
{
	struct app_history history;

	assert(app_forget_me(test_as(call, "grace"), &ada) == CELL_PERMISSION_DENIED);
	assert(app_forget_me(test_as(call, ADA), &ada) == 0);
	assert(app_my_purchases(call, &ada, &history) == 0);
	assert(history.n_purchases == 2);
	assert(history.purchases[0].cents == 1350);
	assert(strcmp(history.purchases[0].address, "") == 0);
}

int main(void)
{
	struct cell_call *call = cell_open("test");

	only_a_keeper_sets_products(call);
	sells_each_piece_once(call);
	forgets_the_address_but_not_the_sale(call);
	puts("ok: the shop");
	return cell_exit(call, 0);
}
