/* cell call: one method of a running cell, by its live schema, with JSON. */
#include "cli/offer.h"
#include "cli/input.h"

#include "ops.cell.h"
#include "ticket.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_node.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/json/json.h>
#include <cell/internal/json/text.h>
#include <cell/internal/raw.h>
#include <cell/internal/steer.h>
#include <cell/internal/steer_marks.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <google/rpc/error_details.cell.h>
#include <stdlib.h>
#include <string.h>
#include <table.cell.h>
#include <unistd.h>

struct options {
	uint64_t timeout_ns;
	uint64_t instance;
	const char *key;
	const char *user;
	struct opts_list values;
	bool metadata;
	bool one_way;
	bool emit_defaults;
	bool example;
};

static const struct opts_option options[] = {
	{ 't', "timeout", OPTS_DURATION, offsetof(struct options, timeout_ns),
	  .value = "DURATION",
	  .help = "time to wait for the answer (30s; a stream: no limit)" },
	{ 'i', "instance", OPTS_NUMBER, offsetof(struct options, instance), .value = "ID",
	  .help = "this instance (any; one is started if none runs)", .min = 1 },
	{ 'a', "as", OPTS_TEXT, offsetof(struct options, user), .value = "USER",
	  .help = "call for this user; only the node's owner may" },
	{ 'k', "key", OPTS_TEXT, offsetof(struct options, key), .value = "KEY",
	  .help = "send this idempotency key" },
	{ 'V', "value", OPTS_LIST, offsetof(struct options, values), .value = "NAME=TEXT",
	  .help = "send this named value; may be repeated" },
	{ 'm', "metadata", OPTS_FLAG, offsetof(struct options, metadata),
	  .help = "print the reply's headers and trailers on stderr" },
	{ '1', "one-way", OPTS_FLAG, offsetof(struct options, one_way),
	  .help = "send it and do not wait for an answer" },
	{ 'd', "emit-defaults", OPTS_FLAG, offsetof(struct options, emit_defaults),
	  .help = "print fields that hold their default, too" },
	{ 'e', "example", OPTS_FLAG, offsetof(struct options, example),
	  .help = "print a request with every field, and call nothing" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "the cell or capability to call; CELL@NODE: on that node",
	  .words = OPTS_CELL, .may_have_node = true },
	{ "METHOD", .help = "greet_many, GreetMany or Greeter.GreetMany",
	  .words = OPTS_METHOD },
	{ "REQUEST",
	  .help = "JSON; @FILE reads a file, - stdin (nothing: {}). Streams take one document a line, from stdin if there is no REQUEST",
	  .words = OPTS_FILE, .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell call greeter greet '{\"name\": \"Ada\"}'", "one call" },
	{ "cell call greeter greet_many '{\"name\": \"Ada\", \"count\": 3}'",
	  "one reply per line" },
	{ "cell call greeter greet_each < names.ndjson", "one request per line" },
	{ "cell call --example greeter greet", "what a request looks like" },
	{ "cell call greeter@node2 greet '{\"name\": \"Ada\"}'", "on another node" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell call",
	.summary = "call a method of a cell",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
	.offer = offer_schema,
};

/* One call in the making. */
struct job {
	struct command *command;
	const struct options *options;
	const char *cell;
	const struct schema_method *method;
	struct cell_ref ref;
	struct cell_call *call; /* with the deadline and the instance */
	struct cell_metadata metadata;
	struct cell_ticket *ticket; /* of --as */
	struct input input;
	struct cell_stream *stream;
	bool is_sending; /* the other task still reads and sends */
	int bad_request; /* why the input could not be sent, if that was its own fault */
};

/* What every cell answers has a channel of its own, and so have Raft and `auth`. */
static uint8_t channel(const struct job *job)
{
	const char *name = job->method->full_name;

	if (starts_with(name, "cell.consensus.v1.") || starts_with(name, "cell.replica."))
		return CELL_CHANNEL_CONSENSUS;
	if (starts_with(job->method->full_name, "cell.ticket.v1."))
		return CELL_CHANNEL_TICKET;
	if (starts_with(job->method->full_name, "cell.issue.v1."))
		return CELL_CHANNEL_ISSUE;
	return job->method->service->is_common ? CELL_CHANNEL_OPS : CELL_CHANNEL_APP;
}

/* ---- messages ------------------------------------------------------------------------- */

static int encode(struct job *job, struct cell_call *call, const char *text, size_t len,
		  const char *name, const uint8_t **ret_bytes, size_t *ret_len)
{
	struct cell_error *err = cell_error_slot(call);
	json_t *value = NULL;
	int r = json_parse(&value, text, len, name, err);

	if (r == 0)
		r = json_to_bytes(job->method->in, value, 0, "request", cell_arena(call),
				  ret_bytes, ret_len, err);
	json_decref(value);
	return r;
}

/* A reply, or one item of a stream, which is one line. */
static int print(struct job *job, const uint8_t *bytes, size_t len, bool is_item)
{
	unsigned flags = job->options->emit_defaults ? CELL_JSON_DEFAULTS : 0;
	json_t *value;
	int r = json_from_bytes(job->method->out, bytes, len, flags, "reply", &value,
				cell_error_slot(job->call));

	if (r < 0)
		return r;
	if (!is_item)
		return command_json(job->command, value);
	r = out_json(stdout, value, false);
	json_decref(value);
	if (r == 0 && fflush(stdout) != 0)
		r = -errno;
	return r < 0 ? cell_refuse(job->call, r, "writing the result: %s", strerror(-r)) : 0;
}

/* ---- one request, one reply ---------------------------------------------------------------
 */

static int post(struct job *job, const struct cell_method *method, const struct cell_raw *in)
{
	struct ops_ping_message pong;
	int err = cell_post(job->call, &job->ref, method, in);

	/*
	 * We end at once, and with us the connection: what the cell has not taken by then is
	 * lost. It takes frames in order, so its answer to a ping says that it has.
	 */
	if (err == 0)
		(void)ops_ping(job->call, &(struct ops_ping_message){ 0 }, &pong);
	return err;
}

static int request_whole(struct job *job, const uint8_t **ret_bytes, size_t *ret_len)
{
	const char *text;
	size_t len;
	int err = input_whole(&job->input, job->call, &text, &len);

	return err ? err
		   : encode(job, job->call, text, len, job->input.name, ret_bytes, ret_len);
}

static bool is_near(const struct schema_method *method)
{
	const struct part marks = descriptor_of(method->options.bytes, method->options.len);

	return part_find(&marks, MARK_NEAR).field == MARK_NEAR;
}

static int unary(struct job *job)
{
	const struct cell_method method = {
		.name = job->method->full_name,
		.full_name = job->method->full_name,
		.hash = cell_method_hash(job->method->full_name),
		.channel = channel(job),
		.in = &cell_raw_type,
		.out = &cell_raw_type,
	};
	struct cell_raw in, out;
	int err = request_whole(job, &in.bytes, &in.len);

	if (err)
		return err;
	if (job->options->one_way)
		return post(job, &method, &in);
	if (is_near(job->method))
		err = steer_invoke(job->call, &job->ref, &method,
				   (struct cell_steer_marks){ .is_near = true }, &in, &out);
	else
		err = cell_invoke(job->call, &job->ref, &method, &in, &out);
	return err ? err : print(job, out.bytes, out.len, false);
}

/* ---- streams ----------------------------------------------------------------------------
 */

/* The text is kept, as that of the call's end would replace it. */
static int bad_request(struct job *job, int err, struct cell_call *call)
{
	job->bad_request = err;
	return command_fail(job->command, err, "%s", cell_error(call)->text);
}

/* Send what the input has, a line at a time; memory of a line is given back. */
static int send_all(struct job *job, struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	const uint8_t *bytes;
	const char *text;
	size_t text_len, len;
	int r;

	while ((r = input_line(&job->input, call, &text, &text_len)) == 0) {
		char name[80];

		(void)snprintf(name, sizeof name, "%.60s:%u", job->input.name,
			       job->input.line);
		r = encode(job, call, text, text_len, "request", &bytes, &len);
		if (r < 0)
			return bad_request(job,
					   cell_wrap(cell_error_slot(call), r, "%s", name),
					   call);
		r = cell_stream_send_bytes(job->stream, bytes, len);
		cell_rewind(call, mark);
		if (r < 0)
			return r;
	}
	return r < 0 ? bad_request(job, r, call) : cell_stream_close_send(job->stream);
}

/* The sender's task, while the main one prints replies. A bad request ends what is sent. */
static void on_send(struct cell_call *call, void *userdata)
{
	struct job *job = userdata;

	(void)send_all(job, call);
	if (job->bad_request)
		(void)cell_stream_close_send(job->stream);
	job->is_sending = false;
}

static int receive_all(struct job *job)
{
	const uint8_t *bytes;
	size_t len;
	int err = 0;

	while (!err && (bytes = cell_stream_recv_bytes(job->stream, &len)))
		err = print(job, bytes, len, true);
	return err;
}

static int streaming(struct job *job)
{
	const struct schema_method *m = job->method;
	unsigned flags = (m->client_streams ? CELL_METHOD_CLIENT_STREAM : 0u) |
			 (m->server_streams ? CELL_METHOD_SERVER_STREAM : 0u);
	const uint8_t *bytes = NULL;
	size_t len = 0;
	int err = m->client_streams ? 0 : request_whole(job, &bytes, &len), end_err;

	if (err)
		return err;
	job->stream = cell_stream_open_bytes(job->call, &job->ref, channel(job), m->full_name,
					     flags, bytes, len);
	if (m->client_streams && m->server_streams) {
		job->is_sending = true;
		err = cell_spawn_task(job->call, on_send, job);
	} else if (m->client_streams) {
		err = send_all(job, job->call);
		if (job->bad_request)
			return err;
		/* The server may answer before it has read all requests. */
		if (err == CELL_FAILED_PRECONDITION)
			err = 0;
	}
	if (err == 0 && m->server_streams)
		err = receive_all(job);
	end_err = cell_stream_end_bytes(job->stream, &bytes, &len);
	/* Why the stream ended says more than that an item could not be sent. */
	if (end_err || job->bad_request)
		err = job->bad_request ? job->bad_request : end_err;
	return err || m->server_streams ? err : print(job, bytes, len, false);
}

/* ---- what travels with the call ------------------------------------------------------- */

/* *TICKET becomes USER's. If there is one already, the new one is its successor. */
static int impersonate(struct cell_call *call, const char *user, struct cell_ticket **ticket)
{
	const struct cell_bytes old =
		*ticket ? ticket_bytes(*ticket) : (struct cell_bytes){ 0 };
	const struct ticket_impersonation request = { .user = user,
						      .n_renews = old.len,
						      .renews = old.at };
	struct cell_ticket *fresh;
	struct ticket_ticket reply;
	int r = ticket_tickets_impersonate(cell_to(call, AUTH_CELL, 0), &request, &reply);

	if (r == 0)
		r = ticket_verify(call,
				  (struct cell_bytes){ .at = reply.signed_,
						       .len = reply.n_signed },
				  &fresh);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "--as %s", user);
	ticket_unref(*ticket);
	*ticket = fresh;
	return 0;
}

/* A stream may outlast its ticket. Its server then asks for the successor. */
static void on_renew(struct cell_call *call, void *userdata)
{
	struct cell_ticket *ticket = userdata;

	while (cell_sleep_ms(call, ticket_left_ms(ticket) * 3 / 5) == 0 &&
	       impersonate(call, ticket_user(ticket), &ticket) == 0)
		continue;
	ticket_unref(ticket);
}

static int add_user(struct job *job)
{
	int r = impersonate(job->call, job->options->user, &job->ticket);

	if (r < 0)
		return r;
	job->call = cell_with_ticket(job->call, job->ticket);
	return job->method->client_streams || job->method->server_streams
		       ? cell_spawn_task(command_call(job->command), on_renew,
					 ticket_ref(job->ticket))
		       : 0;
}

static int add_context(struct job *job)
{
	const struct options *o = job->options;
	struct cell_entry values[OPTS_LIST_MAX];

	for (size_t i = 0; i < o->values.n; i++) {
		const char *word = o->values.items[i], *equals = strchr(word, '=');

		if (!equals)
			return command_fail(job->command, CELL_INVALID_ARGUMENT,
					    "--value %s: write NAME=TEXT", word);
		values[i] =
			(struct cell_entry){ cell_arena_strndup(cell_arena(job->call), word,
								(size_t)(equals - word)),
					     equals + 1, strlen(equals + 1) };
	}
	if (o->values.n)
		job->call = cell_with_values(job->call,
					     (struct cell_entries){ values, o->values.n });
	if (o->key)
		job->call = cell_with_key(job->call, o->key, strlen(o->key));
	if (o->metadata)
		job->call = cell_with_metadata(job->call, &job->metadata);
	return o->user && !o->example ? add_user(job) : 0;
}

static const char *in_base64(struct job *job, const struct cell_entry *entry)
{
	char *text = cell_arena_alloc(cell_arena(job->call), TEXT_BASE64_SIZE(entry->len));

	if (text)
		text_base64_encode(text, (const uint8_t *)entry->value, entry->len);
	return text ? text : "";
}

static void print_list(struct job *job, const char *what, struct cell_entries list)
{
	for (size_t i = 0; i < list.n; i++) {
		const struct cell_entry *entry = &list.items[i];

		command_note(job->command, "%s %s: %s", what, entry->name,
			     len_before(entry->name, "-bin") ? in_base64(job, entry)
							     : entry->value);
	}
}

/* A line for each bad field. False if the error lists none. */
static bool print_faults(struct job *job)
{
	struct rpc_bad_request bad = { 0 };
	char field[256], why[1024];

	if (!cell_error_detail(job->call, &rpc_bad_request_type, &bad))
		return false;
	for (size_t i = 0; i < bad.n_field_violations; i++)
		command_note(job->command, "bad field %s: %s",
			     out_plain(field, sizeof field, bad.field_violations[i].field),
			     out_plain(why, sizeof why, bad.field_violations[i].description));
	return bad.n_field_violations;
}

/* The key, unique index or reference that a write broke. False if the error names none. */
static bool print_violation(struct job *job)
{
	struct table_violation broken;
	const char *text;
	char plain[1024];

	if (!cell_error_detail(job->call, &table_violation_type, &broken))
		return false;
	text = broken.table;
	for (size_t i = 0; text && i < broken.n_columns; i++)
		text = cell_arena_printf(cell_arena(job->call), "%s%s%s%s", text,
					 i ? ", " : "(", broken.columns[i],
					 i + 1 < broken.n_columns ? "" : ")");
	if (text)
		command_note(job->command, "broken rule: %s",
			     out_plain(plain, sizeof plain, text));
	return text;
}

static void print_details(struct job *job, const struct schema *schema)
{
	struct cell_entries details = cell_error_details(job->call);

	for (size_t i = 0; i < details.n; i++) {
		const struct cell_entry *detail = &details.items[i];
		const struct schema_message *type = schema_message(schema, detail->name);
		json_t *value = NULL;
		char *text = NULL;

		if (!type && strcmp(detail->name, rpc_bad_request_type.name) == 0 &&
		    print_faults(job))
			continue;
		if (!type && strcmp(detail->name, table_violation_type.name) == 0 &&
		    print_violation(job))
			continue;
		if (type && json_from_bytes(type, (const uint8_t *)detail->value, detail->len,
					    0, "detail", &value, NULL) == 0)
			text = out_json_text(value, false);
		command_note(job->command, "detail %s%s%s", detail->name,
			     text || detail->len ? ": " : "",
			     text ? text : in_base64(job, detail));
		free(text);
		json_decref(value);
	}
}

/* ---- the command --------------------------------------------------------------------------
 */

static int example(struct job *job)
{
	return command_json(job->command, json_example(job->method->in));
}

static int run(struct job *job)
{
	const struct options *o = job->options;
	const char *request = command_arg(job->command, 2);
	bool is_stream = job->method->client_streams || job->method->server_streams;
	int err;

	if (o->example)
		return example(job);
	if (o->one_way && is_stream)
		return command_fail(job->command, CELL_INVALID_ARGUMENT,
				    "%s is a streaming method and cannot be one-way",
				    job->method->name);
	if (!request)
		request = job->method->client_streams ? "-" : "{}";
	err = input_open(&job->input, job->call, request);
	if (err)
		return err;
	if (job->method->client_streams && job->input.fd == STDIN_FILENO &&
	    isatty(STDIN_FILENO))
		command_note(job->command, "type one request per line; Ctrl-D ends");
	err = is_stream ? streaming(job) : unary(job);
	/* A task that waits for stdin cannot be told to stop: the process just ends. */
	if (!job->is_sending)
		input_close(&job->input);
	return err;
}

/* Later releases gave these services' cells more methods of the same names. */
static const char *const first_services[] = { "cell.deploy.v1.Agent",
					      "cell.witness.v1.Witness", "cell.blob.v1.Blob",
					      "cell.security.v1.Security" };

static int method_find(struct command *command, const struct schema *schema,
		       const struct schema_method **ret_method)
{
	const char *text = command_arg(command, 1);
	const int err = schema_find_method(schema, text, ret_method,
					   cell_error_slot(command_call(command)));

	if (err != CELL_INVALID_ARGUMENT)
		return err;
	for (size_t i = 0; i < sizeof first_services / sizeof *first_services; i++)
		if (schema_find_method(schema,
				       command_text(command, "%s/%s", first_services[i],
						    text),
				       ret_method, &(struct cell_error){ 0 }) == 0)
			return 0;
	return err;
}

static int call(struct command *command, const struct options *o)
{
	struct cell_call *root = command_call(command);
	struct job job = { .command = command,
			   .options = o,
			   .cell = command_arg(command, 0) };
	struct cell_call *limited;
	struct schema *schema = NULL;
	int err;

	limited = o->timeout_ns ? cell_within_ms(root, o->timeout_ns / 1000000) : root;
	job.call = cell_to(limited, job.cell, o->instance);
	job.ref = (struct cell_ref)CELL_REF(job.cell);
	err = node_schema(limited, job.cell, o->instance, &schema);
	if (err == 0)
		err = method_find(command, schema, &job.method);
	if (err == 0)
		err = add_context(&job);
	if (err == 0) {
		err = run(&job);
		print_list(&job, "header", job.metadata.headers);
		print_list(&job, "trailer", job.metadata.trailers);
		print_details(&job, schema);
		if (err == CELL_UNAUTHENTICATED && !o->user &&
		    strstr(cell_error(root)->text, " needs a user"))
			command_note(command, "to call for a user, add --as USER");
	}
	command->keeps_call = job.is_sending;
	if (!job.is_sending)
		ticket_unref(job.ticket);
	schema_release(schema);
	return err;
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	command.shows_status = true;
	return command_end(&command, call(&command, &o));
}
