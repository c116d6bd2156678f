/*
 * Transactions, locks and open objects. Each block of the program is a function here, which
 * does what the wrapper of the C attribute does. Its body is the steps up to OP_LEAVE.
 */
#include "../ops.h"
#include "inside.h"

#include <cell/coord.h>
#include <cell/internal/encode.h>
#include <cell/internal/own_error.h>
#include <cell/stream.h>
#include <signal.h>

/* Blocks use the handler's stack. */
#define DEPTH_MAX 32

#define LEASE_S     10
#define LEASE_MAX_S 86400

enum { STEP_ANSWERED = 1 };

struct block {
	struct assist *assist;
	struct cell_call *call;
	struct assist_step_source *in;
	struct assist_result_sink *out;
	const struct block *outer;
	const struct cell_lock *lock;
	struct open_blob blob;
	bool *has_locked; /* of the whole call: a transaction keeps its locks to its end */
	unsigned depth;
};

/* ---- a program that hangs ---- */

/* The host renews the leases. So a frozen program would keep its locks for ever. */
static void watch_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct assist *assist = userdata;
	struct host *host = assist->host;
	unsigned n_missed = 0;

	cell_idle_begin(call);
	/* One missed ping proves nothing: the host itself may have been stopped. */
	for (; assist->n_lockers || assist->has_led; cell_rewind(call, mark)) {
		const uint64_t half_ms = assist->lease_s * UINT64_C(500);

		if (n_missed == 2) {
			cell_log(CELL_LOG_ERR, "host", "lock_holder_silent", "lease_s=%u",
				 assist->lease_s);
			child_signal(&host->child, SIGKILL);
			break;
		}
		if (n_missed == 0 && cell_sleep_ms(call, half_ms) < 0)
			break;
		n_missed =
			ops_is_silent(host, cell_within_ms(call, half_ms)) ? n_missed + 1 : 0;
	}
	cell_idle_end(call);
	assist->lease_s = 0;
}

static int watch(struct assist *assist, struct cell_call *call, uint32_t lease_s)
{
	int r = assist->lease_s ? 0 : cell_spawn_task(call, watch_task, assist);

	if (r == 0 && (!assist->lease_s || lease_s < assist->lease_s))
		assist->lease_s = lease_s;
	return r;
}

/* ---- blocks ---- */

/* A result is no effect of the transaction, so that may still run again. */
static int result_send(const struct block *block, const struct assist_result *result)
{
	bool was_repeatable = cell_txn_is_repeatable(block->call);
	int r = assist_result_send(block->out, result);

	if (was_repeatable)
		cell_txn_allow_repeat(block->call);
	return r;
}

/* Take the next step. Returns STEP_ANSWERED, or the status with which the block ends. */
static int step_answer(const struct block *block);

/* Let the program run the block, and return the status with which it leaves. */
static int body_run(const struct block *block, uint64_t number)
{
	int r = result_send(block, &(struct assist_result){ .number = number });

	if (r < 0)
		return r;
	do
		r = step_answer(block);
	while (r == STEP_ANSWERED);
	return r;
}

static int atomic_run(const struct block *block, struct cell_call *call)
{
	struct cell_atomic atomic = cell_atomic_begin(call);
	int r;

	do
		r = atomic.err ?: body_run(block, atomic.runs > 1);
	while (cell_atomic_again(&atomic, &r));
	return r;
}

static int lock_run(struct block *block, struct cell_call *call, const struct assist_step *in)
{
	const bool is_leader = in->op == ASSIST_OP_LEADER;
	const uint32_t lease_s = (uint32_t)in->number ?: LEASE_S;
	struct assist *assist = block->assist;
	int r;

	if (in->number < 0 || in->number > LEASE_MAX_S)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a lease has 1 to %d seconds",
				   LEASE_MAX_S);
	r = is_leader ? cell_guard_leader(call, lease_s)
		      : cell_guard_mutex(call, lease_s, in->no_wait, "%s", in->name);
	if (r < 0)
		return r;
	block->lock = cell_call_lock(call);
	assist->has_led |= is_leader;
	assist->n_lockers += !*block->has_locked;
	*block->has_locked = true;
	r = watch(assist, call, lease_s)
		    ?: body_run(block, cell_lock_fence(block->lock)->token);
	return cell_guard_leave(block->call, r);
}

static int blob_run(struct block *block, const struct step *step)
{
	int r = blob_enter(step, &block->blob);

	return r < 0 ? r : blob_leave(&block->blob, body_run(block, 0));
}

static int block_run(const struct block *outer, const struct step *step)
{
	struct block block = *outer;

	block.outer = outer;
	block.lock = NULL;
	if (++block.depth > DEPTH_MAX)
		return call_refuse(step->call, CELL_RESOURCE_EXHAUSTED,
				   "transactions and locks nest %d deep at most", DEPTH_MAX);
	if (step->in->op == ASSIST_OP_BLOB_CREATE || step->in->op == ASSIST_OP_BLOB_OPEN)
		return blob_run(&block, step);
	return step->in->op == ASSIST_OP_ATOMIC ? atomic_run(&block, step->call)
						: lock_run(&block, step->call, step->in);
}

static int locks_check(const struct block *block)
{
	for (; block; block = block->outer)
		if (block->lock && !cell_lock_is_held(block->lock))
			return cell_refuse(block->call, CELL_ABORTED, "the lock '%s' is lost",
					   cell_lock_fence(block->lock)->name);
	return 0;
}

static int step_dispatch(const struct block *block, const struct assist_step *in,
			 struct assist_result *out)
{
	struct step step = { block->assist, step_call(block->call, in), in, .out = out };

	if (block->blob.writer || block->blob.reader)
		return blob_step(&step, &block->blob);
	if (in->op == ASSIST_OP_ATOMIC || in->op == ASSIST_OP_MUTEX ||
	    in->op == ASSIST_OP_LEADER || in->op == ASSIST_OP_BLOB_CREATE ||
	    in->op == ASSIST_OP_BLOB_OPEN)
		return block_run(block, &step);
	return in->op == ASSIST_OP_HELD && *block->has_locked ? locks_check(block)
							      : step_run(&step);
}

/* A step with a bad text fails alone: the end of the stream would release the locks. */
static int step_answer(const struct block *block)
{
	struct cell_call *call = block->call;
	const struct cell_arena_mark mark = cell_mark(call);
	struct assist_result out = { 0 };
	struct cell_bytes item;
	struct assist_step in;
	int r;

	item.at = cell_stream_recv_bytes((struct cell_stream *)block->in, &item.len);
	if (!item.at)
		return cell_refuse(call, CELL_CANCELLED, "the block has no end");
	r = message_decode(cell_arena(call), &assist_step_type, item, &in,
			   cell_error_slot(call));
	if (r == 0 && in.op == ASSIST_OP_LEAVE)
		return cell_status_from_wire(in.status);
	result_fail(&out, call, r ?: step_dispatch(block, &in, &out));
	r = result_send(block, &out);
	cell_rewind(call, mark);
	return r ?: STEP_ANSWERED;
}

int block_serve(struct cell_call *call, void *self, struct assist_step_source *in,
		struct assist_result_sink *out)
{
	bool has_locked = false;
	const struct block none = { self, call, in, out, .has_locked = &has_locked };
	int r;

	/* A drain waits for the handler or the worker that has this block. */
	cell_idle_begin(call);
	r = step_answer(&none);
	cell_idle_end(call);
	none.assist->n_lockers -= has_locked;
	return r == STEP_ANSWERED ? 0 : r;
}
