/*
 * A migration spares what Cell did not make. In a table of Cell, its objects have their
 * names. PostgreSQL chooses the same names, so in an adopted table they also have DDL_MARK.
 */
#pragma once

#include "provision.h"

/* Refuse if MIGRATION, or the end of its rollout, takes along what others have made. */
int handmade_check(struct driver_provision *p, const struct migration *migration);
/* Refuse the CHANGE of COLUMN under a trigger that hides its columns, unless its owner
 * agrees. */
int handmade_triggers_check(struct driver_provision *p, const char *column,
			    const char *change);
/* List the objects of others that a copy of the table would lack; or "". */
int handmade_list(struct driver_provision *p, const char **ret_objects);

/* Before the steps: the settings that others have given to indexes and constraints. */
int handmade_settings_read(struct driver_provision *p, const char **ret);
/* After them: refuse if one of those is gone. */
int handmade_settings_check(struct driver_provision *p, const char *before);

struct handmade_verdict {
	const char *why_not; /* if the step is to be left out; else NULL */
	bool marks_default;  /* call handmade_mark_default() after the step */
};

/* Call it before STEP, with *RET all zero. */
int handmade_spare(struct driver_provision *p, const struct migration *migration,
		   const struct migration_step *step, struct handmade_verdict *ret);
/* Mark the default of the column NAME as Cell's, if it has one. */
int handmade_mark_default(struct driver_provision *p, const char *name);

/* Run TEXT with the table as $1, and three more texts. NULL is a text that had no memory. */
int handmade_ask(struct driver_provision *p, const char *text, const char *const args[3],
		 const struct pg_result **ret);
/* For such a text: the column $2. */
#define COLUMN_SQL "FROM pg_attribute a WHERE attrelid = $1::text::regclass AND attname = $2"

/* Whether the column NAME has the default of DECLARED, which must have one. */
int handmade_default_is(struct driver_provision *p, const char *name,
			const struct schema_column *declared, bool *ret);
