/* A backup in the format of our own store, read from one revision of etcd. */
#include "../kv/backup.h"

#include "lease.h"
#include "methods.h"

#define PIECE_BYTES ((size_t)256 << 10)

struct backup {
	struct job *job;
	struct kv_piece_sink *sink;
	struct kv_piece_out piece;
	uint64_t revision;
	bool stale;
};

static int item_send(struct backup *backup, const struct kv_backup_item *item)
{
	struct cell_store_bytes bytes;
	int r;

	if (kv_backup_write(&backup->piece, item) < 0)
		return no_memory(cell_error_slot(backup->job->call), "a backup");
	if (backup->piece.buffer.used < PIECE_BYTES && item->kind != KV_BACKUP_END)
		return 0;
	bytes = kv_piece_end(&backup->piece);
	r = kv_piece_send(backup->sink,
			  &(struct kv_piece){ .n_data = bytes.len, .data = bytes.at });
	kv_piece_begin(&backup->piece);
	return r;
}

static int area_send(struct backup *backup, enum etcd_area area)
{
	cell_cleanup(scan_deinit) struct scan scan = { .job = backup->job,
						       .revision = backup->revision,
						       .stale = backup->stale };
	bool is_lease = area == ETCD_LEASES;
	struct kv_backup_item item = { .kind = is_lease ? KV_BACKUP_LEASE : KV_BACKUP_PAIR };
	int r = 0;

	job_area(backup->job, area, &scan.span);
	while (!r && (is_lease ? etcd_lease_next(&scan, &item.lease)
			       : scan_next(&scan, &item.pair)))
		r = item_send(backup, &item);
	return r ? r : scan.error;
}

int etcd_backup(struct job *job, const struct kv_backup_request *in,
		struct kv_piece_sink *out)
{
	struct backup backup = { .job = job, .sink = out, .stale = in->stale };
	struct kv_backup_item start = { .kind = KV_BACKUP_START },
			      end = { .kind = KV_BACKUP_END };
	int r;

	job->mends = true;
	r = job_revision(job, in->stale, &backup.revision);
	if (r < 0)
		return r;
	start.revision = backup.revision + job->base.offset;
	r = item_send(&backup, &start);
	r = r ? r : area_send(&backup, ETCD_LEASES);
	r = r ? r : area_send(&backup, ETCD_KEYS);
	r = r ? r : item_send(&backup, &end);
	kv_piece_deinit(&backup.piece);
	/* Pieces have left, so it cannot start again. */
	return r == -ESTALE ? CELL_ABORTED : r;
}
