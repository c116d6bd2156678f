/* What is wrong with this member. Each cause goes to the log, the health and the status. */
#pragma once

#include <cell/cell.h>

/* The gravest first. */
enum trouble_kind {
	TROUBLE_REPLACED,     /* a new cluster has taken the place of this member's */
	TROUBLE_CONTRADICTED, /* the cluster has lost what this member saw committed */
	TROUBLE_DAMAGED,      /* the store does not match its own hash */
	TROUBLE_DIFFERS,      /* it does not match the leader's */
	TROUBLE_DISK,         /* the log cannot be written now */
	TROUBLE_MINORITY,     /* no majority is in reach */
	TROUBLE_FULL,         /* the store takes only deletes */
	TROUBLE_FOUNDING,     /* no cluster can be founded */
	TROUBLE_FOREIGN,      /* the mesh has a second cluster */
	TROUBLE_VOTERS,       /* a server gets no vote, or a removed node keeps one */
	TROUBLE_LOGS,         /* a named log cannot reach all members */
	TROUBLE_REGION,       /* a named log wants a copy in a region that has no member */
	TROUBLE_KINDS
};

struct trouble {
	struct cell_call *call; /* the root call */
	char texts[TROUBLE_KINDS][CELL_ERROR_TEXT_MAX];
	struct cell_error fatal; /* why the cell ends; code 0 = no failure */
};

/* The same text again is not logged again. */
void trouble_set(struct trouble *trouble, enum trouble_kind kind, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void trouble_clear(struct trouble *trouble, enum trouble_kind kind);

/* The gravest one; "" = none. */
const char *trouble_text(const struct trouble *trouble);

/* This member cannot go on: the cell ends with the first such error. */
void trouble_fail(struct trouble *trouble, const struct cell_error *err);
