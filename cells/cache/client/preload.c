/*
 * cache::preload. Each process follows the topic with its own rights, as it watches tables.
 * So all of them get each message, and the cell sees none. It only hears of failures, for its
 * health.
 */
#include "process.h"

#include "stream.cell.h"

#include <cell/cell.h>
#include <cell/personal_message.h>
#include <stdio.h>
#include <stdlib.h>

#define RUN_MS         30000
#define LOG_MS         10000
#define RUNNING_MAX    8
#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   2000

/* What has failed. The log has one line for each in LOG_MS, so none hides another. */
enum stage { STAGE_TOPIC, STAGE_MESSAGE, STAGE_RUN, STAGES };

struct preload {
	struct preload *next;
	struct memo *memo;
	const struct cell_cache_preload *declared;
	void *self;
	struct memo_waiters changed; /* the first attempt is over, or a run has ended */
	unsigned n_running;
	uint64_t quiet_until_ms[STAGES]; /* in the log */
	bool has_tried, has_trouble;
	struct cell_table inputs; /* numbered as the stream's values have them */
	struct cell_column columns[];
};

/* One message. */
struct run {
	struct preload *preload;
	size_t len;
	uint8_t value[];
};

static void on_end(void *state)
{
	struct preload **first = state;

	while (*first) {
		struct preload *preload = *first;

		*first = preload->next;
		free(preload);
	}
}

/* The list of a loop's preloads. */
static const struct cell_slot slot = { .size = sizeof(struct preload *),
				       .is_shared = true,
				       .on_end = on_end };

/* --- failures -------------------------------------------------------------------------- */

/* For the cell's health. REASON is "" when it works again. */
static void trouble_report(struct preload *preload, struct cell_call *call,
			   const char *reason)
{
	char what[CELL_ERROR_TEXT_MAX];
	struct cache_tally tally = { .preload = what, .trouble = reason };

	if (!*reason && !preload->has_trouble)
		return;
	preload->has_trouble = *reason;
	(void)snprintf(what, sizeof what, "%s on %s", preload->declared->name,
		       preload->declared->topic);
	if (memo_open(preload->memo, call))
		memo_tally_send(preload->memo, call, &tally);
}

static void trouble_note(struct preload *preload, struct cell_call *call, enum stage stage,
			 const char *reason)
{
	char quoted[CELL_ERROR_TEXT_MAX];

	if (memo_now_ms() >= preload->quiet_until_ms[stage]) {
		preload->quiet_until_ms[stage] = memo_now_ms() + LOG_MS;
		cell_log(CELL_LOG_WARN, "cache", "preload_failed",
			 "name=%s topic=%s reason=\"%s\"", preload->declared->name,
			 preload->declared->topic,
			 cell_log_quote(quoted, sizeof quoted, reason));
	}
	trouble_report(preload, call, reason);
}

/* A task that is cancelled has not failed. */
static void error_note(struct preload *preload, struct cell_call *call, enum stage stage,
		       int err)
{
	const struct cell_error error = *cell_error(call);
	const bool has_text = error.code == err && error.text[0];

	if (!cell_call_is_cancelled(call))
		trouble_note(preload, call, stage,
			     has_text ? error.text : cell_status_name(err));
}

/* --- one message ----------------------------------------------------------------------- */

static int fill(const struct run *run, struct cell_call *call)
{
	const struct preload *preload = run->preload;
	const struct cell_cache_preload *declared = preload->declared;
	void *inputs = cell_arena_calloc(cell_arena(call), 1, preload->inputs.row_size);
	struct cell_bytes value = { .at = run->value, .len = run->len };
	int r;

	if (!inputs)
		return cell_fail(cell_error_slot(call), -ENOMEM, "the inputs");
	r = cell_personal_open_message(call, &value)
		    ?: cell_table_decode(call, &preload->inputs, value.at, value.len, inputs);
	if (r < 0)
		return r;
	if (declared->run)
		return declared->run(call, preload->self, inputs);
	return cell_table_get(call, declared->inputs, 0, inputs, inputs);
}

/* Without the cell nothing would be kept. A message may well name something that is gone. */
static void run_task(struct cell_call *call, void *userdata)
{
	struct run *run = userdata;
	struct preload *preload = run->preload;
	int r = 0;

	cell_idle_begin(call);
	if (memo_open(preload->memo, call))
		r = fill(run, cell_within_ms(call, RUN_MS));
	if (r == 0 || r == CELL_NOT_FOUND)
		trouble_report(preload, call, "");
	else
		error_note(preload, call, STAGE_RUN, r);
	cell_idle_end(call);
	preload->n_running--;
	memo_wake(&preload->changed, 0);
	free(run);
}

static int run_start(struct preload *preload, struct cell_call *call,
		     const struct stream_followed *item)
{
	struct run *run;
	int r;

	while (preload->n_running == RUNNING_MAX) {
		r = memo_wait(&preload->changed, call, RUN_MS);
		if (r < 0)
			return r;
	}
	run = malloc(sizeof *run + item->n_value);
	if (!run)
		return cell_fail(cell_error_slot(call), -ENOMEM, "a message");
	*run = (struct run){ .preload = preload, .len = item->n_value };
	if (run->len)
		memcpy(run->value, item->value, run->len);
	r = cell_spawn_task(call, run_task, run);
	if (r < 0)
		free(run);
	else
		preload->n_running++;
	return r;
}

/* --- the topic ------------------------------------------------------------------------- */

static void attempt_end(struct preload *preload)
{
	preload->has_tried = true;
	memo_wake(&preload->changed, 0);
}

/* Returns why it has ended. If it was open for a while, *PAUSE_MS begins anew. */
static int follow(struct preload *preload, struct cell_call *call, uint64_t *pause_ms)
{
	struct stream_field fields[CELL_CACHE_INPUTS_MAX];
	const struct stream_following request = { .topic = preload->declared->topic,
						  .n_fields = preload->inputs.n_columns,
						  .fields = fields };
	struct stream_follow_cursor cursor;
	const struct stream_followed *item;
	uint64_t steady_at_ms = UINT64_MAX;

	for (size_t i = 0; i < request.n_fields; i++)
		fields[i] = (struct stream_field){ .path = preload->columns[i].name,
						   .kind = cell_cache_input_kind(
							   preload->columns[i].kind) };
	cursor = stream_follow(call, &request);
	if (stream_follow_next(&cursor)) {
		steady_at_ms = memo_now_ms() + PAUSE_MAX_MS;
		trouble_report(preload, call, "");
		attempt_end(preload);
	}
	while ((item = stream_follow_next(&cursor))) {
		int r;

		if (*item->trouble) {
			trouble_note(preload, call, STAGE_MESSAGE, item->trouble);
			continue;
		}
		r = run_start(preload, call, item);
		if (r < 0)
			error_note(preload, call, STAGE_RUN, r);
	}
	if (memo_now_ms() >= steady_at_ms)
		*pause_ms = PAUSE_FIRST_MS;
	return stream_follow_end(&cursor) ?: CELL_UNAVAILABLE;
}

/* A restart of the cell stream is no failure, so only the longest pause tells of one. */
static void follow_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct preload *preload = userdata;
	uint64_t pause_ms = PAUSE_FIRST_MS;

	cell_idle_begin(call);
	for (;;) {
		const int r = follow(preload, call, &pause_ms);

		attempt_end(preload);
		if (pause_ms == PAUSE_MAX_MS)
			error_note(preload, call, STAGE_TOPIC, r);
		cell_rewind(call, mark);
		if (cell_sleep_ms(call, pause_ms) < 0)
			break;
		pause_ms *= 2;
		if (pause_ms > PAUSE_MAX_MS)
			pause_ms = PAUSE_MAX_MS;
	}
	cell_idle_end(call);
}

/* --- the start ------------------------------------------------------------------------- */

/* Each file that includes a table's header has its record. */
static bool is_started(const struct preload *first, const struct cell_cache_preload *declared)
{
	for (const struct preload *it = first; it; it = it->next)
		if (it->declared->inputs == declared->inputs &&
		    strcmp(it->declared->topic, declared->topic) == 0)
			return true;
	return false;
}

static struct preload *preload_new(const struct cell_cache_preload *declared)
{
	const struct cell_table *table = declared->inputs;
	const size_t n = declared->run ? table->n_columns : table->keys[0].n;
	struct preload *preload = calloc(1, sizeof *preload + n * sizeof *preload->columns);

	if (!preload)
		return NULL;
	preload->declared = declared;
	preload->inputs = (struct cell_table){ .name = declared->name,
					       .row_size = table->row_size,
					       .columns = preload->columns,
					       .n_columns = n };
	for (size_t i = 0; i < n; i++) {
		preload->columns[i] =
			table->columns[declared->run ? i : table->keys[0].columns[i]];
		preload->columns[i].number = (uint32_t)i + 1;
	}
	return preload;
}

int cell_cache_preload_start(struct cell_call *call, const void *record, void *self)
{
	struct memo *memo = memo_get(call);
	struct preload **first = cell_slot_get(call, &slot), *preload;
	int r;

	if (!memo || !first)
		return cell_error(call)->code;
	if (is_started(*first, record))
		return 0;
	preload = preload_new(record);
	if (!preload)
		return cell_fail(cell_error_slot(call), -ENOMEM, "a preload");
	preload->memo = memo;
	preload->self = self;
	preload->next = *first;
	*first = preload;
	r = cell_spawn_task(call, follow_task, preload);
	/* So a message that follows "ready" is not missed. */
	if (r == 0 && !preload->has_tried)
		(void)memo_wait(&preload->changed, call, MEMO_ANSWER_MS);
	return r;
}
