#include "registration.h"

#include "../lock/key.h"
#include "../util/writer.h"
#include "link_names.h"

#include <cell/internal/registration.h>
#include <cell/internal/text.h>

static bool code_has(const struct macro_generated_code *code, const char *text)
{
	for (size_t i = 0; i < code->n_pieces; i++)
		if (strstr(code->pieces[i].text, text))
			return true;
	return false;
}

static bool acts_by_itself(const struct declaration *declaration,
			   const struct macro_generated_code *code)
{
	const enum macro_place place = declaration->request.declaration->place;

	/* What a macro registers for a prototype serves only its callers. */
	if (place == MACRO_PLACE_FUNCTION && !declaration->open)
		return false;
	if (place != MACRO_PLACE_FUNCTION && place != MACRO_PLACE_STRUCT &&
	    place != MACRO_PLACE_FILE)
		return false;
	return code->n_declared || code_has(code, "CELL_LINK") ||
	       code_has(code, "section(") || code_has(code, "((constructor");
}

static const char *word_of(const char *text, struct cell_arena *arena)
{
	char *word = must_printf(arena, "%.*s", REGISTRATION_WORD_MAX, text);

	for (char *at = word; *at; at++)
		if (!strchr(REGISTRATION_LETTERS, *at))
			*at = '_';
	return word;
}

static const char *text_of(const struct declaration *declaration,
			   const struct macro_generated_code *code, struct cell_arena *arena)
{
	const struct macro_plan_request *request = &declaration->request;
	const char *name = request->declaration->name;
	const char *kind = "declaration";

	if (code_has(code, "CELL_LINKED_METHOD"))
		return must_printf(arena, REGISTRATION_PREFIX REGISTRATION_HANDLER ".%s.%s..",
				   word_of(link_names_service(request), arena),
				   word_of(name, arena));
	if (!acts_by_itself(declaration, code))
		return NULL;
	if (request->declaration->place == MACRO_PLACE_FILE && request->n_attributes) {
		kind = "attribute";
		name = request->attributes->name;
	}
	return must_printf(arena, REGISTRATION_PREFIX "%s..%s.%s.", kind,
			   word_of(name, arena),
			   word_of(base_name(declaration->at.file), arena));
}

const char *registration_source(const struct declaration *declaration,
				const struct macro_generated_code *code,
				struct cell_arena *arena)
{
	const char *text = text_of(declaration, code, arena);

	if (!text)
		return NULL;
	/* Each file that includes a header defines those of its declarations. */
	return must_printf(
		arena,
		"extern const char cell_registers_%1$.16s[] __asm__(\"%2$s\")\n"
		"\t__attribute__((weak, visibility(\"hidden\")));\n"
		"__attribute__((used, retain)) const char cell_registers_%1$.16s[] =\n"
		"\t\"%2$s\";\n",
		key_hash(text, strlen(text), arena), text);
}
