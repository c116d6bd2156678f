/* A program's schema. Each message is a table or is refused, and reads any bytes safely. */
#include "cell-host/assist/check.h"
#include "cell-host/assist/layout.h"
#include "cell-host/assist/marks.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void row_try(const struct type *type, struct cell_bytes bytes,
		    struct cell_arena *arena)
{
	const struct table_column *columns;
	struct cell_error err;
	struct layout layout;
	void *row;

	if (marks_columns(&columns, type, arena, &err) < 0 ||
	    layout_init(&layout, "t", columns, type->message->n_fields, arena, &err) < 0)
		return;
	row = cell_arena_alloc(arena, layout.message.size);
	if (!row || layout_decode(&layout, bytes, row, arena, &err) < 0)
		return;
	cell_assert(layout_encode(&layout, row, &bytes, arena, &err) == 0);
	cell_assert(layout_decode(&layout, bytes, row, arena, &err) == 0);
}

/* The input is a message, the word SCHEMA, and a FileDescriptorSet. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *word = size ? memmem(data, size, "SCHEMA", 6) : NULL;
	struct cell_bytes message, set, body;
	const struct types *types = NULL;
	struct cell_call *call;
	struct cell_error err;

	if (!word)
		return 0;
	call = cell_open("fuzz");
	message = (struct cell_bytes){ (size_t)(word - data), data };
	set = (struct cell_bytes){ size - message.len - 6, word + 6 };
	(void)types_read(&types, set, cell_arena(call), &err);
	for (size_t i = 0; types && i < types->n; i++) {
		const struct type *type = &types->at[i];

		if (!type->message)
			continue;
		cell_assert(marks_table(&body, type, "fuzz", cell_arena(call), &err) == 0 ||
			    *err.text);
		(void)check_message(call, type, message);
		row_try(type, message, cell_arena(call));
	}
	cell_close(call);
	return 0;
}
