#include "walk.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <stdio.h>

#define PAGE_ROWS 256

struct page {
	char **keys;
	size_t n;
	char token[1024]; /* of cell_page(); "" before the first page and after the last */
};

/* The key is the first member of each row. */
static int page_read(struct cell_call *call, const struct cell_table *table,
		     struct page *page)
{
	const char *next = "";
	struct cell_cursor rows =
		cell_table_scan(cell_page(call, PAGE_ROWS, page->token, &next), table,
				&(struct cell_scan){ 0 });
	const char *const *row;
	int err = 0, ended;

	page->keys = NULL;
	page->n = 0;
	while (!err && (row = cell_cursor_next(&rows))) {
		char *key = cell_arena_strdup(cell_arena(call), *row);

		if (key)
			err = cell_append(call, page->n, page->keys, key);
		else
			err = no_memory(cell_error_slot(call), "the key of a row");
	}
	ended = cell_cursor_end(&rows);
	(void)snprintf(page->token, sizeof page->token, "%s", next);
	return ended ?: err;
}

int table_walk(struct cell_call *call, const struct cell_table *table,
	       int (*fn)(struct cell_call *, void *))
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct page page = { 0 };
	int err;

	do {
		err = page_read(call, table, &page);
		for (size_t i = 0; !err && i < page.n; i++) {
			err = cell_atomically(call, fn, page.keys[i]);
			/* The row has gone meanwhile, or its account is forgotten. */
			if (err == CELL_NOT_FOUND)
				err = 0;
		}
		cell_rewind(call, mark);
	} while (!err && *page.token);
	return err;
}
