#include "copies.h"

#include "digest.h"
#include "disk.h"

#include <cell/internal/memory.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A copy fails if it is slower than this. */
#define COPY_BYTES_PER_MS 250

/* ---- reading ---- */

struct reader {
	struct blob *blob;
	struct cell_call *call;
	const struct blob_content *content;
	const char *source; /* the node to ask first; or NULL */
	uint64_t end;       /* the block behind the range */
	uint8_t *buffer;
	uint64_t first, n_blocks; /* in the buffer */
};

/* Whether LEN bytes are one or more of the blocks that were ASKED for. */
static bool blocks_fit(const struct blob_block *asked, size_t len)
{
	const uint64_t n = layout_n_blocks(len);
	const uint64_t rest = asked->content->size_bytes - asked->number * BLOCK_BYTES;

	return n && n <= asked->count && len == MIN(n * BLOCK_BYTES, rest);
}

static int block_ask(struct reader *reader, const char *node, uint64_t number)
{
	const struct blob_block block = { .content = reader->content,
					  .number = number,
					  .count = MIN(reader->end - number, READ_BLOCKS) };
	struct cell_call *call = reader->call;
	const struct cell_arena_mark mark = cell_mark(call);
	struct blob_chunk chunk;
	int err = blob_peer_read(peer_call(call, node, PEER_TIMEOUT_MS), &block, &chunk);

	if (!err && !blocks_fit(&block, chunk.n_data))
		err = CELL_DATA_LOSS;
	if (!err) {
		memcpy(reader->buffer, chunk.data, chunk.n_data);
		reader->n_blocks = layout_n_blocks(chunk.n_data);
		reader->source = node;
	}
	cell_rewind(call, mark);
	return err;
}

/* A node that fails in another way may still have the block. */
static void doubt_note(struct cell_call *call, const char *node, int err,
		       struct cell_error *doubt)
{
	if (err != CELL_NOT_FOUND && err != CELL_DATA_LOSS)
		(void)cell_fail(doubt, CELL_UNAVAILABLE,
				"no copy of the object can be read; %s: %s", node,
				cell_error(call)->text);
}

/* Fill the buffer from any copy. */
static int block_find(struct reader *reader, uint64_t number)
{
	struct cell_call *call = reader->call;
	struct cell_error doubt = { 0 };
	struct peers peers;
	int err = disk_read(reader->blob, call, reader->content, number, reader->buffer);

	reader->first = number;
	reader->n_blocks = 1;
	if (!err)
		return 0;
	doubt_note(call, reader->blob->node, err, &doubt);
	if (reader->source) {
		err = block_ask(reader, reader->source, number);
		if (!err)
			return 0;
		doubt_note(call, reader->source, err, &doubt);
	}
	err = peers_list(reader->blob, call, &peers);
	if (err)
		return err;
	peers_sort(&peers, reader->content->id);
	for (size_t i = 0; i < peers.n; i++) {
		const char *node = peers.at[i].node;

		if (reader->source && strcmp(node, reader->source) == 0)
			continue;
		err = block_ask(reader, node, number);
		if (!err)
			return 0;
		doubt_note(call, node, err, &doubt);
	}
	if (doubt.code)
		return cell_refuse(call, doubt.code, "%s", doubt.text);
	return cell_refuse(
		call, CELL_DATA_LOSS,
		"each copy of the object is lost or damaged; `cell blob repair` lists such objects");
}

static int range_read(struct reader *reader, uint64_t offset, uint64_t length,
		      struct content_sink sink)
{
	int err = 0;

	reader->end = layout_n_blocks(offset + length);
	reader->buffer =
		malloc(MIN(reader->content->size_bytes, READ_BLOCKS * BLOCK_BYTES) + 1);
	if (!reader->buffer)
		return no_memory(cell_error_slot(reader->call), "a block");
	while (!err && length) {
		const uint64_t number = offset / BLOCK_BYTES;
		struct cell_bytes bytes = { .len = MIN(length,
						       BLOCK_BYTES - offset % BLOCK_BYTES) };

		if (number >= reader->first + reader->n_blocks)
			err = block_find(reader, number);
		bytes.at = reader->buffer + (offset - reader->first * BLOCK_BYTES);
		if (!err)
			err = sink.take(sink.userdata, bytes);
		offset += bytes.len;
		length -= bytes.len;
	}
	free(reader->buffer);
	return err;
}

/* ---- copying ---- */

struct fetch {
	struct reader reader;
	struct disk_writer writer;
	struct sha256_ctx digest;
};

static int fetch_take(void *userdata, struct cell_bytes block)
{
	struct fetch *fetch = userdata;

	sha256_update(&fetch->digest, block.len, block.at);
	return disk_write(&fetch->writer, fetch->reader.call, block);
}

static int fetch_run(struct blob *blob, struct cell_call *call, struct fetch *fetch)
{
	const struct blob_content *content = fetch->reader.content;
	const struct content_sink sink = { .take = fetch_take, .userdata = fetch };
	char sha256[SHA256_LEN + 1];
	int err = disk_check_room(blob, content->size_bytes, cell_error_slot(call));

	if (err)
		return err;
	err = disk_create(&fetch->writer, blob, call, content->id);
	if (err)
		return err;
	sha256_init(&fetch->digest);
	err = range_read(&fetch->reader, 0, content->size_bytes, sink);
	if (err)
		return err;
	digest_finish(&fetch->digest, sha256);
	if (strcmp(sha256, content->sha256) != 0)
		return cell_refuse(call, CELL_DATA_LOSS, "the copy has another checksum");
	return disk_finish(&fetch->writer, call);
}

static bool is_fetching(const struct blob *blob, const char *id)
{
	const struct copy_lock *lock;

	list_walk(lock, &blob->fetches, struct copy_lock, node)
		if (strcmp(lock->id, id) == 0)
			return true;
	return false;
}

int copy_lock_take(struct copy_lock *lock, struct blob *blob, struct cell_call *call,
		   const char *id)
{
	while (is_fetching(blob, id)) {
		int err = condition_wait(&blob->fetched, call);

		if (err)
			return err;
	}
	lock->blob = blob;
	(void)snprintf(lock->id, sizeof lock->id, "%s", id);
	list_append(&blob->fetches, &lock->node);
	return 0;
}

void copy_lock_release(struct copy_lock *lock)
{
	if (!lock->blob)
		return;
	list_unlink(&lock->node);
	condition_wake(&lock->blob->fetched);
}

int copy_fetch(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	       const char *source)
{
	struct fetch fetch = {
		.reader = { .blob = blob, .call = call, .content = content, .source = source }
	};
	cell_cleanup(copy_lock_release) struct copy_lock lock = { 0 };
	int err = copy_lock_take(&lock, blob, call, content->id);

	if (err || disk_has(blob, content))
		return err;
	err = fetch_run(blob, call, &fetch);
	disk_close(&fetch.writer);
	if (!err)
		blob->n_fetched++;
	return err;
}

int copy_make(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	      const char *node)
{
	const uint64_t timeout_ms =
		2 * PEER_TIMEOUT_MS + content->size_bytes / COPY_BYTES_PER_MS;
	int err;

	if (strcmp(node, blob->node) == 0)
		return copy_fetch(blob, call, content, NULL);
	/* The greeting finds a hung node early, and tells it where the names are. */
	err = peer_greet(blob, call, node, false);
	if (err)
		return err;
	return blob_peer_fetch(peer_call(call, node, timeout_ms), content);
}

static int second_copy_make(struct blob *blob, struct cell_call *call,
			    const struct blob_content *content)
{
	struct cell_error first = { 0 };
	struct peers peers;
	int err = peers_list(blob, call, &peers);

	if (err)
		return err;
	if (!peers.n)
		return partner_check(blob, call);
	peers_sort(&peers, content->id);
	for (size_t i = 0; i < peers.n; i++) {
		err = copy_make(blob, call, content, peers.at[i].node);
		if (!err)
			return 0;
		if (i == 0)
			first = *cell_error(call);
	}
	if (first.code != CELL_RESOURCE_EXHAUSTED)
		first.code = CELL_UNAVAILABLE;
	return cell_refuse(call, first.code, "no second server takes a copy; %s: %s",
			   peers.at[0].node, first.text);
}

int copies_remove(struct blob *blob, struct cell_call *call,
		  const struct blob_content *content)
{
	const char *absent = NULL;
	struct peers peers = { 0 };
	int err = disk_remove(blob, call, content->id) ?: peers_list(blob, call, &peers);

	for (size_t i = 0; !err && i < peers.n; i++) {
		if (peers.at[i].is_up)
			err = blob_peer_remove(peer_call(call, peers.at[i].node,
							 PEER_TIMEOUT_MS),
					       content);
		else
			absent = peers.at[i].node;
	}
	if (!err && absent)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"%s does not answer, and keeps its copies until it is back", absent);
	return err;
}

/* ---- as a content store ---- */

static void store_close(void *writer, struct cell_call *)
{
	disk_close(writer);
	free(writer);
}

static int store_create(struct blob *blob, struct cell_call *call, const char *id,
			void **ret_writer)
{
	struct disk_writer *writer = malloc(sizeof *writer);
	int err;

	if (!writer)
		return no_memory(cell_error_slot(call), "an object");
	err = disk_create(writer, blob, call, id);
	if (err) {
		store_close(writer, call);
		return err;
	}
	*ret_writer = writer;
	return 0;
}

static int store_write(void *writer, struct cell_call *call, struct cell_bytes block)
{
	return disk_write(writer, call, block);
}

static int store_finish(void *userdata, struct cell_call *call,
			const struct blob_content *content)
{
	struct disk_writer *writer = userdata;
	struct cell_error why;
	int err = disk_finish(writer, call);

	if (!err)
		err = second_copy_make(writer->blob, call, content);
	if (!err)
		return 0;
	/* It will get no name, so its room need not wait for the collector. */
	why = *cell_error(call);
	(void)disk_remove(writer->blob, call, content->id);
	return cell_refuse(call, err, "%s", why.text);
}

static int store_read(struct blob *blob, struct cell_call *call,
		      const struct blob_content *content, uint64_t offset, uint64_t length,
		      struct content_sink sink)
{
	struct reader reader = { .blob = blob, .call = call, .content = content };
	int err = range_read(&reader, offset, length, sink);

	/* Count the copies again, so that health tells of it. */
	if (err == CELL_DATA_LOSS && !blob->n_lost)
		cell_event_set(&blob->has_work);
	return err;
}

const struct content_store disk_store = {
	.name = "disk",
	.create = store_create,
	.write = store_write,
	.finish = store_finish,
	.close = store_close,
	.read = store_read,
	.remove = copies_remove,
};
