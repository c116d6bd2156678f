/* A request's body in a file without a name, until its length is known and it is passed on.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/http/buffer.h>

/* A zeroed one is empty, and has no file. */
struct spool {
	bool is_open;
	int fd;
	uint64_t len, read_len;
};

enum { SPOOL_FULL = 1 };

/*
 * Move BYTES to the end of a file in FOLDER. Returns 0, -errno with a text in ERR, or
 * SPOOL_FULL: this body, or all bodies together, would take too much.
 */
int spool_add(struct spool *spool, const char *folder, struct buffer *bytes,
	      struct cell_error *err);

/* Put the next piece in the place of what BYTES has; it is empty at the end. 0 or -errno. */
int spool_read(struct spool *spool, struct buffer *bytes, struct cell_error *err);

void spool_close(struct spool *spool);
