/* cell jobs: tasks, schedules and workflows. See cell-jobs(1). */
#include "client/signal_text.h"
#include "input_plan.h"
#include "jobs.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/deliver.h>
#include <cell/internal/hold_command.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/show.h>
#include <cell/json.h>

#define ALL_TIMEOUT_MS 600000 /* for --all */
#define LIST_MAX       10000
#define STATES         "waiting|running|paused|done|failed|cancelled"

struct options {
	const char *state, *id;
	uint64_t limit, delay_ns;
	bool all, force, wait, shows_secrets;
};

#define AT(member) offsetof(struct options, member)
#define JOB        "JOB", .help = "PROGRAM/NAME, as `cell jobs list` shows it"
#define ID         "ID", .help = "of a run"
#define STATE                                                                                \
	's', "state", OPTS_TEXT, AT(state), .value = "STATE", .choices = STATES,             \
		.help = "only runs in this state"
#define SECRETS                                                                              \
	0, "show-secrets", OPTS_FLAG, AT(shows_secrets), .help = "also print secret members"

static const struct opts_argument job_and_id[] = { { JOB }, { ID }, { 0 } };
static const struct opts_argument job_or_all[] = { { JOB },
						   { ID, .is_optional = true },
						   { 0 } };

static const struct opts_command list_table = {
	.name = "list",
	.summary = "show all jobs, or the runs of one",
	.options = (const struct opts_option[]){ { STATE },
						 { 'n', "limit", OPTS_NUMBER, AT(limit),
						   .value = "N", .min = 1, .max = LIST_MAX,
						   .help = "at most so many runs (100)" },
						 { 0 } },
	.arguments =
		(const struct opts_argument[]){
			{ "JOB", .help = "PROGRAM/NAME for its runs, or PROGRAM for its jobs",
			  .is_optional = true },
			{ 0 } },
};
static const struct opts_command show_verb = {
	.name = "show",
	.summary = "show a run and its steps",
	.options = (const struct opts_option[]){ { SECRETS }, { 0 } },
	.arguments = job_and_id,
};
static const struct opts_command run_table = {
	.name = "run",
	.summary = "start a run, and print its id",
	.options =
		(const struct opts_option[]){
			{ 0, "id", OPTS_TEXT, AT(id), .value = "ID",
			  .help = "its id; a job with `unique` needs it" },
			{ 0, "delay", OPTS_DURATION, AT(delay_ns), .value = "TIME",
			  .help = "start it so much later" },
			{ 'w', "wait", OPTS_FLAG, AT(wait),
			  .help = "wait for its end, and show it" },
			{ SECRETS },
			{ 0 } },
	.arguments = (const struct opts_argument[]){ { JOB },
						     { "REQUEST", .help = "as JSON ({})",
						       .is_optional = true },
						     { 0 } },
};
static const struct opts_command retry_table = {
	.name = "retry",
	.summary = "try a failed, paused or cancelled run again",
	.options =
		(const struct opts_option[]){
			{ 'a', "all", OPTS_FLAG, AT(all),
			  .help = "all failed tasks or paused workflows" },
			{ STATE },
			{ 'f', "force", OPTS_FLAG, AT(force),
			  .help = "also after a restore, or if it owes a step" },
			{ 0 } },
	.arguments = job_or_all,
};
static const struct opts_command cancel_table = {
	.name = "cancel",
	.summary = "end a run; a workflow undoes its steps",
	.options =
		(const struct opts_option[]){
			{ 'a', "all", OPTS_FLAG, AT(all), .help = "all unfinished runs" },
			{ STATE },
			{ 'f', "force", OPTS_FLAG, AT(force), .help = "undo nothing" },
			{ 0 } },
	.arguments = job_or_all,
};
static const struct opts_command signal_table = {
	.name = "signal",
	.summary = "send a signal to a run of a workflow",
	.arguments =
		(const struct opts_argument[]){
			{ JOB },
			{ ID },
			{ "NAME", .help = "of the signal" },
			{ "TEXT", .help = "that the workflow gets", .is_optional = true },
			{ 0 } },
};
static const struct opts_argument job_only[] = { { JOB }, { 0 } };
static const struct opts_command hold_table = {
	.name = "hold",
	.summary = "keep the runs of a job, and start none",
	.arguments = job_only,
};
static const struct opts_command release_table = {
	.name = "release",
	.summary = "end a hold, and start the runs that are due",
	.arguments = job_only,
};
static const struct opts_command forget_table = {
	.name = "forget",
	.summary = "stop calling a program that is gone",
	.arguments = (const struct opts_argument[]){ { "PROGRAM", .help = "a cell's name" },
						     { 0 } },
};

static const struct opts_command table = {
	.name = "cell jobs",
	.summary = "show and steer tasks, schedules and workflows",
	.text = "The attributes of jobs-macros(7) make them.",
	.examples =
		(const struct opts_example[]){
			{ "cell jobs", "list the jobs, and count their runs" },
			{ "cell jobs list --state failed shop/send",
			  "see what has gone wrong" },
			{ "cell jobs run shop/report", "start a schedule now" },
			{ 0 } },
	.commands =
		(const struct opts_command *const[]){
			&list_table, &show_verb, &run_table, &retry_table, &cancel_table,
			&signal_table, &hold_table, &release_table, &forget_table, NULL },
	.stands_alone = true,
	.has_json = true,
};

/* ---- showing ---- */

#define REPEATS         "repeats finished steps that were not undone, under a new jobs_key(): %s"
#define DAY(key, title) { key, title, SHOW_DAY, .none = "-" }

static const struct show job_rows = {
	.rows = "jobs",
	.columns = { { .key = "job" },
		     { .key = "kind" },
		     { "schedule", .leaves = 2 },
		     DAY("next_us", "NEXT"),
		     { .key = "waiting" },
		     { .key = "running" },
		     { "paused", .style_if_set = OUT_BAD },
		     { .key = "done" },
		     { "failed", .style_if_set = OUT_BAD },
		     { "cancelled", .leaves = 1 } },
	.none = "no program with jobs has started; see jobs-macros(7)",
};
static const struct show run_rows = {
	.rows = "runs",
	.columns = { { "id", .as = SHOW_TEXT },
		     { .key = "state" },
		     { "created_us", "AGE", .as = SHOW_AGE },
		     DAY("due_us", "DUE"),
		     { .key = "attempts" },
		     { "waits_for", "WAITS", .leaves = 1 },
		     { "error", .may_shrink = true } },
	.none = "no runs",
};
static const struct show_column step_columns[] = {
	{ .key = "kind" },
	{ .key = "name" },
	{ .key = "count" },
	DAY("at_us", "AT"),
	{ .key = "status" },
	{ "text", .may_shrink = true },
	{ 0 },
};

/* NAME is one of STATES, or NULL for any. */
static enum jobs_state state_of(const char *name)
{
	static const char *const names[] = {
		[JOBS_STATE_WAITING] = "waiting", [JOBS_STATE_RUNNING] = "running",
		[JOBS_STATE_PAUSED] = "paused",   [JOBS_STATE_DONE] = "done",
		[JOBS_STATE_FAILED] = "failed",   [JOBS_STATE_CANCELLED] = "cancelled",
	};

	if (!name)
		return JOBS_STATE_ANY;
	for (enum jobs_state it = JOBS_STATE_WAITING; it <= JOBS_STATE_CANCELLED; it++)
		if (strcmp(names[it], name) == 0)
			return it;
	return JOBS_STATE_ANY;
}

static int list_runs(struct command *command, const struct jobs_query *query)
{
	struct jobs_run_list runs;
	int err = jobs_list_runs(command_call(command), query, &runs);

	if (err)
		return err;
	err = show_reply(command, &jobs_run_list_type, &runs, &run_rows);
	for (size_t i = 0; !err && i < runs.n_runs; i++)
		if (runs.runs[i].is_cancel_pending)
			command_note(command, "the cancel of run '%s' is pending",
				     runs.runs[i].id);
	for (size_t i = 0; !err && i < runs.n_runs; i++)
		if (*runs.runs[i].owes)
			command_note(command, "run '%s': %s", runs.runs[i].id,
				     runs.runs[i].owes);
	if (!err && runs.more)
		command_note(command, "there are more; use --state or --limit");
	return err;
}

static int list(struct command *command, const struct jobs_query *query)
{
	struct jobs_job_list jobs;
	int err;

	if (query->job && strchr(query->job, '/'))
		return list_runs(command, query);
	if (query->state)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--state needs a job, as PROGRAM/NAME");
	err = jobs_list(command_call(command), query, &jobs);
	if (err)
		return err;
	if (query->job && !jobs.n_jobs)
		return command_fail(command, CELL_NOT_FOUND,
				    "'%s' has no jobs; `cell jobs list` shows all",
				    query->job);
	err = show_reply(command, &jobs_job_list_type, &jobs, &job_rows);
	if (err)
		return err;
	for (size_t i = 0; i < jobs.n_jobs; i++)
		if (*jobs.jobs[i].trouble)
			command_note(command, "warning: %s", jobs.jobs[i].trouble);
		else if (jobs.jobs[i].is_held)
			command_note(command, "%s is held", jobs.jobs[i].job);
	return 0;
}

static void schema_freep(struct cell_json_schema **schema)
{
	cell_json_schema_free(*schema);
}

/* JSON's null if the job is gone, or its message has changed too much. */
static json_t *message_json(struct cell_call *call, const struct jobs_details *details,
			    const char *type, struct cell_bytes bytes, unsigned flags)
{
	cell_cleanup(schema_freep) struct cell_json_schema *schema = NULL;
	struct cell_error err;
	const char *text;

	if (cell_json_schema_new(&schema, details->schema, details->n_schema, &err) < 0 ||
	    cell_json_from_bytes(schema, type, bytes.at, bytes.len,
				 CELL_JSON_PROTO_NAMES | flags, cell_arena(call), &text,
				 &err) < 0)
		return json_null();
	return json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL) ?: json_null();
}

/* One line of a run, unless VALUE is empty. A KEY that ends in "_us" has a time. */
static void member_print(const struct command *command, const char *key, const json_t *value)
{
	const char *unit = strstr(key, "_us");
	char time[TEXT_TIME_SIZE], *json;
	const char *text;

	if (unit) {
		const int64_t us = json_integer_value(value);

		if (us)
			out_print(&command->out, OUT_PLAIN, "%-10.*s%s\n", (int)(unit - key),
				  key, time_print(time, us / 1000000 * 1000000));
		return;
	}
	json = out_json_text(value, false);
	text = json_is_string(value) ? json_string_value(value) : json;
	if (text && *text && !json_is_null(value))
		out_print(&command->out, OUT_PLAIN, "%-10s%s\n", key, text);
	free(json);
}

static void run_print(const struct command *command, const json_t *run)
{
	static const char *const keys[] = { "id",       "state",    "created_us", "due_us",
					    "ended_us", "attempts", "waits_for",  "node",
					    "status",   "error",    "owes",       "input",
					    "output" };
	const char *repeats = json_string_value(json_object_get(run, "repeats"));

	for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
		member_print(command, keys[i], json_object_get(run, keys[i]));
	if (json_is_true(json_object_get(run, "is_cancel_late")))
		out_print(&command->out, OUT_PLAIN, "%-10s%s\n", "cancel", "came too late");
	if (json_is_true(json_object_get(run, "is_cancel_pending")))
		out_print(&command->out, OUT_PLAIN, "%-10s%s\n", "cancel", "pending");
	if (repeats && *repeats)
		out_print(&command->out, OUT_PLAIN, "%-10s" REPEATS "\n", "retry", repeats);
	if (!json_array_size(json_object_get(run, "steps")))
		return;
	out_print(&command->out, OUT_PLAIN, "\n");
	show_table(&command->out, json_object_get(run, "steps"), step_columns);
}

static int show(struct command *command, const struct options *options,
		const struct jobs_query *query)
{
	const unsigned flags = options->shows_secrets ? 0 : CELL_JSON_HIDE_SECRETS;
	struct cell_call *call = command_call(command);
	struct cell_bytes request, reply;
	struct jobs_details it;
	json_t *run, *steps, *output = json_null();
	int err;

	if (!*query->id)
		return command_fail(command, CELL_INVALID_ARGUMENT, "the ID is empty");
	err = jobs_show(call, query, &it);
	if (err)
		return err;
	request = (struct cell_bytes){ .at = it.input, .len = it.n_input };
	reply = (struct cell_bytes){ .at = it.output, .len = it.n_output };
	err = personal_message_show(call, options->shows_secrets, &request)
		      ?: personal_message_show(call, options->shows_secrets, &reply);
	if (err)
		return err;
	run = show_value(&jobs_run_type, it.run, NULL);
	steps = show_value(&jobs_details_type, &it, "steps");
	(void)json_object_set_new(run, "input",
				  message_json(call, &it, it.input_type, request, flags));
	if (it.run->state == JOBS_STATE_DONE)
		output = message_json(call, &it, it.output_type, reply, flags);
	(void)json_object_set_new(run, "output", output);
	(void)json_object_update_new(run, steps);
	if (command->is_json)
		return command_json(command, run);
	run_print(command, run);
	json_decref(run);
	return 0;
}

/* ---- steering ---- */

static int request_seal(struct cell_call *call, const struct jobs_details *types,
			struct jobs_order *order)
{
	struct cell_bytes input = { .at = order->input, .len = order->n_input };
	const struct cell_personal_plan *plan = NULL;
	const int err =
		input_plan(call, types, &plan)
			?: cell_personal_seal_message(call, plan, CELL_PERSONAL_SEAL, &input);

	order->input = input.at;
	order->n_input = input.len;
	return err;
}

static int signal_send(struct cell_call *call, struct jobs_sending signal)
{
	const struct jobs_query query = { .job = signal.job, .id = signal.id };
	const struct cell_personal_plan *plan;
	struct jobs_details run;
	struct cell_bytes input;
	int err;

	/* Signal says what is wrong with the job or the id. */
	if (!signal.text || jobs_show(call, &query, &run) < 0)
		return jobs_signal(call, &signal);
	input = (struct cell_bytes){ .at = run.input, .len = run.n_input };
	err = input_plan(call, &run, &plan)
		      ?: cell_jobs_signal_seal(call, plan, input, &signal);
	return err ?: jobs_signal(call, &signal);
}

static int request_read(struct cell_call *call, const char *text, struct jobs_order *order)
{
	cell_cleanup(schema_freep) struct cell_json_schema *schema = NULL;
	struct jobs_details types;
	int err = jobs_show(call, &(struct jobs_query){ .job = order->job }, &types);

	/* Start says that the job is gone. */
	if (err || !types.n_schema)
		return err;
	err = cell_json_schema_new(&schema, types.schema, types.n_schema,
				   cell_error_slot(call));
	if (err)
		return err;
	return cell_json_to_bytes(schema, types.input_type, text, strlen(text),
				  CELL_JSON_COMMON_TIMES, cell_arena(call), &order->input,
				  &order->n_input, cell_error_slot(call))
		       ?: request_seal(call, &types, order);
}

static int wait_and_show(struct command *command, const struct options *options,
			 const struct jobs_query *query)
{
	struct jobs_details ended;
	int err;

	do
		err = jobs_wait(command_call(command), query, &ended);
	while (err == CELL_DEADLINE_EXCEEDED);
	if (err)
		return err;
	err = show(command, options, query);
	if (!err && ended.run->state != JOBS_STATE_DONE)
		return command_fail(command, CELL_UNKNOWN, "the run has not succeeded");
	return err;
}

static int run(struct command *command, const struct options *options)
{
	struct jobs_order order = { .job = command_arg(command, 0),
				    .id = options->id,
				    .delay_us = options->delay_ns / 1000 };
	struct cell_call *call = command_call(command);
	struct jobs_run started;
	int err = request_read(call, command_arg(command, 1) ?: "{}", &order);

	if (err)
		return err;
	err = jobs_start(call, &order, &started);
	if (err)
		return err;
	if (options->wait)
		return wait_and_show(command, options,
				     &(struct jobs_query){ .job = order.job,
							   .id = started.id,
							   .state = JOBS_STATE_PAUSED });
	if (command->is_json)
		return command_json(command, show_value(&jobs_run_type, &started, NULL));
	out_print(&command->out, OUT_PLAIN, "%s\n", started.id);
	return 0;
}

static bool selection_is_valid(const struct options *options, const struct jobs_query *query)
{
	if (options->all)
		return !query->id;
	return query->id && *query->id && !query->state;
}

/* A running step finishes, and the last one may end the run. */
static int cancel_check(struct command *command, const struct jobs_query *query,
			bool was_paused)
{
	struct jobs_details details;

	if (jobs_show(command_call(command), query, &details) < 0 || !details.run)
		return 0;
	if (details.run->state == JOBS_STATE_DONE) {
		/* The caller is told here, so health need not tell. */
		if (!*details.run->owes)
			(void)jobs_cancel(command_call(command), query,
					  &(struct jobs_changed){ 0 });
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "the run is done: its last step had begun");
	}
	/* It has failed since the command began. */
	if (*details.run->owes && !was_paused && !query->force)
		command_warn_always(command, "%s", details.run->owes);
	if (details.run->state == JOBS_STATE_RUNNING && !was_paused)
		command_note(
			command,
			"warning: if the run is in its last step, it may still end as done; "
			"`cell health` then says so");
	return 0;
}

/* The run that a cancel names, as it is before; or NULL. */
static const struct jobs_run *run_before(struct cell_call *call,
					 const struct jobs_query *query)
{
	struct jobs_details details;

	return jobs_show(call, query, &details) == 0 ? details.run : NULL;
}

/* A second cancel is refused, and takes the run out of health. */
static int late_cancel_dismiss(struct command *command, const struct jobs_query *query)
{
	struct jobs_changed changed = { 0 };
	const int err = jobs_cancel(command_call(command), query, &changed);

	if (err != CELL_FAILED_PRECONDITION)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&jobs_changed_type, &changed, NULL));
	command_note(command, "the run stays done, and leaves `cell health`");
	return 0;
}

/* A cancel of all runs leaves those paused that cannot finish their step. */
static void stuck_warn(struct command *command, const struct jobs_query *query)
{
	const struct jobs_query paused = { .job = query->job,
					   .state = JOBS_STATE_PAUSED,
					   .limit = LIST_MAX };
	struct jobs_run_list list;

	if ((query->state && query->state != JOBS_STATE_PAUSED) ||
	    jobs_list_runs(command_call(command), &paused, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_runs; i++)
		if (list.runs[i].is_cancel_pending)
			command_warn_always(
				command,
				"run '%s' stays paused; if it cannot finish its step, "
				"`cell jobs cancel` with its id does without that step: %s",
				list.runs[i].id, list.runs[i].error);
}

/* A retry of all runs leaves those that owe a step. */
static void debts_warn(struct command *command, const struct jobs_query *query)
{
	struct jobs_run_list list;

	if (!query->state || jobs_list_runs(command_call(command), query, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_runs; i++)
		if (!list.runs[i].has_dropped_step && query->state == JOBS_STATE_CANCELLED)
			command_warn_always(
				command,
				"run '%s' stays cancelled; a retry with its id says why",
				list.runs[i].id);
		else if (list.runs[i].has_dropped_step)
			command_warn_always(
				command,
				"a retry of run '%s' needs --force, as it would repeat "
				"an effect under a new jobs_key(): %s",
				list.runs[i].id, list.runs[i].owes);
}

/* A forced retry forgets the steps that its runs owe. */
static void forgotten_debts_warn(struct command *command, const struct jobs_query *query)
{
	struct cell_call *call = command_call(command);
	struct jobs_run_list list = { 0 };

	if (query->id && *query->id) {
		list.runs = run_before(call, query);
		list.n_runs = list.runs != NULL;
	} else if (!query->state || jobs_list_runs(call, query, &list) < 0) {
		return;
	}
	for (size_t i = 0; i < list.n_runs; i++)
		if (list.runs[i].has_dropped_step)
			command_warn_always(
				command, "run '%s' starts anew, and leaves `cell health`: %s",
				list.runs[i].id, list.runs[i].owes);
}

/* A cancel has named the run that was as BEFORE. */
static int cancel_explain(struct command *command, const struct jobs_query *query,
			  const struct jobs_run *before)
{
	const bool was_paused = before && before->state == JOBS_STATE_PAUSED;

	if (before && before->has_dropped_step) {
		command_warn_always(command, "the run leaves `cell health`: %s",
				    before->owes);
		return 0;
	}
	if (before && before->state == JOBS_STATE_CANCELLED && *before->owes)
		command_warn_always(command, "%s", before->owes);
	if (was_paused && *before->owes)
		command_warn_always(command, "%s; it gets no undo, so undo it by hand",
				    before->owes);
	else if (was_paused && !query->force)
		command_warn_always(command, "a step that did not finish gets no undo: %s",
				    before->error);
	return cancel_check(command, query, was_paused);
}

static int change(struct command *command, const struct options *options,
		  const struct jobs_query *query)
{
	const bool is_retry = command->opts.command == &retry_table;
	const struct jobs_run *before = NULL;
	struct cell_call *call;
	struct jobs_changed changed;
	int err;

	if (!selection_is_valid(options, query))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give either an ID, or --all and perhaps --state");
	call = command_call(command);
	if (!is_retry && !options->all)
		before = run_before(call, query);
	if (before && before->is_cancel_late && *before->owes)
		command_warn_always(command, "%s", before->owes);
	if (before && before->is_cancel_late)
		return late_cancel_dismiss(command, query);
	if (is_retry && query->force)
		forgotten_debts_warn(command, query);
	if (options->all)
		call = cell_within_ms(call, ALL_TIMEOUT_MS);
	if (is_retry)
		err = jobs_retry(call, query, &changed);
	else
		err = jobs_cancel(call, query, &changed);
	if (!err && !is_retry && !options->all)
		err = cancel_explain(command, query, before);
	if (!err && !is_retry && options->all)
		stuck_warn(command, query);
	if (!err && is_retry && options->all)
		debts_warn(command, query);
	if (!err && *changed.repeats)
		command_warn_always(command, "the retry " REPEATS, changed.repeats);
	if (!err && !is_retry && query->force && changed.runs)
		command_warn_always(
			command,
			"--force runs no undo; `cell jobs show` lists the steps that "
			"stay, but not a running one, which may still have its effect");
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&jobs_changed_type, &changed, NULL));
	command_note(command, "%s %" PRIu64 " %s", is_retry ? "retried" : "cancelled",
		     changed.runs, changed.runs == 1 ? "run" : "runs");
	if (is_retry && !changed.runs && !query->state)
		command_note(command,
			     "if it is a workflow, its failed runs need --state failed");
	return 0;
}

static int forget(struct command *command, const struct jobs_query *query)
{
	struct jobs_job_list jobs;
	int err = jobs_list(command_call(command), query, &jobs);
	uint64_t n = 0;

	for (size_t i = 0; !err && i < jobs.n_jobs; i++)
		n += jobs.jobs[i].waiting + jobs.jobs[i].running + jobs.jobs[i].paused;
	err = jobs_forget(command_call(command), query);
	if (!err && n)
		command_note(command,
			     "warning: %s has %" PRIu64
			     " unfinished %s; nothing runs until it "
			     "starts with its jobs again",
			     query->job, n, n == 1 ? "run" : "runs");
	return err;
}

static int act(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;
	const struct jobs_query query = {
		.job = command_arg(command, 0),
		.id = command_arg(command, 1),
		.state = state_of(options->state),
		.limit = options->all ? LIST_MAX : (uint32_t)options->limit,
		.force = options->force,
	};
	const struct jobs_sending sending = {
		.job = query.job,
		.id = query.id,
		.name = command_arg(command, 2),
		.text = command_arg(command, 3),
	};
	int err;

	if (verb == &table || verb == &list_table)
		return list(command, &query);
	if (verb == &show_verb)
		return show(command, options, &query);
	if (verb == &run_table)
		return run(command, options);
	if (verb == &retry_table || verb == &cancel_table)
		return change(command, options, &query);
	if (verb == &hold_table || verb == &release_table)
		return hold_command_run(command, JOBS_CELL, query.job, verb == &hold_table);
	if (verb == &signal_table)
		err = signal_send(command_call(command), sending);
	else
		err = forget(command, &query);
	if (err || !command->is_json)
		return err;
	return command_json(command, json_object());
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	return command_end(&command, act(&command, &options));
}
