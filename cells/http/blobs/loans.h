/* Open files that the cell blob has lent. All are closed within a second, to free deleted
 * ones. */
#pragma once

#include <cell/internal/condition.h>

#define LOANS_MAX 256
/* For a content's id, a recipe and a checksum. */
#define LOAN_KEY_SIZE 200

struct blob_download;

/* Zeroed, it is empty. */
struct loans {
	struct loan {
		char key[LOAN_KEY_SIZE]; /* "" = there is none */
		int fd;
	} by_hash[LOANS_MAX];
	struct task_lock asking;
	struct cell_timer *timer;
	bool is_timed;
};

/* A descriptor of DOWNLOAD's file, which the caller closes; or -1. May wait. */
int loans_open(struct loans *loans, struct cell_call *call,
	       const struct blob_download *download);

void loans_deinit(struct loans *loans);
