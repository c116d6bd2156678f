/* One declaration on its way into the database, for the files provision*.c. */
#pragma once

#include "../postgres.h"
#include "../sql/ddl.h"

#include <cell/internal/table/former.h>
#include <errno.h>

struct provisioning {
	struct cell_macro_work *work;
	const struct macro_declared *declared;
	struct cell_call *call;
	struct postgres *postgres;
	struct pg_session *session;
	struct schema *after;
	struct schema *before;  /* NULL = there is none in the catalog */
	struct lineage lineage; /* of BEFORE */
	const char *former;     /* the name that the table had until now; or NULL */
	const char *former_store;
	const uint8_t *body;    /* of AFTER */
	size_t body_len;
	struct ddl_place place;
	bool is_adopted;
	bool refused;
	struct change {
		const char *text;
		struct change *next;
	} * changes; /* told once the transaction has succeeded */
};

/* There is no table BEFORE: create one, or adopt the one that has its name. */
int provision_begin(struct provisioning *p);

/* Make the table BEFORE the table AFTER, if its rows allow that. */
int provision_change(struct provisioning *p);

/* The statements that create AFTER. The error is in the call. */
int provision_create(struct provisioning *p);

/* If AFTER has other partitions than BEFORE: refuse that, or prepare the steps before it. */
int provision_partition_plan(struct provisioning *p, struct migration *migration);
/* After those steps, make the partitions. */
int provision_partition(struct provisioning *p);
#define PARTITION_FOREIGN_TEXT                                                               \
	"table %s.%s was made by hand, and lacks these partitions: give the struct a new "   \
	"table name, without postgres::renamed, and copy the rows with a postgres::query"

/* Make or drop the triggers of postgres::outside_writes, as AFTER says. */
int provision_triggers(struct provisioning *p);

/* Set BEFORE to the table of another store that AFTER takes, if any. Errors are in the call.
 */
int provision_source(struct provisioning *p, bool is_compiling);
/* There is no table BEFORE: fail if that is because it has moved to another store. */
int provision_check_gone(struct provisioning *p);

/* TEXT is NULL without memory. */
static inline int changed(struct provisioning *p, const char *text)
{
	struct change **last = &p->changes;

	while (*last)
		last = &(*last)->next;
	*last = text ? cell_arena_calloc(cell_arena(p->call), 1, sizeof **last) : NULL;
	if (!*last)
		return -ENOMEM;
	(*last)->text = text;
	return 0;
}

/* The error that is in the call, at the declaration. */
static inline int refuse(struct provisioning *p, int code)
{
	p->refused = true;
	return cell_provision_refuse(p->work, p->declared, code, "%s",
				     cell_error(p->call)->text);
}

static inline int run_text(struct provisioning *p, const char *text)
{
	return text ? pg_do(p->call, p->session, text, NULL, 0, NULL)
		    : cell_refuse(p->call, -ENOMEM, "a statement");
}

/* At MEMBER ("": the table), by the attribute MACRO there. */
static inline void wrong_at(struct provisioning *p, const char *member, const char *macro,
			    const char *text)
{
	if (text)
		(void)cell_provision_refuse_member(p->work, p->declared,
						   CELL_FAILED_PRECONDITION, member, macro,
						   "%s", text);
	p->refused = true;
}
