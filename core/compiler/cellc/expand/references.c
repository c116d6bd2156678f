#include "references.h"

#include "../source/lex.h"
#include "../util/fs.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/former.h>
#include <cell/internal/text.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- in a translation unit ---- */

const struct table_table *references_table(const struct macro_declared *declared,
					   struct cell_arena *arena)
{
	struct table_table *table = must_new(arena, struct table_table, 1);

	if (strncmp(declared->name, "table ", 6) != 0 ||
	    table_table_type.decode(table, declared->body, declared->n_body, 0, arena, NULL) <
		    0)
		return NULL;
	return strcmp(table->name, declared->name + 6) == 0 ? table : NULL;
}

bool references_is_replicated(const struct table_table *table)
{
	return starts_with(table->schema, "replicate=");
}

const char *references_state(const char *store, const char *name, struct cell_arena *arena)
{
	return must_printf(arena, "table %s/%s", store, name);
}

bool references_exists(const struct macro_macros *catalogs, const char *ns, const char *id)
{
	for (size_t i = 0; catalogs && i < catalogs->n_catalogs; i++) {
		const struct macro_catalog *catalog = &catalogs->catalogs[i];
		bool is_it = false;

		for (size_t k = 0; k < catalog->n_namespaces; k++)
			is_it |= strcmp(catalog->namespaces[k], ns) == 0;
		for (size_t k = 0; is_it && k < catalog->n_states; k++)
			if (strcmp(catalog->states[k].id, id) == 0)
				return true;
	}
	return false;
}

const char *references_digest(const struct macro_macros *catalogs, const char *id,
			      struct cell_arena *arena)
{
	for (size_t i = 0; i < catalogs->n_catalogs; i++)
		for (size_t k = 0; k < catalogs->catalogs[i].n_states; k++)
			if (strcmp(catalogs->catalogs[i].states[k].id, id) == 0)
				return hex_of(arena, catalogs->catalogs[i].states[k].digest,
					      catalogs->catalogs[i].states[k].n_digest);
	return "";
}

static const char *column_name(const struct table_table *table, uint32_t number)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (table->columns[i].number == number)
			return table->columns[i].name;
	return "";
}

/* Whether one of the N TABLES is the target of REFERENCE. Sets its `renamed`. */
static bool is_among(struct reference *reference, const struct macro_declared *declared,
		     const struct table_table *const *tables, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (!tables[i] || strcmp(declared[i].ns, reference->ns) != 0 ||
		    strcmp(tables[i]->store, reference->table->store) != 0)
			continue;
		if (strcmp(tables[i]->name, reference->target) == 0)
			return true;
		if (strcmp(former_name(tables[i]), reference->target) == 0)
			reference->renamed = tables[i]->name;
	}
	return false;
}

size_t references_open(const struct macro_declared *declared, size_t n,
		       struct cell_arena *arena, const struct reference **ret)
{
	const struct table_table **tables = must_new(arena, const struct table_table *, n);
	struct reference *list = NULL;
	size_t n_open = 0;

	for (size_t i = 0; i < n; i++)
		tables[i] = references_table(&declared[i], arena);
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; tables[i] && k < tables[i]->n_references; k++) {
			const struct table_reference *told = &tables[i]->references[k];
			struct reference one = { .ns = declared[i].ns,
						 .table = tables[i],
						 .member =
							 column_name(tables[i], told->column),
						 .target = told->table,
						 .declared = i };

			if (is_among(&one, declared, tables, n))
				continue;
			one.state = references_state(tables[i]->store, told->table, arena);
			*must_add(arena, list, n_open) = one;
		}
	*ret = list;
	return n_open;
}

/* ---- in the project ---- */

struct search {
	const char *root, *ns, *name;
	const char *const *except;
	size_t n_except;
	struct cell_arena *arena;
};

/*
 * LEXER stands behind NS::table. Whether the table has NAME: by its first argument, by
 * `name =`, or else by the struct's tag.
 */
static bool is_named(struct lexer *lexer, const char *name, struct cell_arena *arena)
{
	struct token token, last = { .kind = TOKEN_END }, word = last;
	bool has_arguments = false;
	const char *text;
	size_t len;

	for (size_t i = 0; lex_next(lexer, &token) != TOKEN_END; i++, last = token) {
		if (token_is(&token, '{') || token_is(&token, ';'))
			return last.kind == TOKEN_IDENTIFIER && lex_is(lexer, &last, name);
		has_arguments =
			i ? has_arguments && !token_is(&token, ')') : token_is(&token, '(');
		if (token.kind == TOKEN_IDENTIFIER)
			word = token;
		if (has_arguments && token.kind == TOKEN_STRING &&
		    (i == 1 || (token_is(&last, '=') && lex_is(lexer, &word, "name"))))
			return lex_decode(lexer, &token, arena, &text, &len) &&
			       strcmp(text, name) == 0;
	}
	return false;
}

static bool text_declares(const struct search *s, const char *text, size_t len)
{
	const char *word = facts_get(table_engine_of_namespace(s->ns), "tables", "attribute");
	struct token token, last = { .kind = TOKEN_END }, ns = last;
	struct lexer lexer;

	lex_init(&lexer, text, len, 0);
	for (; lex_next(&lexer, &token) != TOKEN_END; ns = last, last = token)
		if (token.kind == TOKEN_IDENTIFIER && last.punctuator == PUNCTUATOR_SCOPE &&
		    ns.kind == TOKEN_IDENTIFIER && lex_is(&lexer, &ns, s->ns) &&
		    (lex_is(&lexer, &token, "table") ||
		     (word && lex_is(&lexer, &token, word))) &&
		    is_named(&lexer, s->name, s->arena))
			return true;
	return false;
}

static bool file_declares(const struct search *s, const char *file, const char *path)
{
	const char *dot = strrchr(file, '.');
	struct cell_arena_mark mark = cell_arena_mark(s->arena);
	bool declares;
	size_t len;
	char *text;

	if (!dot || (strcmp(dot, ".c") != 0 && strcmp(dot, ".h") != 0))
		return false;
	if (strings_have(s->except, s->n_except, file))
		return false;
	declares = fs_read(path, FS_SOURCE_MAX, s->arena, &text, &len, NULL) == 0 &&
		   strstr(text, s->name) && text_declares(s, text, len);
	cell_arena_rewind(s->arena, mark);
	return declares;
}

/* FOLDER is "" or ends with a slash. Hidden folders and other projects are left out. */
static const char *folder_search(const struct search *s, const char *folder)
{
	struct cell_error err = { .code = 0 };
	const char **names, *found = NULL;
	size_t n = 0;

	if (fs_list(must_printf(s->arena, "%s/%s", s->root, folder), "", s->arena, &names, &n,
		    &err) < 0)
		return NULL;
	for (size_t i = 0; i < n && !found; i++) {
		const char *file = must_printf(s->arena, "%s%s", folder, names[i]);
		const char *path = must_printf(s->arena, "%s/%s", s->root, file);
		struct stat st;

		if (*names[i] == '.' || lstat(path, &st) < 0)
			continue;
		if (!S_ISDIR(st.st_mode))
			found = file_declares(s, file, path) ? file : NULL;
		else if (access(must_printf(s->arena, "%s/.cell", path), F_OK) < 0)
			found = folder_search(s, must_printf(s->arena, "%s/", file));
	}
	return found;
}

const char *references_source(const char *root, const char *ns, const char *name,
			      const char *const *except, size_t n, struct cell_arena *arena)
{
	return folder_search(&(struct search){ root, ns, name, except, n, arena }, "");
}
