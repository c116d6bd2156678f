#include "bulk.h"

#define DOCUMENT_BYTES_MAX (16u << 20)
#define COMMAND_BYTES      (4u << 20)
#define COMMAND_ITEMS      1000

int bulk_add(struct bulk *bulk, enum bulk_kind kind, bson_t *item)
{
	cell_cleanup(doc_freep) bson_t *owned = item;
	int r = 0;

	if (owned->len > DOCUMENT_BYTES_MAX)
		return cell_refuse(bulk->link->call, CELL_RESOURCE_EXHAUSTED,
				   "a document of %u bytes for %s; MongoDB takes 16 MiB",
				   owned->len, bulk->collection);
	if (bulk->items && (bulk->kind != kind || bulk->n == COMMAND_ITEMS ||
			    bulk->items->len + owned->len > COMMAND_BYTES))
		r = bulk_send(bulk);
	if (r)
		return r;
	if (!bulk->items)
		bulk->items = bson_new();
	bulk->kind = kind;
	(void)bson_append_document(bulk->items, DOC_INDEX(bulk->n++), -1, owned);
	return 0;
}

int bulk_send(struct bulk *bulk)
{
	static const struct {
		const char *command, *array;
	} words[] = {
		[BULK_INSERT] = { "insert", "documents" },
		[BULK_UPDATE] = { "update", "updates" },
		[BULK_DELETE] = { "delete", "deletes" },
	};
	bson_t *command;
	int r;

	if (!bulk->items)
		return 0;
	command = BCON_NEW(words[bulk->kind].command, BCON_UTF8(bulk->collection),
			   words[bulk->kind].array, BCON_ARRAY(bulk->items));
	bulk_deinit(bulk);
	r = link_run(bulk->link, LINK_WRITE, command, NULL);
	if (r)
		return cell_wrap(cell_error_slot(bulk->link->call), r, "%s",
				 bulk->collection);
	return 0;
}

void bulk_deinit(struct bulk *bulk)
{
	bson_destroy(cell_steal(&bulk->items));
	bulk->n = 0;
}
