/* crud(pages = true): the messages of the method Page, and its body. */
#pragma once

#include "emit.h"

/*
 * The structs cell_page_NOUN_request and cell_page_NOUN_reply, with their codecs. PREFIX and
 * NAME are those of the row's cell::message; NAME may be NULL. Returns 0 or -ENOMEM.
 */
int crud_page_messages(struct text *out, const struct read *read, const char *prefix,
		       const char *name);

/* A cursor's row is gone with the next, so each is copied. A page ends early after 1 MiB. */
#define CRUD_PAGE_BODY                                                                              \
	"\tconst struct cell_$in$ *ask = in;\n"                                                     \
	"\tstruct cell_$out$ *page = out;\n"                                                        \
	"\tuint32_t limit = !ask->limit ? 100 : ask->limit < 1000 ? ask->limit : 1000;\n"           \
	"\tstruct $tag$ *rows = cell_arena_calloc(cell_arena(call), limit, sizeof *rows);\n"        \
	"\tstruct cell_scan range = { .is_backwards = ask->backwards };\n"                          \
	"\tstruct cell_cursor cursor = cell_$api$_scan(\n"                                          \
	"\t\tcell_page(call, limit, ask->page_token, &page->next_page_token),\n"                    \
	"\t\t&cell_$noun$_$api$, &range);\n"                                                        \
	"\tsize_t size = 0;\n"                                                                      \
	"\tint err = 0;\n\n" UNUSED "\tpage->rows = rows;\n"                                        \
	"\tfor (const void *row; !err && size < 1048576 && (row = cell_cursor_next(&cursor));) {\n" \
	"\t\tuint8_t *bytes = cell_arena_alloc(cell_arena(call), cell_$message$_bound(row));\n"     \
	"\t\tsize_t len = bytes ? (size_t)(cell_$message$_encode(row, bytes) - bytes) : 0;\n\n"     \
	"\t\tif (!rows || !bytes)\n"                                                                \
	"\t\t\treturn cell_refuse(call, CELL_RESOURCE_EXHAUSTED, \"no memory for a page\");\n"      \
	"\t\terr = cell_$message$_type.decode(&rows[page->n_rows++], bytes, len,\n"                 \
	"\t\t\tCELL_DECODE_BYTES_STAY, cell_arena(call), cell_error_slot(call));\n"                 \
	"\t\tsize += len;\n"                                                                        \
	"\t}\n"                                                                                     \
	"\tif (err)\n\t\treturn err;\n"                                                             \
	"\treturn ask->count ? cell_cursor_count(&cursor, &page->count) : cell_cursor_end(&cursor);\n}\n"
