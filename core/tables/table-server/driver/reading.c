#include "reading.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/expression.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/value_decimal.h>

bool reading_is_expired(const struct schema *schema, const struct value *values,
			int64_t now_us)
{
	const struct value *time;

	if (!schema->expires)
		return false;
	time = &values[schema->keys[schema->expires].columns[0]];
	return time->kind != VALUE_NULL && row_time_is_over(time->integer, now_us);
}

uint64_t reading_digest(struct cell_bytes row)
{
	uint8_t digest[crypto_generichash_BYTES_MIN];

	(void)crypto_generichash(digest, sizeof digest, row.at, row.len, NULL, 0);
	return cell_load_u64(digest) | DIGEST_BIT;
}

int reading_version(const struct driver_env *env, const struct driver_view *view,
		    struct driver_row *row)
{
	struct cell_arena_mark mark = cell_arena_mark(env->arena);
	struct cell_bytes bytes;
	int r;

	if (row->version)
		return 0;
	r = driver_row_encode(env, view, row->values, &bytes);
	if (r)
		return r;
	row->version = reading_digest(bytes);
	cell_arena_rewind(env->arena, mark);
	return 0;
}

static void hash_number(crypto_generichash_state *state, uint64_t number)
{
	uint8_t bytes[8];

	cell_store_u64(bytes, number);
	(void)crypto_generichash_update(state, bytes, sizeof bytes);
}

static void hash_key(crypto_generichash_state *state, const struct schema_key *key,
		     const struct value *values)
{
	for (size_t i = 0; i < key->n; i++) {
		const struct value *value = &values[key->columns[i]];

		if (value->kind == VALUE_TEXT || value->kind == VALUE_BYTES) {
			hash_number(state, value->len);
			(void)crypto_generichash_update(state, value->bytes, value->len);
		} else if (value->kind == VALUE_DECIMAL) {
			uint8_t bytes[VALUE_DECIMAL_KEY_MAX];

			(void)crypto_generichash_update(state, bytes,
							value_decimal_key(value, bytes));
		} else if (value->kind == VALUE_BOOL) {
			hash_number(state, value->boolean);
		} else {
			hash_number(state, value->natural);
		}
	}
}

void reading_key_digest(const struct schema_key *key, const struct value *values,
			uint8_t ret[static DRIVER_KEY_DIGEST_SIZE])
{
	crypto_generichash_state state;

	(void)crypto_generichash_init(&state, NULL, 0, DRIVER_KEY_DIGEST_SIZE);
	hash_key(&state, key, values);
	(void)crypto_generichash_final(&state, ret, DRIVER_KEY_DIGEST_SIZE);
}

static int row_matches(const struct reading *reading, const struct value *values, bool *ret)
{
	const struct driver_scan *scan = reading->scan;
	struct value holds;
	int r;

	*ret = reading_is_expired(scan->view->schema, values, reading->now_us) ==
	       scan->only_expired;
	if (!*ret || !scan->where)
		return 0;
	r = expression_value(scan->where, values, &holds, reading->env.arena,
			     reading->env.err);
	*ret = !r && holds.kind == VALUE_BOOL && holds.boolean;
	return r;
}

int reading_add(struct reading *reading, struct driver_row row)
{
	const struct driver_view *view = reading->scan->view;
	bool matches = true;
	int r = reading->is_filtered ? 0 : row_matches(reading, row.values, &matches);

	if (r || !matches)
		return r;
	r = driver_row_unseal(&reading->env, view, row.values, &row.values)
		    ?: reading_version(&reading->env, view, &row);
	if (r)
		return r;
	reading->n++;
	if (reading->has_mark) {
		hash_number(&reading->mark, row.version);
		hash_key(&reading->mark, &view->schema->keys[0], row.values);
	}
	if (reading->on_row)
		r = reading->on_row(reading, &row);
	if (!r && reading->n == reading->scan->limit)
		return DRIVER_ENOUGH;
	return r;
}

static int take(struct driver_sink *sink, const struct driver_row *rows, size_t n)
{
	struct reading *reading = cell_container_of(sink, struct reading, sink);
	struct cell_arena_mark mark = cell_arena_mark(reading->env.arena);

	for (size_t i = 0; i < n; i++) {
		int r = reading_add(reading, rows[i]);

		if (r)
			return r;
		cell_arena_rewind(reading->env.arena, mark);
	}
	return 0;
}

struct driver_scan reading_begin(struct reading *reading)
{
	struct driver_scan scan = *reading->scan;

	if (!reading->sink.take)
		reading->sink.take = take;
	if (reading->has_mark)
		(void)crypto_generichash_init(&reading->mark, NULL, 0, DRIVER_MARK_SIZE);
	if (reading->is_filtered) {
		scan.only_keys = !reading->on_row;
		return scan;
	}
	/* The engine cannot know how many of its rows will pass. */
	if (scan.where || (scan.view->schema->expires && !scan.only_expired))
		scan.limit = 0;
	scan.where = NULL;
	scan.only_expired = false;
	return scan;
}

void reading_mark(const struct reading *reading, uint8_t ret[static DRIVER_MARK_SIZE])
{
	crypto_generichash_state copy = reading->mark;

	(void)crypto_generichash_final(&copy, ret, DRIVER_MARK_SIZE);
}

int reading_check(const struct reading *reading, const uint8_t *mark)
{
	uint8_t now[DRIVER_MARK_SIZE];

	reading_mark(reading, now);
	if (memcmp(now, mark, sizeof now) == 0)
		return 0;
	return cell_fail(reading->env.err, CELL_ABORTED,
			 "%s: the rows have changed since they were read",
			 reading->scan->view->name);
}

int reading_keep(struct reading *reading, const struct driver_row *row)
{
	struct reading_page *page = cell_container_of(reading, struct reading_page, reading);
	const struct driver_env env = { .arena = &page->arena, .err = reading->env.err };
	struct driver_row *kept = array_push(&page->arena, page->rows, page->n);

	if (!kept)
		return no_memory(env.err, "%zu rows", page->n);
	kept->version = row->version;
	return driver_row_copy(&env, reading->scan->view, row->values, &kept->values);
}
