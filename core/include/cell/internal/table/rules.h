/*
 * A table gets back the rules of a declaration that it has had before: defaults, required
 * columns, the key, computed values, checks, references, unique indexes, expiry, encryption,
 * grants and regions. Its columns, their types and all names stay, but a number that has
 * become narrower is widened.
 *
 * The result is a declaration that the table has never had, so an engine takes it as any
 * other migration. All nodes derive the same one, so a late second copy changes nothing.
 */
#pragma once

#include <cell/internal/table/mode.h>
#include <cell/internal/table/rename.h>

struct cell_call;
struct cell_macro_provider;
struct cell_macro_work;
struct ops_comparison;
struct table_provider;

/* ---- pure ---- */

/* This entry of `dropped` names the version before. It makes the declaration a new one. */
#define RULES_ENTRY_AFTER "after "
/* This one marks a table that has lost rules, because its program no longer declares it. */
#define RULES_ENTRY_UNUSED "not declared"

struct rules_pair {
	const struct schema *wanted;
	const struct schema *now;
};

struct rules_scope {
	/* The program's tables. A reference may name one that has another name now. */
	const struct rules_pair *tables;
	size_t n_tables;
	bool is_mixed;      /* another version runs too, so all indexes and grants stay */
	bool drops_expiry;  /* as if the wanted declaration had none */
	bool drops_indexes; /* plain ones that it lacks go too, unless IS_MIXED */
};

/*
 * NOW with the rules of WANTED. *RET has no schema if NOW has them already, or if a program
 * with WANTED could not use the result. Returns as schema_new().
 */
int rules_restore(struct derived *ret, struct rules_pair pair,
		  const struct rules_scope *scope, struct cell_arena *arena,
		  struct cell_error *err);

/* The same for a table alone. It has no schema after an error, either. */
struct derived rules_restore_alone(struct rules_pair pair, struct cell_arena *arena);
/* Whether that gives a schema. */
bool rules_can_restore(struct rules_pair pair, struct cell_arena *arena);

/* ---- in an engine ---- */

struct rules_count {
	uint64_t n_rows;
	bool may_be_more;
	bool is_adopted;
};

struct rules_engine {
	const struct table_provider *tables;
	const struct cell_macro_provider *macros;
	void *self; /* of both, and of the functions below */

	/* Both wait, and return CELL_NOT_FOUND if MODE has no such table. This creates
	 * nothing. */
	int (*count)(struct cell_call *call, void *self, enum table_mode mode,
		     const char *store, const char *name, struct rules_count *ret);
	/* CELL_FAILED_PRECONDITION: the table must stay. */
	int (*drop)(struct cell_call *call, void *self, enum table_mode mode,
		    const char *store, const char *name, bool only_empty);
	/* The names of the tables of STORE, in CALL. It waits, and creates nothing. */
	int (*list)(struct cell_call *call, void *self, enum table_mode mode,
		    const char *store, const char *const **ret, size_t *ret_n);
	/* May be NULL. Fail if another mesh has deployed STORE in the same database. It
	 * waits. */
	int (*check_mesh)(struct cell_call *call, void *self, const char *store);
	/* With check_mesh: as in struct driver_marks. Both wait. */
	int (*mark_get)(struct cell_call *call, void *self, const char *key,
			const char **ret_text);
	int (*mark_put)(struct cell_call *call, void *self, const char *key,
			const char *text);
	/* May be NULL. Add the warnings for `cell health` to OUT. It waits. */
	int (*warn)(struct cell_call *call, void *self, struct ops_comparison *out);
};

/*
 * Serve proto/ops_rules.proto, ops_running.proto and ops_inventory.proto. Call it once.
 * ENGINE is copied.
 */
int rules_serve(struct cell_call *call, const struct rules_engine *engine);

/* Whether the table has had the declaration BODY, and has other rules now. Waits. */
bool rules_differ(struct cell_call *call, struct cell_bytes body);

/* The `attribute` of a declaration that a deploy provisions, or that an engine derives. */
#define RULES_NOT_A_START UINT32_MAX

/*
 * Call it before WORK provisions. It refuses a start by hand that would migrate a deployed
 * cell's table, and a version that the mesh no longer rolls out. Waits.
 */
int rules_check_start(struct cell_macro_work *work);

/*
 * Call it after WORK has provisioned. It records an instance's tables, and tells a program
 * which of them have other rules. Waits.
 */
void rules_note_start(struct cell_macro_work *work);

/* This engine has tables: make CELL_PROVISIONED_FILE. A failure is logged. Never waits. */
void rules_note_tables(struct cell_call *call);

/* The caller uses REF. This finds the programs that do not provision. Never waits. */
void rules_note_use(struct cell_call *call, const struct table_table_ref *ref,
		    enum table_mode mode);

/* Whether that service provisions in CALL. It has checked the program's rights then. */
bool rules_are_restored_by(const struct cell_call *call);
