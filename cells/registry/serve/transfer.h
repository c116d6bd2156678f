/*
 * One bundle on its way to this node. All who want it share the transfer, and each adds its
 * sources: other nodes, or a command that uploads. Each source takes the next missing pieces
 * that no other is reading, so fast ones do more, and a dead one holds nobody up. A task of
 * the transfer does the long work on the disk. It stops when nobody wants the bundle any
 * more.
 */
#pragma once

#include "../bundle/incoming.h"
#include "registry.h"

#define HASH_SIZE                                                                            \
	sizeof "sha256:0123456789012345678901234567890123456789012345678901234567890123"

enum transfer_phase {
	TRANSFER_LOADING, /* the inventory may be on the disk */
	TRANSFER_SEEKING, /* it is not: sources are asked */
	TRANSFER_KNOWN,   /* until a caller approves, and the files are made */
	TRANSFER_FILLING,
	TRANSFER_CLOSING,
	TRANSFER_ENDED
};

struct transfer {
	struct list node;
	struct registry *registry;
	char hash[HASH_SIZE];
	enum transfer_phase phase;
	struct cell_arena arena;
	struct cell_bytes received; /* the inventory, as a source has sent it */
	struct incoming incoming; /* its inventory is there from TRANSFER_KNOWN on */
	bool has_inventory;
	bool is_approved; /* a caller wants its files */
	bool is_upload;
	uint64_t done_bytes;
	uint64_t *asked_ms; /* for each piece: when a source was asked; 0 = none is */
	uint64_t inventory_asked_ms; /* the same */
	unsigned n_refs, n_callers, n_sources, n_reading, n_writing;
	struct cell_error setback; /* the worst reason why a source has left */
	struct cell_error error;   /* why it has failed */
};

struct source {
	const char *node; /* NULL: a command */
	/* The WANTED pieces, or for NULL the inventory. They are good until the next read. */
	int (*read)(struct source *source, struct cell_call *call,
		    const struct registry_wanted *wanted, struct cell_bytes *ret_bytes);
};

/* The hash of the bundle with this INVENTORY, in CALL. */
const char *transfer_hash(struct cell_call *call, struct cell_bytes inventory);

/* The transfer of HASH, or NULL. */
struct transfer *transfer_find(struct registry *registry, const char *hash);

/* Become a caller of the transfer of HASH, and start it if there is none. May wait. */
int transfer_join(struct registry *registry, struct cell_call *call, const char *hash,
		  struct transfer **ret_transfer);
void transfer_leave(struct transfer **transfer);

void transfer_approve(struct transfer *transfer);

/* Wait until it has ended. Returns its error, in CALL, too. */
int transfer_await(struct transfer *transfer, struct cell_call *call);

/* A source counts from the first until the second. ERR and CALL say why it leaves. */
void transfer_add_source(struct transfer *transfer);
void transfer_drop_source(struct transfer *transfer, const char *node, struct cell_call *call,
			  int err);

/* Read from SOURCE until it has nothing more to give. Returns 0, or why it has failed. */
int transfer_feed(struct transfer *transfer, struct cell_call *call, struct source *source);
