/*
 * Whether one client has the database to itself, and commits without a pause. The loop may
 * then write in place of the writing thread, which saves two wake-ups a commit. Nobody is
 * served meanwhile, so any other call, a slow write or a pause ends that at once. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Commits in a row that prove it. */
#define LONE_WRITER_COMMITS 16
/* Beside a longer commit or pause, two wake-ups do not matter. */
#define LONE_WRITER_COMMIT_NS 1000000
#define LONE_WRITER_PAUSE_NS  2000000

/* Zero it at the start, and after a commit that was not alone. */
struct lone_writer {
	unsigned commits;
	uint64_t ended_ns; /* of the last one */
};

/* For a commit that comes at NOW_NS. */
bool lone_writer_is_proven(const struct lone_writer *lone, uint64_t now_ns);
/* A commit has ended, and no other call came meanwhile. */
void lone_writer_note(struct lone_writer *lone, uint64_t began_ns, uint64_t ended_ns);
