/*
 * What PostgreSQL keeps for the cell, in the schema `cell` of its database, and what of it is
 * remembered here: the tables, their versions as views.
 *
 *	cell.tables    store, name → the schema it is in, the digest of its newest version
 *	cell.versions  store, name, version → the declaration (an encoded table.v1.Table)
 *	cell.commits   id → the answer to a commit, for an hour
 *	cell.changes   transaction, number → a row before and after, for a day
 *	cell.restores  where this is, and was before: restored.h
 */
#pragma once

#include "pg/pg.h"
#include "restored.h"
#include "sql/view.h"

#include <table.cell.h>

struct postgres;
struct catalog_entry;

struct catalog {
	struct catalog_entry *entries;
	bool is_made;   /* the schema `cell` is there, and the rest is so */
	uint64_t place; /* pg_place() then */
	uint64_t looks; /* how often that was found out */
	uint64_t n_forgets; /* calls of catalog_forget() */
	struct restored restored;
};

void catalog_deinit(struct catalog *catalog);

/*
 * Make the schema `cell` and its tables, if they are not there. After the server was another
 * one all that was known of it is found out anew.
 */
int catalog_make(struct cell_call *call, struct postgres *postgres, struct pg_session *session);

/* A database that only gets queries has no catalog, and need not be allowed to make one. */
bool catalog_exists(struct cell_call *call, struct postgres *postgres,
		    struct pg_session *session);

/*
 * Wait until the synchronous standby, if there is one, has all that is committed. The server
 * shows a commit as soon as its session ends, even if the standby lacks it. So call this
 * before you acknowledge what another session has committed.
 */
int catalog_confirm(struct cell_call *call, struct pg_session *session);

/* A table in two versions: the caller's, and the newest. To be ended with catalog_leave(). */
struct catalog_table {
	struct view *view, *now;
	const char *store, *name; /* of the entry; in the call's arena */
	bool may_write;
};

/*
 * The table that is NAMED, if the caller may read it. Returns 0, CELL_NOT_FOUND,
 * CELL_PERMISSION_DENIED, CELL_FAILED_PRECONDITION "… provision it again" for a version that
 * is not known, or why it cannot be said.
 */
int catalog_enter(struct cell_call *call, struct postgres *postgres,
		  struct pg_session *session, const struct table_table_ref *named,
		  struct catalog_table *ret);
void catalog_leave(struct catalog_table *table);
/* 0 if the caller may write TABLE too. Else CELL_PERMISSION_DENIED. */
int catalog_check_write(struct cell_call *call, const struct catalog_table *table);

/* The remembered table number I of those whose rows expire, until the next wait; or NULL. */
const struct table_table *catalog_expiring(const struct catalog *catalog, size_t i);

/* For cell_guard_taps(): only rows of remembered tables without a secret may be seen. */
bool catalog_guard_tap(void *catalog, const struct cell_method *method,
		       struct cell_bytes request);

/*
 * It is another than it was: look again when it is asked for. STORE NULL: all tables. If NAME
 * is not remembered, it may be a former one: then all tables of STORE are forgotten.
 */
void catalog_forget(struct postgres *postgres, const char *store, const char *name);

/* The columns of a table as PostgreSQL has them, in the call's arena; *ret_n 0: there is none. */
int catalog_facts(struct cell_call *call, struct pg_session *session, const char *schema,
		  const char *name, struct fact **ret_facts, size_t *ret_n);

/* The newest version: *ret_body lives in CALL. CELL_NOT_FOUND: the table is not provisioned. */
struct catalog_now {
	const char *schema; /* in PostgreSQL */
	bool is_adopted;
	const uint8_t *body;
	size_t body_len;
	const uint8_t *digest; /* 32 bytes */
};
int catalog_now(struct cell_call *call, struct pg_session *session, const char *store,
		const char *name, struct catalog_now *ret);

/* The name of the table of store $1 that has had the version $3; $2 if that one has had it.
 */
#define CATALOG_NAME_NOW                                                                     \
	"SELECT name FROM cell.versions WHERE store = $1 AND version = $3 "                  \
	"ORDER BY name = $2 DESC LIMIT 1"
/* That name for REF, in CALL's arena; NULL if no table has had the version. */
int catalog_name_now(struct cell_call *call, struct pg_session *session,
		     const struct table_table_ref *ref, const char **ret);

/* The declarations that the statement TEXT selects, decoded in CALL's arena. */
int catalog_declarations(struct cell_call *call, struct pg_session *session, const char *text,
			 const struct pg_value *values, size_t n_values,
			 const struct table_table **ret_tables, size_t *ret_n);
/* The same for the current declarations that have WORD anywhere. */
int catalog_mentions(struct cell_call *call, struct pg_session *session, const char *word,
		     const struct table_table **ret_tables, size_t *ret_n);
