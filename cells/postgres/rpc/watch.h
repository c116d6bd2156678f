/* The log of changes, and the wakes of its watchers. */
#pragma once

#include "../postgres.h"

/*
 * The task that listens on a connection of its own for what others commit, wakes watchers, and
 * says what was committed here. Returns when CALL is cancelled.
 */
void watch_listen(struct cell_call *call, void *postgres);

int postgres_log_bounds(struct driver_session *s, const struct driver_view *,
			uint64_t *ret_now, uint64_t *ret_pruned);
int postgres_log_check(struct driver_session *s, uint64_t after, uint64_t *memo);
int postgres_log_read(struct driver_session *s, const struct driver_view *view,
		      uint64_t after, size_t limit, struct driver_logged **ret,
		      size_t *ret_n);
int postgres_log_decode(struct driver_session *s, const struct driver_view *view,
			struct driver_logged *change);
int postgres_log_look(struct driver_session *s, const struct driver_view *view,
		      uint64_t after, struct reader_looked *out);
int postgres_prune(struct driver_session *s);

/* Something may have been committed that watchers have not seen. */
void watch_changed(struct postgres *postgres);
