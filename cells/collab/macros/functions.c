/* A table of the struct's members, and typed functions that pass its rows to client/. */
#include "../client/collab.h"
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/strbuf.h>
#include <errno.h>

#define INLINE       "__attribute__((unused)) static inline int "
#define SHAPE(shape) (1u << CELL_COLLAB_##shape)

static const char *const shapes[] = {
	[CELL_COLLAB_PLAIN] = "PLAIN",
	[CELL_COLLAB_TEXT] = "TEXT",
	[CELL_COLLAB_LIST] = "LIST",
	[CELL_COLLAB_PRESENCE] = "PRESENCE",
};

static const struct type {
	const char *name, *spelling;
	uint64_t size;
} types[] = {
	[CELL_MEMBER_BOOL] = { "BOOL", "bool ", 1 },
	[CELL_MEMBER_INT32] = { "INT32", "int32_t ", 4 },
	[CELL_MEMBER_UINT32] = { "UINT32", "uint32_t ", 4 },
	[CELL_MEMBER_INT64] = { "INT64", "int64_t ", 8 },
	[CELL_MEMBER_UINT64] = { "UINT64", "uint64_t ", 8 },
	[CELL_MEMBER_FLOAT] = { "FLOAT", "float ", 4 },
	[CELL_MEMBER_DOUBLE] = { "DOUBLE", "double ", 8 },
	[CELL_MEMBER_ENUM] = { "INT32", "int32_t ", 4 },
	[CELL_MEMBER_TEXT] = { "STRING", "const char *", 0 },
};

static const struct verb {
	const char *name, *callee;
	unsigned shapes;
	const char *parameters, *arguments;
	bool takes_value;
} verbs[] = {
	{ "set", "set", SHAPE(PLAIN) | SHAPE(TEXT), "", ", &value", true },
	{ "clear", "set", ~SHAPE(PRESENCE), "", ", NULL", false },
	{ "insert", "insert", SHAPE(TEXT) | SHAPE(LIST), ", size_t at", ", at, &value",
	  true },
	{ "append", "append", SHAPE(TEXT) | SHAPE(LIST), "", ", &value", true },
	{ "delete", "delete", SHAPE(TEXT) | SHAPE(LIST), ", size_t at, size_t len",
	  ", at, len", false },
	{ "replace", "replace", SHAPE(TEXT), ", const char *old", ", old, value", true },
	{ 0 },
};

struct output {
	const char *program, *kind, *tag;
	struct strbuf rows, functions;
	size_t n_members;
};

static bool has_mark(const struct cell_macro_member *member, const char *name)
{
	return cell_macro_find(member->at->attributes, member->at->n_attributes, "collab",
			       name);
}

static enum cell_collab_shape shape_of(const struct cell_macro_member *member)
{
	if (has_mark(member, "text"))
		return CELL_COLLAB_TEXT;
	if (has_mark(member, "presence"))
		return CELL_COLLAB_PRESENCE;
	return member->is_repeated ? CELL_COLLAB_LIST : CELL_COLLAB_PLAIN;
}

/* Why a document cannot have MEMBER, or NULL. */
static const char *member_fault(struct cell_macro_work *work, const char *kind,
				const struct cell_macro_member *member)
{
	const struct macro_type *value = cell_macro_plain_type(work, member->value);
	const bool is_text = has_mark(member, "text");

	if (macro_is_secret(member->at))
		return "is secret or personal, but a document seals no single member; give collab::live a `subject`, or keep it in a table";
	if (member->kind > CELL_MEMBER_TEXT || member->length)
		return "must be a bool, a number, an enum, a const char *, or a list of these";
	if (member->kind != CELL_MEMBER_TEXT && value->size != types[member->kind].size)
		return "must have 32 or 64 bits";
	if (is_text &&
	    (member->kind != CELL_MEMBER_TEXT || member->is_repeated || member->has))
		return "has collab::text, so it must be one const char *, which is not optional";
	if (has_mark(member, "presence") && (is_text || member->is_repeated))
		return "has collab::presence, so it cannot be a list or have collab::text";
	if ((is_text || member->is_repeated) && strcmp(member->at->name, kind) == 0)
		return "has the name of the document's own Y.Map; rename one of the two";
	return NULL;
}

static void row_put(struct output *out, const struct cell_macro_member *member)
{
	const struct macro_member *lead = member->has ?: member->count;

	strbuf_put(
		&out->rows,
		"\t{ .program = \"%s\", .kind = \"%s\", .name = \"%s\", .shape = CELL_COLLAB_%s,\n"
		"\t  .type = CELL_COLLAB_%s, .offset = offsetof(struct %s, %s)",
		out->program, out->kind, member->at->name, shapes[shape_of(member)],
		types[member->kind].name, out->tag, member->at->name);
	if (lead)
		strbuf_put(&out->rows, ",\n\t  .lead_offset = offsetof(struct %s, %s)",
			   out->tag, lead->name);
	if (member->has)
		strbuf_put(&out->rows, ", .is_optional = true");
	strbuf_put(&out->rows, " },\n");
}

static void verb_put(struct output *out, const struct cell_macro_member *member,
		     const struct verb *verb)
{
	strbuf_put(&out->functions,
		   INLINE "%s_%s_%s(struct cell_call *call,\n\tconst char *id%s", out->tag,
		   member->at->name, verb->name, verb->parameters);
	if (verb->takes_value)
		strbuf_put(&out->functions, ", %svalue", types[member->kind].spelling);
	strbuf_put(
		&out->functions,
		")\n{\n\treturn cell_collab_%s(call, &cell_live_members_%s[%zu], id%s);\n}\n\n",
		verb->callee, out->tag, out->n_members, verb->arguments);
}

/* X_read() and X_peers(), or else X_wait() and X_wait_peers(). */
static void readers_put(struct strbuf *text, const char *tag, bool waits)
{
	const char *parameter = waits ? "uint64_t *seen, " : "";
	const char *seen = waits ? "seen" : "NULL";

	strbuf_put(
		text,
		INLINE
		"%s_%s(struct cell_call *call,\n"
		"\tconst char *id, %sstruct %s *out)\n"
		"{\n\treturn cell_collab_read(call, &cell_live_kind_%s, id, %s, out);\n}\n\n",
		tag, waits ? "wait" : "read", parameter, tag, tag, seen);
	strbuf_put(
		text,
		INLINE
		"%s_%s(struct cell_call *call,\n"
		"\tconst char *id, %sconst struct %s_peer **out, size_t *n)\n"
		"{\n\treturn cell_collab_peers(call, &cell_live_kind_%s, id, %s, out, n);\n}\n\n",
		tag, waits ? "wait_peers" : "peers", parameter, tag, tag, seen);
}

static const char *whole_text(struct cell_arena *arena, struct output *out)
{
	const char *rows = strbuf_text(&out->rows), *functions = strbuf_text(&out->functions);
	struct strbuf text = strbuf_new(arena);

	if (!rows || !functions)
		return NULL;
	strbuf_put(&text,
		   "struct %s_peer {\n\tuint64_t client;\n\tconst char *user;\n"
		   "\tconst struct %s *state;\n};\n\n",
		   out->tag, out->tag);
	strbuf_put(
		&text,
		"static const struct cell_collab_member cell_live_members_%s[] = {\n%s};\n\n",
		out->tag, rows);
	strbuf_put(&text,
		   "static const struct cell_collab_kind cell_live_kind_%s = {\n"
		   "\t\"%s\", \"%s\", sizeof(struct %s), %zu, cell_live_members_%s\n};\n\n%s",
		   out->tag, out->program, out->kind, out->tag, out->n_members, out->tag,
		   functions);
	readers_put(&text, out->tag, false);
	readers_put(&text, out->tag, true);
	return strbuf_text(&text);
}

static const char *program_of(const struct cell_macro_work *work)
{
	const char *program = cell_macro_request(work)->program;

	if (*program)
		return program;
	return cell_macro_service(work) ?: "";
}

static const char *stored_type_of(const struct cell_macro_member *member)
{
	if (shape_of(member) == CELL_COLLAB_TEXT)
		return "Y.Text";
	if (member->kind == CELL_MEMBER_TEXT)
		return "string";
	return member->kind == CELL_MEMBER_BOOL ? "bool" : "number";
}

static int stored_add(struct cell_macro_work *work, const char *kind,
		      const struct cell_macro_member *member, struct macro_kept_of *stored)
{
	const struct macro_kept line = {
		.key = cell_macro_printf(work, "member %s.%s", kind, member->at->name),
		.value = cell_macro_printf(work, "%s%s", stored_type_of(member),
					   member->is_repeated ? "[]" : ""),
	};

	if (!line.key || !line.value)
		return -ENOMEM;
	return cell_append(cell_macro_call(work), stored->n_kept, stored->kept, line);
}

int functions_text(struct cell_macro_work *work, const char *kind,
		   struct macro_kept_of *stored, const char **ret_text)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	struct cell_arena *arena = cell_arena(cell_macro_call(work));
	struct output out = { .program = program_of(work),
			      .kind = kind,
			      .tag = type->tag,
			      .rows = strbuf_new(arena),
			      .functions = strbuf_new(arena) };

	for (size_t i = 0; i < type->n_members; out.n_members++) {
		struct cell_macro_member member;
		const int err = cell_macro_member(work, type, &i, &member);
		const char *fault;

		if (err)
			return err;
		fault = member_fault(work, kind, &member);
		if (fault)
			return cell_macro_refuse_member(work, member.at->name, "'%s' %s",
							member.at->name, fault);
		if (shape_of(&member) != CELL_COLLAB_PRESENCE &&
		    stored_add(work, kind, &member, stored) < 0)
			return -ENOMEM;
		row_put(&out, &member);
		for (const struct verb *verb = verbs; verb->name; verb++)
			if (verb->shapes & 1u << shape_of(&member))
				verb_put(&out, &member, verb);
	}
	*ret_text = whole_text(arena, &out);
	return *ret_text ? 0 : -ENOMEM;
}
