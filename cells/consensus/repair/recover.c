/*
 * The order of the steps matters. The cluster gets its new name first, so the old cluster
 * never hears of a rewritten log. The store's group changes last, since the member serves
 * from then on.
 */
#include "recover.h"

#include "../catalog.h"
#include "../kv/kv.h"
#include "../kv/rebase.h"
#include "../member/found_file.h"
#include "../wal/wal.h"

#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

/*
 * The lost members may have had later terms, which owners of logs use as fences. Owners also
 * tell a recovery by this leap: see logs.proto.
 */
#define TERM_LEAP   1000000
#define PIECE_BYTES ((size_t)128 << 10)
/* The store writes after so many entries, which bounds its memory. */
#define SETTLE_ENTRIES 128

struct recovery {
	struct found_record record;
	struct consensus_member self;
	struct consensus_members alone;
	struct wal *wal;
	struct kv *kv;
	struct cell_arena arena;
	struct named_log *logs; /* by the catalog's entry that has created each */
	size_t n_logs;
	struct cell_arena listings;
	struct cell_error *err;

	uint64_t term;             /* of the store's new entries */
	struct kv_piece_out piece; /* of the rebased store */
};

static int log_settle(struct recovery *recovery)
{
	struct pollfd ready = { .fd = wal_fd(recovery->wal), .events = POLLIN };
	uint64_t write = wal_write(recovery->wal);
	bool is_full;
	int r;

	while (wal_written(recovery->wal, &r, &is_full, recovery->err) < write && r == 0) {
		if (is_full)
			return cell_fail(recovery->err, CELL_RESOURCE_EXHAUSTED,
					 "the disk is full: make room on it");
		(void)poll(&ready, 1, -1);
	}
	return r;
}

static int entry_read(struct recovery *recovery, const struct raft_log *log, uint64_t index,
		      struct consensus_entry *ret_entry)
{
	cell_arena_reset(&recovery->arena);
	if (log->read(log->self, index, 1, ret_entry, 1, &recovery->arena))
		return 0;
	return cell_fail(recovery->err, CELL_DATA_LOSS,
			 "entry %" PRIu64 " of the log cannot be read", index);
}

static uint64_t term_leap(struct wal_group *group)
{
	const struct raft_hard hard = { .term = wal_group_hard(group).term + TERM_LEAP };

	wal_set_hard(group, &hard);
	wal_set_seen(group, (struct wal_seen){ 0 }); /* this history counts from now on */
	return hard.term;
}

/* ---- the catalog and the named logs ---- */

static struct named_log *log_find(const struct recovery *recovery, uint64_t number)
{
	uint64_t index = catalog_index_of(number);

	return index < recovery->n_logs ? &recovery->logs[index] : recovery->logs;
}

/* A log that this member has not opened yet would begin with the old members. */
static int listing_replay(struct recovery *recovery, const struct consensus_entry *entry)
{
	struct named_log *log = &recovery->logs[entry->index];
	struct consensus_listing *listing = &log->listing;
	struct wal_group *created;
	int r = consensus_listing_type.decode(listing, entry->data, entry->n_data, 0,
					      &recovery->listings, recovery->err);

	if (r < 0)
		return r;
	log_find(recovery, listing->drop)->is_dropped = true;
	if (listing->placement)
		(listing->members ? log : log_find(recovery, listing->log))->placement =
			*listing->placement;
	if (!listing->members)
		return 0;
	log->number = GROUP_CATALOG + entry->index;
	return wal_get_group(recovery->wal, log->number, &created, recovery->err);
}

static int catalog_replay(struct recovery *recovery)
{
	struct wal_group *catalog;
	struct raft_log log;
	int r = wal_get_group(recovery->wal, GROUP_CATALOG, &catalog, recovery->err);

	if (r < 0)
		return r;
	log = wal_group_log(catalog);
	recovery->n_logs = log.last(log.self) + 1;
	recovery->logs = calloc(recovery->n_logs, sizeof *recovery->logs);
	if (!recovery->logs)
		return no_memory(recovery->err, "the catalog");
	for (uint64_t i = log.first(log.self); r == 0 && i < recovery->n_logs; i++) {
		struct consensus_entry entry;

		r = entry_read(recovery, &log, i, &entry);
		if (r == 0 && entry.kind == CONSENSUS_ENTRY_KIND_DATA)
			r = listing_replay(recovery, &entry);
	}
	return r;
}

/* One more entry of the group NUMBER, in a term of its own. */
static int entry_append(struct recovery *recovery, uint64_t number,
			enum consensus_entry_kind kind, struct cell_bytes data)
{
	struct consensus_entry entry = { .kind = kind, .n_data = data.len, .data = data.at };
	struct wal_group *group;
	struct raft_log log;
	int r = data.at ? wal_get_group(recovery->wal, number, &group, recovery->err)
			: no_memory(recovery->err, "an entry");

	if (r < 0)
		return r;
	log = wal_group_log(group);
	entry.index = log.last(log.self) + 1;
	entry.term = term_leap(group);
	r = log.append(log.self, &entry, 1);
	return r < 0 ? cell_wrap(recovery->err, r, "changing log %" PRIu64, number) : 0;
}

/* The owner of a holder has the state only if that holder has got its vote. */
static bool has_copy(const struct recovery *recovery, const struct named_log *log)
{
	struct consensus_members members = { 0 };
	struct wal_group *group;
	struct raft_log entries;

	if (!catalog_holds(log, recovery->self.id) ||
	    wal_get_group(recovery->wal, log->number, &group, NULL) < 0)
		return false;
	entries = wal_group_log(group);
	(void)entries.members(entries.self, entries.last(entries.self), &members);
	for (size_t i = 0; i < members.n_members; i++)
		if (members.members[i].id == recovery->self.id)
			return members.members[i].votes || members.members[i].voted;
	return false;
}

/* An empty log takes the place of a lost one. Its new number gives it another incarnation. */
static int log_renew(struct recovery *recovery, const struct named_log *log)
{
	struct consensus_placement placement = log->placement;
	const struct consensus_listing listing = { .owner = log->listing.owner,
						   .name = log->listing.name,
						   .members = &recovery->alone,
						   .drop = log->number,
						   .placement = &placement };

	placement.wanted = placement.holders = &recovery->self.id;
	placement.n_wanted = placement.n_holders = 1;
	placement.is_moving = false;
	cell_log(CELL_LOG_WARN, "member", "log_lost", "owner=%s name=%s", listing.owner,
		 listing.name);
	return entry_append(recovery, GROUP_CATALOG, CONSENSUS_ENTRY_KIND_DATA,
			    message_encode(&recovery->arena, &consensus_listing_type,
					   &listing));
}

static int logs_take_over(struct recovery *recovery)
{
	uint64_t number = GROUP_STORE;
	int r = catalog_replay(recovery);

	for (size_t i = 1; r == 0 && i < recovery->n_logs; i++) {
		const struct named_log *log = &recovery->logs[i];

		if (log->number && !log->is_dropped && catalog_is_placed(&log->placement) &&
		    !has_copy(recovery, log))
			r = log_renew(recovery, log);
	}
	while (r == 0 && (number = wal_next_group(recovery->wal, number)))
		r = entry_append(recovery, number, CONSENSUS_ENTRY_KIND_MEMBERS,
				 message_encode(&recovery->arena, &consensus_members_type,
						&recovery->alone));
	return r < 0 ? r : log_settle(recovery);
}

/* ---- the store ---- */

/* An entry that was acknowledged may be in the log, and not yet in the store. */
static int store_catch_up(struct recovery *recovery, const struct raft_log *log)
{
	uint64_t term, index = kv_durable(recovery->kv, &term);
	int r = 0;

	if (index + 1 < log->first(log->self))
		return cell_fail(recovery->err, CELL_DATA_LOSS,
				 "the store ends at entry %" PRIu64
				 ", the log begins at %" PRIu64,
				 index, log->first(log->self));
	/* Else a snapshot has put the store ahead of the log. */
	if (log->term(log->self, index) != term)
		return 0;
	while (r == 0 && index++ < log->last(log->self)) {
		struct consensus_entry entry;

		r = entry_read(recovery, log, index, &entry);
		if (r == 0)
			r = kv_apply(recovery->kv, index, entry.term, entry.data,
				     entry.kind == CONSENSUS_ENTRY_KIND_DATA ? entry.n_data
									     : 0,
				     NULL, NULL, recovery->err);
	}
	return r;
}

static int piece_apply(struct recovery *recovery)
{
	struct cell_store_bytes bytes = kv_piece_end(&recovery->piece);
	const struct kv_piece piece = { .n_data = bytes.len,
					.data = bytes.at,
					.replace = true };
	uint64_t index = kv_applied(recovery->kv) + 1;
	struct kv_answer answer;
	struct cell_bytes data;
	int r;

	cell_arena_reset(&recovery->arena);
	r = kv_encode(recovery->kv, &(struct kv_command){ KV_REPLACE, .replace = &piece },
		      &recovery->arena, &data, recovery->err);
	if (r == 0)
		r = kv_apply(recovery->kv, index, recovery->term, data.at, data.len,
			     &recovery->arena, &answer, recovery->err);
	if (r == 0 && answer.code)
		r = cell_fail(recovery->err, answer.code, "%s", answer.err.text);
	if (r == 0 && index % SETTLE_ENTRIES == 0)
		r = kv_settle(recovery->kv, recovery->err);
	kv_piece_begin(&recovery->piece);
	return r;
}

static int item_add(void *userdata, const struct kv_backup_item *item)
{
	struct recovery *recovery = userdata;

	if (kv_backup_write(&recovery->piece, item) < 0)
		return no_memory(recovery->err, "a piece of the store");
	return item->kind == KV_BACKUP_END || recovery->piece.buffer.used > PIECE_BYTES
		       ? piece_apply(recovery)
		       : 0;
}

/* The store restores its own backup: like any backup, it may lack what clients have seen. */
static int store_rebase(struct recovery *recovery)
{
	struct kv_rebase rebase = { .now_us = clock_us(CLOCK_REALTIME),
				    .emit = item_add,
				    .userdata = recovery };
	struct kv_snapshot *snapshot = NULL;
	struct cell_error *err = recovery->err;
	uint64_t sum = 0;
	int r = kv_backup_begin(recovery->kv, &snapshot, err);

	while (r == 0 && !rebase.has_ended) {
		struct cell_store_bytes piece;
		struct kv_backup_item item;
		struct cell_reader records;

		r = kv_snapshot_read(snapshot, PIECE_BYTES, &piece.at, &piece.len, err);
		if (r == 0)
			r = kv_piece_open(piece, &records, err);
		while (r == 0 && (r = kv_backup_read(&records, &sum, &item, err)) == 0)
			r = kv_rebase_take(&rebase, &item, err);
		r = r == CELL_STORE_ABSENT ? 0 : r;
	}
	kv_snapshot_end(snapshot);
	kv_rebase_deinit(&rebase);
	return r < 0 ? r : kv_settle(recovery->kv, err);
}

static int store_take_over(struct recovery *recovery)
{
	struct wal_group *group;
	struct raft_log log;
	int r = wal_get_group(recovery->wal, GROUP_STORE, &group, recovery->err);

	if (r < 0)
		return r;
	log = wal_group_log(group);
	recovery->term = term_leap(group);
	r = log_settle(recovery);
	if (r == 0)
		r = store_catch_up(recovery, &log);
	if (r == 0)
		r = store_rebase(recovery);
	if (r == 0 &&
	    wal_reset(group, kv_applied(recovery->kv), recovery->term, &recovery->alone) < 0)
		r = no_memory(recovery->err, "the members");
	return r < 0 ? r : log_settle(recovery);
}

/* ---- the whole ---- */

static int files_open(struct recovery *recovery, const char *dir)
{
	char log[PATH_MAX], store[PATH_MAX];
	int r = found_load(&recovery->record, dir, recovery->err);

	(void)snprintf(log, sizeof log, "%s/log", dir);
	(void)snprintf(store, sizeof store, "%s/store", dir);
	if (r == 0 && (recovery->record.state != FOUND_MEMBER || access(log, F_OK) < 0))
		r = cell_fail(recovery->err, CELL_FAILED_PRECONDITION,
			      "'%s' does not have the files of a member", dir);
	if (r == 0)
		r = wal_open(&recovery->wal, log, NULL, recovery->err);
	if (r == 0 && wal_next_group(recovery->wal, 0) != GROUP_STORE)
		r = cell_fail(recovery->err, CELL_DATA_LOSS, "'%s' is empty", log);
	return r < 0 ? r : kv_open(&recovery->kv, store, NULL, recovery->err);
}

static int cluster_rename(struct recovery *recovery, const char *dir)
{
	uint32_t random;

	if (getrandom(&random, sizeof random, 0) != sizeof random)
		return cell_wrap(recovery->err, -errno, "getrandom");
	found_succeed(&recovery->record, random);
	return found_save(&recovery->record, dir, recovery->err);
}

int recover(const char *dir, const char *node, struct cell_error *err)
{
	struct recovery recovery = { .err = err,
				     .alone = { .n_members = 1, .members = &recovery.self } };
	int r = files_open(&recovery, dir);

	cell_arena_init(&recovery.arena, 0);
	cell_arena_init(&recovery.listings, 0);
	recovery.self = (struct consensus_member){ .id = recovery.record.member,
						   .node = node,
						   .votes = true };
	if (r == 0)
		r = cluster_rename(&recovery, dir);
	if (r == 0)
		r = logs_take_over(&recovery);
	if (r == 0)
		r = store_take_over(&recovery);
	kv_piece_deinit(&recovery.piece);
	cell_arena_deinit(&recovery.arena);
	cell_arena_deinit(&recovery.listings);
	free(recovery.logs);
	kv_close(recovery.kv);
	wal_close(recovery.wal);
	return r;
}
