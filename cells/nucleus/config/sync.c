#include "../nucleus.h"

#include "core.cell.h"
#include "kv.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <cell/internal/kv_swap.h>
#include <sys/param.h>

#define KEY_PREFIX   "cell.settings/"
#define CONSENSUS_MS 5000
#define SYNC_MS      10000

/* ---- the other servers ---- */

struct survey {
	bool is_server;
	size_t n_copies;
	struct config_copy *copies;
	const char *silent; /* a server that has not answered, or that is writing; or NULL */
	const char *old;    /* one with an earlier release; or NULL */
};

struct cell_call *sync_call(struct cell_call *call, const char *node, uint64_t ms)
{
	const char *place = cell_arena_printf(cell_arena(call), "nucleus@%s", node);

	return cell_within_ms(cell_to(call, place ?: "", 0), ms);
}

static int survey_make(struct nucleus *nucleus, struct cell_call *call, struct survey *ret)
{
	struct core_servers servers;
	int err = servers_get(call, &servers);

	*ret = (struct survey){ .is_server = !err && servers.n_nodes };
	for (size_t i = 0; !err && i < servers.n_nodes; i++) {
		const char *node = servers.nodes[i];
		struct config_copy copy;
		int r;

		if (strcmp(node, nucleus->node) == 0)
			continue;
		r = config_list(sync_call(call, node, CONFIG_ASK_MS), &copy);
		if (r == CELL_UNIMPLEMENTED)
			ret->old = node;
		else if (r < 0 || copy.is_writing)
			ret->silent = node;
		if (r == 0)
			err = cell_append(call, ret->n_copies, ret->copies, copy);
	}
	return err;
}

/* The setting with the highest serial, among OWN and those of the other servers. */
static struct config_setting survey_latest(const struct survey *survey,
					   struct config_setting own)
{
	for (size_t i = 0; i < survey->n_copies; i++) {
		const struct config_setting theirs =
			setting_find(&survey->copies[i], own.cell);

		if (theirs.serial > own.serial)
			own = theirs;
	}
	return own;
}

/* Whether the files of all servers say the same, so that to share it widens no right. */
static bool survey_is_unanimous(const struct survey *survey, const struct config_setting *own)
{
	if (survey->silent || survey->old || !setting_is_pending(own) || *own->trouble)
		return false;
	for (size_t i = 0; i < survey->n_copies; i++) {
		const struct config_setting theirs =
			setting_find(&survey->copies[i], own->cell);

		if (!setting_is_pending(&theirs) || *theirs.trouble ||
		    !setting_own_equals(&theirs, own))
			return false;
	}
	return true;
}

int sync_tell(struct nucleus *nucleus, struct cell_call *call, size_t *ret_n_told)
{
	struct core_servers servers;
	int err = servers_get(call, &servers);

	if (err)
		return err;
	*ret_n_told = 0;
	for (size_t i = 0; i < servers.n_nodes; i++) {
		int r;

		if (strcmp(servers.nodes[i], nucleus->node) == 0)
			continue;
		r = config_sync(sync_call(call, servers.nodes[i], SYNC_MS));
		if (r == 0)
			++*ret_n_told;
		else if (r != CELL_UNIMPLEMENTED)
			err = r;
	}
	return err;
}

/* ---- consensus ---- */

struct stored {
	struct cell_bytes key;
	struct config_setting setting; /* without a value if the key is missing or damaged */
	uint64_t modified;             /* of the key */
	uint64_t revision;             /* of the store */
};

static int stored_read(struct nucleus *nucleus, struct cell_call *call, const char *cell,
		       struct stored *ret)
{
	const char *key = cell_arena_printf(cell_arena(call), KEY_PREFIX "%s", cell);
	struct config_setting setting;
	struct kv_range_reply reply;
	int err;

	if (!key)
		return no_memory(cell_error_slot(call), "a key");
	/* A call would start an instance that cannot found the cluster. */
	if (!nucleus->cluster.is_known)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "this server knows no consensus cluster yet");
	*ret = (struct stored){ .key = { .len = strlen(key), .at = (const uint8_t *)key },
				.setting = { .value = "" } };
	err = kv_key_value_range(cell_within_ms(call, CONSENSUS_MS),
				 &(struct kv_range_request){ .key = ret->key.at,
							     .n_key = ret->key.len },
				 &reply);
	if (err)
		return err;
	ret->revision = reply.revision;
	if (!reply.n_pairs)
		return 0;
	ret->modified = reply.pairs->modified;
	if (message_decode(cell_arena(call), &config_setting_type,
			   (struct cell_bytes){ .len = reply.pairs->n_value,
						.at = reply.pairs->value },
			   &setting, NULL) == 0)
		ret->setting = setting;
	return 0;
}

static int copy_take(struct nucleus *nucleus, struct cell_call *call,
		     const struct config_setting *from)
{
	struct config_setting setting;
	const int err = held_setting_obey(call, from) ?: copy_get(call, from->cell, &setting);

	if (err)
		return err;
	setting_take(&setting, from, nucleus->node);
	return copy_put(nucleus, call, &setting);
}

static int key_replace(struct cell_call *call, const struct stored *stored,
		       struct cell_bytes value)
{
	const struct kv_swap swap = { .key = stored->key,
				      .value = value,
				      .modified = stored->modified };
	struct kv_outcome outcome;
	int err;

	if (!value.at)
		return no_memory(cell_error_slot(call), "a setting");
	err = kv_swap_commit(cell_within_ms(call, CONSENSUS_MS), swap, &outcome);
	if (!err && !outcome.held)
		return cell_refuse(call, CELL_ABORTED,
				   "another server has just changed the setting; try again");
	return err;
}

/* The serial comes from the store's revision, which nobody can choose. */
static int stored_replace(struct nucleus *nucleus, struct cell_call *call,
			  const struct stored *stored, struct config_setting next)
{
	const struct config_setting public = { .cell = next.cell,
					       .serial =
						       MAX(stored->revision, next.serial) + 1,
					       .value = next.value,
					       .is_paused = next.is_paused };
	int err;

	next.serial = public.serial;
	if (!next.shared_serial && next.shared_by && *next.shared_by)
		next.shared_serial = next.serial;
	nucleus->config.is_writing = true;
	err = key_replace(call, stored,
			  message_encode(cell_arena(call), &config_setting_type, &public));
	if (!err)
		err = copy_take(nucleus, call, &next);
	nucleus->config.is_writing = false;
	return err;
}

/* ---- reading ---- */

/*
 * Make the copy agree with STORED. If no server has that value, it is forged, or its writer
 * has failed: then the servers' latest value takes its place.
 */
static int stored_follow(struct nucleus *nucleus, struct cell_call *call,
			 const struct stored *stored, const struct config_setting *own)
{
	struct config_setting latest;
	struct survey survey;
	/* The writer answers after its commit only if this comes after the read. */
	const int err = survey_make(nucleus, call, &survey);

	if (err)
		return err;
	latest = survey_latest(&survey, *own);
	if (setting_equals(&latest, &stored->setting))
		return copy_take(nucleus, call, &latest);
	if (survey.silent)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "%s may have a later setting of %s, and does not answer",
				   survey.silent, own->cell);
	if (!latest.serial)
		return 0;
	cell_log(CELL_LOG_WARN, "config", "key_rewritten", "of=%s", own->cell);
	return stored_replace(nucleus, call, stored, latest);
}

/* A copy has only values that consensus has accepted. So this needs no majority. */
static int latest_take(struct nucleus *nucleus, struct cell_call *call,
		       const struct survey *survey, const char *cell)
{
	struct config_setting own, latest;
	const int err = copy_get(call, cell, &own);

	if (err)
		return err;
	latest = survey_latest(survey, own);
	return latest.serial > own.serial ? copy_take(nucleus, call, &latest) : 0;
}

static int setting_sync(struct nucleus *nucleus, struct cell_call *call,
			const struct survey *survey, const char *cell)
{
	struct config_setting own;
	struct stored stored;
	int err = stored_read(nucleus, call, cell, &stored) ?: copy_get(call, cell, &own);

	if (err)
		return err;
	if (!setting_equals(&own, &stored.setting)) {
		const uint64_t serial = own.serial;

		err = stored_follow(nucleus, call, &stored, &own)
			      ?: copy_get(call, cell, &own);
		if (err || own.serial != serial)
			return err;
	}
	if (!survey_is_unanimous(survey, &own))
		return 0;
	return stored_replace(nucleus, call, &stored, setting_from_own(&own));
}

/* A node that is no server keeps nothing of the mesh: it may join another one. */
static int values_forget(struct nucleus *nucleus, struct cell_call *call,
			 const struct config_copy *copy)
{
	int err = 0;

	for (size_t i = 0; !err && i < copy->n_settings; i++) {
		const struct config_setting none = setting_empty(copy->settings[i].cell);

		err = copy_take(nucleus, call, &none);
	}
	return err;
}

struct names {
	size_t n;
	const char **all;
};

/* A mesh without settings never calls consensus. */
static int names_add(struct names *names, struct cell_call *call,
		     const struct config_copy *copy)
{
	int err = 0;

	for (size_t i = 0; !err && i < copy->n_settings; i++) {
		const struct config_setting *it = &copy->settings[i];

		if ((it->serial || setting_is_pending(it)) &&
		    !strings_have(names->all, names->n, it->cell))
			err = cell_append(call, names->n, names->all, it->cell);
	}
	return err;
}

static int sync_all(struct nucleus *nucleus, struct cell_call *call,
		    struct sync_result *ret_result)
{
	struct cell_error failure = { 0 };
	struct names names = { 0 };
	struct config_copy copy;
	struct survey survey;
	int err;

	copy_note_all_hosts(nucleus, call);
	err = files_note_all(nucleus, call);
	if (!err)
		err = survey_make(nucleus, call, &survey) ?: copy_read(call, &copy);
	if (err)
		return err;
	*ret_result =
		(struct sync_result){ .is_complete = !survey.silent, .old = survey.old };
	nucleus->config.has_synced &= survey.is_server;
	if (!survey.is_server)
		return values_forget(nucleus, call, &copy);
	err = names_add(&names, call, &copy);
	for (size_t i = 0; !err && i < survey.n_copies; i++)
		err = names_add(&names, call, &survey.copies[i]);
	for (size_t i = 0; !err && i < names.n; i++)
		err = latest_take(nucleus, call, &survey, names.all[i]);
	if (err)
		return err;
	nucleus->config.has_synced |= !survey.silent;
	for (size_t i = 0; i < names.n; i++)
		if (setting_sync(nucleus, call, &survey, names.all[i]) < 0)
			failure = *cell_error(call);
	*cell_error_slot(call) = failure;
	return failure.code;
}

int sync_run(struct nucleus *nucleus, struct cell_call *call, struct sync_result *ret_result)
{
	int err = task_lock_take(&nucleus->config.lock, call);

	if (err)
		return err;
	err = sync_all(nucleus, call, ret_result);
	task_lock_release(&nucleus->config.lock);
	return err;
}

/* ---- writing ---- */

/* A server with an earlier release would ignore the setting. */
static int first_write_check(struct nucleus *nucleus, struct cell_call *call)
{
	struct survey survey;
	const int err = files_note_all(nucleus, call) ?: survey_make(nucleus, call, &survey);

	if (err)
		return err;
	if (!survey.is_server)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this node is no server, and only servers share settings");
	if (survey.old)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has a release without shared settings; upgrade it",
				   survey.old);
	if (survey.silent)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "a new setting needs all servers, and %s does not answer",
				   survey.silent);
	return 0;
}

static int write_locked(struct nucleus *nucleus, struct cell_call *call,
			struct config_setting next, bool if_latest)
{
	struct config_setting own;
	struct stored stored;
	int err = copy_get(call, next.cell, &own);

	if (!err && !own.serial)
		err = first_write_check(nucleus, call);
	if (!err)
		err = stored_read(nucleus, call, next.cell, &stored);
	if (!err && if_latest && !setting_equals(&own, &stored.setting))
		err = stored_follow(nucleus, call, &stored, &own)
			      ?: copy_get(call, next.cell, &own);
	if (err)
		return err;
	if (if_latest && next.serial != own.serial)
		return cell_refuse(call, CELL_ABORTED, "the setting has just changed");
	next.serial = own.serial;
	return stored_replace(nucleus, call, &stored, next);
}

int sync_commit(struct nucleus *nucleus, struct cell_call *call, struct config_setting next,
		bool if_latest)
{
	int err = task_lock_take(&nucleus->config.lock, call);

	if (err)
		return err;
	err = write_locked(nucleus, call, next, if_latest);
	task_lock_release(&nucleus->config.lock);
	return err;
}

int sync_write(struct nucleus *nucleus, struct cell_call *call, struct config_setting next,
	       bool if_latest)
{
	const int err = sync_commit(nucleus, call, next, if_latest);
	size_t n_told = 0;

	if (err)
		return err;
	if (sync_tell(nucleus, call, &n_told) < 0 && !n_told)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"no other server has the change yet; they take it when they answer");
	return 0;
}
