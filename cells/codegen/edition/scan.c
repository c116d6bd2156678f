/* Reads a .proto file. Text that we do not understand stays as it is, for protoc to judge. */
#include "../imports.h"
#include "inside.h"

#define DEPTH_MAX 100 /* as protobuf's own parsers */

static void tokens_read(struct unit *u)
{
	const char *end = u->file->text;

	for (size_t n = 0, n_empty = 0; n_empty < 3;) {
		const char *start = token_next(&end);
		const struct token token = { start, end,
					     gen_printf("%.*s", (int)(end - start), start) };

		array_add(u->tokens, n, token);
		n_empty += start == end;
	}
	u->at = u->tokens;
}

static bool is(const struct token *token, const char *words)
{
	return *token->text && !strchr(token->text, ' ') && name_is_in(token->text, words);
}

static bool has_more(const struct unit *u)
{
	return *u->at->start && !u->error.code;
}

static const char *next(struct unit *u)
{
	return *u->at->start ? u->at++->text : "";
}

static bool take(struct unit *u, const char *words)
{
	return is(u->at, words) && *next(u);
}

static void expect(struct unit *u, const char *word)
{
	if (!take(u, word))
		unit_fail(u, u->at, gen_printf("expected '%s'", word));
}

/* Remove the tokens from FIRST up to the current one. */
static void erase(struct unit *u, struct token *first)
{
	while (first < u->at)
		first++->text = "";
}

/* Stop at one of WORDS outside brackets. */
static void skip_to(struct unit *u, const char *words)
{
	for (int depth = 0; has_more(u) && (depth > 0 || !is(u->at, words)); u->at++)
		depth += is(u->at, "{ [ (") - is(u->at, "} ] )");
}

static const char *name_take(struct unit *u)
{
	const char *name = is(u->at, ".") ? "" : next(u);

	while (take(u, "."))
		name = gen_printf("%s.%s", name, next(u));
	return name;
}

static const char *string_of(const struct token *token)
{
	const char *at = token->start;

	return strings_take(&at);
}

static struct declaration *declare(struct unit *u, enum target target, const char *name)
{
	struct declaration *new = gen_take(sizeof *new);

	*new = (struct declaration){
		.target = target, .name = name, .unit = u, .first = u->at
	};
	return new;
}

/* ---- options ---- */

/* PATH with the next part of a feature's name. */
static const char *part_take(struct unit *u, const char *path)
{
	const char *close = take(u, "(") ? ")" : take(u, "[") ? "]" : NULL;

	if (!close)
		return gen_printf("%s.%s", path, next(u));
	(void)take(u, ".");
	path = gen_printf("%s.(%s)", path, name_take(u));
	expect(u, close);
	return path;
}

/* One value, or several: { enum_type: OPEN [pb.cpp] { string_type: VIEW } } */
static void values_scan(struct unit *u, struct declaration *on, const char *path, int depth)
{
	const struct token *at = u->at;

	if (depth == DEPTH_MAX || !take(u, "{")) {
		feature_set(u, on, at, path + (*path == '.'), next(u));
		return;
	}
	while (has_more(u) && !take(u, "}")) {
		const char *inner = part_take(u, path);

		(void)take(u, ":");
		values_scan(u, on, inner, depth + 1);
		(void)take(u, ", ;");
	}
}

/* Read NAME = VALUE. Returns whether it sets features. */
static bool option_scan(struct unit *u, struct declaration *on)
{
	const char *path = "";

	if (is(u->at, "packed"))
		unit_fail(
			u, u->at,
			"editions have no option packed; use features.repeated_field_encoding");
	on->has_default |= is(u->at, "default");
	if (!take(u, "features")) {
		skip_to(u, ", ] ;");
		return false;
	}
	while (take(u, "."))
		path = part_take(u, path);
	expect(u, "=");
	values_scan(u, on, path, 0);
	return true;
}

/* Skip to the ';' or '{' of a declaration, and read its [options]. */
static void tail_scan(struct unit *u, struct declaration *on)
{
	bool has_others = false;

	skip_to(u, "[ ; { }");
	on->last = u->at;
	if (!is(u->at, "["))
		return;
	do {
		struct token *separator = u->at++;

		if (option_scan(u, on)) {
			erase(u, separator);
		} else {
			separator->text = has_others ? "," : "[";
			has_others = true;
		}
	} while (is(u->at, ","));
	on->last = u->at;
	expect(u, "]");
	if (!has_others) {
		erase(u, on->last);
		on->last = u->at;
	}
}

/* ---- statements ---- */

static void block_scan(struct unit *u, struct declaration *block, int depth);

static void import_scan(struct unit *u)
{
	struct token *first = u->at++;
	struct import import = { .is_public = is(u->at, "public") };

	if (u->edition >= 2024 && take(u, "option"))
		erase(u, first + 1);
	(void)take(u, "public weak");
	import.name = string_of(u->at);
	array_add(u->imports, u->n_imports, import);
	while (*u->at->text == '"' || *u->at->text == '\'')
		u->at++;
	if (name_is_in(import.name, "google/protobuf/cpp_features.proto "
				    "google/protobuf/go_features.proto "
				    "google/protobuf/java_features.proto"))
		erase(u, first);
}

/* Editions have no quotes around reserved names. */
static void reserved_scan(struct unit *u)
{
	while (name_is_identifier(u->at->text)) {
		u->at->text = gen_printf("\"%s\"", u->at->text);
		u->at++;
		if (!take(u, ","))
			break;
	}
	skip_to(u, ";");
}

static void field_scan(struct unit *u, const struct declaration *outer, int depth)
{
	struct declaration *field = declare(u, ON_FIELD, "");

	field->outer = outer;
	if (take(u, "optional required"))
		unit_fail(u, field->first,
			  gen_printf("editions have no label %s; use features.field_presence",
				     field->first->text));
	field->is_repeated = take(u, "repeated");
	field->type = name_take(u);
	if (take(u, "<")) {
		field->key = name_take(u);
		expect(u, ",");
		field->type = name_take(u);
		expect(u, ">");
	}
	field->name = gen_printf("%s.%s", outer->name, next(u));
	tail_scan(u, field);
	array_add(u->fields, u->n_fields, field);
	if (strcmp(field->type, "group") == 0 && take(u, "{")) {
		unit_fail(u, field->first, "editions have no groups; use a message");
		block_scan(u, declare(u, ON_MESSAGE, field->name), depth + 1);
	}
}

static void type_scan(struct unit *u, const struct declaration *outer, int depth)
{
	struct declaration *type = declare(u, is(u->at, "enum") ? ON_ENUM : ON_MESSAGE, "");

	u->at++;
	type->name = gen_printf("%s.%s", outer->name, next(u));
	(void)map_put(u->types, type->name, type);
	expect(u, "{");
	block_scan(u, type, depth + 1);
	if (type->target == ON_ENUM)
		array_add(u->enums, u->n_enums, type);
}

/* A oneof, an extend block, a range of extensions, a service, a method or an enum's value. */
static void other_scan(struct unit *u, const struct declaration *outer, int depth)
{
	struct declaration *other = declare(u, ON_OTHER, outer->name);

	if (outer->target == ON_MESSAGE && is(u->at, "extensions"))
		unit_need(u, PROTO2, u->at, "a range of extensions");
	other->is_oneof = is(u->at, "oneof");
	if (take(u, "extend"))
		other->extendee = name_take(u);
	tail_scan(u, other);
	if (take(u, "{"))
		block_scan(u, other, depth + 1);
}

static void statement_scan(struct unit *u, struct declaration *block, int depth)
{
	const bool has_types = block->target & (ON_FILE | ON_MESSAGE);
	struct token *first = u->at;

	if (take(u, "option")) {
		if (!option_scan(u, block))
			return;
		expect(u, ";");
		erase(u, first);
		/* An empty statement takes the option's comments. A oneof cannot have one. */
		u->at[-1].text = block->is_oneof ? "" : ";";
	} else if (block->target == ON_FILE && is(first, "import")) {
		import_scan(u);
	} else if (block->target & (ON_MESSAGE | ON_ENUM) && take(u, "reserved")) {
		reserved_scan(u);
	} else if (u->edition >= 2024 && is(first, "export local") &&
		   is(first + 1, "message enum") && !is(first + 2, "=")) {
		u->at++->text = "";
	} else if (has_types && is(first, "message enum")) {
		type_scan(u, block, depth);
	} else if (block->is_oneof || block->extendee ||
		   (block->target == ON_MESSAGE && !is(first, "oneof extend extensions"))) {
		field_scan(u, block, depth);
	} else {
		other_scan(u, block, depth);
	}
}

static void block_scan(struct unit *u, struct declaration *block, int depth)
{
	if (depth == DEPTH_MAX) {
		unit_fail(u, u->at, "declarations nest too deeply");
		return;
	}
	while (has_more(u) && !take(u, "}"))
		if (!take(u, ";"))
			statement_scan(u, block, depth);
}

void unit_scan(struct unit *u)
{
	const char *version;

	tokens_read(u);
	version = string_of(u->tokens + 2);
	u->is_proto3 = strcmp(version, "proto3") == 0;
	if (is(u->tokens, "edition"))
		u->edition = strcmp(version, "2023") == 0 ? 2023 : 2024;
	if (!name_is_in(version, "2023 2024"))
		unit_fail(u, u->tokens,
			  gen_printf("edition '%.20s' is not supported; use 2023 or 2024",
				     version));
	u->top = *declare(u, ON_FILE, "");
	/* The package may follow the types that are in it. */
	for (skip_to(u, "package"); take(u, "package"); skip_to(u, "package"))
		if (u->at - 1 == u->tokens || is(u->at - 2, "; }"))
			u->top.name = gen_printf(".%s", name_take(u));
	u->at = u->tokens;
	block_scan(u, &u->top, 0);
}
