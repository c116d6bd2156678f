/* find: a struct of conditions for a table, and the function that takes it. */
#include "emit.h"

#include <cell/cell.h>
#include <string.h>

/* The struct of <cell/find.h> for a condition on C; NULL if it can have none. */
static const char *kind_of(const struct read_column *c)
{
	if (c->role != READ_PLAIN || c->column.encrypted || c->column.repeated || c->shape)
		return NULL;
	switch (c->column.type) {
	case TABLE_COLUMN_TYPE_MESSAGE: return NULL;
	case TABLE_COLUMN_TYPE_FLOAT:
	case TABLE_COLUMN_TYPE_DOUBLE: return "real";
	case TABLE_COLUMN_TYPE_TEXT: return "text";
	case TABLE_COLUMN_TYPE_BYTES: return "bytes";
	case TABLE_COLUMN_TYPE_DECIMAL: return "decimal";
	default: return "integer";
	}
}

static bool is_indexed(const struct read *read, size_t column)
{
	for (size_t i = 0; i < read->n_keys; i++)
		for (size_t k = 0; k < read->keys[i].n; k++)
			if (read->keys[i].columns[k] == column)
				return true;
	return false;
}

/* What follows the name of a condition that would clash with a member of ours. */
static const char *suffix_of(const char *name)
{
	return strcmp(name, "limit") == 0 || strcmp(name, "order_by") == 0 ? "_" : "";
}

static void put_struct(struct text *out, const struct read *read)
{
	text_put(
		out,
		"/* What %s_find() looks for. A member that is left out allows all rows. */\n"
		"struct %s_where {\n"
		"\tuint64_t limit; /* rows; 0 = all */\n"
		"\tstruct {\n",
		read->noun, read->noun);
	for (size_t i = 0; i < read->n_columns; i++)
		if (kind_of(&read->columns[i]) && is_indexed(read, i))
			text_put(out, "\t\tenum cell_find_order %s;\n",
				 read->columns[i].column.name);
	text_add(out, "\t} order_by; /* DB_ASC or DB_DESC, for one member of an index */\n");
	for (size_t i = 0; i < read->n_columns; i++) {
		const char *kind = kind_of(&read->columns[i]);
		const char *name = read->columns[i].column.name;

		if (kind)
			text_put(out, "\tstruct cell_find_%s %s%s;\n", kind, name,
				 suffix_of(name));
	}
	text_add(out, "};\n");
}

static void put_function(struct text *out, const struct read *read)
{
	const char *const words[] = { EMIT_WORDS(read), NULL };

	text_template(
		out,
		"/* The rows that meet all conditions of WHERE, by the index that fits best. */\n"
		"static inline struct $noun$_cursor $noun$_find(struct cell_call *call, const struct $noun$_where *where)\n"
		"{\n"
		"\tconst struct cell_find_member cell_members[] = {\n",
		words);
	for (size_t i = 0; i < read->n_columns; i++) {
		const char *name = read->columns[i].column.name;

		if (!kind_of(&read->columns[i]))
			continue;
		text_put(out,
			 "\t\t{ .column = %zu, .tests = { CELL_FIND_TESTS(where->%s%s) }", i,
			 name, suffix_of(name));
		if (is_indexed(read, i))
			text_put(out, ", .order = where->order_by.%s", name);
		text_add(out, " },\n");
	}
	text_template(
		out,
		"\t};\n"
		"\tconst struct cell_find cell_find = { .members = cell_members,\n"
		"\t\t.n_members = sizeof cell_members / sizeof *cell_members, .limit = where->limit };\n"
		"\n"
		"\treturn (struct $noun$_cursor){ .cursor = cell_$api$_find(call, &cell_$noun$_$api$, &cell_find) };\n"
		"}\n",
		words);
}

bool emit_has_find(const struct read *read)
{
	return cell_macro_has(read->work, read->provider->ns, "find");
}

void emit_find(struct text *out, const struct read *read)
{
	put_struct(out, read);
	put_function(out, read);
}
