/* Seals and opens the personal members of one stored row. */
#include "sealed.h"

#include <cell/internal/personal_message.h>
#include <cell/internal/table/personal_names.h>

void *sealed_rows_new(struct cell_call *call, const struct cell_sealed_row *type,
		      const void *rows, size_t n)
{
	const size_t size = CELL_SEALED_SIZE(type->size, type->n_members);
	uint8_t *stored = cell_arena_calloc(cell_arena(call), n, size);

	if (!stored) {
		(void)no_memory(cell_error_slot(call), "%zu rows", n);
		return NULL;
	}
	for (size_t i = 0; rows && i < n; i++)
		memcpy(stored + i * size, (const uint8_t *)rows + i * type->size, type->size);
	return stored;
}

/* --- a member as bytes --- */

int sealed_text_encode(struct cell_call *call, const struct cell_column *column,
		       const void *row, struct cell_bytes *ret)
{
	const struct table_row_type type = { .columns = column, .n_columns = 1 };
	uint8_t *bytes;
	size_t bound;

	*ret = (struct cell_bytes){ 0 };
	if (column_is_null(column, row))
		return 0;
	bound = table_row_bound(&type, row);
	if (bound == SIZE_MAX)
		return call_refuse(call, CELL_INVALID_ARGUMENT, "'%s' is too long",
				   column->name);
	bytes = cell_arena_alloc(cell_arena(call), bound);
	if (!bytes)
		return no_memory(cell_error_slot(call), "'%s'", column->name);
	ret->at = bytes;
	ret->len = (size_t)(table_row_encode(&type, row, bytes) - bytes);
	return 0;
}

static void presence_set(const struct cell_column *column, void *row, bool is_present)
{
	if (column->has_offset != UINT32_MAX)
		*(bool *)((uint8_t *)row + column->has_offset) = is_present;
}

/* The type has no size, so the other members of ROW stay. */
static int text_decode(const char *name, const struct cell_column *column,
		       struct cell_bytes text, void *row, struct cell_arena *arena,
		       struct cell_error *err)
{
	const struct table_row_type type = { .name = name,
					     .columns = column,
					     .n_columns = 1 };

	memset(column_member_of(column, row), 0, column->size);
	if (column->count_offset != UINT32_MAX)
		*column_count_in(column, row) = 0;
	presence_set(column, row, false);
	return table_row_decode(&type, row, text.at, text.len, 0, arena, err);
}

int sealed_member_set(struct cell_call *call, const struct cell_sealed_table *sealed,
		      size_t i, struct cell_bytes text, void *stored)
{
	struct cell_error err;
	int r = text_decode(sealed->table->name, &sealed->row.members[i].column, text, stored,
			    cell_arena(call), &err);

	if (r == 0)
		return 0;
	return call_refuse(call, r == CELL_INTERNAL ? CELL_INVALID_ARGUMENT : r, "%s",
			   err.text);
}

/* --- sealing --- */

/* "" if the row names nobody; NULL without memory. */
static const char *id_print(const struct cell_column *column, const void *row,
			    struct cell_arena *arena)
{
	const void *at = column_member(column, row);
	size_t len;

	if (column_is_null(column, row))
		return "";
	switch (column->kind) {
	case CELL_COLUMN_INT32:
		return cell_arena_printf(arena, "%" PRId32, *(const int32_t *)at);
	case CELL_COLUMN_UINT32:
		return cell_arena_printf(arena, "%" PRIu32, *(const uint32_t *)at);
	case CELL_COLUMN_INT64:
		return cell_arena_printf(arena, "%" PRId64, *(const int64_t *)at);
	case CELL_COLUMN_UINT64:
		return cell_arena_printf(arena, "%" PRIu64, *(const uint64_t *)at);
	case CELL_COLUMN_BLOCK: return personal_uuid_print(at, arena);
	default:
		at = column_bytes(column, row, &len);
		return len ? cell_arena_strndup(arena, at, len) : "";
	}
}

/* The same for the whole subject. */
static const char *subject_print(const struct cell_sealed_table *sealed, const void *row,
				 struct cell_arena *arena)
{
	const char *id = id_print(sealed->subject, row, arena);

	if (!id || !*id)
		return id;
	return cell_arena_printf(arena, "%s/%s:%s", sealed->store, sealed->kind, id);
}

int sealed_hash(struct cell_call *call, const struct cell_sealed_table *sealed,
		const struct cell_column *column, const void *row,
		struct cell_sealed_value *value)
{
	struct cell_bytes text;
	int r = sealed_text_encode(call, column, row, &text);

	if (r < 0 || !text.at)
		return r;
	value->has_hash = true;
	return cell_personal_hash(call, sealed->store, PERSONAL_HASH_DOMAIN, text,
				  value->hash);
}

int sealed_member_seal(struct cell_call *call, const struct cell_sealed_table *sealed,
		       size_t i, unsigned flags, void *stored)
{
	const struct cell_sealed_member *member = &sealed->row.members[i];
	struct cell_sealed_value *value = sealed_value(sealed->row.size, stored, i);
	const char *subject = subject_print(sealed, stored, cell_arena(call));
	const char *table = sealed->table->name, *name = member->column.name;
	const bool is_empty = table_column_is_lacking(&member->column, stored);
	struct cell_bytes text, envelope;
	int r;

	*value = (struct cell_sealed_value){ 0 };
	if (!subject)
		return no_memory(cell_error_slot(call), "a subject");
	if (!*subject && is_empty)
		return 0;
	if (!*subject)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s.%s is personal data, but '%s' names no subject", table,
				   name, sealed->subject->name);
	r = sealed_text_encode(call, &member->column, stored, &text);
	if (r < 0 || !text.at)
		return r;
	/* The database cannot check a sealed value. One that does not decode must not get in.
	 */
	r = sealed_member_set(call, sealed, i, text, stored);
	if (r < 0)
		return r;
	if (member->is_audited)
		flags |= CELL_PERSONAL_AUDITED;
	r = cell_personal_seal(call, subject, flags, text, &envelope);
	if (r == CELL_FAILED_PRECONDITION && is_empty)
		return 0;
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "%s.%s", table, name);
	value->has_envelope = true;
	value->envelope = envelope.at;
	value->n_envelope = envelope.len;
	if (!member->hash_number)
		return 0;
	return sealed_hash(call, sealed, &member->column, stored, value);
}

int sealed_row_seal(struct cell_call *call, const struct cell_sealed_table *sealed,
		    unsigned flags, void *stored)
{
	int r = 0;

	*sealed_stamp(sealed, stored) = sealed->stamp;
	for (size_t i = 0; r == 0 && i < sealed->row.n_members; i++)
		r = sealed_member_seal(call, sealed, i, flags, stored);
	return r;
}

int sealed_rows_prepare(struct cell_call *call, const struct cell_sealed_table *sealed,
			const void *stored, size_t n)
{
	const char **subjects = cell_arena_calloc(cell_arena(call), n, sizeof *subjects);
	const uint8_t *row = stored;

	if (!subjects)
		return no_memory(cell_error_slot(call), "%zu subjects", n);
	for (size_t i = 0; i < n; i++, row += sealed->table->row_size)
		subjects[i] = subject_print(sealed, row, cell_arena(call)) ?: "";
	return cell_personal_prepare_seal(call, subjects, n, 0);
}

/* --- opening --- */

int sealed_member_open(struct cell_call *call, const struct cell_sealed_row *type, size_t i,
		       void *stored, struct cell_arena *arena)
{
	const struct cell_column *column = &type->members[i].column;
	struct cell_sealed_value *value = sealed_value(type->size, stored, i);
	const struct cell_bytes envelope = { .at = value->envelope,
					     .len = value->n_envelope };
	struct cell_bytes text = { 0 };

	if (value->has_clear) {
		presence_set(column, stored, true);
		return 0;
	}
	if (value->has_envelope) {
		int r = cell_personal_open(call, envelope, &text);

		if (r < 0)
			return cell_wrap(cell_error_slot(call), r, "opening '%s'",
					 column->name);
	}
	if (!text.at)
		*value = (struct cell_sealed_value){ 0 };
	personal_column_note(call, text);
	return text_decode("envelope", column, text, stored, arena, cell_error_slot(call));
}

int sealed_row_open(struct cell_call *call, const struct cell_sealed_row *type, void *stored,
		    struct cell_arena *arena)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_members; i++)
		r = sealed_member_open(call, type, i, stored, arena);
	return r;
}

int cell_sealed_open(struct cell_call *call, const struct cell_table *table, void *stored)
{
	const struct cell_sealed_table *sealed = sealed_table_of(table);

	if (!sealed)
		return 0;
	return sealed_row_open(call, &sealed->row, stored, cell_arena(call));
}
