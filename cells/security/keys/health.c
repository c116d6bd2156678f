/* The health, the check of redundancy, and the metrics. Each fault names the next step. */
#include "state.h"

#include <cell/internal/checks.h>
#include <cell/internal/samples.h>
#include <sys/stat.h>

#define REMEDY                                                                               \
	"run `cell security restore FILE`, or `cell security accept` if no backup helps"

static int missing_fail(struct cell_call *call, const char *name)
{
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "keys are missing, such as one of %.80s; " REMEDY, name);
}

int health_check_name(struct cell_call *call, struct keys *keys, const char *name)
{
	const struct history *history = keys_find(call, keys, name);

	if (!history)
		return cell_error(call)->code;
	if (history_missing(history))
		return missing_fail(call, name);
	if (history_has_two_hash_keys(history))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"two nodes have brought a hash key for %s; on the one whose "
			"tables you keep, run: cell security accept",
			name);
	return 0;
}

int health_check_damage(struct cell_call *call, const struct keys *keys)
{
	if (!keys->store.damaged.n)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the key file was lost, or is damaged in %zu of its slots; %s" REMEDY,
		keys->store.damaged.n, keys->n_voters > 1 ? "start all servers, or " : "");
}

int health_check_store(struct cell_call *call, struct keys *keys)
{
	for (size_t i = 0; i < keys->store.checked.n; i++) {
		struct record record;
		int err = store_read(&keys->store, keys->store.checked.slots[i], &record,
				     cell_error_slot(call));

		if (!err)
			err = health_check_name(call, keys, record.name);
		if (err)
			return err;
	}
	return health_check_damage(call, keys);
}

static int unknown_check(struct cell_call *call, struct keys *keys)
{
	const struct record *unknown = &keys->unknown;
	const struct history *history;

	if (!*unknown->name)
		return 0;
	history = keys_find(call, keys, unknown->name);
	if (!history)
		return cell_error(call)->code;
	if (history_find(history, RECORD_KEY, unknown->id) ||
	    unknown->generation < history_first_live(history))
		return 0;
	return missing_fail(call, unknown->name);
}

/* A restored copy and a mesh that refuses its tombstones share nothing. */
static int refusal_check(struct cell_call *call, struct keys *keys)
{
	const struct peer *peer;

	peers_walk(peer, keys)
		if (peer->member.is_listed && peer->error.code == CELL_FAILED_PRECONDITION)
			return cell_refuse(call, peer->error.code, "%s", peer->error.text);
	return 0;
}

static int trouble_find(struct cell_call *call, struct keys *keys)
{
	const uint32_t n_reserved = keys->store.n_reserved;
	struct cell_error failure;
	struct stat status;

	if (fstat(keys->store.fd, &status) == 0 && !status.st_nlink)
		return cell_refuse(
			call, CELL_DATA_LOSS,
			"the key file is deleted, but still open; run `cell security "
			"backup FILE` now, and then: cell retire security");
	if (store_check(&keys->store, &failure) < 0)
		return cell_refuse(call, failure.code,
				   "%s; check the disk, and then run: cell retire security",
				   failure.text);
	/* The owner may have made room since. */
	if (keys->write_error.code == -ENOSPC && store_reserve(&keys->store, NULL) == 0 &&
	    keys->store.n_reserved > n_reserved)
		keys->write_error.code = 0;
	if (keys->write_error.code)
		return cell_refuse(call, keys->write_error.code, "%s; make room for '%s'",
				   keys->write_error.text, keys->folder);
	if (refusal_check(call, keys) < 0)
		return cell_error(call)->code;
	if (keys->quorum_error.code &&
	    (keys->n_voters > keys->votes || peers_find_unread(keys)))
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", keys->quorum_error.text);
	return health_check_store(call, keys) ?: unknown_check(call, keys);
}

const char *keys_trouble(struct cell_call *call, struct keys *keys)
{
	const struct cell_error before = *cell_error(call);
	const char *text = NULL;

	if (trouble_find(call, keys) < 0)
		text = cell_arena_strdup(cell_arena(call), cell_error(call)->text)
			       ?: "no memory";
	*cell_error_slot(call) = before;
	return text;
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct ops_resource file = { .check = "keys",
				     .name = "the key file of personal data" };
	struct keys *keys = self;
	struct checks checks;
	int err = checks_begin(&checks, call, out)
			  ?: membership_refresh(call, &keys->membership);

	if (err || store_is_empty(&keys->store) || !keys->votes)
		return err;
	file.is_here =
		copies_has_joined(keys) && !keys->store.failure && !keys->write_error.code;
	file.needed = (uint32_t)(keys->n_voters / 2 + 1);
	file.remedy = "see which copy is behind: cell security keys";
	if (keys->n_voters < 3)
		file.remedy = "add a server: cell gateway invite --server";
	if (keys->n_voters == 1) {
		file.name =
			checks_text(&checks, "%s on %s", file.name, keys->membership.node);
		file.is_here = true;
	}
	checks_add_resource(&checks, file);
	return checks.err;
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct keys *keys = self;
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	SAMPLE(&samples, GAUGE, "security_keys", "Keys of subjects on this node.",
	       keys->store.n_keys);
	SAMPLE(&samples, GAUGE, "security_forgotten", "Subjects that were forgotten.",
	       keys->store.n_tombstones);
	SAMPLE(&samples, GAUGE, "security_damaged_slots", "Damaged slots of the key file.",
	       keys->store.damaged.n);
	SAMPLE(&samples, COUNTER, "security_fetched_keys_total",
	       "Keys that programs asked for.", keys->n_fetched);
	SAMPLE(&samples, COUNTER, "security_missing_keys_total",
	       "Keys that programs asked for, and no node had.", keys->n_unknown);
	return samples.err;
}

int health_serve(struct cell_call *call, struct keys *keys)
{
	static const struct ops_checks_handlers checks = { .report = report };
	static const struct ops_metrics_handlers metrics = { .collect = collect };

	return cell_serve(call, &ops_checks_service, &checks, keys)
		       ?: cell_serve(call, &ops_metrics_service, &metrics, keys);
}
