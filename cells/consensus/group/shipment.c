#include "shipment.h"

#include <cell/internal/node.h>
#include <stdio.h>
#include <stdlib.h>

/* So much is read and sent at a time: the loop goes on in between. */
#define PIECE_BYTES (64u * 1024)

struct shipment {
	const struct peers_config *config;
	struct peers_source source;
	char where[80];
	uint64_t group, to, index;
	size_t len;
	uint8_t first[]; /* encoded */
};

static int send_source(const struct shipment *shipment, struct cell_call *call,
		       struct consensus_install_stream *stream)
{
	const struct peers_source *source = &shipment->source;
	int err = cell_stream_send_bytes(stream->stream, shipment->first, shipment->len);

	while (!err) {
		struct consensus_chunk chunk = { 0 };
		const void *data;

		err = source->read(source->self, PIECE_BYTES, &data, &chunk.n_data,
				   cell_error_slot(call));
		if (err || !chunk.n_data)
			break;
		chunk.data = data;
		err = consensus_install_send(stream, &chunk);
		if (!err)
			err = cell_sleep_ms(call, 0);
	}
	return err;
}

static int ship(const struct shipment *shipment, struct cell_call *call)
{
	struct consensus_install_stream stream =
		consensus_install_open(cell_to(call, shipment->where, 0));
	struct consensus_installed installed;
	int err = send_source(shipment, call, &stream);

	/* One that is not closed is cancelled when its task ends. */
	return err ? err : consensus_install_close(&stream, &installed);
}

static void shipment_task(struct cell_call *call, void *userdata)
{
	struct shipment *shipment = userdata;
	const struct peers_config *config = shipment->config;
	char quoted[CELL_ERROR_TEXT_MAX * 2];
	int err;

	cell_idle_begin(call);
	err = ship(shipment, call);
	cell_idle_end(call);
	shipment->source.close(shipment->source.self);
	if (!cell_call_is_cancelled(call)) {
		cell_log(err ? CELL_LOG_WARN : CELL_LOG_INFO, "peers",
			 err ? "snapshot_failed" : "snapshot_sent",
			 "to=%s group=%" PRIu64 " index=%" PRIu64 " reason=\"%s\"",
			 shipment->where, shipment->group, shipment->index,
			 err ? cell_log_quote(quoted, sizeof quoted, cell_error(call)->text)
			     : "");
		config->on_sent(config->userdata, shipment->group, shipment->to,
				err ? 0 : shipment->index);
	}
	free(shipment);
}

static struct shipment *shipment_new(const struct consensus_chunk *first)
{
	size_t bound = consensus_chunk_type.bound(first);
	struct shipment *shipment = malloc(sizeof *shipment + bound);

	if (!shipment)
		return NULL;
	*shipment = (struct shipment){ .group = first->group,
				       .to = first->to,
				       .index = first->index };
	shipment->len = (size_t)(consensus_chunk_type.encode(first, shipment->first) -
				 shipment->first);
	return shipment;
}

void shipment_start(const struct peers_config *config, const char *where,
		    const struct consensus_chunk *first, const struct peers_source *source)
{
	struct shipment *shipment = shipment_new(first);

	if (shipment) {
		shipment->config = config;
		shipment->source = *source;
		(void)snprintf(shipment->where, sizeof shipment->where, "%s", where);
		if (cell_spawn_task(config->call, shipment_task, shipment) == 0)
			return;
	}
	free(shipment);
	source->close(source->self);
	config->on_sent(config->userdata, first->group, first->to, 0);
}
