/*
 * PostgreSQL keeps these for the cell, in the schema `cell` of its database:
 *
 *	cell.tables    store, name → the schema it is in, the digest of its newest version
 *	cell.versions  store, name, version → the declaration (an encoded table.v1.Table)
 *	cell.commits   id → the answer to a commit, for an hour
 *	cell.changes   transaction, number → a row before and after, for a day
 *	cell.restores  where this is, and was before: restored.h
 *
 * While the expiry of a version waits for its program, its time `made` is 'infinity'. That
 * needs no new column, which only the owner of the schema could add.
 */
#pragma once

#include "pg/pg.h"
#include "restored.h"
#include "sql/view.h"

#include <cell/internal/driver/driver.h>

struct postgres;

struct catalog {
	bool is_made;   /* the schema `cell` is there, and the rest is so */
	uint64_t place; /* pg_place() then */
	uint64_t looks; /* how often that was found out */
	struct restored restored;
	struct cell_error refusal; /* why the cell's user cannot have the schema, if so */
	uint64_t retry_ms;         /* of CLOCK_MONOTONIC */
};

/*
 * Make the schema `cell` and its tables, if they are not there. After the server was another
 * one all that was known of it is found out anew. A user who may not have that schema can still
 * read external tables. So that only sets `refusal`, and the catalog then counts as empty.
 */
int catalog_make(struct cell_call *call, struct postgres *postgres, struct pg_session *session);

/* Call it before a transaction that writes: try again after a refusal, and return that. */
int catalog_require(struct driver_session *s);

/*
 * Wait until the synchronous standby, if there is one, has all that is committed. The server
 * shows a commit as soon as its session ends, even if the standby lacks it. So call this
 * before you acknowledge what another session has committed.
 */
int catalog_confirm(struct cell_call *call, struct pg_session *session);

/* The columns of a table as PostgreSQL has them, in the call's arena; *ret_n 0: there is none. */
int catalog_facts(struct cell_call *call, struct pg_session *session, const char *schema,
		  const char *name, struct fact **ret_facts, size_t *ret_n);

int postgres_list(struct driver_session *s, const struct driver_filter *filter,
		  struct driver_record **ret, size_t *ret_n);
int postgres_expiry_start(struct driver_session *s, const struct driver_view *view);
int postgres_bind(struct driver_session *s, struct driver_view *view);

/* The declarations that the statement TEXT selects, decoded in CALL's arena. */
int catalog_declarations(struct cell_call *call, struct pg_session *session, const char *text,
			 const struct pg_value *values, size_t n_values,
			 const struct table_table **ret_tables, size_t *ret_n);
/* The same for the current declarations that have WORD anywhere. */
int catalog_mentions(struct cell_call *call, struct pg_session *session, const char *word,
		     const struct table_table **ret_tables, size_t *ret_n);

/* Of the collation `c`. Only newer servers have a database's provider; 'i' is ICU. */
#define SORTS_BY_BYTES                                                                       \
	"CASE c.collprovider WHEN 'c' THEN c.collcollate::text WHEN 'b' THEN 'C' "           \
	"WHEN 'd' THEN (SELECT CASE to_jsonb(d) ->> 'datlocprovider' WHEN 'i' THEN NULL "    \
	"WHEN 'b' THEN 'C' ELSE datcollate::text END FROM pg_catalog.pg_database d "         \
	"WHERE datname = current_database()) END IN ('C', 'POSIX', 'C.UTF-8', 'C.utf8')"
