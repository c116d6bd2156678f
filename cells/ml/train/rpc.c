/* The methods of proto/ml.proto. */
#include "source.h"
#include "trainer.h"

#include <cell/extend.h>
#include <core.cell.h>
#include <stdio.h>

#define FOLLOW_MS 100
/* No node has taken a run that is so late. */
#define OVERDUE_US (3600 * CELL_TIME_SECOND)

static int owner_check(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner manages models");
}

/* For the owner. NAME may lack its store. */
static int training_find(struct cell_call *call, const char *name, struct ml_training *ret)
{
	const struct ml_training *all = NULL, *found = NULL;
	size_t n = 0;
	const int err = owner_check(call) ?: store_list(call, &all, &n);

	if (err)
		return err;
	for (size_t i = 0; i < n; i++) {
		if (strcmp(all[i].name, name) != 0 &&
		    strcmp(all[i].declaration->table, name) != 0)
			continue;
		if (found)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "several tables have that name: write %s or %s",
					   found->name, all[i].name);
		found = &all[i];
	}
	if (!found)
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"no table '%.127s' has ml::train; `cell ml` lists those that do",
			name);
	*ret = *found;
	return 0;
}

/* ---- looking ---- */

static const char *state_of(const struct ml_training *training)
{
	const int64_t now_us = due_clock_now();
	const int64_t due_us = training_due_us(training, now_us);

	if (training->is_withdrawn)
		return "withdrawn";
	if (due_us && due_us + OVERDUE_US < now_us)
		return "overdue";
	if (training->run)
		return due_us < now_us ? "failed" : "training";
	if (training_has_failed(training))
		return "failed";
	return training_model(training, training->declaration) ? "ready" : "waiting";
}

static int summarize(struct trainer *trainer, struct cell_call *call,
		     struct ml_training *training, struct ml_summary *to)
{
	const uint64_t signature = training->declaration->signature;
	int err = 0;

	*to = (struct ml_summary){ .name = training->name,
				   .state = state_of(training),
				   .note = training->error,
				   .serving = training_model(training, training->declaration),
				   .declaration = training->declaration,
				   .versions = training->versions,
				   .n_versions = training->n_versions };
	if (!training_serving(training, signature))
		to->note = training_explain(training, signature);
	if (!training->run && !training->is_withdrawn)
		to->next_us = training_due_us(training, due_clock_now());
	for (size_t i = 0; !err && i < training->n_versions; i++) {
		struct ml_version *version = (struct ml_version *)&training->versions[i];

		version->state = training_state_of(training, version);
		if (version->signature == signature)
			err = cell_append(call, to->n_scores, to->scores, version->score);
	}
	return err ?: served_describe(trainer, call, to);
}

static int summarize_all(struct trainer *trainer, struct cell_call *call,
			 struct ml_listing *out)
{
	const struct ml_training *all = NULL;
	size_t n = 0;
	int err = store_list(call, &all, &n);

	for (size_t i = 0; !err && i < n; i++) {
		struct ml_training training = all[i];
		struct ml_summary summary;

		err = summarize(trainer, call, &training, &summary)
			      ?: cell_append(call, out->n_trainings, out->trainings, summary);
	}
	return err;
}

static int list(struct cell_call *call, void *self, struct ml_listing *out)
{
	return owner_check(call) ?: summarize_all(self, call, out);
}

static int show(struct cell_call *call, void *self, const struct ml_choice *in,
		struct ml_summary *out)
{
	struct ml_training training = { 0 };

	return training_find(call, in->name, &training)
		       ?: summarize(self, call, &training, out);
}

/* ---- training ---- */

static int order(struct cell_call *call, struct ml_training *training, void *)
{
	if (training->is_withdrawn)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no release has ml::train on %s; deploy one that does",
				   training->name);
	training->is_ordered = true;
	return 0;
}

static int result_send(struct cell_call *call, const struct ml_training *training,
		       struct ml_progress_sink *sink)
{
	struct ml_version result;
	const struct ml_version *last;

	if (*training->error)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", training->error);
	if (!training->n_versions)
		return cell_refuse(call, CELL_ABORTED, "the training has changed meanwhile");
	last = &training->versions[training->n_versions - 1];
	result = *last;
	result.state = training_state_of(training, last);
	return ml_progress_send(sink,
				&(struct ml_progress){ .stage = "done", .result = &result });
}

/* Until run number WANTED has ended. An earlier one may lack the newest rows. */
static int follow(struct trainer *trainer, struct cell_call *call, const char *name,
		  uint64_t wanted, struct ml_progress_sink *sink)
{
	static const struct ml_progress waiting = { .stage = "waiting" };
	const struct cell_arena_mark mark = cell_mark(call);

	for (;; cell_rewind(call, mark)) {
		const struct ml_progress *progress = &waiting;
		struct ml_training now;
		int err = store_get(call, name, &now);

		if (err)
			return err;
		if (now.runs > wanted || (now.runs == wanted && !now.run)) {
			served_expire(trainer);
			return result_send(call, &now, sink);
		}
		if (now.is_withdrawn || (now.runs < wanted && !now.is_ordered))
			return cell_refuse(call, CELL_ABORTED,
					   "the training has changed meanwhile");
		if (now.runs == wanted && now.run->progress)
			progress = now.run->progress;
		err = ml_progress_send(sink, progress) ?: cell_sleep_ms(call, FOLLOW_MS);
		if (err)
			return err;
	}
}

static int training_of_program(struct cell_call *call, const struct ml_choice *in,
			       struct ml_training *ret)
{
	const struct cell_bytes bytes = { .at = in->declaration, .len = in->n_declaration };
	struct ml_declaration declaration;
	const char *name = NULL;
	const int err = declaration_parse(cell_arena(call), bytes, &declaration, &name,
					  cell_error_slot(call))
				?: source_check_caller(call, &declaration, SOURCE_OWN);

	if (err)
		return err;
	return declare_started(call, name, &declaration, NULL) ?: store_get(call, name, ret);
}

/* The caller would wait until the release. */
static int hold_check(const struct trainer *trainer, struct cell_call *call)
{
	bool is_held = false;
	const int err = due_queue_is_held(&trainer->queue, call, "", &is_held);

	if (err || !is_held)
		return err;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the queue is held; first run: cell ml release");
}

static int train(struct cell_call *call, void *self, const struct ml_choice *in,
		 struct ml_progress_sink *sink)
{
	cell_cleanup(source_close) struct source source = { 0 };
	struct ml_training training = { 0 };
	int err = in->n_declaration ? training_of_program(call, in, &training)
				    : training_find(call, in->name, &training);

	if (!err)
		err = hold_check(self, call);
	if (err)
		return err;
	err = source_open(&source, call, training.declaration)
		      ?: store_change(call, training.name, order, NULL, &training)
		      ?: schedule_next(self, call, &training);
	if (err)
		return err;
	return follow(self, call, training.name, training.runs + 1, sink);
}

/* ---- choosing ---- */

static int promotion_make(struct cell_call *call, struct ml_training *training, void *number)
{
	return training_promote(training, *(uint32_t *)number, cell_error_slot(call));
}

static int promotion_undo(struct cell_call *call, struct ml_training *training, void *)
{
	return training_undo(training, cell_error_slot(call));
}

static int choose(struct trainer *trainer, struct cell_call *call, const struct ml_choice *in,
		  store_change_fn *change, struct ml_summary *out)
{
	struct ml_training training = { 0 };
	uint32_t number = in->version;
	const int err =
		training_find(call, in->name, &training)
			?: store_change(call, training.name, change, &number, &training);

	if (err)
		return err;
	served_expire(trainer);
	return summarize(trainer, call, &training, out);
}

static int promote(struct cell_call *call, void *self, const struct ml_choice *in,
		   struct ml_summary *out)
{
	return choose(self, call, in, promotion_make, out);
}

static int undo(struct cell_call *call, void *self, const struct ml_choice *in,
		struct ml_summary *out)
{
	return choose(self, call, in, promotion_undo, out);
}

static int reset(struct cell_call *, struct ml_training *training, void *)
{
	*training = (struct ml_training){ .name = training->name,
					  .declaration = training->declaration,
					  .is_released = training->is_released,
					  .is_withdrawn = training->is_withdrawn,
					  .runs = training->runs,
					  .is_ordered = true };
	return 0;
}

/* A table that still has the attribute starts anew. */
static int models_forget(struct trainer *trainer, struct cell_call *call,
			 struct ml_training *training)
{
	cell_cleanup(source_close) struct source source = { 0 };

	if (training->is_withdrawn ||
	    source_open(&source, call, training->declaration) == CELL_NOT_FOUND)
		return store_delete(call, training->name);
	return store_change(call, training->name, reset, NULL, training) ?: schedule_next(trainer, call, training) ?: store_prune(call, training->name);
}

static int forget(struct cell_call *call, void *self, const struct ml_choice *in)
{
	struct ml_training training = { 0 };
	const int err = training_find(call, in->name, &training)
				?: models_forget(self, call, &training);

	served_expire(self);
	return err;
}

/* ---- start and end ---- */

int trainer_open(struct trainer *trainer, struct cell_call *call)
{
	static const struct ml_handlers handlers = {
		.predict = served_predict,
		.train = train,
		.list = list,
		.show = show,
		.promote = promote,
		.undo = undo,
		.forget = forget,
	};
	struct core_node_status status;
	int err = core_status(call, &status);

	if (err)
		return err;
	trainer->root = call;
	list_init(&trainer->served);
	(void)snprintf(trainer->node, sizeof trainer->node, "%s", status.node);
	err = cell_serve(call, &ml_service, &handlers, trainer) ?: schedule_serve(trainer, call)
		      ?: declare_serve(trainer, call);
	return err ?: health_resume(trainer, call);
}

void trainer_close(struct trainer *trainer)
{
	if (trainer->root)
		served_free_all(trainer);
}
