/*
 * The contents on this node's disk, as contents/XX/ID. A file with a bad block becomes
 * ID.damaged, and serves its other blocks until a new copy is whole.
 *
 * Functions with a call may wait, and return 0 or an error with its text in the call.
 */
#pragma once

#include "layout.h"
#include "state.h"

#include <limits.h>

#define DAMAGED_SUFFIX ".damaged"

/* Objects leave this much free. A delete needs room in the database. */
#define SPARE_MIB 64

/* ---- disk.c ---- */

/* The path is empty unless ID is valid. */
char *disk_path(const struct blob *blob, const char *id, const char *suffix,
		char path[PATH_MAX]);

/* Whether CONTENT's file is there, with the right size. */
bool disk_has(const struct blob *blob, const struct blob_content *content);
int disk_has_each(const struct blob *blob, struct cell_call *call,
		  const struct blob_content_list *list, struct blob_presence *ret_presence);

/* A descriptor of that file, or -errno. Its first bytes are the content, unchecked. */
int disk_open(const struct blob *blob, const struct blob_content *content);

/* Read and check the block NUMBER, which BUFFER must hold. CELL_NOT_FOUND, CELL_DATA_LOSS. */
int disk_read(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	      uint64_t number, uint8_t *buffer);

/* Check the blocks of the open file FD that have a part of this range. CELL_DATA_LOSS. */
int disk_check(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	       int fd, uint64_t offset, uint64_t length);

int disk_remove(struct blob *blob, struct cell_call *call, const char *id);

/* Call FN once for each id, in their order. The call may be rewound in between. */
typedef int disk_visit_fn(struct blob *blob, struct cell_call *call, const char *id,
			  void *userdata);
int disk_walk(struct blob *blob, struct cell_call *call, disk_visit_fn *fn, void *userdata);

/* Read and check a whole file. CELL_NOT_FOUND, CELL_DATA_LOSS. */
int disk_verify_one(struct blob *blob, struct cell_call *call, const char *id);
/* The same for an open file. CELL_DATA_LOSS has no text, and marks nothing. */
int disk_verify_fd(struct cell_call *call, const char *id, int fd);

/* Read all files, to find the damaged ones. */
int disk_verify(struct blob *blob, struct cell_call *call);

/* ---- disk_write.c: as a content store. A full disk is CELL_RESOURCE_EXHAUSTED. ---- */

struct disk_writer {
	struct blob *blob;
	char id[ID_LEN + 1];
	int fd;
	uint64_t size_bytes;
	uint8_t *trailer;
	size_t trailer_len, trailer_room;
	struct cell_bytes block; /* that a thread is writing */
};

/* WRITER needs disk_close(), also after a failure. It accepts a zeroed one. */
int disk_create(struct disk_writer *writer, struct blob *blob, struct cell_call *call,
		const char *id);
int disk_write(struct disk_writer *writer, struct cell_call *call, struct cell_bytes block);
int disk_finish(struct disk_writer *writer, struct cell_call *call);
void disk_close(struct disk_writer *writer);

/* The same for a saved file, which has its checksums. CELL_DATA_LOSS: they are wrong. */
int disk_write_raw(struct disk_writer *writer, struct cell_call *call,
		   struct cell_bytes bytes);
int disk_finish_raw(struct disk_writer *writer, struct cell_call *call);

/* Give R its text, if it is an errno. */
int disk_explain(const struct blob *blob, int r, struct cell_error *err);

/* 0 if the disk has room for so many more bytes. */
int disk_check_room(const struct blob *blob, uint64_t size_bytes, struct cell_error *err);

/* Remove the files that an earlier instance was writing. */
int disk_drop_unfinished(const struct blob *blob, struct cell_call *call);
