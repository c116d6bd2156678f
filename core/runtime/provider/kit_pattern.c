/* Names with placeholders, "job-{id}", as the arguments of a printf. */
#include "kit.h"

#include <cell/cell.h>
#include <cell/internal/guess.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <string.h>

#define PATH_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

#define BYTES_MAX 100 /* of an array in a name */

struct compiler {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	const struct macro_value *value;
	size_t at; /* in the value's text */
	const char *hex;
	bool is_unguarded;
	struct cell_pattern pattern;
};

/* What a placeholder, or its beginning, stands for. */
struct operand {
	const char *code; /* "in->id" */
	uint32_t type;
	const struct macro_type *members; /* the struct that it leads to, or NULL */
	const char *selector;             /* "->" or "." */
	const char *guard;                /* C: whether it is there; NULL if it always is */
};

/* The search for one word of a placeholder. */
struct lookup {
	struct guess guess;
	unsigned n_found;
	bool is_secret;
	struct operand found;
};

#define refuse(c, ...)                                                                       \
	cell_macro_refuse_at((c)->work, (c)->mine, (c)->value, (c)->at, __VA_ARGS__)
#define print(c, ...) checked(cell_macro_printf((c)->work, __VA_ARGS__))

/* The work remembers that memory ran out. */
static const char *checked(const char *text)
{
	return text ? text : "";
}

static const struct macro_type *as_struct(const struct cell_macro_work *work, uint32_t index)
{
	const struct macro_type *type = cell_macro_plain_type(work, index);

	return type && type->kind == MACRO_TYPE_KIND_STRUCT ? type : NULL;
}

static struct operand parameter(const struct compiler *c, size_t i)
{
	const struct macro_parameter *it = &cell_macro_declaration(c->work)->parameters[i];
	const struct macro_type *pointee = cell_macro_pointee(c->work, i);

	return (struct operand){ cell_macro_parameter_name(c->work, i), it->type,
				 pointee ? pointee : as_struct(c->work, it->type),
				 pointee ? "->" : ".", NULL };
}

/* Member I of OUTER is absent behind a NULL pointer, or if its has_x says so. */
static const char *guard_of(struct compiler *c, const struct operand *outer, size_t i)
{
	const struct macro_member *members = outer->members->members;
	const struct macro_type *before =
		i ? cell_macro_plain_type(c->work, members[i - 1].type) : NULL;
	const char *guard = *outer->selector == '-' ? outer->code : outer->guard;

	if (c->is_unguarded)
		return NULL;
	if (!before || before->kind != MACRO_TYPE_KIND_BOOL ||
	    strcmp(members[i - 1].name, print(c, "has_%s", members[i].name)) != 0)
		return guard;
	return print(c, "%s%s%s%s%s", guard ? guard : "", guard ? " && " : "", outer->code,
		     outer->selector, members[i - 1].name);
}

/* A member that is a pointer leads nowhere: it may be NULL. */
static void find_member(struct compiler *c, const struct operand *outer,
			struct lookup *lookup)
{
	for (size_t i = 0; outer->members && i < outer->members->n_members; i++) {
		const struct macro_member *member = &outer->members->members[i];

		guess_try(&lookup->guess, member->name);
		if (!*member->name || strcmp(member->name, lookup->guess.word) != 0)
			continue;
		lookup->n_found++;
		lookup->is_secret = macro_is_secret(member);
		lookup->found =
			(struct operand){ print(c, "%s%s%s", outer->code, outer->selector,
						member->name),
					  member->type, as_struct(c->work, member->type), ".",
					  guard_of(c, outer, i) };
	}
}

/* A parameter, else a member of an input. */
static void find_first(struct compiler *c, struct lookup *lookup)
{
	const struct macro_declaration *function = cell_macro_declaration(c->work);

	for (size_t i = 1; i < function->n_parameters; i++) {
		struct operand operand = parameter(c, i);

		guess_try(&lookup->guess, function->parameters[i].name);
		if (strcmp(function->parameters[i].name, lookup->guess.word) == 0) {
			lookup->n_found = 1;
			lookup->is_secret = false;
			lookup->found = operand;
			return;
		}
		if (!cell_macro_is_output(c->work, i))
			find_member(c, &operand, lookup);
	}
}

static int refuse_lookup(struct compiler *c, const struct operand *outer,
			 const struct lookup *lookup)
{
	const char *word = lookup->guess.word, *best = lookup->guess.best;
	const char *hint = best ? print(c, " (did you mean '%s'?)", best) : "";

	if (lookup->n_found) {
		(void)refuse(c, "several inputs have a member '%s'", word);
		cell_macro_note(c->work, "name the parameter, too: {PARAMETER.%s}", word);
	} else if (!outer->code) {
		(void)refuse(c, "'%s' has no input '%s'%s",
			     cell_macro_declaration(c->work)->name, word, hint);
		cell_macro_note(
			c->work,
			"a placeholder names a parameter, or a member of the request");
	} else if (outer->members) {
		(void)refuse(c, "'%s' has no member '%s'%s", outer->code, word, hint);
	} else {
		(void)refuse(c, "'%s' is not a struct", outer->code);
		cell_macro_note(c->work,
				"a placeholder does not follow a member that is a pointer");
	}
	return CELL_INVALID_ARGUMENT;
}

/* The words up to the closing brace. */
static int resolve(struct compiler *c, struct operand *operand)
{
	do {
		const char *word = c->value->text + ++c->at;
		size_t len = strcspn(word, ".}");
		struct lookup lookup = { .guess.word = print(c, "%.*s", (int)len, word) };

		if (!len)
			return refuse(c, "a placeholder lacks a name");
		if (operand->code)
			find_member(c, operand, &lookup);
		else
			find_first(c, &lookup);
		if (lookup.n_found != 1)
			return refuse_lookup(c, operand, &lookup);
		if (lookup.is_secret)
			return refuse(c, "'%s' is secret, so it cannot be part of a name",
				      lookup.guess.word);
		*operand = lookup.found;
		c->at += len;
	} while (c->value->text[c->at] == '.');
	return 0;
}

static int add(struct compiler *c, const char *conversion, const char *argument)
{
	c->pattern.format = print(c, "%s%s", c->pattern.format, conversion);
	c->pattern.arguments = print(c, "%s, %s", c->pattern.arguments, argument);
	return 0;
}

static int add_text(struct compiler *c, const char *guard, const char *conversion,
		    const char *code)
{
	return add(c, conversion, guard ? print(c, "%s ? %s : \"\"", guard, code) : code);
}

/* printf writes nothing for a 0 with the precision 0. */
static int add_number(struct compiler *c, const char *guard, unsigned digits,
		      const char *conversion, const char *code)
{
	if (!guard)
		return add(c, print(c, "%%%s%s", digits > 1 ? "02" : "", conversion), code);
	return add(c, print(c, "%%.*%s", conversion),
		   print(c, "%s ? %u : 0, %s ? %s : 0", guard, digits, guard, code));
}

static int add_bytes(struct compiler *c, const char *guard, const char *code, unsigned n)
{
	if (c->hex)
		return add_text(c, guard, "%s",
				print(c, "%s((char[%u]){ 0 }, %s, %u)", c->hex, 2 * n + 1,
				      code, n));
	for (unsigned i = 0; i < n; i++)
		(void)add_number(c, guard, 2, "x", print(c, "%s[%u]", code, i));
	return 0;
}

static int add_operand(struct compiler *c, const struct operand *operand)
{
	const struct macro_type *type = cell_macro_plain_type(c->work, operand->type);
	const struct macro_type *item =
		type ? cell_macro_plain_type(c->work, type->element) : NULL;
	bool is_text = item && item->kind == MACRO_TYPE_KIND_CHAR;
	bool is_bytes = item && item->kind == MACRO_TYPE_KIND_UNSIGNED && item->size == 1;
	const char *code = operand->code, *guard = operand->guard;

	switch (type ? type->kind : MACRO_TYPE_KIND_UNKNOWN) {
	case MACRO_TYPE_KIND_BOOL:
	case MACRO_TYPE_KIND_UNSIGNED:
		return add_number(c, guard, 1, "llu",
				  print(c, "(unsigned long long)%s", code));
	case MACRO_TYPE_KIND_ENUM:
	case MACRO_TYPE_KIND_SIGNED:
		return add_number(c, guard, 1, "lld", print(c, "(long long)%s", code));
	case MACRO_TYPE_KIND_POINTER:
		if (is_text)
			return add_text(c, guard ? print(c, "%s && %s", guard, code) : code,
					"%s", code);
		break;
	case MACRO_TYPE_KIND_ARRAY:
		if (is_text && type->length)
			return add_text(c, guard, print(c, "%%.%" PRIu64 "s", type->length),
					code);
		if (is_bytes && type->length && type->length <= BYTES_MAX)
			return add_bytes(c, guard, code, (unsigned)type->length);
		break;
	default: break;
	}
	(void)refuse(c, "'%s' has type '%s', which cannot be part of a name", code,
		     type ? type->spelling : "?");
	cell_macro_note(c->work,
			"use an integer, an enum, a text, or a short array of uint8_t");
	return CELL_INVALID_ARGUMENT;
}

/* Whether the function, or the state of its service, has a guard. */
static bool is_guarded(const struct cell_macro_work *work)
{
	const struct macro_type *state = cell_macro_declaration(work)->n_parameters > 1
						 ? cell_macro_pointee(work, 1)
						 : NULL;

	for (size_t i = 0; state && i < state->n_attributes; i++)
		if (strcmp(state->attributes[i].ns, MACRO_GUARDS) == 0)
			return true;
	return cell_macro_has(work, MACRO_GUARDS, NULL);
}

/* Without a guard, an input of that name comes first: earlier releases knew no users. */
static bool is_user(struct compiler *c)
{
	struct lookup lookup = { .guess.word = "user" };

	if (!starts_with(c->value->text + c->at, "{user}") ||
	    !cell_macro_is_fallible(c->work))
		return false;
	find_first(c, &lookup);
	return !lookup.n_found || is_guarded(c->work);
}

static int add_user(struct compiler *c)
{
	const char *code = print(c, "auth_user(%s)", cell_macro_parameter_name(c->work, 0));

	c->at += strlen("{user}");
	c->pattern.has_placeholder = true;
	return cell_plan_header(c->work, "<cell/auth.h>") ?: add_text(c, code, "%s", code);
}

static int add_placeholder(struct compiler *c)
{
	const char *text = c->value->text;
	size_t begin = c->at, end = begin + 1 + strspn(text + begin + 1, PATH_CHARACTERS);
	struct operand operand = { 0 };
	int r;

	if (text[begin] != '{' || text[end] != '}') {
		(void)refuse(c, "this '%c' is not part of a placeholder", text[begin]);
		cell_macro_note(c->work,
				"write {id} or {job.id}; {{ and }} stand for braces");
		return CELL_INVALID_ARGUMENT;
	}
	r = resolve(c, &operand);
	c->at = begin + 1;
	r = r ? r : add_operand(c, &operand);
	c->at = end + 1;
	c->pattern.has_placeholder = true;
	return r;
}

int kit_pattern_compile(const struct kit_use *use, const struct macro_value *value,
			struct cell_pattern *ret_pattern)
{
	struct compiler c = { use->work,
			      use->mine,
			      value,
			      .hex = use->kit->hex,
			      .is_unguarded = use->kit->has_unguarded_patterns,
			      .pattern = { .format = "", .arguments = "" } };
	int r = 0;

	while (r == 0 && value->text[c.at]) {
		char byte = value->text[c.at];
		bool is_brace = byte == '{' || byte == '}';

		if (is_brace && value->text[c.at + 1] != byte) {
			r = is_user(&c) ? add_user(&c) : add_placeholder(&c);
		} else {
			c.pattern.format = print(&c, "%s%c%s", c.pattern.format, byte,
						 byte == '%' ? "%" : "");
			c.at += is_brace ? 2 : 1;
		}
	}
	if (r == 0)
		*ret_pattern = c.pattern;
	return r;
}
