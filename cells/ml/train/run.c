/*
 * One run: claim it, read the table, fit a model, and store it. Only the last commit changes
 * which model serves, and it needs the claim.
 */
#include "fit.h"
#include "score.h"
#include "source.h"
#include "trainer.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/offload.h>
#include <malloc.h>
#include <sodium.h>
#include <stdatomic.h>

/* A renewal also stores the progress, for `cell ml train` on any node. */
#define RENEW_MS 500
#define STORE_MS 30000

struct run {
	struct ml_training training; /* at the claim */
	struct ml_run claim;
	struct ml_progress progress;
	struct ml_version version;
	struct cuts cuts; /* of that version */
	struct cell_error error;
	bool lacks_rows;
	struct cell_event wake, renewals_ended;
	/* Shared with the thread that fits. */
	atomic_uint n_rounds;
	atomic_bool is_claim_lost;
};

/* ---- the claim ---- */

static bool is_claimed(const struct ml_training *training, const struct run *run)
{
	return training->run && training->run->id == run->claim.id;
}

static int claim(struct cell_call *call, struct ml_training *training, void *userdata)
{
	const struct ml_run *other = training->run;
	const struct due_rules rules = training_rules(training);
	const int64_t now_us = due_clock_now();
	struct run *run = userdata;

	/* This node has no other run now, so its own claim is a dead one. */
	if (other && (training_due_us(training, now_us) <= now_us ||
		      strcmp(other->node, run->claim.node) == 0)) {
		const char *error =
			cell_arena_printf(cell_arena(call), "the run on %s was interrupted",
					  other->node);

		if (!error)
			return no_memory(cell_error_slot(call), "a text");
		training_fail(training, error, false, now_us);
	}
	if (training_due_us(training, now_us) > now_us)
		return 0;
	run->claim.lease_us = due_lease_end(&rules, now_us);
	training->run = &run->claim;
	training->is_ordered = false;
	training->runs++;
	return 0;
}

static int renew(struct cell_call *call, struct ml_training *training, void *userdata)
{
	const struct due_rules rules = training_rules(training);
	struct run *run = userdata;

	if (!is_claimed(training, run))
		return cell_refuse(call, CELL_NOT_FOUND, "the claim is lost");
	if (run->n_rounds)
		run->progress.done = run->n_rounds;
	run->claim.lease_us = due_lease_end(&rules, due_clock_now());
	training->run = &run->claim;
	return 0;
}

static void renewals_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct run *run = userdata;

	while (cell_event_wait(cell_within_ms(call, RENEW_MS), &run->wake) ==
	       CELL_DEADLINE_EXCEEDED) {
		if (store_change(cell_within_ms(call, STORE_MS), run->training.name, renew,
				 run, NULL) == CELL_NOT_FOUND)
			run->is_claim_lost = true;
		cell_rewind(call, mark);
	}
	cell_event_set(&run->renewals_ended);
}

/* ---- the work ---- */

static int on_round(void *userdata, uint32_t n_done)
{
	struct run *run = userdata;

	run->n_rounds = n_done;
	return run->is_claim_lost || cell_offload_is_cancelled() ? CELL_CANCELLED : 0;
}

static int fit_thread(void *fit)
{
	const int err = fit_run(fit);

	(void)malloc_trim(0);
	return err;
}

/* A model that is lost for good must not keep its successors out. */
static int rival_read(struct run *run, struct cell_call *call, struct cell_bytes *blob)
{
	const struct ml_version *rival =
		training_serving(&run->training, run->version.signature);
	int err;

	if (!rival)
		return 0;
	run->version.rival = rival->version;
	err = store_get_model(call, run->training.name, rival, blob);
	return err == CELL_DATA_LOSS ? 0 : err;
}

static int model_fit(struct run *run, struct cell_call *call, struct fit *fit)
{
	int err = rival_read(run, call, &fit->rival);

	if (err)
		return err;
	run->progress = (struct ml_progress){
		.stage = "fitting", .total = 2 * (uint64_t)run->training.declaration->rounds
	};
	err = cell_offload(call, fit_thread, fit);
	if (fit->error.code)
		return cell_refuse(call, fit->error.code, "%s", fit->error.text);
	if (err)
		return err;
	run->version.score = fit->score;
	run->version.auc = fit->auc;
	run->version.rival_score = fit->rival_score;
	run->cuts = fit->cuts;
	run->version.cuts = run->cuts.items;
	run->version.n_cuts = run->cuts.n;
	run->version.size_bytes = fit->blob.len;
	return store_put_model(call, run->training.name, run->claim.id, fit->blob);
}

static int model_make(struct run *run, struct cell_call *call)
{
	const struct ml_declaration *declaration = run->training.declaration;
	cell_cleanup(source_close) struct source source = { 0 };
	struct dataset *rows = &source.dataset;
	struct fit fit = { .dataset = rows, .on_round = on_round, .userdata = run };
	const uint64_t began_ns = cell_now_ns();
	int err = source_open(&source, call, declaration)
			  ?: source_read(&source, call, &run->progress);

	if (err)
		return cell_wrap(cell_error_slot(call), err, "reading the table");
	err = dataset_check(rows, cell_error_slot(call));
	run->lacks_rows = err;
	if (err)
		return err;
	run->version = (struct ml_version){
		.id = run->claim.id,
		.signature = declaration->signature,
		.declaration = declaration,
		.node = run->claim.node,
		.metric = score_name(declaration->target->kind),
		.rows = rows->trained.n_seen + rows->held_out.n_seen,
		.trained_rows = rows->trained.n,
		.held_out_rows = rows->held_out.n,
	};
	err = model_fit(run, call, &fit);
	cell_arena_deinit(&fit.arena);
	run->version.trained_us = due_clock_now();
	run->version.took_ms = (cell_now_ns() - began_ns) / 1000000;
	return err;
}

/* ---- the end ---- */

static int finish(struct cell_call *call, struct ml_training *training, void *userdata)
{
	const struct run *run = userdata;
	const bool wins = run->version.score < run->version.rival_score;

	if (!is_claimed(training, run))
		return 0;
	if (!run->error.code)
		return training_add(training, run->version, wins, cell_arena(call));
	training_fail(training, run->error.text, run->lacks_rows, due_clock_now());
	return 0;
}

static int renewals_end(struct cell_call *call, void *userdata)
{
	struct run *run = userdata;

	cell_event_set(&run->wake);
	return cell_event_wait(call, &run->renewals_ended);
}

static void run_log(const struct run *run)
{
	char why[CELL_ERROR_TEXT_MAX + 8];

	if (run->error.code)
		cell_log(run->lacks_rows ? CELL_LOG_INFO : CELL_LOG_WARN, "train", "failed",
			 "table=%s reason=\"%s\"", run->training.name,
			 cell_log_quote(why, sizeof why, run->error.text));
	else
		cell_log(CELL_LOG_INFO, "train", "trained",
			 "table=%s rows=%" PRIu64 " %s=%g rival=%g", run->training.name,
			 run->version.rows, run->version.metric, run->version.score,
			 run->version.rival_score);
}

int run_if_due(struct trainer *trainer, struct cell_call *call, const char *name)
{
	/* The renewals use it, and a closing cell may end them after this handler. */
	static struct run run;
	int err;

	run = (struct run){ .claim = { .node = trainer->node, .progress = &run.progress },
			    .progress.stage = "reading" };
	randombytes_buf(&run.claim.id, sizeof run.claim.id);
	err = store_change(cell_within_ms(call, STORE_MS), name, claim, &run, &run.training);
	if (err || !is_claimed(&run.training, &run))
		return err;
	err = cell_spawn_task(trainer->root, renewals_task, &run);
	if (err)
		return err;
	err = model_make(&run, call);
	if (err)
		(void)cell_fail(&run.error, err, "%s", cell_error(call)->text);
	run_log(&run);
	err = cell_call_apart(call, renewals_end, &run)
		      ?: store_change(cell_within_ms(call, STORE_MS), name, finish, &run,
				      NULL);
	served_expire(trainer);
	if (err || run.error.code)
		return err;
	return store_prune(call, name);
}
