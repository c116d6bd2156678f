/* The types of parameters. */
#include "model.h"

#include <cell/internal/gen.h>
#include <cell/internal/text.h>

#define DIGITS         "0123456789"
#define LETTERS        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define IDENTIFIER_MAX 200
/* A handler's stack has the values, and the frames of the codec. */
#define VALUES_MAX 1024
#define DEPTH_MAX  16

#define wrong(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static int members_read(const json_t *members, unsigned depth, struct model_type *tuple,
			struct cell_error *err);

bool model_is_identifier(const char *text)
{
	return text && !strchr(DIGITS, *text) && !text[strspn(text, LETTERS DIGITS "_$")] &&
	       strlen(text) <= IDENTIFIER_MAX;
}

const char *model_snake(const char *identifier)
{
	char *snake = gen_name_snake(identifier);

	for (char *at = snake; (at = strchr(at, '$'));)
		*at = '_';
	return snake;
}

/* Take PREFIX and a number from *TEXT. 0 if they are not there. */
static uint32_t number_take(const char **text, const char *prefix)
{
	const char *digits = text_after(*text, prefix) ?: "";
	const size_t n = strspn(digits, DIGITS);

	if (!n || n > 9 || *digits == '0')
		return 0;
	*text = digits + n;
	return (uint32_t)strtoul(digits, NULL, 10);
}

/* bytesN, intN, uintN, fixedNxM or ufixedNxM. The last two are scaled integers. */
static bool sized_read(const char *text, struct cell_abi_type *row)
{
	uint32_t bits;

	if (starts_with(text, "bytes")) {
		row->kind = CELL_ABI_BLOCK;
		row->length = number_take(&text, "bytes");
		return !*text && row->length <= 32;
	}
	row->kind = *text == 'u' ? CELL_ABI_UINT : CELL_ABI_INT;
	text = text_after(text, "u") ?: text;
	bits = number_take(&text, "int");
	if (!bits) {
		uint32_t decimals;

		bits = number_take(&text, "fixed");
		decimals = number_take(&text, "x");
		if (!decimals || decimals > 80)
			return false;
	}
	row->length = bits / 8;
	return !*text && bits && bits % 8 == 0 && bits <= 256;
}

static int elementary_read(const char *text, struct model_type *type, struct cell_error *err)
{
	static const struct {
		const char *name, *canonical;
		enum cell_abi_kind kind;
		uint32_t length;
	} plain[] = {
		{ "address", "address", CELL_ABI_ADDRESS, 20 },
		{ "bool", "bool", CELL_ABI_BOOL, 1 },
		{ "bytes", "bytes", CELL_ABI_BYTES, 0 },
		{ "string", "string", CELL_ABI_STRING, 0 },
		{ "function", "function", CELL_ABI_BLOCK, 24 },
		{ "uint", "uint256", CELL_ABI_UINT, 32 },
		{ "int", "int256", CELL_ABI_INT, 32 },
		{ "ufixed", "ufixed128x18", CELL_ABI_UINT, 16 },
		{ "fixed", "fixed128x18", CELL_ABI_INT, 16 },
	};

	*type = (struct model_type){ .row = { .n_rows = 1, .n_words = 1 },
				     .canonical = text,
				     .label = text,
				     .n_values = 1 };
	for (size_t i = 0; i < sizeof plain / sizeof *plain; i++) {
		if (strcmp(plain[i].name, text) != 0)
			continue;
		type->canonical = type->label = plain[i].canonical;
		type->row.kind = plain[i].kind;
		type->row.length = plain[i].length;
		type->row.n_words = plain[i].length > 0;
		return 0;
	}
	if (!sized_read(text, &type->row))
		return wrong(err, "'%.40s' is not a type of the ABI", text);
	return 0;
}

/* Make TYPE an array or a list of itself. BRACKETS is "[3]" or "[]". */
static int brackets_read(const char *brackets, struct model_type *type,
			 struct cell_error *err)
{
	struct model_type *item = gen_take(sizeof *item);

	*item = *type;
	*type = (struct model_type){
		.row = { .kind = CELL_ABI_LIST, .n_rows = 1 + item->row.n_rows },
		.canonical = gen_printf("%s%s", item->canonical, brackets),
		.label = gen_printf("%s_list", item->label),
		.n_values = 1,
		.n_parts = 1,
		.parts = item,
	};
	if (strcmp(brackets, "[]") == 0)
		return 0;
	type->row.kind = CELL_ABI_ARRAY;
	type->row.length = number_take(&brackets, "[");
	if (strcmp(brackets, "]") != 0)
		return wrong(err, "an array ends with [], or with a length such as [3]");
	type->n_values = type->row.length * item->n_values;
	if (type->n_values > VALUES_MAX)
		return wrong(err, "the array has more than %d values", VALUES_MAX);
	type->row.n_words = type->row.length * item->row.n_words;
	type->label = gen_printf("%s_array%u", item->label, type->row.length);
	return 0;
}

/* The name of PARAMETER in C, without the underscores at its start; or FALLBACK. */
static const char *name_of(const json_t *parameter, const char *fallback)
{
	const char *name = model_text(parameter, "name", "");

	name += strspn(name, "_$");
	return model_is_identifier(name) ? model_snake(name) : fallback;
}

/* "order" of "struct Market.Order[]". Older compilers do not say it. */
static const char *tuple_label(const json_t *parameter)
{
	const char *name =
		text_after(model_text(parameter, "internalType", ""), "struct ") ?: "";

	if (strchr(name, '.'))
		name = strrchr(name, '.') + 1;
	name = gen_printf("%.*s", (int)strcspn(name, "["), name);
	return model_is_identifier(name) ? model_snake(name) : name_of(parameter, "tuple");
}

/* TEXT is the type of PARAMETER, or that of its items. */
static int type_read(const json_t *parameter, const char *text, unsigned depth,
		     struct model_type *type, struct cell_error *err)
{
	const json_t *components = json_object_get(parameter, "components");
	const char *brackets = strrchr(text, '[');

	if (depth > DEPTH_MAX)
		return wrong(err, "types nest more than %d deep", DEPTH_MAX);
	if (brackets) {
		const char *item = gen_printf("%.*s", (int)(brackets - text), text);

		return type_read(parameter, item, depth + 1, type, err)
			       ?: brackets_read(brackets, type, err);
	}
	if (strcmp(text, "tuple") != 0)
		return elementary_read(text, type, err);
	if (!json_array_size(components))
		return wrong(err, "the tuple has no \"components\"");
	type->label = tuple_label(parameter);
	return members_read(components, depth + 1, type, err);
}

static bool has_namesake(const struct model_type *tuple, size_t i)
{
	for (size_t k = 0; k < tuple->n_parts; k++)
		if (k != i && strcmp(tuple->parts[k].row.name, tuple->parts[i].row.name) == 0)
			return true;
	return false;
}

/* No member keeps a name that several want. Else `fee` in C could be Solidity's `_fee`. */
static void namesakes_number(struct model_type *tuple)
{
	bool *clashes = gen_take(tuple->n_parts * sizeof *clashes);

	for (size_t i = 0; i < tuple->n_parts; i++)
		clashes[i] = has_namesake(tuple, i);
	for (size_t i = 0; i < tuple->n_parts; i++) {
		struct cell_abi_type *row = &tuple->parts[i].row;

		for (; clashes[i]; clashes[i] = has_namesake(tuple, i))
			row->name = gen_printf("%s_%zu", row->name, i);
	}
}

static int member_add(const json_t *member, unsigned depth, struct model_type *tuple,
		      struct cell_error *err)
{
	const size_t i = tuple->n_parts;
	const char *name = gen_name_member(name_of(member, gen_printf("value%zu", i)));
	const char *text = model_text(member, "type", "");
	struct model_type *part = &tuple->parts[i];
	int r;

	if (!*text || text[strspn(text, LETTERS DIGITS "[]_. ")])
		return wrong(err, "%s: expected a \"type\", such as \"uint256\"", name);
	r = type_read(member, text, depth, part, err);
	if (r < 0)
		return cell_wrap(err, r, "%s", name);
	part->row.name = name;
	tuple->n_parts++;
	tuple->row.length++;
	tuple->row.n_rows += part->row.n_rows;
	tuple->row.n_words += part->row.n_words;
	tuple->n_values += part->n_values;
	if (tuple->n_values > VALUES_MAX)
		return wrong(err, "the members have more than %d values", VALUES_MAX);
	return 0;
}

static int members_read(const json_t *members, unsigned depth, struct model_type *tuple,
			struct cell_error *err)
{
	struct gen_text canonical = { 0 };
	bool is_dynamic = false;

	tuple->row = (struct cell_abi_type){ .kind = CELL_ABI_TUPLE, .n_rows = 1 };
	tuple->parts = gen_take(json_array_size(members) * sizeof *tuple->parts);
	gen_add(&canonical, "(");
	for (size_t i = 0; i < json_array_size(members); i++) {
		const int r = member_add(json_array_get(members, i), depth, tuple, err);

		if (r < 0)
			return r;
		is_dynamic |= !tuple->parts[i].row.n_words;
		gen_put(&canonical, "%s%s", i ? "," : "", tuple->parts[i].canonical);
	}
	namesakes_number(tuple);
	gen_add(&canonical, ")");
	tuple->canonical = canonical.bytes;
	if (is_dynamic)
		tuple->row.n_words = 0;
	return 0;
}

int model_parameters_read(const json_t *parameters, struct model_type *tuple,
			  struct cell_error *err)
{
	if (parameters && !json_is_array(parameters))
		return wrong(err, "\"inputs\" and \"outputs\" must be arrays");
	return members_read(parameters, 0, tuple, err);
}
