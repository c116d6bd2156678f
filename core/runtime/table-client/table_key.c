#include "table_row.h"

#include "table_column.h"

#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/personal_names.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Keys: as bytes, in their order, and for people. */

/* Bytes of a text or of bytes that a message shows. */
#define PRINTED_MAX 60

static inline const struct cell_column *key_column(const struct cell_table *table,
						   unsigned key, unsigned i)
{
	return &table->columns[table->keys[key].columns[i]];
}

size_t table_key_bound(const struct cell_table *table, unsigned key, unsigned n,
		       const void *row)
{
	uint64_t size = 0;

	for (unsigned i = 0; i < n; i++)
		size += COLUMN_HEAD_MAX + table_column_bound(key_column(table, key, i), row);
	return cell_bound_end(size);
}

/* Minus zero is zero where it is a key. */
static uint8_t *zero_encode(const struct cell_column *column, uint8_t *out)
{
	out = cell_encode_varint(out, column->number << 3 | column_wire_types[column->kind]);
	return column->kind == CELL_COLUMN_FLOAT ? cell_encode_float(out, 0)
						 : cell_encode_double(out, 0);
}

static bool is_real_zero(const struct cell_column *column, const void *row)
{
	if (column->kind == CELL_COLUMN_FLOAT)
		return *(const float *)column_member(column, row) == 0;
	return column->kind == CELL_COLUMN_DOUBLE &&
	       *(const double *)column_member(column, row) == 0;
}

/* 1.50 is 1.5 where it is a key. */
static uint8_t *decimal_encode(const struct cell_column *column, const void *row,
			       uint8_t *out)
{
	const cell_decimal *number = column_member(column, row);
	char text[CELL_DECIMAL_TEXT_SIZE];

	out = cell_encode_varint(out, column->number << 3 | WIRE_BYTES);
	return cell_encode_string(out, cell_decimal_format(decimal_reduced(*number), text));
}

uint8_t *table_key_encode(const struct cell_table *table, unsigned key, unsigned n,
			  const void *row, uint8_t *out)
{
	for (unsigned i = 0; i < n; i++) {
		const struct cell_column *column = key_column(table, key, i);

		if (CELL_UNLIKELY(is_real_zero(column, row) && !column_is_null(column, row)))
			out = zero_encode(column, out);
		else if (CELL_UNLIKELY(column_is_decimal(column) && !column_is_null(column, row)))
			out = decimal_encode(column, row, out);
		else
			out = table_column_encode(column, row, out);
	}
	return out;
}

static bool has_decimal_key(const struct cell_table *table)
{
	for (unsigned i = 0; i < table->keys[0].n; i++)
		if (column_is_decimal(key_column(table, 0, i)))
			return true;
	return false;
}

int table_key_reduce(const struct cell_table *table, const uint8_t **key, size_t *len,
		     struct cell_arena *arena, struct cell_error *err)
{
	const struct table_row_type type = { table->name, table->columns, table->n_columns,
					     table->row_size };
	uint8_t *bytes;
	void *row;
	unsigned n;
	int r;

	/* `cell db sql` has only the names of the tables that it reads. */
	if (!table->n_keys || !has_decimal_key(table))
		return 0;
	n = table->keys[0].n;
	row = cell_arena_alloc(arena, table->row_size);
	if (!row)
		return no_memory(err, "a key");
	r = table_row_decode(&type, row, *key, *len, 0, arena, err);
	if (r < 0)
		return r;
	bytes = cell_arena_alloc(arena, table_key_bound(table, 0, n, row));
	if (!bytes)
		return no_memory(err, "a key");
	*len = (size_t)(table_key_encode(table, 0, n, row, bytes) - bytes);
	*key = bytes;
	return 0;
}

/* --- order ---------------------------------------------------------------------------------
 */

#define COMPARE(type, a, b)                                                                  \
	((*(const type *)(a) > *(const type *)(b)) -                                         \
	 (*(const type *)(a) < *(const type *)(b)))

static int column_compare(const struct cell_column *column, const void *a, const void *b)
{
	const void *x = column_member(column, a), *y = column_member(column, b);
	bool a_is_null = column_is_null(column, a), b_is_null = column_is_null(column, b);
	size_t x_len, y_len;

	if (a_is_null || b_is_null)
		return b_is_null - a_is_null;
	if (column_is_decimal(column))
		return cell_decimal_compare(*(const cell_decimal *)x, *(const cell_decimal *)y);
	switch ((enum cell_column_kind)column->kind) {
	case CELL_COLUMN_BOOL: return COMPARE(bool, x, y);
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_ENUM: return COMPARE(int32_t, x, y);
	case CELL_COLUMN_UINT32: return COMPARE(uint32_t, x, y);
	case CELL_COLUMN_INT64: return COMPARE(int64_t, x, y);
	case CELL_COLUMN_UINT64: return COMPARE(uint64_t, x, y);
	case CELL_COLUMN_FLOAT: return real_compare(*(const float *)x, *(const float *)y);
	case CELL_COLUMN_DOUBLE: return real_compare(*(const double *)x, *(const double *)y);
	default:
		x = column_bytes(column, a, &x_len);
		y = column_bytes(column, b, &y_len);
		return bytes_compare(x, x_len, y, y_len);
	}
}

/* The name of a key has a minus before each column that descends: "feed, -published". */
bool table_key_descends(const struct cell_table_key *key, unsigned i)
{
	for (const char *at = key->name; at && *at; at++) {
		if (i == 0 && *at != ' ')
			return *at == '-';
		i -= *at == ',';
	}
	return false;
}

int table_key_compare(const struct cell_table *table, unsigned key, unsigned n, const void *a,
		      const void *b)
{
	for (unsigned i = 0; i < n; i++) {
		int order = column_compare(key_column(table, key, i), a, b);

		if (order)
			return key && table_key_descends(&table->keys[key], i) ? -order
									       : order;
	}
	return 0;
}

bool table_key_has_prefix(const struct cell_table *table, unsigned key, unsigned n,
			  const void *begin, const void *row)
{
	const struct cell_column *column;
	const void *part, *whole;
	size_t part_len, whole_len;

	if (n == 0)
		return true;
	column = key_column(table, key, n - 1);
	if (table_key_compare(table, key, n - 1, begin, row) != 0 ||
	    column_is_null(column, row) || column_is_null(column, begin))
		return false;
	part = column_bytes(column, begin, &part_len);
	whole = column_bytes(column, row, &whole_len);
	return part_len <= whole_len && (!part_len || memcmp(part, whole, part_len) == 0);
}

/* --- for people ----------------------------------------------------------------------------
 */

static int bytes_print(const struct cell_column *column, const void *row, char *out,
		       size_t size)
{
	size_t len;
	const uint8_t *bytes = column_bytes(column, row, &len);
	bool is_long = len > PRINTED_MAX;
	int n = 0;

	if (is_long)
		len = PRINTED_MAX;
	if (column->kind == CELL_COLUMN_TEXT || column->kind == CELL_COLUMN_CHARS) {
		while (is_long && len && (bytes[len] & 0xc0) == 0x80)
			len--;
		return snprintf(out, size, "%.*s%s", (int)len,
				bytes ? (const char *)bytes : "", is_long ? "…" : "");
	}
	n = snprintf(out, size, "0x");
	for (size_t i = 0; i < len && (size_t)n < size; i++)
		n += snprintf(out + n, size - (size_t)n, "%02x", bytes[i]);
	return (size_t)n < size && is_long ? n + snprintf(out + n, size - (size_t)n, "…") : n;
}

static int column_print(const struct cell_column *column, const void *row, char *out,
			size_t size)
{
	const void *at = column_member(column, row);

	if (column->flags & CELL_COLUMN_SECRET)
		return snprintf(out, size, "(secret)");
	if (column_is_null(column, row))
		return snprintf(out, size, "NULL");
	if (column->flags & CELL_COLUMN_TIME)
		return snprintf(out, size, "%s",
				time_print((char[TEXT_TIME_SIZE]){ 0 },
					   *(const cell_time *)at));
	if (column_is_decimal(column))
		return snprintf(out, size, "%s",
				cell_decimal_format(*(const cell_decimal *)at,
						    (char[CELL_DECIMAL_TEXT_SIZE]){ 0 }));
	if (column_is_date(column))
		return snprintf(out, size, "%s",
				cell_date_format(*(const cell_date *)at,
						 (char[CELL_DATE_TEXT_SIZE]){ 0 }));
	switch ((enum cell_column_kind)column->kind) {
	case CELL_COLUMN_BOOL:
		return snprintf(out, size, "%s", *(const bool *)at ? "true" : "false");
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_ENUM: return snprintf(out, size, "%" PRId32, *(const int32_t *)at);
	case CELL_COLUMN_UINT32:
		return snprintf(out, size, "%" PRIu32, *(const uint32_t *)at);
	case CELL_COLUMN_INT64: return snprintf(out, size, "%" PRId64, *(const int64_t *)at);
	case CELL_COLUMN_UINT64:
		return snprintf(out, size, "%" PRIu64, *(const uint64_t *)at);
	case CELL_COLUMN_FLOAT: return snprintf(out, size, "%g", (double)*(const float *)at);
	case CELL_COLUMN_DOUBLE: return snprintf(out, size, "%g", *(const double *)at);
	default: return bytes_print(column, row, out, size);
	}
}

const char *table_key_print(const struct cell_table *table, unsigned key, const void *row,
			    char *out, size_t size)
{
	size_t at = 0;

	out[0] = '\0';
	for (unsigned i = 0; i < table->keys[key].n && at < size; i++) {
		const struct cell_column *column = key_column(table, key, i);
		int n = snprintf(out + at, size - at, "%s%s ", i ? ", " : "",
				 table_column_name(table, column));

		at += n > 0 ? (size_t)n : 0;
		if (at < size) {
			n = column_print(column, row, out + at, size - at);
			at += n > 0 ? (size_t)n : 0;
		}
	}
	return out;
}

const char *table_column_name(const struct cell_table *table,
			      const struct cell_column *column)
{
	const size_t len = len_before(column->name, PERSONAL_HASH);

	if (!len || strcmp(table->columns[table->n_columns - 1].name, PERSONAL_STAMP) != 0)
		return column->name;
	for (size_t i = 0; i < table->n_columns; i++) {
		const char *name = table->columns[i].name;

		if (strncmp(name, column->name, len) == 0 && !name[len])
			return name;
	}
	return column->name;
}
