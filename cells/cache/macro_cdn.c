/* Beside the kit's wrapper, it adds a mark for the cell `http`, and a start and a stop. */
#include "macro_cdn.h"

#include "until.h"

#include "http_marks.cell.h"

#include <cell/cell.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/macro_route.h>

static const char prototypes[] =
	"int cell_cache_cdn_begin(struct cell_call **, void **, const char *, ...);\n"
	"int cell_cache_cdn_end(struct cell_call *, void **, int, uint64_t);\n";

static const char start[] =
	"int cell_cache_cdn_start(struct cell_call *, const char *);\n"
	"int cell_cache_cdn_stop(struct cell_call *, void *);\n"
	"static int cell_cache_cdn_start_$NOUN$(struct cell_call *cell_call, void *cell_self)\n"
	"{\n\t(void)cell_self;\n\treturn cell_cache_cdn_start(cell_call, ";

static const char hooks[] =
	");\n}\n"
	"static const struct cell_linked_hook cell_cache_cdn_hooks_$NOUN$[] = {\n"
	"\t{ { CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t  \"\", \"$NOUN$\", cell_cache_cdn_start_$NOUN$ },\n"
	"\t{ { CELL_LINKED_STOP, sizeof(struct cell_linked_hook) },\n"
	"\t  \"\", \"$NOUN$\", cell_cache_cdn_stop }\n};\n"
	"CELL_LINK(cell_cache_cdn_first_$NOUN$, cell_cache_cdn_hooks_$NOUN$[0]);\n"
	"CELL_LINK(cell_cache_cdn_last_$NOUN$, cell_cache_cdn_hooks_$NOUN$[1]);\n";

static bool has_stream(struct cell_macro_work *work)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++)
		if (type_is_stream(cell_macro_pointee(work, i)))
			return true;
	return false;
}

int cdn_check(struct cell_macro_work *work, const struct macro_attribute *mine,
	      void *arguments, struct cell_wrapper *)
{
	if (!cell_macro_has(work, "http", "get"))
		return cell_macro_refuse(work, mine, NULL,
					 "a CDN keeps only replies to GET; add http::get");
	if (macro_is_guarded(work)) {
		(void)cell_macro_refuse(work, mine, NULL,
					"'%s' has a guard, and a CDN would give its replies "
					"to anybody",
					cell_macro_declaration(work)->name);
		cell_macro_note(work, "use cache::memoize, which runs behind the guard");
		return CELL_INVALID_ARGUMENT;
	}
	if (has_stream(work))
		return cell_macro_refuse(work, mine, NULL, "a stream cannot be cached");
	return until_check(work, mine, &((struct cdn_arguments *)arguments)->until);
}

int cdn_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	     const void *arguments)
{
	return cell_plan_header(work, "<cell/linked.h>")
		       ?: until_plan(work, mine,
				     &((const struct cdn_arguments *)arguments)->until);
}

int cdn_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const void *arguments)
{
	const struct cell_pattern *until = &((const struct cdn_arguments *)arguments)->until;
	const struct cell_mark mark = { .number = MARK_CACHE,
					.type = &http_cache_type,
					.value = &(struct http_cache){ .cdn = true } };
	struct cell_piece *piece;
	const int r = until_resolve(work, mine, until);

	if (r < 0)
		return r;
	cell_kit_put(cell_piece(work, mine, MACRO_ANCHOR_BEFORE, MACRO_PIECE_KIND_INLINE),
		     prototypes);
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	cell_kit_put(piece, start);
	cell_piece_literal(piece, until->format);
	cell_kit_put(piece, hooks);
	return cell_macro_mark(work, mine, &mark);
}
