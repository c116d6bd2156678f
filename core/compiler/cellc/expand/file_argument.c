#include "file_argument.h"

#include "../lock/key.h"
#include "../util/writer.h"

#include <cell/internal/facts.h>
#include <cell/internal/part.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <limits.h>
#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>

/* An outline keeps all values up to this size, and opens larger ones to this depth. */
#define OUTLINE_VALUE_BYTES 512
#define OUTLINE_DEPTH       3

/* The path WRITTEN in the file SOURCE, as seen from the current folder. */
static const char *path_beside(const char *source, const char *written,
			       struct cell_arena *arena)
{
	if (!source)
		return written;
	return must_printf(arena, "%.*s%s", (int)(base_name(source) - source), source,
			   written);
}

/* Set FILE's name from its path, unless that leads out of ROOT. */
static int file_locate(struct file_argument *file, const char *root, struct cell_arena *arena,
		       struct cell_error *err)
{
	char real_root[PATH_MAX], real[PATH_MAX];
	const char *below;

	if (!realpath(root, real_root))
		return path_fail(err, -errno, "read", root);
	if (!realpath(file->path, real))
		return path_fail(err, -errno, "read", file->path);
	if (strcmp(real_root, "/") == 0)
		*real_root = '\0';
	below = text_after(real, real_root);
	if (!below || *below != '/')
		return cell_fail(err, -EXDEV, "'%s' is not a file inside the project %s",
				 file->path, root);
	file->name = must_printf(arena, "%s", below + 1);
	return 0;
}

static const char *base64_of(const char *bytes, size_t len, struct cell_arena *arena)
{
	size_t size = sodium_base64_encoded_len(len, sodium_base64_VARIANT_ORIGINAL);

	return sodium_bin2base64(must(cell_arena_alloc(arena, size)), size,
				 (const uint8_t *)bytes, len, sodium_base64_VARIANT_ORIGINAL);
}

static bool files_have(const struct file_arguments *files, const char *name)
{
	for (size_t i = 0; i < files->n; i++)
		if (strcmp(files->list[i].name, name) == 0)
			return true;
	return false;
}

/* The protobuf message from AT to END without its large values. Empty if it is no message. */
static struct strbuf outline_of(const uint8_t *at, const uint8_t *end, unsigned depth,
				struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena), inner;
	uint8_t head[20], *head_end;
	struct part part;

	while (depth && at < end) {
		if (!part_next(&at, end, &part) || !part.field ||
		    out.len > FILE_ARGUMENTS_MAX_BYTES)
			return writer_new(arena);
		if (part_len(&part) <= OUTLINE_VALUE_BYTES) {
			strbuf_add(&out, (const char *)part.start, (size_t)(at - part.start));
			continue;
		}
		inner = outline_of(part.at, part.end, depth - 1, arena);
		head_end = cell_encode_varint(head, part.field << 3 | part.wire);
		head_end = cell_encode_varint(head_end, inner.len);
		strbuf_add(&out, (const char *)head, (size_t)(head_end - head));
		strbuf_add(&out, inner.text, inner.len);
	}
	return out;
}

static int files_add(struct file_arguments *files, struct file_argument *file,
		     const char *root, struct cell_arena *arena, const char **ret_base64,
		     struct cell_error *err)
{
	const size_t max =
		file->is_embedded ? FILE_EMBEDDED_MAX_BYTES : FILE_ARGUMENTS_MAX_BYTES;
	struct strbuf content;
	int r = file_locate(file, root, arena, err);

	if (r < 0)
		return r;
	r = path_read(file->path, max - files->size_bytes, arena, &content.text, &content.len,
		      err);
	if (r == -EFBIG)
		return cell_fail(
			err, r,
			"'%s' is too large: the files of a declaration may have %zu MiB",
			file->path, max >> 20);
	if (r < 0)
		return r;
	file->size_bytes = content.len;
	file->hash = key_hash(content.text, content.len, arena);
	if (files->size_bytes + content.len > FILE_ARGUMENTS_MAX_BYTES)
		content = outline_of((uint8_t *)content.text,
				     (uint8_t *)content.text + content.len, OUTLINE_DEPTH,
				     arena);
	if (files->size_bytes + content.len > FILE_ARGUMENTS_MAX_BYTES)
		content.len = 0;
	files->size_bytes += content.len;
	if (!files_have(files, file->name))
		*must_add(arena, files->list, files->n) = *file;
	*ret_base64 = base64_of(content.text, content.len, arena);
	return 0;
}

/* Append TEXT and NUMBER to ATTRIBUTE's values, as a child of value I. */
static void child_append(struct macro_attribute *attribute, size_t i, const char *text,
			 size_t number, struct cell_arena *arena)
{
	struct macro_value *values =
		must_new(arena, struct macro_value, attribute->n_values + 1);

	memcpy(values, attribute->values, attribute->n_values * sizeof *values);
	values[attribute->n_values++] = (struct macro_value){
		.kind = MACRO_VALUE_KIND_STRING,
		.name = "",
		.text = text,
		.integer = (int64_t)number,
		.parent = (uint32_t)i + 1,
	};
	attribute->values = values;
}

static void report(const struct attribute *source, size_t i, const struct cell_error *err,
		   struct diag *diag)
{
	diag_say(diag, SEVERITY_ERROR, &source->value_places[i], source->ns, "%s::%s: %s",
		 source->ns, source->name, err->text);
	if (err->code == -ENOENT)
		diag_say(diag, SEVERITY_NOTE, NULL, source->ns,
			 "a path starts at the folder of the file that has the attribute");
	if (err->code == -EXDEV)
		diag_say(diag, SEVERITY_NOTE, NULL, source->ns,
			 "copy the file into the project; a link to it is not enough");
}

int file_arguments_read(struct file_arguments *files, struct macro_attribute *attribute,
			const struct attribute *source, const char *root,
			struct cell_arena *arena, struct diag *diag)
{
	for (size_t i = 0, n = attribute->n_values; i < n; i++) {
		const char *written = attribute->values[i].text, *base64 = NULL;
		struct file_argument file = { 0 };
		struct cell_error err;
		int r;

		if (attribute->values[i].kind != MACRO_VALUE_KIND_FILE)
			continue;
		file.path = path_beside(source->at.file, written, arena);
		file.is_embedded = facts_have(facts_shipped(attribute->ns), "macros",
					      "embeds", attribute->name);
		if (!*written || *written == '/')
			r = cell_fail(&err, -ENOENT, "'%s' is not a relative path", written);
		else
			r = files_add(files, &file, root, arena, &base64, &err);
		if (r < 0) {
			report(source, i, &err, diag);
			return -EINVAL;
		}
		child_append(attribute, i, base64, 0, arena);
		if (file.is_embedded)
			child_append(attribute, i, file.hash, file.size_bytes, arena);
	}
	return 0;
}
