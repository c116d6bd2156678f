/* The compilation of one source. Only for compile.c and job_text.c. */
#pragma once

#include "compile.h"
#include "expand/session.h"

#include <limits.h>

struct job {
	const struct command_line *line;
	const struct compiler *compiler;
	const struct compile_source *source;
	struct cell_arena *arena;
	struct diag *diag;
	struct session *session;
	struct project project;
	struct unit unit;
	struct includes *includes; /* LINE and SOURCE have those that are read */
	struct expansion expansion;
	bool is_from_cache;  /* text and expansion come from the unit cache */
	bool has_changed;    /* by provisioning: do not cache it */
	bool shows_hidden;   /* during hidden_find() */
	bool shows_defaults; /* see struct compile_step */
	const char *text;    /* spliced */
	size_t text_len;
	const struct splice_copy *copies;
	size_t n_copies;
	char folder[PATH_MAX]; /* temporary, beside the output */
	const char *file;      /* the text in it */
	const char *output;    /* the final path; NULL = standard output, or none */
	const char *made;      /* where the compiler puts it */
	/* For the last source with attributes of a command that links. */
	const char **objects; /* as for link_read(); else NULL */
	int earlier_status;   /* of the first source before it that has failed */
	struct cell_error err;
};

static inline int say(struct job *job, int r)
{
	if (r < 0)
		diag_say(job->diag, SEVERITY_ERROR, NULL, NULL, "%s", job->err.text);
	return r;
}

static inline bool is_clang(const struct job *job)
{
	return job->compiler->kind == COMPILER_CLANG;
}

/* Make the expanded text. Uses the cache, unless provisioning made its entry stale. */
int job_text_make(struct job *job);
