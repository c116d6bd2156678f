/*
 * The provider of each namespace: its lock file, its catalogue if it is running, and this
 * unit's pending changes to the lock.
 */
#pragma once

#include "check.h"
#include "../lock/lock.h"
#include "../lock/provenance.h"
#include "../cmdline/project.h"

struct session;

/* Where a declaration's kept lines were, before it or its file was renamed. */
struct kept_origin {
	const char *file; /* NULL = they have not moved */
	const char *declaration;
};

struct provider {
	const char *ns;
	const char *lock_name; /* ".cell/db.schema.lock" */
	const char *lock_path;
	const char *lock_old; /* the file's text; NULL = there is none */
	struct lock lock;
	const struct macro_catalog *catalog; /* NULL unless the cell answers */
	const char *trouble;                 /* why it does not answer, or "" */
	const char *silent;                  /* the cell that does not answer, or NULL */
	bool is_stopped; /* SILENT is not running; known if the unit names NS */
	const char
		*start_trouble; /* why SILENT could not be started; NULL or "" = no reason */
	/* From the catalogue, else from the lock; CELL is NULL if neither is there. */
	const char *cell, *key, *digest;
	const struct macro_macro_description *macros;
	size_t n_macros;
	/*
	 * The provider has only gained macros, places or options since the lock was made.
	 * DIGEST stays the lock's, and so do the keys. The lock gets the new signatures when
	 * they are used.
	 */
	bool has_grown, outgrows_lock;
	/*
	 * The provider's build id in hexadecimal; "" if it is not running or reports none.
	 */
	const char *program;
	const char *state_path;  /* ROOT/.cell/state/programs/NS */
	struct provenance provenance; /* of the answers in .cell */
	bool is_used;                 /* by an attribute in this unit */
	bool is_suspect;              /* not trusted; the error has been reported */
	/* Changes of this unit. */
	struct lock_use *uses;
	size_t n_uses;
	const char **confirmed; /* keys of the uses that PROGRAM answered */
	size_t n_confirmed;
	struct lock_state *states;
	size_t n_states;
	struct provider_kept {
		const char *file, *declaration;
		struct kept_origin from;
		const struct macro_kept *kept;
		size_t n;
	} * kept;
	size_t n_kept;
};

struct providers {
	struct provider *list;
	size_t n;
	struct session *session; /* NULL if only the locks were read */
	bool is_complete; /* the macro cell answered, so LIST has all */
	const char **reported; /* cells and namespaces that an error has called missing */
	size_t n_reported;
};

/*
 * Read the lock lines that ABOUT selects. Ask SESSION for the catalogues, and for the
 * signatures of the namespaces in SCAN. Results live in ARENA and SESSION. Returns 0, or
 * -EINVAL after reporting errors.
 */
int providers_load(struct providers *ret, const struct project *project,
		   const struct lock_about *about, struct session *session,
		   const struct scan *scan, struct cell_arena *arena, struct diag *diag);

/* Read only the locks. Returns 0, or -EINVAL if one is unreadable. Reports nothing. */
int providers_load_locks(struct providers *ret, const struct project *project,
			 const struct lock_about *about, struct cell_arena *arena);

struct provider *providers_find(const struct providers *provider, const char *ns);

/* Note that the unit has ATTRIBUTE of PROVIDER at PLACE. */
void provider_use_macro(struct provider *provider, const struct macro_attribute *attribute,
			enum macro_place place);

/* For check_attribute(). */
struct signatures providers_signatures(const struct providers *providers,
				       struct cell_arena *arena);

/* Apply the pending changes to LOCK: provider, macros, uses, kept values and states. */
void provider_update_lock(const struct provider *provider, struct lock *lock,
			  const char *main_file, const char *const *declarations,
			  size_t n_declarations, struct cell_arena *arena);

/*
 * Pin CELL with KEY as the provider of NS in the lock, for `cell macro trust`. Returns 0 or
 * negative.
 */
int provider_trust(const struct project *project, const char *ns, const char *cell,
		   const char *key, struct cell_error *err);
