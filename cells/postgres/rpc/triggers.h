/* Keeps the user's triggers and rules from firing while Cell rewrites rows for its own ends.
 */
#pragma once

struct driver_session;
struct table_table;

/*
 * Disable those that an UPDATE of RELATION or of its partitions would fire, in the open
 * transaction. Nobody else can write to that table until the transaction ends.
 *
 * *RET_RESUME is for triggers_resume(), and lives in the session's call. The error names the
 * triggers, for example if the role does not own the table.
 */
int triggers_pause(struct driver_session *s, const char *relation, const char **ret_resume);

/* Give each one the mode that it had. A rollback does that, too. */
int triggers_resume(struct driver_session *s, const char *resume);

/*
 * The program seals personal data by ordinary writes, which fire them. So refuse a change of
 * its table from BEFORE to AFTER that needs such writes, if the table has rows and triggers.
 */
int triggers_check_personal(struct driver_session *s, const struct table_table *before,
			    const struct table_table *after);
