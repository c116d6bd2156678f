/*
 * Expands the attributes of a translation unit. An answer comes from .cell if it is there
 * and current, and from the macro cell otherwise.
 */
#pragma once

#include "../cmdline/project.h"
#include "../lock/lock.h"
#include "../output/splice.h"

/* The id of a cell's schema as a state is this and the cell's name. */
#define REMOTE_STATE "schema "

/*
 * The inputs of an expansion other than the text and the settings. A cached expansion is
 * valid while they are unchanged.
 */
struct expansion_basis {
	bool asks; /* false: no attribute is for a cell, and the rest is empty */
	const char *main_file; /* relative to the root */
	const char **namespaces; /* of its attributes */
	size_t n_namespaces;
	const struct expansion_declaration {
		const char *file, *name;
	} * declarations; /* that have attributes */
	size_t n_declarations;
	/*
	 * The states that were read. The digest is "" if no cell reported it and the lock's
	 * was used.
	 */
	const struct lock_state *states;
	size_t n_states;
	const struct expansion_file {
		const char *path; /* relative to .cell */
		const char *hash; /* 64 digits */
	} *files;
	size_t n_files;
	const struct lock *locks; /* of the project, as this expansion leaves them */
	size_t n_locks;
};

/* The source location of a resource to provision, such as a table. */
struct expansion_site {
	const char *ns, *name; /* of its attribute */
	struct place at;
	/* The members and attributes that a provisioning error can point at. */
	const struct expansion_spot {
		const char *member;   /* "" = the declaration */
		const char *macro;    /* "" = the member itself */
		const char *argument; /* text of the first one; "" = none, or it has no text */
		struct place at;
	} *spots;
	size_t n_spots;
};

struct expansion {
	struct splice splice;            /* ready for splice_text() */
	/* Files that the result depends on: locks, expansions, .cell/project. For -MD. */
	const char **depends;
	size_t n_depends;
	/* To be provisioned once the compiler has succeeded. */
	const struct macro_declared *declared;
	const struct expansion_site *sites; /* one for each: where diagnostics belong */
	size_t n_declared;
	/*
	 * Generated translation units (PIECE_KIND_UNIT). The object carries them to the
	 * link step.
	 */
	const struct expansion_unit {
		const char *name;
		const char *text;
	} *units;
	size_t n_units;
	/* Maps generated files and lines to attributes, to explain compiler errors. */
	struct expansion_piece {
		const char *file;
		bool is_stem;                      /* FILE is a prefix */
		const struct attribute *attribute; /* of the whole; NULL = not known */
		struct expansion_line {
			uint32_t line; /* this one and those up to the next entry */
			const struct attribute *attribute;
			const struct place *place;
		} *lines; /* at least one */
		size_t n_lines;
	} *pieces;
	size_t n_pieces;
	/* The strings of ELF_SECTION_NUMBERS. */
	const char **numberings;
	size_t n_numberings;
	const char **stored; /* those of the section cell_stored */
	size_t n_stored;
	const char **registrations; /* results of registration_source(), each once */
	size_t n_registrations;
	const char **functions; /* that are declared */
	size_t n_functions;
	const struct macro_file *files;  /* beside the build */
	size_t n_files;
	const char **link;               /* "-lm" */
	size_t n_link;
	bool is_degraded;                      /* incomplete: do not store it */
	bool has_file_arguments;               /* BASIS does not cover those */
	const struct expansion_origin *origin; /* for expand_provision() */
	struct expansion_basis basis;
};

struct session; /* a connection to the macro cell; opened when first needed */

/* Copies PROJECT. Its strings must live as long as the session. */
struct session *session_new(const struct project *project);
void session_free(struct session *session); /* accepts NULL */

/*
 * Add the headers that the macros of UNIT name to its `includes`. UNIT is scanned, but not
 * parsed. Returns as expand_unit().
 */
int expand_headers(const struct unit *unit, struct session *session,
		   const struct project *project, struct cell_arena *arena,
		   struct diag *diag);

/*
 * Get the types that the cell::remote attributes of UNIT declare, after
 * unit_find_clients(). Fills their `types` and writes no file. Returns as expand_unit().
 */
int expand_types(const struct unit *unit, struct session *session,
		 const struct project *project, struct cell_arena *arena, struct diag *diag);

/*
 * Expand every declaration of UNIT. Writes expansions and locks to .cell, except with
 * --locked. Results live in ARENA. Returns 0, or -EINVAL after reporting errors. It also
 * returns that, and reports nothing, if a plan has made more of the unit's `includes`
 * pending.
 */
int expand_unit(struct expansion *ret, const struct unit *unit, struct session *session,
		const struct project *project, struct cell_arena *arena, struct diag *diag);

/* Prepare an EXPANSION from the unit cache for expand_provision(). Copies PROJECT. */
void expand_restore(struct expansion *expansion, const struct project *project,
		    struct cell_arena *arena);

/* The text of EXPANSION does not compile. Take back what expand_unit() has written to .cell.
 */
void expand_undo(const struct expansion *expansion, struct diag *diag);

/* Provisioning changed a state that a cached expansion read: expand again. */
#define EXPAND_CHANGED 1

/*
 * Provision the resources that EXPANSION declares. If that changes a state which it read,
 * update the locks and its `depends`, and set *RET_CHANGED (may be NULL). The arena, texts
 * and project given to expand_unit() must still exist.
 *
 * Returns 0, EXPAND_CHANGED (for cached expansions only), or negative after reporting
 * errors.
 */
int expand_provision(struct expansion *expansion, struct session *session, struct diag *diag,
		     bool *ret_changed);
