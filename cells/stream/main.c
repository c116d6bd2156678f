/* stream: keeps topics, and delivers their messages to the methods that subscribe to them. */
#include "broker.h"
#include "core.cell.h"
#include "outdated.h"
#include "raft.h"
#include "stream.h"

#include <cell/internal/deliver.h>
#include <cell/internal/health.h>
#include <cell/internal/memory.h>
#include <cell/internal/mesh_setting.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <cell/internal/units.h>
#include <cell/pool.h>
#include <sodium.h>

/* For the requests of all publishers together. */
#define REQUESTS_BYTES ((size_t)64 << 20)

static int start(struct stream *self, struct cell_call *call)
{
	const char *max = getenv("CELL_STREAM_MAX"), *folder;
	struct core_node_status status;
	struct group *group;
	int r;

	if (!self->folder)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run stream");
	if (max && *max && cell_size_parse(max, &self->max_bytes) < 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "CELL_STREAM_MAX: '%.40s' is not a size such as 10G", max);
	if (sodium_init() < 0)
		return cell_refuse(call, CELL_INTERNAL, "no random numbers");
	randombytes_buf(&self->id_base, sizeof self->id_base);
	folder = cell_arena_printf(cell_arena(call), "%s/local", self->folder);
	if (!folder)
		return no_memory(cell_error_slot(call), "a path");
	r = core_status(call, &status);
	if (r < 0)
		return r;
	mesh_files_await(call, "stream");
	self->node = status.node;
	self->has_mesh_cells = *status.gateway && *status.resolver;
	self->log = &self->local.log;
	r = embedded_open(&self->local, folder, self->max_bytes, cell_error_slot(call));
	if (r < 0)
		return r;
	r = raft_new(self, call);
	if (r < 0)
		return r;
	r = catalog_load(self, call);
	if (r < 0)
		return r;
	r = broker_log_choose(call, self->folder, &self->log);
	if (r < 0)
		return r;
	mode_start(self, call);
	r = leftovers_start(self, call);
	if (r < 0)
		return r;
	r = outdated_load(self, call);
	if (r < 0)
		return r;
	survey_ask(self, SURVEY_NOW);
	merge_ask(self);
	groups_walk(group, self)
		group_start(group);
	return cell_spawn_task(call, retention_task, self);
}

/* Handlers that run may still publish. When they have ended, the positions are exact. */
static void on_drain(struct cell_call *call, void *userdata)
{
	struct stream *self = userdata;
	struct group *group;

	self->is_ending = true;
	raft_hand_over(self->raft, call);
	groups_walk(group, self) {
		if (task_lock_take(&group->control, call) < 0)
			return;
		group_stop(group, call);
		task_lock_release(&group->control);
	}
}

/* Timers and pools must go before their loop does. */
static void groups_release(struct stream *self)
{
	struct group *group, *other;

	self->is_ending = true;
	groups_walk(group, self) {
		struct cell_pool *pool = group->pool;

		cell_timer_free(cell_steal(&group->timer));
		groups_walk(other, self)
			if (other->pool == pool)
				other->pool = NULL;
		cell_pool_close(pool);
	}
}

static int serve(struct stream *self, struct cell_call *call)
{
	int r = start(self, call);

	if (r < 0)
		return r;
	r = rpc_serve(self, call);
	if (r < 0)
		return r;
	r = cell_provide_kit(call, &stream_kit, self);
	if (r < 0)
		return r;
	cell_limit_large(call, REQUESTS_BYTES);
	cell_before_drain(call, on_drain, self);
	health_on_ask(call, report_health, self);
	r = cell_loop_run(call);
	health_on_ask(call, NULL, NULL);
	return r;
}

int main(void)
{
	struct cell_call *call = cell_open(STREAM_CELL);
	struct stream self = { .root = call, .folder = cell_state_folder() };
	int exit_code, err;

	list_init(&self.topics);
	list_init(&self.groups);
	list_init(&self.pending);
	cell_on_instance(call, deliver_on_instance, &self);
	err = serve(&self, call);
	erase_deinit(&self);
	groups_release(&self);
	exit_code = cell_exit(call, err);
	raft_free(self.raft);
	store_close(&self.local.store);
	catalog_deinit(&self);
	return exit_code;
}
