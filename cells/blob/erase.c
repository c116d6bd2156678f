/* Deletes the buckets of removed programs, on all servers: proto/ops_erase.proto. */
#include "collect.h"
#include "peers.h"
#include "rename.h"

#include <cell/internal/erase.h>

static int found_set(struct cell_call *, const struct page *, void *is_found)
{
	*(bool *)is_found = true;
	return 0;
}

int erased_forget(struct blob *blob, struct cell_call *call, const char *name)
{
	bool is_found = false;
	int err = 0;

	for (size_t i = 0; i < blob->n_programs; i++) {
		const struct blob_program program = blob->programs[i];

		if (strcmp(program.name, name) != 0)
			continue;
		for (enum row_kind kind = ROW_BUCKET; !err && kind <= ROW_DELETED; kind++)
			err = names_walk(call, program, kind, found_set, &is_found);
	}
	if (err || is_found)
		return err;
	cell_event_set(&blob->has_work);
	return program_forget(blob, call, name);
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
	err = peers_greet(blob, call, &peers) ?: collect_program(blob, call, program);
	if (err)
		return err;
	err = erased_forget(blob, call, program.name);
	/* A server that misses this brings the entry back, which does no harm. */
	for (size_t i = 0; !err && i < peers.n; i++)
		(void)blob_peer_forget_erased(peer_call(call, peers.at[i].node,
							PEER_TIMEOUT_MS),
					      &(struct blob_key){ .program = program.name });
	return err;
}

static bool is_erased(const struct blob *blob, const struct ops_erasure *in, const char *name)
{
	for (size_t i = 0; i < in->n_programs; i++)
		if (programs_are_same(blob, in->programs[i], name))
			return true;
	return false;
}

static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct blob *blob = self;
	int err = erasure_check(call);

	for (size_t i = 0; !err && i < blob->n_programs; i++)
		if (is_erased(blob, in, blob->programs[i].name))
			err = program_erase(blob, call, blob->programs[i], in->only_lists,
					    out);
	for (size_t i = 0; !err && !in->only_lists && i < in->n_programs; i++)
		err = renames_forget(blob, call, in->programs[i]);
	return err;
}

int blob_erase_serve(struct cell_call *call, struct blob *blob)
{
	static const struct ops_eraser_handlers handlers = { .erase = erase };

	return cell_serve(call, &ops_eraser_service, &handlers, blob);
}
