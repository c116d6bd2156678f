/* A cache of the cells' files. Each entry is checked again after a second, unless it is immutable. */
#pragma once

#include "../route/route.h"
#include "http_files.cell.h"

#include <cell/internal/condition.h>
#include <cell/internal/hash.h>

#define HTTP_DATE "%a, %d %b %Y %H:%M:%S GMT"

/* Zeroed, it is empty. */
struct copies {
	struct hash by_key;
	struct list by_use;
	size_t held_bytes;
};

struct copy {
	bool is_missing;
	bool is_immutable; /* its name has a hash of its content */
	struct http_file_piece file; /* without content */
	char etag[40], date[32];
	/* A small file is in BYTES and a larger one in FD. The largest are in neither. */
	uint8_t *bytes;
	int fd;
	struct copy *gzipped; /* NULL until copy_gzip() has made it */

	struct copies *owner;
	struct hash_link link;
	struct list in_use;
	struct task_lock asking;
	uint64_t fresh_until_ms; /* 0 until it is filled */
	size_t held_bytes;
	unsigned n_refs;
	char key[];
};

/* The copy of PATH in ROUTE's folder, also if there is no such file. May wait. */
int copy_get(struct copies *copies, struct cell_call *call, const struct route *route,
	     const char *path, struct copy **ret_copy);
void copy_unrefp(struct copy **copy);

/* The compressed form of COPY, which is made once; NULL if there is no room. May wait. */
struct copy *copy_gzip(struct copy *copy, struct cell_call *call);

/* Ask ROUTE's cell for a part of PATH. *RET_FILE is zeroed if the stream has no first item.
 */
struct http_folders_read_cursor copy_read(struct cell_call *call, const struct route *route,
					  struct http_file_range range,
					  struct http_file_piece *ret_file);

/* Check each entry again at its next use. */
void copies_expire(struct copies *copies);

void copies_deinit(struct copies *copies);
