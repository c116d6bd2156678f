/*
 * Open files that the cell blob has lent, for sendfile(2). It checks each part before we send
 * it. Downloads that begin within a few seconds share a loan, and so those checks.
 */
#pragma once

#include <cell/internal/condition.h>
#include <cell/internal/hash.h>

/* Calls of file_borrow() at once. */
#define BORROWS_MAX 8

struct blob_download;
struct blob_local_file;
struct exchange;
struct loan;

/* Zeroed, it is empty. */
struct loans {
	struct hash by_key;
	struct task_lock asking[BORROWS_MAX]; /* by the hash of the key */
	struct cell_timer *timer;
	bool is_timed;
};

/* The file of DOWNLOAD, or NULL if this node has none. May wait. */
struct loan *loan_get(struct loans *loans, struct cell_call *call,
		      const struct blob_download *download);
void loan_unrefp(struct loan **loan);

/* The bytes from AT up to END. */
struct span {
	uint64_t at, end;
};

/* Have the first part of REST checked. False if it is damaged. May wait. */
bool loan_check(struct loan *loan, struct cell_call *call, const struct blob_local_file *file,
		struct span rest);

/* After loan_check(): send REST, and move it on. Returns 0 also if it stops at a damaged
 * part. */
int loan_send(struct loan *loan, struct cell_call *call, struct exchange *exchange,
	      const struct blob_local_file *file, struct span *rest);

void loans_deinit(struct loans *loans);
