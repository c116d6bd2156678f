/*
 * jobs::task, ::every, ::cron, ::workflow and ::step. client/jobs.h has what their code
 * calls.
 */
#include "jobs.h"
#include "cron.h"

#include <cell/internal/encode.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/zone.h>

/* A replayed step passes no other wrapper. A workflow stands inside those that observe it. */
#define ORDER_STEP     (CELL_ORDER_AUDIT - 1000)
#define ORDER_WORKFLOW (CELL_ORDER_LOCK + 1000)
#define ORDER_COMMIT   (CELL_ORDER_TRANSACTION + 1000)

struct arguments {
	struct jobs_job mark;
	struct cell_pattern unique;
	bool overlap, seal, same_request;
	const char *undo;
	/* Set by the checks: */
	const char *function, *call, *linkage;
	struct message {
		const char *parameter, *tag; /* NULL: the function has no such message */
		const char *type;            /* C: its description, or NULL */
		const struct macro_type *declared;
	} in, out;
};

#define print(...) (cell_macro_printf(work, __VA_ARGS__) ?: "")

/* ---- the function ---- */

static bool is_atomic(const struct cell_macro_work *work)
{
	return table_engine_attribute(work, "atomic");
}

/* NULL if TYPE is NULL, or no message. */
static const struct macro_attribute *message_attribute(const struct macro_type *type)
{
	if (!type)
		return NULL;
	return cell_macro_find(type->attributes, type->n_attributes, "cell", "message");
}

/* Returns how many parameters after the call are neither its request nor its reply. */
static size_t messages_find(struct cell_macro_work *work, struct arguments *to)
{
	size_t n_others = 0;

	to->in.type = to->out.type = "NULL";
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);
		const struct macro_attribute *mark = message_attribute(type);
		struct message *message = cell_macro_is_output(work, i) ? &to->out : &to->in;

		if (!mark || message->tag || to->out.tag) {
			n_others++;
			continue;
		}
		message->parameter = cell_macro_parameter_name(work, i);
		message->declared = type;
		message->tag = type->tag;
		message->type = print("&cell_%s_type",
				      cell_macro_text(work, mark, "prefix", type->tag));
	}
	return n_others;
}

static int function_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			  struct arguments *to)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	int r = cell_macro_need_call(work, mine);

	if (r < 0)
		return r;
	for (const struct macro_attribute *it = request->attributes; it != mine; it++)
		if (strcmp(it->ns, mine->ns) == 0)
			return cell_macro_refuse(
				work, mine, NULL,
				"'%s' has jobs::%s already; write a second function",
				request->declaration->name, it->name);
	to->function = request->declaration->name;
	to->call = cell_macro_parameter_name(work, 0);
	to->linkage =
		request->declaration->is_static ? "__attribute__((unused)) static " : "";
	if (!to->mark.name)
		to->mark.name = to->function;
	if (!declared_is_name(to->mark.name))
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "name"),
					 "a name has 1 to %d letters, digits, '_' and '-'",
					 RUN_NAME_MAX);
	to->mark.has_retries = true;
	return 0;
}

/* IN is NULL where the input is not stored. */
static int storage_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct arguments *from, const struct macro_type *in)
{
	const int r = macro_need_subject(work, mine, in)
			      ?: macro_need_subject(work, mine, from->out.declared);

	if (r < 0 || !from->seal)
		return r;
	return macro_seal_plan(work, mine, from->in.declared, from->out.declared);
}

static int seal_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct arguments *from)
{
	if (!from->seal)
		return 0;
	return macro_seal_expand(work, mine, from->in.declared, from->out.declared);
}

static int mark_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const void *arguments)
{
	const struct arguments *from = arguments;
	const struct cell_mark mark = { .number = MARK_JOB,
					.type = &jobs_job_type,
					.value = &from->mark };

	return cell_macro_mark(work, mine, &mark);
}

/* ---- schedules ---- */

static int schedule_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			  void *arguments, struct cell_wrapper *)
{
	struct arguments *to = arguments;
	struct cell_error err;
	struct cron cron;
	size_t offset;
	int r = function_check(work, mine, to);

	if (r < 0)
		return r;
	(void)messages_find(work, to);
	to->mark.parallel = to->overlap ? PARALLEL_MAX : 1;
	if (to->in.tag)
		return cell_macro_refuse_member(work, to->in.parameter,
						"a schedule has no request; remove '%s'",
						to->in.parameter);
	if (to->mark.cron && cron_parse(&cron, to->mark.cron, &offset, &err) < 0)
		return cell_macro_refuse_at(work, mine,
					    cell_macro_argument(work, mine, "times"), offset,
					    "%s", err.text);
	if (to->mark.zone && zone_check(to->mark.zone, &err) < 0)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "zone"),
					 "%s", err.text);
	return macro_need_reply_subject(work, mine);
}

/* ---- tasks and workflows ---- */

static const char later_text[] =
	"$linkage$int $function$_later(struct cell_call *$call$, $request$const char *cell_delay)\n"
	"{\n\treturn $add$($call$, \"$name$\", false, $in$, cell_delay, NULL,\n\t\t";

static const char start_text[] =
	"$linkage$int $function$_start(struct cell_call *$call$, $request$const char **cell_id)\n"
	"{\n\treturn $add$($call$, \"$name$\", true, $in$, NULL, cell_id,\n\t\t";

static const char workflow_text[] =
	"$linkage$int $function$_wait(struct cell_call *call, const char *id$reply$)\n"
	"{\n\treturn cell_jobs_wait(call, \"$name$\", id, $out$);\n}\n\n"
	"$linkage$int $function$_cancel(struct cell_call *call, const char *id)\n"
	"{\n\treturn cell_jobs_cancel(call, \"$name$\", id);\n}\n\n"
	"$linkage$int $function$_signal(struct cell_call *call, const char *id, const char *name,\n"
	"\tconst char *text)\n"
	"{\n\treturn $signal$, \"$name$\", id, name, text);\n}\n\n";

static const char task_prototype[] =
	"$linkage$int $function$_later(struct cell_call *$call$, $request$const char *cell_delay);\n";

static const char workflow_prototypes[] =
	"$linkage$int $function$_start(struct cell_call *$call$, $request$const char **cell_id);\n"
	"$linkage$int $function$_wait(struct cell_call *call, const char *id$reply$);\n"
	"$linkage$int $function$_cancel(struct cell_call *call, const char *id);\n"
	"$linkage$int $function$_signal(struct cell_call *call, const char *id, const char *name,\n"
	"\tconst char *text);\n";

static const char attach_text[] =
	"static const struct cell_linked_hook cell_jobs_hook_$function$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"\", \"$function$\", cell_jobs_attach\n};\n"
	"CELL_LINK(cell_jobs_link_$function$, cell_jobs_hook_$function$);\n";

/* On a prototype, the attribute only declares the generated functions. */
static bool is_prototype(const struct cell_macro_work *work)
{
	return cell_macro_declaration(work)->place == MACRO_PLACE_PROTOTYPE;
}

static int prototype_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			   struct cell_wrapper *wrapper)
{
	wrapper->order = 0;
	if (!mine->n_values)
		return 0;
	(void)cell_macro_refuse(work, mine, mine->values, "a prototype takes no arguments");
	cell_macro_note(work,
			"write [[jobs::%s]] here, and give them at the definition of '%s'",
			mine->name, cell_macro_declaration(work)->name);
	return CELL_INVALID_ARGUMENT;
}

static int queue_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       void *arguments, struct cell_wrapper *wrapper)
{
	struct arguments *to = arguments;
	int r = function_check(work, mine, to);

	if (r < 0)
		return r;
	(void)messages_find(work, to);
	to->mark.own_tables = true;
	to->mark.unique = cell_macro_text(work, mine, "unique", NULL);
	to->mark.workflow = wrapper->order;
	if (is_prototype(work))
		return prototype_check(work, mine, wrapper);
	if (to->same_request && !to->mark.unique)
		return cell_macro_refuse(work, mine, NULL,
					 "same_request needs a key; add unique = \"{id}\"");
	if (!to->mark.workflow)
		return 0;
	wrapper->before =
		print("cell_jobs_workflow_begin($CALL$, \"%s\", $retries$)", to->mark.name);
	if (is_atomic(work))
		return cell_macro_refuse(
			work, mine, NULL,
			"a workflow is no transaction; put atomic on its steps");
	return 0;
}

static int uses_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	int r = cell_plan_use(work, mine, JOBS_CELL, "app");

	if (r < 0)
		return r;
	return cell_plan_use(work, mine, "celldb", "app")
		       ?: cell_plan_use(work, mine, "celldb", "macro");
}

static int functions_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const struct arguments *from, enum macro_piece_kind kind)
{
	static const char *const of_task[] = { "later", NULL };
	static const char *const of_workflow[] = { "start", "wait", "cancel", "signal",
						   NULL };
	const char *const *verbs = from->mark.workflow ? of_workflow : of_task;

	for (size_t i = 0; verbs[i]; i++) {
		int r = cell_plan_symbol(work, mine, kind, "%s_%s", from->function, verbs[i]);

		if (r < 0)
			return r;
	}
	return 0;
}

static int queue_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const void *arguments)
{
	const struct arguments *from = arguments;

	if (is_prototype(work))
		return functions_plan(work, mine, arguments, MACRO_PIECE_KIND_DECL);
	return uses_plan(work, mine) ?: storage_plan(work, mine, from, from->in.declared)
		       ?: functions_plan(work, mine, arguments, MACRO_PIECE_KIND_INLINE);
}

/* The start of the call that sends a signal. */
static const char *signal_call(struct cell_macro_work *work, const struct message *in)
{
	if (in->declared && macro_subject(work, in->declared, &(struct macro_subject){ 0 }))
		return print("cell_jobs_signal_typed(call, %s", in->type);
	return "cell_jobs_signal(call";
}

/* The functions stand before the job, so that it can start its successor. */
static int queue_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	const struct arguments *from = arguments;
	const struct message *in = &from->in, *out = &from->out;
	const char *request =
		in->tag ? print("const struct %s *%s, ", in->tag, in->parameter) : "";
	const char *reply = out->tag ? print(", struct %s *out", out->tag) : "";
	/* clang-format off */
	const char *const words[] = {
		"linkage",  from->linkage,
		"function", from->function,
		"call",     from->call,
		"name",     from->mark.name,
		"add",      from->same_request ? "cell_jobs_add_same" : "cell_jobs_add",
		"request",  request,
		"in",       print("%s, %s", in->type, in->parameter ?: "NULL"),
		"signal",   signal_call(work, in),
		"reply",    reply,
		"out",      print("%s, %s", out->type, out->tag ? "out" : "NULL"),
		NULL,
	};
	/* clang-format on */
	struct cell_piece *piece;

	if (is_prototype(work)) {
		piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL);
		cell_piece_template(piece,
				    from->mark.workflow ? workflow_prototypes
							: task_prototype,
				    words);
		return 0;
	}
	piece = cell_piece(work, mine, MACRO_ANCHOR_BEFORE, MACRO_PIECE_KIND_INLINE);
	cell_piece_template(piece, from->mark.workflow ? start_text : later_text, words);
	cell_kit_put(piece, "$unique$);\n}\n\n");
	if (from->mark.workflow)
		cell_piece_template(piece, workflow_text, words);
	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE),
			    attach_text, words);
	return seal_put(work, mine, from) ?: mark_put(work, mine, arguments);
}

/* ---- steps ---- */

static const char *shape_of(struct cell_macro_work *work, const struct arguments *from)
{
	return print("%s -> %s", from->in.tag ?: "nothing", from->out.tag ?: "nothing");
}

static int step_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      void *arguments, struct cell_wrapper *wrapper)
{
	struct arguments *to = arguments;
	int r = function_check(work, mine, to);

	if (r < 0)
		return r;
	if (cell_macro_has(work, "cell", "handler"))
		return cell_macro_refuse(
			work, mine, NULL,
			"a handler cannot be a step; let the handler call it");
	if (messages_find(work, to)) {
		(void)cell_macro_refuse(
			work, mine, NULL,
			"a step can take only messages, because they are stored");
		cell_macro_note(work,
				"int %s(struct cell_call *, [const request *,] [result *])",
				to->function);
		return CELL_INVALID_ARGUMENT;
	}
	wrapper->before = print(
		"cell_jobs_step_begin($CALL$, $DONE$, \"%s\", \"%s\",\n\t\t%s, %s, %s, %s, %s)",
		to->mark.name, shape_of(work, to), to->in.type, to->in.parameter ?: "NULL",
		to->out.type, to->out.parameter ?: "NULL",
		to->undo ? print("cell_jobs_undo_%s", to->function) : "NULL");
	return 0;
}

static int step_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const void *arguments)
{
	const int r = storage_plan(work, mine, arguments, NULL);

	if (r < 0 || !is_atomic(work))
		return r;
	return cell_plan_order(work, mine, ORDER_COMMIT);
}

/* The compiler checks the undo's parameters, and points at the argument if they are wrong. */
static void undo_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const struct arguments *from)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_BEFORE, MACRO_PIECE_KIND_INLINE);

	cell_piece_from_value(piece, mine, cell_macro_argument(work, mine, "undo"));
	cell_piece_put(
		piece,
		"static int cell_jobs_undo_%s(struct cell_call *cell_call, const void *cell_in,\n"
		"\tconst void *cell_out)\n"
		"{\n\t(void)cell_in;\n\t(void)cell_out;\n\treturn %s(cell_call%s%s);\n}\n\n",
		from->function, from->undo,
		from->in.tag ? print(", (const struct %s *)cell_in", from->in.tag) : "",
		from->out.tag ? print(", (const struct %s *)cell_out", from->out.tag) : "");
}

static void commit_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const struct arguments *from)
{
	const char *symbol = print("cell_jobs_commit_%s", from->function);
	struct cell_piece *piece =
		cell_piece_wrap(work, mine, CELL_ORDER_PHASE(ORDER_COMMIT), symbol);

	cell_piece_prototype(piece, symbol);
	cell_piece_put(piece, "\n{\n\treturn cell_jobs_step_commit(%s, ", from->call);
	cell_piece_next(piece);
	cell_piece_put(piece, ");\n}\n");
}

/* A step is no method, so its mark goes to the service. */
static int shape_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const struct jobs_step_shape *step)
{
	const struct cell_bytes value =
		message_encode(cell_arena(cell_macro_call(work)), &jobs_passable_type,
			       &(struct jobs_passable){ .n_steps = 1, .steps = step });
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE);
	uint8_t head[20];
	const uint8_t *end =
		cell_encode_varint(cell_encode_varint(head, MARK_STEPS << 3 | 2), value.len);

	cell_piece_put(piece, "CELL_LINK_MARK(\"%s\", \"\", \"\", \"",
		       cell_macro_service(work) ?: "");
	for (const uint8_t *at = head; at < end; at++)
		cell_piece_put(piece, "\\%03o", *at);
	for (size_t i = 0; i < value.len; i++)
		cell_piece_put(piece,
			       value.at[i] >= 'a' && value.at[i] <= 'z' ? "%c" : "\\%03o",
			       value.at[i]);
	cell_piece_put(piece, "\", 0);\n");
	return value.at ? 0 : -ENOMEM;
}

static int step_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *arguments)
{
	const struct arguments *from = arguments;
	const struct jobs_step_shape step = { .name = from->mark.name,
					      .shape = shape_of(work, from) };

	if (from->undo)
		undo_put(work, mine, from);
	if (is_atomic(work))
		commit_put(work, mine, from);
	return seal_put(work, mine, from) ?: shape_put(work, mine, &step)
		       ?: cell_macro_keep(work, print("step %s", step.name), step.shape);
}

/* ---- the tables ---- */

#define INTO(member) CELL_KIT_INTO(struct arguments, member)
#define SPAN(argument, member, usual, longest, what)                                         \
	{                                                                                    \
		argument, CELL_KIT_MILLISECONDS, INTO(mark.member),                          \
			.fallback = usual, .min = 1, .max = longest, .doc = what             \
	}
#define NAME                                                                                   \
	{                                                                                      \
		"name", CELL_KIT_TEXT, INTO(mark.name),                                        \
			.doc = "what is stored; give the old one when you rename the function" \
	}
#define SEAL                                                                                 \
	{ "seal", CELL_KIT_FLAG, INTO(seal),                                                 \
	  .doc = "also store its db::encrypted members sealed" }
#define COMMON(usual_retries)                                                                \
	{ "retries",          CELL_KIT_INTEGER,                                              \
	  INTO(mark.retries), .fallback = usual_retries,                                     \
	  .max = RETRIES_MAX, .doc = "attempts after the first one" },                       \
		SPAN("backoff", backoff_ms, "1s", 3600000,                                   \
		     "the first pause after a failure; it doubles, up to an hour"),          \
		SPAN("timeout", timeout_ms, "1h", SPAN_MAX_MS, "of one attempt"),            \
		SPAN("keep", keep_ms, "7d", SPAN_MAX_MS, "how long a finished run stays"),   \
		NAME
#define QUEUE(usual_parallel)                                                                \
	{                                                                                    \
		"unique",          CELL_KIT_PATTERN,                                         \
		INTO(unique),      .min = 1,                                                 \
		.max = RUN_ID_MAX, .doc = "the run's id; {x} is a member of the request"     \
	},                                                                                   \
		{ "same_request", CELL_KIT_FLAG, INTO(same_request),                         \
		  .doc = "refuse another request under the same unique key" },               \
		{ "parallel",                                                                \
		  CELL_KIT_INTEGER,                                                          \
		  INTO(mark.parallel),                                                       \
		  .fallback = usual_parallel,                                                \
		  .min = 1,                                                                  \
		  .max = PARALLEL_MAX,                                                       \
		  .doc = "the most runs at a time" },                                        \
		COMMON("10")
#define SCHEDULE                                                                             \
	{ "missed",                                                                          \
	  CELL_KIT_TEXT,                                                                     \
	  INTO(mark.missed),                                                                 \
	  .fallback = "one",                                                                 \
	  .choices = missed_choices,                                                         \
	  .doc = "how many of the missed times get a run" },                                 \
		{ "overlap", CELL_KIT_FLAG, INTO(overlap), .fallback = "false",              \
		  .doc = "true: a run may start before the last one has ended" },            \
		COMMON("0")

#define FUNCTION_OR_PROTOTYPE                                                                \
	(CELL_MACRO_BIT(MACRO_PLACE_FUNCTION) | CELL_MACRO_BIT(MACRO_PLACE_PROTOTYPE))

static const char *const missed_choices[] = { "one", "all", "none", NULL };

static const struct cell_kit_argument task_arguments[] = { QUEUE("16"), SEAL, { 0 } };
static const struct cell_kit_argument workflow_arguments[] = { QUEUE("64"), SEAL, { 0 } };

static const struct cell_kit_argument every_arguments[] = {
	{ "period", CELL_KIT_MILLISECONDS, INTO(mark.every_ms), .is_positional = true,
	  .is_required = true, .min = EVERY_MIN_MS, .max = SPAN_MAX_MS,
	  .doc = "counted from 1970 UTC, so \"1h\" is due at each full hour" },
	SCHEDULE,
	{ 0 },
};

static const struct cell_kit_argument cron_arguments[] = {
	{ "times", CELL_KIT_TEXT, INTO(mark.cron), .is_positional = true, .is_required = true,
	  .max = 128, .doc = "minute, hour, day of the month, month and day of the week" },
	{ "zone", CELL_KIT_TEXT, INTO(mark.zone), .min = 1, .max = 64,
	  .doc = "such as \"Europe/Oslo\"; default: UTC" },
	SCHEDULE,
	{ 0 },
};

static const struct cell_kit_argument step_arguments[] = {
	{ "undo", CELL_KIT_NAME, INTO(undo),
	  .doc = "a function that takes the step's input and result, if the workflow fails" },
	NAME,
	SEAL,
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "task",
	  .doc = "NAME_later() has the function called later, and again until it succeeds.\n"
		 "Inside a transaction, the order commits with it.",
	  .arguments = task_arguments,
	  .places = FUNCTION_OR_PROTOTYPE,
	  .check = queue_check,
	  .plan = queue_plan,
	  .expand = queue_expand },
	{ .name = "every",
	  .doc = "The function is called once in each period, on one node of the mesh.",
	  .arguments = every_arguments,
	  .check = schedule_check,
	  .expand = mark_put },
	{ .name = "cron",
	  .doc = "The function is called at the times of a cron line, on one node of the mesh.",
	  .arguments = cron_arguments,
	  .check = schedule_check,
	  .expand = mark_put },
	{ .name = "workflow",
	  .doc = "The function outlasts crashes and long waits, because its steps are stored.\n"
		 "It gets NAME_start(), NAME_wait(), NAME_signal() and NAME_cancel().",
	  .arguments = workflow_arguments,
	  .places = FUNCTION_OR_PROTOTYPE,
	  .wrapper = { ORDER_WORKFLOW,
		       .after = "cell_jobs_workflow_end($CALL$, $REPLY$, $RESULT$)" },
	  .check = queue_check,
	  .plan = queue_plan,
	  .expand = queue_expand },
	{ .name = "step",
	  .doc = "A workflow stores the function's result, and does not run it again.\n"
		 "With db::atomic, its writes commit together with that result.",
	  .arguments = step_arguments,
	  .wrapper = { ORDER_STEP, .after = "cell_jobs_step_end($CALL$, $RESULT$)" },
	  .check = step_check,
	  .plan = step_plan,
	  .expand = step_expand },
	{ 0 },
};

const struct cell_kit jobs_kit = {
	.ns = JOBS_CELL, .macros = macros, .header = "<cell/jobs.h>", .link = "-lcell-jobs"
};
