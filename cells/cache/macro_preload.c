/*
 * The inputs of a function, or the key of a table, come from the message's fields of their
 * names. The generated code describes them as columns, and client/preload.c decodes into
 * those.
 */
#include "macro_preload.h"

#include "client/function.h"
#include "macro_table.h"

#include "stream.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/guess.h>
#include <cell/internal/macro_exact.h>
#include <cell/internal/table/engine.h>

struct input {
	const char *name;
	const char *parameter; /* the message that has it; NULL: it is no member of one */
	enum cell_column_kind kind; /* 0: no message can give it */
};

struct inputs {
	size_t n;
	struct input items[CELL_CACHE_INPUTS_MAX];
};

static bool is_function(const struct cell_macro_work *work)
{
	return cell_macro_declaration(work)->place == MACRO_PLACE_FUNCTION;
}

static const struct macro_attribute *neighbour(const struct cell_macro_work *work,
					       const char *name)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	return cell_macro_find(request->attributes, request->n_attributes, "cache", name);
}

/* The attribute cell::service of parameter I, if that is a service's state. */
static const struct macro_attribute *service_of(const struct cell_macro_work *work, size_t i)
{
	const struct macro_type *type = cell_macro_pointee(work, i);

	return type ? cell_macro_find(type->attributes, type->n_attributes, "cell", "service")
		    : NULL;
}

/* --- the inputs ------------------------------------------------------------------------ */

static int input_add(struct cell_macro_work *work, const struct macro_attribute *mine,
		     struct inputs *inputs, struct input input)
{
	if (!input.kind) {
		(void)cell_macro_refuse(work, mine, NULL, "a message cannot give '%s'",
					input.name);
		cell_macro_note(
			work, "inputs are integers of 32 or 64 bits, bools, texts and bytes, "
			      "and are always there");
		return CELL_INVALID_ARGUMENT;
	}
	for (size_t i = 0; i < inputs->n; i++)
		if (strcmp(inputs->items[i].name, input.name) == 0)
			return cell_macro_refuse(work, mine, NULL,
						 "two inputs are called '%s'", input.name);
	if (inputs->n == CELL_CACHE_INPUTS_MAX)
		return cell_macro_refuse(work, mine, NULL, "there are more than %d inputs",
					 CELL_CACHE_INPUTS_MAX);
	inputs->items[inputs->n++] = input;
	return 0;
}

static enum cell_column_kind member_kind(const struct cell_macro_work *work,
					 const struct cell_macro_member *member)
{
	static const enum cell_column_kind kinds[CELL_MEMBER_POINTER + 1] = {
		[CELL_MEMBER_BOOL] = CELL_COLUMN_BOOL,
		[CELL_MEMBER_INT32] = CELL_COLUMN_INT32,
		[CELL_MEMBER_UINT32] = CELL_COLUMN_UINT32,
		[CELL_MEMBER_INT64] = CELL_COLUMN_INT64,
		[CELL_MEMBER_UINT64] = CELL_COLUMN_UINT64,
		[CELL_MEMBER_TEXT] = CELL_COLUMN_TEXT,
		[CELL_MEMBER_CHARS] = CELL_COLUMN_CHARS,
		[CELL_MEMBER_BYTES] = CELL_COLUMN_BYTES,
		[CELL_MEMBER_BLOCK] = CELL_COLUMN_BLOCK,
	};

	if (member->is_repeated || member->has || cell_macro_is_time(work, member->value))
		return 0;
	return kinds[member->kind];
}

static bool is_key(const struct cell_macro_work *work, const struct macro_member *member)
{
	return table_engine_find(work, member->attributes, member->n_attributes, "key") ||
	       table_engine_find(work, member->attributes, member->n_attributes,
				 "primary_key");
}

/* The members of the message PARAMETER; or without one, the key of a table. */
static int members_read(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct macro_type *type, const char *parameter,
			struct inputs *inputs)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < type->n_members;) {
		struct cell_macro_member member;

		r = cell_macro_member(work, type, &i, &member);
		if (r == 0 && (parameter || is_key(work, member.at)))
			r = input_add(work, mine, inputs,
				      (struct input){ .name = member.at->name,
						      .parameter = parameter,
						      .kind = member_kind(work, &member) });
	}
	return r;
}

/* cache::memoize allows no other pointer than a text here. */
static enum cell_column_kind parameter_kind(const struct cell_macro_work *work,
					    uint32_t index)
{
	const struct macro_type *type = cell_macro_plain_type(work, index);

	if (type->kind == MACRO_TYPE_KIND_POINTER)
		return CELL_COLUMN_TEXT;
	if (type->kind == MACRO_TYPE_KIND_BOOL)
		return CELL_COLUMN_BOOL;
	if (type->size < 4 || cell_macro_is_time(work, index) || macro_is_date(work, index))
		return 0;
	if (type->kind == MACRO_TYPE_KIND_SIGNED)
		return type->size == 4 ? CELL_COLUMN_INT32 : CELL_COLUMN_INT64;
	if (type->kind == MACRO_TYPE_KIND_UNSIGNED)
		return type->size == 4 ? CELL_COLUMN_UINT32 : CELL_COLUMN_UINT64;
	return 0;
}

static int inputs_read(struct cell_macro_work *work, const struct macro_attribute *mine,
		       struct inputs *inputs)
{
	const struct macro_declaration *declaration = cell_macro_declaration(work);
	int r = 0;

	inputs->n = 0;
	if (!is_function(work))
		return members_read(work, mine,
				    cell_macro_plain_type(work, declaration->type), NULL,
				    inputs);
	/* The first parameter is the call, and the last is the result. */
	for (size_t i = 1; r == 0 && i + 1 < declaration->n_parameters; i++) {
		const struct macro_type *message = cell_macro_pointee(work, i);
		const char *name = cell_macro_parameter_name(work, i);
		const uint32_t type = declaration->parameters[i].type;

		if (!message)
			r = input_add(work, mine, inputs,
				      (struct input){ .name = name,
						      .kind = parameter_kind(work, type) });
		else if (!service_of(work, i))
			r = members_read(work, mine, message, name, inputs);
	}
	return r;
}

/* --- checks ---------------------------------------------------------------------------- */

int preload_check(struct cell_macro_work *work, const struct macro_attribute *mine, void *,
		  struct cell_wrapper *)
{
	const char *name = cell_macro_declaration(work)->name;
	const char *wanted = is_function(work) ? "memoize" : "table";
	const struct macro_attribute *keeper = neighbour(work, wanted);
	struct inputs inputs;

	if (!keeper) {
		(void)cell_macro_refuse(work, mine, NULL, "'%s' has no entries to fill",
					name);
		cell_macro_note(work, "add cache::%s", wanted);
		return CELL_INVALID_ARGUMENT;
	}
	if (is_function(work) && !cell_macro_flag(work, keeper, "shared", false)) {
		(void)cell_macro_refuse(
			work, mine, NULL,
			"'%s' has results for each user, and a message has no user", name);
		cell_macro_note(work, "if the result depends only on the inputs, give "
				      "cache::memoize shared = true");
		return CELL_INVALID_ARGUMENT;
	}
	return inputs_read(work, mine, &inputs);
}

static const char *question_of(struct cell_macro_work *work, const char *topic)
{
	return cell_macro_printf(work, "topic %s", topic) ?: "";
}

int preload_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments)
{
	const struct preload_arguments *preload = arguments;
	int r = cell_plan_header(work, "<cell/linked.h>");

	if (r < 0)
		return r;
	r = cell_plan_use(work, mine, "cache", "macro");
	if (r < 0)
		return r;
	r = cell_plan_use(work, mine, "stream", "app");
	if (r < 0)
		return r;
	return cell_plan_wants(work, mine, "stream", question_of(work, preload->topic), true);
}

#define refuse_topic(...)                                                                    \
	cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "when"), __VA_ARGS__)

static int topic_ask(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const char *name, struct stream_topic *ret_topic)
{
	enum macro_query_result_outcome outcome = MACRO_QUERY_RESULT_OUTCOME_VALUE;
	struct cell_bytes answer;
	int r = cell_macro_query(work, "stream", question_of(work, name), &answer.at,
				 &answer.len, &outcome);

	if (r == 0)
		return message_decode(cell_arena(cell_macro_call(work)), &stream_topic_type,
				      answer, ret_topic, NULL);
	if (outcome != MACRO_QUERY_RESULT_OUTCOME_UNKNOWN) {
		(void)refuse_topic("the cell stream has not said what topic '%s' is", name);
		cell_macro_note(work, "run: cell run stream");
		return CELL_INVALID_ARGUMENT;
	}
	(void)refuse_topic("there is no topic '%s'", name);
	cell_macro_note(work, "declare it with stream::topic in this file or a header, or "
			      "first build the program that declares it");
	return CELL_INVALID_ARGUMENT;
}

static int field_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const struct stream_topic *topic, const struct stream_field *own)
{
	struct guess guess = { .word = own->path };

	for (size_t i = 0; i < topic->n_fields; i++) {
		const struct stream_field *theirs = &topic->fields[i];

		guess_try(&guess, theirs->path);
		if (strcmp(theirs->path, own->path) != 0)
			continue;
		if (strcmp(theirs->kind, own->kind) == 0)
			return 0;
		return refuse_topic("'%s' is %s here, but %s in topic '%s'", own->path,
				    own->kind, theirs->kind, topic->name);
	}
	(void)refuse_topic("the messages of topic '%s' have no member '%s'", topic->name,
			   own->path);
	if (guess.best)
		cell_macro_note(work, "they have '%s'; inputs are matched by name",
				guess.best);
	return CELL_INVALID_ARGUMENT;
}

/* A topic that no program has declared or published has no fields to compare. */
static int topic_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const struct stream_following *following)
{
	struct stream_topic topic = { 0 };
	int r = topic_ask(work, mine, following->topic, &topic);

	for (size_t i = 0; r == 0 && topic.n_fields && i < following->n_fields; i++)
		r = field_check(work, mine, &topic, &following->fields[i]);
	return r;
}

/* --- the code -------------------------------------------------------------------------- */

/* A member for each parameter. It is never empty. */
static void put_struct(struct cell_macro_work *work, struct cell_piece *piece, const char *id)
{
	const struct macro_declaration *function = cell_macro_declaration(work);

	cell_piece_put(piece, "struct cell_cache_inputs_%s {\n\tchar cell_first;\n", id);
	for (size_t i = 1; i + 1 < function->n_parameters; i++) {
		const struct macro_type *type =
			cell_macro_pointee(work, i)
				?: cell_macro_type(work, function->parameters[i].type);

		if (!service_of(work, i))
			cell_piece_put(piece, "\t%s %s;\n", type->spelling,
				       cell_macro_parameter_name(work, i));
	}
	cell_piece_put(piece, "};\n");
}

static void put_column(struct cell_macro_work *work, struct cell_piece *piece, const char *id,
		       const struct input *input)
{
	const char *in =
		input->parameter ? cell_macro_printf(work, "%s.", input->parameter) : "";
	const char *const words[] = { "id", id, "in", in ?: "", "name", input->name, NULL };

	cell_piece_put(piece, "\t{ .name = \"%s\", .kind = %d, .has_offset = 0xffffffffu,\n",
		       input->name, (int)input->kind);
	if (input->kind == CELL_COLUMN_BYTES)
		cell_piece_template(piece,
				    "\t  .count_offset = __builtin_offsetof(struct "
				    "cell_cache_inputs_$id$, $in$n_$name$),\n",
				    words);
	cell_piece_template(
		piece,
		"\t  .offset = __builtin_offsetof(struct cell_cache_inputs_$id$, $in$$name$),\n"
		"\t  .size = sizeof(((struct cell_cache_inputs_$id$ *)0)->$in$$name$) },\n",
		words);
}

static void put_columns(struct cell_macro_work *work, struct cell_piece *piece,
			const char *id, const struct inputs *inputs)
{
	cell_piece_put(piece, "static const struct cell_column cell_cache_columns_%s[] = {\n",
		       id);
	for (size_t i = 0; i < inputs->n; i++)
		put_column(work, piece, id, &inputs->items[i]);
	cell_piece_put(piece,
		       "\t{ 0 }\n};\n"
		       "static const struct cell_table cell_cache_shape_%s = {\n"
		       "\t.row_size = sizeof(struct cell_cache_inputs_%s),\n"
		       "\t.columns = cell_cache_columns_%s,\n\t.n_columns = %zu,\n};\n",
		       id, id, id, inputs->n);
}

static void put_run(struct cell_macro_work *work, struct cell_piece *piece, const char *id)
{
	const struct macro_declaration *function = cell_macro_declaration(work);

	cell_piece_put(
		piece,
		"static int cell_cache_fill_%s(struct cell_call *cell_call, void *cell_self,\n"
		"\tconst void *cell_inputs)\n"
		"{\n\tconst struct cell_cache_inputs_%s *cell_in = cell_inputs;\n\n"
		"\t(void)cell_self;\n\t(void)cell_in;\n\treturn %s_preload(cell_call",
		id, id, function->name);
	for (size_t i = 1; i + 1 < function->n_parameters; i++)
		if (service_of(work, i))
			cell_piece_put(piece, ", cell_self");
		else
			cell_piece_put(piece, ", %scell_in->%s",
				       cell_macro_pointee(work, i) ? "&" : "",
				       cell_macro_parameter_name(work, i));
	cell_piece_put(piece, ");\n}\n");
}

/* The service whose state the function takes, or "". */
static const char *service_name(const struct cell_macro_work *work)
{
	for (size_t i = 1; i + 1 < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_attribute *service = service_of(work, i);

		if (service)
			return service->n_values ? service->values[0].text
						 : cell_macro_pointee(work, i)->tag;
	}
	return "";
}

/* The layout of the first is struct cell_cache_preload. */
static const char records[] =
	"int cell_cache_preload_start(struct cell_call *, const void *, void *);\n"
	"static const struct {\n"
	"\tconst char *topic, *name;\n"
	"\tconst struct cell_table *inputs;\n"
	"\tint (*run)(struct cell_call *, void *, const void *);\n"
	"} cell_cache_preload_$id$ = { \"$topic$\", \"$name$\", &$inputs$, $run$ };\n"
	"static int cell_cache_start_$id$(struct cell_call *cell_call, void *cell_self)\n"
	"{\n\treturn cell_cache_preload_start(cell_call, &cell_cache_preload_$id$, cell_self);\n}\n"
	"static const struct cell_linked_hook cell_cache_hook_$id$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"$service$\", \"$name$\", cell_cache_start_$id$\n};\n"
	"CELL_LINK(cell_cache_link_$id$, cell_cache_hook_$id$);\n";

static int code_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const char *topic, const struct inputs *inputs)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	const char *name = cell_macro_declaration(work)->name;
	/* A function may have the name of a struct. */
	const char *id = cell_macro_printf(work, "%s_%s%u", name,
					   is_function(work) ? "f" : "t", mine->id);
	const char *shape, *run = "0";
	struct reader_facts facts;

	if (!id)
		return -ENOMEM;
	if (is_function(work)) {
		put_struct(work, piece, id);
		put_columns(work, piece, id, inputs);
		put_run(work, piece, id);
		shape = cell_macro_printf(work, "cell_cache_shape_%s", id);
		run = cell_macro_printf(work, "cell_cache_fill_%s", id);
	} else if (table_facts(work, mine, &facts) == 0) {
		shape = cell_macro_printf(work, "cell_%s_table", facts.prefix);
	} else {
		return CELL_INVALID_ARGUMENT;
	}
	if (!shape || !run)
		return -ENOMEM;
	cell_piece_template(piece, records,
			    (const char *const[]){ "id", id, "topic", topic, "name", name,
						   "inputs", shape, "run", run, "service",
						   service_name(work), NULL });
	return 0;
}

static int declare(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const struct stream_following *following)
{
	const char *title =
		cell_macro_printf(work, "preload %s on %s",
				  cell_macro_declaration(work)->name, following->topic);
	const struct cell_bytes body = message_encode(cell_arena(cell_macro_call(work)),
						      &stream_following_type, following);

	if (!title || !body.at)
		return -ENOMEM;
	return cell_macro_declare(work, mine, title, body.at, body.len);
}

int preload_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const void *arguments)
{
	const struct preload_arguments *preload = arguments;
	struct stream_field fields[CELL_CACHE_INPUTS_MAX];
	struct stream_following following = { .topic = preload->topic, .fields = fields };
	struct inputs inputs;
	int r = inputs_read(work, mine, &inputs);

	if (r < 0)
		return r;
	for (const struct input *it = inputs.items; it < inputs.items + inputs.n; it++)
		fields[following.n_fields++] =
			(struct stream_field){ .path = it->name,
					       .kind = cell_cache_input_kind(it->kind) };
	r = topic_check(work, mine, &following);
	if (r < 0)
		return r;
	r = declare(work, mine, &following);
	if (r < 0)
		return r;
	return code_put(work, mine, preload->topic, &inputs);
}

/* Only the release needs the declaration. The cell stores nothing. */
int preload_provision(struct cell_macro_work *, const struct macro_declared *, bool)
{
	return 0;
}
