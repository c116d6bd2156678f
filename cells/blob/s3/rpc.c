/* The handlers of proto/blob_s3.proto. */
#include "s3.h"

#include "../names.h"
#include "../peers.h"

#include <cell/internal/owner.h>
#include <string.h>

struct change {
	struct blob *blob;
	struct blob_s3_setting before, after;
	struct s3 s3; /* of `after` */
	bool accepts_loss;
};

static int object_check(const struct change *it, struct cell_call *call,
			const struct page *page, const struct blob_row *row)
{
	const struct blob_content content = row_content(row);
	bool has = false;
	int err = 0;

	if (strcmp(content.store, s3_store.name) != 0)
		return 0;
	if (!it->accepts_loss && *it->before.url && !it->before.off)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the present URL has objects; run `cell blob s3 --off` on each server, and move them as cell-s3(7) says");
	if (*it->after.url)
		err = s3_has(call, &it->s3, &content, &has);
	if (err || has)
		return err;
	if (!it->accepts_loss)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s/%s/%.60s would be lost; move the objects as cell-s3(7) says, or give them up with --force",
			page->program.name, row_bucket_name(call, &page->rows, row),
			row_object_name(call, row));
	s3_mark_lost(it->blob, content.id, true);
	return 0;
}

static int page_check(struct cell_call *call, const struct page *page, void *change)
{
	int err = 0;

	for (size_t i = 0; !err && i < page->n; i++)
		err = object_check(change, call, page, &page->at[i]);
	return err;
}

static int change_check(struct change *it, struct cell_call *call)
{
	const bool is_same = strcmp(it->before.url, it->after.url) == 0;
	int err = 0;

	/* This must work while the server is down. */
	if (is_same && it->after.off)
		return 0;
	if (*it->after.url)
		err = s3_setting_open(call, &it->after, &it->s3) ?: s3_check(call, &it->s3);
	if (err || (is_same && !it->before.is_restored))
		return err;
	/* After a restore, this finds the objects that were deleted since the backup. */
	it->accepts_loss |= is_same;
	return names_walk_all(it->blob, call, ROW_OBJECT, page_check, it);
}

static int on_set(struct cell_call *call, void *self, const struct blob_s3_change *in)
{
	struct change it = { .blob = self, .accepts_loss = in->forces };
	int err = owner_check(call) ?: s3_setting_read(self, call, &it.before);

	if (err)
		return err;
	if (!in->setting)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the setting is missing");
	it.after = *in->setting;
	err = change_check(&it, call) ?: s3_setting_write(self, call, &it.after);
	if (err)
		return err;
	/* The other servers then compare their settings, too. */
	it.blob->may_lack_copies = true;
	cell_event_set(&it.blob->has_work);
	return 0;
}

static int on_show(struct cell_call *call, void *self, struct blob_s3_setting *out)
{
	int err = cell_call_peer(call)->is_owner ? 0 : peer_check(self, call);

	return err ?: s3_setting_read(self, call, out);
}

static int on_check(struct cell_call *call, void *self)
{
	struct blob *blob = self;
	int err = owner_check(call);

	if (err)
		return err;
	err = s3_health_check(blob, call);
	if (err)
		cell_event_set(&blob->has_work);
	return err;
}

const struct blob_s3_handlers blob_s3_rpc = { .show = on_show,
					      .set = on_set,
					      .check = on_check };
