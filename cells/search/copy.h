/*
 * One copy of an index, in a back end. An index has two, so that the old one answers while
 * the new one is built. Whoever uses a copy holds its lock.
 *
 * Both back ends have these tables, and all their values travel as text:
 *
 * - state: one row with the format, the declaration, the reader's position, and counts.
 * - docs: for each row its key, its terms, and its filters as f0, f1, ... One more such
 *   column says when the row expires. A copy with other tokens may lack that.
 * - words: the words that rows have or had, before stemming.
 */
#pragma once

#include "batch.h"

#include <cell/internal/condition.h>

/* Of BM25. */
#define SCORE_K1 1.2
#define SCORE_B  0.75

struct query;

struct copy {
	const struct engine *engine;
	char name[32]; /* of its file, or the beginning of its tables' names */
	struct task_lock lock;
	void *handle;          /* the engine's */
	struct layout *layout; /* NULL: there is no such copy */
	bool has_other_tokens; /* another release has made it */
	struct batch batch;
	struct table_reader_position position; /* behind the batch; zero until it is whole */
	bool has_moved;                        /* that, since the last write */
	uint64_t n_rows, n_terms, n_writes;    /* as of the last write */
	struct cell_error write_error;         /* of the last write, unless that will pass */
};

/* A statement. What came from a user or a row is in its values, never in its text. */
struct sql {
	const struct copy *copy;
	struct strbuf text;
	const char **values;
	size_t n_values;
};

/* Rows of texts, in the call. NULL is "". */
struct answer {
	const char **texts; /* row by row */
	size_t n_texts;
};

/* Each function that takes a call may wait, and leaves its error there. */
struct engine {
	size_t max_terms; /* of a row */
	char value_mark;  /* before the number of a statement's value */
	/* Its language of queries: around a term, behind a prefix, and between two terms. */
	const char *quote, *prefix, *any, *all, *next;
	/* Around a list's column, to make a table of its items; and the column of that table.
	 */
	const char *items_open, *items_close, *item;

	/* What stands before the name of each of COPY's tables. */
	void (*put_place)(struct sql *sql);
	/* "FROM … WHERE …": the rows that match EXPRESSION; with their filters, if asked. */
	void (*put_match)(struct sql *sql, const char *expression, bool has_filters);

	/* 1 if the copy exists, or 0. */
	int (*open)(struct copy *copy, struct cell_call *call);
	/* Make the tables, empty. */
	int (*create)(struct copy *copy, struct cell_call *call);
	int (*drop)(struct copy *copy, struct cell_call *call);
	void (*close)(struct copy *copy);
	int (*ask)(struct copy *copy, struct cell_call *call, const struct sql *sql,
		   size_t n_columns, struct answer *ret);
	/* Store the batch and POSITION, or nothing, and set n_rows and n_terms. */
	int (*write)(struct copy *copy, struct cell_call *call, const char *position);
	/* Words that may be WORD with at most so many typos. */
	int (*near)(struct copy *copy, struct cell_call *call, const char *word,
		    unsigned typos, struct answer *ret);
	/* The key and the score of each hit of QUERY's page, and the hits on all pages. */
	int (*rank)(struct copy *copy, struct cell_call *call, const struct query *query,
		    struct answer *ret, uint64_t *ret_total);
};

extern const struct engine sqlite_engine, postgres_engine;

/* Whether the error R says nothing about the copy itself. */
bool error_passes(int r);

/* Read what the back end has. A copy that is damaged, or of another format, has no layout. */
int copy_load(struct copy *copy, struct cell_call *call);
/* Replace what is there by an empty copy of the encoded DECLARATION. */
int copy_create(struct copy *copy, struct cell_call *call, struct cell_bytes declaration);
/* Write the batch. After a failure, load the copy again. */
int copy_flush(struct copy *copy, struct cell_call *call);
int copy_drop(struct copy *copy, struct cell_call *call);
/* Forget it, and leave it in the back end. */
void copy_close(struct copy *copy);

struct sql sql_new(const struct copy *copy, struct cell_call *call);
/*
 * Add TEXT. In it, "@" is the place of the copy's tables, and each "?" takes the next VALUE.
 */
void sql_put(struct sql *sql, const char *text, ...);
/* Run it. RET may be NULL if N_COLUMNS is 0. */
int sql_ask(const struct sql *sql, struct copy *copy, struct cell_call *call,
	    size_t n_columns, struct answer *ret);

/* Add LEN bytes as the next text. False without memory. */
bool answer_add(struct answer *answer, struct cell_arena *arena, const void *text,
		size_t len);
