#include "signature.h"

#include <cell/cell.h>
#include <cell/internal/macro_exact.h>
#include <cell/kit.h>
#include <string.h>

#define DEPTH_MAX 100

struct reader {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	json_t *messages; /* the members of each struct, by its tag */
	unsigned depth;
};

static const char *const kind_names[] = {
	[CELL_MEMBER_BOOL] = "bool",     [CELL_MEMBER_INT32] = "int32",
	[CELL_MEMBER_UINT32] = "uint32", [CELL_MEMBER_INT64] = "int64",
	[CELL_MEMBER_UINT64] = "uint64", [CELL_MEMBER_FLOAT] = "float",
	[CELL_MEMBER_DOUBLE] = "double", [CELL_MEMBER_ENUM] = "enum",
	[CELL_MEMBER_TEXT] = "text",     [CELL_MEMBER_CHARS] = "chars",
	[CELL_MEMBER_BYTES] = "bytes",   [CELL_MEMBER_BLOCK] = "block",
	[CELL_MEMBER_STRUCT] = "struct", [CELL_MEMBER_POINTER] = "pointer",
};

static int message_add(struct reader *reader, const struct macro_type *type);

/* OBJECT takes VALUE. Either may be NULL after a failed allocation. */
static int put(json_t *object, const char *key, json_t *value)
{
	return json_object_set_new(object, key, value) < 0 ? -ENOMEM : 0;
}

static int enumerators_put(json_t *member, const struct macro_type *type)
{
	json_t *values = json_object();
	int r = put(member, "values", values);

	for (size_t i = 0; r == 0 && i < type->n_enumerators; i++)
		r = put(values, type->enumerators[i].name,
			json_integer(type->enumerators[i].value));
	return r;
}

static int member_add(struct reader *reader, json_t *members,
		      const struct cell_macro_member *member)
{
	const struct macro_type *type = cell_macro_plain_type(reader->work, member->value);
	const char *kind = kind_names[member->kind];
	json_t *added;

	if (macro_exact_name(reader->work, member->value))
		return cell_macro_refuse(
			reader->work, reader->mine, NULL,
			"'%s' is a %s, which cannot pass to a browser's function; "
			"use const char *",
			member->at->name, macro_exact_name(reader->work, member->value));
	if (member->kind == CELL_MEMBER_INT64 &&
	    cell_macro_is_time(reader->work, member->value))
		kind = "time";
	added = json_pack("{s:s, s:s, s:b, s:I, s:s*, s:s*}", "name", member->at->name,
			  "kind", kind, "isList", member->is_repeated, "length",
			  (json_int_t)member->length, "has",
			  member->has ? member->has->name : NULL, "count",
			  member->count ? member->count->name : NULL);
	if (json_array_append_new(members, added) < 0)
		return -ENOMEM;
	if (member->kind == CELL_MEMBER_ENUM)
		return enumerators_put(added, type);
	if (member->kind != CELL_MEMBER_STRUCT && member->kind != CELL_MEMBER_POINTER)
		return 0;
	return put(added, "message", json_string(type->tag)) ?: message_add(reader, type);
}

static int message_add(struct reader *reader, const struct macro_type *type)
{
	json_t *members;
	int r;

	if (json_object_get(reader->messages, type->tag))
		return 0;
	if (!*type->tag ||
	    !cell_macro_find(type->attributes, type->n_attributes, "cell", "message"))
		return cell_macro_refuse(reader->work, reader->mine, NULL,
					 "'struct %s' is not a message; add cell::message",
					 type->tag);
	if (++reader->depth > DEPTH_MAX)
		return cell_macro_refuse(reader->work, reader->mine, NULL,
					 "messages are nested more than %d deep", DEPTH_MAX);
	members = json_array();
	r = put(reader->messages, type->tag, members);
	for (size_t i = 0; r == 0 && i < type->n_members;) {
		struct cell_macro_member member;

		r = cell_macro_member(reader->work, type, &i, &member);
		if (r == 0)
			r = member_add(reader, members, &member);
	}
	reader->depth--;
	return r;
}

/* The page gets only the body. A wrapper, such as a guard, would be missing there. */
static int attributes_check(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		if (it->id != mine->id && strcmp(it->ns, "cell") != 0 &&
		    strcmp(it->ns, "http") != 0)
			return cell_macro_refuse(
				work, mine, NULL,
				"%s::%s would not run in the page; put it on a "
				"function that calls this one",
				it->ns, it->name);
	}
	return 0;
}

/* Whether the parameters from FIRST on are a request and a reply. */
static bool takes_messages(const struct cell_macro_work *work, size_t first)
{
	const struct macro_declaration *function = cell_macro_declaration(work);

	return !function->is_variadic && function->n_parameters == first + 2 &&
	       cell_macro_pointee(work, first) && !cell_macro_is_output(work, first) &&
	       cell_macro_pointee(work, first + 1) && cell_macro_is_output(work, first + 1);
}

int signature_describe(struct cell_macro_work *work, const struct macro_attribute *mine,
		       json_t **ret_signature)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const struct macro_type *result = cell_macro_plain_type(work, function->type), *in,
				*out;
	const bool takes_call = cell_macro_is_fallible(work);
	const size_t first = takes_call ? 1 : 0;
	json_auto_t *messages = json_object();
	struct reader reader = { .work = work, .mine = mine, .messages = messages };
	int r;

	if (strcmp(result->spelling, "int") != 0 || !takes_messages(work, first))
		return cell_macro_refuse(work, mine, NULL,
					 "write it as int %s(struct cell_call *call, "
					 "const struct IN *in, struct OUT *out)",
					 function->name);
	in = cell_macro_pointee(work, first);
	out = cell_macro_pointee(work, first + 1);
	r = attributes_check(work, mine);
	if (r < 0)
		return r;
	r = message_add(&reader, in) ?: message_add(&reader, out);
	if (r < 0)
		return r;
	*ret_signature = json_pack("{s:s, s:b, s:s, s:s, s:O}", "name", function->name,
				   "takesCall", takes_call, "input", in->tag, "output",
				   out->tag, "messages", messages);
	return *ret_signature ? 0 : -ENOMEM;
}
