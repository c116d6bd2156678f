/*
 * Saves answers to .cell: first the expansions, then the locks, and only files that change.
 * With --locked it writes nothing and reports the differences. With `looks_only` it does
 * nothing.
 */
#pragma once

#include "folder.h"
#include "providers.h"

struct save_file {
	const char *path; /* "exp/…" */
	const char *text;
	/* The file that it replaces, for the diff; NULL = none. */
	const char *old_path;
	bool is_committed; /* false: cellc makes it from the source, and only keeps a copy */
};

/* The locks and the pack, around one save_all(). It is empty if that has written nothing. */
struct save_trace {
	struct save_traced {
		const char *path;
		const char *before, *after; /* NULL: there is no such file */
	} *files;
	size_t n;
};

struct save {
	const struct project *project;
	const struct providers *providers;
	const struct lock_about *about;  /* as given to providers_load() */
	const struct pack *pack;         /* as it was read after the locks */
	const char *main_file;           /* relative to the root */
	const char *source;              /* the main file as the user named it */
	const char *const *declarations; /* all that the main file has */
	size_t n_declarations;
	const struct save_file *files;
	size_t n_files;
	struct save_trace *trace; /* save_all() fills it */
};

/* Returns 0, or -EINVAL after reporting errors. */
int save_all(const struct save *save, struct cell_arena *arena, struct diag *diag);

/*
 * The compiler or the database has refused what save_all() has saved for PROVIDERS. Restore
 * the files of TRACE, so that a member which never existed leaves no trace. If another build
 * has changed them since, only give the declarations their earlier numbers again.
 */
void save_undo(const struct project *project, const struct providers *providers,
	       const struct save_trace *trace, struct cell_arena *arena, struct diag *diag);
