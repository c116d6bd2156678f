/* Chooses the syntax that has a file's features, and writes the file in it. */
#include "../imports.h"
#include "inside.h"

#include <fnmatch.h>

#define NUMBERS                                                                              \
	"double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool"

/* The enums of the well-known files that are proto3. Only protoc reads these files. */
#define KNOWN_OPEN "NullValue Syntax Field.Kind Field.Cardinality"
/* descriptor.proto defines these closed enums. */
#define KNOWN_CLOSED                                                                         \
	"FieldDescriptorProto.Type FieldDescriptorProto.Label FileOptions.OptimizeMode "     \
	"FieldOptions.CType FieldOptions.JSType MethodOptions.IdempotencyLevel"
#define KNOWN_PACKAGE ".google.protobuf."

enum kind { KIND_NUMBER, KIND_OPEN_ENUM, KIND_CLOSED_ENUM, KIND_BYTES, KIND_MESSAGE };

/* "LINE:COLUMN" */
static const char *place_of(const struct unit *u, const struct token *token)
{
	size_t line = 1, column = 1;

	for (const char *at = u->file->text; at < token->start; at++) {
		line += *at == '\n';
		column = *at == '\n' ? 1 : column + 1;
	}
	return gen_printf("%zu:%zu", line, column);
}

void unit_fail(struct unit *u, const struct token *at, const char *why)
{
	if (u->edition && !u->error.code)
		(void)cell_fail(&u->error, CELL_INVALID_ARGUMENT, "%s:%s: %s", u->file->path,
				place_of(u, at), why);
}

void unit_need(struct unit *u, enum syntax syntax, const struct token *at, const char *what)
{
	if (!u->needs[syntax].at)
		u->needs[syntax] = (struct need){ at, what };
}

static void visible_add(struct unit *u, const struct unit *from, const struct map *units)
{
	if (!from || map_put(&u->visible, from->file->name, from))
		return;
	for (size_t i = 0; i < from->n_imports; i++)
		if (from == u || from->imports[i].is_public)
			visible_add(u, map_get(units, from->imports[i].name), units);
}

static enum kind type_kind(const struct declaration *type)
{
	if (type->target != ON_ENUM)
		return KIND_MESSAGE;
	if (!type->unit->edition)
		return type->unit->is_proto3 ? KIND_OPEN_ENUM : KIND_CLOSED_ENUM;
	return feature_is(type, "enum_type", "CLOSED") ? KIND_CLOSED_ENUM : KIND_OPEN_ENUM;
}

/* Look the type up from the innermost scope outwards. protoc reports an unknown one. */
static enum kind field_kind(const struct unit *u, const struct declaration *field)
{
	const bool is_full = *field->type == '.';
	char *scope = gen_printf("%s", is_full ? "." : field->name);

	if (name_is_in(field->type, NUMBERS))
		return KIND_NUMBER;
	if (name_is_in(field->type, "string bytes"))
		return KIND_BYTES;
	for (char *dot; (dot = strrchr(scope, '.')); *dot = '\0') {
		const char *name = gen_printf("%.*s.%s", (int)(dot - scope), scope,
					      field->type + is_full);
		const struct declaration *type = map_get(u->types, name);

		if (type && map_get(&u->visible, type->unit->file->name))
			return type_kind(type);
		if (strncmp(name, KNOWN_PACKAGE, strlen(KNOWN_PACKAGE)) != 0)
			continue;
		if (name_is_in(name + strlen(KNOWN_PACKAGE), KNOWN_OPEN))
			return KIND_OPEN_ENUM;
		if (name_is_in(name + strlen(KNOWN_PACKAGE), KNOWN_CLOSED))
			return KIND_CLOSED_ENUM;
	}
	return KIND_MESSAGE;
}

static void feature_forbid(struct unit *u, const struct declaration *field, const char *name)
{
	const char *value = map_get(&field->features, name);

	if (value)
		unit_fail(u, field->first,
			  gen_printf("features.%s = %s does not apply to %s", name, value,
				     field->name + 1));
}

static void presence_plan(struct unit *u, struct declaration *field, enum kind kind)
{
	const bool is_implicit = feature_is(field, "field_presence", "IMPLICIT");

	if (field->is_repeated || field->key || field->outer->target != ON_MESSAGE ||
	    (is_implicit && kind == KIND_MESSAGE))
		feature_forbid(u, field, "field_presence");
	else if (is_implicit)
		unit_need(u, PROTO3, field->first, "field_presence = IMPLICIT");
	else if (feature_is(field, "field_presence", "LEGACY_REQUIRED"))
		unit_need(u, PROTO2, field->first, "field_presence = LEGACY_REQUIRED");
	else
		field->is_optional = kind != KIND_MESSAGE;
}

static void field_plan(struct unit *u, struct declaration *field)
{
	const enum kind kind = field_kind(u, field);
	const char *extendee = field->outer->extendee;
	const struct token *at = field->first;

	presence_plan(u, field, kind);
	if (field->has_default)
		unit_need(u, PROTO2, at, "a default value");
	if (extendee && fnmatch("*protobuf.*Options", extendee, 0) != 0)
		unit_need(u, PROTO2, at, "an extension");

	field->can_pack = field->is_repeated && kind < KIND_BYTES;
	if (!field->can_pack && (!(field->is_repeated || field->key) ||
				 feature_is(field, "repeated_field_encoding", "PACKED")))
		feature_forbid(u, field, "repeated_field_encoding");

	if (strcmp(field->type, "string") != 0 && strcmp(field->key ?: "", "string") != 0)
		feature_forbid(u, field, "utf8_validation");
	else if (feature_is(field, "utf8_validation", "NONE"))
		unit_need(u, PROTO2, at, "utf8_validation = NONE");
	else
		unit_need(u, PROTO3, at, "utf8_validation = VERIFY");

	/* Java closes every enum that a field of proto2 uses. */
	if (kind == KIND_CLOSED_ENUM)
		unit_need(u, PROTO2, at, "a field of a closed enum");
	else if (kind == KIND_OPEN_ENUM &&
		 feature_is(field, "(pb.java).legacy_closed_enum", "true"))
		unit_need(u, PROTO2, at, "(pb.java).legacy_closed_enum");
	else if (kind == KIND_OPEN_ENUM)
		unit_need(u, PROTO3, at, "a field of an open enum");
}

static enum syntax syntax_choose(struct unit *u)
{
	const struct need *two = &u->needs[PROTO2], *three = &u->needs[PROTO3];

	for (size_t i = 0; i < u->n_enums; i++) {
		if (type_kind(u->enums[i]) == KIND_CLOSED_ENUM)
			unit_need(u, PROTO2, u->enums[i]->first, "enum_type = CLOSED");
		else
			unit_need(u, PROTO3, u->enums[i]->first, "enum_type = OPEN");
	}
	for (size_t i = 0; i < u->n_fields; i++)
		field_plan(u, u->fields[i]);
	if (two->at && three->at)
		unit_fail(u, two->at,
			  gen_printf("%s is not supported in one file with %s (at %s); "
				     "change one, or split the file",
				     two->what, three->what, place_of(u, three->at)));
	if (three->at)
		return PROTO3;
	return two->at || feature_is(&u->top, "json_format", "LEGACY_BEST_EFFORT") ? PROTO2
										   : PROTO3;
}

static void field_lower(const struct declaration *field, enum syntax syntax)
{
	const bool is_packed = !feature_is(field, "repeated_field_encoding", "EXPANDED");
	const bool takes_label =
		!field->is_repeated && !field->key && !field->outer->is_oneof;
	struct token *first = field->first, *last = field->last;

	if (feature_is(field, "field_presence", "LEGACY_REQUIRED"))
		first->text = gen_printf("required %s", first->text);
	else if (syntax == PROTO2 ? takes_label : field->is_optional)
		first->text = gen_printf("optional %s", first->text);
	if (field->can_pack && is_packed != (syntax == PROTO3))
		last->text = gen_printf(*last->text == ']' ? ", packed = %s%s"
							   : " [packed = %s]%s",
					is_packed ? "true" : "false", last->text);
}

static const char *unit_lower(struct unit *u)
{
	const enum syntax syntax = syntax_choose(u);
	const char *end = u->file->text;
	struct gen_text text = { 0 };

	u->tokens[0].text = "syntax";
	u->tokens[2].text = syntax == PROTO2 ? "\"proto2\"" : "\"proto3\"";
	for (size_t i = 0; i < u->n_fields; i++)
		field_lower(u->fields[i], syntax);
	for (const struct token *at = u->tokens; *end; end = at++->end)
		gen_put(&text, "%.*s%s", (int)(at->start - end), end, at->text);
	return text.bytes;
}

static bool has_edition(const struct edition_file *files, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const char *at = files[i].text;

		if (strncmp(token_next(&at), "edition", strlen("edition")) == 0)
			return true;
	}
	return false;
}

int editions_lower(struct edition_file *files, size_t n, const char *language,
		   struct cell_error *err)
{
	struct unit *units = gen_take(n * sizeof *units);
	struct map *types = gen_take(sizeof *types), by_name = { 0 };

	if (!has_edition(files, n))
		return 0;
	for (size_t i = 0; i < n; i++) {
		units[i] = (struct unit){ .file = &files[i],
					  .written = files[i].text,
					  .language = language,
					  .types = types };
		(void)map_put(&by_name, files[i].name, &units[i]);
		unit_scan(&units[i]);
	}
	for (struct unit *u = units; u < units + n; u++) {
		if (!u->edition)
			continue;
		visible_add(u, u, &by_name);
		u->file->text = unit_lower(u);
		u->file->unit = u;
		if (u->error.code)
			return cell_fail(err, u->error.code, "%s", u->error.text);
	}
	return 0;
}

struct place {
	size_t line, column;
};

/* Move PLACE over LEN bytes of TEXT. protoc has a tab stop every 8 columns. */
static void place_advance(struct place *place, const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (text[i] == '\n')
			*place = (struct place){ place->line + 1, 1 };
		else
			place->column += text[i] == '\t' ? 8 - (place->column - 1) % 8 : 1;
	}
}

size_t edition_column(const struct edition_file *file, size_t line, size_t column)
{
	struct place written = { 1, 1 }, lowered = { 1, 1 };
	size_t found = column;
	const char *end;

	if (!file->unit)
		return column;
	end = file->unit->written;
	for (const struct token *at = file->unit->tokens; *end; end = at++->end) {
		const size_t len = (size_t)(at->end - at->start);

		place_advance(&written, end, (size_t)(at->start - end));
		place_advance(&lowered, end, (size_t)(at->start - end));
		/* A place inside a changed token becomes that token's start. */
		if (lowered.line == line && lowered.column <= column)
			found = written.column +
				(strlen(at->text) == len ? column - lowered.column : 0);
		place_advance(&written, at->start, len);
		place_advance(&lowered, at->text, strlen(at->text));
	}
	return found;
}
