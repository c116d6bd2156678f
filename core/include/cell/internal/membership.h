/*
 * The other nodes with which a cell shares its data, and the task that catches up with each.
 *
 * The list follows the gateway's notices, so an idle cell does not wake. A member is due when
 * it joins or is replaced, and when its link comes up: it may have been restored meanwhile.
 * Each due member has its own task, so one that hangs holds up no other.
 *
 * Functions that take a call may wait, unless they say otherwise, and leave their error in
 * it.
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/manifest.h>

struct core_instance_info;

/* It lives until membership_stop(), also if its node leaves. So tasks may keep it. */
struct member {
	struct list node;
	struct membership *membership;
	char name[CELL_NAME_MAX + 1];
	bool is_listed; /* it shares the data now */
	bool is_server;
	bool is_linked;          /* at the last update; only with `has_replicas` */
	struct cell_error error; /* of the last try to catch up */

	/* Only for the library. */
	bool was_removed, is_due, has_task;
	struct cell_event woken;
};

/* A member that is replaced under its name leaves, and then joins. */
enum member_change { MEMBER_JOINED, MEMBER_LEFT, MEMBER_UP, MEMBER_DOWN };

struct membership_rules {
	const char *cell;
	/* The `replicas` of node.conf are members, too. Else only servers have members. */
	bool has_replicas;
	/* With those: a server that is blocked here stays a member, since it still votes. */
	bool has_blocked;
	/* Of the cell's own struct, which begins with a struct member. */
	size_t member_size;

	/* Bring MEMBER or this node up to date. After an error it is called again. */
	int (*catch_up)(struct cell_call *call, struct member *member);

	/* The rest may be NULL. Only on_list() may wait. */
	void (*member_init)(struct member *member);
	void (*member_deinit)(struct member *member);
	/* It runs for listed members only. */
	void (*on_change)(struct member *member, enum member_change change);
	/* After each update, and its calls of on_change(). */
	int (*on_list)(struct cell_call *call, struct membership *membership);
	/* After each call of catch_up(), when the member has its `error`. */
	void (*on_try)(struct cell_call *call, struct membership *membership);
};

struct membership {
	const struct membership_rules *rules;
	struct cell_call *root;
	void *userdata;
	char node[CELL_NAME_MAX + 1]; /* this one */
	struct list members;
	bool is_server;
	size_t n_servers; /* with this node, and with those that it does not trust */
	uint64_t gateway; /* its last instance that was ready; 0 = none yet */

	/* Only for the library. */
	bool has_gateway, is_gateway_ready, has_attended;
	struct cell_event gateway_started;
	struct task_lock listing;
	uint64_t listed_us;
};

/* ---- the list ---- */

/* The list is empty until the first update. */
int membership_init(struct membership *membership, struct cell_call *root,
		    const struct membership_rules *rules, void *userdata);
/* Follow the mesh from now on. It never starts the gateway of a lone node. */
int membership_start(struct membership *membership);
/* After the root call is closed. A zeroed membership is fine. */
void membership_stop(struct membership *membership);
/* membership_start() gives this to cell_on_instance(). A later function must call it. */
void membership_on_instance(void *membership, const struct core_instance_info *info,
			    const char *cell);

/* Ask for the list now. CELL_UNAVAILABLE: cellcore or the gateway does not tell it. */
int membership_update(struct cell_call *call, struct membership *membership);
/* The same, unless the list is younger than half a second. */
int membership_refresh(struct cell_call *call, struct membership *membership);

/* The listed member NAME, or NULL. */
struct member *membership_find(const struct membership *membership, const char *name);
/* Find any node, or add it as one that is not listed. NULL without memory. */
struct member *membership_get(struct membership *membership, const char *name);

/* The member whose cell has made the handler CALL. NULL: the caller is refused. */
struct member *membership_admit(struct cell_call *call, struct membership *membership);
/* CALL, directed to CELL on NODE, for one request. Never waits. */
struct cell_call *member_call(struct cell_call *call, const char *cell, const char *node,
			      uint64_t timeout_ms);

/* ---- catching up: these never wait ---- */

/* Have catch_up() run once more, after the present pause. So close changes share one run. */
void member_schedule(struct member *member);
/* The same, but end the pause. */
void member_wake(struct member *member);
/* The same for each listed member. */
void membership_wake(struct membership *membership);

/* A listed member whose last try has failed, or NULL. */
const struct member *membership_find_behind(const struct membership *membership);
