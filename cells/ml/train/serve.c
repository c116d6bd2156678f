/* Predictions. The promoted model of each table and signature stays in memory. */
#include "fit.h"
#include "source.h"
#include "trainer.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/samples.h>
#include <cell/offload.h>
#include <stdio.h>
#include <stdlib.h>

#define SECOND_NS UINT64_C(1000000000)
/* A promotion on another node counts here after this time. */
#define FRESH_NS SECOND_NS
/* While the database or the blob is away, the loaded model serves on. */
#define ASK_MS   1000
#define LOAD_MS  10000
#define PAUSE_NS (10 * SECOND_NS)

#define SERVED_MAX  64
#define SECONDS_MAX 60

struct second {
	uint64_t at_s, n, busy_ns;
};

struct served {
	struct list link; /* the last one was used last */
	char name[2 * SCHEMA_NAME_MAX + 2];
	uint64_t signature;
	unsigned n_users;
	struct task_lock refreshing;
	uint64_t fresh_until_ns;
	bool is_scheduled;
	int64_t due_us; /* of the training, when it was scheduled */

	struct predictor predictor;
	struct ml_declaration learned; /* in the predictor's arena */
	uint64_t id;
	uint32_t version; /* 0: none is loaded */
	double score;
	uint64_t failed_id;
	struct cell_error failure; /* of loading that model */

	uint64_t n_predictions, busy_ns;
	struct second seconds[SECONDS_MAX]; /* the newest is the last */
};

static struct served *served_find(const struct trainer *trainer, const char *name,
				  uint64_t signature)
{
	struct served *it;

	list_walk(it, &trainer->served, struct served, link)
		if (it->signature == signature && strcmp(it->name, name) == 0)
			return it;
	return NULL;
}

static void served_free(struct served *served)
{
	list_unlink(&served->link);
	predictor_deinit(&served->predictor);
	free(served);
}

void served_free_all(struct trainer *trainer)
{
	struct served *it;

	while ((it = list_first(&trainer->served, struct served, link)))
		served_free(it);
}

/* False if all places are in use. */
static bool room_make(struct trainer *trainer)
{
	struct served *it, *oldest = NULL;
	size_t n = 0;

	list_walk(it, &trainer->served, struct served, link) {
		if (!oldest && !it->n_users)
			oldest = it;
		n++;
	}
	if (n < SERVED_MAX)
		return true;
	if (!oldest)
		return false;
	served_free(oldest);
	return true;
}

static struct served *served_get(struct trainer *trainer, const char *name,
				 uint64_t signature)
{
	struct served *it = served_find(trainer, name, signature);

	if (it) {
		list_unlink(&it->link);
	} else {
		it = room_make(trainer) ? calloc(1, sizeof *it) : NULL;
		if (!it)
			return NULL;
		(void)snprintf(it->name, sizeof it->name, "%s", name);
		it->signature = signature;
	}
	list_append(&trainer->served, &it->link);
	return it;
}

void served_expire(struct trainer *trainer)
{
	struct served *it;

	list_walk(it, &trainer->served, struct served, link)
		it->fresh_until_ns = 0;
	cell_event_set(&trainer->health_changed);
}

/* ---- loading ---- */

struct loading {
	struct cell_bytes blob;
	struct predictor predictor;
	struct cell_error error;
};

static int load_thread(void *userdata)
{
	struct loading *it = userdata;

	return predictor_init(&it->predictor, it->blob, &it->error);
}

static int load(struct served *served, struct cell_call *call,
		const struct ml_version *version)
{
	struct loading it = { 0 };
	struct ml_declaration learned;
	const int err = message_copy(&it.predictor.arena, &ml_declaration_type, version->declaration, &learned, cell_error_slot(call))
				?: store_get_model(call, served->name, version, &it.blob)
				?: cell_offload(call, load_thread, &it);

	if (it.error.code)
		(void)cell_refuse(call, err, "%s", it.error.text);
	if (err) {
		predictor_deinit(&it.predictor);
		served->failed_id = version->id;
		served->failure = *cell_error(call);
		return err;
	}
	predictor_deinit(&served->predictor);
	served->predictor = it.predictor;
	served->learned = learned;
	served->id = version->id;
	served->version = version->version;
	served->score = version->score;
	served->failed_id = 0;
	return 0;
}

struct refreshing {
	struct trainer *trainer;
	struct served *served;
	const struct ml_declaration *declaration;
};

/* Only the node of an ordered run has a task for it and its retries. That node may be lost.
 */
static void schedule_check(struct cell_call *call, const struct refreshing *it,
			   const struct ml_training *training)
{
	struct served *served = it->served;
	const int64_t now_us = due_clock_now();
	const int64_t due_us = training_due_us(training, now_us);
	const bool is_late = due_us ? due_us < now_us : !training->is_ordered;

	if (served->is_scheduled && (!is_late || due_us == served->due_us))
		return;
	served->is_scheduled = schedule_next(it->trainer, call, training) == 0;
	served->due_us = due_us;
}

/* A program that is no cell has no start. Its first prediction stands for that. */
static int training_need(struct cell_call *call, const struct refreshing *it,
			 struct ml_training *ret)
{
	struct served *served = it->served;
	int err = store_get(call, served->name, ret);

	if (err == CELL_NOT_FOUND) {
		served->version = 0;
		served->is_scheduled = false;
		err = source_check_caller(call, it->declaration, SOURCE_OWN)
			      ?: store_create(call, served->name, it->declaration)
			      ?: store_get(call, served->name, ret);
	}
	if (!err)
		schedule_check(call, it, ret);
	return err;
}

static int refresh(struct cell_call *call, void *userdata)
{
	const struct refreshing *it = userdata;
	struct served *served = it->served;
	const struct ml_version *version;
	struct ml_training training;
	int err = training_need(cell_within_ms(call, served->version ? ASK_MS : LOAD_MS), it,
				&training);

	if (err)
		return err;
	version = training_model(&training, it->declaration);
	if (!version) {
		served->version = 0;
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has no model yet: %s; see: cell ml show %s",
				   served->name,
				   training_explain(&training, served->signature),
				   served->name);
	}
	if (served->version && served->id == version->id)
		return 0;
	err = load(served, cell_within_ms(call, LOAD_MS), version);
	cell_event_set(&it->trainer->health_changed);
	return err;
}

/* The work is apart from CALL. Otherwise callers with short deadlines could never load. */
static int refresh_if_old(struct cell_call *call, struct refreshing *it)
{
	struct served *served = it->served;
	int err;

	/* Another call is refreshing it, which may take seconds. */
	if (served->version && served->n_users > 1)
		return 0;
	err = task_lock_take(&served->refreshing, call);
	if (err)
		return err;
	if (!served->version || cell_now_ns() >= served->fresh_until_ns) {
		served->fresh_until_ns = cell_now_ns() + FRESH_NS;
		err = cell_call_apart(call, refresh, it);
	}
	task_lock_release(&served->refreshing);
	if (!err || !served->version)
		return err;
	served->fresh_until_ns = cell_now_ns() + PAUSE_NS;
	return 0;
}

/* ---- predicting ---- */

static void latency_add(struct served *served, uint64_t began_ns)
{
	struct second *last = &served->seconds[SECONDS_MAX - 1];
	const uint64_t now_ns = cell_now_ns();

	if (last->at_s != now_ns / SECOND_NS) {
		memmove(served->seconds, served->seconds + 1,
			(SECONDS_MAX - 1) * sizeof *last);
		*last = (struct second){ .at_s = now_ns / SECOND_NS };
	}
	last->n++;
	last->busy_ns += now_ns - began_ns;
	served->n_predictions++;
	served->busy_ns += now_ns - began_ns;
}

static int answer(const struct served *served, struct cell_call *call,
		  const struct ml_declaration *declaration, const uint32_t *features,
		  struct ml_answer *out)
{
	uint32_t selected[FEATURES_MAX];

	if (!declaration_select(declaration, &served->learned, features, selected))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the model has other features");
	return predictor_answer(&served->predictor, &served->learned, selected, out,
				cell_error_slot(call));
}

int served_predict(struct cell_call *call, void *trainer, const struct ml_question *in,
		   struct ml_answer *out)
{
	const struct cell_bytes bytes = { .at = in->declaration, .len = in->n_declaration };
	const uint64_t began_ns = cell_now_ns();
	struct ml_declaration declaration;
	struct refreshing it = { .trainer = trainer, .declaration = &declaration };
	const char *name = NULL;
	int err = declaration_parse(cell_arena(call), bytes, &declaration, &name,
				    cell_error_slot(call))
			  ?: source_check_caller(call, &declaration, SOURCE_READ);

	if (err)
		return err;
	if (in->n_features != declaration.n_features)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s has %zu features, not %zu", name,
				   declaration.n_features, in->n_features);
	it.served = served_get(trainer, name, declaration.signature);
	if (!it.served)
		return no_memory(cell_error_slot(call), "another model");
	it.served->n_users++;
	err = refresh_if_old(call, &it)
		      ?: answer(it.served, call, &declaration, in->features, out);
	it.served->n_users--;
	if (err)
		return err;
	out->version = it.served->version;
	latency_add(it.served, began_ns);
	return 0;
}

/* ---- reports ---- */

int served_describe(const struct trainer *trainer, struct cell_call *call,
		    struct ml_summary *to)
{
	const struct served *served =
		served_find(trainer, to->name, to->declaration->signature);
	int err = 0;

	if (!served)
		return 0;
	to->predictions = served->n_predictions;
	to->busy_ns = served->busy_ns;
	for (size_t i = 0; !err && i < SECONDS_MAX; i++)
		if (served->seconds[i].n)
			err = cell_append(call, to->n_latency_ns, to->latency_ns,
					  served->seconds[i].busy_ns / served->seconds[i].n);
	return err;
}

const char *served_trouble(const struct trainer *trainer, const struct ml_training *training)
{
	const uint64_t signature = training->declaration->signature;
	const struct served *served = served_find(trainer, training->name, signature);
	const struct ml_version *version = training_model(training, training->declaration);

	if (!served || !version || served->failed_id != version->id)
		return NULL;
	return served->failure.text;
}

void served_collect(const struct trainer *trainer, struct samples *samples)
{
	struct served *it;

	list_walk(it, &trainer->served, struct served, link) {
		char hash[17];

		if (!it->version)
			continue;
		(void)snprintf(hash, sizeof hash, "%016" PRIx64, it->signature);
		SAMPLE(samples, COUNTER, "ml_predictions_total",
		       "Predictions of trained models.", it->n_predictions, "table", it->name,
		       "features", hash);
		SAMPLE(samples, COUNTER, "ml_prediction_seconds_total",
		       "The time that they have taken.", (double)it->busy_ns / 1e9, "table",
		       it->name, "features", hash);
		SAMPLE(samples, GAUGE, "ml_score",
		       "The score of the loaded model on its held-out rows.", it->score,
		       "table", it->name, "features", hash);
	}
}
