#include "clang_input.h"

#include "declare.h"

#include <stdio.h>
#include <stdlib.h>

/* Definitions for the parts of gcc's headers that clang does not know. */
static const char shim[] = "#define __malloc__(...) __malloc__\n"
			   "#define _Float32 float\n"
			   "#define _Float64 double\n"
			   "#define _Float32x double\n"
			   "#define _Float64x long double\n";
static const char shim_float128[] = "#define _Float128 __float128\n";
static const char shim_no_float128[] = "#define _Float128 long double\n";
/* Keywords of C23 that came to clang one by one. */
static const char shim_c23[] = "#if __is_identifier(bool)\n"
			       "#define bool _Bool\n"
			       "#define true 1\n"
			       "#define false 0\n"
			       "#define alignas _Alignas\n"
			       "#define alignof _Alignof\n"
			       "#define static_assert _Static_assert\n"
			       "#define thread_local _Thread_local\n"
			       "#endif\n"
			       "#if __is_identifier(typeof_unqual)\n"
			       "#define typeof_unqual typeof\n"
			       "#endif\n"
			       "#if __is_identifier(nullptr)\n"
			       "#define nullptr ((void *)0)\n"
			       "#endif\n"
			       "#if __is_identifier(constexpr)\n"
			       "#define constexpr const\n"
			       "#endif\n";

/* ---- the text for libclang ---- */

static void input_put(struct clang_input *input, const char *bytes, size_t n)
{
	memcpy(input->text + input->len, bytes, n);
	input->len += n;
}

/* The unit's bytes from START to END become TEXT. */
static void input_replace(struct clang_input *input, size_t start, size_t end,
			  const char *text)
{
	struct edit *edit = VECTOR_ADD(input->arena, &input->edits);

	input_put(input, input->unit->text + input->copied, start - input->copied);
	*edit = (struct edit){ .start = start, .end = end, .new_start = input->len };
	input_put(input, text, strlen(text));
	edit->new_end = input->len;
	input->copied = end;
}

/* The last one that begins at OFFSET or before it. */
static const struct edit *edit_at(const struct clang_input *input, size_t offset)
{
	size_t low = 0, high = input->edits.n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (input->edits.items[middle].new_start <= offset)
			low = middle + 1;
		else
			high = middle;
	}
	/* The shim is the first edit: nothing is before it. */
	return &input->edits.items[low - 1];
}

bool clang_input_is_added(const void *input, size_t offset)
{
	return offset < edit_at(input, offset)->new_end;
}

/* A byte of libclang's text, in the unit's. */
size_t clang_input_offset(const void *userdata, size_t offset)
{
	const struct clang_input *input = userdata;
	const struct edit *edit = edit_at(input, offset);

	if (offset < edit->new_end)
		return edit->start;
	offset = edit->end + (offset - edit->new_end);
	return offset < input->unit->len ? offset : input->unit->len;
}

static bool has(const struct unit *unit, const char *word)
{
	return memmem(unit->text, unit->len, word, strlen(word)) != NULL;
}

/* The value of the macro NAME in the text, or NULL. */
static const char *definition_of(const struct unit *unit, const char *name)
{
	char line[64];
	int len = snprintf(line, sizeof line, "#define %s ", name);
	const char *at = memmem(unit->text, unit->len, line, (size_t)len);

	return at ? at + len : NULL;
}

/* The name of the C standard in a spelling that every libclang accepts. */
static const char *standard_name(const char *standard)
{
	static const char *const names[][2] = {
		{ "gnu23", "gnu2x" }, { "c23", "c2x" },          { "gnu2y", "gnu2x" },
		{ "c2y", "c2x" },     { "iso9899:2024", "c2x" },
	};

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (strcmp(standard, names[i][0]) == 0)
			return names[i][1];
	return standard;
}

/*
 * Whether bool, true and their like are keywords to the compiler, and f() takes nothing.
 * gcc's text tells: from version 13 on that is so with the __STDC_VERSION__ that version 12
 * has, too.
 */
static bool is_c23(const struct unit *unit, const char *standard)
{
	const char *version = definition_of(unit, "__STDC_VERSION__");
	const char *gcc = definition_of(unit, "__GNUC__");

	if (version && gcc)
		return atol(version) > 202000 || (atol(version) == 202000 && atol(gcc) >= 13);
	return standard && strstr(standard_name(standard), "2x");
}

static const char *shim_make(const struct unit *unit, const char *standard,
			     struct cell_arena *arena)
{
	const char *c23 = is_c23(unit, standard) ? shim_c23 : "";

	/* With clang's own headers these are typedefs. */
	if (has(unit, "typedef float _Float32;"))
		return c23;
	return must(cell_arena_printf(arena, "%s%s%s", shim, c23,
				      has(unit, "#define __SIZEOF_FLOAT128__") ||
						      !unit->scan.has_directives
					      ? shim_float128
					      : shim_no_float128));
}

/* Attributes that clang is not to see: they apply to nothing, or will be refused. */
static bool is_left_out(const struct unit *unit, const struct attribute *attribute)
{
	return attribute->is_bare ||
	       (!attribute->is_in_macro &&
		(attribute->is_after_tag || declare_is_after_specifier(unit, attribute)));
}

/*
 * Behind a function's parameters or an array's brackets an attribute is one of the type, and
 * newer clangs refuse annotations there; those in GNU's spelling are of the declaration.
 */
static bool is_of_type(const struct attribute *attribute)
{
	return !attribute->is_in_macro &&
	       (attribute->before == ')' || attribute->before == ']');
}

static void list_replace(struct clang_input *input, size_t first, size_t end)
{
	const struct attribute *all = input->unit->scan.attributes;
	bool is_gnu = is_of_type(&all[first]);
	char text[64];

	if (all[first].is_bare && all[end - 1].start == all[first].list_start) {
		input_replace(input, all[first].list_start, all[first].list_end,
			      all[first].types ? all[first].types : " ");
		return;
	}
	if (all[first].is_call)
		input_replace(input, all[first].list_start, all[first].list_open, "[[");
	for (size_t i = first; i < end; i++) {
		snprintf(text, sizeof text, "clang::annotate(\"cell:%zu\")", i);
		input_replace(input, all[i].item_start, all[i].item_end,
			      is_gnu || is_left_out(input->unit, &all[i]) ? "" : text);
	}
	if (all[first].is_call)
		input_replace(input, all[first].list_close, all[first].list_end, "]]");
	for (size_t i = first; i < end && is_gnu; i++) {
		snprintf(text, sizeof text, " __attribute__((annotate(\"cell:%zu\")))", i);
		if (!is_left_out(input->unit, &all[i]))
			input_replace(input, all[i].list_end, all[i].list_end, text);
	}
}

void clang_input_make(struct clang_input *input, const struct unit *unit,
		      const char *standard, struct cell_arena *arena)
{
	const struct scan *scan = &unit->scan;
	const char *first = shim_make(unit, standard, arena);
	size_t room = unit->len + strlen(first) + scan->n_attributes * 128 + 1;

	for (size_t i = 0; i < scan->n_attributes; i++)
		room += scan->attributes[i].types ? strlen(scan->attributes[i].types) : 0;
	input->arena = arena;
	input->unit = unit;
	input->text = memory_new(arena, room, 1);
	input_replace(input, 0, 0, first);
	for (size_t i = 0, end; i < scan->n_attributes; i = end) {
		for (end = i + 1;
		     end < scan->n_attributes &&
		     scan->attributes[end].list_start == scan->attributes[i].list_start;)
			end++;
		list_replace(input, i, end);
	}
	input_put(input, unit->text + input->copied, unit->len - input->copied);
	input->text[input->len] = '\0';
}

/* ---- libclang's command line ---- */

static const char *standard_choose(const struct unit *unit, const char *standard)
{
	const char *name = standard ? standard_name(standard) : "gnu17";

	if (is_c23(unit, standard))
		return strstr(name, "2x") ? name : "gnu2x";
	/* Before C23, bool is an ordinary name and K&R functions are valid. */
	return strstr(name, "2x") ? "gnu17" : name;
}

const char *const *clang_input_arguments(const struct unit *unit,
					 const struct unit_options *options,
					 struct cell_arena *arena)
{
	static const char *const fixed[] = { "-x", "c", "-Wno-everything",
					     "-ferror-limit=0" };
	VECTOR(const char *) all = { 0 };

	for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
		*VECTOR_ADD(arena, &all) = fixed[i];
	*VECTOR_ADD(arena, &all) =
		must(cell_arena_printf(arena, "-std=%s",
				       standard_choose(unit, options->standard)));
	/* gcc's text already has the predefined macros, and no #if. */
	if (has(unit, "#define __STDC__ ") || !unit->scan.has_directives)
		*VECTOR_ADD(arena, &all) = "-undef";
	for (const char *const *flag = options->target_flags; flag && *flag; flag++)
		*VECTOR_ADD(arena, &all) = *flag;
	*VECTOR_ADD(arena, &all) = NULL;
	return all.items;
}
