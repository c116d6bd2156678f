/*
 * The files that the front door may send by itself, without a look at their checksums. Other
 * contents pass through this cell, which checks each block and can turn to another copy.
 */
#pragma once

#include "../content.h"

#define CHECKED_MAX 4096

/* Zeroed, it is empty. */
struct checked_files {
	struct checked_file {
		char id[33];
		bool is_whole;
		uint64_t read_bytes; /* through this cell, since the last check */
		uint64_t until_ms;
	} by_hash[CHECKED_MAX];
	bool is_checking;
	struct blob_content content; /* that is being checked */
	struct cell_arena arena;
};

/* Whether this node's file of CONTENT was whole a short while ago. Never waits. */
bool checked_is_whole(struct blob *blob, const struct blob_content *content);

/* Count a download of LEN bytes. A file in demand is checked in the background. Never waits.
 */
void checked_count(struct blob *blob, const struct blob_content *content, uint64_t len);
