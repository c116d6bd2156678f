/* What another node sends as a bundle's inventory, or as its indexes. */
#include "registry/base/text.h"
#include "registry/bundle/inventory.h"
#include "registry/index/search.h"
#include "registry/package/shared.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_inventory(struct cell_bytes bytes)
{
	struct inventory inventory;
	struct registry_bundle bundle;

	if (inventory_parse(bytes, &inventory, NULL) < 0)
		return;
	cell_assert(inventory_describe(&inventory, &bundle, NULL) == 0);
	for (size_t i = 0; i < inventory.content.n_entries; i++) {
		const struct registry_entry *entry = &inventory.content.entries[i];
		const char *path = string_concat("/", entry->path, "/");

		cell_assert(!strstr(path, "/../") && !strstr(path, "//"));
		cell_assert(inventory_find(&inventory.content, entry->path) == entry);
	}
	for (size_t i = 0; i < inventory.n_pieces; i++)
		cell_assert(inventory.pieces[i].place.size_bytes - 1 < PIECE_BYTES);
}

static void try_indexes(struct cell_bytes bytes)
{
	struct registry_indexes message;
	struct indexes indexes;
	struct listing listing;
	struct hits hits;

	if (message_decode(memory_arena(), &registry_indexes_type, bytes, &message, NULL) <
		    0 ||
	    shared_to_indexes(&message, &indexes, NULL) < 0)
		return;
	hits = indexes_search(&indexes, &(struct strings){ 0 });
	for (size_t i = 0; i < hits.n; i++)
		(void)snapshot_find(indexes.items[0].snapshot, hits.items[i].row.name,
				    &listing, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	try_inventory((struct cell_bytes){ .at = data, .len = size });
	try_indexes((struct cell_bytes){ .at = data, .len = size });
	memory_release();
	return 0;
}
