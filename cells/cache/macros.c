/* The kit, with cache::memoize and ::invalidate. Their code calls client/function.h. */
#include "client/function.h"
#include "macro_borrow.h"
#include "macro_cdn.h"
#include "macro_preload.h"
#include "macro_table.h"
#include "state.h"
#include "until.h"

#include <cell/cell.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/engine.h>

#define YEAR_MS        (INT64_C(1000) * 86400 * 366)
#define PARAMETERS_MAX 32

struct parameter {
	const char *name, *spelling;
	enum cell_cache_kind kind;
	const char *noun;  /* of a message */
	const char *sized; /* C: the type that `size` is of; or NULL */
	bool is_pointer;
};

struct memoize {
	struct cell_pattern until;
	/* Without the call. The last one is the result. */
	struct parameter parameters[PARAMETERS_MAX];
	size_t n;
};

/* --- the signature --------------------------------------------------------------------- */

static bool is_number(const struct macro_type *type)
{
	/* A long double has bytes that mean nothing. */
	return type && type->size <= 8 &&
	       (type->kind == MACRO_TYPE_KIND_BOOL || type->kind == MACRO_TYPE_KIND_SIGNED ||
		type->kind == MACRO_TYPE_KIND_UNSIGNED ||
		type->kind == MACRO_TYPE_KIND_FLOAT || type->kind == MACRO_TYPE_KIND_ENUM);
}

static const struct macro_attribute *attribute_of(const struct macro_type *type,
						  const char *ns, const char *name)
{
	return type ? cell_macro_find(type->attributes, type->n_attributes, ns, name) : NULL;
}

/* The text of the argument NAME of another provider's ATTRIBUTE. */
static const char *text_of(const struct macro_attribute *attribute, const char *name,
			   const char *fallback)
{
	for (size_t i = 0; i < attribute->n_values; i++)
		if (strcmp(attribute->values[i].name, name) == 0)
			return attribute->values[i].text;
	return fallback;
}

static int refuse_parameter(struct cell_macro_work *work, const struct parameter *parameter,
			    const struct macro_type *pointee, bool is_result)
{
	if (type_is_stream(pointee)) {
		(void)cell_macro_refuse_member(work, parameter->name,
					       "a stream cannot be cached");
		cell_macro_note(work, "put cache::memoize on a function that '%s' calls",
				cell_macro_declaration(work)->name);
	} else if (pointee && !attribute_of(pointee, "cell", "message")) {
		(void)cell_macro_refuse_member(work, parameter->name,
					       "'struct %s' is not a message", pointee->tag);
		cell_macro_note(work, "write: struct [[cell::message]] %s {", pointee->tag);
	} else {
		(void)cell_macro_refuse_member(work, parameter->name, "'%s' cannot be %s",
					       parameter->spelling,
					       is_result ? "the result" : "part of a key");
		cell_macro_note(work,
				"inputs are numbers, texts and const messages; the last "
				"parameter points to a message or a number");
	}
	return CELL_INVALID_ARGUMENT;
}

static int parameter_read(struct cell_macro_work *work, size_t i, struct parameter *ret)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const uint32_t index = function->parameters[i].type;
	const struct macro_type *type = cell_macro_plain_type(work, index);
	const bool is_pointer = type->kind == MACRO_TYPE_KIND_POINTER;
	const struct macro_type *target =
		is_pointer ? cell_macro_plain_type(work, type->element) : NULL;
	const struct macro_type *pointee = cell_macro_pointee(work, i);
	const struct macro_attribute *message = attribute_of(pointee, "cell", "message");
	const bool is_result = i + 1 == function->n_parameters;
	const bool is_right = is_result == cell_macro_is_output(work, i);

	*ret = (struct parameter){ .name = cell_macro_parameter_name(work, i),
				   .spelling = cell_macro_type(work, index)->spelling,
				   .is_pointer = is_pointer };
	if (pointee &&
	    table_engine_find(work, pointee->attributes, pointee->n_attributes, "persist"))
		return cell_macro_refuse_member(work, ret->name,
						"a state that persists is in a transaction, "
						"and there the cache is skipped");
	if (attribute_of(pointee, "cell", "service") && !is_result) {
		ret->kind = CELL_CACHE_STATE;
	} else if (message && is_right) {
		ret->kind = CELL_CACHE_MESSAGE;
		ret->noun = text_of(message, "prefix", pointee->tag);
		ret->sized = pointee->spelling;
	} else if (is_right && is_number(is_result ? target : type)) {
		ret->kind = CELL_CACHE_NUMBER;
		ret->sized =
			cell_macro_type(work, is_result ? type->element : index)->spelling;
	} else if (is_right && !is_result && target && target->kind == MACRO_TYPE_KIND_CHAR) {
		ret->kind = CELL_CACHE_TEXT;
	} else {
		return refuse_parameter(work, ret, pointee, is_result);
	}
	return 0;
}

static int neighbours_check(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_attribute *atomic = table_engine_attribute(work, "atomic");
	const char *const writers[][2] = { { atomic ? atomic->ns : "db", "atomic" },
					   { "cache", "invalidate" },
					   { "coord", "once" } };

	for (size_t i = 0; i < sizeof writers / sizeof *writers; i++)
		if (cell_macro_has(work, writers[i][0], writers[i][1])) {
			(void)cell_macro_refuse(
				work, mine, NULL,
				"a hit would skip %s::%s on the same function", writers[i][0],
				writers[i][1]);
			cell_macro_note(work,
					"put cache::memoize on a function that only reads");
			return CELL_INVALID_ARGUMENT;
		}
	return 0;
}

static int memoize_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			 void *arguments, struct cell_wrapper *)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	struct memoize *memoize = arguments;
	int r = cell_macro_need_call(work, mine) ?: neighbours_check(work, mine);

	if (r < 0)
		return r;
	memoize->n = function->n_parameters - 1;
	if (memoize->n > PARAMETERS_MAX)
		return cell_macro_refuse(work, mine, NULL, "'%s' has more than %d parameters",
					 function->name, PARAMETERS_MAX);
	if (!memoize->n || (!cell_macro_is_output(work, memoize->n) &&
			    !type_is_stream(cell_macro_pointee(work, memoize->n)))) {
		(void)cell_macro_refuse(work, mine, NULL, "'%s' has no result to keep",
					function->name);
		cell_macro_note(work,
				"its last parameter must point to a message or a number");
		return CELL_INVALID_ARGUMENT;
	}
	for (size_t i = 0; i < memoize->n; i++) {
		r = parameter_read(work, i + 1, &memoize->parameters[i]);
		if (r < 0)
			return r;
	}
	return macro_need_subject(work, mine, cell_macro_pointee(work, memoize->n))
		       ?: until_check(work, mine, &memoize->until);
}

/* --- the code -------------------------------------------------------------------------- */

static const char *wrapper_name(struct cell_macro_work *work)
{
	return cell_macro_printf(work, "cell_cache_wrap_%s",
				 cell_macro_declaration(work)->name);
}

static int memoize_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	const struct memoize *memoize = arguments;
	int r = cell_plan_order(work, mine, CELL_ORDER_CACHE);

	if (r < 0)
		return r;
	r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_preload",
			     cell_macro_declaration(work)->name);
	if (r < 0)
		return r;
	return until_plan(work, mine, &memoize->until);
}

/* Its type has no name: a file may have several. The layout is struct cell_cache_function. */
static void put_function(struct cell_piece *piece, const struct memoize *memoize)
{
	cell_kit_put(
		piece,
		"static int cell_cache_run_$NOUN$(struct cell_call *, const void *const *);\n"
		"static const struct {\n"
		"\tconst char *name;\n"
		"\tint (*run)(struct cell_call *, const void *const *);\n"
		"\tsize_t n_inputs;\n"
		"\tuint64_t ttl_ms, stale_ms;\n"
		"\t_Bool is_shared;\n"
		"\tstruct { unsigned kind; size_t size; const struct cell_message_type *type; }\n");
	cell_piece_put(piece, "\t\tparameters[%zu];\n", memoize->n);
	cell_kit_put(piece, "} cell_cache_function_$NOUN$ = {\n"
			    "\t\"$NOUN$\", cell_cache_run_$NOUN$, ");
	cell_piece_put(piece, "%zu, ", memoize->n - 1);
	cell_kit_put(piece, "$ttl$u, $stale$u, $shared$, {\n");
	for (const struct parameter *it = memoize->parameters;
	     it < memoize->parameters + memoize->n; it++) {
		cell_piece_put(piece, "\t\t{ %d, sizeof(%s), ", (int)it->kind,
			       it->sized ?: "char");
		if (it->noun)
			cell_piece_put(piece, "&cell_%s_type },\n", it->noun);
		else
			cell_piece_put(piece, "NULL },\n");
	}
	cell_piece_put(piece, "\t}\n};\n");
}

static void put_list(struct cell_piece *piece, const struct memoize *memoize,
		     const char *result)
{
	cell_piece_put(piece, "\tconst void *const cell_arguments[] = { ");
	for (size_t i = 0; i + 1 < memoize->n; i++)
		cell_piece_put(piece, "%s%s, ", memoize->parameters[i].is_pointer ? "" : "&",
			       memoize->parameters[i].name);
	cell_piece_put(piece, "%s };\n\n", result);
}

static void put_miss(struct cell_piece *piece, bool is_early)
{
	cell_kit_put(piece, "\treturn cell_cache_miss($CALL$, &cell_cache_function_$NOUN$, "
			    "cell_arguments,\n");
	cell_kit_put(piece,
		     is_early ? "\t\ttrue, $until$);\n}\n" : "\t\tfalse, $until$);\n}\n");
}

static void put_wrapper(struct cell_piece *piece, const struct memoize *memoize,
			const char *symbol)
{
	cell_piece_prototype(piece, symbol);
	cell_piece_put(piece, "\n{\n");
	put_list(piece, memoize, memoize->parameters[memoize->n - 1].name);
	cell_kit_put(piece, "\tif (cell_cache_hit($CALL$, &cell_cache_function_$NOUN$, "
			    "cell_arguments))\n\t\treturn 0;\n");
	put_miss(piece, false);
	cell_kit_put(piece, "static int cell_cache_run_$NOUN$(struct cell_call *cell_call, "
			    "const void *const *cell_arguments)\n{\n");
	cell_piece_put(piece, "\treturn $next$(cell_call");
	for (size_t i = 0; i < memoize->n; i++)
		if (memoize->parameters[i].is_pointer)
			cell_piece_put(piece, ",\n\t\t(void *)(uintptr_t)cell_arguments[%zu]",
				       i);
		else
			cell_piece_put(piece, ",\n\t\t*(%s *)(uintptr_t)cell_arguments[%zu]",
				       memoize->parameters[i].spelling, i);
	cell_piece_put(piece, ");\n}\n");
}

static void put_preload(struct cell_piece *piece, const struct memoize *memoize)
{
	cell_kit_put(piece, "__attribute__((unused)) static inline int $NOUN$_preload("
			    "struct cell_call *$CALL$");
	for (size_t i = 0; i + 1 < memoize->n; i++)
		cell_piece_put(piece, ", %s %s", memoize->parameters[i].spelling,
			       memoize->parameters[i].name);
	cell_piece_put(piece, ")\n{\n\t%s cell_result = { 0 };\n",
		       memoize->parameters[memoize->n - 1].sized);
	put_list(piece, memoize, "&cell_result");
	put_miss(piece, true);
}

static int memoize_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const void *arguments)
{
	const struct memoize *memoize = arguments;
	const char *symbol = wrapper_name(work);
	int r;

	if (!symbol)
		return -ENOMEM;
	r = until_resolve(work, mine, &memoize->until);
	if (r < 0)
		return r;
	put_function(cell_piece(work, mine, MACRO_ANCHOR_BEFORE, MACRO_PIECE_KIND_INLINE),
		     memoize);
	put_wrapper(cell_piece_wrap(work, mine, CELL_ORDER_PHASE(CELL_ORDER_CACHE), symbol),
		    memoize, symbol);
	put_preload(cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE),
		    memoize);
	return 0;
}

/* --- the tables ------------------------------------------------------------------------ */

struct invalidate {
	struct cell_pattern tag;
};

static int invalidate_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			    void *arguments, struct cell_wrapper *)
{
	return until_check_tag(work, mine, &((struct invalidate *)arguments)->tag);
}

static const struct cell_kit_argument memoize_arguments[] = {
	{ "ttl", CELL_KIT_MILLISECONDS, .is_positional = true, .fallback = "1m", .min = 1,
	  .max = YEAR_MS, .doc = "how long a result is fresh" },
	{ "stale", CELL_KIT_MILLISECONDS, .fallback = "0s", .max = YEAR_MS,
	  .doc = "how much longer it is served, while a new one is computed" },
	{ "until", CELL_KIT_PATTERN, CELL_KIT_INTO(struct memoize, until), .min = 1,
	  .max = 1024,
	  .doc = "rows, tables and tags whose change drops it: \"product:{id}, prices\"" },
	{ "shared", CELL_KIT_FLAG, .fallback = "false",
	  .doc = "true: all users get the same result" },
	{ 0 },
};

static const struct cell_kit_argument invalidate_arguments[] = {
	{ "tag", CELL_KIT_PATTERN, CELL_KIT_INTO(struct invalidate, tag),
	  .is_positional = true, .is_required = true, .min = 1, .max = 1024,
	  .doc = "as in `until`; {x} is a parameter or a member of the request" },
	{ 0 },
};

static const struct cell_kit_argument table_arguments[] = {
	{ "ttl", CELL_KIT_MILLISECONDS, .is_positional = true, .fallback = "1m", .min = 1,
	  .max = YEAR_MS, .doc = "how long a row is kept, unless it changes" },
	{ 0 },
};

static const struct cell_kit_argument preload_arguments[] = {
	{ "when", CELL_KIT_TEXT, CELL_KIT_INTO(struct preload_arguments, topic),
	  .is_positional = true, .is_required = true, .min = 1, .max = 128,
	  .doc = "the topic; its messages have the inputs or the key, by name" },
	{ 0 },
};

static const struct cell_kit_argument cdn_arguments[] = {
	{ "ttl", CELL_KIT_SECONDS, .is_positional = true, .fallback = "1m", .min = 1,
	  .max = YEAR_MS / 1000, .doc = "how long a CDN keeps a reply, unless it is purged" },
	{ "until", CELL_KIT_PATTERN, CELL_KIT_INTO(struct cdn_arguments, until),
	  .is_required = true, .min = 1, .max = 1024,
	  .doc = "rows, tables and tags whose change purges it: \"product:{code}\"" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "memoize",
	  .doc = "Keeps the function's results, by its arguments and its user.\n"
		 "Many callers of a missing result cause one computation.",
	  .arguments = memoize_arguments,
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_WRAP),
	  .check = memoize_check,
	  .plan = memoize_plan,
	  .expand = memoize_expand },
	{ .name = "invalidate",
	  .doc = "Drops the results that depend on a tag, when the function has run.\n"
		 "In a transaction, that happens at its end.",
	  .arguments = invalidate_arguments,
	  .is_repeatable = true,
	  .wrapper = { CELL_ORDER_CACHE + 10,
		       .after = "cell_cache_invalidate($CALL$, $RESULT$, $tag$)" },
	  .check = invalidate_check },
	{ .name = "table",
	  .doc = "Answers the table's get from the process, until the row changes.\n"
		 "A transaction reads from the database.",
	  .arguments = table_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .check = table_check,
	  .plan = table_plan,
	  .expand = table_expand },
	{ .name = "borrow",
	  .doc = "Adds X_borrow(), which lends a cached row without a copy.\n"
		 "It stands beside cache::table.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .check = borrow_check,
	  .plan = borrow_plan,
	  .expand = borrow_expand },
	{ .name = "preload",
	  .doc = "Fills an entry in each process, when a topic has a message.\n"
		 "It stands beside cache::memoize or cache::table.",
	  .arguments = preload_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION) | CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .is_repeatable = true,
	  .check = preload_check,
	  .plan = preload_plan,
	  .expand = preload_expand },
	{ .name = "cdn",
	  .doc = "Lets a CDN keep the replies of a public route, and purges them.\n"
		 "`cell cache cdn` names the CDN.",
	  .arguments = cdn_arguments,
	  .wrapper = { CELL_ORDER_CACHE - 10,
		       .before = "cell_cache_cdn_begin(&$CALL$, $STATE$, $until$)",
		       .after = "cell_cache_cdn_end($CALL$, $STATE$, $RESULT$, $ttl$)",
		       .state = "void *" },
	  .check = cdn_check,
	  .plan = cdn_plan,
	  .expand = cdn_expand },
	{ 0 },
};

const struct cell_kit cache_kit = {
	.ns = "cache",
	.macros = macros,
	.prototypes =
		"_Bool cell_cache_hit(struct cell_call *, const void *, const void *const *);\n"
		"int cell_cache_miss(struct cell_call *, const void *, const void *const *, _Bool,\n"
		"\tconst char *, ...);\n"
		"int cell_cache_invalidate(struct cell_call *, int, const char *, ...);\n",
	.link = "-lcell-cache",
	.calls = "cache",
	.provider = { .provision = preload_provision },
};
