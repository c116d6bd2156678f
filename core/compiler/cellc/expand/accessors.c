/*
 * The accessor of a reference: post_author() reads the row that post.author names. It needs
 * the structs of two tables, and a provider sees only one. A unit gets it only if it calls
 * that name and has nothing else of that name, so no program loses a name to it.
 */
#include "expand_internal.h"

#include "references.h"

#include <cell/internal/text.h>
#include <ctype.h>

struct table {
	const struct item *item;
	const struct table_table *declared;
	const char *ns, *tag, *prefix;
};

static bool table_of(const struct work *w, const struct item *item, struct table *ret)
{
	const struct macro_plan_request *request = &item->prepared.request;

	*ret = (struct table){ .item = item, .tag = request->declaration->name };
	ret->prefix = ret->tag;
	for (size_t i = 0; !ret->declared && i < item->answer.code.n_declared; i++) {
		ret->declared = references_table(&item->answer.code.declared[i], w->arena);
		ret->ns = item->answer.code.declared[i].ns;
	}
	for (size_t i = 0; ret->declared && i < request->n_attributes; i++) {
		const struct macro_attribute *at = &request->attributes[i];

		for (size_t k = 0; strcmp(at->ns, ret->ns) == 0 && k < at->n_values; k++)
			if (strcmp(at->values[k].name, "prefix") == 0)
				ret->prefix = at->values[k].text;
	}
	return ret->declared != NULL;
}

static bool target_of(const struct work *w, const struct table *from, const char *name,
		      struct table *ret)
{
	for (size_t i = 0; i < w->n_items; i++)
		if (table_of(w, &w->items[i], ret) && strcmp(ret->ns, from->ns) == 0 &&
		    strcmp(ret->declared->store, from->declared->store) == 0 &&
		    strcmp(ret->declared->name, name) == 0)
			return true;
	return false;
}

static const struct table_column *column_of(const struct table *table, uint32_t number)
{
	for (size_t i = 0; i < table->declared->n_columns; i++)
		if (table->declared->columns[i].number == number)
			return &table->declared->columns[i];
	return NULL;
}

/* ---- its name ---- */

/* Without the "_id" of COLUMN, unless another column is called so. */
static const char *name_of(const struct work *w, const struct table *table,
			   const char *column)
{
	const char *stem =
		must_printf(w->arena, "%.*s", (int)len_before(column, "_id"), column);

	for (size_t i = 0; i < table->declared->n_columns; i++)
		if (!*stem || strcmp(table->declared->columns[i].name, stem) == 0)
			stem = column;
	return must_printf(w->arena, "%s_%s", table->prefix, stem);
}

static bool is_word(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

/* Whether "#define" stands before AT, on its line. */
static bool is_macro(const char *text, const char *at)
{
	const char *end;

	while (at > text && isblank((unsigned char)at[-1]))
		at--;
	for (end = at; at > text && is_word(at[-1]);)
		at--;
	return end - at == 6 && memcmp(at, "define", 6) == 0;
}

static bool is_called(const struct unit *unit, const char *name)
{
	const char *at = unit->text, *end = at + unit->len;
	size_t len = strlen(name);
	bool is_found = false;

	while ((at = memmem(at, (size_t)(end - at), name, len))) {
		const char *start = at;

		at += len;
		if (at == end || is_word(*at) || (start > unit->text && is_word(start[-1])))
			continue;
		if (is_macro(unit->text, start))
			return false;
		while (at + 1 < end && isspace((unsigned char)*at))
			at++;
		is_found |= *at == '(';
	}
	return is_found;
}

static bool is_taken(const struct work *w, const char *name)
{
	for (size_t i = 0; i < w->unit->n_names; i++)
		if (!w->unit->names[i].is_tag && strcmp(w->unit->names[i].name, name) == 0)
			return true;
	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_plan *plan = &w->items[i].answer.plan;

		for (size_t k = 0; k < plan->n_symbols; k++)
			if (!plan->symbols[k].is_type &&
			    strcmp(plan->symbols[k].name, name) == 0)
				return true;
	}
	return false;
}

/* ---- its text ---- */

/* The key or unique index of TABLE that has only the column NAME; "" is the key. Or NULL. */
static const struct table_index *index_of(const struct table *table, const char *name)
{
	for (size_t i = 0; i <= table->declared->n_indexes; i++) {
		const struct table_index *index =
			i ? &table->declared->indexes[i - 1] : table->declared->key;
		const struct table_column *column;

		if (!index || !index->unique || index->n_columns != 1)
			continue;
		column = column_of(table, index->columns[0]);
		if (column && ((!i && !*name) || strcmp(column->name, name) == 0))
			return index;
	}
	return NULL;
}

static void put_not_found(struct strbuf *out, const char *condition, const char *name)
{
	strbuf_put(
		out,
		"\tif (%s)\n\t\treturn cell_fail(cell_error_slot(cell_c), CELL_NOT_FOUND, \"%s names no row\");\n",
		condition, name);
}

/* Write what must come first, and return COLUMN as the arguments for a getter of TARGET. */
static const char *put_key(struct strbuf *out, const struct table_column *column,
			   const struct table_column *target)
{
	struct cell_arena *arena = out->arena;
	const char *name = column->name, *value = must_printf(arena, "cell_row->%s", name);
	const char *size =
		must_printf(arena, column->length ? "sizeof cell_row->%s" : "cell_row->n_%s",
			    name);

	/* A full array of chars has no NUL. */
	if (column->type == TABLE_COLUMN_TYPE_TEXT && column->length) {
		strbuf_put(
			out,
			"\tchar cell_key[%s + 1] = \"\";\n\n\t__builtin_memcpy(cell_key, %s, %s);\n",
			size, value, size);
		value = "cell_key";
	} else if (column->type == TABLE_COLUMN_TYPE_TEXT) {
		value = must_printf(arena, "%s ? %s : \"\"", value, value);
	} else if (target->fixed) {
		put_not_found(out, must_printf(arena, "%s != %u", size, target->length),
			      name);
	} else if (target->type == TABLE_COLUMN_TYPE_BYTES) {
		value = must_printf(arena, "%s, %s", size, value);
	}
	if (column->nullable)
		put_not_found(out, must_printf(arena, "!cell_row->has_%s", name), name);
	return value;
}

static void accessor_add(const struct work *w, struct assembly *a, const struct table *from,
			 const struct table_reference *reference)
{
	const struct table_column *column = column_of(from, reference->column);
	const char *name = column ? name_of(w, from, column->name) : NULL, *key;
	struct strbuf out = writer_new(w->arena);
	const struct table_index *index;
	size_t at = from->item->prepared.declaration->end;
	struct table to;

	if (!name || is_taken(w, name) || !is_called(w->unit, name) ||
	    !target_of(w, from, reference->table, &to))
		return;
	index = index_of(&to, reference->ref_column);
	if (!index)
		return;
	strbuf_put(
		&out,
		"__attribute__((unused)) static inline int %s(struct cell_call *cell_c, const struct %s *cell_row, struct %s *cell_ret)\n{\n",
		name, from->tag, to.tag);
	key = put_key(&out, column, column_of(&to, index->columns[0]));
	strbuf_put(&out, "\treturn %s_%s%.*s(cell_c, %s, cell_ret);\n}\n", to.prefix,
		   *index->name ? "by_" : "get", (int)strcspn(index->name, ":"), index->name,
		   key);
	if (at < to.item->prepared.declaration->end)
		at = to.item->prepared.declaration->end;
	assemble_insert(a, at, must_printf(w->arena, "exp/%s.accessor.c", name), out.text);
}

void accessors_add(const struct work *w, struct assembly *a)
{
	for (size_t i = 0; i < w->n_items; i++) {
		struct table table;

		if (!table_of(w, &w->items[i], &table))
			continue;
		for (size_t k = 0; k < table.declared->n_references; k++)
			accessor_add(w, a, &table, &table.declared->references[k]);
	}
}
