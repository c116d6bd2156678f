/* The program of the stories about blobs. A story may replace the bucket's arguments. */
#include <cell/blob.h>
#include <cell/cell.h>
#include <string.h>

[[cell::service("album")]];
[[blob::bucket("photos", max = "1M", readers = ["guest"])]];
[[blob::bucket("films")]];

struct [[cell::message]] request {
	const char *name, *text, *type, *sha256, *after;
	uint64_t offset, length;
	bool fails, waits;
};

struct [[cell::message]] reply {
	const char *text, *type, *sha256;
	uint64_t size;
};

static struct cell_event resumed;
static unsigned n_waiting;

/* A transaction sees its own put. It waits for Resume if the request says so. */
[[cell::handler, db::atomic]]
static int put(struct cell_call *call, const struct request *in, struct reply *out)
{
	struct cell_blob_page page;
	struct cell_blob photo;
	int err = photos_list(call, "unused/", NULL, &page);

	if (!err)
		err = photos_put(call, in->name, in->text, strlen(in->text), in->type);
	if (!err)
		err = photos_get(call, in->name, &photo);
	if (err)
		return err;
	out->text = (const char *)photo.data;
	if (in->fails)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "as requested");
	if (in->waits && n_waiting++ == 0)
		return cell_event_wait(call, &resumed);
	return 0;
}

[[cell::handler]]
static int waiting(struct cell_call *, struct reply *out)
{
	out->size = n_waiting;
	return 0;
}

[[cell::handler]]
static int resume(struct cell_call *)
{
	cell_event_set(&resumed);
	return 0;
}

[[cell::handler]]
static int get(struct cell_call *call, const struct request *in, struct reply *out)
{
	struct cell_blob photo;
	int err = photos_get(call, in->name, &photo);

	if (!err)
		*out = (struct reply){ .text = (const char *)photo.data,
				       .type = photo.type,
				       .sha256 = photo.sha256,
				       .size = photo.size };
	return err;
}

[[cell::handler]]
static int list(struct cell_call *call, const struct request *in, struct reply *out)
{
	struct cell_blob_page page;
	int err = photos_list(call, in->name, in->after, &page);

	out->text = "";
	for (size_t i = 0; !err && i < page.n_objects; i++)
		out->text = cell_arena_printf(cell_arena(call), "%s%s;", out->text,
					      page.objects[i].name);
	return err;
}

[[cell::handler, db::atomic]]
static int drop(struct cell_call *call, const struct request *in)
{
	int err = photos_delete(call, in->name);

	if (in->fails)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "as requested");
	return err;
}

/* Streams a range of the film NAME to the film TEXT; with a TYPE, to that photo. */
[[cell::handler]]
static int copy(struct cell_call *call, const struct request *in, struct reply *out)
{
	struct cell_blob_reader *reader;
	struct cell_blob_writer *writer;
	struct cell_bytes bytes;
	struct cell_blob copied;
	int err = films_open(call, in->name, in->offset, in->length, &reader);

	if (err)
		return err;
	if (*in->type)
		err = photos_create(call, in->text, in->type, &writer);
	else
		err = films_create(call, in->text, cell_blob_of(reader)->type, &writer);
	while (!err && (err = cell_blob_read(reader, &bytes)) == 0 && bytes.len)
		err = cell_blob_write(writer, bytes.at, bytes.len);
	if (err)
		return err;
	if (in->fails)
		cell_blob_cancel(writer);
	err = cell_blob_finish(writer, in->sha256, &copied);
	if (!err)
		*out = (struct reply){ .sha256 = copied.sha256, .size = copied.size };
	return err;
}

/* Puts LENGTH small photos. */
[[cell::handler]]
static int fill(struct cell_call *call, const struct request *in)
{
	int err = 0;

	for (uint64_t i = 0; !err && i < in->length; i++) {
		const char *name =
			cell_arena_printf(cell_arena(call), "%s%" PRIu64, in->name, i);

		err = photos_put(call, name, name, strlen(name), NULL);
	}
	return err;
}
