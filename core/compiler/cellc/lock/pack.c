#include "pack.h"

#include "../util/writer.h"
#include "key.h"
#include "lock_internal.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

#define FIRST      "cell-generated 1"
#define KEY_DIGITS 16
#define TAG_DIGITS 6

/* The line at *AT without its end, which may be CRLF. Moves *AT to the next one. */
static struct lock_line line_take(const char **at, const char *end)
{
	const char *stop = memchr(*at, '\n', (size_t)(end - *at));
	struct lock_line line = { *at, (size_t)((stop ? stop : end) - *at) };

	*at = stop ? stop + 1 : end;
	line.len -= line.len && line.text[line.len - 1] == '\r';
	return line;
}

/* ---- uses ---- */

static int uses_order(const void *a, const void *b)
{
	return strncmp(((const struct pack_use *)a)->key, ((const struct pack_use *)b)->key,
		       KEY_DIGITS);
}

void pack_uses_add(struct pack_uses *uses, const char *text, struct cell_arena *arena)
{
	static const char before[] = " key=blake2b:";

	for (const char *at = text; (at = strstr(at, "\nuse "));) {
		const char *owner = at + strlen("\nuse "), *key = strstr(owner, before);

		at = strchrnul(owner, '\n');
		if (key && key < at)
			*must_add(arena, uses->list, uses->n) =
				(struct pack_use){ key + strlen(before),
						   { owner, (size_t)(key - owner) } };
	}
	uses->is_sorted = false;
}

const struct pack_use *pack_uses_find(struct pack_uses *uses, const char *path)
{
	if (uses->n == 0)
		return NULL;
	if (!uses->is_sorted)
		qsort(uses->list, uses->n, sizeof *uses->list, uses_order);
	uses->is_sorted = true;
	/* The names of declarations and cells may have a '-', too. */
	for (const char *dash = path; (dash = strchr(dash, '-'));) {
		const struct pack_use *use =
			bsearch(&(struct pack_use){ .key = ++dash }, uses->list, uses->n,
				sizeof *use, uses_order);

		if (use)
			return use;
	}
	return NULL;
}

bool pack_uses_cover(struct pack_uses *uses, const struct pack *pack)
{
	for (size_t i = 0; i < pack->n; i++)
		if (!pack_uses_find(uses, pack->files[i].path))
			return false;
	return true;
}

/* ---- reading ---- */

static bool has_tag(const struct lock_line *line)
{
	return line->len == TAG_DIGITS ||
	       (line->len > TAG_DIGITS &&
		(line->text[TAG_DIGITS] == '\t' || line->text[TAG_DIGITS] == '%'));
}

int pack_parse(struct pack *ret, const char *text, size_t len, struct cell_arena *arena,
	       struct cell_error *err)
{
	struct lock_merge merge = { 0 };
	struct pack pack = { 0 };
	struct lock_line *open = NULL;
	unsigned number = 0;

	for (const char *at = text; at < text + len;) {
		struct lock_line line = line_take(&at, text + len);

		if (lock_merge_skips(&merge, &line, ++number)) {
			open = NULL;
		} else if (lock_line_begins(&line, "file ")) {
			struct pack_file *file = must_add(arena, pack.files, pack.n);

			file->path =
				must(cell_arena_strndup(arena, line.text + 5, line.len - 5));
			open = &file->lines;
			open->text = at;
		} else if (open && has_tag(&line)) {
			open->len = (size_t)(at - open->text);
		} else if (lock_line_begins(&line, "cell-generated ") &&
			   !lock_line_is(&line, FIRST)) {
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 ".cell/" PACK_NAME ":%u: a newer cellc wrote this "
					 "file; upgrade Cell",
					 number);
		} else {
			open = NULL;
		}
	}
	pack.conflict = merge.first;
	*ret = pack;
	return 0;
}

static struct pack_file *file_find(const struct pack *pack, const char *path)
{
	for (size_t i = 0; i < pack->n; i++)
		if (strcmp(pack->files[i].path, path) == 0)
			return &pack->files[i];
	return NULL;
}

const char *pack_get(const struct pack *pack, const char *path, struct cell_arena *arena)
{
	const struct pack_file *file = file_find(pack, path);
	char *text, *out;

	if (!file)
		return NULL;
	text = out = must_new(arena, char, file->lines.len);
	for (const char *at = file->lines.text, *end = at + file->lines.len; at < end;) {
		struct lock_line line = line_take(&at, end);
		size_t len = line.len > TAG_DIGITS ? line.len - TAG_DIGITS - 1 : 0;

		*(char *)mempcpy(out, line.text + line.len - len, len) = 0;
		if (len && line.text[TAG_DIGITS] == '%' && url_unescape(out) < 0)
			return NULL;
		out = stpcpy(strchr(out, 0), "\n");
	}
	return text;
}

/* ---- writing ---- */

void pack_put(struct pack *pack, const char *path, const char *text, struct pack_uses *uses,
	      struct cell_arena *arena)
{
	const struct pack_use *use = pack_uses_find(uses, path);
	struct pack_file *file = file_find(pack, path);
	struct strbuf out = writer_new(arena);
	const char *tag;

	if (!use)
		return;
	tag = key_hash(use->owner.text, use->owner.len, arena);
	while (*text) {
		size_t len = strcspn(text, "\n");

		strbuf_add(&out, tag, TAG_DIGITS);
		if (memchr(text, '\r', len)) {
			strbuf_add(&out, "%", 1);
			writer_quote(&out, must(cell_arena_strndup(arena, text, len)), "");
		} else if (len) {
			strbuf_add(&out, "\t", 1);
			strbuf_add(&out, text, len);
		}
		strbuf_add(&out, "\n", 1);
		text += len + (text[len] != 0);
	}
	if (!file)
		file = must_add(arena, pack->files, pack->n);
	*file = (struct pack_file){ path, { out.text, out.len } };
}

struct owned {
	struct lock_line owner;
	const struct pack_file *file;
};

/* Of two files with one path the first comes first. */
static int owned_order(const void *a, const void *b)
{
	const struct owned *x = a, *y = b;

	return lock_lines_order(&x->owner, &y->owner) ?:
	       strcmp(x->file->path, y->file->path)   ?:
							(x->file > y->file) - (x->file < y->file);
}

const char *pack_text(const struct pack *pack, struct pack_uses *uses,
		      struct cell_arena *arena)
{
	struct owned *all = must_new(arena, struct owned, pack->n), *end = all;
	struct strbuf out = writer_new(arena);

	for (size_t i = 0; i < pack->n; i++) {
		const struct pack_use *use = pack_uses_find(uses, pack->files[i].path);

		if (use)
			*end++ = (struct owned){ use->owner, &pack->files[i] };
	}
	qsort(all, (size_t)(end - all), sizeof *all, owned_order);
	strbuf_put(&out,
		   FIRST "\n# Code generated by cellc. DO NOT EDIT. See cell-lock(5).\n");
	for (const struct owned *it = all; it < end; it++) {
		const char *at = it->file->lines.text, *stop = at + it->file->lines.len;

		if (it == all || lock_lines_order(&it[-1].owner, &it->owner) != 0)
			strbuf_put(&out, "begin %.*s\n", (int)it->owner.len, it->owner.text);
		else if (strcmp(it[-1].file->path, it->file->path) == 0)
			at = stop = NULL;
		if (at)
			strbuf_put(&out, "file %s\n", it->file->path);
		while (at != stop) {
			struct lock_line line = line_take(&at, stop);

			strbuf_add(&out, line.text, line.len);
			strbuf_add(&out, "\n", 1);
		}
		if (it + 1 == end || lock_lines_order(&it[1].owner, &it->owner) != 0)
			strbuf_put(&out, "end %.*s\n", (int)it->owner.len, it->owner.text);
	}
	return out.text;
}
