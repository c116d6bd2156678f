/* search::index and the marks on its members. The database says what the table is. */
#include "layout.h"
#include "rpc.h"
#include "words.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/guess.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/external_macro.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/noun.h>
#include <reader.cell.h>

static const char types[] =
	"\n/* A row that $noun$_search() has found. It lives as long as the call. */\n"
	"struct $noun$_hit {\n"
	"\tconst struct $tag$ *row;\n"
	"\tdouble score;\n"
	"\tsize_t n_marks;\n"
	"\tconst struct cell_search_mark *marks;\n"
	"};\n"
	"\n"
	"struct $noun$_hit_cursor {\n"
	"\tstruct cell_search found; /* with the total and the facets */\n"
	"\tstruct $noun$_hit hit;\n"
	"};\n";

static const char functions[] =
	"/* The best rows for TEXT, which may be anything that a user typed. OPTIONS may be NULL. */\n"
	"static inline struct $noun$_hit_cursor $noun$_search(struct cell_call *call, const char *text,\n"
	"\tconst struct cell_search_options *options)\n"
	"{\n"
	"\treturn (struct $noun$_hit_cursor){ .found = cell_search(call, &cell_$noun$_table, text, options) };\n"
	"}\n"
	"/* The next hit, good until the next call of this; NULL at the end. */\n"
	"static inline const struct $noun$_hit *$noun$_hit_next(struct $noun$_hit_cursor *cursor)\n"
	"{\n"
	"\tconst struct cell_search_hit *cell_hit = cell_search_next(&cursor->found);\n"
	"\n"
	"\tif (!cell_hit)\n"
	"\t\treturn 0;\n"
	"\tcursor->hit = (struct $noun$_hit){ .row = (const struct $tag$ *)cell_hit->row,\n"
	"\t\t.score = cell_hit->score, .n_marks = cell_hit->n_marks, .marks = cell_hit->marks };\n"
	"\treturn &cursor->hit;\n"
	"}\n"
	"/* 0, or why the search has failed. */\n"
	"static inline int $noun$_hit_end(struct $noun$_hit_cursor *cursor)\n"
	"{\n"
	"\treturn cursor->found.err;\n"
	"}\n";

static const struct macro_type *struct_of(const struct cell_macro_work *work)
{
	return cell_macro_plain_type(work, cell_macro_declaration(work)->type);
}

static const char *database_of(const struct cell_macro_work *work)
{
	const struct macro_attribute *table = table_engine_attribute(work, "table");

	return table ? table->ns : "db";
}

/* ---- planning ---- */

static int language_check(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct guess guess = { .word = cell_macro_text(work, mine, "language", "none") };

	if (language_is_known(guess.word))
		return 0;
	for (size_t i = 0; language_name(i); i++)
		guess_try(&guess, language_name(i));
	(void)cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "language"),
				"there is no stemmer for '%s'", guess.word);
	if (guess.best)
		cell_macro_note(work, "did you mean \"%s\"?", guess.best);
	else
		cell_macro_note(work,
				"leave the language out: Chinese, Japanese and Korean need "
				"none; search-macros(7) lists the others");
	return CELL_INVALID_ARGUMENT;
}

static int index_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const enum macro_piece_kind piece = MACRO_PIECE_KIND_INLINE;
	const char *noun = table_noun(work);

	if (!table_engine_attribute(work, "table"))
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' is not a table: add db::table",
					 cell_macro_declaration(work)->name);
	if (external_refuse_watcher(work, mine) < 0)
		return CELL_INVALID_ARGUMENT;
	return language_check(work, mine)
		?: cell_plan_wants(work, mine, database_of(work), "table", false)
		?: cell_plan_use(work, mine, "search", "app")
		?: cell_plan_use(work, mine, "search", "macro")
		?: cell_plan_tag(work, mine, "%s_hit", noun)
		?: cell_plan_tag(work, mine, "%s_hit_cursor", noun)
		?: cell_plan_symbol(work, mine, piece, "%s_search", noun)
		?: cell_plan_symbol(work, mine, piece, "%s_hit_next", noun)
		?: cell_plan_symbol(work, mine, piece, "%s_hit_end", noun);
}

static int member_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	int64_t weight =
		strcmp(mine->name, "text") ? 1 : cell_macro_integer(work, mine, "weight", 1);

	if (!cell_macro_has(work, "search", "index"))
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' has no index: add search::index",
					 cell_macro_declaration(work)->name);
	if (weight < 1 || weight > WEIGHT_MAX)
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, "weight"),
					 "a weight is from 1 to %d", WEIGHT_MAX);
	return 0;
}

/* ---- expanding ---- */

static int field_add(struct cell_macro_work *work, const struct macro_member *member,
		     const struct table_table *table, struct search_declaration *declaration)
{
	const struct macro_attribute *text =
		cell_macro_find(member->attributes, member->n_attributes, "search", "text");
	const struct macro_attribute *filter =
		cell_macro_find(member->attributes, member->n_attributes, "search", "filter");
	struct search_field field = { .is_filter = filter };
	const char *obstacle;

	if (!text && !filter)
		return 0;
	for (size_t i = 0; i < table->n_columns; i++)
		if (strcmp(table->columns[i].name, member->name) == 0)
			field.column = &table->columns[i];
	obstacle = field.column ? column_obstacle(field.column, text) : "is not a column";
	if (obstacle)
		return cell_macro_refuse(work, text ?: filter, NULL, "'%s' %s", member->name,
					 obstacle);
	field.weight = text ? (uint32_t)cell_macro_integer(work, text, "weight", 1) : 0;
	return cell_append(cell_macro_call(work), declaration->n_fields, declaration->fields,
			   field);
}

/* The server does these writes itself, so its engine does not log them. */
static void cascades_warn(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const struct table_table *table)
{
	const char *ns = database_of(work);

	for (size_t i = 0; i < table->n_references && !table_has_outside_writes(table); i++)
		if (table->references[i].on_delete != TABLE_ON_DELETE_RESTRICT) {
			cell_macro_warn(work, mine,
					"the index misses what deletions in '%s' do to '%s'",
					table->references[i].table, table->name);
			if (table_engine_has(table_engine_of_namespace(ns),
					     ENGINE_OUTSIDE_WRITES))
				cell_macro_note(work,
						"add %s::outside_writes beside %s::table", ns,
						ns);
			return;
		}
}

static int index_declare_for(struct cell_macro_work *work, const struct macro_attribute *mine,
			     const struct reader_facts *facts)
{
	const struct macro_type *type = struct_of(work);
	struct search_declaration declaration = {
		facts->cell, facts->table->store, facts->table->name,
		.language = cell_macro_text(work, mine, "language", "none")
	};
	const char *name =
		cell_macro_printf(work, "index %s/%s", declaration.store, declaration.table);
	cell_cleanup(layout_freep) struct layout *layout = NULL;
	struct cell_error err;
	struct cell_bytes body;
	int r = 0;

	for (size_t i = 0; i < type->n_members; i++)
		r = field_add(work, &type->members[i], facts->table, &declaration) ?: r;
	body = message_encode(cell_arena(cell_macro_call(work)), &search_declaration_type,
			      &declaration);
	if (r < 0 || !name || !body.at)
		return r ?: -ENOMEM;
	if (layout_new(&layout, body, &err) < 0)
		return cell_macro_refuse(work, mine, NULL, "%s", err.text);
	if (!table_engine_has(table_engine_of_cell(declaration.cell), ENGINE_SEES_ALL_WRITES))
		cascades_warn(work, mine, facts->table);
	return cell_macro_declare(work, mine, name, body.at, body.len);
}

static int index_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *const words[] = { "noun", table_noun(work), "tag",
				      cell_macro_declaration(work)->name, NULL };
	struct reader_facts facts;
	struct cell_bytes fact;
	int r = cell_macro_query(work, database_of(work), "table", &fact.at, &fact.len, NULL)
			?: message_decode(cell_arena(cell_macro_call(work)),
					  &reader_facts_type, fact, &facts, NULL);

	if (r < 0 || !facts.table)
		return cell_macro_refuse(work, mine, NULL, "%s:: has not described the table",
					 database_of(work));
	r = index_declare_for(work, mine, &facts);
	if (r < 0)
		return r;
	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL),
			    types, words);
	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_AFTER,
				       MACRO_PIECE_KIND_INLINE),
			    functions, words);
	return 0;
}

static const struct cell_macro_argument index_arguments[] = {
	{ .name = "language",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .fallback = "\"none\"",
	  .doc = "The language of the texts, such as \"english\": then shoe finds shoes." },
	{ 0 }
};

static const struct cell_macro_argument text_arguments[] = {
	{ .name = "weight",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .fallback = "1",
	  .doc = "A word counts so many times here, up to 100." },
	{ 0 }
};

static const struct cell_macro macros[] = {
	{ .name = "index",
	  .doc = "Gives a table a full-text index, and a function that searches it.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = index_arguments,
	  .headers = (const char *const[]){ "<cell/search.h>", NULL },
	  .link = (const char *const[]){ "-lcell-search", NULL },
	  .plan = index_plan,
	  .expand = index_expand },
	{ .name = "text",
	  .doc = "A search finds the row by the words of this text, or list of texts.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .arguments = text_arguments,
	  .plan = member_plan },
	{ .name = "filter",
	  .doc = "A search can choose its rows by this member, and count its values.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .plan = member_plan },
	{ 0 },
};

const struct cell_macro_provider search_provider = {
	.namespaces = (const char *const[]){ "search", NULL },
	.macros = macros,
	.provision = index_provision,
};
