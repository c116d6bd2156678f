/*
 * coord::leader_only, ::mutex, ::once and ::rate_limit. Each wraps a function in calls of
 * cell/coord.h. Planning and expanding read an attribute in the same way.
 */
#include "coord.h"
#include "key.h"
#include "pattern.h"

#include <cell/cell.h>
#include <cell/internal/units.h>
#include <string.h>

/* A span includes the wait for a lock, and db::atomic commits before the lock goes. */
#define PHASE_LEADER (MACRO_PHASE_TRACE + 2)
#define PHASE_ONCE   (MACRO_PHASE_TRACE + 4)
#define PHASE_MUTEX  (MACRO_PHASE_TRACE + 6)

#define LEASE_DEFAULT  "10s"
#define PERIOD_DEFAULT "1s"

struct wrapper {
	unsigned phase;
	const char *enter;     /* the function that it calls first */
	const char *arguments; /* of that, between the call and the name */
	struct pattern name;
	bool is_undecoded; /* it stands before a handler's request is decoded */
};

static bool is_handler(const struct cell_macro_work *work)
{
	return cell_macro_has(work, "cell", "handler");
}

/* --- reading an attribute -------------------------------------------------------------- */

/* In units of UNIT_MS. 0 if TEXT is no duration, no multiple of the unit, or too long. */
static uint32_t duration(const char *text, uint64_t unit_ms)
{
	uint64_t ns, unit_ns = unit_ms * 1000000;

	if (cell_duration_parse(text, &ns) < 0 || ns % unit_ns ||
	    ns > DURATION_MAX_S * 1000000000ull)
		return 0;
	return (uint32_t)(ns / unit_ns);
}

static int refuse_duration(struct cell_macro_work *work, const struct macro_attribute *mine,
			   const char *name, const char *rule)
{
	const struct macro_value *value = cell_macro_argument(work, mine, name);

	(void)cell_macro_refuse(work, mine, value, "%s must be %s, not \"%s\"", name, rule,
				value->text);
	cell_macro_note(work, "write it as %s = \"30s\", \"5m\" or \"1h\"", name);
	return CELL_INVALID_ARGUMENT;
}

static int read_limit(struct cell_macro_work *work, const struct macro_attribute *mine,
		      struct wrapper *wrapper)
{
	uint32_t period_ms = duration(cell_macro_text(work, mine, "per", PERIOD_DEFAULT), 1);
	int64_t count = cell_macro_integer(work, mine, "count", 0);
	int r;

	if (count < 1 || count > UINT32_MAX)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "count"),
					 "the count must be 1 to %u, not %" PRId64,
					 UINT32_MAX, count);
	if (period_ms < PERIOD_MIN_MS)
		return refuse_duration(work, mine, "per", "100ms to 24h");
	r = pattern_compile(work, mine, &wrapper->name);
	wrapper->phase =
		wrapper->name.has_placeholder ? MACRO_PHASE_ADMIT_IN : MACRO_PHASE_ADMIT;
	wrapper->is_undecoded = !wrapper->name.has_placeholder && is_handler(work);
	wrapper->enter = "cell_coord_admit";
	wrapper->arguments = cell_macro_printf(work, "%" PRId64 "u, %u", count, period_ms);
	return r;
}

/* The name of a handler's reply, or "NULL". NULL if the handler streams. */
static const char *reply_of(struct cell_macro_work *work)
{
	const char *reply = "NULL";

	for (size_t i = 1; is_handler(work) && i < cell_macro_declaration(work)->n_parameters;
	     i++) {
		const struct macro_type *type = pattern_struct(work, i);

		if (!type || !pattern_is_output(work, i) ||
		    cell_macro_find(type->attributes, type->n_attributes, "cell", "service"))
			continue;
		if (!cell_macro_find(type->attributes, type->n_attributes, "cell", "message"))
			return NULL;
		reply = cell_macro_parameter_name(work, i);
	}
	return reply;
}

static int read_once(struct cell_macro_work *work, const struct macro_attribute *mine,
		     uint32_t lease_s, struct wrapper *wrapper)
{
	const char *reply = reply_of(work);

	if (!reply) {
		(void)cell_macro_refuse(work, mine, NULL,
					"a stream cannot be replayed to later callers");
		cell_macro_note(work, "put coord::once on a function that '%s' calls",
				cell_macro_declaration(work)->name);
		return CELL_INVALID_ARGUMENT;
	}
	wrapper->phase = PHASE_ONCE;
	wrapper->enter = "cell_guard_once";
	wrapper->arguments = cell_macro_printf(work, "%u, %s, &cell_is_done", lease_s, reply);
	return pattern_compile(work, mine, &wrapper->name);
}

static int read_lock(struct cell_macro_work *work, const struct macro_attribute *mine,
		     struct wrapper *wrapper)
{
	uint32_t lease_s =
		duration(cell_macro_text(work, mine, "lease", LEASE_DEFAULT), 1000);

	if (!lease_s)
		return refuse_duration(work, mine, "lease", "whole seconds from 1s to 24h");
	if (strcmp(mine->name, "once") == 0)
		return read_once(work, mine, lease_s, wrapper);
	if (strcmp(mine->name, "leader_only") == 0) {
		wrapper->phase = PHASE_LEADER;
		wrapper->enter = "cell_guard_leader";
		wrapper->arguments = cell_macro_printf(work, "%u", lease_s);
		return 0;
	}
	wrapper->phase = PHASE_MUTEX;
	wrapper->enter = "cell_guard_mutex";
	wrapper->arguments =
		cell_macro_printf(work, "%u, %s", lease_s,
				  cell_macro_flag(work, mine, "wait", true) ? "false"
									    : "true");
	return pattern_compile(work, mine, &wrapper->name);
}

static int wrapper_read(struct cell_macro_work *work, const struct macro_attribute *mine,
			struct wrapper *wrapper)
{
	const char *name = cell_macro_declaration(work)->name;
	int r;

	if (!cell_macro_is_fallible(work)) {
		(void)cell_macro_refuse(
			work, mine, NULL,
			"'%s' must take a call first and return an error code", name);
		cell_macro_note(work, "int %s(struct cell_call *call, …)", name);
		return CELL_INVALID_ARGUMENT;
	}
	r = strcmp(mine->name, "rate_limit") == 0 ? read_limit(work, mine, wrapper)
						  : read_lock(work, mine, wrapper);
	return r == 0 && !wrapper->arguments ? -ENOMEM : r;
}

/* --- planning and expanding ------------------------------------------------------------ */

#define SYMBOL "cell_%u_coord_%s"

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct wrapper wrapper = { 0 };
	int r = wrapper_read(work, mine, &wrapper);

	r = r ? r : cell_plan_wrap(work, mine, wrapper.phase, NULL, NULL);
	r = r ? r
	      : cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, SYMBOL, wrapper.phase,
				 cell_macro_declaration(work)->name);
	return r ? r : cell_plan_use(work, mine, "coord", "app");
}

static void put_enter(struct cell_piece *piece, const struct wrapper *wrapper,
		      const char *call)
{
	bool is_once = wrapper->phase == PHASE_ONCE;

	if (is_once)
		cell_piece_put(piece, "\tbool cell_is_done = false;\n");
	cell_piece_put(piece, "\tint cell_err = %s(%s, %s", wrapper->enter, call,
		       wrapper->arguments);
	if (wrapper->name.format) {
		cell_piece_put(piece, ", ");
		cell_piece_literal(piece, wrapper->name.format);
		cell_piece_put(piece, "%s", wrapper->name.arguments);
	}
	cell_piece_put(piece, ");\n\n\tif (cell_err%s)\n\t\treturn cell_err;\n",
		       is_once ? " || cell_is_done" : "");
}

static void put_next(struct cell_piece *piece, const struct wrapper *wrapper,
		     const char *call)
{
	if (wrapper->is_undecoded) {
		cell_piece_put(piece, "$next$(%s, cell_self, cell_in, cell_out)", call);
	} else if (wrapper->phase < PHASE_LEADER) {
		cell_piece_next(piece);
	} else {
		cell_piece_put(piece, "cell_guard_leave(%s, ", call);
		cell_piece_next(piece);
		cell_piece_put(piece, ")");
	}
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *call = cell_macro_parameter_name(work, 0), *symbol;
	struct wrapper wrapper = { 0 };
	struct cell_piece *piece;
	int r = wrapper_read(work, mine, &wrapper);

	if (r < 0)
		return r;
	symbol = cell_macro_printf(work, SYMBOL, wrapper.phase,
				   cell_macro_declaration(work)->name);
	if (!symbol)
		return -ENOMEM;
	piece = cell_piece_wrap(work, mine, wrapper.phase, symbol);
	if (wrapper.is_undecoded)
		cell_piece_put(piece,
			       "static int %s(struct cell_call *%s, void *cell_self, "
			       "const void *cell_in, void *cell_out)",
			       symbol, call);
	else
		cell_piece_prototype(piece, symbol);
	cell_piece_put(piece, "\n{\n");
	put_enter(piece, &wrapper, call);
	cell_piece_put(piece, "\treturn ");
	put_next(piece, &wrapper, call);
	cell_piece_put(piece, ";\n}\n");
	return 0;
}

/* --- the table ------------------------------------------------------------------------- */

#define NAME_DOC                                                                             \
	"mesh-wide; {x} is a parameter or a member of the request; default: CELL.FUNCTION"
#define NAME_ARGUMENT .name = "name", .kind = MACRO_VALUE_KIND_STRING, .doc = NAME_DOC
#define LEASE_ARGUMENT                                                                       \
	.name = "lease", .kind = MACRO_VALUE_KIND_STRING,                                    \
	.fallback = "\"" LEASE_DEFAULT "\"",                                                 \
	.doc = "how long a holder that is stopped or cut off keeps the lock"
#define WRAPS                                                                                \
	.places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION),                                      \
	.may = CELL_MACRO_BIT(MACRO_ADDITION_WRAP) |                                         \
	       CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),                                  \
	.plan = plan, .expand = expand

static const struct cell_macro_argument leader_arguments[] = {
	{ LEASE_ARGUMENT },
	{ 0 },
};

static const struct cell_macro_argument mutex_arguments[] = {
	{ NAME_ARGUMENT, .is_positional = true },
	{ LEASE_ARGUMENT },
	{ .name = "wait",
	  .kind = MACRO_VALUE_KIND_BOOL,
	  .fallback = "true",
	  .doc = "false: fail with ALREADY_EXISTS if another holds it" },
	{ 0 },
};

static const struct cell_macro_argument once_arguments[] = {
	{ NAME_ARGUMENT, .is_positional = true },
	{ LEASE_ARGUMENT },
	{ 0 },
};

static const struct cell_macro_argument limit_arguments[] = {
	{ .name = "count",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "calls in each period, of all instances together" },
	{ .name = "per",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .fallback = "\"" PERIOD_DEFAULT "\"",
	  .doc = "the period: 100ms to 24h" },
	{ NAME_ARGUMENT },
	{ 0 },
};

static const struct cell_macro macros[] = {
	{ .name = "leader_only",
	  .doc = "Only one instance of the cell runs the function.\n"
		 "The others fail with FAILED_PRECONDITION until the leader is gone.",
	  .arguments = leader_arguments,
	  WRAPS },
	{ .name = "mutex",
	  .doc = "Runs one call at a time in the whole mesh, in the order of arrival.\n"
		 "Tables refuse the writes of a holder that has been replaced.",
	  .arguments = mutex_arguments,
	  WRAPS },
	{ .name = "once",
	  .doc = "The function succeeds once in the whole mesh.\n"
		 "Later calls return 0 without running it; a handler repeats its reply.",
	  .arguments = once_arguments,
	  WRAPS },
	{ .name = "rate_limit",
	  .doc = "Limits the calls of all instances together.\n"
		 "Calls beyond the limit fail with RESOURCE_EXHAUSTED.",
	  .arguments = limit_arguments,
	  WRAPS },
	{ 0 },
};

const struct cell_macro_provider coord_provider = {
	.namespaces = (const char *const[]){ "coord", NULL },
	.macros = macros,
};
