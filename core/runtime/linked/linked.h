/* The services that attributes left in this program: see cell/linked.h. */
#pragma once

#include "../libcell/call/hooks.h"

enum linked_state { LINKED_FOUND, LINKED_STARTED, LINKED_STOPPED };

struct linked_service {
	const char *name;
	const char *doc;
	void *state;
	size_t state_size;
	const struct cell_linked_method **methods;
	size_t n_methods;
	struct cell_service service;
	const struct cell_table *kept; /* where its state lasts; NULL = it does not */
	bool is_partly_kept;           /* the other members are in STATE */
	const struct cell_column *members; /* then: where the columns of KEPT are in STATE */
	const struct cell_linked_entries **maps; /* of the state, with tables of their own */
	size_t n_maps;
};

struct linked {
	struct cell_arena arena;
	enum linked_state state;
	const struct cell_linked *const *begin;
	size_t n;
	struct linked_service *services;
	size_t n_services;
	struct cell_error failure; /* of the start: given again to who asks again */
	struct cell_error unwell;  /* what the health checks found last */
};

/* Group the records by service, and set rt->linked. */
int linked_new(struct runtime *rt, const struct cell_linked *const *begin,
	       const struct cell_linked *const *end, struct cell_error *err);
struct linked_service *linked_find(const struct linked *linked, const char *name);
/* Run the start functions and serve the methods, once. A failure is returned every time. */
int linked_start(struct runtime *rt, struct cell_call *call);

/* The functions of struct linked_hook. */
int linked_connect(struct runtime *rt, struct cell_call *call, const char *cell,
		   struct connection **ret_conn);
int linked_check(const struct runtime *rt, const struct cell_method *method,
		 struct cell_error *err);
void linked_check_health(struct runtime *rt, struct cell_call *call);
int linked_stop(struct runtime *rt, struct cell_call *call);
void linked_close(struct runtime *rt, struct cell_call *call);
void linked_free(struct runtime *rt);
