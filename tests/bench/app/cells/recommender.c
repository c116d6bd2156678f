#include <cell/cell.h>

#define SUGGESTIONS 4

[[cell::service("recommender"), cell::remote(catalog = "catalog")]];

struct [[cell::message]] visit {
	uint32_t user;
	uint32_t product;
};

struct [[cell::message]] product_ids {
	size_t n_ids;
	const uint32_t *ids;
};

[[cell::handler]] static int suggest(struct cell_call *call, const struct visit *in,
				     struct product_ids *out)
{
	struct catalog_product_ids similar;
	int err = catalog_similar(call, &(struct catalog_product_id){ .id = in->product },
				  &similar);

	for (size_t i = 0; !err && i < SUGGESTIONS && i < similar.n_ids; i++)
		err = cell_append(call, out->n_ids, out->ids,
				  similar.ids[(in->user + i) % similar.n_ids]);
	return err;
}
