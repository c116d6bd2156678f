/*
 * Fields of Write.row beside its columns. Each has the number of a column. They matter only
 * for a table that Cell did not make, and an older cell skips them. Pure.
 */
#pragma once

#include <cell/codec.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/table/schema.h>

/* The column gets the default that the database has for it. */
#define WRITE_FLAG_DEFAULT 0x1ffffffdu
/*
 * The list is NULL, not empty. A row that is read may have this field too. With the number 0,
 * a row of a query says that it has this field for each NULL list with `has_x`.
 */
#define WRITE_FLAG_NULL_LIST 0x1ffffffcu
/* With the number 0: the caller relies on the key of this insert. */
#define WRITE_FLAG_KEEPS_KEY 0x1ffffffbu
/* With the number 0: the caller reports this deletion as done, so the row may not stay. */
#define WRITE_FLAG_COUNTED 0x1ffffffau
/* With the number 0: an INSERT names each column that lacks WRITE_FLAG_DEFAULT. */
#define WRITE_FLAG_NAMED 0x1ffffff0u
/* With the number 0: it is the second write of its kind that one statement has made. */
#define WRITE_FLAG_SECOND 0x1fffffefu
/*
 * Bytes in the patch of a DO UPDATE: the row that the INSERT gave, with the next three. An
 * insert has them if it tries a row for which the WHERE of DO UPDATE is false.
 */
#define WRITE_FIELD_EXCLUDED 0x1fffffeeu
/* ON CONFLICT names the column. */
#define WRITE_FLAG_ARBITER 0x1fffffedu
/* The statement uses the column of `excluded`, and sets the stored one to the same value. */
#define WRITE_FLAG_COPIED 0x1fffffecu
/* It uses the column of `excluded` in another way. */
#define WRITE_FLAG_USED 0x1fffffebu
/* With the number 0: it is of an exec, and Cell's own table has triggers of its owner. */
#define WRITE_FLAG_TRIGGERED 0x1fffffeau
/* It is of an exec whose rows may depend on each other. The number is its place, from 1. */
#define WRITE_FLAG_ROW 0x1fffffe9u
/*
 * With the number 0: it is of an exec or a lone insert that knows of no trigger. If its table
 * has one, the commit is ABORTED with a Violation of no kind.
 */
#define WRITE_FLAG_PLAIN         0x1fffffe8u
#define WRITE_NEW_TRIGGER_FORMAT "%s has got a trigger since the program last asked"
/*
 * With the number 0: this insert of a trial has conflicted, and only meets the owner's rules.
 * If it has WRITE_FLAG_ARBITER, other keys may still refuse it.
 */
#define WRITE_FLAG_PROPOSED 0x1fffffe7u
/* With the number 0: its INSERT has no list of columns. See table/exec_note.h. */
#define WRITE_FLAG_BY_PLACE 0x1fffffe2u
/* The user has typed 0 for this column, so that does not stand for "any number". */
#define WRITE_FLAG_ZERO 0x1fffffe1u
/* For any table: a NULL of this insert does not get the member's default. 0 means all. */
#define WRITE_FLAG_KEEPS_NULLS 0x1fffffe0u
/* No struct has made this nested value: SQL has, or it is NULL or CSV of a user. */
#define WRITE_FLAG_VERBATIM 0x1fffffdfu
/* The user has typed the JSON of this nested column. A new row stores it as it is. */
#define WRITE_FLAG_TYPED 0x1fffffdeu
/* In a row that a tool has read: the value has `has_lost_null`. */
#define WRITE_FLAG_LOST_NULL 0x1fffffddu
/* There too, with the number 0: the table's view has `is_partial`. */
#define WRITE_FLAG_PARTIAL 0x1fffffdcu
/* Its exec's RETURNING names the column, and the write may change other rows. */
#define WRITE_FLAG_RETURNED 0x1fffffdbu
/* With the number 0: that RETURNING may also name a column that the struct lacks. */
#define WRITE_FLAG_RETURNS_OTHER 0x1fffffdau
#define WRITE_KEPT_FORMAT                                                                    \
	"a trigger or row security keeps a row of %s, so the DELETE cannot report it: "      \
	"narrow the condition; a program may also leave out ret_n and RETURNING"

/* In the columns of cell_statement_write(): a NULL result stands for the keyword DEFAULT. */
#define RESULT_IS_DEFAULT 0x80000000u
/* In the first of them: ON CONFLICT also means the indexes that the struct lacks. */
#define RESULT_SKIPS_ANY_CONFLICT 0x40000000u
/* In each of the last: RETURNING names this column. 0 means one that the struct lacks. */
#define RESULT_IS_RETURNED    0x20000000u
#define RESULT_NUMBER(column) ((column) & 0x1fffffffu)

#define WRITE_FLAG_BYTES_MAX 10

static inline uint8_t *write_flag_encode(uint8_t *out, uint32_t flag, uint32_t number)
{
	return cell_encode_varint(cell_encode_varint(out, (uint64_t)flag << 3), number);
}

static inline bool row_has_flag(struct cell_bytes row, uint32_t flag, uint32_t number)
{
	struct part field;

	for (const uint8_t *at = row.at; part_next(&at, row.at + row.len, &field);)
		if (field.field == flag && field.value == number)
			return true;
	return false;
}

/* 0 if WRITE lacks FLAG. */
static inline uint64_t write_flag_number(const struct table_write *write, uint32_t flag)
{
	const struct cell_bytes row = write_key(write);
	struct part field;

	for (const uint8_t *at = row.at; part_next(&at, row.at + row.len, &field);)
		if (field.field == flag)
			return field.value;
	return 0;
}

/* WRITE may be NULL. */
static inline bool write_has_flag(const struct table_write *write, uint32_t flag,
				  uint32_t number)
{
	return write && row_has_flag(write_key(write), flag, number);
}

/* Whether WRITE makes a list without `has_x` NULL. The value of any other list says so. */
static inline bool write_nulls_list(const struct table_write *write,
				    const struct table_column *column)
{
	return column->repeated && !column_is_optional_list(column) &&
	       write_has_flag(write, WRITE_FLAG_NULL_LIST, column->number);
}

/* Whether an owner's table stores the JSON of COLUMN as WRITE has it. WRITE may be NULL. */
static inline bool write_is_verbatim(const struct table_write *write,
				     const struct table_column *column)
{
	return !column->encrypted &&
	       write_has_flag(write, WRITE_FLAG_VERBATIM, column->number);
}

/* Whether a NULL of WRITE in the column NUMBER gets its default. WRITE may be NULL. */
static inline bool write_fills_null(const struct table_write *write, uint32_t number)
{
	return write && write->kind == TABLE_WRITE_KIND_INSERT &&
	       !write_has_flag(write, WRITE_FLAG_KEEPS_NULLS, 0) &&
	       !write_has_flag(write, WRITE_FLAG_KEEPS_NULLS, number);
}
