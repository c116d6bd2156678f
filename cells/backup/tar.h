/*
 * The file of a node's backup: a GNU tar file with these members, in this order.
 *
 *	format          TAR_FORMAT, TAR_FORMAT_MESH or TAR_FORMAT_CHANGES
 *	conf/, manifests/, online/, state/CELL/        see cell-backup(1)
 *	nodes/NODE.tar  instead of these, for a mesh: such a file for each node
 *	contents.json   what is saved, and what is left out
 *	B2SUMS          a line for each regular file before it, as b2sum(1) writes them
 *	seal            BLAKE2b of the whole file, with zeros in place of these 64 digits
 *
 * The seal also covers what B2SUMS does not: modes, links, padding and the file's end.
 * All functions block. Those that return int give 0 or an error, with its text in ERR.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/strbuf.h>
#include <jansson.h>
#include <sodium.h>
#include <sys/stat.h>

#define TAR_FORMAT_NAME    "cell node backup "
#define TAR_FORMAT         TAR_FORMAT_NAME "1\n"
#define TAR_FORMAT_MESH    TAR_FORMAT_NAME "1 of a mesh\n"
#define TAR_FORMAT_CHANGES TAR_FORMAT_NAME "1 of changes\n"
#define TAR_CONTENTS       "contents.json"
#define TAR_SUMS           "B2SUMS"
#define TAR_SEAL           "seal"

#define TAR_SUM_BYTES  32
#define TAR_SUM_DIGITS (2 * TAR_SUM_BYTES)
/* The seal's block is followed only by the two empty blocks that end a tar file. */
#define TAR_SEAL_FROM_END (3 * 512)
#define TAR_CHUNK_BYTES   (256 * 1024)
/* Of a member that is read into memory. B2SUMS has room for two million objects. */
#define TAR_TEXT_MAX_BYTES ((size_t)256 << 20)

/* Hears of each N_BYTES that were copied. A result below 0 ends the work. */
struct tar_watcher {
	int (*on_bytes)(struct tar_watcher *watcher, size_t n_bytes, struct cell_error *err);
};

/* ---- tar_write.c ---- */

struct tar_writer {
	crypto_generichash_state whole;
	struct archive *archive;
	struct tar_watcher *watcher;
	struct strbuf sums;
	uint64_t bytes;
	int fd;
};

/* FD is an empty regular file, and stays the caller's. */
int tar_writer_init(struct tar_writer *tar, const char *format, int fd,
		    struct tar_watcher *watcher, struct cell_arena *arena,
		    struct cell_error *err);
void tar_writer_deinit(struct tar_writer *tar);

/*
 * Add a regular file with the first st_size bytes of FD, a folder, or a link to TARGET.
 * -EAGAIN: the file has become shorter, so rewind.
 */
int tar_add(struct tar_writer *tar, const char *name, const struct stat *status, int fd,
	    const char *target, struct cell_error *err);
int tar_add_bytes(struct tar_writer *tar, const char *name, const void *bytes, size_t len,
		  struct cell_error *err);

/* Take back all that was added since MARK was copied from *TAR. */
int tar_rewind(struct tar_writer *tar, const struct tar_writer *mark, struct cell_error *err);

/* Add the last three members. It does not sync the file. */
int tar_finish(struct tar_writer *tar, const json_t *contents, struct cell_error *err);

/* End STATE, and add its line for the file NAME to SUMS. */
void tar_sum_add(struct strbuf *sums, crypto_generichash_state *state, const char *name);

/* ---- tar_read.c ---- */

typedef bool tar_wants_fn(void *userdata, const char *name);

/*
 * Check all of the regular file FD, and return its contents.json, which is the caller's.
 * With WANTS, also unpack the members that it accepts into the current folder. After an
 * error, the caller removes them. WATCHER may be NULL.
 * CELL_DATA_LOSS: it is no backup, or is damaged. CELL_FAILED_PRECONDITION: a later version.
 */
int tar_read(int fd, tar_wants_fn *wants, void *userdata, struct tar_watcher *watcher,
	     json_t **ret_contents, struct cell_error *err);
