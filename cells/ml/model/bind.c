#include "bind.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <errno.h>

/* Words of C that may well name a tensor. */
static const char *const keywords[] = { "auto",  "bool",    "case",   "char",
					"const", "default", "double", "false",
					"float", "int",     "long",   "return",
					"short", "signed",  "static", "true" };

struct member {
	const struct macro_member *at;
	enum onnx_code code; /* of one item; 0: no tensor has that type */
	size_t item_bytes;
	size_t n_items; /* 0 for a list */
	size_t rank;    /* of an array */
	int64_t lengths[ONNX_RANK_MAX];
	bool is_bound;
};

struct binder {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	struct cell_arena *arena;
	struct member *members;
	size_t n_members;
};

const char *bind_name(struct cell_macro_work *work, const char *name)
{
	const bool is_plain =
		(isalpha((uint8_t)*name) || *name == '_') &&
		!strings_have(keywords, sizeof keywords / sizeof *keywords, name);
	char *text = cell_arena_printf(cell_arena(cell_macro_call(work)), "%s%s",
				       is_plain ? "" : "t_", name);

	for (char *c = text; c && *c; c++)
		if (!isalnum((uint8_t)*c))
			*c = '_';
	return text;
}

static enum onnx_code code_of(const struct cell_macro_work *work,
			      const struct macro_type *type)
{
	static const struct {
		enum macro_type_kind kind;
		uint64_t size;
		enum onnx_code code;
	} numbers[] = {
		{ MACRO_TYPE_KIND_FLOAT, 4, ONNX_FLOAT },
		{ MACRO_TYPE_KIND_FLOAT, 8, ONNX_DOUBLE },
		{ MACRO_TYPE_KIND_SIGNED, 1, ONNX_INT8 },
		{ MACRO_TYPE_KIND_SIGNED, 4, ONNX_INT32 },
		{ MACRO_TYPE_KIND_SIGNED, 8, ONNX_INT64 },
		{ MACRO_TYPE_KIND_UNSIGNED, 1, ONNX_UINT8 },
		{ MACRO_TYPE_KIND_BOOL, 1, ONNX_BOOL },
	};
	const struct macro_type *pointee = cell_macro_plain_type(work, type->element);

	if (type->kind == MACRO_TYPE_KIND_POINTER && pointee &&
	    pointee->kind == MACRO_TYPE_KIND_CHAR)
		return ONNX_STRING;
	for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
		if (numbers[i].kind == type->kind && numbers[i].size == type->size)
			return numbers[i].code;
	return 0;
}

static struct member member_read(const struct cell_macro_work *work,
				 const struct macro_member *at, bool is_list)
{
	const struct macro_type *type = cell_macro_plain_type(work, at->type);
	struct member member = { .at = at, .n_items = !is_list };

	if (is_list)
		type = cell_macro_plain_type(work, type->element);
	while (!is_list && type && type->kind == MACRO_TYPE_KIND_ARRAY && type->length &&
	       member.rank < ONNX_RANK_MAX) {
		member.lengths[member.rank++] = (int64_t)type->length;
		member.n_items *= type->length;
		type = cell_macro_plain_type(work, type->element);
	}
	if (type && !at->bits) {
		member.code = code_of(work, type);
		member.item_bytes = type->size;
	}
	return member;
}

/* Whether the member COUNT is n_x, and the next one the pointer x. */
static bool starts_list(const struct cell_macro_work *work, const struct macro_member *count)
{
	const struct macro_type *type = cell_macro_plain_type(work, count[1].type);
	const char *name = text_after(count->name, "n_");

	return name && strcmp(name, count[1].name) == 0 && type &&
	       type->kind == MACRO_TYPE_KIND_POINTER;
}

static int members_read(struct binder *binder)
{
	const struct macro_type *type =
		cell_macro_plain_type(binder->work,
				      cell_macro_declaration(binder->work)->type);

	for (size_t i = 0; type && i < type->n_members; i++) {
		struct member *member =
			array_push(binder->arena, binder->members, binder->n_members);
		const bool is_list = i + 1 < type->n_members &&
				     starts_list(binder->work, &type->members[i]);

		if (!member)
			return -ENOMEM;
		i += is_list;
		*member = member_read(binder->work, &type->members[i], is_list);
	}
	return 0;
}

/* An array gives the last sizes. Those before them are 1. */
static bool array_fits(const struct member *member, const struct onnx_value *input,
		       int64_t *shape)
{
	if (member->rank > input->rank)
		return false;
	for (size_t i = 0, first = input->rank - member->rank; i < input->rank; i++) {
		shape[i] = i < first ? 1 : member->lengths[i - first];
		if (input->sizes[i] != ONNX_FREE && input->sizes[i] != shape[i])
			return false;
	}
	return true;
}

/* A free first size is 1, unless a list has no other. The count gives one more free size. */
static bool count_fits(size_t n_items, const struct onnx_value *input, int64_t *shape)
{
	const size_t n_fixed = onnx_fixed_count(input);
	int64_t *free_size = NULL;

	memcpy(shape, input->sizes, sizeof input->sizes);
	for (size_t i = 1; i < input->rank; i++) {
		if (shape[i] != ONNX_FREE)
			continue;
		if (free_size)
			return false;
		free_size = &shape[i];
	}
	if (shape[0] == ONNX_FREE && (n_items || free_size))
		shape[0] = 1;
	if (!n_items)
		return true;
	if (!free_size)
		return n_items == n_fixed;
	*free_size = (int64_t)(n_items / n_fixed);
	return n_items % n_fixed == 0;
}

/* Check that MEMBERS are one run of INPUT's items, and count those. */
static int items_count(struct binder *binder, const struct onnx_value *input,
		       struct member *members, size_t n, size_t *n_items)
{
	for (struct member *it = members; it < members + n; it++) {
		if (it->code != input->type->code)
			return cell_macro_refuse_member(
				binder->work, it->at->name,
				"'%s' must be %s, or an array or list of that: the model's input '%s' is %s",
				it->at->name, input->type->c_name, input->name,
				onnx_describe(input, binder->arena));
		if (n > 1 && !it->n_items)
			return cell_macro_refuse_member(
				binder->work, it->at->name,
				"the model has one input, so a list must be the only member");
		if (it->at->offset_bits !=
		    members->at->offset_bits + *n_items * it->item_bytes * 8)
			return cell_macro_refuse_member(
				binder->work, it->at->name,
				"the members of one input may have no padding between them");
		*n_items += it->n_items;
		it->is_bound = true;
	}
	return 0;
}

static int input_bind(struct binder *binder, const struct onnx_value *input,
		      struct member *members, size_t n, struct binding *binding)
{
	const char *wanted = onnx_describe(input, binder->arena);
	int r = items_count(binder, input, members, n, &binding->n_items);

	if (r < 0)
		return r;
	binding->member = members->at->name;
	if (!input->has_shape)
		return cell_macro_refuse(
			binder->work, binder->mine, NULL,
			"the model's input '%s' has no shape; export it with one",
			input->name);
	if (n == 1 && (members->rank > 1 || members->rank == input->rank) &&
	    members->n_items) {
		if (array_fits(members, input, binding->shape))
			return 0;
		return cell_macro_refuse_member(
			binder->work, binding->member,
			"'%s' has another shape than the model's input '%s', which is %s",
			binding->member, input->name, wanted);
	}
	if (count_fits(binding->n_items, input, binding->shape))
		return 0;
	if (!binding->n_items)
		return cell_macro_refuse_member(
			binder->work, binding->member,
			"a list gives only one size, but the model's input '%s' is %s; use an array of arrays",
			input->name, wanted);
	return cell_macro_refuse_member(
		binder->work, binding->member,
		"the model's input '%s' is %s, but the struct has %zu values for it",
		input->name, wanted, binding->n_items);
}

static int input_bind_by_name(struct binder *binder, const struct onnx_value *input,
			      struct binding *binding)
{
	const char *name = bind_name(binder->work, input->name);

	if (!name)
		return -ENOMEM;
	for (size_t i = 0; i < binder->n_members; i++)
		if (!binder->members[i].is_bound &&
		    strcmp(binder->members[i].at->name, name) == 0)
			return input_bind(binder, input, &binder->members[i], 1, binding);
	return cell_macro_refuse(
		binder->work, binder->mine, NULL,
		"the struct lacks the member '%s', for the model's input of %s", name,
		onnx_describe(input, binder->arena));
}

int bind_inputs(struct cell_macro_work *work, const struct macro_attribute *mine,
		const struct onnx_signature *signature, struct binding **ret_bindings)
{
	struct binder binder = { .work = work,
				 .mine = mine,
				 .arena = cell_arena(cell_macro_call(work)) };
	struct binding *bindings =
		cell_arena_calloc(binder.arena, signature->n_inputs, sizeof *bindings);
	int r = 0;

	if (!bindings || members_read(&binder) < 0)
		return -ENOMEM;
	*ret_bindings = bindings;
	if (signature->n_inputs == 1 && binder.n_members)
		return input_bind(&binder, signature->inputs, binder.members,
				  binder.n_members, bindings);
	/* Report all inputs at once. */
	for (size_t i = 0; i < signature->n_inputs; i++)
		r = input_bind_by_name(&binder, &signature->inputs[i], &bindings[i]) ?: r;
	if (r < 0)
		return r;
	for (size_t i = 0; i < binder.n_members; i++) {
		const char *name = binder.members[i].at->name;

		if (!binder.members[i].is_bound)
			return cell_macro_refuse_member(work, name,
							"the model has no input '%s'", name);
	}
	return 0;
}
