/* The methods of the node's owner, and `cell app remove --data`. */
#include "document.h"
#include "name.h"
#include "route.h"
#include "subject.h"

#include <cell/internal/erase.h>
#include <cell/internal/owner.h>
#include <cell/internal/text.h>

struct listing {
	const struct collab *collab;
	struct collab_entry_sink *out;
	const char **silent; /* nodes that are not asked again */
	size_t n_silent;
};

/* A row still names its owner after a crash or a restore. */
static bool is_open(struct listing *listing, struct cell_call *call, const struct head *head)
{
	struct collab_name name;
	const char *node;
	int err;

	if (!*head->owner || strings_have(listing->silent, listing->n_silent, head->owner))
		return false;
	if (strcmp(head->owner, listing->collab->node) == 0)
		return document_is_here(listing->collab, head->name);
	err = name_split(head->name, cell_arena(call), &name, cell_error_slot(call))
		      ?: route_probe(call, head->owner, &name, NULL);
	if (!err || err == CELL_NOT_FOUND)
		return !err;
	node = cell_arena_strdup(cell_arena(call), head->owner);
	if (node)
		(void)cell_append(call, listing->n_silent, listing->silent, node);
	return false;
}

static int entry_send(struct cell_call *call, const struct head *head, void *userdata)
{
	struct listing *listing = userdata;
	const struct collab_entry entry = { .name = head->name,
					    .owner = is_open(listing, call, head)
							     ? head->owner
							     : "",
					    .stored_bytes = head->size_bytes,
					    .records = head->next - head->first,
					    .changed_us = head->changed };

	return entry.records ? collab_entry_send(listing->out, &entry) : 0;
}

static int list(struct cell_call *call, void *collab, struct collab_entry_sink *out)
{
	struct listing listing = { .collab = collab, .out = out };

	return owner_check(call) ?: store_each(call, "", entry_send, &listing);
}

static int existence_check(struct cell_call *call, const struct collab_name *name)
{
	struct head head;
	const char *text;
	const int err = name_join(name, cell_arena(call), &text, cell_error_slot(call))
				?: store_get(call, text, &head);

	if (err || head.size_bytes)
		return err;
	return cell_refuse(call, CELL_NOT_FOUND,
			   "there is no document '%.160s'; see: cell collab list", text);
}

static int run(struct cell_call *call, void *collab, const struct collab_request *in,
	       struct collab_reply *out)
{
	int err = owner_check(call);

	if (!err && in->name && in->action != COLLAB_ACTION_IMPORT)
		err = existence_check(call, in->name);
	return err ?: route_run(collab, call, in, out);
}

const struct collab_admin_handlers admin_handlers = { .list = list, .run = run };

struct names {
	struct collab_name *items;
	size_t n;
};

static int name_collect(struct cell_call *call, const struct head *head, void *userdata)
{
	struct names *names = userdata;
	struct collab_name name;

	return name_split(head->name, cell_arena(call), &name, cell_error_slot(call))
		       ?: cell_append(call, names->n, names->items, name);
}

static int program_erase(struct collab *collab, struct cell_call *call, const char *program,
			 bool only_lists, struct ops_erased *out)
{
	const char *prefix = cell_arena_printf(cell_arena(call), "%s/", program);
	const char *item = cell_arena_printf(cell_arena(call), "documents of %s", program);
	struct names names = { 0 };

	/* A disabled celldb must not stop the removal of an application. */
	if (!prefix || store_each(call, prefix, name_collect, &names) < 0)
		return erased_add(call, out, "what collab has", "its tables cannot be read");
	for (size_t i = 0; !only_lists && i < names.n; i++) {
		const struct collab_request request = { .name = &names.items[i],
							.action = COLLAB_ACTION_REMOVE };
		const int err = route_run_trusted(collab, call, &request,
						  &(struct collab_reply){ 0 });

		if (err)
			return err;
	}
	if (!only_lists && kinds_delete(call, prefix) < 0)
		return cell_error(call)->code;
	return names.n ? erased_add(call, out, item, NULL) : 0;
}

static int erase(struct cell_call *call, void *collab, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	int err = erasure_check(call);

	for (size_t i = 0; !err && !out->n_spared && i < in->n_programs; i++)
		err = program_erase(collab, call, in->programs[i], in->only_lists, out);
	return err;
}

const struct ops_eraser_handlers eraser_handlers = { .erase = erase };
