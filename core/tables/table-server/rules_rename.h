/* What the files rules_rename*.c share. All results live in the call. */
#pragma once

#include "rules_inside.h"

/* One table of the release, and what the engine has of it. */
struct renaming {
	struct cell_call *call;
	const struct ops_rename_request *in;
	const struct ops_table_names *names; /* NULL: it has had no other */
	struct past wanted;
	enum table_mode mode;
	struct history target; /* of the table that has the wanted name; may be empty */
	bool target_has_rows;
	struct history source; /* of the table that must get it; may be empty */
	bool source_has_rows;
	const struct table_table *rival; /* one more that has a former name, and rows */
	bool was_missed;  /* a new table of the release has the name of the source */
	bool is_unlisted; /* the release lacks it, so `wanted` has only a table */
};

/* Each of these has a source. */
struct renamings {
	const struct renaming *at;
	size_t n;
};

/* Begin with table I of IN. */
int renaming_init(struct renaming *it, struct cell_call *call,
		  const struct ops_rename_request *in, size_t i);

/* Set the target, and the source if a rename is due. Waits. */
int renaming_plan(struct renaming *it);

/* With a source: set the target, and look for rows. The source goes if none is due. Waits. */
int renaming_count(struct renaming *it);

/* Add the other tables of the program's former names. Waits. */
int renamings_add_unlisted(struct cell_call *call, const struct ops_rename_request *in,
			   struct renamings *all);

/* After renaming_plan(): set the source, if this node has missed its rename. Waits. */
int renaming_plan_missed(struct renaming *it);

/* Mark the tables that have a reused name, and list them in OUT. Waits. */
int reused_mark(struct cell_call *call, const struct ops_rename_request *in,
		struct ops_rename_reply *out);

/* Whether the source belongs to another cell. */
bool renaming_is_move(const struct renaming *it);

/* Whether the source has had the wanted declaration. The program then finds it by that. */
bool renaming_is_known(const struct renaming *it);

/* CELL_FAILED_PRECONDITION, with advice, if the source cannot be renamed. */
int renaming_check(const struct renaming *it);
