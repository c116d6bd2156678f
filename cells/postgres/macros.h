/* What the attributes of postgres:: are made of. */
#pragma once

#include "postgres.h"

extern const struct table_provider postgres_provider;
extern const struct cell_macro postgres_macros[];
extern const struct driver_provision_ops postgres_provision;

/* --- macros/native.c: varchar, uuid, timestamptz and so on, at members ------ */

int native_read(struct cell_macro_work *work, const struct macro_member *member,
		struct table_column *column);

/* --- macros/planned.c: tables that programs declare and nobody has provisioned yet --- */

/* The newest declared column of the enum TYPE, in CALL's arena; or NULL. */
const struct table_column *planned_enum(struct cell_call *call, const struct driver *driver,
					const struct type *type);

/*
 * Begin a transaction in which the tables of STORE and the shared ones are as they will be. A
 * table that cannot be made so stays as it is. *STATEMENT gets stand-ins for new labels.
 */
int planned_begin(struct driver_session *s, const char *store, const char **statement);

/* --- macros/query.c --------------------------------------------------------- */

int macro_query_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_query_expand(struct cell_macro_work *work, const struct macro_attribute *mine);

/* The digest of all columns of all tables, which statements depend on. */
int postgres_schema_digest(struct driver_session *s, uint8_t ret[static TABLE_DIGEST_SIZE]);
