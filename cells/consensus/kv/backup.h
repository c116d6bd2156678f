/*
 * The records of a backup, version 1, in the pieces of piece.h and in this order:
 *
 *	key        value
 *	B          version, revision
 *	l lease    its time in ms
 *	k key      created, modified, version, lease, then the value
 *
 * Numbers have 64 bits and are little-endian. A backup does not depend on the machine or on
 * the back end that wrote it.
 */
#pragma once

#include "kv.cell.h"
#include "piece.h"

#define KV_BACKUP_VERSION 1

enum kv_backup_kind { KV_BACKUP_START, KV_BACKUP_LEASE, KV_BACKUP_PAIR, KV_BACKUP_END };

struct kv_backup_item {
	enum kv_backup_kind kind;
	uint64_t revision;     /* START */
	struct kv_lease lease; /* LEASE: its id and time */
	struct kv_pair pair;   /* PAIR */
};

/* Add ITEM, which is within the limits of proto/kv.proto. 0 or -ENOMEM. */
int kv_backup_write(struct kv_piece_out *piece, const struct kv_backup_item *item);

/*
 * The next item of RECORDS, pointing into them. The caller keeps *SUM from piece to piece;
 * END comes only if nothing is missing since START. Returns 0, CELL_STORE_ABSENT at the end
 * of the piece, CELL_DATA_LOSS, or CELL_FAILED_PRECONDITION for a later version.
 */
int kv_backup_read(struct cell_reader *records, uint64_t *sum,
		   struct kv_backup_item *ret_item, struct cell_error *err);
/* Fill ERR for an item that does not fit the others. Returns CELL_DATA_LOSS. */
int kv_backup_damaged(struct cell_error *err);
