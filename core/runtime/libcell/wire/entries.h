/*
 * Lists of named values as bytes: each entry is a u8 length, a name, a u16 length and a value
 * (cell-protocol(7)). Pure.
 */
#pragma once

#include <cell/codec.h>
#include <cell/context.h>

/* Which names a list may have. Those of types may have capitals. */
enum entries_kind { ENTRIES_VALUES, ENTRIES_TYPES };

/* Whether BYTES are a list: 0 or -EPROTO. */
int entries_check(struct cell_bytes bytes, enum entries_kind kind, struct cell_error *err);

/* A copy in ARENA of the list in BYTES, which were checked. Returns 0 or -ENOMEM. */
int entries_decode(struct cell_entries *ret_list, struct cell_bytes bytes,
		   struct cell_arena *arena, struct cell_error *err);

/*
 * The list BASE without the entries called WITHOUT (unless that is NULL), and then MORE, as
 * bytes in ARENA. Returns 0, CELL_INVALID_ARGUMENT, CELL_RESOURCE_EXHAUSTED or -ENOMEM.
 */
int entries_encode(struct cell_bytes *ret_bytes, struct cell_bytes base, const char *without,
		   struct cell_entries more, enum entries_kind kind, struct cell_arena *arena,
		   struct cell_error *err);

/* A list of the one entry NAME = TEXT, kept in *ENTRY. It is empty if TEXT is NULL. */
static inline struct cell_entries entries_of_text(struct cell_entry *entry, const char *name,
						  const char *text)
{
	*entry = (struct cell_entry){ name, text, text ? strlen(text) : 0 };
	return (struct cell_entries){ entry, text != NULL };
}
