#include "training.h"

#include <cell/internal/array.h>
#include <sys/param.h>

#define LEASE_US       (30 * CELL_TIME_SECOND)
#define RETRY_FIRST_US (60 * CELL_TIME_SECOND)
#define RETRY_MAX_US   (3600 * CELL_TIME_SECOND)

/* The last model of SIGNATURE that was promoted before PROMOTION. */
static struct ml_version *promoted_before(const struct ml_training *training,
					  uint64_t signature, uint32_t promotion)
{
	const struct ml_version *last = NULL;

	for (size_t i = 0; i < training->n_versions; i++) {
		const struct ml_version *it = &training->versions[i];

		if (it->signature != signature || !it->promotion ||
		    it->promotion >= promotion)
			continue;
		if (!last || it->promotion > last->promotion)
			last = it;
	}
	return (struct ml_version *)last;
}

const struct ml_version *training_serving(const struct ml_training *training,
					  uint64_t signature)
{
	return promoted_before(training, signature, UINT32_MAX);
}

const struct ml_version *training_model(const struct ml_training *training,
					const struct ml_declaration *program)
{
	const struct ml_version *own = training_serving(training, program->signature);

	for (size_t i = training->n_versions; !own && i > 0; i--) {
		const struct ml_version *it = &training->versions[i - 1];

		if (it == training_serving(training, it->signature) &&
		    declaration_covers(program, it->declaration))
			return it;
	}
	return own;
}

const char *training_state_of(const struct ml_training *training,
			      const struct ml_version *version)
{
	if (version == training_model(training, training->declaration))
		return "serving";
	if (version->signature != training->declaration->signature)
		return "other features";
	return version->promotion ? "replaced" : "rejected";
}

const char *training_explain(const struct ml_training *training, uint64_t signature)
{
	if (signature != training->declaration->signature)
		return "another version of the program has declared other features";
	if (*training->error)
		return training->error;
	if (!training->n_versions)
		return "the first run has not ended";
	if (training->versions[training->n_versions - 1].signature != signature)
		return "the features have changed since the last run";
	return "no model has beaten a constant guess";
}

bool training_has_failed(const struct ml_training *training)
{
	if (training->is_withdrawn || (training->lacks_rows && !training->had_model))
		return false;
	if (training->had_model && training->retries &&
	    !training_model(training, training->declaration))
		return true;
	return *training->error;
}

struct due_rules training_rules(const struct ml_training *training)
{
	return (struct due_rules){
		.lease_us = LEASE_US,
		.first_pause_us = RETRY_FIRST_US,
		.max_pause_us = MIN(training->declaration->every_ms * 1000, RETRY_MAX_US),
	};
}

int64_t training_due_us(const struct ml_training *training, int64_t now_us)
{
	const struct due_rules rules = training_rules(training);
	const struct ml_run *run = training->run;

	if (run)
		return due_is_too_far(run->lease_us, now_us, rules.lease_us) ? 0
									     : run->lease_us;
	if (training->is_ordered || due_is_too_far(training->ended_us, now_us, 0))
		return 0;
	if (training->retries)
		return training->ended_us + due_pause_us(&rules, training->retries);
	return training->ended_us + training->declaration->every_ms * 1000;
}

void training_declare(struct ml_training *training, const struct ml_declaration *declaration)
{
	const struct ml_declaration *before = training->declaration;

	training->declaration = declaration;
	training->is_withdrawn = false;
	if (before && before->signature == declaration->signature) {
		training->is_ordered |= before->rounds != declaration->rounds ||
					before->depth != declaration->depth;
		return;
	}
	training->is_ordered = !training_serving(training, declaration->signature);
	training->retries = 0;
	training->error = "";
}

static void promote(struct ml_training *training, const struct ml_version *version)
{
	const struct ml_version *serving = training_serving(training, version->signature);

	((struct ml_version *)version)->promotion = serving ? serving->promotion + 1 : 1;
	training->had_model = true;
}

/* Models are pruned in this order. */
enum use { USE_NONE, USE_ROLLBACK, USE_UNDO, USE_SERVING };

static enum use use_of(const struct ml_training *training, const struct ml_version *version)
{
	const struct ml_version *serving = training_serving(training, version->signature);

	if (version == training_model(training, training->declaration))
		return USE_SERVING;
	if (version->signature != training->declaration->signature)
		return version == serving ? USE_ROLLBACK : USE_NONE;
	if (serving &&
	    version == promoted_before(training, version->signature, serving->promotion))
		return USE_UNDO;
	return USE_NONE;
}

/* The newest stays, so numbers are not used again. */
static void prune(struct ml_training *training, struct ml_version *versions)
{
	size_t least = 0;

	for (size_t i = 1; i + 1 < training->n_versions; i++)
		if (use_of(training, &versions[i]) < use_of(training, &versions[least]))
			least = i;
	training->n_versions--;
	memmove(&versions[least], &versions[least + 1],
		(training->n_versions - least) * sizeof *versions);
}

/* This waits for a new model, since the older program may still need one. */
static void forbidden_drop(struct ml_training *training, struct ml_version *versions)
{
	size_t n = 0;

	for (size_t i = 0; i < training->n_versions; i++)
		if (!declaration_forbids(training->declaration, versions[i].declaration))
			versions[n++] = versions[i];
	training->n_versions = n;
}

void training_fail(struct ml_training *training, const char *error, bool lacks_rows,
		   int64_t now_us)
{
	training->run = NULL;
	training->ended_us = now_us;
	training->error = error;
	training->lacks_rows = lacks_rows;
	training->retries++;
}

int training_add(struct ml_training *training, struct ml_version version, bool wins,
		 struct cell_arena *arena)
{
	const size_t n = training->n_versions;
	const struct ml_version *serving = training_serving(training, version.signature);
	struct ml_version *versions =
		array_copy(arena, training->versions, n, 1, sizeof version);

	if (!versions)
		return -ENOMEM;
	version.version = n ? versions[n - 1].version + 1 : 1;
	versions[n] = version;
	training->versions = versions;
	training->n_versions++;
	if (wins && (!serving || serving->version == version.rival))
		promote(training, &versions[n]);
	if (version.signature == training->declaration->signature)
		forbidden_drop(training, versions);
	if (training->n_versions > VERSIONS_MAX)
		prune(training, versions);
	training->run = NULL;
	training->ended_us = version.trained_us;
	training->error = "";
	training->retries = wins || serving ? 0 : training->retries + 1;
	return 0;
}

int training_promote(struct ml_training *training, uint32_t number, struct cell_error *err)
{
	for (size_t i = 0; i < training->n_versions; i++) {
		const struct ml_version *it = &training->versions[i];

		if (it->version != number)
			continue;
		if (it->signature != training->declaration->signature)
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "version %u has other features than %s has now",
					 number, training->name);
		promote(training, it);
		return 0;
	}
	return cell_fail(err, CELL_NOT_FOUND, "%s has no version %u; see: cell ml show %s",
			 training->name, number, training->name);
}

int training_undo(struct ml_training *training, struct cell_error *err)
{
	const uint64_t signature = training->declaration->signature;
	struct ml_version *serving = promoted_before(training, signature, UINT32_MAX);

	if (!serving || !promoted_before(training, signature, serving->promotion))
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"%s has no earlier model to go back to; see: cell ml show %s",
			training->name, training->name);
	serving->promotion = 0;
	return 0;
}
