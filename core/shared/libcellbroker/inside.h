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
	uint32_t partitions; /* of the topic, at this node's last Claim */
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

/* The first offset at or after a time. All zero if there is none. */
struct landmark {
	int64_t time_ms;
	uint64_t offset;
	uint64_t record_end; /* behind a record from just before that time; 0 = none is known
			      */
};

/* One group on one partition. It lasts as long as the process. */
struct progress {
	struct progress *next;
	struct broker_place place; /* it points to these two */
	char topic[BROKER_TOPIC_MAX + 1], group[GROUP_MAX + 1];
	int64_t record_ms;   /* the time of the last record that was read */
	uint64_t record_end; /* the offset behind it */
	uint64_t mark_at_ms; /* from then on, a commit moves its landmark */
	uint64_t renewed_ms; /* when the server got its position; 0 = not yet */
	uint64_t rewind_to;
	bool is_stale;
	bool may_have_lost; /* the next read says so */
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
	struct progress *progress;
};

/* The libraries read these secrets from files. -1 = none. */
struct secret_files {
	int certificate, credentials;
};

/* settings.c: the strings live in CALL. The caller closes FILES, also after an error. */
int settings_read(struct cell_call *call, const struct broker *broker,
		  struct secret_files *files, struct broker_settings *ret_settings);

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

/* landmark.c: NULL without memory. */
struct progress *progress_of(struct broker *broker, const struct broker_place *place);
/*
 * Check the landmark, and move it on unless POSITION is 0. BOUNDS are newer than POSITION.
 * CELL_UNAVAILABLE if the position is stale. It stays so until group_rewind(), which never
 * waits.
 */
int landmark_check(struct cell_call *call, struct broker *broker, struct progress *progress,
		   const struct broker_bounds *bounds, uint64_t position);
bool group_is_stale(const struct broker *broker, const struct broker_place *place);
int group_rewind(struct cell_call *call, struct broker *broker,
		 const struct broker_place *place);

/* claims.c: claims_load() comes before the others. */
int claims_load(struct cell_call *call, struct broker *broker);
/* Also learn what other nodes have written until now. */
int claims_update(struct cell_call *call, struct broker *broker);
int claims_wait(struct cell_call *call, struct broker *broker);
/* NULL if no node ever had the group. It lasts until the next wait. */
struct claim *claim_find(const struct claims *claims, const char *topic, const char *group);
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
int state_landmark_get(struct cell_call *call, const struct broker *broker,
		       const struct broker_place *place, struct landmark *ret_landmark);
int state_landmark_put(struct cell_call *call, const struct broker *broker,
		       const struct broker_place *place, const struct landmark *landmark);
int state_forget(struct cell_call *call, const struct broker *broker,
		 const struct broker_place *place);
