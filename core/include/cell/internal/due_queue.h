/*
 * A cell's queue as the mesh sees it: its hold, and the servers that work on it. It serves
 * proto/due.proto. hold_command.h has the verbs, and due_health.h the reports.
 *
 *	static const struct cell_own_table holds = { DUE_QUEUE_TABLE("cell_payment_queue") };
 *
 *	all->queue = (struct due_queue){ .cell = "payment", .root = call,
 *					 .table = &holds, .wake = &all->wake,
 *					 .open = on_open, .userdata = all };
 *	err = due_queue_serve(&all->queue);
 *
 * The cell's own tables must be raft tables. Its manifest needs `CELL = app` under [uses],
 * and CELL of any node under [serves]. A function with a call may wait.
 */
#pragma once

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/own.h>
#include <cell/time.h>
#include <due.cell.h>

/* One encoded message. A cell may keep rows of its own, whose ids do not begin with "hold".
 */
struct due_value_row {
	const char *id;
	cell_time expires;
	size_t n_value;
	const uint8_t *value;
};

extern const struct cell_column due_value_columns[3];
extern const struct cell_table_key due_value_keys[2];

#define DUE_QUEUE_TABLE(name)                                                                \
	CELL_OWN_TABLE(name, due_value_row, due_value_columns, due_value_keys)

struct due_queue {
	const char *cell;
	struct cell_call *root;
	const struct cell_own_table *table;
	struct cell_event *wake; /* a change of the table sets it */
	bool has_parts;          /* that can be held alone */
	/* Work on the queue from now on. Only due_queue_serve() needs it. */
	int (*open)(struct cell_call *call, void *userdata);
	/* NULL, or it runs after each hold and release of due_queue_serve(). */
	void (*on_hold)(struct cell_call *call, void *userdata);
	void *userdata;
	/* For a cell that has released other methods than those of due.proto; else NULL. */
	int (*ask_hold)(struct cell_call *peer);
	int (*ask_join)(struct cell_call *peer);
	/* Private. */
	uint64_t invited_at_ns;
	size_t n_invited;
	bool is_joining;
};

/* These two never wait. QUEUE must outlive its root. */
int due_queue_serve(struct due_queue *queue);
/* Set `wake` at each hold and release, from now on. */
int due_queue_watch(struct due_queue *queue);

/*
 * Whether PART is held; "" is the whole queue, and says nothing about its parts. It joins the
 * call's transaction, so a claim that reads it never commits after a hold.
 */
int due_queue_is_held(const struct due_queue *queue, struct cell_call *call, const char *part,
		      bool *ret_is_held);

/*
 * CELL_FAILED_PRECONDITION if a node that shares the tables has a release without holds. The
 * text says that it would do HARM. The zeroed REPORT gets the nodes that do not answer.
 */
int due_queue_check_release(const struct due_queue *queue, struct cell_call *call,
			    const char *harm, struct due_hold_report *report);

/* Control.SetHold, without the check of the caller. */
int due_queue_set_hold(const struct due_queue *queue, struct cell_call *call,
		       const struct due_hold *hold, struct due_hold_report *ret_report);

/* 0 for the owner and for the same cell of this mesh, or else CELL_PERMISSION_DENIED. */
int due_queue_check_peer(const struct due_queue *queue, struct cell_call *call);

/*
 * The queue outlives a node, but only a running instance takes it over. So ask the other
 * servers to join. Returns the error of one if none has joined.
 */
int due_queue_invite(const struct due_queue *queue, struct cell_call *call);
/* The same in a task, unless it was done lately. Call it at each look. */
int due_queue_invite_soon(struct due_queue *queue, struct cell_call *call);

/*
 * For a cell with `[settings] kind = hosts`: open the queue in a task, if the servers share
 * those hosts. The nucleus asks for the cell's health when they arrive. Never waits.
 */
void due_queue_join_if_shared(struct due_queue *queue);

/* ---- a copy holds the queue of a cell with `[copy] part`; see cell-facts(5) ---- */

/* due_queue_is_held() asks this, too. `wake` is set when that hold ends. */
int due_copy_is_held(const struct due_queue *queue, struct cell_call *call,
		     bool *ret_is_held);
/* CELL_FAILED_PRECONDITION with advice, if it does. */
int due_copy_check(const struct due_queue *queue, struct cell_call *call);

struct due_words;
/* WORDS with the command that ends that hold, if the last look has found one. Never waits. */
const struct due_words *due_copy_words(const struct due_words *words);
