#include "home_backups.h"

#include "home_steps.h"
#include "homes.h"
#include "inside.h"

#include "locator.cell.h"

#include <cell/internal/checks.h>
#include <cell/internal/clock.h>
#include <cell/internal/text.h>

/* A daily backup may be two hours late. */
#define AGE_MAX_HOURS 26
#define HOUR_MS       (60 * 60 * 1000)
/* The other checks must not wait for a shard without a leader. */
#define ASK_MS 1000

#define REMEDY                                                                               \
	"run `cell backup --every 1d backups` on a node in that region; on a server, add --mesh"

#define NOT_RESTORED                                                                         \
	"the rows of the region '%s' are not restored yet (there, run: cell restore --region FILE); to go on without the missing ones: cell db shards --forget %s"

static int state_read(struct shards *shards, struct cell_call *call, struct shard_state *ret)
{
	int r = shards_exist(shards, call);

	*ret = (struct shard_state){ 0 };
	if (r <= 0)
		return r;
	return shards_state(shards, call, 0, ret);
}

static int step_take(struct shards *shards, struct cell_call *call, enum shard_step_kind kind,
		     const struct shard_home_backup *backup)
{
	const struct shard_step step = { .kind = kind,
					 .change = &(struct shard_change){ 0 },
					 .backup = backup };
	const struct request request = { .op = OP_SHARD_STEP,
					 .peer = REQUEST_OWNER,
					 .in = &step,
					 .out = &(struct shard_state){ 0 } };

	return shards_ask_first(shards, call, &request);
}

int home_backups_note(struct shards *shards, struct cell_call *call)
{
	struct shard_state state;
	int r = state_read(shards, call, &state);

	for (size_t i = 0; r == 0 && i < state.n_homes; i++) {
		struct shard_home_backup backup = { .region = state.homes[i] };

		r = homes_is_here(shards, call, backup.region);
		if (r < 0)
			return r;
		if (r > 0)
			backup.saved_ms = clock_ms(CLOCK_REALTIME);
		r = step_take(shards, call, SHARD_STEP_KIND_SAVED, &backup);
	}
	return r;
}

int home_backups_take(struct shards *shards, struct cell_call *call,
		      const struct shard_state *folder)
{
	struct shard_state state;
	int r = 0;

	if (folder->n_backups)
		r = state_read(shards, call, &state);
	for (size_t i = 0; r == 0 && i < folder->n_backups; i++) {
		const struct shard_home_backup *backup = &folder->backups[i];
		const struct shard_home_backup *known =
			home_steps_backup(&state, backup->region);

		if (!known && !strings_have(state.homes, state.n_homes, backup->region))
			r = step_take(shards, call, SHARD_STEP_KIND_RESTORED, backup);
	}
	return r;
}

int home_backups_finish(struct shards *shards, struct cell_call *call,
			const struct shard_state *folder)
{
	struct shard_state state;
	int r = state_read(shards, call, &state);

	for (size_t i = 0; r == 0 && i < state.n_backups; i++) {
		const char *region = state.backups[i].region;
		const struct shard_home_backup *backup = home_steps_backup(folder, region);

		if (state.backups[i].is_missing && backup && !backup->is_missing &&
		    strings_have(folder->homes, folder->n_homes, region))
			r = step_take(shards, call, SHARD_STEP_KIND_RESTORED, backup);
	}
	return r;
}

const char *home_backups_missing(const struct shard_state *state, const struct value *home)
{
	for (size_t i = 0; i < state->n_backups; i++) {
		const char *region = state->backups[i].region;

		if (!state->backups[i].is_missing)
			continue;
		if (!home || home->kind == VALUE_NULL)
			return region;
		if (home->kind == VALUE_TEXT && home->len == strlen(region) &&
		    memcmp(home->bytes, region, home->len) == 0)
			return region;
	}
	return NULL;
}

int home_backups_admit(struct shards *shards, struct cell_call *call,
		       const struct value *home)
{
	struct shard_state state;
	const char *missing;
	int r;

	if (!shards->lacks_rows)
		return 0;
	r = state_read(shards, call, &state);
	if (r < 0)
		return r;
	missing = home_backups_missing(&state, home);
	if (!missing)
		return 0;
	return cell_refuse(call, CELL_UNAVAILABLE, NOT_RESTORED, missing, missing);
}

int home_backups_list_missing(struct shards *shards, struct cell_call *call,
			      struct locator_homes *homes)
{
	struct shard_state state;
	int r = state_read(shards, call, &state);

	for (size_t i = 0; r >= 0 && i < state.n_backups; i++) {
		struct locator_home home = { .region = state.backups[i].region };

		if (!state.backups[i].is_missing)
			continue;
		r = homes_is_here(shards, call, home.region);
		home.is_here = r > 0;
		if (r >= 0)
			r = cell_append(call, homes->n_missing, homes->missing, home);
	}
	return r;
}

int home_backups_await(struct shards *shards, struct cell_call *call, const char *region)
{
	return step_take(shards, call, SHARD_STEP_KIND_RESTORED,
			 &(struct shard_home_backup){ .region = region, .is_missing = true });
}

int home_backups_give_up(struct shards *shards, struct cell_call *call, const char *region)
{
	const struct shard_home_backup *backup;
	struct shard_state state;
	int r = state_read(shards, call, &state);

	if (r < 0)
		return r;
	backup = home_steps_backup(&state, region);
	if (!backup || !backup->is_missing)
		return CELL_NOT_FOUND;
	return step_take(shards, call, SHARD_STEP_KIND_RESTORED,
			 &(struct shard_home_backup){ .region = region });
}

void home_backups_report(struct shards *shards, struct cell_call *call)
{
	struct health *health = &shards->context->health;
	const char *missing, *lost, *unsaved = NULL;
	struct shard_state state;

	if (state_read(shards, call, &state) < 0)
		return;
	for (size_t i = 0; i < state.n_backups; i++) {
		const struct shard_home_backup *backup = &state.backups[i];

		if (!backup->saved_ms &&
		    strings_have(state.homes, state.n_homes, backup->region))
			unsaved = backup->region;
	}
	missing = home_backups_missing(&state, NULL);
	lost = homes_find_lost(shards, call, &state);
	shards->backup_trouble.is_symptom = !lost;
	if (missing)
		health_set(health, &shards->backup_trouble, NOT_RESTORED, missing, missing);
	else if (lost)
		health_set(
			health, &shards->backup_trouble,
			"the region '%s' has lost its shards: run `cell db shards --forget %s`, then add the copies that its nodes set aside, or restore its backup (first see: man db-home)",
			lost, lost);
	else if (unsaved)
		health_set(health, &shards->backup_trouble,
			   "no backup has the rows of the region '%s'; " REMEDY, unsaved);
	else
		health_clear(health, &shards->backup_trouble);
}

void home_backups_check(struct shards *shards, struct checks *checks)
{
	const uint64_t oldest_ms = clock_ms(CLOCK_REALTIME) - AGE_MAX_HOURS * HOUR_MS;
	struct shard_state state;

	if (!shards->map.n_homes)
		return;
	if (state_read(shards, cell_within_ms(checks->call, ASK_MS), &state) < 0) {
		checks_unknown(checks, "backup",
			       "shard 0 does not say which regions have a backup",
			       "see `cell db replicas`");
		return;
	}
	for (size_t i = 0; i < state.n_homes; i++) {
		const struct shard_home_backup *backup =
			home_steps_backup(&state, state.homes[i]);

		if (!backup || backup->saved_ms < oldest_ms)
			checks_fail(
				checks, "backup",
				checks_text(
					checks,
					"the region '%s' has no backup of the last %d hours",
					state.homes[i], AGE_MAX_HOURS),
				REMEDY);
	}
}
