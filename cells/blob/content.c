#include "content.h"

#include "client/rows.h"
#include "layout.h"
#include "s3/s3.h"

#include <string.h>

static const struct content_store *const stores[] = { &disk_store, &s3_store };

int content_store_current(struct blob *blob, struct cell_call *call,
			  const struct content_store **ret_store)
{
	struct blob_s3_setting setting;
	int err = s3_setting_read(blob, call, &setting);

	if (err)
		return err;
	*ret_store = *setting.url && !setting.off ? &s3_store : &disk_store;
	return 0;
}

/* A program writes its own rows, so CONTENT may be anything. NULL: the error is in CALL. */
static const struct content_store *store_of(struct cell_call *call,
					    const struct blob_content *content)
{
	if (!id_is_valid(content->id)) {
		(void)cell_refuse(call, CELL_INVALID_ARGUMENT, "that is no id of a content");
		return NULL;
	}
	for (size_t i = 0; i < sizeof stores / sizeof *stores; i++)
		if (strcmp(stores[i]->name, content->store) == 0)
			return stores[i];
	(void)cell_refuse(call, CELL_FAILED_PRECONDITION,
			  "this release does not know the store '%.20s'", content->store);
	return NULL;
}

int content_read(struct blob *blob, struct cell_call *call,
		 const struct blob_content *content, uint64_t offset, uint64_t length,
		 struct content_sink sink)
{
	const struct content_store *store = store_of(call, content);
	int err;

	if (!store)
		return cell_error(call)->code;
	err = range_fit(call, content->size_bytes, offset, &length);
	if (err || !length)
		return err;
	err = store->read(blob, call, content, offset, length, sink);
	if (!err)
		blob->read_bytes += length;
	return err;
}

int content_remove(struct blob *blob, struct cell_call *call,
		   const struct blob_content *content)
{
	const struct content_store *store = store_of(call, content);

	if (!store)
		return cell_error(call)->code;
	return store->remove(blob, call, content);
}
