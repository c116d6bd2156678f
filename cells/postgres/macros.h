/* What the attributes of postgres:: are made of. */
#pragma once

#include "postgres.h"

/* The way out for who asks for a replicated table. */
#define POSTGRES_NO_MODES                                                                    \
	"leave it out, and let all nodes use one PostgreSQL cluster; or use db::, see db-macros(7)"

/* --- macros/native.c: varchar, uuid, timestamptz and so on, at members ------ */

int native_read(struct cell_macro_work *work, const struct macro_member *member,
		struct table_column *column);

/* --- macros/planned.c: tables that programs declare and nobody has provisioned yet --- */

struct planned;
struct planned *planned_new(void);
void planned_free(struct planned *planned); /* accepts NULL */

/* For table_provider.declared. */
void planned_declare(struct cell_macro_work *work, const char *store, const char *name,
		     const uint8_t *body, size_t len);
/* The table has another name now. */
void planned_forget(struct planned *planned, const char *store, const char *name);
/* The newest declared column of the enum TYPE, in CALL's arena; or NULL. */
const struct table_column *planned_enum(struct cell_call *call, const struct planned *planned,
					const struct type *type);
/* How many declarations there were: it changes with each. */
uint64_t planned_generation(const struct planned *planned);
/* Before that transaction: the labels that its statements may name (macros/labels.h). */
int planned_labels(struct cell_call *call, const struct planned *planned,
		   struct pg_session *session, const char *store);
/*
 * In the transaction that SESSION is in: make the tables of STORE and the shared ones as they
 * will be. What cannot be made so is left as it is.
 */
int planned_make(struct cell_call *call, const struct planned *planned, struct pg_session *session,
		 const char *store);

/* --- macros/rename.c -------------------------------------------------------- */

/* For table_provider.past. */
int postgres_past(struct cell_call *call, void *self, const char *store, const char *name,
		  struct lineage *ret);

/* --- macros/query.c --------------------------------------------------------- */

int macro_query_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int macro_query_expand(struct cell_macro_work *work, const struct macro_attribute *mine);

/* The digest of all columns of all tables, which statements depend on. */
#define SCHEMA_STATE "schema"
int macro_query_state(struct cell_call *call, struct pg_session *session, uint8_t ret[static 32]);
