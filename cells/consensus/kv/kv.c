#include "kv.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "folder.h"
#include "inside.h"

/* A table that is not full is written after this time. */
#define FREEZE_NS UINT64_C(500000000)
/* Puts are refused while this much waits for the disk. */
#define BACKLOG_BYTES ((size_t)256 << 20)

/* ---- Opening and closing ---- */

/* Every format starts its state with the version. */
static int version_check(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes value;
	uint64_t version = 0;

	if (cell_store_get(&kv->view->txn, kv_state_key, &value, NULL) == 0 &&
	    value.len >= sizeof version)
		memcpy(&version, value.at, sizeof version);
	if (version <= KV_VERSION)
		return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "it has format %" PRIu64 "; this program reads formats up to %d",
			 version, KV_VERSION);
}

int kv_load(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes value;
	int r;

	kv->view = kv_map_view(kv->map);
	kv->state = (struct kv_state){
		.version = KV_VERSION, .revision = 1, .generations = 1, .present.number = 1
	};
	kv->oldest = (struct kv_block){ 0 };
	kv->changes.used = 0;
	r = version_check(kv, err);
	if (r == 0)
		r = kv_view_get(kv->view, kv_state_key, &value, err);
	if (r == 0) {
		memcpy(&kv->state, value.at, sizeof kv->state);
		r = kv_view_get(kv->view, kv_open_changes_key, &value, err);
	}
	if (r == 0 && !kv_buffer_add(&kv->changes, value.at, value.len))
		r = no_memory(err, "%zu bytes", value.len);
	kv->loaded = (struct kv_mark){ kv->state.applied, kv->state.term };
	kv->frozen = kv->state.applied;
	memcpy(kv->frozen_epochs, kv->state.epochs, sizeof kv->frozen_epochs);
	return r < 0 ? cell_wrap(err, r, "opening '%s'", kv->dir) : 0;
}

static void kv_closep(struct kv **kv)
{
	kv_close(*kv);
}

int kv_open(struct kv **ret_kv, const char *dir, const struct kv_options *options,
	    struct cell_error *err)
{
	cell_cleanup(kv_closep) struct kv *kv = calloc(1, sizeof *kv);
	int r;

	if (!kv)
		return no_memory(err, "a store");
	cell_arena_init(&kv->scratch, 0);
	list_init(&kv->snapshots);
	if (options)
		kv->options = *options;
	kv->dir = strdup(dir);
	r = kv->dir ? kv_folder_find(dir, &kv->folder, err) : no_memory(err, "a store");
	if (r == 0)
		r = kv_folder_open(&kv->map, dir, kv->folder, err);
	if (r == 0)
		r = kv_load(kv, err);
	if (r < 0)
		return r;
	/* A crash during an install leaves these. */
	(void)kv_folder_remove(dir, 0, NULL);
	(void)kv_folder_remove(dir, kv->folder + 1, NULL);
	*ret_kv = cell_steal(&kv);
	return 0;
}

void kv_close(struct kv *kv)
{
	if (!kv)
		return;
	if (kv->map)
		(void)kv_settle(kv, NULL);
	kv_snapshots_cancel(kv);
	kv_map_close(kv->map);
	lease_clock_deinit(&kv->leases);
	kv_buffer_deinit(&kv->changes);
	cell_arena_deinit(&kv->scratch);
	free(kv->dir);
	free(kv);
}

/* ---- Records ---- */

int kv_get(struct kv *kv, const struct kv_key *key, struct cell_store_bytes *ret_value,
	   struct cell_error *err)
{
	return kv_view_get(kv->view, kv_key_bytes(key), ret_value, err);
}

int kv_set(struct kv *kv, struct cell_store_bytes key, const struct cell_store_bytes *old,
	   const struct cell_store_bytes *value, struct cell_error *err)
{
	struct kv_sum *sum = kv_state_sum(&kv->state, kv_key_prefix(key));

	if (old) {
		sum->hash -= kv_record_hash(key, *old);
		sum->bytes -= key.len + old->len;
	}
	if (value) {
		sum->hash += kv_record_hash(key, *value);
		sum->bytes += key.len + value->len;
	}
	return kv_map_set(kv->map, key, value, err);
}

/* ---- The way to the disk ---- */

/* 0, or the error that has stopped the store. */
static int health_check(struct kv *kv, struct cell_error *err)
{
	const struct cell_error *failed =
		kv->failed.code ? &kv->failed : &kv_map_poll(kv->map)->failed;

	if (failed->code && err)
		*err = *failed;
	return failed->code;
}

int kv_freeze(struct kv *kv, struct cell_error *err)
{
	struct cell_store_bytes state = { &kv->state, sizeof kv->state };
	struct cell_store_bytes changes = { kv->changes.bytes, kv->changes.used };
	struct kv_mark mark = { kv->state.applied, kv->state.term };
	int r = health_check(kv, err);

	if (r < 0 || kv->frozen == mark.index)
		return r;
	r = kv_map_set(kv->map, kv_state_key, &state, err);
	if (r == 0)
		r = kv_map_set(kv->map, kv_open_changes_key, &changes, err);
	if (r == 0)
		r = kv_map_freeze(kv->map, mark, err);
	if (r < 0)
		return r;
	kv->frozen = mark.index;
	memcpy(kv->frozen_epochs, kv->state.epochs, sizeof kv->frozen_epochs);
	kv->frozen_at_ns = clock_ns(CLOCK_MONOTONIC);
	return 0;
}

uint64_t kv_durable(struct kv *kv, uint64_t *ret_term)
{
	struct kv_mark mark = kv_map_poll(kv->map)->durable;

	if (!mark.index)
		mark = kv->loaded;
	cell_assert(mark.index <= kv->frozen && kv->frozen <= kv->state.applied);
	if (!kv_map_frozen(kv->map) &&
	    clock_ns(CLOCK_MONOTONIC) - kv->frozen_at_ns > FREEZE_NS)
		(void)kv_freeze(kv, NULL);
	*ret_term = mark.term;
	return mark.index;
}

int kv_settle(struct kv *kv, struct cell_error *err)
{
	int r = kv_map_wait(kv->map, err);

	if (r == 0)
		r = kv_freeze(kv, err);
	return r < 0 ? r : kv_map_wait(kv->map, err);
}

/* ---- Entries ---- */

static int entry_run(struct kv *kv, const struct kv_entry *entry, struct cell_arena *arena,
		     struct kv_answer *answer, struct cell_error *err)
{
	int r = 0;

	kv_requests_age(&kv->state, entry->clock_ms);
	switch (entry->kind) {
	case KV_COMMIT: r = kv_commit(kv, &entry->commit, arena, answer, err); break;
	case KV_GRANT: r = kv_lease_grant(kv, &entry->grant, answer, err); break;
	case KV_REVOKE:
	case KV_EXPIRE: r = kv_lease_end(kv, entry, answer, err); break;
	case KV_COMPACT: kv_compact(kv, &entry->compact, answer); break;
	case KV_REPLACE: r = kv_restore(kv, &entry->replace, answer, err); break;
	}
	return r < 0 ? r : kv_changes_trim(kv, err);
}

static int entry_apply(struct kv *kv, struct kv_mark mark, const void *data, size_t len,
		       struct cell_arena *arena, struct kv_answer *answer,
		       struct cell_error *err)
{
	struct kv_entry entry;
	int r = health_check(kv, err);

	if (r == 0 && len)
		r = kv_entry_parse(data, len, &kv->scratch, &entry, err);
	if (r < 0)
		return r;
	kv->state.applied = mark.index;
	kv->state.term = mark.term;
	if (len && entry_run(kv, &entry, arena, answer, &kv->failed) < 0)
		return health_check(kv, err);
	if (kv_map_active_bytes(kv->map) >= KV_TABLE_BYTES && !kv_map_frozen(kv->map))
		return kv_freeze(kv, err);
	return 0;
}

int kv_apply(struct kv *kv, uint64_t index, uint64_t term, const void *data, size_t len,
	     struct cell_arena *arena, struct kv_answer *ret_answer, struct cell_error *err)
{
	struct kv_answer unasked, *answer = ret_answer ? ret_answer : &unasked;
	int r;

	if (index != kv->state.applied + 1)
		return cell_fail(err, CELL_INTERNAL,
				 "entry %" PRIu64 " cannot follow entry %" PRIu64, index,
				 kv->state.applied);
	*answer = (struct kv_answer){ 0 };
	r = entry_apply(kv, (struct kv_mark){ index, term }, data, len,
			arena ? arena : &kv->scratch, answer, err);
	cell_arena_reset(&kv->scratch);
	return r < 0 ? cell_wrap(err, r, "applying entry %" PRIu64, index) : 0;
}

/* ---- Status ---- */

uint64_t kv_applied(const struct kv *kv)
{
	return kv->state.applied;
}

uint64_t kv_revision(const struct kv *kv)
{
	return kv->state.revision;
}

uint64_t kv_hash(const struct kv *kv)
{
	struct cell_store_bytes agreed = { &kv->state, offsetof(struct kv_state, history) };
	uint64_t hash = kv_record_hash(kv_state_key, agreed);

	return kv_map_poll(kv->map)->damage.code ? ~hash : hash;
}

/* The limit is soft: the write that crosses it passes, and so do those in flight with it. */
int kv_room_check(struct kv *kv, uint64_t used, struct cell_error *err)
{
	if (kv->options.max_bytes && used >= kv->options.max_bytes)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the store is full (limit: %" PRIu64
				 " bytes): delete keys, or raise max-size",
				 kv->options.max_bytes);
	if (kv_map_poll(kv->map)->is_disk_full)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the leader's disk is full: delete keys, or make room on it");
	if (kv_map_active_bytes(kv->map) > BACKLOG_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the leader's disk cannot keep up: try again later");
	return 0;
}

void kv_get_stat(struct kv *kv, struct kv_stat *ret_stat)
{
	bool is_full = kv_room_check(kv, kv->state.present.sum.bytes, NULL) < 0;
	const struct kv_map_status *status = kv_map_poll(kv->map);
	const struct cell_error *trouble =
		status->failed.code ? &status->failed : &status->damage;

	*ret_stat = (struct kv_stat){ .keys = kv->state.present.keys,
				      .store_bytes = kv->state.present.sum.bytes,
				      .is_full = is_full,
				      .is_disk_full = status->is_disk_full,
				      .trouble = trouble->code ? trouble->text : NULL };
}
