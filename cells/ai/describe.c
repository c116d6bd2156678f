#include "describe.h"

#include <cell/internal/macro_exact.h>
#include <cell/internal/text.h>

/* Deeper pointers are NULL, so a type may contain itself. */
#define DEPTH_MAX 5
/* The description is part of the program. */
#define TYPES_MAX       1000
#define PARAMETER_ALIGN 16

struct describer {
	struct cell_macro_work *work;
	const char *unsupported;
	unsigned depth, n_types;
	bool has_failed;
};

static json_t *describe(struct describer *d, uint32_t index);

static const struct macro_type *plain(const struct describer *d, uint32_t index)
{
	return cell_macro_plain_type(d->work, index);
}

static void set(struct describer *d, json_t *object, const char *key, json_t *value)
{
	d->has_failed |= json_object_set_new(object, key, value) < 0;
}

static void append(struct describer *d, json_t *list, json_t *value)
{
	d->has_failed |= json_array_append_new(list, value) < 0;
}

static json_t *node_new(const char *kind, uint64_t size)
{
	return json_pack("{ss sI}", "kind", kind, "size", (json_int_t)size);
}

static json_t *refuse(struct describer *d, const struct macro_type *type)
{
	d->unsupported = type->spelling;
	return node_new("zero", type->size);
}

/* ---- validate:: ---- */

static json_t *constant(const struct describer *d, const struct macro_value *value)
{
	const struct macro_plan_request *request = cell_macro_request(d->work);

	if (value->kind == MACRO_VALUE_KIND_INTEGER)
		return json_integer(value->integer);
	if (value->kind == MACRO_VALUE_KIND_FLOAT)
		return json_real(strtod(value->text, NULL)) ?: json_null();
	if (value->kind == MACRO_VALUE_KIND_STRING)
		return json_string(value->text) ?: json_null();
	for (size_t i = 0; i < request->n_types; i++) {
		const struct macro_type *type = &request->types[i];

		for (size_t k = 0; k < type->n_enumerators; k++)
			if (strcmp(type->enumerators[k].name, value->text) == 0)
				return json_integer(type->enumerators[k].value);
	}
	return json_null();
}

static json_t *bounds(struct describer *d, const struct macro_attribute *rule)
{
	static const char *const names[] = { "min", "max" };
	json_t *both = json_object();

	for (size_t i = 0; i < rule->n_values && i < 2; i++) {
		const struct macro_value *value = &rule->values[i];

		set(d, both, *value->name ? value->name : names[i], constant(d, value));
	}
	return both;
}

/* COUNT is NULL unless NODE is a list. */
static void rule_apply(struct describer *d, const struct macro_attribute *rule, json_t *node,
		       json_t *count)
{
	json_t *item = json_object_get(node, "item") ?: node;

	if (strcmp(rule->name, "range") == 0) {
		d->has_failed |= json_object_update_new(item, bounds(d, rule)) < 0;
	} else if (strcmp(rule->name, "length") == 0) {
		set(d, count ?: node, "length", bounds(d, rule));
	} else if (strcmp(rule->name, "characters") == 0) {
		set(d, item, "characters", bounds(d, rule));
	} else if (strcmp(rule->name, "email") == 0) {
		set(d, item, "email", json_true());
	} else if (strcmp(rule->name, "one_of") == 0) {
		json_t *values = json_array();

		for (size_t i = 0; i < rule->n_values; i++)
			append(d, values, constant(d, &rule->values[i]));
		set(d, item, "one_of", values);
	}
}

/* ---- the number that counts a pointer's items ---- */

static bool is_pointer(const struct describer *d, const struct macro_member *member)
{
	const struct macro_type *type = plain(d, member->type);

	if (type->kind == MACRO_TYPE_KIND_ARRAY)
		return d->depth == 0 && !type->length;
	return type->kind == MACRO_TYPE_KIND_POINTER &&
	       strcmp(plain(d, type->element)->tag, "cell_call") != 0;
}

/* A message may have a string, and then a field `count`. But no field is a size_t. */
static bool may_count(const struct describer *d, const struct macro_member *member)
{
	enum macro_type_kind kind = plain(d, member->type)->kind;

	if (d->depth > 0)
		return strcmp(cell_macro_type(d->work, member->type)->tag, "size_t") == 0;
	return kind == MACRO_TYPE_KIND_SIGNED || kind == MACRO_TYPE_KIND_UNSIGNED;
}

static bool is_count(const struct describer *d, const struct macro_member *member)
{
	static const char *const words[] = {
		"n", "len", "length", "count", "size", "capacity"
	};
	const char *last = strrchr(member->name, '_');

	return may_count(d, member) && strings_have(words, sizeof words / sizeof *words,
						    last ? last + 1 : member->name);
}

static enum macro_type_kind item_kind(const struct describer *d,
				      const struct macro_member *member)
{
	return plain(d, plain(d, member->type)->element)->kind;
}

/* The index of the member that counts member I, or N. */
static size_t count_find(const struct describer *d, const struct macro_member *members,
			 size_t n, size_t i)
{
	size_t next = i + 1;

	if (!is_pointer(d, &members[i]))
		return n;
	for (size_t k = 0; k < n; k++) {
		const char *counted = text_after(members[k].name, "n_");

		if (counted && strcmp(counted, members[i].name) == 0 &&
		    may_count(d, &members[k]))
			return k;
	}
	while (next < n && is_pointer(d, &members[next]) &&
	       item_kind(d, &members[next]) == item_kind(d, &members[i]))
		next++;
	if (next < n && is_count(d, &members[next]) && !starts_with(members[next].name, "n_"))
		return next;
	if (i > 0 && is_count(d, &members[i - 1]) &&
	    (i == 1 || !is_pointer(d, &members[i - 2])))
		return i - 1;
	return n;
}

/* ---- types ---- */

static bool is_writable(const struct describer *d, const struct macro_type *pointer)
{
	return !cell_macro_type(d->work, pointer->element)->is_const &&
	       !plain(d, pointer->element)->is_const;
}

/* ITEM may be NULL. */
static json_t *pointer_new(struct describer *d, const char *kind,
			   const struct macro_type *type, json_t *item)
{
	json_t *node = node_new(kind, cell_macro_request(d->work)->target->pointer_bytes);

	if (item)
		set(d, node, "item", item);
	if (is_writable(d, type))
		set(d, node, "writable", json_true());
	return node;
}

static json_t *describe_list(struct describer *d, const struct macro_type *type, size_t count)
{
	bool is_void = plain(d, type->element)->kind == MACRO_TYPE_KIND_VOID;
	json_t *item = is_void ? node_new("unsigned", 1) : describe(d, type->element);
	json_t *node = pointer_new(d, "list", type, item);

	set(d, node, "count", json_integer((json_int_t)count));
	return node;
}

/* A reply, or the state of a service. Only cell::start could set the state's pointers. */
static json_t *describe_output(struct describer *d, const struct macro_type *type)
{
	bool is_state =
		cell_macro_find(type->attributes, type->n_attributes, "cell", "service");

	for (size_t i = 0; is_state && i < type->n_members; i++)
		if (is_pointer(d, &type->members[i]))
			return refuse(d, type);
	return node_new("zero", type->size);
}

static json_t *describe_pointer(struct describer *d, const struct macro_type *type)
{
	const struct macro_type *to = plain(d, type->element);
	json_t *node;

	if (strcmp(to->tag, "cell_call") == 0)
		return node_new("call", type->size);
	if (to->kind == MACRO_TYPE_KIND_CHAR)
		return pointer_new(d, "string", type, NULL);
	if (!to->size || to->kind == MACRO_TYPE_KIND_VOID)
		return refuse(d, type);
	if (d->depth >= DEPTH_MAX)
		return node_new("zero", type->size);
	if (d->depth == 0 && is_writable(d, type) && cell_macro_is_fallible(d->work))
		return pointer_new(d, "pointer", type, describe_output(d, to));
	node = pointer_new(d, "pointer", type, describe(d, type->element));
	if (d->depth > 0)
		set(d, node, "optional", json_true());
	return node;
}

static json_t *describe_array(struct describer *d, const struct macro_type *type)
{
	json_t *node;

	if (!type->length)
		return refuse(d, type);
	if (plain(d, type->element)->kind == MACRO_TYPE_KIND_CHAR)
		return node_new("chars", type->size);
	node = node_new("array", type->size);
	set(d, node, "n", json_integer((json_int_t)type->length));
	set(d, node, "item", describe(d, type->element));
	return node;
}

static json_t *describe_enum(struct describer *d, const struct macro_type *type)
{
	json_t *node = node_new("signed", type->size), *values = json_array();

	for (size_t i = 0; i < type->n_enumerators; i++)
		append(d, values, json_integer(type->enumerators[i].value));
	set(d, node, "one_of", values);
	return node;
}

static json_t *describe_member(struct describer *d, const struct macro_member *members,
			       size_t n, size_t i)
{
	const struct macro_type *type = plain(d, members[i].type);
	size_t count = count_find(d, members, n, i);

	if (members[i].bits || (count < n && d->depth >= DEPTH_MAX))
		return node_new("zero", type->size);
	if (count < n)
		return describe_list(d, type, count);
	if (is_pointer(d, &members[i]))
		return describe_pointer(d, type);
	if (d->depth == 0 && type->kind == MACRO_TYPE_KIND_ARRAY)
		return pointer_new(d, "pointer", type, describe_array(d, type));
	return describe(d, members[i].type);
}

static json_t *describe_struct(struct describer *d, const struct macro_member *members,
			       size_t n, uint64_t size)
{
	json_t *node = node_new("struct", size), *list = json_array();

	for (size_t i = 0; i < n; i++)
		append(d, list, describe_member(d, members, n, i));
	for (size_t i = 0; i < n; i++) {
		json_t *member = json_array_get(list, i);
		json_t *count = json_array_get(list, count_find(d, members, n, i));

		set(d, member, "name", json_string(members[i].name));
		set(d, member, "offset",
		    json_integer((json_int_t)members[i].offset_bits / 8));
		if (count)
			set(d, count, "kind",
			    json_string(d->depth < DEPTH_MAX ? "count" : "zero"));
		for (size_t k = 0; k < members[i].n_attributes; k++)
			if (strcmp(members[i].attributes[k].ns, "validate") == 0)
				rule_apply(d, &members[i].attributes[k], member, count);
	}
	set(d, node, "members", list);
	return node;
}

static json_t *describe(struct describer *d, uint32_t index)
{
	const struct macro_type *type = plain(d, index);
	bool is_scalar =
		type->kind != MACRO_TYPE_KIND_STRUCT && type->kind != MACRO_TYPE_KIND_ARRAY;
	json_t *node;

	if (++d->n_types > TYPES_MAX || !type->size || (is_scalar && type->size > 8))
		return refuse(d, type);
	if (macro_exact_name(d->work, index))
		return refuse(d, cell_macro_type(d->work, index));
	switch (type->kind) {
	case MACRO_TYPE_KIND_BOOL: return node_new("bool", type->size);
	case MACRO_TYPE_KIND_CHAR:
	case MACRO_TYPE_KIND_SIGNED: return node_new("signed", type->size);
	case MACRO_TYPE_KIND_UNSIGNED: return node_new("unsigned", type->size);
	case MACRO_TYPE_KIND_FLOAT: return node_new("float", type->size);
	case MACRO_TYPE_KIND_ENUM: return describe_enum(d, type);
	case MACRO_TYPE_KIND_POINTER: return describe_pointer(d, type);
	case MACRO_TYPE_KIND_ARRAY: return describe_array(d, type);
	case MACRO_TYPE_KIND_STRUCT:
		d->depth++;
		node = describe_struct(d, type->members, type->n_members, type->size);
		d->depth--;
		return node;
	default: return refuse(d, type);
	}
}

/* The type by which the test program passes a parameter. */
static const char *passed_as(const struct describer *d, uint32_t index)
{
	enum macro_type_kind kind = plain(d, index)->kind;

	if (kind == MACRO_TYPE_KIND_POINTER || kind == MACRO_TYPE_KIND_ARRAY)
		return "void *";
	return cell_macro_type(d->work, index)->spelling;
}

json_t *describe_parameters(struct cell_macro_work *work)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const size_t n = function->n_parameters;
	struct macro_member *members =
		cell_arena_calloc(cell_arena(cell_macro_call(work)), n + 1, sizeof *members);
	struct describer d = { .work = work,
			       .unsupported = function->is_variadic ? "..." : NULL };
	json_auto_t *node = NULL;
	uint64_t size = 0;

	if (!members)
		return NULL;
	for (size_t i = 0; i < n; i++) {
		members[i] = (struct macro_member){ .name = function->parameters[i].name,
						    .type = function->parameters[i].type,
						    .offset_bits = 8 * size };
		size += (plain(&d, members[i].type)->size / PARAMETER_ALIGN + 1) *
			PARAMETER_ALIGN;
	}
	node = describe_struct(&d, members, n, size);
	for (size_t i = 0; i < n; i++)
		set(&d, json_array_get(json_object_get(node, "members"), i), "type",
		    json_string(passed_as(&d, members[i].type)));
	if (d.unsupported)
		return json_pack("{ss}", "unsupported", d.unsupported);
	return d.has_failed ? NULL : json_incref(node);
}
