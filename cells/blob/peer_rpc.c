/* The handlers of proto/blob_peer.proto. */
#include "collect.h"
#include "copies.h"
#include "disk.h"
#include "names.h"

#include <cell/internal/memory.h>
#include <sys/param.h>

static int on_greet(struct cell_call *call, void *self, const struct blob_greeting *in,
		    struct blob_greeting *out)
{
	struct blob *blob = self;
	int err = peer_check(self, call)
			  ?: programs_add(blob, call, in->programs, in->n_programs);

	if (err)
		return err;
	if (in->may_lack_copies)
		cell_event_set(&blob->has_work);
	out->programs = blob->programs;
	out->n_programs = blob->n_programs;
	return 0;
}

static int on_check_sealing(struct cell_call *call, void *self)
{
	return peer_check(self, call);
}

static int on_names(struct cell_call *call, void *self, const struct blob_name_request *in,
		    struct blob_name_reply *out)
{
	return peer_check(self, call) ?: names_serve(self, call, in, out);
}

static int on_has(struct cell_call *call, void *self, const struct blob_content_list *in,
		  struct blob_presence *out)
{
	return peer_check(self, call) ?: disk_has_each(self, call, in, out);
}

static int on_has_rows(struct cell_call *call, void *self, const struct blob_content_list *in,
		       struct blob_presence *out)
{
	return peer_check(self, call) ?: rows_have_each(self, call, in, out);
}

static int on_read(struct cell_call *call, void *self, const struct blob_block *in,
		   struct blob_chunk *out)
{
	const size_t count = MIN(in->count, READ_BLOCKS);
	uint8_t *buffer;
	int err = peer_check(self, call);

	if (err)
		return err;
	if (!in->content || !layout_block_len(in->content->size_bytes, in->number))
		return cell_refuse(call, CELL_OUT_OF_RANGE, "there is no such block");
	buffer = cell_arena_alloc(cell_arena(call),
				  MIN(in->content->size_bytes, count * BLOCK_BYTES));
	if (!buffer)
		return no_memory(cell_error_slot(call), "a block");
	out->data = buffer;
	for (uint64_t i = in->number; !err && i < in->number + count; i++) {
		const size_t len = layout_block_len(in->content->size_bytes, i);

		if (len)
			err = disk_read(self, call, in->content, i, buffer + out->n_data);
		if (!err)
			out->n_data += len;
	}
	return out->n_data ? 0 : err;
}

static int on_forget(struct cell_call *call, void *self, const struct blob_key *in)
{
	return peer_check(self, call) ?: program_forget(self, call, in->program);
}

static int on_forget_erased(struct cell_call *call, void *self, const struct blob_key *in)
{
	return peer_check(self, call) ?: erased_forget(self, call, in->program);
}

static int on_fetch(struct cell_call *call, void *self, const struct blob_content *in)
{
	return peer_check(self, call)
		       ?: copy_fetch(self, call, in, cell_call_peer(call)->node);
}

static int on_remove(struct cell_call *call, void *self, const struct blob_content *in)
{
	return peer_check(self, call) ?: disk_remove(self, call, in->id);
}

static int on_verify(struct cell_call *call, void *self)
{
	return peer_check(self, call) ?: disk_verify(self, call);
}

const struct blob_peer_handlers blob_peer_rpc = {
	.greet = on_greet,
	.check_sealing = on_check_sealing,
	.check_sealed_permits = on_check_sealing,
	.names = on_names,
	.has = on_has,
	.has_rows = on_has_rows,
	.read = on_read,
	.fetch = on_fetch,
	.remove = on_remove,
	.verify = on_verify,
	.forget = on_forget,
	.forget_erased = on_forget_erased,
};
