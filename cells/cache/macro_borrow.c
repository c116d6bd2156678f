/* X_borrow() takes the key as X_get() does. It sets only the key's members of its row. */
#include "macro_borrow.h"

#include "client/name.h"
#include "macro_table.h"

#include <cell/cell.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/noun.h>
#include <inttypes.h>
#include <string.h>

static const char head[] =
	"int cell_cache_borrow(struct cell_call *, const struct cell_table *, void *,\n"
	"\tconst void **);\n"
	"/* As $noun$_get(), but the row is lent until the call ends or is rewound. */\n"
	"__attribute__((unused)) static inline int $noun$_borrow(struct cell_call *cell_call";

static const char begin[] = ",\n\tconst struct $tag$ **cell_ret)\n{\n"
			    "\tstruct $tag$ cell_row;\n"
			    "\tconst void *cell_lent = 0;\n"
			    "\tint cell_err;\n\n";

static const char end[] =
	"\tcell_err = cell_cache_borrow(cell_call, &cell_$noun$_table, &cell_row, &cell_lent);\n"
	"\tif (!cell_err)\n"
	"\t\t*cell_ret = (const struct $tag$ *)cell_lent;\n"
	"\treturn cell_err;\n}\n";

static const char chars[] =
	"\tif (__builtin_strlen($name$) > $size$)\n"
	"\t\treturn cell_fail(cell_error_slot(cell_call), CELL_INVALID_ARGUMENT,\n"
	"\t\t\t\"$table$.$name$ has at most $size$ bytes\");\n"
	"\t__builtin_memset(cell_row.$name$, 0, sizeof cell_row.$name$);\n"
	"\t__builtin_memcpy(cell_row.$name$, $name$, __builtin_strlen($name$));\n";

static const struct macro_type *struct_of(const struct cell_macro_work *work)
{
	return cell_macro_plain_type(work, cell_macro_declaration(work)->type);
}

int borrow_check(struct cell_macro_work *work, const struct macro_attribute *mine, void *,
		 struct cell_wrapper *)
{
	const struct macro_member *personal = macro_find_pii(work, struct_of(work));

	if (!cell_macro_has(work, "cache", "table"))
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' has no rows to lend; add cache::table",
					 cell_macro_declaration(work)->name);
	if (personal)
		return cell_macro_refuse(
			work, mine, NULL,
			"'%s' is personal, so the cache has it only sealed; use %s_get()",
			personal->name, table_noun(work));
	return 0;
}

int borrow_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *)
{
	return table_plan(work, mine, NULL)
		       ?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_borrow",
					   table_noun(work));
}

static int member_find(struct cell_macro_work *work, const char *name,
		       struct cell_macro_member *member)
{
	const struct macro_type *type = struct_of(work);

	for (size_t i = 0; i < type->n_members;) {
		int r = cell_macro_member(work, type, &i, member);

		if (r < 0 || strcmp(member->at->name, name) == 0)
			return r;
	}
	return cell_macro_refuse_member(work, name, "the key '%s' is no member", name);
}

static void parameter_put(struct cell_macro_work *work, struct cell_piece *piece,
			  const struct cell_macro_member *member)
{
	const char *name = member->at->name;

	switch (member->kind) {
	case CELL_MEMBER_TEXT:
	case CELL_MEMBER_CHARS: cell_piece_put(piece, ", const char *%s", name); break;
	case CELL_MEMBER_BYTES:
		cell_piece_put(piece, ", size_t n_%s, const uint8_t *%s", name, name);
		break;
	case CELL_MEMBER_BLOCK:
		cell_piece_put(piece, ", const uint8_t %s[%" PRIu64 "]", name,
			       member->length);
		break;
	default:
		cell_piece_put(piece, ", %s %s",
			       cell_macro_type(work, member->at->type)->spelling, name);
	}
}

static void assignment_put(struct cell_macro_work *work, struct cell_piece *piece,
			   const char *table, const struct cell_macro_member *member)
{
	const char *size = cell_macro_printf(work, "%" PRIu64, member->length);
	const char *const words[] = { "name", member->at->name, "size", size, "table", table,
				      NULL };
	const char *text = "\tcell_row.$name$ = $name$;\n";

	if (member->has)
		cell_piece_template(piece, "\tcell_row.has_$name$ = 1;\n", words);
	if (member->count)
		cell_piece_template(piece, "\tcell_row.n_$name$ = n_$name$;\n", words);
	if (member->kind == CELL_MEMBER_CHARS)
		text = chars;
	else if (member->kind == CELL_MEMBER_BLOCK)
		text = "\t__builtin_memcpy(cell_row.$name$, $name$, $size$);\n";
	cell_piece_template(piece, text, words);
}

static void function_put(struct cell_macro_work *work, struct cell_piece *piece,
			 const struct reader_facts *facts,
			 const struct cell_macro_member *key, size_t n)
{
	const char *const words[] = { "noun", facts->prefix, "tag",
				      cell_macro_declaration(work)->name, NULL };

	cell_piece_template(piece, head, words);
	for (size_t i = 0; i < n; i++)
		parameter_put(work, piece, &key[i]);
	cell_piece_template(piece, begin, words);
	for (size_t i = 0; i < n; i++)
		assignment_put(work, piece, facts->table->name, &key[i]);
	cell_piece_template(piece, end, words);
}

int borrow_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *)
{
	const struct table_column *column;
	struct cell_macro_member *key;
	struct reader_facts facts;
	size_t n = 0;
	int r = table_facts(work, mine, &facts);

	if (r < 0)
		return r;
	key = cell_arena_calloc(cell_arena(cell_macro_call(work)), facts.table->n_columns,
				sizeof *key);
	if (!key)
		return -ENOMEM;
	for (; (column = memo_key_column(facts.table, n)); n++) {
		r = member_find(work, column->name, &key[n]);
		if (r < 0)
			return r;
	}
	function_put(work,
		     cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE),
		     &facts, key, n);
	return 0;
}
