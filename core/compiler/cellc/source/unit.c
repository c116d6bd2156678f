#include "unit.h"

#include "clang.h"
#include "declare.h"
#include "clang_input.h"
#include "remote_types.h"
#include "../cache/tree_cache.h"
#include "../util/vector.h"

#include <cell/internal/text.h>
#include <errno.h>

/* ---- attributes that nothing can be made of ---- */

/* The word at byte AT of the text: an identifier, or "". */
static const char *word_at(const struct unit *unit, size_t at, struct cell_arena *arena)
{
	struct lexer lexer;
	struct token token;

	lex_init(&lexer, unit->text, unit->len, at);
	if (lex_next(&lexer, &token) != TOKEN_IDENTIFIER)
		return "";
	return lex_text(&lexer, &token, arena);
}

/* "struct [[db::table]] account {", for the struct whose keyword is at AT. */
static const char *placement_show(const struct unit *unit, const struct attribute *attribute,
				  size_t at, struct cell_arena *arena)
{
	size_t start = attribute->item_start, len = attribute->item_end - start;
	struct lexer lexer;
	struct token keyword, name, after;
	bool is_short = len <= 48 && !memchr(unit->text + start, '\n', len);
	const char *shown = unit->text + start;

	lex_init(&lexer, unit->text, unit->len, at);
	lex_next(&lexer, &keyword);
	lex_next(&lexer, &name);
	after = name;
	if (name.kind == TOKEN_IDENTIFIER)
		lex_next(&lexer, &after);
	if (!is_short) {
		shown = must(cell_arena_printf(arena, "%s::%s(...)", attribute->ns,
					       attribute->name));
		len = strlen(shown);
	}
	return must(cell_arena_printf(
		arena, "%s [[%.*s]]%s%s%s", lex_text(&lexer, &keyword, arena), (int)len,
		shown, name.kind == TOKEN_IDENTIFIER ? " " : "",
		name.kind == TOKEN_IDENTIFIER ? lex_text(&lexer, &name, arena) : "",
		after.kind == TOKEN_PUNCTUATOR && after.punctuator == '{' ? " {" : ";"));
}

static bool is_tag_word(const char *word)
{
	return strcmp(word, "struct") == 0 || strcmp(word, "union") == 0 ||
	       strcmp(word, "enum") == 0;
}

/* The keyword of the struct whose closing brace is at byte CLOSE; LEN if it is not found. */
static size_t tag_keyword(const struct unit *unit, size_t close)
{
	VECTOR(size_t) open = { 0 };
	size_t keyword = unit->len, found = unit->len;
	struct cell_arena arena;
	struct lexer lexer;
	struct token token;

	cell_arena_init(&arena, 0);
	lex_init(&lexer, unit->text, unit->len, 0);
	while (lex_next(&lexer, &token) != TOKEN_END && token.start < close) {
		if (token.kind == TOKEN_PUNCTUATOR && token.punctuator == '#' &&
		    token.is_first) {
			lexer.in_directive = true;
			lex_skip_line(&lexer);
		} else if (lex_is(&lexer, &token, "struct") ||
			   lex_is(&lexer, &token, "union") ||
			   lex_is(&lexer, &token, "enum")) {
			keyword = token.start;
		} else if (token.kind == TOKEN_PUNCTUATOR && token.punctuator == '{') {
			*VECTOR_ADD(&arena, &open) = keyword;
		} else if (token.kind == TOKEN_PUNCTUATOR && token.punctuator == '}' &&
			   open.n) {
			open.n--;
		}
	}
	if (open.n)
		found = open.items[open.n - 1];
	cell_arena_deinit(&arena);
	return found;
}

static void refuse(const struct declare_context *context, const struct attribute *attribute,
		   struct diag *diag, const char *text)
{
	struct place place = lines_place(&context->unit->scan.lines, attribute->list_start,
					 attribute->list_end);

	diag_say(diag, SEVERITY_ERROR, &place, attribute->ns, "[[%s::%s]] %s", attribute->ns,
		 attribute->name, text);
}

static void advise(const struct declare_context *context, const struct attribute *attribute,
		   struct diag *diag, const char *text, const char *what)
{
	struct place place = lines_place(&context->unit->scan.lines, attribute->list_start,
					 attribute->list_end);

	diag_say(diag, SEVERITY_NOTE, &place, NULL, "%s%s", text, what);
}

/* The function whose body byte AT is in; NULL if it is in none. */
static const struct clang_declaration *function_around(const struct declare_context *context,
						       const struct clang_tree *tree,
						       size_t at)
{
	const struct clang_declaration *last = NULL;
	struct declaration bytes = { 0 };

	for (size_t i = 0; i < tree->n_declarations; i++)
		if (context->offset(context->userdata, tree->declarations[i].start) <= at)
			last = &tree->declarations[i];
	if (!last || declare_place(context, last) != MACRO_PLACE_FUNCTION)
		return NULL;
	declare_bytes(context, last, &bytes);
	return bytes.open && bytes.open < at && at < bytes.close ? last : NULL;
}

static void misplaced_say(const struct declare_context *context,
			  const struct clang_tree *tree, const struct attribute *attribute,
			  struct diag *diag)
{
	const struct unit *unit = context->unit;
	struct cell_arena *arena = context->arena;
	const char *after = word_at(unit, attribute->after_start, arena), *before;
	const struct clang_declaration *function;

	if (attribute->is_in_macro) {
		refuse(context, attribute, diag,
		       "applies to nothing where this macro is used");
		return;
	}
	if (attribute->is_after_tag) {
		size_t keyword = tag_keyword(unit, attribute->before_start);

		refuse(context, attribute, diag,
		       "after the closing brace applies to nothing here");
		if (keyword < unit->len)
			advise(context, attribute, diag,
			       "write: ", placement_show(unit, attribute, keyword, arena));
		return;
	}
	function = function_around(context, tree, attribute->list_start);
	if (function) {
		refuse(context, attribute, diag,
		       must(cell_arena_printf(arena, "is inside the function '%s'",
					      function->name)));
		advise(context, attribute, diag, "put it on a declaration at file scope", "");
		return;
	}
	if (declare_is_after_specifier(unit, attribute)) {
		refuse(context, attribute, diag, "applies to nothing here");
		advise(context, attribute, diag, "put it before '__attribute__'", "");
		return;
	}
	if (is_tag_word(after)) {
		refuse(context, attribute, diag,
		       must(cell_arena_printf(arena, "before '%s' applies to nothing here",
					      after)));
		advise(context, attribute, diag, "write: ",
		       placement_show(unit, attribute, attribute->after_start, arena));
		return;
	}
	before = attribute->before == UINT32_MAX
			 ? word_at(unit, attribute->before_start, arena)
			 : "";
	refuse(context, attribute, diag, "applies to nothing here");
	if (before[0])
		advise(context, attribute, diag, "put it before ",
		       must(cell_arena_printf(arena, "'%s'", before)));
	else
		advise(context, attribute, diag,
		       "put an attribute before a declaration (ahead of 'static' and "
		       "__attribute__), after the word struct, union or enum, or after an "
		       "enumerator's name",
		       "");
}

/* ---- the declarations ---- */

struct filler {
	struct declare_context context;
	struct unit *unit;
	const struct clang_tree *tree;
	struct cell_arena *arena;
	struct diag *diag;
	bool *is_attached; /* by attribute, or in what clang could not read */
	VECTOR(struct declaration) declarations;
	VECTOR(const char *) unknown; /* what was said of types that are not there */
};

/* Takes note of the marks that are SOURCE's own; returns how many there are. */
static size_t marks_take(struct filler *filler, const struct clang_declaration *source,
			 size_t start, int depth)
{
	size_t n = 0;

	for (size_t i = 0; i < source->n_marks; i++)
		if (source->marks[i].attribute < filler->unit->scan.n_attributes &&
		    declare_is_own(&filler->context, &source->marks[i], start)) {
			filler->is_attached[source->marks[i].attribute] = true;
			n++;
		}
	for (size_t i = 0; i < source->n_parts; i++) {
		const struct clang_declaration *part = &source->parts[i];

		n += marks_take(filler, part, start, depth + 1);
		/* Also those in structs that are defined right here. */
		if (part->place == MACRO_PLACE_MEMBER && part->type &&
		    part->type->definition && depth < 16 &&
		    part->type->definition->start >= source->start &&
		    part->type->definition->end <= source->end)
			n += marks_take(filler, part->type->definition, start, depth + 1);
	}
	return n;
}

/* [[db::table]] struct account {…}; where clang knows better than gcc what is meant. */
static bool is_before_tag(const struct filler *filler, const struct clang_declaration *source)
{
	size_t keyword = clang_input_offset(filler->context.userdata, source->start);
	bool is_wrong = false;

	if (source->place != MACRO_PLACE_STRUCT && source->place != MACRO_PLACE_UNION &&
	    source->place != MACRO_PLACE_ENUM)
		return false;
	for (size_t i = 0; i < source->n_marks; i++) {
		const struct attribute *attribute =
			&filler->unit->scan.attributes[source->marks[i].attribute];

		if (attribute->is_in_macro || attribute->list_start >= keyword ||
		    !declare_is_own(&filler->context, &source->marks[i], keyword))
			continue;
		misplaced_say(&filler->context, filler->tree, attribute, filler->diag);
		is_wrong = true;
	}
	return is_wrong;
}

static bool is_of_attribute(const struct scan *scan, size_t at)
{
	for (size_t i = 0; i < scan->n_attributes; i++)
		if (at >= scan->attributes[i].list_start && at < scan->attributes[i].list_end)
			return true;
	return false;
}

/* clang forgets members with what it cannot read: their attributes are where they belong. */
static void excuse(struct filler *filler, size_t start, size_t end)
{
	const struct scan *scan = &filler->unit->scan;

	for (size_t i = 0; i < scan->n_attributes; i++)
		if (scan->attributes[i].list_start >= start &&
		    scan->attributes[i].list_end <= end)
			filler->is_attached[i] = true;
}

/* Whether TEXT says again that a type is unknown: that is one mistake, however often it
 * shows. */
static bool was_unknown(struct filler *filler, const char *text)
{
	static const char unknown[] = "unknown type name ";

	if (strncmp(text, unknown, sizeof unknown - 1) != 0)
		return false;
	if (strings_have(filler->unknown.items, filler->unknown.n, text))
		return true;
	*VECTOR_ADD(filler->arena, &filler->unknown) = text;
	return false;
}

/* What clang finds wrong in an annotated declaration, but not what it thinks of annotations.
 */
static void errors_say(struct filler *filler, const struct declaration *declaration)
{
	size_t end = declaration->open && declaration->request.declaration->place ==
						  MACRO_PLACE_FUNCTION
			     ? declaration->open
			     : declaration->end;

	for (size_t i = 0; i < filler->tree->n_errors; i++) {
		size_t at = clang_input_offset(filler->context.userdata,
					       filler->tree->errors[i].at);
		struct place place;

		if (at < declaration->start || at >= end ||
		    is_of_attribute(&filler->unit->scan, at))
			continue;
		excuse(filler, declaration->start, declaration->end);
		if (was_unknown(filler, filler->tree->errors[i].text))
			continue;
		place = lines_place(&filler->unit->scan.lines, at, 0);
		diag_say(filler->diag, SEVERITY_ERROR, &place, NULL, "%s",
			 filler->tree->errors[i].text);
	}
}

static void declarations_fill(struct filler *filler)
{
	const struct clang_tree *tree = filler->tree;

	for (size_t i = 0; i < tree->n_declarations; i++) {
		const struct clang_declaration *source = &tree->declarations[i];
		struct declaration *one;
		size_t start = clang_input_offset(filler->context.userdata, source->start);

		if (!marks_take(filler, source, start, 0) &&
		    !declare_inherited(&filler->context, source))
			continue;
		if (is_before_tag(filler, source))
			continue;
		one = VECTOR_ADD(filler->arena, &filler->declarations);
		declare_make(&filler->context, source, one);
		remote_types_mark(one, &filler->unit->scan, filler->arena);
		errors_say(filler, one);
	}
}

static bool is_client(const struct attribute *attribute)
{
	return attribute->is_bare && strcmp(attribute->ns, "cell") == 0 &&
	       strcmp(attribute->name, "remote") == 0;
}

static void bare_fill(struct filler *filler, bool only_clients)
{
	const struct attribute *all = filler->unit->scan.attributes;
	size_t n = filler->unit->scan.n_attributes;

	for (size_t i = 0, end; i < n; i = end) {
		bool has_client = is_client(&all[i]);

		for (end = i + 1; end < n && all[end].list_start == all[i].list_start; end++)
			has_client |= is_client(&all[end]);
		if (!all[i].is_bare || all[i].is_in_macro || (only_clients && !has_client))
			continue;
		for (size_t k = i; k < end; k++)
			filler->is_attached[k] = true;
		declare_bare(&filler->context, &all[i], end - i,
			     VECTOR_ADD(filler->arena, &filler->declarations));
	}
}

static bool is_skipped(const struct filler *filler, const struct attribute *attribute)
{
	for (size_t i = 0; i < filler->tree->n_skipped; i++)
		if (clang_input_offset(filler->context.userdata,
				       filler->tree->skipped[i].start) <
			    attribute->list_start &&
		    clang_input_offset(filler->context.userdata,
				       filler->tree->skipped[i].end) >= attribute->list_end)
			return true;
	return false;
}

static int by_start(const void *a, const void *b)
{
	const struct declaration *x = a, *y = b;

	if (x->start != y->start)
		return x->start < y->start ? -1 : 1;
	return x->name < y->name ? -1 : x->name > y->name;
}

static void names_fill(struct filler *filler)
{
	const struct clang_tree *tree = filler->tree;
	struct unit *unit = filler->unit;

	unit->names = memory_new(filler->arena, tree->n_declarations, sizeof *unit->names);
	for (size_t i = 0; i < tree->n_declarations; i++) {
		const struct clang_declaration *source = &tree->declarations[i];
		bool is_tag = source->place == MACRO_PLACE_STRUCT ||
			      source->place == MACRO_PLACE_UNION ||
			      source->place == MACRO_PLACE_ENUM;
		size_t at = clang_input_offset(filler->context.userdata, source->name_at);
		size_t len = strlen(source->name);

		/* typedef struct {} T: libclang calls the struct T, too. */
		if (!len || clang_input_is_added(filler->context.userdata, source->name_at) ||
		    (is_tag && (!source->is_definition || unit->len - at < len ||
				memcmp(unit->text + at, source->name, len) != 0)))
			continue;
		unit->names[unit->n_names++] = (struct unit_name){
			.name = source->name,
			.is_tag = is_tag,
			.at = lines_place(&unit->scan.lines, at, at + len),
		};
	}
}

static void declarations_take(struct filler *filler)
{
	if (filler->declarations.n)
		qsort(filler->declarations.items, filler->declarations.n,
		      sizeof *filler->declarations.items, by_start);
	filler->unit->declarations = filler->declarations.items;
	filler->unit->n_declarations = filler->declarations.n;
}

static int parse(struct clang_tree *ret, struct tree_cache *cache, const char *text,
		 size_t len, const struct unit_options *options, struct clang_options *clang,
		 struct cell_arena *arena, struct diag *diag, struct cell_error *err)
{
	int r;

	clang->libclang = options->libclang;
	if (tree_cache_lookup(cache, ret, text, len, clang, options->cache_home, arena))
		return 0;
	r = clang_parse(ret, text, len, clang, arena, err);
	if (r == -EINVAL)
		diag_say(diag, SEVERITY_ERROR, NULL, NULL, "%s: %s", options->main_file,
			 err->text);
	return r;
}

int unit_find_clients(struct unit *unit, const struct unit_options *options,
		      struct cell_arena *arena, struct diag *diag, struct cell_error *err)
{
	struct filler filler = { .unit = unit, .arena = arena, .diag = diag };
	struct clang_options clang = { .arguments =
					       clang_input_arguments(unit, options, arena) };
	struct clang_tree tree;
	struct tree_cache cache;
	bool any = false;
	int r;

	for (size_t i = 0; i < unit->scan.n_attributes; i++)
		any |= is_client(&unit->scan.attributes[i]);
	if (!any)
		return 0;
	/* Only the target is of interest. */
	r = parse(&tree, &cache, "", 0, options, &clang, arena, diag, err);
	if (r < 0)
		return r;
	tree_cache_store(&cache, &tree);
	filler.context = (struct declare_context){ .unit = unit,
						   .target = tree.target,
						   .arena = arena };
	filler.is_attached = memory_new(arena, unit->scan.n_attributes, sizeof(bool));
	bare_fill(&filler, true);
	declarations_take(&filler);
	return 0;
}

int unit_parse(struct unit *unit, const struct unit_options *options,
	       struct cell_arena *arena, struct diag *diag, struct cell_error *err)
{
	struct clang_input input = { 0 };
	struct clang_options clang = { 0 };
	struct clang_tree tree;
	struct tree_cache cache;
	struct filler filler = { .unit = unit, .arena = arena, .diag = diag, .tree = &tree };
	size_t errors = diag_errors(diag);
	int r;

	unit->declarations = NULL;
	unit->n_declarations = 0;
	unit->names = NULL;
	unit->n_names = 0;
	if (!unit->scan.n_attributes)
		return 0;
	clang_input_make(&input, unit, options->standard, arena);
	clang.arguments = clang_input_arguments(unit, options, arena);
	for (size_t i = 0; i < unit->scan.n_attributes; i++)
		clang.wants_skipped |= unit->scan.attributes[i].is_conditional;
	r = parse(&tree, &cache, input.text, input.len, options, &clang, arena, diag, err);
	if (r < 0)
		return r;

	filler.context = (struct declare_context){ .unit = unit,
						   .offset = clang_input_offset,
						   .userdata = &input,
						   .target = tree.target,
						   .arena = arena };
	filler.is_attached = memory_new(arena, unit->scan.n_attributes, sizeof(bool));
	declarations_fill(&filler);
	bare_fill(&filler, false);
	for (size_t i = 0; i < unit->scan.n_attributes; i++)
		if (!filler.is_attached[i] && !is_skipped(&filler, &unit->scan.attributes[i]))
			misplaced_say(&filler.context, &tree, &unit->scan.attributes[i],
				      diag);
	names_fill(&filler);
	declarations_take(&filler);
	unit->library = tree.library;
	unit->outline_key = cache.file.folder ? cache.file.path : NULL;
	/* libclang's messages may name lines, which an entry would not keep current. */
	if (diag_errors(diag) > errors)
		return -EINVAL;
	tree_cache_store(&cache, &tree);
	return 0;
}
