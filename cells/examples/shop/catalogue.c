/* The goods: anybody may search them, and a keeper may change them. */
#include "shop.h"

#include <cell/blob.h>

[[auth::role("keeper", may = ["products:write"])]];

/* A photo is named by its product's code. */
[[blob::bucket("photos", max = "20M")]];
[[image::variant("thumb", of = "photos", width = 480, height = 360, crop = true)]];

struct [[cell::message]] query {
	const char *text;
};

/* A product as visitors see it. */
struct [[cell::message]] offer {
	const char *code, *name, *description, *photo_url;
	int64_t cents;
	bool in_stock;
};

struct [[cell::message]] catalogue {
	size_t n_offers;
	const struct offer *offers;
};

static int offer_append(struct cell_call *call, struct catalogue *catalogue,
			const struct product *product)
{
	struct offer offer = {
		.code = product->code,
		.name = product->name,
		.description = product->description,
		.cents = product->cents,
		.in_stock = product->stock > 0,
	};
	int err = thumb_url(call, product->code, NULL, &offer.photo_url);

	if (err)
		return err;
	return cell_append(call, catalogue->n_offers, catalogue->offers, offer);
}

/* The products that fit a text, or any. The cache answers until a product changes. */
[[cell::handler(idempotent = true), http::get("/products", public = true),
  cache::memoize(ttl = "10m", until = "product:*")]]
static int browse(struct cell_call *call, const struct query *in, struct catalogue *out)
{
	const struct cell_search_options options = { .browse = true, .prefix = true, .limit = 100 };
	struct product_hit_cursor hits = product_search(call, in->text, &options);
	const struct product_hit *hit;

	while ((hit = product_hit_next(&hits))) {
		int err = offer_append(call, out, hit->row);

		if (err) {
			(void)product_hit_end(&hits);
			return err;
		}
	}
	return product_hit_end(&hits);
}

/* Add or change a product. The entry in the audit trail commits with it. */
[[cell::handler, http::put("/products/{code}"), auth::require("products:write"),
  audit::log("product_set"), db::atomic]]
static int set_product(struct cell_call *call, const struct product *in)
{
	/* A code that cannot name a photo would make browse() fail. */
	const char *url;

	return thumb_url(call, in->code, NULL, &url) ?: product_put(call, in);
}
