#include "copies.h"

#include "../gzip.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#define FRESH_MS       1000
#define ASK_MS         30000
#define SMALL_BYTES    (16 << 10) /* above this, sendfile(2) is quicker than a copy */
#define COPY_MAX_BYTES (4 << 20)
#define HELD_MAX_BYTES (64 << 20)

void copy_unrefp(struct copy **pointer)
{
	struct copy *copy = cell_steal(pointer);

	if (!copy || --copy->n_refs)
		return;
	copy->owner->held_bytes -= copy->held_bytes;
	copy_unrefp(&copy->gzipped);
	fd_close(&copy->fd);
	free(copy->bytes);
	free(copy);
}

/* Replies that are under way keep it. */
static void copy_drop(struct copy *copy)
{
	if (list_is_empty(&copy->in_use))
		return;
	list_unlink(&copy->in_use);
	hash_remove(&copy->owner->by_key, &copy->link);
	copy_unrefp(&copy);
}

/* Drop the oldest copies until at most BYTES are held. Replies may hold more. */
static bool copies_shrink(struct copies *copies, size_t bytes)
{
	while (copies->held_bytes > bytes && !list_is_empty(&copies->by_use))
		copy_drop(list_first(&copies->by_use, struct copy, in_use));
	return copies->held_bytes <= bytes;
}

void copies_expire(struct copies *copies)
{
	struct copy *copy;

	if (list_is_empty(&copies->by_use))
		return;
	list_walk(copy, &copies->by_use, struct copy, in_use)
		if (copy->fresh_until_ms)
			copy->fresh_until_ms = 1;
}

void copies_deinit(struct copies *copies)
{
	(void)copies_shrink(copies, 0);
	hash_deinit(&copies->by_key);
}

/* The copy with KEY, which is empty if it is new. NULL without memory. */
static struct copy *copy_ref(struct copies *copies, const char *key)
{
	const uint64_t hash = hash_text(0, key);
	struct hash_link *link = hash_first(&copies->by_key, hash);
	size_t size = sizeof(struct copy) + strlen(key) + 1;
	struct copy *copy;

	while (link && strcmp(cell_container_of(link, struct copy, link)->key, key) != 0)
		link = hash_next(link);
	copy = link ? cell_container_of(link, struct copy, link) : malloc(size);
	if (!link) {
		(void)copies_shrink(copies, HELD_MAX_BYTES - size);
		if (copy)
			*copy = (struct copy){
				.fd = -1, .owner = copies, .held_bytes = size, .n_refs = 1
			};
		if (!copy || hash_add(&copies->by_key, &copy->link, hash) < 0) {
			free(copy);
			return NULL;
		}
		memcpy(copy->key, key, size - sizeof *copy);
		copies->held_bytes += size;
	}
	if (!copies->by_use.next)
		list_init(&copies->by_use);
	list_move(&copies->by_use, &copy->in_use);
	copy->n_refs++;
	return copy;
}

struct http_folders_read_cursor copy_read(struct cell_call *call, const struct route *route,
					  struct http_file_range range,
					  struct http_file_piece *ret_file)
{
	static struct cell_method method;
	struct http_folders_read_cursor cursor;
	const struct http_file_piece *first;

	method = *http_folders_service.methods;
	method.channel = CELL_CHANNEL_HTTP;
	range.dir = route->folder.dir;
	cursor.stream = cell_stream_open(call, &route->cell->ref, &method, &range);
	first = http_folders_read_next(&cursor);
	*ret_file = first ? *first : (struct http_file_piece){ 0 };
	return cursor;
}

/* Fetch the content. Its hash is the ETag, so that all nodes and versions agree. */
static int copy_fill(struct copy *copy, struct cell_call *call, const struct route *route,
		     const char *path)
{
	const size_t size = copy->file.size_bytes;
	struct http_file_piece now;
	struct http_folders_read_cursor cursor =
		copy_read(call, route,
			  (struct http_file_range){ .path = path, .size_bytes = size }, &now);
	const struct http_file_piece *piece;
	crypto_generichash_state state;
	uint64_t hash[2];
	size_t len = 0;
	bool ok = size > SMALL_BYTES ? (copy->fd = memfd_create("copy", MFD_CLOEXEC)) >= 0
				     : (copy->bytes = malloc(size + 1)) != NULL;
	int r;

	(void)crypto_generichash_init(&state, NULL, 0, sizeof hash);
	while (ok && (piece = http_folders_read_next(&cursor)) &&
	       piece->n_content <= size - len) {
		if (!copy->bytes)
			ok = fd_write_all(copy->fd, piece->content, piece->n_content) == 0;
		else if (piece->n_content)
			memcpy(copy->bytes + len, piece->content, piece->n_content);
		(void)crypto_generichash_update(&state, piece->content, piece->n_content);
		len += piece->n_content;
	}
	(void)crypto_generichash_final(&state, (uint8_t *)hash, sizeof hash);
	(void)snprintf(copy->etag, sizeof copy->etag, "\"%016" PRIx64 "\"", hash[0]);
	r = http_folders_read_end(&cursor);
	copy->file = now;
	if (!ok)
		return no_memory(cell_error_slot(call), "a file");
	return r == -ENOENT || r == CELL_NOT_FOUND || r == CELL_DATA_LOSS ||
			       (r == 0 && (len != size || now.size_bytes != size))
		       ? -EAGAIN
		       : r;
}

/* A copy like PLAIN with the content TEXT. It is in no list. NULL if there is no room. */
static struct copy *gzipped_new(const struct copy *plain, const struct strbuf *text)
{
	cell_cleanup(copy_unrefp) struct copy *copy = malloc(sizeof *copy);

	if (!copy)
		return NULL;
	*copy = *plain;
	copy->n_refs = 1;
	copy->bytes = NULL;
	copy->file.size_bytes = text->len;
	/* Each one counts as large, which bounds the number of descriptors. */
	copy->held_bytes = text->len + SMALL_BYTES;
	copy->owner->held_bytes += copy->held_bytes;
	(void)snprintf(copy->etag, sizeof copy->etag, "\"gzip-%.32s", plain->etag + 1);
	copy->fd = memfd_create("copy", MFD_CLOEXEC);
	if (copy->fd < 0 || !copies_shrink(copy->owner, HELD_MAX_BYTES) ||
	    fd_write_all(copy->fd, text->text, text->len) < 0)
		return NULL;
	return cell_steal(&copy);
}

static void gzipped_make(struct copy *copy, struct cell_call *call)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const size_t size = copy->file.size_bytes;
	struct strbuf text = { .arena = &arena };
	struct gzip gzip = { 0 };
	void *content = copy->bytes ?: mmap(NULL, size, PROT_READ, MAP_SHARED, copy->fd, 0);

	if (content == MAP_FAILED)
		return;
	if (gzip_add(&gzip, call, &text, (struct cell_bytes){ .at = content, .len = size },
		     true) == 0)
		copy->gzipped = gzipped_new(copy, &text);
	if (!copy->bytes)
		(void)munmap(content, size);
}

struct copy *copy_gzip(struct copy *copy, struct cell_call *call)
{
	if ((!copy->bytes && copy->fd < 0) || task_lock_take(&copy->asking, call) < 0)
		return NULL;
	if (!copy->gzipped)
		gzipped_make(copy, call);
	task_lock_release(&copy->asking);
	if (copy->gzipped)
		copy->gzipped->n_refs++;
	return copy->gzipped;
}

/* Returns -EAGAIN if the file is another one now. */
static int copy_renew(struct copy *copy, struct cell_call *call, const struct route *route,
		      const char *path)
{
	struct http_file_piece file;
	struct http_folders_read_cursor cursor =
		copy_read(call, route, (struct http_file_range){ .path = path }, &file);
	time_t seconds = file.modified_ns / 1000000000;
	struct tm tm;
	int r;

	(void)http_folders_read_next(&cursor);
	r = http_folders_read_end(&cursor);
	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	if (copy->fresh_until_ms)
		return file.stamp == copy->file.stamp &&
				       file.size_bytes == copy->file.size_bytes
			       ? 0
			       : -EAGAIN;
	copy->is_missing = r < 0;
	copy->is_immutable = *route->folder.immutable && starts_with(path, route->folder.immutable);
	copy->file = file;
	(void)snprintf(copy->etag, sizeof copy->etag, "\"%" PRIx64 "-%" PRIx64 "\"",
		       (uint64_t)file.modified_ns, file.size_bytes);
	(void)strftime(copy->date, sizeof copy->date, HTTP_DATE, gmtime_r(&seconds, &tm));
	if (r < 0 || file.is_folder || file.size_bytes > COPY_MAX_BYTES ||
	    !copies_shrink(copy->owner, HELD_MAX_BYTES - file.size_bytes))
		return 0;
	copy->held_bytes += file.size_bytes;
	copy->owner->held_bytes += file.size_bytes;
	return copy_fill(copy, call, route, path);
}

/* An immutable file outlasts its version here, for the pages that still name it. */
static bool copy_is_fresh(const struct copy *copy)
{
	if (copy->is_immutable && (copy->bytes || copy->fd >= 0))
		return true;
	return clock_ms(CLOCK_MONOTONIC_COARSE) < copy->fresh_until_ms;
}

int copy_get(struct copies *copies, struct cell_call *call, const struct route *route,
	     const char *path, struct copy **ret_copy)
{
	const char *parts[] = { route->cell->ref.cell, route->folder.dir, path };
	char *key = cell_arena_alloc(cell_arena(call),
				     strlen(parts[0]) + strlen(parts[1]) + strlen(path) + 5);
	int r = -EAGAIN;

	/* No path that a folder shows has "/./" in it. */
	if (key)
		(void)stpcpy(stpcpy(stpcpy(stpcpy(stpcpy(key, parts[0]), " "), parts[1]),
				    "/./"),
			     path);
	call = cell_within_ms(call, ASK_MS);
	for (int i = 0; r == -EAGAIN && i < 8; i++) {
		cell_cleanup(copy_unrefp) struct copy *copy =
			key ? copy_ref(copies, key) : NULL;

		r = copy ? task_lock_take(&copy->asking, call)
			 : no_memory(cell_error_slot(call), "a file");
		if (r < 0)
			return r;
		if (list_is_empty(&copy->in_use)) {
			r = -EAGAIN;
		} else if (!copy_is_fresh(copy)) {
			r = copy_renew(copy, call, route, path);
			copy->fresh_until_ms = clock_ms(CLOCK_MONOTONIC_COARSE) + FRESH_MS;
		}
		task_lock_release(&copy->asking);
		if (r < 0)
			copy_drop(copy);
		else
			*ret_copy = cell_steal(&copy);
	}
	return r;
}
