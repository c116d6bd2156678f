#include "tail.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#define PAGE_BYTES ((size_t)256 * 1024)
/* A full disk is tried again so often. */
#define RETRY_NS   UINT64_C(100000000)

/* A part of a file, from a block's beginning on. */
struct wal_page {
	struct list node;
	uint64_t file;
	size_t at, end; /* in the file */
	size_t room;    /* whole blocks */
	uint8_t *bytes;
};

/* What one write brings to the disk. All of it is in one page. */
struct wal_chunk {
	struct list node;
	struct wal_page *page;
	uint64_t file;
	size_t begin, end; /* in the file */
	size_t record_at;  /* of its WAL_WRITE */
	bool has_head;     /* the file begins with it */
	uint64_t asked;
};

static size_t block_of(size_t at)
{
	return at / WAL_BLOCK * WAL_BLOCK;
}

static uint8_t *in_page(const struct wal_page *page, size_t at)
{
	return page->bytes + (at - page->at);
}

/* ---- The thread --------------------------------------------------------------------- */

/* What the thread is about to write. */
struct job {
	struct wal_chunk chunk;
	struct wal_head head;
	/* The last block, of which more is being filled meanwhile. */
	uint8_t *block;
};

/* CHUNK gets no more records: say how long it is. */
static void chunk_close(struct wal_tail *tail, struct wal_chunk *chunk)
{
	struct wal_record record =
		wal_write_record(++tail->number, chunk->end - chunk->record_at);
	uint8_t *at = in_page(chunk->page, chunk->record_at);

	memcpy(at, &record, sizeof record);
	wal_record_seal(at, tail->files->store, wal_place(chunk->file, chunk->record_at));
	tail->open = NULL;
}

static void take(struct wal_tail *tail, struct job *job)
{
	struct wal_chunk *chunk = list_first(&tail->chunks, struct wal_chunk, node);
	size_t last;

	if (chunk == tail->open)
		chunk_close(tail, chunk);
	job->chunk = *chunk;
	last = block_of(chunk->end);
	memset(job->block, 0, WAL_BLOCK);
	memcpy(job->block, in_page(chunk->page, last), chunk->end - last);
	if (chunk->has_head)
		memcpy(&job->head, in_page(chunk->page, 0), sizeof job->head);
}

static int job_write(struct wal_tail *tail, const struct job *job)
{
	const struct wal_chunk *chunk = &job->chunk;
	size_t from = block_of(chunk->begin), last = block_of(chunk->end);
	struct iovec parts[2];
	int n = 0;

	if (last > from)
		parts[n++] = (struct iovec){ in_page(chunk->page, from), last - from };
	if (chunk->end > last)
		parts[n++] = (struct iovec){ job->block, WAL_BLOCK };
	return wal_files_write(tail->files, chunk->has_head ? &job->head : NULL, chunk->file,
			       parts, n, from);
}

static void tell(struct wal_tail *tail)
{
	uint64_t one = 1;

	(void)!write(tail->fd, &one, sizeof one);
}

static bool has_work(const struct wal_tail *tail)
{
	const struct wal_chunk *chunk;

	if (tail->failed || list_is_empty(&tail->chunks))
		return false;
	chunk = list_first(&tail->chunks, struct wal_chunk, node);
	return chunk != tail->open || tail->asked > tail->written;
}

/* What came of the job. */
static void job_end(struct wal_tail *tail, const struct job *job, int r, uint64_t ns)
{
	struct wal_chunk *chunk = list_first(&tail->chunks, struct wal_chunk, node);

	tail->waits = r == -ENOSPC;
	if (r < 0 && r != -ENOSPC)
		tail->failed = wal_files_failed(tail->files, r, &tail->err);
	if (r < 0)
		return;
	tail->syncs++;
	tail->sync_ns += ns;
	tail->written = chunk->asked;
	tail->written_place = wal_place(job->chunk.file, job->chunk.end);
	list_unlink(&chunk->node);
	free(chunk);
}

static void *run(void *userdata)
{
	struct wal_tail *tail = userdata;
	struct job job = { .block = aligned_alloc(WAL_BLOCK, WAL_BLOCK) };

	pthread_mutex_lock(&tail->lock);
	if (!job.block)
		tail->failed = cell_fail(&tail->err, -ENOMEM, "no memory to write the log");
	for (;;) {
		uint64_t since;
		int r;

		while (!has_work(tail) && !tail->stops) {
			tail->sleeps = true;
			pthread_cond_wait(&tail->wake, &tail->lock);
			tail->sleeps = false;
		}
		if (!has_work(tail))
			break;
		take(tail, &job);
		do {
			pthread_mutex_unlock(&tail->lock);
			since = clock_ns(CLOCK_MONOTONIC);
			r = job_write(tail, &job);
			since = clock_ns(CLOCK_MONOTONIC) - since;
			pthread_mutex_lock(&tail->lock);
			job_end(tail, &job, r, since);
			tell(tail);
			if (r == -ENOSPC && !tail->stops) {
				struct timespec until;
				uint64_t at = clock_ns(CLOCK_MONOTONIC) + RETRY_NS;

				until = (struct timespec){ (time_t)(at / 1000000000),
							   (long)(at % 1000000000) };
				(void)pthread_cond_timedwait(&tail->wake, &tail->lock,
							     &until);
			}
		} while (r == -ENOSPC && !tail->stops);
		if (r < 0)
			break;
	}
	pthread_mutex_unlock(&tail->lock);
	free(job.block);
	return NULL;
}

/* ---- Pages -------------------------------------------------------------------------- */

static void page_free(struct wal_tail *tail, struct wal_page *page)
{
	list_unlink(&page->node);
	tail->page_bytes -= page->room;
	free(page->bytes);
	free(page);
}

static struct wal_page *page_last(const struct wal_tail *tail)
{
	return list_is_empty(&tail->pages)
		       ? NULL
		       : list_entry(tail->pages.prev, struct wal_page, node);
}

/* What is on the disk need not be here. */
static void pages_tidy(struct wal_tail *tail)
{
	struct wal_page *page, *last = page_last(tail);

	list_walk (page, &tail->pages, struct wal_page, node) {
		if (tail->page_bytes <= tail->cache_bytes || page == last ||
		    wal_place(page->file, page->end) > tail->written_place)
			return;
		page_free(tail, page);
	}
}

static struct wal_page *page_new(uint64_t file, size_t at, size_t bytes)
{
	size_t room = bytes > PAGE_BYTES ? (bytes + WAL_BLOCK - 1) / WAL_BLOCK * WAL_BLOCK
					 : PAGE_BYTES;
	struct wal_page *page = calloc(1, sizeof *page);

	if (!page || !(page->bytes = aligned_alloc(WAL_BLOCK, room))) {
		free(page);
		return NULL;
	}
	page->file = file;
	page->at = page->end = at;
	page->room = room;
	return page;
}

static void page_add(struct wal_tail *tail, struct wal_page *page)
{
	list_append(&tail->pages, &page->node);
	tail->page_bytes += page->room;
}

/*
 * Have room for BYTES behind the last record. What is to be written together moves to the new
 * page, and so does the rest of the first block.
 */
static struct wal_page *page_reserve(struct wal_tail *tail, size_t bytes)
{
	struct wal_page *page, *last = page_last(tail);
	size_t from, kept;

	if (tail->at + bytes <= last->at + last->room)
		return last;
	from = block_of(tail->open ? tail->open->begin : tail->at);
	kept = tail->at - from;
	page = page_new(tail->file, from, 2 * kept + bytes);
	if (!page)
		return NULL;
	memcpy(page->bytes, in_page(last, from), kept);
	page->end = tail->at;
	if (tail->open)
		tail->open->page = page;
	page_add(tail, page);
	return page;
}

const uint8_t *wal_tail_read(const struct wal_tail *tail, uint64_t place, size_t bytes)
{
	size_t at = place & UINT32_MAX;
	struct wal_page *page;

	list_walk_back (page, &tail->pages, struct wal_page, node)
		if (page->file == place >> 32 && page->at <= at && at + bytes <= page->end)
			return in_page(page, at);
	return NULL;
}

/* ---- Adding ------------------------------------------------------------------------- */

static struct wal_chunk *chunk_new(const struct wal_tail *tail, struct wal_page *page)
{
	struct wal_chunk *chunk = calloc(1, sizeof *chunk);

	if (!chunk)
		return NULL;
	chunk->page = page;
	chunk->file = tail->file;
	chunk->begin = chunk->end = chunk->record_at = tail->at;
	chunk->asked = tail->asked;
	return chunk;
}

/* It becomes the one that is added to, and begins with room for its first record. */
static void chunk_add(struct wal_tail *tail, struct wal_chunk *chunk)
{
	struct wal_record record = wal_write_record(0, 0);

	memcpy(in_page(chunk->page, tail->at), &record, sizeof record);
	tail->at += sizeof record;
	chunk->end = chunk->page->end = tail->at;
	list_append(&tail->chunks, &chunk->node);
	tail->open = chunk;
}

bool wal_tail_has_room(const struct wal_tail *tail, size_t bytes)
{
	return tail->file && tail->at + sizeof(struct wal_record) + bytes <= tail->files->file_bytes;
}

int wal_tail_turn(struct wal_tail *tail, uint64_t needed)
{
	struct wal_page *page = page_new(tail->file + 1, 0, PAGE_BYTES);
	struct wal_chunk *chunk = page ? chunk_new(tail, page) : NULL;
	struct wal_head head = { .store = tail->files->store,
				 .file_bytes = (uint32_t)tail->files->file_bytes,
				 .file = tail->file + 1,
				 .needed = needed,
				 .previous = tail->at };

	if (!chunk) {
		if (page)
			free(page->bytes);
		free(page);
		return -ENOMEM;
	}
	if (tail->open)
		chunk_close(tail, tail->open);
	wal_head_seal(&head);
	memcpy(page->bytes, &head, sizeof head);
	page_add(tail, page);
	tail->file++;
	tail->at = sizeof head;
	chunk->file = tail->file;
	chunk->begin = 0;
	chunk->record_at = sizeof head;
	chunk->has_head = true;
	chunk_add(tail, chunk);
	return 0;
}

int wal_tail_add(struct wal_tail *tail, struct wal_record record, const struct iovec body[2],
		 uint64_t *ret_place, uint64_t *ret_from)
{
	size_t len = body[0].iov_len + body[1].iov_len, bytes = wal_record_bytes(len);
	struct wal_page *page;
	uint8_t *at;

	/* What was read of them may be in use until everything was done that one turn asks. */
	if (!tail->has_more)
		pages_tidy(tail);
	page = page_reserve(tail, sizeof record + bytes);
	if (!page)
		return -ENOMEM;
	if (!tail->open) {
		struct wal_chunk *chunk = chunk_new(tail, page);

		if (!chunk)
			return -ENOMEM;
		chunk_add(tail, chunk);
	}
	at = in_page(page, tail->at);
	record.len = (uint32_t)len;
	memcpy(at, &record, sizeof record);
	if (body[0].iov_len)
		memcpy(at + sizeof record, body[0].iov_base, body[0].iov_len);
	if (body[1].iov_len)
		memcpy(at + sizeof record + body[0].iov_len, body[1].iov_base,
		       body[1].iov_len);
	memset(at + sizeof record + len, 0, bytes - sizeof record - len);
	*ret_place = wal_place(tail->file, tail->at);
	*ret_from = wal_place(page->file, page->at);
	wal_record_seal(at, tail->files->store, *ret_place);
	tail->at += bytes;
	tail->open->end = page->end = tail->at;
	tail->has_more = true;
	return 0;
}

void wal_tail_lock(struct wal_tail *tail)
{
	pthread_mutex_lock(&tail->lock);
}

void wal_tail_unlock(struct wal_tail *tail)
{
	pthread_mutex_unlock(&tail->lock);
}

/* The thread may have taken some of it already, with what was asked for before. */
uint64_t wal_tail_write(struct wal_tail *tail)
{
	bool sleeps;

	if (!tail->has_more)
		return tail->changes;
	tail->has_more = false;
	wal_tail_lock(tail);
	tail->asked = ++tail->changes;
	if (list_is_empty(&tail->chunks)) {
		tail->written = tail->asked;
		tell(tail);
	} else {
		list_entry(tail->chunks.prev, struct wal_chunk, node)->asked = tail->asked;
	}
	sleeps = tail->sleeps;
	wal_tail_unlock(tail);
	if (sleeps)
		pthread_cond_signal(&tail->wake);
	return tail->changes;
}

void wal_tail_fail(struct wal_tail *tail, int r, const struct cell_error *err)
{
	wal_tail_lock(tail);
	if (!tail->failed) {
		tail->failed = r;
		tail->err = *err;
	}
	wal_tail_unlock(tail);
	tell(tail);
}

/* ---- Begin and end ------------------------------------------------------------------ */

static int start(struct wal_tail *tail)
{
	sigset_t all, before;
	int r;

	/* Signals are for the loop. */
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	r = pthread_create(&tail->thread, NULL, run, tail);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	tail->is_running = r == 0;
	return -r;
}

int wal_tail_init(struct wal_tail *tail, struct wal_files *files, size_t cache_bytes,
		  uint64_t file, size_t at, const uint8_t *block, uint64_t number)
{
	pthread_condattr_t clock;
	struct wal_page *page;

	tail->files = files;
	tail->cache_bytes = cache_bytes;
	tail->file = file;
	tail->at = at;
	tail->number = number;
	tail->written_place = wal_place(file, at);
	list_init(&tail->pages);
	list_init(&tail->chunks);
	pthread_mutex_init(&tail->lock, NULL);
	pthread_condattr_init(&clock);
	pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
	pthread_cond_init(&tail->wake, &clock);
	pthread_condattr_destroy(&clock);
	tail->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (tail->fd < 0)
		return -errno;
	if (file) {
		page = page_new(file, block_of(at), PAGE_BYTES);
		if (!page)
			return -ENOMEM;
		memcpy(page->bytes, block, at - block_of(at));
		page->end = at;
		page_add(tail, page);
	}
	return start(tail);
}

void wal_tail_deinit(struct wal_tail *tail)
{
	struct wal_page *page;
	struct wal_chunk *chunk;

	if (!tail->files)
		return;
	if (tail->is_running) {
		(void)wal_tail_write(tail);
		wal_tail_lock(tail);
		tail->stops = true;
		wal_tail_unlock(tail);
		pthread_cond_signal(&tail->wake);
		pthread_join(tail->thread, NULL);
	}
	list_walk (chunk, &tail->chunks, struct wal_chunk, node)
		free(chunk);
	list_walk (page, &tail->pages, struct wal_page, node)
		page_free(tail, page);
	fd_close(&tail->fd);
	pthread_cond_destroy(&tail->wake);
	pthread_mutex_destroy(&tail->lock);
	*tail = (struct wal_tail){ .fd = -1 };
}
