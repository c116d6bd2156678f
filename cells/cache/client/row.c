#include "row.h"

#include <cell/codec.h>
#include <inttypes.h>
#include <stdio.h>

struct field {
	uint64_t value; /* a number, or the length of `bytes` */
	const uint8_t *bytes;
};

static bool field_find(const uint8_t *at, const uint8_t *end, uint32_t number,
		       struct field *ret_field)
{
	while (at < end) {
		const struct cell_varint tag = cell_decode_varint(at, end);
		const unsigned wire = tag.value & 7;
		struct cell_varint value = { tag.at, wire == 1 ? 8 : 4 };

		if (tag.at && (wire == 0 || wire == 2))
			value = cell_decode_varint(tag.at, end);
		if (!value.at || (wire && value.value > (size_t)(end - value.at)))
			return false;
		*ret_field = (struct field){ value.value, wire ? value.at : NULL };
		if (tag.value >> 3 == number)
			return true;
		at = value.at + (wire ? value.value : 0);
	}
	return false;
}

/* As a placeholder prints it. */
static uint64_t value_add(uint64_t name, enum table_column_type type, struct field field)
{
	const bool is_unsigned =
		type == TABLE_COLUMN_TYPE_UINT32 || type == TABLE_COLUMN_TYPE_UINT64;
	char text[24];

	if (field.bytes && type == TABLE_COLUMN_TYPE_TEXT)
		return memo_name_add(name, field.bytes, field.value);
	if (field.bytes) {
		for (size_t i = 0; i < field.value; i++) {
			(void)snprintf(text, sizeof text, "%02x", field.bytes[i]);
			name = memo_name_add(name, text, 2);
		}
		return name;
	}
	if (is_unsigned)
		(void)snprintf(text, sizeof text, "%" PRIu64, field.value);
	else
		(void)snprintf(text, sizeof text, "%" PRId64, (int64_t)field.value);
	return memo_name_add(name, text, strlen(text));
}

bool memo_row_names(const struct table_table *table, const uint8_t *row, size_t len,
		    struct memo_names *ret_names)
{
	uint64_t name = memo_name_add(MEMO_NAME_EMPTY, table->name, strlen(table->name));

	*ret_names = (struct memo_names){ 1, { name } };
	for (size_t i = 0; table->key && i < table->key->n_columns && i + 1 < MEMO_NAMES_MAX;
	     i++) {
		const struct table_column *column = table->columns;
		struct field field;

		while (column < table->columns + table->n_columns &&
		       column->number != table->key->columns[i])
			column++;
		if (column == table->columns + table->n_columns ||
		    !field_find(row, row + len, column->number, &field))
			return false;
		name = value_add(memo_name_add(name, ":", 1), column->type, field);
		ret_names->items[ret_names->n++] = name;
	}
	return true;
}
