/* A product's page, with the user's cart and suggestions. It takes 21 calls in three steps.
 */
#include <cell/cell.h>

#define OFFERS_MAX 32

[[cell::service("front"), cell::remote(catalog = "catalog"), cell::remote(carts = "carts"),
  cell::remote(recommender = "recommender"), cell::remote(shipping = "shipping"),
  cell::remote(currency = "currency")]];

struct [[cell::message]] visit {
	uint32_t product;
	uint32_t user;
	const char *currency;
};

struct [[cell::message]] offer {
	uint32_t id;
	const char *name;
	const char *description;
	const char *picture;
	uint32_t cents;
	uint32_t count;
};

struct [[cell::message]] page {
	struct offer product;
	size_t n_cart;
	const struct offer *cart;
	size_t n_suggested;
	const struct offer *suggested;
	const char *currency;
	uint32_t shipping;
	uint32_t total;
};

/* What the calls for one page have brought so far. */
struct draft {
	const struct visit *visit;
	struct carts_cart cart;
	struct recommender_product_ids suggested;
	struct shipping_parcel parcel;
	struct shipping_money postage;
	size_t n_offers; /* the product, the cart, then the suggestions */
	struct offer *offers;
	struct catalog_product products[OFFERS_MAX];
	struct currency_money prices[OFFERS_MAX + 1]; /* the postage is last */
};

static int list_offers(struct cell_call *call, struct draft *draft)
{
	struct offer *offer;

	draft->n_offers = 1 + draft->cart.n_items + draft->suggested.n_ids;
	if (draft->n_offers > OFFERS_MAX)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "too many products for a page");
	offer = draft->offers =
		cell_arena_alloc(cell_arena(call), draft->n_offers * sizeof *offer);
	if (!offer)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory for the page");

	*offer++ = (struct offer){ .id = draft->visit->product };
	draft->parcel.user = draft->visit->user;
	for (size_t i = 0; i < draft->cart.n_items; i++) {
		const struct carts_item *item = &draft->cart.items[i];

		*offer++ = (struct offer){ .id = item->product, .count = item->count };
		draft->parcel.pieces += item->count;
	}
	for (size_t i = 0; i < draft->suggested.n_ids; i++)
		*offer++ = (struct offer){ .id = draft->suggested.ids[i] };
	return 0;
}

/* The request for prices[I]. */
static struct currency_conversion conversion(const struct draft *draft, size_t i)
{
	return (struct currency_conversion){
		.cents =
			i < draft->n_offers ? draft->products[i].cents : draft->postage.cents,
		.to = draft->visit->currency,
	};
}

static void finish(struct draft *draft, struct page *out)
{
	out->currency = draft->visit->currency;
	out->total = out->shipping = draft->prices[draft->n_offers].cents;
	for (size_t i = 0; i < draft->n_offers; i++) {
		struct offer *offer = &draft->offers[i];

		offer->name = draft->products[i].name;
		offer->description = draft->products[i].description;
		offer->picture = draft->products[i].picture;
		offer->cents = draft->prices[i].cents;
		out->total += offer->count * offer->cents;
	}
	out->product = draft->offers[0];
	out->n_cart = draft->cart.n_items;
	out->cart = draft->offers + 1;
	out->n_suggested = draft->suggested.n_ids;
	out->suggested = out->cart + out->n_cart;
}

/* One call after the other. */
[[cell::handler, http::get("/serial/{product}", public = true)]] static int serial(
	struct cell_call *call, const struct visit *in, struct page *out)
{
	struct recommender_visit visit = { .user = in->user, .product = in->product };
	struct draft draft = { .visit = in };
	int err;

	err = carts_get(call, &(struct carts_user){ .id = in->user }, &draft.cart)
		      ?: recommender_suggest(call, &visit, &draft.suggested)
		      ?: list_offers(call, &draft);
	if (err)
		return err;

	for (size_t i = 0; i < draft.n_offers; i++) {
		struct catalog_product_id id = { .id = draft.offers[i].id };

		err = catalog_get(call, &id, &draft.products[i]);
		if (err)
			return err;
	}
	err = shipping_quote(call, &draft.parcel, &draft.postage);
	if (err)
		return err;

	for (size_t i = 0; i <= draft.n_offers; i++) {
		struct currency_conversion request = conversion(&draft, i);

		err = currency_convert(call, &request, &draft.prices[i]);
		if (err)
			return err;
	}
	finish(&draft, out);
	return 0;
}

/* All calls of a step at once. */
[[cell::handler, http::get("/parallel/{product}", public = true)]] static int parallel(
	struct cell_call *call, const struct visit *in, struct page *out)
{
	struct recommender_visit visit = { .user = in->user, .product = in->product };
	struct draft draft = { .visit = in };
	struct carts_get_future cart;
	struct recommender_suggest_future suggested;
	struct catalog_get_future products[OFFERS_MAX];
	struct shipping_quote_future postage;
	struct currency_convert_future prices[OFFERS_MAX + 1];
	int err;

	cart = carts_get_start(call, &(struct carts_user){ .id = in->user });
	suggested = recommender_suggest_start(call, &visit);
	err = carts_get_wait(&cart, &draft.cart)
		      ?: recommender_suggest_wait(&suggested, &draft.suggested)
		      ?: list_offers(call, &draft);
	if (err)
		return err;

	for (size_t i = 0; i < draft.n_offers; i++) {
		struct catalog_product_id id = { .id = draft.offers[i].id };

		products[i] = catalog_get_start(call, &id);
	}
	postage = shipping_quote_start(call, &draft.parcel);
	for (size_t i = 0; i < draft.n_offers && !err; i++)
		err = catalog_get_wait(&products[i], &draft.products[i]);
	err = err ?: shipping_quote_wait(&postage, &draft.postage);
	if (err)
		return err;

	for (size_t i = 0; i <= draft.n_offers; i++) {
		struct currency_conversion request = conversion(&draft, i);

		prices[i] = currency_convert_start(call, &request);
	}
	for (size_t i = 0; i <= draft.n_offers && !err; i++)
		err = currency_convert_wait(&prices[i], &draft.prices[i]);
	if (err)
		return err;
	finish(&draft, out);
	return 0;
}
