/* The worker's side: one function for each action. */
#include "../typed/members.h"
#include "../yjs/wire.h"
#include "packet.h"
#include "process.h"
#include "replica.h"

#include <cell/internal/clock.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

/* A load has more time, so that all that was accepted can be loaded. */
#define WORK_CPU_S       5
#define LOAD_CPU_S       60
#define MEMORY_BYTES_MAX (1u << 30)

struct request {
	struct replica *replica;
	struct collab_work work;
	struct cell_bytes input, output;
	struct cell_error error;
};

static int update_import(struct request *request, struct cell_bytes update)
{
	const int r = replica_apply(request->replica, update, false, &request->error);

	if (r == REPLICA_INCOMPLETE)
		return cell_fail(&request->error, CELL_FAILED_PRECONDITION,
				 "the update needs earlier ones, which the document lacks");
	if (r == REPLICA_MALFORMED)
		return CELL_INVALID_ARGUMENT;
	return r ?: replica_commit(request->replica, &request->error);
}

static int import(struct request *request)
{
	return update_import(request, request->input);
}

static int load(struct request *request)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < request->work.n_inputs; i++)
		r = update_import(request, request->work.inputs[i]);
	request->replica->n_changes = 0;
	return r;
}

static int apply(struct request *request)
{
	const size_t n = request->work.n_inputs;
	uint8_t *verdicts = replica_need(cell_arena_calloc(&request->replica->arena, n, 1));

	for (size_t i = 0; i < n; i++) {
		struct wire_message message;
		int r = REPLICA_MALFORMED;

		/* A difference has all that its sender knows, so nothing could complete it.
		 */
		if (wire_decode(request->work.inputs[i], &message))
			r = replica_apply(request->replica, message.body,
					  message.type == WIRE_DIFFERENCE, &request->error);
		if (r < 0)
			return r;
		if (r == REPLICA_INCOMPLETE)
			verdicts[i] = VERDICT_INCOMPLETE;
		if (r == REPLICA_MALFORMED)
			verdicts[i] = VERDICT_MALFORMED;
	}
	request->output = (struct cell_bytes){ .at = verdicts, .len = n };
	return replica_commit(request->replica, &request->error);
}

static int difference(struct request *request)
{
	if (request->input.len && !vector_is_valid(request->input))
		return cell_fail(&request->error, CELL_INVALID_ARGUMENT,
				 "the state vector is broken");
	return replica_difference(request->replica, request->input, &request->output,
				  &request->error);
}

static int vector(struct request *request)
{
	request->output = replica_vector(request->replica);
	return 0;
}

static int snapshot(struct request *request)
{
	return replica_snapshot(request->replica, &request->output, &request->error);
}

static int show(struct request *request)
{
	return replica_show(request->replica, &request->output, &request->error);
}

static int members_read(struct request *request)
{
	return typed_read(request->replica, request->input, &request->replica->arena,
			  &request->output, &request->error);
}

static int member_edit(struct request *request)
{
	struct replica *replica = request->replica;

	return typed_edit(replica, request->input, &replica->arena, &request->error)
		       ?: replica_adopt(replica, &request->error);
}

static int (*const actions[])(struct request *) = {
	[COLLAB_ACTION_READ] = members_read, [COLLAB_ACTION_EDIT] = member_edit,
	[COLLAB_ACTION_SHOW] = show,         [COLLAB_ACTION_EXPORT] = difference,
	[COLLAB_ACTION_IMPORT] = import,     [COLLAB_ACTION_LOAD] = load,
	[COLLAB_ACTION_APPLY] = apply,       [COLLAB_ACTION_VECTOR] = vector,
	[COLLAB_ACTION_SNAPSHOT] = snapshot,
};

static int request_run(struct request *request)
{
	const size_t action = request->work.action;
	struct itimerval limit = { .it_value.tv_sec = WORK_CPU_S };

	if (action >= sizeof actions / sizeof *actions || !actions[action])
		return cell_fail(&request->error, CELL_UNIMPLEMENTED,
				 "the action %zu is unknown", action);
	if (action == COLLAB_ACTION_LOAD)
		limit.it_value.tv_sec = LOAD_CPU_S;
	if (action == COLLAB_ACTION_SNAPSHOT)
		limit.it_value.tv_sec = LOAD_CPU_S / 3;
	(void)setitimer(ITIMER_PROF, &limit, NULL);
	if (request->work.n_inputs)
		request->input = request->work.inputs[0];
	return actions[action](request);
}

static int request_serve(struct replica *replica)
{
	struct request request = { .replica = replica };
	struct collab_result result = { 0 };
	const int r = packet_receive(NULL, STDIN_FILENO, &replica->arena, &collab_work_type,
				     &request.work);
	const uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);

	if (r < 0)
		return r;
	result.status =
		request_run(&request) ?: replica_changes_restore(replica, &request.error);
	if (result.status) {
		result.error = request.error.text;
		result.is_tainted = replica->is_touched;
	} else {
		result.output = request.output.at;
		result.n_output = request.output.len;
		result.updates = replica->changes;
		result.n_updates = replica->n_changes;
		result.elapsed_ms = clock_ms(CLOCK_MONOTONIC) - began_ms;
	}
	return packet_send(NULL, STDIN_FILENO, &replica->arena, &collab_result_type, &result);
}

int process_serve(void)
{
	struct replica replica;

	(void)prctl(PR_SET_NAME, "collab-worker");
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
#if !defined __SANITIZE_ADDRESS__ && !defined __SANITIZE_THREAD__
	(void)setrlimit(RLIMIT_DATA, &(struct rlimit){ .rlim_cur = MEMORY_BYTES_MAX,
						       .rlim_max = MEMORY_BYTES_MAX });
#endif
	replica_init(&replica);
	while (request_serve(&replica) == 0)
		replica_reset(&replica);
	_exit(EXIT_SUCCESS); /* yrs may be unable to free the document */
}
