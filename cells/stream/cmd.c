/* cell stream: topics, their groups, and dead letters. See cell-stream(1). */
#include "cmd_replicate.h"
#include "fit.h"
#include "record.h"
#include "secrecy.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>
#include <cell/internal/units.h>
#include <cell/json.h>
#include <sodium.h>
#include <unistd.h>

/* Seek, redrive, drop and replicate wait for handlers, which may take an hour. */
#define PATIENCE_MS    (2 * UINT64_C(3600000))
#define BATCH_MESSAGES 256
#define NO_PARTITION   UINT64_MAX
#define HIDDEN         "(secret)"

struct options {
	uint64_t last, partition;
	bool follows, discards, shows_secrets, accepts_repeats;
	const char *key;
};

#define AT(member) offsetof(struct options, member)
#define TOPIC      "TOPIC", .help = "the topic"
#define GROUP      "GROUP", .help = "a group of that topic"
#define SECRETS                                                                              \
	0, "show-secrets", OPTS_FLAG, AT(shows_secrets), .help = "also print secret members"
#define REPEATS                                                                              \
	0, "accept-repeats", OPTS_FLAG, AT(accepts_repeats),                                 \
		.help = "also deliver what may have been handled already"

static const struct opts_argument any_topic[] = { { TOPIC, .is_optional = true }, { 0 } };
static const struct opts_argument one_topic[] = { { TOPIC }, { 0 } };
static const struct opts_argument one_group[] = { { TOPIC }, { GROUP }, { 0 } };

enum verb { TOPICS, LAG, TAIL, PUBLISH, SEEK, DEAD, REDRIVE, DROP, REPLICATE };

static const struct opts_command verbs[] = {
	[TOPICS] = { .name = "topics", .summary = "list the topics", .arguments = any_topic },
	[LAG] = { .name = "lag",
		  .summary = "show how far each group is behind",
		  .arguments = any_topic },
	[TAIL] = { .name = "tail",
		   .summary = "print the last messages of a topic",
		   .options =
			   (const struct opts_option[]){
				   { 'n', "lines", OPTS_NUMBER, AT(last), .value = "N",
				     .help = "so many of each partition (10)" },
				   { 'f', "follow", OPTS_FLAG, AT(follows),
				     .help = "go on, and print new ones" },
				   { SECRETS },
				   { 0 } },
		   .arguments = one_topic },
	[PUBLISH] = { .name = "publish",
		      .summary = "publish a message, or one for each line of the input",
		      .options =
			      (const struct opts_option[]){
				      { 'k', "key", OPTS_TEXT, AT(key), .value = "KEY",
					.help = "the key (from the topic's key field)" },
				      { 0 } },
		      .arguments =
			      (const struct opts_argument[]){
				      { TOPIC },
				      { "JSON", .help = "the message", .is_optional = true },
				      { 0 } } },
	[SEEK] = { .name = "seek",
		   .summary = "move a group to another message",
		   .options =
			   (const struct opts_option[]){
				   { 'p', "partition", OPTS_NUMBER, AT(partition),
				     .value = "N", .help = "move only in this partition",
				     .max = UINT32_MAX },
				   { REPEATS },
				   { 0 } },
		   .arguments =
			   (const struct opts_argument[]){
				   { TOPIC },
				   { GROUP },
				   { "WHERE",
				     .help = "start, end, here, an offset, an age such as 2h, or a time" },
				   { 0 } } },
	[DEAD] = { .name = "dead",
		   .summary = "print the dead letters of a group",
		   .options = (const struct opts_option[]){ { SECRETS }, { 0 } },
		   .arguments = one_group },
	[REDRIVE] = { .name = "redrive",
		      .summary = "deliver the dead letters of a group again",
		      .options =
			      (const struct opts_option[]){
				      { 0, "discard", OPTS_FLAG, AT(discards),
					.help = "remove them, and deliver none" },
				      { REPEATS },
				      { 0 } },
		      .arguments = one_group },
	[DROP] = { .name = "drop",
		   .summary = "stop delivering to a group",
		   .arguments = one_group },
	[REPLICATE] = { .name = "replicate",
			.summary = "move a topic and its groups to the consensus cluster",
			.arguments = one_topic },
};

static const struct opts_command table = {
	.name = "cell stream",
	.summary = "show and steer topics, their groups and dead letters",
	.text = "The attributes of stream-macros(7) make topics and groups.",
	.examples =
		(const struct opts_example[]){
			{ "cell stream lag", "is any group behind, or in trouble?" },
			{ "cell stream tail -f orders", "watch messages as they come" },
			{ "cell stream redrive orders billing",
			  "try the dead letters again" },
			{ 0 } },
	.commands = (const struct opts_command *const[]){ &verbs[TOPICS], &verbs[LAG],
							  &verbs[TAIL], &verbs[PUBLISH],
							  &verbs[SEEK], &verbs[DEAD],
							  &verbs[REDRIVE], &verbs[DROP],
							  &verbs[REPLICATE], NULL },
	.stands_alone = true,
	.has_json = true,
};

/* ---- lists ---- */

static const struct show topics = {
	.rows = "topics",
	.keys = "topics(name log partitions messages end retention_ms groups trouble program)",
	.columns = { { "name", "TOPIC", .may_shrink = true },
		     { .key = "log" },
		     { .key = "messages" },
		     { "retention_ms", .none = "forever" },
		     { .key = "groups" },
		     { "trouble", .may_shrink = true, .style_if_set = OUT_BAD } },
	.none = "there is no topic; see stream-macros(7)",
};

static const struct show groups = {
	.rows = "groups",
	.columns = { { .key = "topic" },
		     { .key = "group" },
		     { .key = "cell" },
		     { .key = "state" },
		     { .key = "lag" },
		     { "oldest_ms", .none = "-" },
		     { .key = "held" },
		     { "dead", .style_if_set = OUT_BAD },
		     { "trouble", .may_shrink = true, .style_if_set = OUT_BAD } },
	.none = "there is no group; see stream-macros(7)",
};

/* ---- messages as JSON ---- */

struct typed {
	const struct stream_topic *topic;
	struct cell_json_schema *schema; /* NULL until a program has published */
	const struct cell_personal_plan *plan;
	bool hides_secrets, hides_members, hides_key;
};

static void typed_deinit(struct typed *typed)
{
	cell_json_schema_free(typed->schema);
}

static int typed_init(struct typed *typed, struct cell_call *call, const char *topic)
{
	struct stream_topic_list list;
	int r = topic_name_check(topic, cell_error_slot(call));

	if (r < 0)
		return r;
	r = stream_topics(call, &(struct stream_name){ .topic = topic }, &list);
	if (r < 0)
		return r;
	if (!list.n_topics || !list.topics->declared || !list.topics->declared->settings)
		return cell_refuse(call, CELL_INTERNAL, "stream did not describe %s", topic);
	typed->topic = list.topics->declared;
	if (!typed->topic->n_schema)
		return 0;
	r = personal_plan_for_store(call,
				    (struct cell_bytes){ .at = typed->topic->schema,
							 .len = typed->topic->n_schema },
				    typed->topic->type, typed->topic->program,
				    cell_arena(call), &typed->plan);
	if (r < 0)
		return r;
	return cell_json_schema_new(&typed->schema, typed->topic->schema,
				    typed->topic->n_schema, cell_error_slot(call));
}

static void typed_hide_secrets(struct typed *typed)
{
	struct schema *schema = (struct schema *)typed->schema;
	const struct stream_topic *topic = typed->topic;
	const struct schema_message *type;
	const struct schema_field *key;

	typed->hides_secrets = true;
	if (!schema)
		return;
	secrecy_restore(schema, topic);
	type = schema_message(schema, topic->type);
	key = type ? schema_field_named(type, topic->settings->key) : NULL;
	/* The schema may lack a field that was secret. */
	typed->hides_members = topic->n_former_secrets || secrecy_grows(NULL, schema);
	typed->hides_key = key && key->is_secret;
}

static json_t *base64_of(struct cell_call *call, struct cell_bytes bytes)
{
	const size_t size =
		sodium_base64_ENCODED_LEN(bytes.len, sodium_base64_VARIANT_ORIGINAL);
	char *text = cell_arena_alloc(cell_arena(call), size);

	if (!text)
		return NULL;
	(void)sodium_bin2base64(text, size, bytes.at, bytes.len,
				sodium_base64_VARIANT_ORIGINAL);
	return json_pack("{s:s}", "base64", text);
}

static json_t *text_of(struct cell_call *call, struct cell_bytes bytes)
{
	return json_stringn(bytes.len ? (const char *)bytes.at : "", bytes.len)
		       ?: base64_of(call, bytes);
}

/* Only the type tells what is secret, so a value that does not fit it is hidden whole. */
static json_t *guarded_of(const struct typed *typed, struct cell_call *call,
			  const struct stream_record *record)
{
	const unsigned hiding = typed->hides_members ? CELL_JSON_HIDE_SECRETS : 0;
	struct cell_bytes bytes;
	const struct cell_bytes sealed = record_sealed(record, &bytes);
	const char *text;

	if (record_is_json(record) &&
	    cell_json_to_bytes(typed->schema, typed->topic->type, (const char *)record->value,
			       record->n_value,
			       CELL_JSON_SKIP_UNKNOWN | CELL_JSON_COMMON_TIMES,
			       cell_arena(call), &bytes.at, &bytes.len, NULL) < 0)
		return json_string(HIDDEN);
	if (!personal_members_prepend(cell_arena(call), sealed, &bytes))
		return NULL;
	if (personal_message_show(call, !typed->hides_secrets, &bytes) < 0)
		return json_sprintf("(sealed: %s)", cell_error(call)->text);
	if (cell_json_from_bytes(typed->schema, typed->topic->type, bytes.at, bytes.len,
				 CELL_JSON_PROTO_NAMES | hiding, cell_arena(call), &text,
				 NULL) < 0)
		return json_string(HIDDEN);
	return json_loads(text, JSON_ALLOW_NUL, NULL);
}

static json_t *value_of(const struct typed *typed, struct cell_call *call,
			const struct stream_record *record)
{
	const bool is_sealed = record_sealed(record, &(struct cell_bytes){ 0 }).len;
	const char *text = NULL;
	json_t *value = NULL;

	if (record_header(record, HEADER_TOMBSTONE).at)
		return json_null();
	if (typed->hides_members || (is_sealed && typed->schema))
		return guarded_of(typed, call, record);
	/* Only its program knows what is secret in an event. */
	if (typed->hides_secrets && (is_sealed || record_is_event(record)))
		return json_string(HIDDEN);
	if (record_is_json(record))
		value = json_loadb((const char *)record->value, record->n_value,
				   JSON_DECODE_ANY, NULL);
	else if (typed->schema &&
		 cell_json_from_bytes(typed->schema, typed->topic->type, record->value,
				      record->n_value, CELL_JSON_PROTO_NAMES,
				      cell_arena(call), &text, NULL) == 0)
		value = json_loads(text, JSON_ALLOW_NUL, NULL);
	if (value)
		return value;
	return base64_of(call,
			 (struct cell_bytes){ .len = record->n_value, .at = record->value });
}

static json_t *record_json(const struct typed *typed, struct cell_call *call,
			   const struct stream_record *record)
{
	char time[TEXT_TIME_SIZE] = "", text[RECORD_TEXT_MAX + 1], *end;
	const bool is_dead = *record_text(record, HEADER_ORIGIN, text);
	const struct cell_bytes key = { .len = record->n_key, .at = record->key };
	json_int_t partition = record->partition, offset = (json_int_t)record->offset;
	json_t *row;

	if (is_dead) {
		partition = strtoll(text, &end, 10);
		offset = *end ? strtoll(end + 1, NULL, 10) : 0;
	}
	(void)text_ticks_write(time, record->time_ms, 3);
	row = json_pack("{s:I, s:I, s:s, s:o, s:o, s:o, s:o}", "partition", partition,
			"offset", offset, "time", time, "key", text_of(call, key), "from",
			text_of(call, record_header(record, HEADER_FROM)), "user",
			text_of(call, record_header(record, HEADER_USER)), "value",
			value_of(typed, call, record));
	if (typed->hides_key)
		(void)json_object_set_new(row, "key", json_string(HIDDEN));
	if (is_dead) {
		(void)json_object_set_new(
			row, "attempts",
			json_integer(strtoll(record_text(record, HEADER_ATTEMPTS, text), NULL,
					     10)));
		(void)json_object_set_new(row, "error",
					  text_of(call, record_header(record, HEADER_ERROR)));
	}
	return row;
}

/* Takes ROW. Each message is one line, also with --json. */
static int row_print(struct command *command, json_t *row)
{
	char *key = out_json_text(json_object_get(row, "key"), false);
	char *value = out_json_text(json_object_get(row, "value"), false);
	int r = 0;

	if (!key || !value) {
		r = command_fail(command, -ENOMEM, "no memory for a message");
	} else if (command->is_json) {
		r = out_json(command->out.file, row, false);
	} else {
		out_print(&command->out, OUT_PLAIN, "%" PRIu64 ":%" PRIu64 " %s %s %s\n",
			  show_number(row, "partition"), show_number(row, "offset"),
			  show_text(row, "time"), key, value);
		if (json_object_get(row, "error"))
			out_print(&command->out, OUT_BAD, "    attempt %" PRIu64 ": %s\n",
				  show_number(row, "attempts"), show_text(row, "error"));
	}
	free(key);
	free(value);
	json_decref(row);
	if (r == 0 && fflush(command->out.file) != 0)
		return command_fail(command, -errno, "cannot write: %s", strerror(errno));
	return r;
}

static int tail(struct command *command, const struct stream_tailing *request,
		bool shows_secrets)
{
	cell_cleanup(typed_deinit) struct typed typed = { 0 };
	struct cell_call *call = command_call(command);
	const struct stream_record *record;
	struct stream_tail_cursor cursor;
	int end, r = typed_init(&typed, call, request->topic);
	size_t n = 0;

	if (r < 0)
		return r;
	if (!shows_secrets)
		typed_hide_secrets(&typed);
	cursor = stream_tail(call, request);
	for (; r == 0 && (record = stream_tail_next(&cursor)); n++) {
		const struct cell_arena_mark mark = cell_mark(call);
		json_t *row = record_json(&typed, call, record);

		if (row)
			r = row_print(command, row);
		else
			r = command_fail(command, -ENOMEM, "no memory for a message");
		cell_rewind(call, mark);
	}
	end = stream_tail_end(&cursor);
	if (r == 0 && end == 0 && !n)
		command_note(command, request->group ? "there is no dead letter"
						     : "there is no message");
	return r ?: end;
}

/* ---- publishing ---- */

/* The key as a program would print it. VALUE has the names of the struct. */
static const char *key_of(const struct typed *typed, struct cell_call *call,
			  const json_t *value)
{
	const char *name = typed->topic->settings->key;
	const json_t *member = json_object_get(value, name);

	if (json_is_string(member))
		return cell_arena_strdup(cell_arena(call), json_string_value(member));
	for (size_t i = 0; i < typed->topic->n_fields; i++)
		if (strcmp(typed->topic->fields[i].path, name) == 0 &&
		    strcmp(typed->topic->fields[i].kind, "string") != 0)
			return cell_arena_printf(cell_arena(call), "%" JSON_INTEGER_FORMAT,
						 json_integer_value(member));
	return "";
}

/* Without a schema, only the names can be checked. */
static int names_check(const struct typed *typed, struct cell_call *call, json_t *value)
{
	const char *name;
	json_t *member;

	json_object_foreach(value, name, member) {
		size_t i = 0;

		while (i < typed->topic->n_fields &&
		       strcmp(typed->topic->fields[i].path, name) != 0)
			i++;
		if (i && i == typed->topic->n_fields)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "topic %s has no field '%.60s'",
					   typed->topic->name, name);
	}
	return 0;
}

/* A build tells the topic of a new mark before any program has sent its schema. */
static int value_seal(const struct typed *typed, struct cell_call *call,
		      struct stream_message *message)
{
	const struct schema_message *type =
		schema_message((const struct schema *)typed->schema, message->type);
	struct cell_bytes value = { .at = message->value, .len = message->n_value };
	const struct stream_field *clear;
	struct fields own = { 0 };
	int r = fields_add_message(call, &own, "", type, 0);

	if (r < 0)
		return r;
	clear = fields_find_sealed(FIELDS_OF(typed->topic), &own);
	if (clear)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "'%s' is newly sealed; let a program publish first",
				   clear->path);
	r = cell_personal_seal_message(call, typed->plan, CELL_PERSONAL_SEAL, &value);
	message->value = value.at;
	message->n_value = value.len;
	return r;
}

static int message_make(const struct typed *typed, struct cell_call *call, const char *text,
			const char *key, struct stream_message *message)
{
	struct cell_arena *arena = cell_arena(call);
	json_auto_t *value = NULL;
	json_error_t error;
	int r = 0;

	*message = (struct stream_message){ .topic = typed->topic->name,
					    .type = typed->topic->type,
					    .is_json = !typed->schema };
	if (typed->schema) {
		r = cell_json_to_bytes(typed->schema, message->type, text, strlen(text),
				       CELL_JSON_COMMON_TIMES, arena, &message->value,
				       &message->n_value, cell_error_slot(call));
		if (r < 0)
			return r;
		r = cell_json_from_bytes(typed->schema, message->type, message->value,
					 message->n_value, CELL_JSON_PROTO_NAMES, arena,
					 &text, cell_error_slot(call));
	} else {
		message->n_value = strlen(text);
		if (message->n_value && text[message->n_value - 1] == '\n')
			message->n_value--;
		message->value = (const uint8_t *)cell_arena_strdup(arena, text);
	}
	if (r < 0)
		return r;
	value = json_loads(text, JSON_ALLOW_NUL, &error);
	if (!value)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the message is not JSON: %s",
				   error.text);
	if (!json_is_object(value))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the message must be a JSON object");
	r = names_check(typed, call, value);
	if (r < 0)
		return r;
	if (!key)
		key = key_of(typed, call, value);
	if (!key || (message->n_value && !message->value))
		return cell_refuse(call, -ENOMEM, "no memory for a message");
	message->n_key = strlen(key);
	message->key = (const uint8_t *)key;
	return typed->schema ? value_seal(typed, call, message) : 0;
}

/* The input, with one message on each line. */
struct lines {
	FILE *file;
	char *line;
	size_t size, number;
	bool has_ended;
	struct cell_error bad; /* of the line that has ended it */
};

/* Read up to MAX MESSAGES into CALL, and return their count. */
static size_t lines_read(struct lines *lines, const struct typed *typed,
			 struct cell_call *call, const char *key,
			 struct stream_message *messages, size_t max)
{
	size_t n = 0, bytes = 0;

	while (n < max && bytes < RECORD_VALUE_MAX) {
		if (getline(&lines->line, &lines->size, lines->file) < 0) {
			lines->has_ended = true;
			break;
		}
		lines->number++;
		if (!lines->line[strspn(lines->line, " \t\n")])
			continue;
		if (message_make(typed, call, lines->line, key, &messages[n]) < 0) {
			(void)cell_fail(&lines->bad, cell_error(call)->code, "line %zu: %s",
					lines->number, cell_error(call)->text);
			lines->has_ended = true;
			break;
		}
		bytes += messages[n++].n_value;
	}
	return n;
}

/* The lines before a bad one are published. */
static int lines_publish(const struct typed *typed, struct cell_call *call, const char *key,
			 uint64_t *n_all, struct stream_receipt *receipt)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream_message messages[BATCH_MESSAGES];
	struct stream_batch batch = { .messages = messages };
	struct lines lines = { .file = command_input(false) };
	const size_t max = isatty(STDIN_FILENO) ? 1 : BATCH_MESSAGES;
	int r = 0;

	if (!lines.file)
		r = cell_refuse(call, -ENOMEM, "no memory for the input");
	while (r == 0 && !lines.has_ended) {
		batch.n_messages = lines_read(&lines, typed, call, key, messages, max);
		if (!batch.n_messages)
			break;
		r = stream_publish(call, &batch, receipt);
		if (r == 0)
			*n_all += batch.n_messages;
		cell_rewind(call, mark);
	}
	free(lines.line);
	if (r == 0 && lines.bad.code)
		r = cell_refuse(call, lines.bad.code, "%s", lines.bad.text);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "after %" PRIu64 " messages",
				 *n_all);
	return 0;
}

static int text_publish(const struct typed *typed, struct cell_call *call, const char *key,
			const char *text, struct stream_receipt *receipt)
{
	struct stream_message message;
	const struct stream_batch batch = { .n_messages = 1, .messages = &message };
	int r = message_make(typed, call, text, key, &message);

	if (r < 0)
		return r;
	return stream_publish(call, &batch, receipt);
}

static int publish(struct command *command, const struct options *options)
{
	cell_cleanup(typed_deinit) struct typed typed = { 0 };
	struct cell_call *call = command_call(command);
	const char *text = command_arg(command, 1);
	struct stream_receipt receipt = { 0 };
	uint64_t n = text != NULL;
	int r = typed_init(&typed, call, command_arg(command, 0));

	if (r < 0)
		return r;
	if (text)
		r = text_publish(&typed, call, options->key, text, &receipt);
	else
		r = lines_publish(&typed, call, options->key, &n, &receipt);
	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:I, s:I, s:I}", "published", (json_int_t)n,
					      "partition", (json_int_t)receipt.partition,
					      "offset", (json_int_t)receipt.offset));
	command_note(command, "published %" PRIu64 " message%s", n, n == 1 ? "" : "s");
	return 0;
}

/* ---- steering ---- */

static int where_read(struct command *command, const char *text, struct stream_seeking *to)
{
	static const char *const words[] = { [STREAM_SEEKING_TO_HERE] = "here",
					     [STREAM_SEEKING_TO_START] = "start",
					     [STREAM_SEEKING_TO_END] = "end" };
	uint64_t age_ns;

	for (to->to = 0; to->to <= STREAM_SEEKING_TO_END; to->to++)
		if (strcmp(text, words[to->to]) == 0)
			return 0;
	if (*text && !text[strspn(text, "0123456789")]) {
		to->to = STREAM_SEEKING_TO_OFFSET;
		to->offset = strtoull(text, NULL, 10);
		return 0;
	}
	to->to = STREAM_SEEKING_TO_TIME;
	if (cell_duration_parse(text, &age_ns) == 0)
		to->time_ms = (int64_t)clock_ms(CLOCK_REALTIME) - (int64_t)(age_ns / 1000000);
	else if (!text_ticks_read(&to->time_ms, text, 3, TIME_COMMON))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"'%.60s' is not start, end, here, an offset, an age such as 2h, or " TIME_EXAMPLE,
			text);
	return 0;
}

static int redrive(struct command *command, struct cell_call *call,
		   struct stream_redriving request)
{
	struct stream_redriven page;
	uint64_t done = 0, failed = 0;
	int r;

	do {
		r = stream_redrive(call, &request, &page);
		if (r < 0)
			return r;
		done += page.done;
		failed += page.failed;
		request.until = page.until;
	} while (page.until);
	if (command->is_json)
		r = command_json(command,
				 json_pack("{s:I, s:I}",
					   request.discards ? "discarded" : "delivered",
					   (json_int_t)done, "failed", (json_int_t)failed));
	else
		command_note(command, "%s %" PRIu64 " dead letter%s",
			     request.discards ? "discarded" : "delivered", done,
			     done == 1 ? "" : "s");
	command->exit_on_error = 1;
	if (r < 0 || !failed)
		return r;
	return command_fail(command, CELL_ABORTED,
			    "%" PRIu64 " failed again; see: cell stream dead %s %s", failed,
			    request.topic, request.group);
}

static int run(struct command *command, enum verb verb, const struct options *options)
{
	const struct stream_name name = { .topic = command_arg(command, 0),
					  .group = command_arg(command, 1) };
	struct cell_call *call = cell_within_ms(command_call(command), PATIENCE_MS);
	struct stream_seeking to = { .topic = name.topic,
				     .group = name.group,
				     .has_partition = options->partition != NO_PARTITION,
				     .partition = (uint32_t)options->partition,
				     .accepts_repeats = options->accepts_repeats };
	int r = 0;

	if (name.group && !*name.group && verb != PUBLISH)
		return group_name_check(name.group, &command->error);
	switch (verb) {
	case TOPICS:
		return show_method(command, &stream_ref, &stream_service, "Topics", &name,
				   &topics);
	case TAIL:
	case DEAD:
		return tail(command,
			    &(struct stream_tailing){ .topic = name.topic,
						      .group = name.group,
						      .last = options->last,
						      .follows = options->follows },
			    options->shows_secrets);
	case REPLICATE: return replicate(command, call, &name);
	case PUBLISH: return publish(command, options);
	case REDRIVE:
		return redrive(command, call,
			       (struct stream_redriving){ .topic = name.topic,
							  .group = name.group,
							  .discards = options->discards,
							  .accepts_repeats =
								  to.accepts_repeats });
	case SEEK:
		r = where_read(command, command_arg(command, 2), &to);
		if (r == 0)
			r = stream_seek(call, &to);
		break;
	case DROP: r = stream_drop(call, &name); break;
	case LAG: break;
	}
	if (r < 0)
		return r;
	return show_method(command, &stream_ref, &stream_service, "Lag", &name, &groups);
}

int main(int argc, char **argv)
{
	struct options options = { .last = 10, .partition = NO_PARTITION };
	enum verb verb = TOPICS;
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	if (command.opts.command != &table)
		verb = (enum verb)(command.opts.command - verbs);
	return command_end(&command, run(&command, verb, &options));
}
