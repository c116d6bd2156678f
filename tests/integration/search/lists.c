/* A table whose filters are lists, and its rows. */
#include <cell/cell.h>
#include <cell/search.h>

struct [[db::table, search::index]] product {
	[[db::key]] uint64_t id;
	[[search::text]] const char *name;
	size_t n_tags;
	[[search::filter]] const char *const *tags;
	size_t n_sizes;
	[[search::filter]] const int32_t *sizes;
	bool has_stars;
	[[search::filter]] double stars;
};

int main(void)
{
	const char *const tags[] = { "sale", "new", "sale", "a\",\\é" };
	const int32_t sizes[] = { -1, 9, 40 };
	const struct product rows[] = {
		{ .id = 1,
		  .name = "shoe",
		  .n_tags = 3,
		  .tags = tags,
		  .n_sizes = 2,
		  .sizes = sizes },
		{ .id = 2,
		  .name = "boot",
		  .n_tags = 2,
		  .tags = tags + 2,
		  .n_sizes = 2,
		  .sizes = sizes + 1,
		  .has_stars = true,
		  .stars = 4.5 },
		{ .id = 3, .name = "shoe", .has_stars = true, .stars = -2 },
	};
	struct cell_call *call = cell_open("shop");

	return cell_exit(call, product_put_all(call, rows, 3));
}
