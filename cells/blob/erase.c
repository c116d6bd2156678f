/* Deletes the buckets of removed programs, on all servers: proto/ops_erase.proto. */
#include "collect.h"
#include "peers.h"

#include <cell/internal/erase.h>

static int found_set(struct cell_call *, const struct page *, void *is_found)
{
	*(bool *)is_found = true;
	return 0;
}

static int program_erase(struct blob *blob, struct cell_call *call,
			 struct blob_program program, bool only_lists, struct ops_erased *out)
{
	const char *item = cell_arena_printf(cell_arena(call), "buckets of %s", program.name);
	bool is_found = false;
	struct peers peers;
	int err = names_walk(call, program, ROW_BUCKET, found_set, &is_found);

	if (!err && is_found)
		err = erased_add(call, out, item, NULL);
	if (err || only_lists)
		return err;
	return peers_greet(blob, call, &peers) ?: collect_program(blob, call, program);
}

static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct blob *blob = self;
	int err = erasure_check(call);

	for (size_t i = 0; !err && i < blob->n_programs; i++)
		if (erasure_has(in, blob->programs[i].name))
			err = program_erase(blob, call, blob->programs[i], in->only_lists,
					    out);
	return err;
}

int blob_erase_serve(struct cell_call *call, struct blob *blob)
{
	static const struct ops_eraser_handlers handlers = { .erase = erase };

	return cell_serve(call, &ops_eraser_service, &handlers, blob);
}
