#include "update.h"

#include "wire.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

#define CLOCK_MAX INT32_MAX /* yrs subtracts clocks as signed numbers */
#define DEPTH_MAX 100
/* Yjs reads integers of 53 bits, and their first byte has 6. */
#define INTEGER_REST_BITS 47

/* The first byte of a block. */
enum { CONTENT_MASK = 0x1f, HAS_KEY = 0x20, HAS_RIGHT = 0x40, HAS_LEFT = 0x80 };

static void require(struct cell_reader *reader, bool is_so)
{
	reader->failed |= !is_so;
}

static uint32_t clock_read(struct cell_reader *reader)
{
	const uint64_t clock = wire_read_number(reader);

	require(reader, clock <= CLOCK_MAX);
	return (uint32_t)clock;
}

static struct update_id id_read(struct cell_reader *reader)
{
	const uint64_t client = wire_read_number(reader);

	return (struct update_id){ .client = client, .clock = clock_read(reader) };
}

static void value_skip(struct cell_reader *reader, unsigned depth)
{
	const uint8_t tag = cell_read_u8(reader);

	require(reader, depth < DEPTH_MAX && tag >= VALUE_BYTES && tag <= VALUE_UNDEFINED);
	switch (tag) {
	case VALUE_BYTES:
	case VALUE_STRING: (void)wire_read_bytes(reader); break;
	case VALUE_ARRAY:
	case VALUE_OBJECT:
		for (size_t n = wire_read_count(reader, 1); n && !reader->failed; n--) {
			if (tag == VALUE_OBJECT)
				(void)wire_read_bytes(reader);
			value_skip(reader, depth + 1);
		}
		break;
	case VALUE_BIGINT:
	case VALUE_DOUBLE: (void)cell_read_u64(reader); break;
	case VALUE_FLOAT: (void)cell_read_u32(reader); break;
	case VALUE_INTEGER:
		if (cell_read_u8(reader) & 0x80)
			require(reader, wire_read_number(reader) >> INTEGER_REST_BITS == 0);
		break;
	default: break;
	}
}

/* *ret_units is its length in UTF-16. */
static struct cell_bytes text_read(struct cell_reader *reader, uint32_t *ret_units)
{
	const struct cell_bytes text = wire_read_bytes(reader);

	*ret_units = 0;
	for (size_t i = 0, size; i < text.len && !reader->failed; i += size) {
		size = 1;
		if (text.at[i] >= 0x80)
			size = utf8_read((const char *)text.at + i, text.len - i, NULL);
		require(reader, size > 0);
		*ret_units += size == 4 ? 2 : 1;
	}
	return text;
}

static struct cell_bytes bytes_since(const struct cell_reader *reader, const uint8_t *start)
{
	return (struct cell_bytes){ .at = start, .len = (size_t)(reader->at - start) };
}

struct cell_bytes update_value_take(struct cell_bytes *body)
{
	struct cell_reader reader = cell_reader(body->at, body->len);
	struct cell_bytes value;

	value_skip(&reader, 0);
	value = bytes_since(&reader, body->at);
	*body = (struct cell_bytes){ .at = reader.at, .len = body->len - value.len };
	return value;
}

static void type_skip(struct cell_reader *reader)
{
	const uint8_t type = cell_read_u8(reader);
	uint32_t units;

	require(reader, type <= TYPE_XML_TEXT);
	if (type == TYPE_XML_ELEMENT || type == TYPE_XML_HOOK)
		(void)text_read(reader, &units);
}

/* Yjs throws an exception unless the options are an object. */
static void document_skip(struct cell_reader *reader)
{
	(void)wire_read_bytes(reader);
	require(reader, reader->at < reader->end && *reader->at == VALUE_OBJECT);
	value_skip(reader, 0);
}

static void body_read(struct cell_reader *reader, struct update_block *block)
{
	const uint8_t *start = reader->at;

	block->len = 1;
	switch (block->content) {
	case CONTENT_TEXT: block->body = text_read(reader, &block->len); return;
	case CONTENT_COLLECTED:
	case CONTENT_GAP:
	case CONTENT_DELETED: block->len = clock_read(reader); break;
	case CONTENT_FORMAT:
		(void)wire_read_bytes(reader);
		(void)wire_read_bytes(reader);
		break;
	case CONTENT_BINARY:
	case CONTENT_EMBED: (void)wire_read_bytes(reader); break;
	case CONTENT_TYPE: type_skip(reader); break;
	case CONTENT_VALUES:
		block->len = clock_read(reader);
		start = reader->at;
		for (uint32_t i = 0; i < block->len && !reader->failed; i++)
			value_skip(reader, 0);
		break;
	case CONTENT_DOCUMENT: document_skip(reader); break;
	default: reader->failed = true; break;
	}
	block->body = bytes_since(reader, start);
}

static void place_read(struct cell_reader *reader, uint8_t info, struct update_block *block)
{
	uint8_t is_root;

	block->has_left = info & HAS_LEFT;
	if (block->has_left)
		block->needs[block->n_needs++] = id_read(reader);
	if (info & HAS_RIGHT)
		block->needs[block->n_needs++] = id_read(reader);
	if (block->n_needs)
		return;
	is_root = cell_read_u8(reader);
	require(reader, is_root <= 1);
	if (is_root)
		block->root = wire_read_bytes(reader);
	else
		block->needs[block->n_needs++] = id_read(reader);
	block->has_key = info & HAS_KEY;
	if (block->has_key)
		(void)wire_read_bytes(reader);
}

static void block_read(struct cell_reader *reader, struct update_block *block)
{
	const uint8_t *start = reader->at;
	const uint8_t info = cell_read_u8(reader);
	bool is_item;

	block->content = info & CONTENT_MASK;
	is_item = block->content != CONTENT_COLLECTED && block->content != CONTENT_GAP;
	if (is_item)
		place_read(reader, info, block);
	block->head = bytes_since(reader, start);
	body_read(reader, block);
	if (!is_item)
		require(reader, info == block->content && block->len > 0);
}

static void run_read(struct cell_reader *reader, struct cell_arena *arena,
		     struct update_run *run)
{
	struct update_id next;

	run->n_blocks = wire_read_count(reader, 2);
	next = id_read(reader);
	run->client = next.client;
	run->blocks = cell_arena_calloc(arena, run->n_blocks, sizeof *run->blocks);
	require(reader, run->n_blocks && run->blocks);
	for (size_t i = 0; i < run->n_blocks && !reader->failed; i++) {
		struct update_block *block = &run->blocks[i];

		block->clock = next.clock;
		block_read(reader, block);
		for (unsigned k = 0; k < block->n_needs; k++)
			if (block->needs[k].client == run->client)
				require(reader, block->needs[k].clock < block->clock);
		next.clock += block->len;
		require(reader, next.clock <= CLOCK_MAX);
	}
}

static void deletions_read(struct cell_reader *reader, struct cell_arena *arena,
			   struct update *update)
{
	const uint64_t client = wire_read_number(reader);

	for (size_t n = wire_read_count(reader, 2); n && !reader->failed; n--) {
		struct update_deletion *it =
			array_push(arena, update->deletions, update->n_deletions);

		require(reader, it);
		if (!it)
			return;
		it->first =
			(struct update_id){ .client = client, .clock = clock_read(reader) };
		it->len = clock_read(reader);
		require(reader, it->len > 0 && it->first.clock + it->len <= CLOCK_MAX);
	}
}

static int run_compare(const void *a, const void *b)
{
	const struct update_run *x = a, *y = b;

	return (x->client > y->client) - (x->client < y->client);
}

int update_decode(struct cell_bytes bytes, struct cell_arena *arena,
		  struct update *ret_update, struct cell_error *err)
{
	struct cell_reader reader = cell_reader(bytes.at, bytes.len);
	struct update update = { .n_runs = wire_read_count(&reader, 5) };

	update.runs = cell_arena_calloc(arena, update.n_runs + 1, sizeof *update.runs);
	require(&reader, update.runs);
	for (size_t i = 0; i < update.n_runs && !reader.failed; i++)
		run_read(&reader, arena, &update.runs[i]);
	for (size_t n = wire_read_count(&reader, 2); n && !reader.failed; n--)
		deletions_read(&reader, arena, &update);
	if (!cell_reader_is_done(&reader))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"this is no Yjs update in the encoding V1: see byte %td of %zu",
			reader.at - bytes.at, bytes.len);
	qsort(update.runs, update.n_runs, sizeof *update.runs, run_compare);
	for (size_t i = 1; i < update.n_runs; i++)
		if (update.runs[i].client == update.runs[i - 1].client)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the update lists a client twice");
	*ret_update = update;
	return 0;
}

bool update_block_retype(struct update_block *block, enum update_content content,
			 struct cell_arena *arena)
{
	uint8_t *head = cell_arena_alloc(arena, block->head.len);

	if (!head)
		return false;
	memcpy(head, block->head.at, block->head.len);
	head[0] = (uint8_t)((head[0] & ~CONTENT_MASK) | content);
	block->head.at = head;
	block->content = content;
	return true;
}

struct update_run *update_find(const struct update *update, uint64_t client)
{
	return bsearch(&(struct update_run){ .client = client }, update->runs, update->n_runs,
		       sizeof *update->runs, run_compare);
}

bool vector_is_valid(struct cell_bytes vector)
{
	struct cell_reader reader = cell_reader(vector.at, vector.len);

	for (size_t n = wire_read_count(&reader, 2); n; n--)
		(void)id_read(&reader);
	return cell_reader_is_done(&reader);
}

/* ---- encoding ---- */

static void block_write(struct cell_writer *writer, const struct update_block *block)
{
	cell_write_bytes(writer, block->head.at, block->head.len);
	if (block->content == CONTENT_TEXT)
		wire_write_number(writer, block->body.len);
	if (block->content == CONTENT_VALUES)
		wire_write_number(writer, block->len);
	cell_write_bytes(writer, block->body.at, block->body.len);
}

static void run_write(struct cell_writer *writer, const struct update_run *run)
{
	wire_write_number(writer, run->n_blocks);
	wire_write_number(writer, run->client);
	wire_write_number(writer, run->blocks[0].clock);
	for (size_t i = 0; i < run->n_blocks; i++)
		block_write(writer, &run->blocks[i]);
}

/* The index behind the deletions that have the same client as the one at FIRST. */
static size_t deletions_end(const struct update *update, size_t first)
{
	size_t end = first;

	while (end < update->n_deletions &&
	       update->deletions[end].first.client == update->deletions[first].first.client)
		end++;
	return end;
}

static void deletions_write(struct cell_writer *writer, const struct update *update)
{
	size_t n_clients = 0;

	for (size_t i = 0; i < update->n_deletions; i = deletions_end(update, i))
		n_clients++;
	wire_write_number(writer, n_clients);
	for (size_t i = 0; i < update->n_deletions;) {
		const size_t end = deletions_end(update, i);

		wire_write_number(writer, update->deletions[i].first.client);
		wire_write_number(writer, end - i);
		for (; i < end; i++) {
			wire_write_number(writer, update->deletions[i].first.clock);
			wire_write_number(writer, update->deletions[i].len);
		}
	}
}

struct cell_bytes update_encode(const struct update *update, struct cell_arena *arena)
{
	size_t size = (2 + 3 * update->n_runs + 4 * update->n_deletions) * WIRE_NUMBER_SIZE;
	struct cell_writer writer;
	uint8_t *bytes;

	for (size_t i = 0; i < update->n_runs; i++)
		for (size_t k = 0; k < update->runs[i].n_blocks; k++)
			size += update->runs[i].blocks[k].head.len + WIRE_NUMBER_SIZE +
				update->runs[i].blocks[k].body.len;
	bytes = cell_arena_alloc(arena, size);
	if (!bytes)
		return (struct cell_bytes){ 0 };
	writer = cell_writer(bytes, size);
	wire_write_number(&writer, update->n_runs);
	/* Yjs writes the highest client first, and merges that order fastest. */
	for (size_t i = update->n_runs; i > 0; i--)
		run_write(&writer, &update->runs[i - 1]);
	deletions_write(&writer, update);
	return (struct cell_bytes){ .at = bytes, .len = (size_t)(writer.at - bytes) };
}
