/* PostgreSQL's side of provisioning. Errors are in the call. */
#pragma once

#include "../postgres.h"
#include "../sql/ddl.h"

#include <cell/internal/driver/provision.h>
#include <cell/internal/table/former.h>

/* These four are `create`, `count`, `migrate` and `rename` of struct driver_provision_ops. */
int provision_begin(struct driver_provision *p);
int provision_count(struct driver_provision *p, struct migration *migration);
int provision_change(struct driver_provision *p, const struct migration *migration,
		     struct driver_view *from, struct driver_view *to);
int provision_rename(struct driver_provision *p, struct driver_view *from,
		     struct driver_view *to);

/* These two are `end` and `drop`. */
int provision_end(struct driver_session *s, bool commits);
int provision_drop(struct driver_session *s, const struct driver_record *record,
		   bool only_empty);

/* Begin a transaction, and lock out others who provision. It sees all rows, or fails. */
int provision_lock(struct driver_session *s);

/* Run TEXT, which may name a new label of AFTER. */
int provision_do(struct driver_provision *p, const char *text);

/* Refuse if another program has adopted the table DECLARED. CHANGE is a word: "renamed". */
int provision_check_alone(struct driver_session *s, const struct table_table *declared,
			  const char *change);

/* Refuse an enum whose type belongs to another one. */
int provision_check_labels(struct driver_provision *p);

/* Give TABLE's personal columns the names of view_clear_name(), or their members' again. */
int provision_name_clear(struct driver_session *s, const struct table_table *table,
			 bool hides);

/* The place of AFTER, for statements that change the table. */
static inline struct ddl_place provision_place(const struct driver_provision *p)
{
	struct ddl_place place = ddl_place_of(p->after->told);

	place.is_adopted = p->is_adopted;
	return place;
}

/* Whether an index that is unique and complete has just KEY's columns, in any order. */
int provision_has_unique_index(struct driver_provision *p, const struct schema_key *key,
			       bool *ret);

/* Refuse if the member DECLARED does not fit the column FACT. NULL is a missing column. */
void provision_check_column(struct driver_provision *p, const struct table_column *declared,
			    const struct fact *fact);
/* Refuse if the adopted table lacks a unique index for key I of AFTER. */
int provision_check_key(struct driver_provision *p, size_t i);

/* Run the statements that create AFTER. */
int provision_create(struct driver_provision *p);

/* If AFTER has other partitions than BEFORE: refuse that, or prepare the steps before it. */
int provision_partition_plan(struct driver_provision *p, struct migration *migration);
/* After those steps, make the partitions. */
int provision_partition(struct driver_provision *p);
#define PARTITION_FOREIGN_TEXT                                                               \
	"table %s.%s was made by hand, and lacks these partitions: give the struct a new "   \
	"table name, without postgres::renamed, and copy the rows with a postgres::query"

/* Make or drop the triggers of postgres::outside_writes, as AFTER says. */
int provision_triggers(struct driver_provision *p);

/*
 * Whether the server refuses changes under the store and name of DECLARED. A table that moves
 * may keep its name in PostgreSQL, so a cell that remembers its old store would go on
 * writing.
 */
int rename_fence(struct cell_call *call, struct pg_session *session,
		 const struct table_table *declared, bool is_gone);
