#include "table_page.h"

#include "table_column.h"

#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <sodium.h>
#include <string.h>

#define SUM_BYTES 8
#define BASE64    sodium_base64_VARIANT_URLSAFE_NO_PADDING

/* --- calls --- */

static struct call_page page_of(const struct cell_call *call)
{
	return call->page ? *call->page : (struct call_page){ 0 };
}

static struct cell_call *call_with(struct cell_call *call, struct call_page page)
{
	static const struct call_page broken = { .is_broken = true };
	struct {
		struct cell_call call;
		struct call_page page;
	} *copy = cell_arena_alloc(cell_arena(call), sizeof *copy);

	/* Its cursors then fail, rather than give other rows than were asked for. */
	if (!copy) {
		call->page = &broken;
		return call;
	}
	copy->call = *call;
	copy->page = page;
	copy->call.page = &copy->page;
	return &copy->call;
}

struct cell_call *cell_backwards(struct cell_call *call)
{
	struct call_page page = page_of(call);

	page.is_backwards = true;
	return call_with(call, page);
}

struct cell_call *cell_page(struct cell_call *call, uint64_t limit, const char *token,
			    const char **ret_next)
{
	struct call_page page = page_of(call);

	/* No table has more rows, and the limit of a database may be signed. */
	page.limit = limit < INT64_MAX / 2 ? limit : 0;
	page.token = token;
	page.ret_next = ret_next;
	return call_with(call, page);
}

/* --- positions --- */

const struct cell_column *table_order_column(const struct table_order *order, unsigned i)
{
	const struct cell_table *table = order->table;
	const struct cell_table_key *index = &table->keys[order->key], *primary = table->keys;

	if (i < index->n)
		return &table->columns[index->columns[i]];
	for (unsigned k = 0; k < primary->n; k++) {
		unsigned at = 0;

		while (at < index->n && index->columns[at] != primary->columns[k])
			at++;
		if (at == index->n && i-- == index->n)
			return &table->columns[primary->columns[k]];
	}
	return NULL;
}

int table_position_set(struct table_position *position, const struct table_order *order,
		       const void *row, struct cell_arena *arena, struct cell_error *err)
{
	const struct cell_column *column;
	size_t bound = 0;
	uint8_t *end;

	for (unsigned i = 0; (column = table_order_column(order, i)); i++)
		bound += COLUMN_HEAD_MAX + table_column_bound(column, row);
	if (bound > position->room) {
		position->room = 2 * bound;
		position->bytes = cell_arena_alloc(arena, position->room);
		if (!position->bytes)
			return no_memory(err, "a page token");
	}
	end = position->bytes;
	for (unsigned i = 0; (column = table_order_column(order, i)); i++)
		end = table_column_encode(column, row, end);
	position->len = (size_t)(end - position->bytes);
	return 0;
}

/* Leaves SKIP bytes before the text. */
static char *base64_of(const uint8_t *bytes, size_t len, size_t skip,
		       struct cell_arena *arena)
{
	size_t size = sodium_base64_encoded_len(len, BASE64);
	char *text = cell_arena_alloc(arena, skip + size);

	if (text)
		(void)sodium_bin2base64(text + skip, size, bytes, len, BASE64);
	return text;
}

const char *table_position_where(const struct table_position *position,
				 struct cell_arena *arena)
{
	char *text = base64_of(position->bytes, position->len, 1, arena);

	if (text)
		text[0] = '@';
	return text;
}

/* --- tokens --- */

/* It has the numbers of the index's columns, which stay when other indexes come and go. */
static void sum_write(const struct table_order *order, const uint8_t *bytes, size_t len,
		      uint8_t out[static SUM_BYTES])
{
	const struct cell_table *table = order->table;
	const struct cell_column *column;
	uint64_t sum = fnv64(FNV64_BASIS, table->store, strlen(table->store) + 1);

	sum = fnv64(sum, table->name, strlen(table->name) + 1);
	sum = fnv64(sum, order->is_backwards ? "<" : ">", 1);
	for (unsigned i = 0; (column = table_order_column(order, i)); i++) {
		cell_store_u64(out, column->number);
		sum = fnv64(sum, out, SUM_BYTES);
		if (table_key_descends(&table->keys[order->key], i))
			sum = fnv64(sum, "-", 1);
	}
	cell_store_u64(out, fnv64(sum, bytes, len));
}

int table_token_check(const struct table_order *order, struct cell_error *err)
{
	const struct cell_column *column;

	/* The hash of personal data may show. */
	for (unsigned i = 0; (column = table_order_column(order, i)); i++)
		if (column->flags & CELL_COLUMN_SECRET &&
		    table_column_name(order->table, column) == column->name)
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "a page token would show %s.%s, which is secret",
					 order->table->name, column->name);
	return 0;
}

const char *table_token_encode(const struct table_order *order,
			       const struct table_position *position,
			       struct cell_arena *arena)
{
	uint8_t *bytes = cell_arena_alloc(arena, SUM_BYTES + position->len);

	if (!bytes)
		return NULL;
	sum_write(order, position->bytes, position->len, bytes);
	if (position->len)
		memcpy(bytes + SUM_BYTES, position->bytes, position->len);
	return base64_of(bytes, SUM_BYTES + position->len, 0, arena);
}

int table_token_decode(const struct table_order *order, const char *token,
		       struct table_position *ret, void *ret_row, struct cell_arena *arena,
		       struct cell_error *err)
{
	struct table_row_type type = table_row_type_of(order->table);
	size_t text_len = strlen(token), len;
	uint8_t *bytes = cell_arena_alloc(arena, text_len), sum[SUM_BYTES];
	int r = CELL_INVALID_ARGUMENT;

	if (!bytes)
		return no_memory(err, "a page token");
	if (sodium_base642bin(bytes, text_len, token, text_len, NULL, &len, NULL, BASE64) ==
		    0 &&
	    len >= SUM_BYTES) {
		len -= SUM_BYTES;
		sum_write(order, bytes + SUM_BYTES, len, sum);
		if (memcmp(sum, bytes, SUM_BYTES) == 0)
			r = table_row_decode(&type, ret_row, bytes + SUM_BYTES, len, 0, arena,
					     err);
	}
	if (r == 0)
		*ret = (struct table_position){ bytes + SUM_BYTES, len, len };
	if (r == 0 || r == -ENOMEM)
		return r;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "%s: the page token is damaged, or is of another table, index or "
			 "direction; leave it out to get the first page",
			 type.name);
}
