/*
 * events::aggregate, ::apply, ::projection and ::retired. Their code calls client/events.h.
 */
#include "macros.h"

#include "events.cell.h"
#include "stream_marks.cell.h"

#include <cell/cell.h>
#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/own_macro.h>
#include <engines.list.h>

#define NAME_MAX_BYTES 48
/* A projection has no dead letters: its next delivery would meet the same event. */
#define PROJECTION_RETRIES    1000000
#define PROJECTION_BACKOFF_MS 100

#define print(...) (cell_macro_printf(work, __VA_ARGS__) ?: "")

struct arguments {
	const char *name, *id, *database, *aggregate, *table;
	int64_t snapshot, revision, parallel;
	/* Set by the checks: */
	const struct macro_type *state, *event;
	const struct macro_attribute *of; /* the attribute of the aggregate */
	bool takes_call;
};

static const struct macro_attribute *attribute_of(const struct macro_type *type,
						  const char *ns, const char *name)
{
	return type ? cell_macro_find(type->attributes, type->n_attributes, ns, name) : NULL;
}

/* The stem of the names in a message's generated code. */
static const char *noun_of(struct cell_macro_work *work, const struct macro_type *type)
{
	const struct macro_attribute *message = attribute_of(type, "cell", "message");

	return message ? cell_macro_text(work, message, "prefix", type->tag) : type->tag;
}

/* Names go into C strings, topics and groups. */
static int name_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const char *name)
{
	const size_t len =
		strspn(name,
		       "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");

	if (len && !name[len] && len <= NAME_MAX_BYTES)
		return 0;
	return cell_macro_refuse(work, mine, NULL,
				 "'%s' is not 1 to %d letters, digits and '_'", name,
				 NAME_MAX_BYTES);
}

static const char *topic_of(struct cell_macro_work *work, const char *aggregate)
{
	return print("%s.%s", own_macro_store(work), aggregate);
}

static int declare(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const char *aggregate, const char *type)
{
	const struct events_declared it = { own_macro_store(work), aggregate, type };
	const struct cell_bytes body =
		message_encode(cell_arena(cell_macro_call(work)), &events_declared_type, &it);

	return body.at ? cell_macro_declare(work, mine,
					    print("aggregate %s%s%s", aggregate,
						  *type ? " " : "", type),
					    body.at, body.len)
		       : -ENOMEM;
}

/* The words that say how an id is passed and stored. */
#define ID_WORDS(is_text)                                                                    \
	"id_type", (is_text) ? "const char *" : "uint64_t ", "id",                           \
		(is_text) ? "id"                                                             \
			  : "cell_events_id(&(struct cell_events_id){ \"\" }, id)->text"

/* ---- events::aggregate ---- */

static const char aggregate_text[] =
	"static const struct cell_aggregate cell_aggregate_$tag$ = {\n"
	"\t{ CELL_LINKED_AGGREGATE, sizeof(struct cell_aggregate) },\n"
	"\t\"$name$\", \"$topic$\", &cell_$noun$_type, $snapshot$, $revision$\n};\n"
	"CELL_LINK(cell_aggregate_$tag$_link, cell_aggregate_$tag$);\n"
	"static const struct cell_linked_hook cell_aggregate_$tag$_start = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"\", \"events\", cell_events_start\n};\n"
	"CELL_LINK(cell_aggregate_$tag$_start_link, cell_aggregate_$tag$_start);\n";

static const char loads_text[] =
	"static const struct cell_aggregate cell_aggregate_$tag$;\n\n"
	"__attribute__((unused)) static inline int $tag$_load_at(struct cell_call *call, $id_type$id,\n"
	"\tuint64_t version, struct $tag$ *ret_state)\n"
	"{\n\treturn cell_events_load(call, &cell_aggregate_$tag$,\n\t\t$id$, version, ret_state);\n}\n\n"
	"__attribute__((unused)) static inline int $tag$_load(struct cell_call *call, $id_type$id,\n"
	"\tstruct $tag$ *ret_state)\n"
	"{\n\treturn $tag$_load_at(call, id, UINT64_MAX, ret_state);\n}\n\n"
	"__attribute__((unused)) static inline int $tag$_version(struct cell_call *call, $id_type$id,\n"
	"\tuint64_t *ret_version)\n"
	"{\n\treturn cell_events_version(call, &cell_aggregate_$tag$,\n\t\t$id$, ret_version);\n}\n";

static int aggregate_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			   void *arguments, struct cell_wrapper *)
{
	struct arguments *it = arguments;

	it->state = cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	it->name = it->name ?: it->state->tag;
	if (it->snapshot && macro_need_subject(work, mine, it->state) < 0)
		return CELL_INVALID_ARGUMENT;
	return name_check(work, mine, it->name);
}

static int aggregate_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const void *arguments)
{
	static const char *const verbs[] = { "load", "load_at", "version" };
	const struct arguments *it = arguments;
	const char *database = own_macro_engine(it->database);
	int r = cell_plan_use(work, mine, database, "app")
			?: cell_plan_use(work, mine, database, "macro")
			?: cell_plan_use(work, mine, STREAM_CELL, "app")
			?: cell_plan_use(work, mine, "events", "macro");

	for (size_t i = 0; r == 0 && i < sizeof verbs / sizeof *verbs; i++)
		r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_%s",
				     it->state->tag, verbs[i]);
	return r;
}

static int aggregate_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			    const void *arguments)
{
	const struct arguments *it = arguments;
	const char *const words[] = { "tag",
				      it->state->tag,
				      "noun",
				      noun_of(work, it->state),
				      "name",
				      it->name,
				      "topic",
				      topic_of(work, it->name),
				      "snapshot",
				      print("%" PRId64, it->snapshot),
				      "revision",
				      print("%" PRId64, it->revision),
				      ID_WORDS(strcmp(it->id, "text") == 0),
				      NULL };
	struct cell_piece *end =
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE);

	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_AFTER,
				       MACRO_PIECE_KIND_INLINE),
			    loads_text, words);
	cell_piece_template(end, aggregate_text, words);
	return own_macro_hint(work, end, print("aggregate_%s", it->state->tag), it->database,
			      CELL_OWN_ANYWHERE)
		       ?: declare(work, mine, it->name, "");
}

static int retired_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			 void *arguments, struct cell_wrapper *)
{
	return name_check(work, mine, ((const struct arguments *)arguments)->name);
}

static int retired_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const void *arguments)
{
	cell_piece_template(
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE),
		"static const struct cell_aggregate cell_retired_$name$ = {\n"
		"\t{ CELL_LINKED_AGGREGATE, sizeof(struct cell_aggregate) }, \"$name$\", 0, 0, 0, 0\n};\n"
		"CELL_LINK(cell_retired_$name$_link, cell_retired_$name$);\n",
		(const char *const[]){ "name", ((const struct arguments *)arguments)->name,
				       NULL });
	return 0;
}

/* ---- events::apply ---- */

static const char apply_text[] =
	"static int cell_apply_$function$_run(struct cell_call *call, void *state, const void *event)\n"
	"{\n$run$}\n\n"
	"static const struct cell_apply cell_apply_$function$ = {\n"
	"\t{ CELL_LINKED_APPLY, sizeof(struct cell_apply) }, &cell_aggregate_$tag$,\n"
	"\t\"$name$\", &cell_$noun$_type, cell_apply_$function$_run\n};\n"
	"CELL_LINK(cell_apply_$function$_link, cell_apply_$function$);\n\n"
	"$linkage$int $tag$_emit_$event$(struct cell_call *call, $id_type$id,\n"
	"\tconst struct $event$ *event)\n"
	"{\n\treturn cell_events_emit(call, &cell_apply_$function$,\n\t\t$id$, event);\n}\n\n"
	"$linkage$int $tag$_decode_$event$(struct cell_call *call, const struct events_event *event,\n"
	"\tstruct $event$ *ret_event)\n"
	"{\n\treturn cell_events_decode(call, &cell_apply_$function$, event, ret_event);\n}\n";

static bool has_personal(const struct cell_macro_work *work, const struct macro_type *type,
			 const char *name)
{
	type = macro_fields(cell_macro_request(work), type);
	for (size_t i = 0; i < type->n_members; i++)
		if (strcmp(type->members[i].name, name) == 0)
			return macro_pii(work, &type->members[i]);
	return false;
}

/* An apply most likely copies a member to its namesake, and snapshots store the state. */
static int personal_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const struct arguments *it)
{
	for (size_t i = 0; i < it->state->n_members; i++) {
		const struct macro_member *member = &it->state->members[i];

		if (!macro_pii(work, member) && has_personal(work, it->event, member->name))
			return cell_macro_refuse(
				work, mine, NULL,
				"%s.%s is personal, so %s.%s needs security::pii too",
				it->event->tag, member->name, it->state->tag, member->name);
	}
	return macro_need_subject(work, mine, it->event);
}

static int apply_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       void *arguments, struct cell_wrapper *)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	struct arguments *it = arguments;
	const size_t first = it->takes_call = cell_macro_is_fallible(work);

	if (function->n_parameters == first + 2 && cell_macro_is_output(work, first) &&
	    !cell_macro_is_output(work, first + 1) &&
	    (first ||
	     cell_macro_plain_type(work, function->type)->kind == MACRO_TYPE_KIND_VOID)) {
		it->state = cell_macro_pointee(work, first);
		it->event = cell_macro_pointee(work, first + 1);
	}
	it->of = attribute_of(it->state, "events", "aggregate");
	if (!it->of || !it->event) {
		(void)cell_macro_refuse(work, mine, NULL,
					"an apply takes an aggregate and an event");
		cell_macro_note(work, "void %s(struct AGGREGATE *, const struct EVENT *)",
				function->name);
		return CELL_INVALID_ARGUMENT;
	}
	if (!attribute_of(it->event, "cell", "message")) {
		(void)cell_macro_refuse(work, mine, NULL,
					"an event is stored, so it must be a message");
		cell_macro_note(work, "write: struct [[cell::message]] %s {", it->event->tag);
		return CELL_INVALID_ARGUMENT;
	}
	it->name = it->name ?: it->event->tag;
	return name_check(work, mine, it->name) ?: personal_check(work, mine, it);
}

static int apply_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const void *arguments)
{
	const struct arguments *it = arguments;

	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_emit_%s",
				it->state->tag, it->event->tag)
		       ?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE,
					   "%s_decode_%s", it->state->tag, it->event->tag);
}

static int apply_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const struct arguments *it = arguments;
	const char *const words[] = {
		"function",
		function->name,
		"tag",
		it->state->tag,
		"event",
		it->event->tag,
		"noun",
		noun_of(work, it->event),
		"name",
		it->name,
		"linkage",
		function->is_static ? "__attribute__((unused)) static " : "",
		"run",
		print(it->takes_call ? "\treturn %s(call, state, event);\n"
				     : "\t(void)call;\n\t%s(state, event);\n\treturn 0;\n",
		      function->name),
		ID_WORDS(strcmp(cell_macro_text(work, it->of, "id", ""), "text") == 0),
		NULL
	};

	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_AFTER,
				       MACRO_PIECE_KIND_INLINE),
			    apply_text, words);
	return declare(work, mine, cell_macro_text(work, it->of, "name", it->state->tag),
		       it->name);
}

/* ---- events::projection ---- */

/* The wrapper calls the function for each event that the projection lacks. */
static const char projection_text[] =
	"static const struct cell_projection cell_projection_$function$ = {\n"
	"\t{ CELL_LINKED_PROJECTION, sizeof(struct cell_projection) },\n"
	"\t\"$name$\", \"$aggregate$\", &cell_$table$_table, $next$\n};\n"
	"CELL_LINK(cell_projection_$function$_link, cell_projection_$function$);\n\n"
	"static int cell_project_$function$(struct cell_call *call, const struct events_event *in)\n"
	"{\n\treturn cell_events_project(call, &cell_projection_$function$, in);\n}\n";

static int projection_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			    void *arguments, struct cell_wrapper *)
{
	const struct macro_declaration *function = cell_macro_declaration(work);
	const struct macro_type *request =
		function->n_parameters == 2 ? cell_macro_pointee(work, 1) : NULL;
	struct arguments *it = arguments;

	if (!request || strcmp(request->tag, "events_event") != 0 ||
	    cell_macro_is_output(work, 1)) {
		(void)cell_macro_refuse(work, mine, NULL,
					"a projection takes the call and an event");
		cell_macro_note(work,
				"int %s(struct cell_call *, const struct events_event *)",
				function->name);
		return CELL_INVALID_ARGUMENT;
	}
	if (table_engine_attribute(work, NULL))
		return cell_macro_refuse(work, mine, NULL,
					 "a projection is a transaction already; remove the "
					 "database's attribute");
	it->name = it->name ?: function->name;
	return name_check(work, mine, it->name) ?: name_check(work, mine, it->aggregate);
}

static int projection_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			   const void *)
{
	return cell_plan_order(work, mine, CELL_ORDER_TRANSACTION)
		       ?: cell_plan_use(work, mine, STREAM_CELL, "app");
}

static int projection_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			     const void *arguments)
{
	const char *function = cell_macro_declaration(work)->name;
	const struct arguments *it = arguments;
	const struct stream_subscription mark = { .topic = topic_of(work, it->aggregate),
						  .group = it->name,
						  .parallel = (uint32_t)it->parallel,
						  .has_retries = true,
						  .retries = PROJECTION_RETRIES,
						  .backoff_ms = PROJECTION_BACKOFF_MS };
	struct cell_piece *piece = cell_piece_wrap(work, mine, MACRO_PHASE_TRANSACT,
						   print("cell_project_%s", function));

	cell_piece_from_value(piece, mine, cell_macro_argument(work, mine, "table"));
	cell_piece_template(piece, projection_text,
			    (const char *const[]){ "function", function, "name", it->name,
						   "aggregate", it->aggregate, "table",
						   it->table, NULL });
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){ MARK_STREAM_FIRST,
						    &stream_subscription_type, &mark, NULL });
}

/* ---- the tables ---- */

#define INTO(member) CELL_KIT_INTO(struct arguments, member)
#define NAME(what)                                                                           \
	{                                                                                    \
		"name", CELL_KIT_TEXT, INTO(name),                                           \
			.doc = "what is stored; keep it when you rename the " what           \
	}

static const struct cell_kit_argument aggregate_arguments[] = {
	{ "snapshot", CELL_KIT_INTEGER, INTO(snapshot), .fallback = "100", .max = INT32_MAX,
	  .doc = "the state is cached after so many events; 0 = never" },
	{ "revision", CELL_KIT_INTEGER, INTO(revision), .fallback = "0", .max = INT32_MAX,
	  .doc = "snapshots outlast a build until you raise it; 0 = they never do" },
	{ "id", CELL_KIT_TEXT, INTO(id), .fallback = "number",
	  .choices = (const char *const[]){ "number", "text", NULL },
	  .doc = "the kind of its ids" },
	{ "database", CELL_KIT_TEXT, INTO(database),
	  .choices = (const char *const[]){ "raft", OTHER_ENGINES_AND_NULL },
	  .doc = "where its events are; default: in celldb, with the program's tables" },
	NAME("struct"),
	{ 0 },
};

static const struct cell_kit_argument apply_arguments[] = { NAME("event"), { 0 } };

static const struct cell_kit_argument projection_arguments[] = {
	{ "aggregate", CELL_KIT_TEXT, INTO(aggregate), .is_positional = true,
	  .is_required = true, .doc = "its stored name" },
	{ "table", CELL_KIT_NAME, INTO(table), .is_required = true,
	  .doc = "the one table that the function writes" },
	{ "parallel", CELL_KIT_INTEGER, INTO(parallel), .fallback = "8", .min = 1, .max = 256,
	  .doc = "aggregates whose events are applied at once" },
	NAME("function"),
	{ 0 },
};

static const struct cell_kit_argument retired_arguments[] = {
	{ "name", CELL_KIT_TEXT, INTO(name), .is_positional = true, .is_required = true,
	  .doc = "the aggregate's stored name" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "aggregate",
	  .doc = "The struct is a state that stored events make.\n"
		 "It gets NAME_load(), NAME_load_at() and NAME_version().",
	  .arguments = aggregate_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .check = aggregate_check,
	  .plan = aggregate_plan,
	  .expand = aggregate_expand },
	{ .name = "apply",
	  .doc = "The function changes an aggregate by one event.\n"
		 "It gives AGGREGATE_emit_EVENT() and AGGREGATE_decode_EVENT().",
	  .arguments = apply_arguments,
	  .check = apply_check,
	  .plan = apply_plan,
	  .expand = apply_expand },
	{ .name = "projection",
	  .doc = "The function keeps a table up to date, and gets each event once.",
	  .arguments = projection_arguments,
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_WRAP),
	  .check = projection_check,
	  .plan = projection_plan,
	  .expand = projection_expand },
	{ .name = "retired",
	  .doc = "The program no longer has this aggregate, whose events stay stored.",
	  .arguments = retired_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .is_repeatable = true,
	  .check = retired_check,
	  .expand = retired_expand },
	{ 0 },
};

const struct cell_kit events_kit = { .ns = "events",
				     .macros = macros,
				     .header = "<cell/events.h>",
				     .link = "-lcell-events",
				     .provider = { .provision = stored_check } };
