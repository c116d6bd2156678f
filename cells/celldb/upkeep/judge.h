/* What the reports and the hashes of a database's copies amount to. Pure. */
#pragma once

#include <cell/arena.h>
#include <upkeep.cell.h>

/* A copy is far behind if it lacks so many entries of the log. */
#define JUDGE_LAG_MAX 10000

/* The silence of a node that is up, but not trusted or not trusting. */
extern const char judge_untrusted[];

struct judge_report {
	const char *node;
	const char *silence; /* why it has not answered; NULL if it has */
	struct upkeep_report report;
};

/* Admin.Replicas, from the reports of N nodes. *ret lives in ARENA. False: no memory. */
bool judge_copies(const struct judge_report *reports, size_t n, struct celldb_copy_list *ret,
		  struct cell_arena *arena);

enum judge_verdict {
	JUDGE_AGREES,  /* with all others that have answered, or with a majority */
	JUDGE_DIFFERS, /* from a majority; or it is damaged, and another one is not */
	JUDGE_SPLIT,   /* from others, and no hash has a majority */
};

/* HASHES has one for each of N copies, NULL where a copy has not answered. Copy I has. */
enum judge_verdict judge_hash(const struct upkeep_hash *const *hashes, size_t n, size_t i);
