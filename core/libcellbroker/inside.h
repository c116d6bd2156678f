/* What the files of libcellbroker share. */
#pragma once

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/broker.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <ev.h>

#define GROUP_MAX  64
#define READER_MAX 80
/* A server that takes longer for a request has lost its link. */
#define REQUEST_MS 20000

struct claim {
	struct broker_group group;
	bool was_here; /* now or earlier */
};

/* The topic cell-claims, as far as it is read. */
struct claims {
	struct claim *items;
	size_t n;
	struct cell_arena arena;
	uint64_t next;
	bool is_followed, is_current;
	struct cell_error failure; /* why it is no longer followed */
	struct condition changed;
};

struct broker {
	const struct broker_driver *driver;
	const char *folder;
	char reader[READER_MAX + 1];

	struct broker_link *link;
	bool is_kept, is_up, has_stopped;
	struct cell_error trouble; /* why it is not up; none during the first try */
	size_t n_users;
	struct ev_loop *loop;
	ev_async wake;
	struct condition news, keeper;

	struct list idle_cursors;
	ev_timer sweep;
	struct claims claims;
};

/* settings.c: the strings live in CALL. */
int settings_read(struct cell_call *call, const struct broker *broker,
		  struct broker_settings *ret_settings);

/* link.c: after link_stop(), no thread touches the loop. */
void link_init(struct broker *broker);
void link_stop(struct broker *broker);
/* Between these two, broker->link stays. link_leave() returns ERR. */
int link_enter(struct cell_call *call, struct broker *broker);
int link_leave(struct broker *broker, int err);
/* A request has ended with ERR. If its own time ran out, break the link. */
int link_judge(struct cell_call *call, struct broker *broker, int err);

/* Run a function of the driver that takes a call. */
#define link_ask(call, broker, function, ...)                                                \
	link_judge(call, broker,                                                             \
		   (broker)->driver->function(cell_within_ms(call, REQUEST_MS),              \
					      (broker)->link, __VA_ARGS__))

/* All that follows needs link_enter(). */

/* read.c */
void cursors_init(struct broker *broker);
void cursors_drop(struct broker *broker);
int records_read(struct cell_call *call, struct broker *broker,
		 const struct broker_range *range, struct broker_batch *ret_batch);

/* claims.c: claims_load() comes before the others. */
int claims_load(struct cell_call *call, struct broker *broker);
/* Also learn what other nodes have written until now. */
int claims_update(struct cell_call *call, struct broker *broker);
int claims_wait(struct cell_call *call, struct broker *broker);
/* The reader that has the group; "" if none. It lasts until the next wait. */
const char *claims_reader(const struct broker *broker, const struct broker_place *place);
bool claims_was_here(const struct broker *broker, const struct broker_place *place);
/* Give the group to the reader TO, unless another than FROM has it by then. */
int claims_move(struct cell_call *call, struct broker *broker,
		const struct broker_place *place, const char *from, const char *to);

/* state.c: the cell's own files. They need no link. */
int state_open(struct cell_call *call, struct broker *broker);
/* CELL_NOT_FOUND if the node has no such position. */
int state_get(struct cell_call *call, const struct broker *broker,
	      const struct broker_place *place, uint64_t *ret_offset);
int state_put(struct cell_call *call, const struct broker *broker,
	      const struct broker_place *place, uint64_t offset);
int state_forget(struct cell_call *call, const struct broker *broker,
		 const struct broker_place *place);
