#include "variant.h"

#include "../digest.h"
#include "../disk.h"
#include "image.cell.h"
#include "variant_file.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/optional.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <string.h>

/* Each holds buffers, and maybe a request to S3. The cell image works on two at once. */
#define CONVERSIONS_MAX   4
#define WAITING_MAX       256
#define CONVERSION_MS     120000
#define VARIANT_MAX_BYTES (65 << 20) /* a PNG of the largest size that does not compress */
#define REFUSAL_SUFFIX    ".refusal"
/* Before the recipe of an older cell's result. No later request looks for that file. */
#define OUTDATED_PREFIX "outdated-"

struct conversion {
	struct list node;
	struct blob *blob;
	const struct blob_permit *permit;
	const struct blob_content *original;
	const char *path;
	const char *refusal_path; /* says why there is no image, so it is tried once */
	const char *outdated_recipe, *outdated_path;
	struct image_convert_stream stream;
	int send_error;
	bool is_current; /* the cell image has the revision that the cache needs */
	bool is_orphan;  /* the original was removed meanwhile */
};

static int piece_send(void *userdata, struct cell_bytes bytes)
{
	struct conversion *conversion = userdata;
	const struct image_original piece = { .content = bytes.at, .n_content = bytes.len };

	conversion->send_error = image_convert_send(&conversion->stream, &piece);
	return conversion->send_error;
}

/* Returns only the errors of reading. Those of the stream come with its end. */
static int original_send(struct cell_call *call, struct conversion *conversion)
{
	const struct blob_permit *permit = conversion->permit;
	const struct image_original head = {
		.bucket = cell_arena_printf(cell_arena(call), "%s/%s", permit->key->program,
					    permit->key->bucket),
		.variant = permit->variant,
		.recipe = permit->recipe,
		.size_bytes = conversion->original->size_bytes,
	};
	int r;

	if (image_convert_send(&conversion->stream, &head) < 0)
		return 0;
	r = content_read(conversion->blob, call, conversion->original, 0, 0,
			 (struct content_sink){ .take = piece_send, .userdata = conversion });
	(void)image_convert_close_send(&conversion->stream);
	return conversion->send_error ? 0 : r;
}

static int text_put(struct cell_call *call, const char *path, const struct strbuf *text)
{
	if (text->failed)
		return no_memory(cell_error_slot(call), "a variant");
	return variant_file_put(call, path,
				(struct cell_bytes){ .at = (const uint8_t *)text->text,
						     .len = text->len });
}

/* Keep the image, or the reason why there is none. */
static int result_keep(struct cell_call *call, struct conversion *conversion)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct strbuf file = strbuf_new(&arena);
	char hex[SHA256_LEN + 1];
	struct sha256_ctx hash;
	const struct image_piece *piece;
	int r;

	sha256_init(&hash);
	while ((piece = image_convert_recv(&conversion->stream))) {
		if (file.len > VARIANT_MAX_BYTES)
			return cell_refuse(call, CELL_INTERNAL, "the variant is too large");
		if (piece->revision >= IMAGE_REVISION_WHOLE_JPEGS)
			conversion->is_current = true;
		if (!piece->n_content)
			continue;
		strbuf_add(&file, (const char *)piece->content, piece->n_content);
		sha256_update(&hash, piece->n_content, piece->content);
	}
	r = image_convert_close(&conversion->stream);
	if (r == CELL_INVALID_ARGUMENT && conversion->is_current) {
		strbuf_put(&file, "%s", cell_error(call)->text);
		return text_put(call, conversion->refusal_path, &file);
	}
	if (r < 0)
		return r;
	digest_finish(&hash, hex);
	strbuf_add(&file, hex, SHA256_LEN);
	variant_file_finish(&file, conversion->original->id);
	if (!conversion->is_current)
		return text_put(call, conversion->outdated_path, &file);
	return text_put(call, conversion->path, &file);
}

static int convert(struct cell_call *call, void *userdata)
{
	struct conversion *conversion = userdata;
	struct cell_error *trouble = &conversion->blob->web.variants.trouble;
	const char *name = conversion->permit->variant;
	int r;

	call = cell_within_ms(call, CONVERSION_MS);
	conversion->stream = image_convert_open(call);
	r = original_send(call, conversion);
	if (r < 0)
		return r;
	r = result_keep(call, conversion);
	*trouble = (struct cell_error){ 0 };
	if (r == 0 && !conversion->is_current)
		(void)cell_fail(trouble, CELL_FAILED_PRECONDITION,
				"the cell image is of an earlier release and may draw a cut "
				"JPEG, so no variant is kept; upgrade it, run `cell retire "
				"image`, and ask for a variant");
	if (r == 0 || r == CELL_INVALID_ARGUMENT)
		return r;
	if (r == CELL_NOT_FOUND)
		(void)cell_fail(trouble, r, "the variant %.40s needs the cell image; %s",
				name, optional_advice_for_cell("image"));
	else
		(void)cell_fail(trouble, r, "cannot make the variant %.40s: %s", name,
				cell_error(call)->text);
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", trouble->text);
}

static int conversion_run(struct cell_call *call, struct conversion *conversion)
{
	struct variants *variants = &conversion->blob->web.variants;
	int r;

	if (disk_check_room(conversion->blob, BLOCK_BYTES, cell_error_slot(call)) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "making a variant");
	list_append(&variants->conversions, &conversion->node);
	variants->n_conversions++;
	/* It goes on for the others if this caller leaves. */
	r = cell_call_apart(call, convert, conversion);
	if (conversion->is_orphan)
		variant_files_remove(conversion->blob, call, conversion->original->id);
	variants->n_conversions--;
	list_unlink(&conversion->node);
	condition_wake(&variants->conversion_ended);
	return r;
}

void variants_remove(struct blob *blob, struct cell_call *call, const char *id)
{
	struct conversion *conversion;

	list_walk(conversion, &blob->web.variants.conversions, struct conversion, node)
		conversion->is_orphan |= strcmp(conversion->original->id, id) == 0;
	variant_files_remove(blob, call, id);
}

static bool must_wait(const struct variants *variants, const char *path)
{
	const struct conversion *other;

	list_walk(other, &variants->conversions, struct conversion, node)
		if (strcmp(other->path, path) == 0)
			return true;
	return variants->n_conversions == CONVERSIONS_MAX;
}

/* Wait until any conversion ends. */
static int conversion_await(struct variants *variants, struct cell_call *call)
{
	int r;

	if (variants->n_waiting == WAITING_MAX)
		return cell_refuse(call, CELL_UNAVAILABLE, "%d variants wait to be made",
				   WAITING_MAX);
	variants->n_waiting++;
	r = condition_wait(&variants->conversion_ended, call);
	variants->n_waiting--;
	return r;
}

enum { VARIANT_ABSENT = 1 };

static int kept_find(struct cell_call *call, const struct conversion *conversion,
		     struct blob_object *object)
{
	char *reason;
	size_t len;

	if (variant_file_describe(call, conversion->path, object))
		return 0;
	if (path_read(conversion->refusal_path, CELL_ERROR_TEXT_MAX, cell_arena(call),
		      &reason, &len, NULL) == 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", reason);
	return VARIANT_ABSENT;
}

static int made_find(struct cell_call *call, const struct conversion *conversion,
		     struct blob_object *object, const char **ret_recipe)
{
	if (conversion->is_current)
		return kept_find(call, conversion, object);
	if (!variant_file_describe(call, conversion->outdated_path, object))
		return VARIANT_ABSENT;
	*ret_recipe = conversion->outdated_recipe;
	return 0;
}

static bool paths_make(struct cell_call *call, struct conversion *conversion)
{
	struct cell_arena *arena = cell_arena(call);
	const char *id = conversion->original->id, *recipe = conversion->permit->recipe;

	conversion->path = variant_path(conversion->blob, call, id, recipe);
	conversion->outdated_recipe = cell_arena_printf(arena, OUTDATED_PREFIX "%s", recipe);
	if (!conversion->path || !conversion->outdated_recipe)
		return false;
	conversion->refusal_path =
		cell_arena_printf(arena, "%s" REFUSAL_SUFFIX, conversion->path);
	conversion->outdated_path =
		variant_path(conversion->blob, call, id, conversion->outdated_recipe);
	return conversion->refusal_path && conversion->outdated_path;
}

int variant_find(struct blob *blob, struct cell_call *call, const struct blob_permit *permit,
		 struct blob_object *object, const char **ret_recipe)
{
	struct conversion conversion = { .blob = blob,
					 .permit = permit,
					 .original = object->content };
	struct variants *variants = &blob->web.variants;
	int r;

	object->type = cell_arena_printf(cell_arena(call), "image/%s",
					 strchr(permit->recipe, '.') + 1);
	if (!object->type || !paths_make(call, &conversion))
		return no_memory(cell_error_slot(call), "a variant");
	*ret_recipe = permit->recipe;
	r = kept_find(call, &conversion, object);
	while (r == VARIANT_ABSENT && must_wait(variants, conversion.path))
		r = conversion_await(variants, call) ?: kept_find(call, &conversion, object);
	if (r == VARIANT_ABSENT)
		r = conversion_run(call, &conversion)
			    ?: made_find(call, &conversion, object, ret_recipe);
	if (r == VARIANT_ABSENT)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "cannot read the file of the variant %.40s",
				   permit->variant);
	return r;
}
