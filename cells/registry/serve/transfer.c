#include "transfer.h"

#include "../base/disk.h"
#include "../base/text.h"
#include "../bundle/pieces.h"
#include "../bundle/shelf.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Each holds a piece in memory. */
#define READING_MAX 8
/* After this time, a source with nothing else to do reads what another was asked for. */
#define PATIENCE_MS 1000

static void wake(struct transfer *transfer)
{
	condition_wake(&transfer->registry->changed);
}

static void enter(struct transfer *transfer, enum transfer_phase phase)
{
	transfer->phase = phase;
	wake(transfer);
}

static void unref(struct transfer *transfer)
{
	wake(transfer);
	if (--transfer->n_refs)
		return;
	cell_arena_deinit(&transfer->arena);
	free(transfer->asked_ms);
	free(transfer);
}

/* The first error counts. Returns ERR. */
static int note_failure(struct transfer *transfer, struct cell_call *call, int err)
{
	if (err && !transfer->error.code)
		(void)cell_fail(&transfer->error, err, "%s", cell_error(call)->text);
	wake(transfer);
	return err;
}

/* ---- the transfer's task ---- */

static int job_load(void *userdata, struct cell_error *err)
{
	struct transfer *transfer = userdata;

	return shelf_read(transfer->incoming.state, transfer->hash,
			  &transfer->incoming.inventory, err);
}

static int job_parse(void *userdata, struct cell_error *err)
{
	struct transfer *transfer = userdata;

	return inventory_parse(transfer->received, &transfer->incoming.inventory, err);
}

static int job_open(void *userdata, struct cell_error *err)
{
	return incoming_open(&((struct transfer *)userdata)->incoming, err);
}

static int job_close(void *userdata, struct cell_error *err)
{
	const struct transfer *transfer = userdata;
	const char *state = transfer->incoming.state;
	const char *inventory = shelf_path(state, SHELF_INVENTORIES, transfer->hash);
	int r = transfer->error.code ? 0 : incoming_finish(&transfer->incoming, err);

	(void)utimensat(AT_FDCWD, inventory, NULL, 0);
	if (transfer->is_upload && !transfer->error.code)
		(void)path_put(string_concat(inventory, SHELF_NEW), "", 0, 0644, 0);
	/* Give a full disk its space back. */
	if (r == CELL_RESOURCE_EXHAUSTED || transfer->error.code == CELL_RESOURCE_EXHAUSTED)
		(void)path_remove(shelf_path(state, SHELF_INCOMING, transfer->hash), NULL);
	return r;
}

static int run(struct transfer *transfer, struct cell_call *call, work_fn *fn)
{
	return work_run(transfer->registry, call, &transfer->arena, fn, transfer);
}

/* Wait for the next change, unless none can help. */
static int await_change(struct transfer *transfer, struct cell_call *call, bool needs_source)
{
	const struct cell_error *setback = &transfer->setback;

	if (transfer->error.code)
		return transfer->error.code;
	if (!transfer->n_callers)
		return cell_refuse(call, CELL_CANCELLED, "nobody wants it any more");
	if (needs_source && !transfer->n_sources)
		return cell_refuse(call, setback->code ?: CELL_UNAVAILABLE, "%s",
				   setback->code
					   ? setback->text
					   : "this node does not have the whole bundle, "
					     "and no other node was named");
	return condition_wait(&transfer->registry->changed, call);
}

static int learn(struct transfer *transfer, struct cell_call *call)
{
	int err = 0;

	if (run(transfer, call, job_load) == 0)
		return 0;
	enter(transfer, TRANSFER_SEEKING);
	while (!err && !transfer->received.at)
		err = await_change(transfer, call, true);
	return err ?: run(transfer, call, job_parse);
}

static int fill(struct transfer *transfer, struct cell_call *call)
{
	const struct inventory *inventory = &transfer->incoming.inventory;
	int err = 0;

	transfer->has_inventory = true;
	enter(transfer, TRANSFER_KNOWN);
	while (!err && !transfer->is_approved)
		err = await_change(transfer, call, false);
	err = err ?: run(transfer, call, job_open);
	if (err)
		return err;
	transfer->asked_ms = calloc(inventory->n_pieces + 1, sizeof *transfer->asked_ms);
	if (!transfer->asked_ms)
		return cell_refuse(call, -ENOMEM, "no memory for a transfer");
	for (size_t i = 0; i < inventory->n_pieces; i++)
		if (transfer->incoming.has[i])
			transfer->done_bytes += inventory->pieces[i].place.size_bytes;
	while (!err && transfer->done_bytes < inventory->size_bytes) {
		if (transfer->phase != TRANSFER_FILLING)
			enter(transfer, TRANSFER_FILLING);
		err = await_change(transfer, call, true);
	}
	return err;
}

static void transfer_task(struct cell_call *call, void *userdata)
{
	struct transfer *transfer = userdata;
	char why[CELL_ERROR_TEXT_MAX + 8];
	int err = 0;

	(void)note_failure(transfer, call, learn(transfer, call) ?: fill(transfer, call));
	enter(transfer, TRANSFER_CLOSING);
	while (!err && transfer->n_writing)
		err = condition_wait(&transfer->registry->changed, call);
	(void)note_failure(transfer, call, err ?: run(transfer, call, job_close));
	if (transfer->error.code)
		cell_log(transfer->n_callers ? CELL_LOG_WARN : CELL_LOG_INFO, "bundle",
			 "bundle_failed", "hash=%s reason=\"%s\"", transfer->hash,
			 cell_log_quote(why, sizeof why, transfer->error.text));
	else if (!transfer->incoming.is_durable)
		cell_log(CELL_LOG_INFO, "bundle", "bundle_stored",
			 "hash=%s of=%s bytes=%" PRIu64, transfer->hash,
			 transfer->incoming.inventory.content.cell, transfer->done_bytes);
	transfer->phase = TRANSFER_ENDED;
	transfer->registry->n_ended++;
	list_unlink(&transfer->node);
	unref(transfer);
}

/* ---- callers ---- */

const char *transfer_hash(struct cell_call *call, struct cell_bytes inventory)
{
	const char *hash;

	memory_use(cell_arena(call));
	hash = text_hash(inventory.at, inventory.len);
	memory_use(NULL);
	return hash;
}

struct transfer *transfer_find(struct registry *registry, const char *hash)
{
	struct transfer *transfer;

	list_walk(transfer, &registry->transfers, struct transfer, node)
		if (strcmp(transfer->hash, hash) == 0)
			return transfer;
	return NULL;
}

int transfer_join(struct registry *registry, struct cell_call *call, const char *hash,
		  struct transfer **ret_transfer)
{
	struct transfer *transfer;
	int err = 0;

	while (!err && (transfer = transfer_find(registry, hash)) &&
	       (transfer->error.code || transfer->phase == TRANSFER_CLOSING))
		err = condition_wait(&registry->changed, call);
	if (err)
		return err;
	if (!transfer) {
		transfer = malloc(sizeof *transfer);
		if (!transfer)
			return cell_refuse(call, -ENOMEM, "no memory for a transfer");
		*transfer = (struct transfer){ .registry = registry,
					       .incoming.state = registry->state,
					       .n_refs = 1 };
		(void)snprintf(transfer->hash, sizeof transfer->hash, "%s", hash);
		err = cell_spawn_task(call, transfer_task, transfer);
		if (err) {
			free(transfer);
			return cell_refuse(call, CELL_UNAVAILABLE, "the registry is busy");
		}
		list_append(&registry->transfers, &transfer->node);
	}
	transfer->n_refs++;
	transfer->n_callers++;
	*ret_transfer = transfer;
	return 0;
}

void transfer_leave(struct transfer **transfer)
{
	if (!*transfer)
		return;
	(*transfer)->n_callers--;
	unref(*transfer);
}

void transfer_approve(struct transfer *transfer)
{
	transfer->is_approved = true;
	wake(transfer);
}

int transfer_await(struct transfer *transfer, struct cell_call *call)
{
	const struct cell_error *error = &transfer->error;
	int err = 0;

	while (!err && transfer->phase != TRANSFER_ENDED)
		err = condition_wait(&transfer->registry->changed, call);
	if (err || !error->code)
		return err;
	/* It is cancelled if the cell stops. The next instance goes on. */
	return cell_refuse(call,
			   error->code == CELL_CANCELLED ? CELL_UNAVAILABLE : error->code,
			   "%s", error->text);
}

/* ---- sources ---- */

void transfer_add_source(struct transfer *transfer)
{
	transfer->n_refs++;
	transfer->n_sources++;
}

void transfer_drop_source(struct transfer *transfer, const char *node, struct cell_call *call,
			  int err)
{
	struct cell_error *setback = &transfer->setback;
	const char *text = cell_error(call)->text;

	if (err == CELL_DATA_LOSS)
		(void)cell_fail(setback, err, "%s", text);
	else if (err && (!setback->code ||
			 (setback->code != CELL_DATA_LOSS && err != CELL_NOT_FOUND)))
		(void)cell_fail(setback, CELL_UNAVAILABLE,
				"no node has sent the bundle; %s: %s", node ?: "the upload",
				text);
	transfer->n_sources--;
	unref(transfer);
}

struct feeder {
	struct transfer *transfer;
	struct source *source;
	bool *is_damaged; /* for each piece: this source has a damaged one */
	const char *damaged_path;
	/* The pieces that it is reading. */
	size_t n, numbers[PIECES_MAX];
	struct cell_bytes bytes;
};

static bool is_due(uint64_t asked_ms, uint64_t now_ms)
{
	return !asked_ms || now_ms - asked_ms >= PATIENCE_MS;
}

static int feed_inventory(struct feeder *feeder, struct cell_call *call)
{
	struct transfer *transfer = feeder->transfer;
	struct cell_bytes bytes, *own = &transfer->received;
	int err;

	transfer->inventory_asked_ms = clock_ms(CLOCK_MONOTONIC);
	err = feeder->source->read(feeder->source, call, NULL, &bytes);
	transfer->inventory_asked_ms = 0;
	wake(transfer);
	if (err || own->at || transfer->phase != TRANSFER_SEEKING)
		return err;
	if (strcmp(transfer_hash(call, bytes), transfer->hash) != 0)
		return cell_refuse(call, CELL_DATA_LOSS, "node %s sent a damaged inventory",
				   feeder->source->node);
	own->len = bytes.len;
	own->at = (uint8_t *)cell_arena_alloc(&transfer->arena, bytes.len + 1);
	if (!own->at)
		return cell_refuse(call, -ENOMEM, "no memory for an inventory");
	if (bytes.len)
		memcpy((uint8_t *)own->at, bytes.at, bytes.len);
	return 0;
}

/* Choose pieces; with NOW_MS also overdue ones. Returns whether it may ever give another. */
static bool choose(struct feeder *feeder, uint64_t now_ms)
{
	const struct transfer *transfer = feeder->transfer;
	const struct inventory *inventory = &transfer->incoming.inventory;
	size_t size_bytes = 0;
	bool is_useful = false;

	feeder->n = 0;
	for (size_t i = 0; i < inventory->n_pieces && feeder->n < PIECES_MAX; i++) {
		if (transfer->incoming.has[i] || feeder->is_damaged[i])
			continue;
		is_useful = true;
		if (transfer->asked_ms[i] &&
		    !(now_ms && is_due(transfer->asked_ms[i], now_ms)))
			continue;
		size_bytes += inventory->pieces[i].place.size_bytes;
		if (size_bytes > PIECE_BYTES)
			break;
		feeder->numbers[feeder->n++] = i;
	}
	return is_useful;
}

static int job_write(void *userdata, struct cell_error *err)
{
	struct feeder *feeder = userdata;
	const struct incoming *incoming = &feeder->transfer->incoming;
	size_t at = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < feeder->n; i++) {
		const struct piece *piece = &incoming->inventory.pieces[feeder->numbers[i]];

		if (at + piece->place.size_bytes <= feeder->bytes.len &&
		    piece_matches(piece, feeder->bytes.at + at)) {
			r = incoming_write(incoming, &piece->place, feeder->bytes.at + at,
					   err);
		} else {
			feeder->is_damaged[feeder->numbers[i]] = true;
			feeder->damaged_path = piece->place.path;
		}
		at += piece->place.size_bytes;
	}
	return r;
}

static int write_pieces(struct feeder *feeder, struct cell_call *call)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct transfer *transfer = feeder->transfer;
	int err;

	transfer->n_writing++;
	err = work_run(transfer->registry, call, &scratch, job_write, feeder);
	transfer->n_writing--;
	if (err)
		return cell_call_is_cancelled(call) ? err : note_failure(transfer, call, err);
	for (size_t i = 0; i < feeder->n; i++) {
		size_t number = feeder->numbers[i];

		if (feeder->is_damaged[number] || transfer->incoming.has[number])
			continue;
		transfer->incoming.has[number] = true;
		transfer->done_bytes +=
			transfer->incoming.inventory.pieces[number].place.size_bytes;
	}
	return 0;
}

static int feed_pieces(struct feeder *feeder, struct cell_call *call, uint64_t now_ms)
{
	struct transfer *transfer = feeder->transfer;
	struct registry_piece pieces[PIECES_MAX];
	const struct registry_wanted wanted = { .hash = transfer->hash,
						.pieces = pieces,
						.n_pieces = feeder->n };
	int err;

	for (size_t i = 0; i < feeder->n; i++) {
		pieces[i] = transfer->incoming.inventory.pieces[feeder->numbers[i]].place;
		transfer->asked_ms[feeder->numbers[i]] = now_ms;
	}
	transfer->n_reading++;
	err = feeder->source->read(feeder->source, call, &wanted, &feeder->bytes);
	if (!err && transfer->phase == TRANSFER_FILLING)
		err = write_pieces(feeder, call);
	transfer->n_reading--;
	for (size_t i = 0; i < feeder->n; i++)
		transfer->asked_ms[feeder->numbers[i]] = 0;
	wake(transfer);
	return err;
}

#define FEEDER_DONE 1

static int feeder_step(struct feeder *feeder, struct cell_call *call)
{
	struct transfer *transfer = feeder->transfer;
	const struct inventory *inventory = &transfer->incoming.inventory;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (transfer->phase == TRANSFER_SEEKING && !transfer->received.at &&
	    is_due(transfer->inventory_asked_ms, now_ms))
		return feed_inventory(feeder, call);
	if (transfer->phase == TRANSFER_FILLING && transfer->n_reading < READING_MAX) {
		if (!feeder->is_damaged)
			feeder->is_damaged = calloc(inventory->n_pieces, sizeof(bool));
		if (!feeder->is_damaged)
			return cell_refuse(call, -ENOMEM, "no memory for a transfer");
		if (!choose(feeder, 0))
			return FEEDER_DONE;
		if (!feeder->n)
			(void)choose(feeder, now_ms);
		if (feeder->n)
			return feed_pieces(feeder, call, now_ms);
	}
	return condition_wait_ms(&transfer->registry->changed, call, PATIENCE_MS / 4);
}

int transfer_feed(struct transfer *transfer, struct cell_call *call, struct source *source)
{
	struct feeder feeder = { .transfer = transfer, .source = source };
	int r = 0;

	while (r == 0 && transfer->phase < TRANSFER_CLOSING && !transfer->error.code)
		r = feeder_step(&feeder, call);
	free(feeder.is_damaged);
	if (r < 0 || !feeder.damaged_path)
		return r < 0 ? r : 0;
	if (!source->node)
		return cell_refuse(call, CELL_ABORTED, BUNDLE_CHANGED, feeder.damaged_path);
	cell_log(CELL_LOG_WARN, "bundle", "piece_damaged", "hash=%s node=%s", transfer->hash,
		 source->node);
	return cell_refuse(
		call, CELL_DATA_LOSS,
		"node %s has a damaged copy of '%.80s', and no other node has sent "
		"it; deploy the cell again",
		source->node, feeder.damaged_path);
}
