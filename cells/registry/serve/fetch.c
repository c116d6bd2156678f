/* The two callers of a transfer, and their sources. */
#include "transfer.h"

#include "../bundle/needs.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBE_MS    5000
#define READ_MS     30000
#define PROGRESS_MS 100
/* Up to this many nodes are each asked for two things at a time, to keep the link busy. */
#define FEW_NODES 4

static struct cell_bytes bytes_of(const struct registry_data *data)
{
	return (struct cell_bytes){ .at = data->content, .len = data->n_content };
}

/* ---- from other nodes ---- */

struct peer {
	struct source source; /* first */
	struct transfer *transfer;
	struct cell_arena_mark mark;
	char address[sizeof "registry@" + NODE_NAME_MAX];
};

static int peer_read(struct source *source, struct cell_call *call,
		     const struct registry_wanted *wanted, struct cell_bytes *ret_bytes)
{
	struct peer *peer = (struct peer *)source;
	const struct registry_bundle_name name = { peer->transfer->hash };
	struct registry_data data = { 0 };
	int err;

	cell_rewind(call, peer->mark);
	call = cell_within_ms(cell_to(call, peer->address, 0),
			      wanted && !wanted->n_pieces ? PROBE_MS : READ_MS);
	err = wanted ? registry_read_pieces(call, wanted, &data)
		     : registry_read_inventory(call, &name, &data);
	*ret_bytes = bytes_of(&data);
	return err;
}

static void peer_task(struct cell_call *call, void *userdata)
{
	struct peer *peer = userdata;
	struct transfer *transfer = peer->transfer;
	const struct registry_wanted nothing = { .hash = transfer->hash };
	struct cell_bytes bytes;
	int err = 0;

	peer->mark = cell_mark(call);
	/* Nobody is asked for a bundle that is here. */
	while (!err &&
	       (transfer->phase == TRANSFER_LOADING || transfer->phase == TRANSFER_KNOWN))
		err = condition_wait(&transfer->registry->changed, call);
	/* Only a node that answers, and has the bundle, is given a share. */
	if (!err && transfer->phase < TRANSFER_CLOSING)
		err = peer_read(&peer->source, call, &nothing, &bytes);
	err = err ?: transfer_feed(transfer, call, &peer->source);
	transfer_drop_source(transfer, peer->source.node, call, err);
	free(peer);
}

static void peer_start(struct transfer *transfer, struct cell_call *call, const char *node)
{
	struct peer *peer = calloc(1, sizeof *peer);

	if (!peer)
		return;
	(void)snprintf(peer->address, sizeof peer->address, "registry@%s", node);
	peer->source = (struct source){ strchr(peer->address, '@') + 1, peer_read };
	peer->transfer = transfer;
	if (cell_spawn_task(call, peer_task, peer) == 0)
		transfer_add_source(transfer);
	else
		free(peer);
}

struct verdict {
	const struct inventory *inventory;
	struct registry_bundle bundle;
};

static int job_judge(void *userdata, struct cell_error *err)
{
	struct verdict *verdict = userdata;

	return needs_check(&verdict->inventory->content, err)
		       ?: inventory_describe(verdict->inventory, &verdict->bundle, err);
}

/* Report the progress until the transfer has ended. */
static int follow(struct transfer *transfer, struct cell_call *call,
		  struct registry_progress *progress, struct registry_progress_sink *out)
{
	uint64_t next_ms = 0;
	int err = 0;

	while (!err && transfer->phase < TRANSFER_CLOSING) {
		uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

		if (now_ms < next_ms || progress->done_bytes == transfer->done_bytes) {
			err = condition_wait_ms(&transfer->registry->changed, call,
						PROGRESS_MS);
			continue;
		}
		next_ms = now_ms + PROGRESS_MS;
		progress->done_bytes = transfer->done_bytes;
		err = registry_progress_send(out, progress);
	}
	return err ?: transfer_await(transfer, call);
}

int fetch_run(struct registry *registry, struct cell_call *call,
	      const struct registry_fetch_request *request,
	      struct registry_progress_sink *out)
{
	cell_cleanup(transfer_leave) struct transfer *transfer = NULL;
	size_t n_peers = request->n_nodes * (request->n_nodes <= FEW_NODES ? 2 : 1);
	struct registry_progress progress = { 0 };
	struct verdict verdict;
	int err = transfer_join(registry, call, request->hash, &transfer);

	if (err)
		return err;
	for (size_t i = 0; i < n_peers; i++)
		if (strcmp(request->nodes[i % request->n_nodes], registry->node) != 0)
			peer_start(transfer, call, request->nodes[i % request->n_nodes]);
	while (!err && transfer->phase < TRANSFER_KNOWN)
		err = condition_wait(&registry->changed, call);
	if (err || !transfer->has_inventory)
		return err ?: transfer_await(transfer, call);
	verdict.inventory = &transfer->incoming.inventory;
	err = work_run(registry, call, cell_arena(call), job_judge, &verdict);
	if (err)
		return err;
	transfer_approve(transfer);
	progress.size_bytes = verdict.bundle.size_bytes;
	err = follow(transfer, call, &progress, out);
	progress.done_bytes = progress.size_bytes;
	progress.bundle = &verdict.bundle;
	return err ?: registry_progress_send(out, &progress);
}

/* ---- from a command ---- */

struct uploader {
	struct source source; /* first */
	struct cell_bytes inventory;
	struct registry_data_source *in;
	struct registry_wanted_sink *out;
};

static int uploader_read(struct source *source, struct cell_call *call,
			 const struct registry_wanted *wanted, struct cell_bytes *ret_bytes)
{
	struct uploader *uploader = (struct uploader *)source;
	const struct registry_data *data = NULL;

	/* The inventory is asked for first, if at all: so no other item has replaced it. */
	*ret_bytes = uploader->inventory;
	if (!wanted)
		return 0;
	if (registry_wanted_send(uploader->out, wanted) == 0)
		data = registry_data_recv(uploader->in);
	if (!data)
		return cell_refuse(call, CELL_CANCELLED, "it has ended early");
	*ret_bytes = bytes_of(data);
	return 0;
}

int upload_run(struct registry *registry, struct cell_call *call,
	       struct registry_data_source *in, struct registry_wanted_sink *out)
{
	cell_cleanup(transfer_leave) struct transfer *transfer = NULL;
	struct uploader uploader = { .source.read = uploader_read, .in = in, .out = out };
	const struct registry_data *first = registry_data_recv(in);
	int err;

	if (!first)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "an upload begins with an inventory");
	uploader.inventory = bytes_of(first);
	err = transfer_join(registry, call, transfer_hash(call, uploader.inventory),
			    &transfer);
	if (err)
		return err;
	transfer->is_upload = true;
	transfer_approve(transfer);
	transfer_add_source(transfer);
	err = transfer_feed(transfer, call, &uploader.source);
	transfer_drop_source(transfer, NULL, call, err);
	return err ?: transfer_await(transfer, call);
}
