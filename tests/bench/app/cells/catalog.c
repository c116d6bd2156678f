#include <cell/cell.h>
#include <stdio.h>

#define PRODUCTS   100
#define CATEGORIES 10

struct [[cell::message]] product_id {
	uint32_t id;
};

struct [[cell::message]] product_ids {
	size_t n_ids;
	const uint32_t *ids;
};

struct [[cell::message]] product {
	uint32_t id;
	const char *name;
	const char *description;
	const char *picture;
	uint32_t cents;
};

struct texts {
	char name[32], description[80], picture[32];
};

struct [[cell::service("catalog")]] catalog
{
	struct product products[PRODUCTS];
	struct texts texts[PRODUCTS];
};

[[cell::start]] static int fill(struct cell_call *, struct catalog *catalog)
{
	for (uint32_t id = 1; id <= PRODUCTS; id++) {
		struct texts *texts = &catalog->texts[id - 1];

		snprintf(texts->name, sizeof texts->name, "Teapot no. %u", id);
		snprintf(texts->description, sizeof texts->description,
			 "Holds %u ml. Glazed by hand, and safe in a dishwasher.",
			 300 + 10 * id);
		snprintf(texts->picture, sizeof texts->picture, "/pictures/teapot-%u.jpg",
			 id);
		catalog->products[id - 1] = (struct product){
			.id = id,
			.name = texts->name,
			.description = texts->description,
			.picture = texts->picture,
			.cents = 500 + id * 379 % 9500,
		};
	}
	return 0;
}

[[cell::handler]] static int get(struct cell_call *call, struct catalog *catalog,
				 const struct product_id *in, struct product *out)
{
	if (in->id < 1 || in->id > PRODUCTS)
		return cell_refuse(call, CELL_NOT_FOUND, "no product %u", in->id);
	*out = catalog->products[in->id - 1];
	return 0;
}

/* The products of the same category. */
[[cell::handler]] static int similar(struct cell_call *call, struct catalog *catalog,
				     const struct product_id *in, struct product_ids *out)
{
	int err = 0;

	for (size_t i = 0; i < PRODUCTS && !err; i++) {
		uint32_t id = catalog->products[i].id;

		if (id != in->id && id % CATEGORIES == in->id % CATEGORIES)
			err = cell_append(call, out->n_ids, out->ids, id);
	}
	return err;
}
