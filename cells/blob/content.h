/*
 * A content store keeps bytes that never change, under an id. It knows no names. Its
 * functions wait, and return 0 or an error with its text in the call.
 */
#pragma once

#include "blob.cell.h"

#include <cell/cell.h>

struct blob;

/* Contents are written, checked and sent in blocks of this size. */
#define BLOCK_BYTES ((size_t)256 << 10)

/* Takes the next bytes of a read. It may wait. An error ends the read. */
struct content_sink {
	int (*take)(void *userdata, struct cell_bytes bytes);
	void *userdata;
};

struct content_store {
	const char *name; /* Content.store */

	/* Begin the content ID. `close` ends *ret_writer. */
	int (*create)(struct blob *blob, struct cell_call *call, const char *id,
		      void **ret_writer);
	/* Each BLOCK but the last has BLOCK_BYTES. None is empty. */
	int (*write)(void *writer, struct cell_call *call, struct cell_bytes block);
	/* Make it durable and readable. If this fails, the collector calls `remove` later. */
	int (*finish)(void *writer, struct cell_call *call,
		      const struct blob_content *content);
	/* Free WRITER, and drop its bytes unless it has finished. CALL may be cancelled. */
	void (*close)(void *writer, struct cell_call *call);

	/* The range is inside CONTENT, and not empty. CELL_DATA_LOSS. */
	int (*read)(struct blob *blob, struct cell_call *call,
		    const struct blob_content *content, uint64_t offset, uint64_t length,
		    struct content_sink sink);
	/* Returns 0 once no copy is left, also if there was none. */
	int (*remove)(struct blob *blob, struct cell_call *call,
		      const struct blob_content *content);
};

/* The disks of this node and of the other servers. */
extern const struct content_store disk_store;

/* The store for new contents. */
int content_store_current(struct blob *blob, struct cell_call *call,
			  const struct content_store **ret_store);

/* Read from CONTENT's store. LENGTH 0 means all from OFFSET on. CELL_OUT_OF_RANGE. */
int content_read(struct blob *blob, struct cell_call *call,
		 const struct blob_content *content, uint64_t offset, uint64_t length,
		 struct content_sink sink);

int content_remove(struct blob *blob, struct cell_call *call,
		   const struct blob_content *content);
