#include "tail.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#define PAGE_BYTES ((size_t)256 * 1024)
/* The pause after a write that met a full disk. */
#define RETRY_NS UINT64_C(100000000)

/* A part of a file in memory. It starts with a block. */
struct wal_page {
	struct list node;
	uint64_t file;
	size_t at, end; /* in the file */
	size_t room;
	uint64_t read_turn; /* it stays during this turn */
	uint8_t *bytes;
};

/* One write. It lies in one page. */
struct wal_chunk {
	struct list node;
	struct wal_page *page;
	size_t begin, end; /* in the file */
	uint64_t sums, needed;
	uint64_t asked; /* it completes this call of wal_tail_write() */
};

static uint8_t *in_page(const struct wal_page *page, size_t at)
{
	return page->bytes + (at - page->at);
}

void wal_tail_lock(struct wal_tail *tail)
{
	pthread_mutex_lock(&tail->worker.lock);
}

void wal_tail_unlock(struct wal_tail *tail)
{
	pthread_mutex_unlock(&tail->worker.lock);
}

static void tell(struct wal_tail *tail)
{
	(void)eventfd_write(tail->fd, 1);
}

/* ---- The thread ---- */

/* The open chunk takes no more records: fill in its first one. */
static void chunk_close(struct wal_tail *tail)
{
	const struct wal_chunk *chunk = tail->open;
	uint8_t *at = in_page(chunk->page, chunk->begin);
	struct wal_record *record = (void *)at;

	record->write.sums = chunk->sums;
	record->write.needed = chunk->needed;
	record->write.bytes = chunk->end - chunk->begin;
	(void)wal_record_seal(at, tail->files->store,
			      wal_place(chunk->page->file, chunk->begin));
	tail->open = NULL;
}

/* The next chunk to write, or NULL. */
static struct wal_chunk *chunk_next(struct wal_tail *tail)
{
	struct wal_chunk *chunk = list_first(&tail->chunks, struct wal_chunk, node);

	if (!chunk || tail->failed.code ||
	    (chunk == tail->open && tail->asked == tail->written))
		return NULL;
	if (chunk == tail->open)
		chunk_close(tail);
	return chunk;
}

/* Without the lock. The owner changes only bytes after the chunk's end. */
static int chunk_write(struct wal_tail *tail, const struct wal_chunk *chunk)
{
	size_t from = wal_block_of(chunk->begin), last = wal_block_of(chunk->end);
	size_t rest = chunk->end - last;
	struct iovec parts[2];
	int n = 0;

	if (last > from)
		parts[n++] = (struct iovec){ in_page(chunk->page, from), last - from };
	if (rest) {
		memcpy(tail->block, in_page(chunk->page, last), rest);
		memset(tail->block + rest, 0, WAL_BLOCK - rest);
		parts[n++] = (struct iovec){ tail->block, WAL_BLOCK };
	}
	return wal_files_write(tail->files, parts, n, wal_place(chunk->page->file, from));
}

/* R is the result of its write, which took NS. */
static void chunk_end(struct wal_tail *tail, struct wal_chunk *chunk, int r, uint64_t ns)
{
	tail->is_disk_full = r == -ENOSPC;
	if (r < 0 && r != -ENOSPC)
		(void)wal_files_failed(tail->files, r, &tail->failed);
	if (r < 0)
		return;
	tail->syncs++;
	tail->sync_ns += ns;
	tail->written = chunk->asked;
	tail->written_place = wal_place(chunk->page->file, chunk->end);
	tail->waiting_bytes -= chunk->end - chunk->begin;
	list_unlink(&chunk->node);
	free(chunk);
}

/* Holds the lock before and after. */
static void chunk_run(struct wal_tail *tail, struct wal_chunk *chunk)
{
	uint64_t needed = chunk->needed, start_ns = clock_ns(CLOCK_MONOTONIC), end_ns;
	int r;

	wal_tail_unlock(tail);
	r = chunk_write(tail, chunk);
	end_ns = clock_ns(CLOCK_MONOTONIC);
	wal_tail_lock(tail);
	chunk_end(tail, chunk, r, end_ns - start_ns);
	wal_tail_unlock(tail);
	tell(tail);
	if (r == 0)
		wal_files_release(tail->files, needed);
	wal_tail_lock(tail);
	while (r == -ENOSPC && !tail->worker.stops &&
	       clock_ns(CLOCK_MONOTONIC) < end_ns + RETRY_NS)
		worker_sleep(&tail->worker, end_ns + RETRY_NS);
}

static void *run(void *userdata)
{
	struct wal_tail *tail = userdata;

	wal_tail_lock(tail);
	for (;;) {
		struct wal_chunk *chunk = chunk_next(tail);

		if (tail->worker.stops && (!chunk || tail->is_disk_full))
			break;
		if (chunk)
			chunk_run(tail, chunk);
		else
			pthread_cond_wait(&tail->worker.wake, &tail->worker.lock);
	}
	wal_tail_unlock(tail);
	return NULL;
}

/* ---- Pages ---- */

static void page_free(struct wal_tail *tail, struct wal_page *page)
{
	list_unlink(&page->node);
	tail->page_bytes -= page->room;
	free(page->bytes);
	free(page);
}

static struct wal_page *page_last(const struct wal_tail *tail)
{
	return list_entry(tail->pages.prev, struct wal_page, node);
}

/* Free the oldest pages that are on the disk, down to the size of the cache. */
static void pages_trim(struct wal_tail *tail)
{
	struct wal_page *page, *last = page_last(tail);

	list_walk(page, &tail->pages, struct wal_page, node) {
		if (tail->page_bytes <= tail->cache_bytes || page == last ||
		    wal_place(page->file, page->end) > tail->written_place)
			return;
		if (page->read_turn != tail->turn)
			page_free(tail, page);
	}
}

/* A page at PLACE that starts with a copy of LEN BYTES, and has room for MORE. */
static struct wal_page *page_add(struct wal_tail *tail, uint64_t place, const void *bytes,
				 size_t len, size_t more)
{
	size_t room =
		len + more > PAGE_BYTES ? wal_block_of(len + more + WAL_BLOCK) : PAGE_BYTES;
	struct wal_page *page = calloc(1, sizeof *page);

	if (!page || !(page->bytes = aligned_alloc(WAL_BLOCK, room))) {
		free(page);
		return NULL;
	}
	memcpy(page->bytes, bytes, len);
	page->file = wal_place_file(place);
	page->at = wal_place_at(place);
	page->end = page->at + len;
	page->room = room;
	list_append(&tail->pages, &page->node);
	tail->page_bytes += room;
	return page;
}

/* The last page, with room for BYTES more. The open chunk moves along into a new page. */
static struct wal_page *page_reserve(struct wal_tail *tail, size_t bytes)
{
	struct wal_page *page = page_last(tail);
	size_t from = wal_block_of(tail->open ? tail->open->begin : tail->at);
	size_t kept = tail->at - from;

	if (tail->at + bytes <= page->at + page->room)
		return page;
	page = page_add(tail, wal_place(tail->file, from), in_page(page, from), kept,
			kept + bytes);
	if (page && tail->open)
		tail->open->page = page;
	return page;
}

const uint8_t *wal_tail_read(struct wal_tail *tail, uint64_t place, size_t bytes)
{
	size_t at = wal_place_at(place);
	struct wal_page *page;

	list_walk_back(page, &tail->pages, struct wal_page, node) {
		if (page->file == wal_place_file(place) && page->at <= at &&
		    at + bytes <= page->end) {
			page->read_turn = tail->turn;
			return in_page(page, at);
		}
	}
	return NULL;
}

/* ---- Adding ---- */

/* Take the next BYTES of the last page for the open chunk. */
static uint8_t *chunk_grow(struct wal_tail *tail, size_t bytes)
{
	struct wal_chunk *chunk = tail->open;

	tail->at += bytes;
	tail->waiting_bytes += bytes;
	chunk->end = chunk->page->end = tail->at;
	return in_page(chunk->page, tail->at - bytes);
}

/*
 * Readers skip its first record by kind and length. These never change, so the thread may
 * fill in the rest meanwhile.
 */
static void chunk_open(struct wal_tail *tail, struct wal_chunk *chunk)
{
	struct wal_record record = { .kind = WAL_WRITE };

	*chunk = (struct wal_chunk){ .page = page_last(tail),
				     .begin = tail->at,
				     .needed = tail->needed,
				     .asked = tail->asked };
	list_append(&tail->chunks, &chunk->node);
	tail->open = chunk;
	memcpy(chunk_grow(tail, sizeof record), &record, sizeof record);
}

bool wal_tail_has_room(const struct wal_tail *tail, size_t len)
{
	return tail->at + sizeof(struct wal_record) + wal_record_bytes(len) <=
	       tail->files->file_bytes;
}

int wal_tail_next_file(struct wal_tail *tail)
{
	struct wal_chunk *chunk = malloc(sizeof *chunk);
	struct wal_head head = { .store = tail->files->store,
				 .file_bytes = (uint32_t)tail->files->file_bytes,
				 .file = tail->file + 1,
				 .needed = tail->needed,
				 .previous = tail->at };

	wal_head_seal(&head);
	if (!chunk || !page_add(tail, wal_place(head.file, 0), &head, sizeof head, 0)) {
		free(chunk);
		return -ENOMEM;
	}
	if (tail->open)
		chunk_close(tail);
	tail->file++;
	tail->at = sizeof head;
	chunk_open(tail, chunk);
	return 0;
}

static void record_copy(uint8_t *to, const struct wal_record *record,
			const struct iovec body[2])
{
	const uint8_t *end = to + wal_record_bytes(record->len);

	to = mempcpy(to, record, sizeof *record);
	for (int i = 0; i < 2; i++)
		if (body[i].iov_len)
			to = mempcpy(to, body[i].iov_base, body[i].iov_len);
	memset(to, 0, (size_t)(end - to));
}

int wal_tail_add(struct wal_tail *tail, struct wal_record record, const struct iovec body[2],
		 struct wal_spot *ret_spot)
{
	size_t len = body[0].iov_len + body[1].iov_len, bytes = wal_record_bytes(len);
	struct wal_page *page;
	uint8_t *at;

	if (!wal_tail_has_room(tail, len))
		return -EFBIG;
	pages_trim(tail);
	page = page_reserve(tail, sizeof record + bytes);
	if (!page)
		return -ENOMEM;
	if (!tail->open) {
		struct wal_chunk *chunk = malloc(sizeof *chunk);

		if (!chunk)
			return -ENOMEM;
		chunk_open(tail, chunk);
	}
	*ret_spot = (struct wal_spot){ .place = wal_place(tail->file, tail->at),
				       .bytes = (uint32_t)bytes,
				       .page = wal_place(page->file, page->at) };
	record.len = (uint32_t)len;
	at = chunk_grow(tail, bytes);
	record_copy(at, &record, body);
	tail->open->sums += wal_record_seal(at, tail->files->store, ret_spot->place);
	tail->has_more = true;
	return 0;
}

void wal_tail_release(struct wal_tail *tail, uint64_t needed)
{
	tail->needed = needed;
	if (tail->open)
		tail->open->needed = needed;
}

uint64_t wal_tail_write(struct wal_tail *tail)
{
	tail->turn++;
	if (!tail->has_more)
		return tail->asked;
	tail->has_more = false;
	wal_tail_lock(tail);
	tail->asked++;
	if (!tail->failed.code && !list_is_empty(&tail->chunks)) {
		list_entry(tail->chunks.prev, struct wal_chunk, node)->asked = tail->asked;
	} else if (!tail->failed.code) {
		/* The records went out with an earlier write. */
		tail->written = tail->asked;
		tell(tail);
	}
	wal_tail_unlock(tail);
	pthread_cond_signal(&tail->worker.wake);
	return tail->asked;
}

void wal_tail_fail(struct wal_tail *tail, const struct cell_error *why)
{
	if (!tail->failed.code)
		tail->failed = *why;
	/* The next write gets a new number, which never becomes durable. */
	tail->has_more = true;
	tell(tail);
}

/* ---- Starting and stopping ---- */

int wal_tail_init(struct wal_tail *tail, struct wal_files *files, size_t cache_bytes,
		  const struct wal_end *end)
{
	*tail = (struct wal_tail){ .files = files,
				   .cache_bytes = cache_bytes,
				   .file = end->file,
				   .at = end->at,
				   .needed = files->needed,
				   .written_place = wal_place(end->file, end->at) };
	list_init(&tail->pages);
	list_init(&tail->chunks);
	worker_init(&tail->worker);
	tail->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (tail->fd < 0)
		return -errno;
	tail->block = aligned_alloc(WAL_BLOCK, WAL_BLOCK);
	if (!tail->block || !page_add(tail, wal_place(end->file, wal_block_of(end->at)),
				      end->block, end->at % WAL_BLOCK, 0))
		return -ENOMEM;
	return worker_start(&tail->worker, run, tail);
}

void wal_tail_deinit(struct wal_tail *tail)
{
	struct wal_page *page;
	struct wal_chunk *chunk;

	if (!tail->files)
		return;
	worker_deinit(&tail->worker);
	list_walk(chunk, &tail->chunks, struct wal_chunk, node)
		free(chunk);
	list_walk(page, &tail->pages, struct wal_page, node)
		page_free(tail, page);
	fd_close(&tail->fd);
	free(tail->block);
}
