/* The state of the cell influx, and its parts. A function with a call may wait. */
#pragma once

#include "protocol.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <cell/internal/own_topic.h>
#include <influx_sink.cell.h>
#include <ops_erase.cell.h>
#include <ops_metrics.cell.h>

/* proto/influx_sink.proto names them, too. */
#define TOPIC "cell-influx"
#define GROUP "influx"

struct influx {
	struct own_topic topic;
	struct list deliveries;       /* of sink.c, the oldest first */
	struct task_lock storing;     /* held by the delivery that stores for all */
	uint64_t n_stored, n_refused; /* points */
};

extern const struct influx_handlers rpc_handlers;
extern const struct influx_admin_handlers admin_handlers;
extern const struct influx_sink_handlers sink_handlers;
extern const struct ops_eraser_handlers eraser_handlers;
extern const struct ops_metrics_handlers metrics_handlers;

/* ---- store.c: reads create no table ---- */

/* Its URL is "" if points go to the table. */
int store_get_server(struct cell_call *call, struct influx_server *ret_server);
int store_put_server(struct cell_call *call, const struct influx_server *server);
int store_next_writer(struct cell_call *call, cell_time from,
		      struct influx_writer *ret_writer);
/* CELL_NOT_FOUND if no program has written it. */
int store_get_measurement(struct cell_call *call, const char *name,
			  struct influx_measurement *ret_measurement);
/* Note BATCH's members, and the caller. CELL_INVALID_ARGUMENT if a member had another type.
 */
int store_note_batch(struct cell_call *call, const struct influx_batch *batch);
int store_list_measurements(struct cell_call *call, struct influx_status *status);
int store_forget_measurement(struct cell_call *call, const char *name);

/* ---- rpc.c ---- */

int batch_check(struct cell_call *call, const struct influx_batch *batch);

/*
 * ---- table.c and server.c ----
 *
 * A write gives CELL_INVALID_ARGUMENT if a point is refused; others may be stored then. A
 * query is checked, and has a shape, an end and a limit. RESULT is zeroed.
 */

int table_write(struct cell_call *call, const struct influx_batch *batches, size_t n);
int table_read(struct cell_call *call, const struct influx_query *query,
	       struct result *result);
int table_drop(struct cell_call *call, const char *measurement);

int server_write(struct cell_call *call, const struct influx_server *server,
		 const struct influx_batch *batches, size_t n);
int server_read(struct cell_call *call, const struct influx_server *server,
		const struct influx_query *query, struct result *result);
/* Try the address, the login and the database. */
int server_probe(struct cell_call *call, const struct influx_server *server);
