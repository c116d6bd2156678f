/*
 * Provisioning: a declaration creates a table, adopts one, renames it or migrates it. The
 * shared code finds out which, checks that it is allowed and safe, and tells the user.
 *
 *	prepare, for each → begin → for each: check, rename, create or migrate, remember → end
 */
#pragma once

#include <cell/internal/driver/driver.h>
#include <cell/internal/table/migrate.h>

/* One declaration on its way into the engine. */
struct driver_provision {
	struct cell_macro_work *work;
	const struct macro_declared *declared;
	struct cell_call *call;
	struct driver_session *session;
	struct schema *before; /* NULL: the catalog has no such table */
	struct schema *after;
	struct cell_bytes body; /* of AFTER */
	bool is_adopted;
	bool is_dry; /* change nothing: see has_rollback */
	/*
	 * `prepare` may have to make a change that no rollback takes back. It then first sets
	 * is_rehearsal: all declarations are tried without it, and rolled back. If they pass,
	 * they run again with is_rehearsed. LASTING then names that change, for errors.
	 */
	bool is_rehearsal, is_rehearsed;
	const char *lasting;

	/* The shared code's own. */
	struct driver_view *stored; /* the table as the engine has it */
	bool is_bound;              /* STORED is */
	bool may_retry;
	bool expiry_waits;
	bool only_check;
	const struct driver_provision *all; /* that are declared together */
	size_t n_all;
	struct lineage lineage; /* of BEFORE */
	const char *former_store, *former_name;
	bool is_refused;
	size_t n_changes;
	const char *const *changes;
	size_t n_warnings;
	const char *const *warnings;
};

/*
 * They return 0, or an error with its text in the call, which is shown at the declaration.
 * driver_provision_refuse() names a member instead.
 */
struct driver_provision_ops {
	/*
	 * Whether `end` can take all changes back. If not, a dry pass over all declarations
	 * comes first. It calls neither `rename`, `migrate` nor `remember`. After
	 * CELL_ABORTED, both passes run again.
	 */
	bool has_rollback;
	/* `create` and `count` check the rows by statements. No view is bound or scanned. */
	bool has_row_checks;

	/* May be NULL. Refuse what the engine cannot store. Only AFTER is known. */
	int (*prepare)(struct driver_provision *p);
	/* Lock out others who provision. Until `end`, the session reads its own changes. */
	int (*begin)(struct driver_provision *all, size_t n);
	int (*end)(struct driver_session *session, bool commits);

	/* May be NULL. BEFORE exists: refuse a change to AFTER, such as one of its place. */
	int (*check)(struct driver_provision *p);
	/* Create AFTER, unless is_dry. If it exists, check that it fits and set is_adopted.
	 */
	int (*create)(struct driver_provision *p);
	/*
	 * Give the table FROM the store and name of TO, with its records, serials and
	 * changes. If it has encrypted columns, pass each row through driver_convert(). TO is
	 * not bound.
	 */
	int (*rename)(struct driver_provision *p, struct driver_view *from,
		      struct driver_view *to);
	/* May be NULL: then scans do it. Set `n` of the steps that need a count. */
	int (*count)(struct driver_provision *p, struct migration *migration);
	/* Take the steps, which are safe. There may be none. TO is not bound. */
	int (*migrate)(struct driver_provision *p, const struct migration *migration,
		       struct driver_view *from, struct driver_view *to);
	/*
	 * Store RECORD, unless it is there, and make it the table's current one. If it lacks
	 * `is_current`, storing it is enough: a call with the current one follows.
	 */
	int (*remember)(struct driver_provision *p, const struct driver_record *record);

	/*
	 * Drop the table of RECORD with all its records, in a transaction of its own. Call
	 * driver_drop_check() under the lock of `begin`. CELL_FAILED_PRECONDITION: it stays.
	 */
	int (*drop)(struct driver_session *s, const struct driver_record *record,
		    bool only_empty);
};

/* 0 if RECORD is still its table's current one, and no other table refers to that. */
int driver_drop_check(struct driver_session *s, const struct driver_record *record);

/* Refuse at MEMBER ("": the table) and its attribute MACRO. CELL_FAILED_PRECONDITION. */
int driver_provision_refuse(struct driver_provision *p, const char *member, const char *macro,
			    const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Tell the user TEXT, once all has succeeded. Returns -ENOMEM if TEXT is NULL. */
int driver_provision_changed(struct driver_provision *p, const char *text);

/* Refuse if an adopted table would lose an empty column that `dropped` does not name. */
int driver_provision_check_drops(struct driver_provision *p,
				 const struct migration *migration);

/* The default of `count`, by scans. */
int driver_provision_count(struct driver_provision *p, struct migration *migration);

/* Whether MIGRATION changes stored values, other than by renaming or dropping columns. */
bool driver_migration_rewrites(const struct migration *migration);
/*
 * The stored row VALUES of FROM as one of TO: converted, with defaults and computed columns,
 * and sealed anew. Any thread may call it.
 */
int driver_convert(const struct driver_env *env, const struct driver_view *from,
		   const struct driver_view *to, struct value *values, struct value **ret);

/*
 * Queries are checked before the tables of their program exist. These are the declarations
 * that were last compiled for STORE and for shared stores (NULL: for all), the newest first.
 * They live in CALL.
 */
int driver_planned(struct cell_call *call, const struct driver *driver, const char *store,
		   const struct driver_record **ret, size_t *ret_n);

bool driver_provision_is_compiling(const struct driver_provision *p);
