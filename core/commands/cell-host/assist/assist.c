#include "assist.h"

#include "../../../runtime/libcell/call/server.h"
#include "check.h"
#include "inside.h"

#include <cell/context.h>
#include <cell/internal/array.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/own_error.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/schema.h>
#include <unistd.h>

#define BACKLOG 64
/* The pause after the host ran out of descriptors or memory. */
#define ACCEPT_AGAIN_NS 1000000000u
/* While the cell starts, a worker looks so often whether it is ready. */
#define READY_LOOK_MS 10

/* ---- steps ---- */

static int step_define(const struct step *step)
{
	struct cell_error *err = cell_error_slot(step->call);
	struct assist *assist = step->assist;
	const struct cell_arena_mark mark = cell_arena_mark(&assist->arena);
	const struct types *types = NULL, **added;
	int r;

	if (assist->n_schemas == ASSIST_SCHEMAS_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "a program may use the messages of %d files",
				 ASSIST_SCHEMAS_MAX);
	r = types_read(&types, (struct cell_bytes){ step->in->n_body, step->in->body },
		       &assist->arena, err);
	added = r < 0 ? NULL : array_push(&assist->arena, assist->schemas, assist->n_schemas);
	if (!added) {
		cell_arena_rewind(&assist->arena, mark);
		return r ?: no_memory(err, "a schema");
	}
	*added = types;
	step->out->number = assist->n_schemas - 1;
	return 0;
}

static int step_validate(const struct step *step)
{
	return check_message(step->call, step->type,
			     (struct cell_bytes){ step->in->n_body, step->in->body });
}

static int step_stop(const struct step *step)
{
	cell_loop_stop(step->call);
	return 0;
}

static int step_without_block(const struct step *step)
{
	return call_refuse(step->call, CELL_FAILED_PRECONDITION, "no lock is held here");
}

static const struct operation {
	int (*run)(const struct step *step);
	enum { NEEDS_NOTHING, TAKES_TYPE, NEEDS_TYPE, NEEDS_TABLE } needs;
} operations[] = {
	[ASSIST_OP_DEFINE] = { step_define, NEEDS_NOTHING },
	[ASSIST_OP_DECLARE] = { step_declare, NEEDS_NOTHING },
	[ASSIST_OP_GET] = { step_get, NEEDS_TABLE },
	[ASSIST_OP_PUT] = { step_write, NEEDS_TABLE },
	[ASSIST_OP_INSERT] = { step_write, NEEDS_TABLE },
	[ASSIST_OP_UPDATE] = { step_write, NEEDS_TABLE },
	[ASSIST_OP_DELETE] = { step_delete, NEEDS_TABLE },
	[ASSIST_OP_INCREMENT] = { step_increment, NEEDS_TABLE },
	[ASSIST_OP_SCAN] = { step_scan, NEEDS_TABLE },
	[ASSIST_OP_COUNT] = { step_scan, NEEDS_TABLE },
	[ASSIST_OP_QUERY] = { step_query, NEEDS_TYPE },
	[ASSIST_OP_HELD] = { step_without_block, NEEDS_NOTHING },
	[ASSIST_OP_VALIDATE] = { step_validate, NEEDS_TYPE },
	[ASSIST_OP_PUBLISH] = { step_publish, NEEDS_TYPE },
	[ASSIST_OP_START_JOB] = { step_start_job, NEEDS_NOTHING },
	[ASSIST_OP_SPAN] = { step_span, NEEDS_NOTHING },
	[ASSIST_OP_ADD] = { step_sample, NEEDS_NOTHING },
	[ASSIST_OP_OBSERVE] = { step_sample, NEEDS_NOTHING },
	[ASSIST_OP_STOP] = { step_stop, NEEDS_NOTHING },
	[ASSIST_OP_SEND_MAIL] = { step_send_mail, NEEDS_TYPE },
	[ASSIST_OP_EXEC] = { step_exec, TAKES_TYPE },
	[ASSIST_OP_BUCKET] = { step_bucket, NEEDS_NOTHING },
	[ASSIST_OP_BLOB_STAT] = { step_blob_stat, NEEDS_NOTHING },
	[ASSIST_OP_BLOB_LIST] = { step_blob_list, NEEDS_NOTHING },
	[ASSIST_OP_BLOB_DELETE] = { step_blob_delete, NEEDS_NOTHING },
};

const struct type *step_type(const struct step *step, const struct assist_type *meant)
{
	const struct type *type = NULL;

	if (meant->schema < step->assist->n_schemas)
		type = types_find(step->assist->schemas[meant->schema], meant->name);
	if (type && type->message)
		return type;
	(void)cell_refuse(step->call, CELL_INVALID_ARGUMENT,
			  "the program has not defined the message '%s'", meant->name);
	return NULL;
}

struct cell_call *step_call(struct cell_call *call, const struct assist_step *in)
{
	/* A handler's values have its user and a sealed ticket. They must stay in this cell.
	 */
	call->context = NULL;
	cell_call_set_trace(call, in->n_trace == TRACE_BYTES ? in->trace : NULL);
	return in->timeout_ms ? cell_within_ms(call, in->timeout_ms) : call;
}

int step_run(struct step *step)
{
	const size_t op = (size_t)step->in->op;

	if (op >= sizeof operations / sizeof *operations || !operations[op].run)
		return cell_refuse(step->call, CELL_UNIMPLEMENTED,
				   "cell-host %s has no step %zu here", cell_version(), op);
	if (operations[op].needs == NEEDS_NOTHING ||
	    (operations[op].needs == TAKES_TYPE && !step->in->n_types))
		return operations[op].run(step);
	if (step->in->n_types != 1)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "step %zu needs one type", op);
	step->type = step_type(step, step->in->types);
	if (!step->type)
		return CELL_INVALID_ARGUMENT;
	step->held = held_find(step->assist, step->type);
	if (operations[op].needs == NEEDS_TABLE && !step->held)
		return call_refuse(step->call, CELL_FAILED_PRECONDITION,
				   "the program has not declared the table of %s",
				   step->type->name);
	return operations[op].run(step);
}

/* PAIRS are the rows of OUT, and have room for two more. */
static void detail_add(struct assist_result *out, struct cell_bytes *pairs,
		       struct cell_entry detail)
{
	pairs[out->n_rows++] =
		(struct cell_bytes){ strlen(detail.name), (const uint8_t *)detail.name };
	pairs[out->n_rows++] =
		(struct cell_bytes){ detail.len, (const uint8_t *)detail.value };
}

void result_fail(struct assist_result *out, struct cell_call *call, int r)
{
	struct cell_entries details = { 0 };
	struct cell_bytes *pairs;
	const char *text;

	if (r == 0)
		return;
	text = cell_status_name(r);
	if (cell_error(call)->code == r) {
		text = cell_error_text(call);
		details = cell_error_details(call);
	}
	pairs = cell_arena_calloc(cell_arena(call), 2 * (details.n + 2), sizeof *pairs);
	*out = (struct assist_result){ .status = cell_status_to_wire(r),
				       .n_text = strlen(text),
				       .text = (const uint8_t *)text,
				       .rows = pairs };
	if (!pairs)
		return;
	for (size_t i = 0; i < details.n; i++)
		detail_add(out, pairs, details.items[i]);
	/* A check of the request speaks for the handler, as in C. */
	if (!cell_entries_find(details, "google.rpc.BadRequest"))
		detail_add(out, pairs,
			   (struct cell_entry){ .name = MARK_PASSED_ON, .value = "" });
	if (error_web_status(call, r) != r)
		detail_add(out, pairs,
			   (struct cell_entry){ .name = MARK_SERVER_FAULT, .value = "" });
}

/* ---- methods ---- */

static int run(struct cell_call *call, void *self, const struct assist_step *in,
	       struct assist_result *out)
{
	struct step step = {
		.assist = self, .call = step_call(call, in), .in = in, .out = out
	};

	result_fail(out, call, step_run(&step));
	return 0;
}

static int work(struct cell_call *call, void *, struct assist_step_source *in,
		struct assist_result_sink *out)
{
	const struct runtime *rt = call->root->rt;
	const struct assist_result news = { 0 };
	int r = 0;

	while (r == 0 && !rt->is_serving)
		r = cell_sleep_ms(call, READY_LOOK_MS);
	r = r ?: assist_result_send(out, &news);
	while (r == 0 && !rt->is_draining)
		r = cell_health_wait(call);
	r = r ?: assist_result_send(out, &news);
	if (r == 0)
		(void)assist_step_recv(in);
	return r;
}

/* As control methods, they are in no schema or statistics, and no client can call them. */
static int methods_serve(struct assist *assist, struct cell_error *err)
{
	static const struct assist_handlers handlers = { run, block_serve, work };

	cell_assert(assist_service.n_methods ==
		    sizeof assist->methods / sizeof *assist->methods);
	assist->service = assist_service;
	assist->service.methods = assist->methods;
	for (size_t i = 0; i < assist_service.n_methods; i++) {
		assist->methods[i] = assist_service.methods[i];
		assist->methods[i].channel = CELL_CHANNEL_OPS;
	}
	return server_register(assist->host->rt, &assist->service, &handlers, assist, true,
			       err);
}

/* ---- the socket ---- */

static void on_client(struct ev_loop *, ev_io *io, int)
{
	/* cellcore's control methods are on another channel. */
	static const uint64_t channels[] = { 1u << CELL_CHANNEL_OPS };
	struct assist *assist = list_entry(io, struct assist, listener);
	struct runtime *rt = assist->host->rt;
	const struct cell_peer peer = { .cell = rt->cell, .node = "", .principal = "" };
	struct connection *conn;
	struct cell_error err;
	int fd, r = sock_accept(&fd, io->fd, &err);

	if (r == 0)
		r = runtime_adopt(rt, &fd, 1, true, CONNECTION_INNER, &peer, 0, channels, 1,
				  &conn, &err);
	if (r >= 0)
		return;
	cell_log(CELL_LOG_WARN, "host", "assist_failed", "reason=\"%s\"", err.text);
	ev_io_stop(rt->ev, io);
	wheel_arm(&rt->wheel, &assist->again, cell_now_ns() + ACCEPT_AGAIN_NS);
}

static void on_again(struct wheel_timer *timer)
{
	struct assist *assist = list_entry(timer, struct assist, again);

	runtime_io_start(assist->host->rt, &assist->listener);
}

static void on_end(void *state)
{
	struct assist *assist = state;

	for (size_t i = 0; i < assist->n_tables; i++)
		schema_free(held_at(assist, i)->schema);
	cell_arena_deinit(&assist->arena);
}

int assist_open(struct host *host)
{
	static const struct cell_slot slot = { .size = sizeof(struct assist),
					       .is_shared = true,
					       .on_end = on_end };
	struct assist *assist = cell_slot_get(host->call, &slot);
	struct cell_error *err = cell_error_slot(host->call);
	int fd = -1, r;

	if (!assist)
		return -ENOMEM;
	assist->host = host;
	assist->hint.linked = (struct cell_linked){ CELL_LINKED_OWN_HINT, sizeof assist->hint };
	assist->records[0] = &assist->hint.linked;
	cell_arena_init(&assist->arena, 0);
	table_engine_each(engine) {
		struct cell_ref *ref =
			array_push(&assist->arena, assist->engines, assist->n_engines);

		if (!ref)
			return no_memory(err, "the engines");
		*ref = (struct cell_ref){ engine->name, 0, assist->records, records_end(assist) };
	}
	if (setenv("CELL_ASSIST_DIR", host->folder.assist, 1) < 0)
		return no_memory(err, "the environment");
	r = methods_serve(assist, err)
		    ?: sock_listen(&fd, host->folder.assist_socket, SOCK_STREAM, 0600,
				   BACKLOG, err);
	if (r < 0)
		return r;
	host->assist = assist;
	assist->again.on_due = on_again;
	ev_io_init(&assist->listener, on_client, fd, EV_READ);
	runtime_io_start(host->rt, &assist->listener);
	return 0;
}

void assist_close(struct host *host)
{
	struct assist *assist = cell_steal(&host->assist);

	if (!assist)
		return;
	wheel_disarm(&host->rt->wheel, &assist->again);
	ev_io_stop(host->rt->ev, &assist->listener);
	(void)close(assist->listener.fd);
}
