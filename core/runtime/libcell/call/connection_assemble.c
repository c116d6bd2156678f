#include "connection.h"

#include "payload.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int connection_assemble(struct connection *conn, struct assembly *assembly,
			const struct frame *frame, const uint8_t *body, size_t max,
			struct cell_arena *arena, struct cell_error *err)
{
	bool is_whole = !(frame->flags & FRAME_FLAG_MORE);

	if (assembly->total == 0) {
		size_t total = is_whole ? frame->length : frame->total;

		if (total > max)
			return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
					 "a body of %zu bytes, limit %zu; build larger ones with "
					 "cell_payload_new()", total, max);
		if (!is_whole && (conn->n_assemblies == CONNECTION_ASSEMBLIES_MAX ||
				  (conn->n_assemblies > 0 && conn->assembly_bytes + total >
							     CONNECTION_ASSEMBLY_BYTES_MAX)))
			return cell_fail(
				err, CELL_RESOURCE_EXHAUSTED,
				"%u bodies with %zu bytes are arriving on this connection already",
				conn->n_assemblies, conn->assembly_bytes);
		assembly->bytes = arena ? cell_arena_alloc(arena, total + 1) : malloc(total + 1);
		if (!assembly->bytes)
			return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "no memory for %zu bytes",
					 total);
		assembly->have = 0;
		assembly->total = total;
		if (is_whole) {
			if (total)
				memcpy(assembly->bytes, body, total);
			assembly->have = total;
			return 0;
		}
		conn->n_assemblies++;
		conn->assembly_bytes += total;
	}
	if (frame->length > assembly->total - assembly->have ||
	    (is_whole && frame->length != assembly->total - assembly->have) ||
	    (!is_whole && frame->length == 0))
		return cell_fail(err, -EPROTO, "fragments of %zu bytes that were announced as %zu",
				 assembly->have + frame->length, assembly->total);
	memcpy(assembly->bytes + assembly->have, body, frame->length);
	assembly->have += frame->length;
	conn->bulk_waits = CONNECTION_BULK_WAITS;
	if (!is_whole)
		return 1;
	conn->n_assemblies--;
	conn->assembly_bytes -= assembly->total;
	return 0;
}

static int payload_announced(struct connection *conn, struct assembly *assembly,
			     const struct frame *frame, uint64_t max, struct cell_error *err)
{
	uint64_t total = frame->flags & FRAME_FLAG_MORE ? frame->total : frame->length;
	int r;

	if (total == 0)
		return cell_fail(err, -EPROTO, "a payload without bytes");
	if (total > max + FRAME_PAYLOAD_PREFIX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "a payload of %" PRIu64 " bytes, limit %" PRIu64, total, max);
	if (conn->n_arriving_payloads == CONNECTION_PAYLOADS_MAX ||
	    (conn->n_arriving_payloads > 0 &&
	     conn->arriving_payload_bytes + total > max + FRAME_PAYLOAD_PREFIX))
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%u payloads of %" PRIu64 " bytes are arriving on this "
				 "connection already",
				 conn->n_arriving_payloads, conn->arriving_payload_bytes);
	r = payload_begin(&assembly->fd, err);
	if (r < 0)
		return r;
	assembly->is_payload = true;
	assembly->total = total;
	assembly->have = 0;
	conn->n_arriving_payloads++;
	conn->arriving_payload_bytes += total;
	return 0;
}

int connection_assemble_payload(struct connection *conn, struct assembly *assembly,
				const struct frame *frame, const uint8_t *body, uint64_t max,
				struct cell_payload **ret_payload, struct cell_error *err)
{
	bool is_whole = !(frame->flags & FRAME_FLAG_MORE);
	size_t left;
	int fd, r;

	if (assembly->total == 0) {
		r = payload_announced(conn, assembly, frame, max, err);
		if (r < 0)
			return r;
	}
	left = assembly->total - assembly->have;
	if (!assembly->is_payload || frame->length > left || is_whole != (frame->length == left))
		return cell_fail(err, -EPROTO,
				 "fragments of a payload, %zu bytes that were announced as %zu",
				 assembly->have + frame->length, assembly->total);
	r = payload_append(assembly->fd, assembly->have, body, frame->length, err);
	if (r < 0)
		return r;
	assembly->have += frame->length;
	if (!is_whole)
		return 1;
	fd = assembly->fd;
	assembly->fd = -1;
	*ret_payload = payload_finish(fd, assembly->have, max, err);
	connection_assembly_drop(conn, assembly);
	return *ret_payload ? 0 : CELL_RESOURCE_EXHAUSTED;
}

void connection_assembly_forget(struct connection *conn, struct assembly *assembly)
{
	if (assembly->is_payload) {
		conn->n_arriving_payloads--;
		conn->arriving_payload_bytes -= assembly->total;
		if (assembly->fd >= 0)
			(void)close(assembly->fd);
	} else {
		conn->n_assemblies--;
		conn->assembly_bytes -= assembly->total;
	}
	*assembly = (struct assembly){ 0 };
}
