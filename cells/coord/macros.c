/* coord::leader_only, ::mutex, ::once and ::rate_limit: wrappers that call cell/coord.h. */
#include "coord.h"
#include "key.h"

#include <cell/cell.h>
#include <cell/internal/personal_marks.h>

struct named {
	struct cell_pattern name;
	bool wait;
};

/* Without a name it is CELL.FUNCTION. */
static int name_check(struct cell_macro_work *work, const struct macro_attribute *,
		      void *arguments, struct cell_wrapper *)
{
	struct cell_pattern *name = &((struct named *)arguments)->name;

	if (name->format)
		return 0;
	name->format = cell_macro_printf(work, "%%s.%s", cell_macro_declaration(work)->name);
	name->arguments = cell_macro_printf(work, ", cell_coord_program(%s)",
					    cell_macro_parameter_name(work, 0));
	return 0;
}

static int mutex_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       void *arguments, struct cell_wrapper *wrapper)
{
	wrapper->before = ((struct named *)arguments)->wait
				  ? "cell_guard_mutex($CALL$, $lease$, false, $name$)"
				  : "cell_guard_mutex($CALL$, $lease$, true, $name$)";
	return name_check(work, mine, arguments, wrapper);
}

/* The mark stores a handler's reply. */
static int once_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      void *arguments, struct cell_wrapper *wrapper)
{
	if (cell_macro_has(work, "cell", "handler") &&
	    macro_need_reply_subject(work, mine) < 0)
		return CELL_INVALID_ARGUMENT;
	return name_check(work, mine, arguments, wrapper);
}

#define NAME                                                                                 \
	"name", CELL_KIT_PATTERN, CELL_KIT_INTO(struct named, name),                         \
		.min = 1, .max = CELL_COORD_NAME_MAX,                                        \
		.doc = "mesh-wide; {x} is a parameter or a member of the request; "          \
		       "default: CELL.FUNCTION"
#define LEASE                                                                                \
	"lease", CELL_KIT_SECONDS,                                                           \
		.fallback = "10s", .min = 1, .max = DURATION_MAX_S,                          \
		.doc = "how long a holder that is stopped or cut off keeps the lock"
#define LEAVE "cell_guard_leave($CALL$, $RESULT$)"

static const struct cell_kit_argument leader_arguments[] = { { LEASE }, { 0 } };

static const struct cell_kit_argument mutex_arguments[] = {
	{ NAME, .is_positional = true },
	{ LEASE },
	{ "wait", CELL_KIT_FLAG, CELL_KIT_INTO(struct named, wait), .fallback = "true",
	  .doc = "false: fail with ALREADY_EXISTS if another holds it" },
	{ 0 },
};

static const struct cell_kit_argument once_arguments[] = {
	{ NAME, .is_positional = true },
	{ LEASE },
	{ 0 },
};

static const struct cell_kit_argument limit_arguments[] = {
	{ "count", CELL_KIT_INTEGER, .is_positional = true, .is_required = true, .min = 1,
	  .max = UINT32_MAX, .doc = "calls in each period, of all instances together" },
	{ "per", CELL_KIT_MILLISECONDS, .fallback = "1s", .min = PERIOD_MIN_MS,
	  .max = DURATION_MAX_S * INT64_C(1000), .doc = "the period: 100ms to 24h" },
	{ NAME },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "leader_only",
	  .doc = "Only one instance of the cell runs the function.\n"
		 "The others fail with FAILED_PRECONDITION until the leader is gone.",
	  .arguments = leader_arguments,
	  .wrapper = { CELL_ORDER_LEADER, .before = "cell_guard_leader($CALL$, $lease$)",
		       .after = LEAVE } },
	{ .name = "mutex",
	  .doc = "Runs one call at a time in the whole mesh, in the order of arrival.\n"
		 "Tables refuse the writes of a holder that has been replaced.",
	  .arguments = mutex_arguments,
	  .wrapper = { CELL_ORDER_LOCK, .after = LEAVE },
	  .check = mutex_check },
	{ .name = "once",
	  .doc = "The function succeeds once in the whole mesh.\n"
		 "Later calls return 0 without running it; a handler repeats its reply.",
	  .arguments = once_arguments,
	  .wrapper = { CELL_ORDER_ONCE,
		       .before = "cell_guard_once($CALL$, $lease$, $REPLY$, $DONE$, $name$)",
		       .after = LEAVE },
	  .check = once_check },
	{ .name = "rate_limit",
	  .doc = "Limits the calls of all instances together.\n"
		 "Calls beyond the limit fail with RESOURCE_EXHAUSTED.",
	  .arguments = limit_arguments,
	  .wrapper = { CELL_ORDER_ADMIT,
		       .before = "cell_coord_admit($CALL$, $count$u, $per$, $name$)" },
	  .check = name_check },
	{ 0 },
};

/* No `link`: libcell has the functions, and users' locks hold the macros' signatures. */
const struct cell_kit coord_kit = {
	.ns = "coord",
	.macros = macros,
	.calls = "coord",
	.hex = "cell_coord_hex",
	.has_unguarded_patterns = true,
};
