/* The conformance client in C: see conformance.proto. */
#include "describe.h"
#include "messages.h"

/* One command while it is executed. */
struct job {
	struct conformance_command command;
	struct cell_call *plain; /* to the command's cell */
	struct cell_call *call;  /* the same with the command's timeout */
	struct conformance_report report;
	struct conformance_response *responses;
	const char **descriptions;
	struct cell_event done;
};

static void keep(struct job *job, const struct conformance_response *response)
{
	cell_assert(job->report.n_responses < job->command.n_requests);
	message_copy(job->call, &conformance_response_type, response,
		     &job->responses[job->report.n_responses++]);
	if (response->values)
		job->descriptions[job->report.n_descriptions++] =
			values_describe(job->call, response->values);
}

static int meanwhile(struct job *job)
{
	struct conformance_response dropped;
	int r = 0;

	if (job->command.meanwhile)
		r = conformance_unary(job->plain, job->command.meanwhile, &dropped);
	return r == 0 && job->command.cancel ? CELL_CANCELLED : r;
}

static int unary(struct job *job)
{
	size_t n = job->command.n_requests;
	struct conformance_unary_future *futures = zeros_new(job->call, n * sizeof *futures);
	struct conformance_response response;
	int r;

	for (size_t i = 0; i < n; i++)
		futures[i] = conformance_unary_start(job->call, &job->command.requests[i]);
	r = meanwhile(job);
	for (size_t i = 0; r == 0 && i < n; i++) {
		r = conformance_unary_wait(&futures[i], &response);
		if (r == 0)
			keep(job, &response);
	}
	return r;
}

static int idempotent(struct job *job)
{
	size_t n = job->command.n_requests;
	struct conformance_idempotent_future *futures = zeros_new(job->call, n * sizeof *futures);
	struct conformance_response response;
	int r = 0;

	for (size_t i = 0; i < n; i++)
		futures[i] = conformance_idempotent_start(job->call, &job->command.requests[i]);
	for (size_t i = 0; r == 0 && i < n; i++) {
		r = conformance_idempotent_wait(&futures[i], &response);
		if (r == 0)
			keep(job, &response);
	}
	return r;
}

static int notify(struct job *job)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < job->command.n_requests; i++)
		r = job->command.rpc == CONFORMANCE_COMMAND_RPC_NOTIFY
			    ? conformance_notify(job->call, &job->command.requests[i])
			    : conformance_notify_post(job->call, &job->command.requests[i]);
	return r;
}

static int download(struct job *job)
{
	struct conformance_requests all = { job->command.n_requests, job->command.requests };
	struct conformance_download_cursor cursor = conformance_download(job->call, &all);
	const struct conformance_response *response;
	int r = 0, status;

	while (r == 0 && (response = conformance_download_next(&cursor))) {
		keep(job, response);
		if (job->report.n_responses == 1)
			r = meanwhile(job);
	}
	status = conformance_download_end(&cursor);
	return r < 0 ? r : status;
}

static int upload(struct job *job)
{
	struct conformance_upload_stream stream = conformance_upload_open(job->call);
	struct conformance_responses all;
	int r = 0;

	while (r == 0 && job->report.sent < job->command.n_requests)
		r = conformance_upload_send(&stream, &job->command.requests[job->report.sent++]);
	r = conformance_upload_close(&stream, &all);
	for (size_t i = 0; r == 0 && i < all.n_responses; i++)
		keep(job, &all.responses[i]);
	return r;
}

static int converse(struct job *job)
{
	struct conformance_converse_stream stream = conformance_converse_open(job->call);
	const struct conformance_response *response;

	/* A failure ends the responses, and closing returns it. */
	for (size_t i = 0;; i++) {
		if (i < job->command.n_requests)
			(void)conformance_converse_send(&stream, &job->command.requests[i]);
		else
			(void)conformance_converse_close_send(&stream);
		response = conformance_converse_recv(&stream);
		if (!response)
			return conformance_converse_close(&stream);
		keep(job, response);
	}
}

static int (*const rpcs[])(struct job *) = {
	[CONFORMANCE_COMMAND_RPC_UNARY] = unary,
	[CONFORMANCE_COMMAND_RPC_IDEMPOTENT] = idempotent,
	[CONFORMANCE_COMMAND_RPC_NOTIFY] = notify,
	[CONFORMANCE_COMMAND_RPC_NOTIFY_ONE_WAY] = notify,
	[CONFORMANCE_COMMAND_RPC_DOWNLOAD] = download,
	[CONFORMANCE_COMMAND_RPC_UPLOAD] = upload,
	[CONFORMANCE_COMMAND_RPC_CONVERSE] = converse,
};

static void add_context(struct job *job, struct cell_metadata *metadata)
{
	const struct conformance_command *command = &job->command;
	struct cell_entries values = { .n = command->n_named_values };
	struct cell_entry *items = zeros_new(job->call, values.n * sizeof *items);

	for (size_t i = 0; i < values.n; i++) {
		const struct conformance_named_value *one = &command->named_values[i];

		items[i] = (struct cell_entry){ one->name, (const char *)one->value,
						one->n_value };
	}
	values.items = items;
	if (values.n)
		job->call = cell_with_metadata(cell_with_values(job->call, values), metadata);
	if (command->n_idempotency_key)
		job->call = cell_with_key(job->call, command->idempotency_key,
					  command->n_idempotency_key);
}

static void report_metadata(struct cell_call *call, struct conformance_report *report,
			    const struct cell_metadata *metadata)
{
	size_t n_headers = metadata->headers.n, n = n_headers + metadata->trailers.n;
	struct conformance_named_value *all = zeros_new(call, n * sizeof *all);

	for (size_t i = 0; i < n; i++) {
		const struct cell_entry *one =
			i < n_headers ? &metadata->headers.items[i]
				      : &metadata->trailers.items[i - n_headers];

		all[i] = (struct conformance_named_value){
			.name = one->name,
			.n_value = one->len,
			.value = (const uint8_t *)one->value
		};
	}
	report->n_metadata = n;
	report->metadata = all;
}

/* The other runtimes give their programs no line ends. */
static const char *error_line(struct cell_call *call)
{
	char *text = cell_arena_strdup(cell_arena(call), cell_error_text(call));

	for (char *at = text; (at = strchr(at, '\n'));)
		*at = ' ';
	return text;
}

/* Each command is a task. Its end cancels the calls that it did not wait for. */
static void execute(struct cell_call *call, void *userdata)
{
	struct job *job = userdata;
	const struct conformance_command *command = &job->command;
	struct conformance_report report;
	struct conformance_status status, detail;
	struct cell_metadata metadata = { 0 };

	if (command->n_trace)
		cell_call_set_trace(call, command->trace);
	job->plain = cell_to(call, command->cell, 0);
	job->call = command->timeout_ms ? cell_within_ms(job->plain, command->timeout_ms) : job->plain;
	add_context(job, &metadata);
	job->responses = zeros_new(call, command->n_requests * sizeof *job->responses);
	job->descriptions = zeros_new(call, command->n_requests * sizeof *job->descriptions);

	status.code = cell_status_to_wire(rpcs[command->rpc](job));
	status.text = error_line(call);

	report = job->report;
	report.status = status.code ? &status : NULL;
	report.detail =
		cell_error_detail(call, &conformance_status_type, &detail) ? &detail : NULL;
	report_metadata(call, &report, &metadata);
	report.responses = job->responses;
	report.descriptions = job->descriptions;
	message_write(call, &conformance_report_type, &report);
	cell_event_set(&job->done);
}

int main(void)
{
	struct cell_call *call = cell_open("conformance-client");
	struct cell_arena_mark mark = cell_mark(call);
	struct job job = { 0 };
	int r = 0;

	while (r == 0 && message_read(call, &conformance_command_type, &job.command)) {
		job.report = (struct conformance_report){ 0 };
		r = cell_spawn_task(call, execute, &job);
		if (r == 0)
			r = cell_event_wait(call, &job.done);
		cell_rewind(call, mark);
	}
	return cell_exit(call, r);
}
