/* A cell without tables, which searches the shop's. */
#include <cell/cell.h>
#include <search.cell.h>

[[cell::service("visitor")]];

[[cell::handler]]
static int try(struct cell_call *call)
{
	struct search_request in = { .table = &(struct table_table_ref){ .store = "shop", .name = "product" },
				     .text = (const uint8_t *)"red", .n_text = 3 };

	return search_find(call, &in, &(struct search_found){ 0 });
}
