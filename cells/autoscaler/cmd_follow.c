/* Showing a deployment: its state in words and as JSON, and its way to the wanted one. */
#include "cmd.h"
#include "cmd_port_routes.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <signal.h>
#include <unistd.h>

#define LOOK_MIN_MS 10
#define LOOK_MAX_MS 200
/* Another autoscaler takes over within this time. */
#define PATIENCE_MS 30000
#define BAR_WIDTH   10
#define TEXT_SIZE   512
/* Refusals beyond these are only counted. */
#define WARNINGS_MAX 3

/* ---- in words ---- */

static const char *strategy_name(const struct deploy_pace *pace)
{
	return pace && pace->strategy == DEPLOY_STRATEGY_CANARY       ? "canary"
	       : pace && pace->strategy == DEPLOY_STRATEGY_BLUE_GREEN ? "blue-green"
								      : "rolling";
}

/* The part of state_text() that changes only with the step. */
static const char *step_text(const struct autoscaler_status *status, char *out, size_t size)
{
	const struct deploy_rollout *rollout = status->deployment->rollout;
	const struct deploy_revision *to =
		deployment_revision(status->deployment, rollout->to);

	if (rollout->phase == DEPLOY_PHASE_ROLLING_BACK)
		(void)snprintf(out, size, "rolling back revision %" PRIu64, rollout->to);
	else if (!rollout->from || rollout->phase == DEPLOY_PHASE_FINISHING)
		(void)snprintf(out, size, "%s revision %" PRIu64,
			       rollout->from ? "finishing" : "starting", rollout->to);
	else
		(void)snprintf(out, size,
			       "revision %" PRIu64 ", %s, step %u of %u, %u %% of calls%s",
			       rollout->to, strategy_name(rollout->pace), rollout->step + 1,
			       status->steps > rollout->step ? status->steps
							     : rollout->step + 1,
			       to ? to->weight : 0,
			       rollout->paused || status->lacks_calls ? ", paused" : "");
	return out;
}

static bool is_blind(const struct autoscaler_decision *decision)
{
	for (size_t i = 0; decision && i < decision->n_inputs; i++)
		if (decision->inputs[i].missing)
			return true;
	return false;
}

const char *state_text(const struct autoscaler_status *status, char *out, size_t size)
{
	const struct deploy_deployment *wanted = status->deployment;
	size_t len;

	if (wanted->trouble[0] || wanted->ended)
		(void)snprintf(out, size, "%s", wanted->ended ? "ended" : wanted->trouble);
	else if (wanted->rollout)
		(void)step_text(status, out, size);
	else if (!status->settled || status->ready < wanted->count || status->progress[0])
		(void)snprintf(out, size, "%u of %u instances are ready", status->ready,
			       wanted->count);
	else if (wanted->unmet[0])
		(void)snprintf(out, size, "%s", wanted->unmet);
	else if (is_blind(status->decision))
		(void)snprintf(out, size,
			       "autoscaling lacks a figure; see `cell autoscaler explain %s`",
			       wanted->cell);
	else
		(void)snprintf(out, size, "as wanted");
	len = strlen(out);
	if (status->progress[0] && !wanted->trouble[0])
		(void)snprintf(out + len, size - len, ": %s", status->progress);
	return out;
}

json_t *status_json(const struct autoscaler_status *status)
{
	const struct deploy_deployment *wanted = status->deployment;
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	json_t *all = show_value(&autoscaler_status_type, status,
				 "ready settled lacks_calls seats decision");
	json_t *more =
		show_value(&deploy_deployment_type, wanted,
			   "cell revision=stable count policy=scaling placement rollout");
	char state[TEXT_SIZE], scaling[32] = "fixed";

	if (wanted->scaling)
		(void)snprintf(scaling, sizeof scaling, "%u to %u", wanted->scaling->min,
			       wanted->scaling->max);
	(void)json_object_update_new(more, all);
	(void)json_object_set_new(more, "bundle", json_string(stable ? stable->bundle : ""));
	(void)json_object_set_new(more, "scaling", json_string(scaling));
	(void)json_object_set_new(more, "state",
				  json_string(state_text(status, state, sizeof state)));
	return more;
}

/* ---- the way ---- */

/* The first seat that has something to say of a share that is not ready. */
static const struct autoscaler_seat *seat_behind(const struct autoscaler_status *status)
{
	for (size_t i = 0; i < status->n_seats; i++)
		if (status->seats[i].note[0] &&
		    status->seats[i].ready < status->seats[i].count)
			return &status->seats[i];
	return NULL;
}

static void progress_show(struct out_progress *progress,
			  const struct autoscaler_status *status)
{
	const struct deploy_deployment *wanted = status->deployment;
	const struct autoscaler_seat *behind = seat_behind(status);
	uint32_t done = status->ready, all = wanted->count;
	char bar[BAR_WIDTH + 1] = "", text[TEXT_SIZE];
	const char *state = state_text(status, text, sizeof text);

	if (wanted->rollout && wanted->rollout->from) {
		done = 2 * wanted->rollout->step + (uint32_t)wanted->rollout->phase;
		all = 2 * status->steps + 1;
	}
	for (uint32_t i = 0; i < BAR_WIDTH; i++)
		bar[i] = i * all < done * BAR_WIDTH ? '#' : '.';
	/* The line is short, and the step has been said. */
	if (wanted->rollout && status->progress[0])
		state = status->progress;
	out_progress(progress, "[%s] %s%s%s%s%s", bar, state, behind ? "; " : "",
		     behind ? behind->node : "", behind ? ": " : "",
		     behind ? behind->note : "");
}

static const struct deploy_past *past_of(const struct deploy_deployment *wanted,
					 uint64_t number)
{
	for (size_t i = 0; number && i < wanted->n_history; i++)
		if (wanted->history[i].revision->number == number)
			return &wanted->history[i];
	return NULL;
}

/* Whether more waiting is in vain, or needless. */
static bool is_over(const struct autoscaler_status *status, uint64_t number)
{
	const struct deploy_deployment *wanted = status->deployment;
	const struct deploy_past *past = past_of(wanted, number);

	if (status->settled || wanted->trouble[0] ||
	    (past && past->outcome == DEPLOY_OUTCOME_REPLACED))
		return true;
	/* A scaling does not wait for somebody else's rollout. */
	if (wanted->rollout && wanted->rollout->phase != DEPLOY_PHASE_ROLLING_BACK &&
	    wanted->rollout->to != number)
		return true;
	return wanted->rollout && (wanted->rollout->paused || status->lacks_calls);
}

static void on_interrupt(int)
{
	static const char text[] =
		"\nthe order stands; `cell autoscaler` shows how far it is\n";

	(void)!write(STDERR_FILENO, text, sizeof text - 1);
	_exit(128 + SIGINT);
}

static enum { SIGNALS_END, SIGNALS_DEFERRED, SIGNALS_IGNORED } signals;
static volatile sig_atomic_t has_signal;

static void on_deferred(int number)
{
	has_signal = true;
	if (number == SIGINT)
		(void)signal(SIGINT, SIG_DFL);
}

void follow_defer_signals(void)
{
	static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };

	for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
		if (signal(numbers[i], on_deferred) == SIG_IGN)
			(void)signal(numbers[i], SIG_IGN);
	/* The reader may be gone with its ssh. */
	(void)signal(SIGPIPE, SIG_IGN);
	signals = SIGNALS_DEFERRED;
}

void follow_ignore_signals(void)
{
	signals = SIGNALS_IGNORED;
}

static int await(struct command *command, const char *cell, uint64_t number,
		 struct autoscaler_status *status)
{
	struct out_progress progress = { .out = &command->err };
	uint64_t heard_ms = clock_ms(CLOCK_MONOTONIC), pause_ms = 0;
	struct cell_call *call = command_call(command);
	struct cell_arena_mark mark = cell_mark(call);
	char step[TEXT_SIZE], said[TEXT_SIZE] = "";
	int err;

	if (signals == SIGNALS_END && signal(SIGINT, on_interrupt) == SIG_IGN)
		(void)signal(SIGINT, SIG_IGN);
	while ((err = status_get(command, cell, status)) || !is_over(status, number)) {
		const struct deploy_rollout *rollout =
			err ? NULL : status->deployment->rollout;

		if (has_signal && signals == SIGNALS_DEFERRED) {
			out_progress_end(&progress);
			return command_fail(command, CELL_CANCELLED, "interrupted");
		}
		if (err && (clock_ms(CLOCK_MONOTONIC) - heard_ms > PATIENCE_MS ||
			    (err != CELL_UNAVAILABLE && err != CELL_DEADLINE_EXCEEDED)))
			break;
		heard_ms = err ? heard_ms : clock_ms(CLOCK_MONOTONIC);
		if (rollout && rollout->phase == DEPLOY_PHASE_WATCHING &&
		    strcmp(step_text(status, step, sizeof step), said) != 0) {
			out_progress_end(&progress);
			command_note(command, "%s: %s", cell, strcpy(said, step));
		}
		if (!err && !command->opts.common.quiet)
			progress_show(&progress, status);
		pause_ms = backoff_next(pause_ms, LOOK_MIN_MS, LOOK_MAX_MS);
		(void)cell_sleep_ms(call, pause_ms);
		cell_rewind(call, mark);
	}
	out_progress_end(&progress);
	return err ? cell_wrap(cell_error_slot(call), err,
			       "the order is stored, but its result is not known")
		   : 0;
}

/* ---- the result ---- */

static void warn_of_refusals(struct command *command, const struct autoscaler_status *status)
{
	size_t n = 0;

	for (const struct autoscaler_seat *seat = status->seats;
	     seat < status->seats + status->n_seats; seat++)
		if (seat->refused && seat->revision == status->deployment->stable &&
		    n++ < WARNINGS_MAX)
			command_note(command, "warning: %s is left out: %s", seat->node,
				     seat->note);
	if (n > WARNINGS_MAX)
		command_note(command,
			     "warning: so are %zu more; `cell rollout status %s` lists them",
			     n - WARNINGS_MAX, status->deployment->cell);
}

/* An order gets through although a program was killed, or a table lacks its old rules. */
static void warn_of_trouble(struct command *command, const struct autoscaler_status *status)
{
	for (size_t i = 0; i < status->n_seats; i++) {
		const struct autoscaler_seat *seat = &status->seats[i];

		if (seat->ready && seat->note[0] && !seat->refused) {
			warn_always(command, "%s on %s: %s", status->deployment->cell,
				    seat->node, seat->note);
			return;
		}
	}
}

static void say_where(struct command *command, const struct autoscaler_status *status)
{
	const struct deploy_deployment *wanted = status->deployment;
	struct strbuf nodes = strbuf_new(cell_arena(command_call(command)));

	for (size_t i = 0; i < status->n_seats; i++)
		if (status->seats[i].ready)
			strbuf_put(&nodes, "%s %u on %s", nodes.len ? "," : ":",
				   status->seats[i].ready, status->seats[i].node);
	command_note(command, "%s, revision %" PRIu64 ", has %u instance%s%s", wanted->cell,
		     wanted->stable, status->ready, status->ready == 1 ? "" : "s",
		     nodes.text ?: "");
}

static const char *env_option(struct command *command)
{
	const char *env = command->opts.common.env;

	return env ? command_text(command, " --env %s", env) : "";
}

/* The node that ran the version may be another one, and may not be known any more. */
static void say_logs(struct command *command, const char *cell)
{
	out_print(&command->err, OUT_PLAIN,
		  "  `cell logs %s --mesh%s` has its log, with the place of any crash\n",
		  cell, env_option(command));
}

/* Whether PAST has replaced another bundle. Only then is that the one of an undo. */
static bool replaces_bundle(const struct deploy_deployment *wanted,
			    const struct deploy_past *past)
{
	for (const struct deploy_past *it = past + 1;
	     it < wanted->history + wanted->n_history; it++)
		if (it->outcome == DEPLOY_OUTCOME_DONE)
			return strcmp(it->revision->bundle, past->revision->bundle) != 0;
	return false;
}

static void say_undo(struct command *command, const struct deploy_deployment *wanted)
{
	const struct deploy_application *application = application_of(wanted);

	out_print(&command->err, OUT_PLAIN, "  `cell rollout undo %s%s` goes back\n",
		  application ? application->name : wanted->cell, env_option(command));
}

static int judge(struct command *command, const struct autoscaler_status *status,
		 uint64_t number, bool is_undo)
{
	const struct deploy_deployment *wanted = status->deployment;
	const struct deploy_past *past = past_of(wanted, number);
	char state[TEXT_SIZE];

	if (past && past->outcome > DEPLOY_OUTCOME_DONE) {
		out_print(&command->err, OUT_BAD, "  %s\n", past->reason);
		if (past->outcome == DEPLOY_OUTCOME_ROLLED_BACK)
			say_logs(command, wanted->cell);
		return command_fail(command, CELL_ABORTED,
				    "revision %" PRIu64 " of %s was %s", number, wanted->cell,
				    past->outcome == DEPLOY_OUTCOME_REPLACED ? "not finished"
				    : wanted->ended                          ? "not deployed"
									     : "rolled back");
	}
	if (wanted->ended)
		return 0;
	if (wanted->rollout && wanted->rollout->to == number && signals != SIGNALS_END)
		return command_fail(command, CELL_FAILED_PRECONDITION, "%s: %s", wanted->cell,
				    state_text(status, state, sizeof state));
	if (wanted->rollout && wanted->rollout->to == number)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s; `cell rollout resume %s` goes on, and `cell rollout undo %s` goes back",
			state_text(status, state, sizeof state), wanted->cell, wanted->cell);
	if (wanted->rollout) {
		command_note(command, "%s: %s", wanted->cell,
			     state_text(status, state, sizeof state));
		return 0;
	}
	if (past && past->reason[0]) {
		warn_always(command, "%s %s, but %s", wanted->cell,
			    is_undo ? "is back" : "is deployed", past->reason);
		say_logs(command, wanted->cell);
		if (!is_undo && replaces_bundle(wanted, past))
			say_undo(command, wanted);
	}
	warn_of_refusals(command, status);
	port_routes_warn(command, wanted->cell);
	say_where(command, status);
	if (wanted->trouble[0] || status->progress[0])
		return command_fail(command, CELL_FAILED_PRECONDITION, "%s",
				    state_text(status, state, sizeof state));
	if (status->ready >= wanted->count)
		return 0;
	return command_fail(
		command, CELL_RESOURCE_EXHAUSTED,
		"only %u of %u instances fit; a node takes %u (max-instances), and the "
		"rest start when more nodes can take them",
		status->ready, wanted->count, revision_wanted(wanted)->policy->node_max);
}

int follow(struct command *command, const struct options *o,
	   const struct deploy_deployment *wanted, uint64_t number)
{
	struct autoscaler_status status;
	int err = o->detach ? status_get(command, wanted->cell, &status)
			    : await(command, wanted->cell, number, &status);

	if (!err && command->is_json)
		err = command_json(command, status_json(&status));
	if (!err && o->detach)
		command_note(command, "`cell rollout status %s --wait` follows it",
			     wanted->cell);
	if (err || o->detach)
		return err;
	warn_of_trouble(command, &status);
	command->exit_on_error = EXIT_UNHEALTHY;
	return judge(command, &status, number, o->is_undo);
}
