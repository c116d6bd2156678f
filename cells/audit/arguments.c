/*
 * From a function's parameters to C. Only the members of messages say whether they are
 * secret. So other structs and plain texts are left out.
 */
#include "macros.h"

#include <cell/decimal.h>
#include <cell/internal/macro_exact.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/own_macro.h>
#include <cell/personal.h>
#include <errno.h>

/* Of structs in structs. It also ends a type that contains itself. */
#define DEPTH_MAX 4

/* Code for the subject of a struct. */
struct subject {
	const char *format; /* NULL: it has none */
	const char *id;
	const char *is_set;
};

/* A parameter, a member, or an item of a list. */
struct value {
	struct cell_macro_work *work;
	struct cell_piece *piece;
	const char *code;    /* "in->items[cell_0].sku" */
	const char *name;    /* "items[%zu].sku" */
	const char *indexes; /* ", cell_0" */
	struct subject subject;
	int depth, indent;
};

/* Without memory the whole expansion fails. */
#define print(value, ...) (cell_macro_printf((value)->work, __VA_ARGS__) ?: "")

#define put(value, format, ...)                                                              \
	cell_piece_put((value)->piece, "%.*s" format, (value)->indent,                       \
		       "\t\t\t\t\t\t\t\t\t\t" __VA_OPT__(, ) __VA_ARGS__)

static int struct_put(struct value outer, const struct macro_type *type);

const char *subject_qualify(struct cell_macro_work *work, const char *subject)
{
	if (subject[strcspn(subject, "/:")] != ':')
		return subject;
	return cell_macro_printf(work, "%s/%s", own_macro_store(work), subject);
}

/* An id of 0 or "" names nobody, as in a request that adds a row. */
static struct subject subject_make(const struct value *outer, const char *kind,
				   const struct cell_macro_member *id)
{
	const char *code = print(outer, "%s%s", outer->code, id->at->name),
		   *conversion = "%s";
	struct subject it = { .id = code, .is_set = code };

	switch (id->kind) {
	case CELL_MEMBER_TEXT: it.is_set = print(outer, "%s && *%s", code, code); break;
	case CELL_MEMBER_CHARS:
		conversion = "%.*s";
		it.id = print(outer, "(int)sizeof %s, %s", code, code);
		it.is_set = print(outer, "*%s", code);
		break;
	case CELL_MEMBER_BLOCK:
		it.id = print(outer, "cell_audit_uuid(cell_run, %s)", code);
		it.is_set = print(outer, "__builtin_memcmp(%s, (char[16]){ 0 }, 16)", code);
		break;
	case CELL_MEMBER_UINT64:
		conversion = "%llu";
		it.id = print(outer, "(unsigned long long)%s", code);
		break;
	default: conversion = "%lld"; it.id = print(outer, "(long long)%s", code);
	}
	it.format = subject_qualify(outer->work, print(outer, "%s:%s", kind, conversion));
	return it;
}

/* A struct without security::subject keeps that of the one around it. */
static int subject_find(struct value *outer, const struct macro_type *type)
{
	struct macro_subject marked;

	if (!macro_subject(outer->work, type, &marked) || !marked.of)
		return 0;
	for (size_t i = 0; i < type->n_members;) {
		struct cell_macro_member member;
		const int err = cell_macro_member(outer->work, type, &i, &member);

		if (err)
			return err;
		if (strcmp(member.at->name, marked.member) == 0)
			outer->subject = subject_make(outer, marked.of, &member);
	}
	return 0;
}

static void subject_put(const struct value *value, const char *function)
{
	if (!value->subject.format)
		return;
	put(value, "if (%s)\n", value->subject.is_set);
	put(value, "\t%s(cell_run, ", function);
	cell_piece_literal(value->piece, value->subject.format);
	cell_piece_put(value->piece, ", %s);\n", value->subject.id);
}

static void name_put(const struct value *value)
{
	put(value, "cell_audit_name(cell_run, \"%s\"%s);\n", value->name, value->indexes);
}

static void placeholder_put(const struct value *value, const char *word)
{
	name_put(value);
	put(value, "cell_audit_format(cell_run, \"(%s)\");\n", word);
}

static void scalar_put(const struct value *value, const struct cell_macro_member *member)
{
	static const char *const formats[CELL_MEMBER_POINTER + 1] = {
		[CELL_MEMBER_INT32] = "\"%lld\", (long long)",
		[CELL_MEMBER_UINT32] = "\"%lld\", (long long)",
		[CELL_MEMBER_INT64] = "\"%lld\", (long long)",
		[CELL_MEMBER_UINT64] = "\"%llu\", (unsigned long long)",
		[CELL_MEMBER_ENUM] = "\"%lld\", (long long)",
		[CELL_MEMBER_FLOAT] = "\"%.7g\", (double)",
		[CELL_MEMBER_DOUBLE] = "\"%.15g\", (double)",
	};
	const char *code = value->code;

	name_put(value);
	if (member->kind == CELL_MEMBER_TEXT)
		put(value, "cell_audit_text(cell_run, %s, (size_t)-1);\n", code);
	else if (member->kind == CELL_MEMBER_CHARS)
		put(value, "cell_audit_text(cell_run, %s, sizeof %s);\n", code, code);
	else if (member->kind == CELL_MEMBER_BOOL)
		put(value, "cell_audit_format(cell_run, %s ? \"true\" : \"false\");\n", code);
	else if (member->kind == CELL_MEMBER_BLOCK && member->length == 16)
		put(value, "cell_audit_text(cell_run, cell_audit_uuid(cell_run, %s), 36);\n",
		    code);
	else if (!formats[member->kind])
		put(value, "cell_audit_format(cell_run, \"(bytes)\");\n");
	else if (cell_macro_is_time(value->work, member->value))
		put(value, "cell_audit_time(cell_run, %s);\n", code);
	else
		put(value, "cell_audit_format(cell_run, %s%s);\n", formats[member->kind],
		    code);
}

static bool is_message(const struct macro_type *type)
{
	return type &&
	       cell_macro_find(type->attributes, type->n_attributes, "cell", "message");
}

static int item_put(struct value value, const struct cell_macro_member *member)
{
	const struct macro_attribute *pii = macro_pii(value.work, member->at);
	const struct macro_type *type = cell_macro_plain_type(value.work, member->value);
	const char *exact = macro_exact_name(value.work, member->value);

	if (pii) {
		name_put(&value);
		subject_put(&value, "cell_audit_owner");
		put(&value, "cell_audit_personal(cell_run, %s, %d);\n", value.code,
		    macro_pii_is_audited(pii) ? CELL_PERSONAL_AUDITED : 0);
	} else if (exact && member->kind == CELL_MEMBER_STRUCT) {
		name_put(&value);
		put(&value,
		    "cell_audit_format(cell_run, \"%%s\", %s_format(%s, (char[%d]){ 0 }));\n",
		    exact, value.code, CELL_DECIMAL_TEXT_SIZE);
	} else if (member->kind != CELL_MEMBER_STRUCT &&
		   member->kind != CELL_MEMBER_POINTER) {
		scalar_put(&value, member);
	} else if (!is_message(type) || ++value.depth == DEPTH_MAX) {
		placeholder_put(&value, "cut");
	} else {
		value.code = print(&value, "%s%s", value.code,
				   member->kind == CELL_MEMBER_POINTER ? "->" : ".");
		value.name = print(&value, "%s.", value.name);
		return struct_put(value, type);
	}
	return 0;
}

/* The word that stands for all of MEMBER; or NULL. */
static const char *placeholder_of(const struct value *value,
				  const struct cell_macro_member *member)
{
	const struct macro_member *at = member->at;

	if (macro_pii(value->work, at))
		return value->subject.format && member->kind == CELL_MEMBER_TEXT ? NULL
										 : "personal";
	if (macro_is_secret(at) ||
	    table_engine_find(value->work, at->attributes, at->n_attributes, "encrypted"))
		return "secret";
	return NULL;
}

static void loop_open(const struct value *outer, const struct cell_macro_member *member,
		      struct value *item)
{
	const char *i = print(outer, "cell_i%d", outer->depth);
	const char *n = member->count ? print(outer, "%s%s", outer->code, member->count->name)
				      : print(outer, "%zu", (size_t)member->length);

	put(outer, "for (size_t %s = 0; %s < %s && cell_audit_has_room(cell_run); %s++) {\n",
	    i, i, n, i);
	item->code = print(item, "%s[%s]", item->code, i);
	item->name = print(item, "%s[%%zu]", item->name);
	item->indexes = print(item, "%s, %s", item->indexes, i);
}

static int member_put(const struct value *outer, const struct cell_macro_member *member)
{
	const char *placeholder = placeholder_of(outer, member);
	struct value value = *outer;
	int err;

	value.code = print(outer, "%s%s", outer->code, member->at->name);
	value.name = print(outer, "%s%s", outer->name, member->at->name);
	if (placeholder) {
		placeholder_put(&value, placeholder);
		return 0;
	}
	if (member->is_repeated)
		loop_open(outer, member, &value);
	else if (member->kind == CELL_MEMBER_POINTER)
		put(outer, "if (%s) {\n", value.code);
	else if (member->has)
		put(outer, "if (%s%s) {\n", outer->code, member->has->name);
	else
		return item_put(value, member);
	value.indent++;
	err = item_put(value, member);
	put(outer, "}\n");
	return err;
}

static int alternatives_put(const struct value *outer, const char *tag,
			    const struct macro_type *alternatives)
{
	struct value inner = *outer;
	int err = 0;

	inner.indent++;
	for (size_t i = 0; !err && i < alternatives->n_members;) {
		struct cell_macro_member member;

		put(outer, "if (%s%s == %zu) {\n", outer->code, tag, i + 1);
		err = cell_macro_member(outer->work, alternatives, &i, &member)
			      ?: member_put(&inner, &member);
		put(outer, "}\n");
	}
	return err;
}

/* The code and the name of OUTER are what stands before the name of a member. */
static int struct_put(struct value outer, const struct macro_type *type)
{
	const struct macro_type *alternatives =
		macro_alternatives(cell_macro_request(outer.work), type);
	int err = subject_find(&outer, type);

	if (!outer.depth)
		subject_put(&outer, "cell_audit_subject");
	if (!err && alternatives)
		return alternatives_put(&outer, type->members[0].name, alternatives);
	for (size_t i = 0; !err && i < type->n_members;) {
		struct cell_macro_member member;

		err = cell_macro_member(outer.work, type, &i, &member)
			      ?: member_put(&outer, &member);
	}
	return err;
}

static size_t n_inputs(const struct cell_macro_work *work)
{
	size_t n = 0;

	if (cell_macro_has(work, "cell", "handler"))
		return 1;
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++)
		n += !cell_macro_is_output(work, i);
	return n;
}

static int parameter_put(struct value value, size_t i)
{
	static const enum cell_member_kind kinds[MACRO_TYPE_KIND_OTHER + 1] = {
		[MACRO_TYPE_KIND_BOOL] = CELL_MEMBER_BOOL,
		[MACRO_TYPE_KIND_SIGNED] = CELL_MEMBER_INT64,
		[MACRO_TYPE_KIND_UNSIGNED] = CELL_MEMBER_UINT64,
		[MACRO_TYPE_KIND_FLOAT] = CELL_MEMBER_DOUBLE,
		[MACRO_TYPE_KIND_ENUM] = CELL_MEMBER_ENUM,
	};
	const uint32_t index = cell_macro_declaration(value.work)->parameters[i].type;
	const struct macro_type *type = cell_macro_plain_type(value.work, index);
	const struct macro_type *pointee = cell_macro_pointee(value.work, i);
	struct value inner = value;
	int err;

	if (type && (unsigned)type->kind <= MACRO_TYPE_KIND_OTHER && kinds[type->kind])
		scalar_put(&value, &(struct cell_macro_member){ .kind = kinds[type->kind],
								.value = index });
	if (!is_message(pointee) || cell_macro_is_output(value.work, i))
		return 0;
	inner.code = print(&value, "%s->", value.code);
	/* The members of the only input need no prefix. */
	inner.name = n_inputs(value.work) == 1 ? "" : print(&value, "%s.", value.name);
	inner.indent++;
	put(&value, "if (%s) {\n", value.code);
	err = struct_put(inner, pointee);
	put(&value, "}\n");
	return err;
}

int arguments_put(struct cell_macro_work *work, struct cell_piece *piece)
{
	struct value value = { .work = work, .piece = piece, .indexes = "", .indent = 1 };
	int err = 0;

	for (size_t i = 1; !err && i < cell_macro_declaration(work)->n_parameters; i++) {
		value.code = value.name = cell_macro_parameter_name(work, i);
		err = value.code ? parameter_put(value, i) : -ENOMEM;
	}
	return err;
}

/* Only the reply has the id of a new row. */
int output_subjects_put(struct cell_macro_work *work, struct cell_piece *piece)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);
		struct value value = { .work = work, .piece = piece, .indent = 1 };
		const char *name = cell_macro_parameter_name(work, i);
		int err;

		if (!name)
			return -ENOMEM;
		if (!is_message(type) || !cell_macro_is_output(work, i))
			continue;
		value.code = print(&value, "%s->", name);
		err = subject_find(&value, type);
		if (err)
			return err;
		if (!value.subject.format)
			continue;
		value.subject.is_set =
			print(&value, "!cell_err && %s && %s", name, value.subject.is_set);
		subject_put(&value, "cell_audit_subject");
	}
	return 0;
}
