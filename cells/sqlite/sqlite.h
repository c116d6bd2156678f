/* The cell, and the functions of its struct driver_ops. driver.h has their contracts. */
#pragma once

#include "file/store.h"

#include <cell/cell.h>
#include <cell/internal/driver/provision.h>

struct sqlite {
	struct driver driver; /* must be the first */
	struct stores stores;
};

static inline struct stores *stores_of(struct driver *driver)
{
	return &cell_container_of(driver, struct sqlite, driver)->stores;
}

/* rpc.c */
int sqlite_serve(struct sqlite *sqlite);

/* macros.c and macros/provision.c */
extern const struct table_provider sqlite_provider;
extern const struct cell_macro sqlite_macros[];
extern const struct driver_provision_ops sqlite_provision;
int sqlite_expiry_start(struct driver_session *s, const struct driver_view *view);

/* external.c */
extern const struct driver_external_ops sqlite_external;

/* rpc/read.c */
/* Load the file of STORE, if it has one. Waits for another program's lock. */
int sqlite_load(struct driver_session *s, struct store *store);
int sqlite_list(struct driver_session *s, const struct driver_filter *filter,
		struct driver_record **ret, size_t *ret_n);
int sqlite_bind(struct driver_session *s, struct driver_view *view);
int sqlite_get(struct driver_session *s, const struct driver_view *view,
	       const struct schema_key *key, const struct value *values,
	       struct driver_row *ret);
int sqlite_scan(struct driver_session *s, const struct driver_scan *scan,
		struct driver_sink *sink);
int sqlite_count(struct driver_session *s, const struct driver_scan *scan, uint64_t *ret);

/* rpc/commit.c */
int sqlite_commit(struct driver_session *s, struct driver_commit *commit);
int sqlite_replied(struct driver_session *s, const struct driver_commit *commit,
		   struct cell_bytes *ret_reply, uint64_t *ret_version);

/* rpc/serial.c */
int sqlite_next(struct driver_session *s, const struct driver_view *view, size_t column,
		uint32_t n, int64_t *ret_first);
int sqlite_raise(struct driver_session *s, const struct driver_view *view, size_t column,
		 int64_t first);

/* rpc/changes.c */
int sqlite_log_bounds(struct driver_session *s, const struct driver_view *view,
		      uint64_t *ret_now, uint64_t *ret_pruned);
int sqlite_log_read(struct driver_session *s, const struct driver_view *view, uint64_t after,
		    size_t limit, struct driver_logged **ret, size_t *ret_n);
int sqlite_log_look(struct driver_session *s, const struct driver_view *view, uint64_t after,
		    struct reader_looked *out);
int sqlite_prune(struct driver_session *s);
