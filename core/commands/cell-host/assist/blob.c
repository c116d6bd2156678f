/* The steps that read and write the objects of buckets. */
#include "inside.h"

#include <cell/blob.h>
#include <inttypes.h>

/* Value I of the step. One that is left out is empty. */
static const struct assist_value *value_at(const struct step *step, size_t i)
{
	static const struct assist_value none = { .text = "" };

	return i < step->in->n_values ? &step->in->values[i] : &none;
}

static int object_give(const struct step *step, const struct cell_blob *object)
{
	struct cell_arena *arena = cell_arena(step->call);
	const char *const texts[] = { object->name, object->type, object->sha256,
				      cell_arena_printf(arena, "%" PRIu64, object->size),
				      cell_arena_printf(arena, "%" PRId64,
							(int64_t)object->stored) };
	int r = 0;

	for (size_t i = 0; r == 0 && i < sizeof texts / sizeof *texts; i++) {
		struct cell_bytes text = { .at = (const uint8_t *)texts[i] };

		if (!text.at)
			return no_memory(cell_error_slot(step->call), "an object");
		text.len = strlen(texts[i]);
		r = cell_append(step->call, step->out->n_rows, step->out->rows, text);
	}
	return r;
}

int step_blob_stat(const struct step *step)
{
	const struct cell_blob_bucket *bucket = step_find_bucket(step);
	struct cell_blob object;

	if (!bucket)
		return CELL_FAILED_PRECONDITION;
	return cell_blob_stat(step->call, bucket, step->in->text, &object)
		       ?: object_give(step, &object);
}

int step_blob_list(const struct step *step)
{
	const struct cell_blob_bucket *bucket = step_find_bucket(step);
	struct cell_blob_page page;
	int r;

	if (!bucket)
		return CELL_FAILED_PRECONDITION;
	r = cell_blob_list(step->call, bucket, step->in->text, value_at(step, 0)->text,
			   &page);
	if (r != 0)
		return r;
	step->out->text = (const uint8_t *)page.next;
	step->out->n_text = strlen(page.next);
	for (size_t i = 0; r == 0 && i < page.n_objects; i++)
		r = object_give(step, &page.objects[i]);
	return r;
}

int step_blob_delete(const struct step *step)
{
	const struct cell_blob_bucket *bucket = step_find_bucket(step);

	if (!bucket)
		return CELL_FAILED_PRECONDITION;
	return cell_blob_delete(step->call, bucket, step->in->text);
}

/* ---- blocks ---- */

static bool count_read(const struct assist_value *value, uint64_t *ret_count)
{
	*ret_count = value->has_integer ? (uint64_t)value->integer : value->natural;
	return value->has_natural || (value->has_integer && value->integer >= 0);
}

int blob_enter(const struct step *step, struct open_blob *blob)
{
	const struct cell_blob_bucket *bucket = step_find_bucket(step);
	uint64_t offset, length;

	if (!bucket)
		return CELL_FAILED_PRECONDITION;
	if (step->in->op == ASSIST_OP_BLOB_CREATE)
		return cell_blob_create(step->call, bucket, step->in->text,
					value_at(step, 0)->text, &blob->writer);
	if (!count_read(value_at(step, 0), &offset) ||
	    !count_read(value_at(step, 1), &length))
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: an offset and a length are whole numbers from 0 on",
				   bucket->name);
	return cell_blob_open(step->call, bucket, step->in->text, offset, length,
			      &blob->reader);
}

static int bytes_give(const struct step *step, struct cell_blob_reader *reader)
{
	struct cell_bytes bytes = { 0 };
	int r = cell_blob_read(reader, &bytes) ?: object_give(step, cell_blob_of(reader));

	if (r != 0 || !bytes.len)
		return r;
	return cell_append(step->call, step->out->n_rows, step->out->rows, bytes);
}

int blob_step(const struct step *step, const struct open_blob *blob)
{
	if (step->in->op == ASSIST_OP_BLOB_WRITE && blob->writer)
		return cell_blob_write(blob->writer, step->in->body, step->in->n_body);
	if (step->in->op == ASSIST_OP_BLOB_READ && blob->reader)
		return bytes_give(step, blob->reader);
	return cell_refuse(step->call, CELL_FAILED_PRECONDITION,
			   "step %d does not fit the open object", (int)step->in->op);
}

int blob_leave(const struct open_blob *blob, int status)
{
	if (blob->reader)
		cell_blob_close(blob->reader);
	else if (status != 0)
		cell_blob_cancel(blob->writer);
	else
		return cell_blob_finish(blob->writer, NULL, NULL);
	return status;
}
