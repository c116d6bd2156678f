/* What a server sends for a transaction (stream 1) and a watch (stream 3), in small parts. */
#include <cell/cell.h>
#include <sys/param.h>

#include "consensus/etcd/grpc.h"
#include "etcd.cell.h"

#define PART_BYTES ((size_t)23)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_output(struct grpc *grpc)
{
	(void)grpc;
}

static int drain(struct grpc_stream *stream, const struct cell_message_type *type)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	void *message = cell_arena_alloc(&arena, type->size);
	struct cell_error err;
	int r = 0;

	while (r == 0 || r == GRPC_PART)
		r = grpc_stream_take(stream, type, &arena, message, &err);
	return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct grpc_header none[GRPC_METADATA_MAX];
	const struct cell_message_type *types[] = { &etcd_txn_reply_type,
						    &etcd_watch_reply_type };
	struct grpc grpc = { .scheme = "http", .authority = "a:1", .on_output = on_output };
	struct grpc_stream streams[2];
	const uint8_t *output;
	int r = grpc_open(&grpc, NULL);

	for (int i = 0; i < 2; i++) {
		grpc_stream_open(&streams[i], &grpc, "/a/b", none);
		grpc_stream_send(&streams[i], &etcd_empty_type, &(struct etcd_empty){ 0 },
				 i == 0);
		streams[i].takes_parts = i == 1;
	}
	for (size_t at = 0; r == 0 && at < size; at += PART_BYTES) {
		while (grpc_output(&grpc, &output, NULL) > 0)
			;
		r = grpc_input(&grpc, data + at, MIN(size - at, PART_BYTES), NULL);
		for (int i = 0; i < 2; i++)
			(void)drain(&streams[i], types[i]);
	}
	grpc_close(&grpc, "closed");
	for (int i = 0; i < 2; i++) {
		cell_assert(drain(&streams[i], types[i]) < 0);
		grpc_stream_close(&streams[i]);
	}
	return 0;
}
