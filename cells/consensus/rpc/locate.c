/* Logs.Open, Locate and Find: from the name of a log to its number and its nodes. */
#include "route.h"
#include "rpc.h"

#include <cell/internal/memory.h>
#include <string.h>

static int look_up(struct consensus *consensus, struct cell_call *call,
		   const struct consensus_search *search, struct named_log **ret_log)
{
	const char *name = search->name->name;
	const struct consensus_placement placement = { .copies = search->name->copies,
						       .n_regions = search->name->n_regions,
						       .regions = search->name->regions };
	bool is_placed = catalog_is_placed(&placement);
	struct consensus_listing listing = { .owner = search->owner,
					     .name = search->creates && !is_placed ? name
										   : "" };
	int err = placer_check(name, &placement, cell_error_slot(call));

	if (!err)
		err = rpc_update_catalog(consensus, call, &listing);
	if (!err && search->creates && is_placed &&
	    !catalog_find_name(&consensus->catalog, search->owner, name)) {
		listing.name = name;
		listing.placement = &placement;
		err = rpc_update_catalog(consensus, call, &listing);
	}
	if (err)
		return err;
	*ret_log = catalog_find_name(&consensus->catalog, search->owner, name);
	if (*ret_log && (*ret_log)->group)
		return 0;
	if (search->creates)
		return cell_refuse(call, CELL_ABORTED, "the log '%s' was dropped just now",
				   name);
	return cell_refuse(call, CELL_NOT_FOUND, "there is no log '%s'", name);
}

int rpc_open(struct cell_call *call, void *self, const struct logs_name *in,
	     struct logs_log *out)
{
	const struct consensus_search search = { .owner = cell_call_peer(call)->cell,
						 .name = in,
						 .creates = true };
	struct consensus *consensus = self;
	struct named_log *log;
	int err = catalog_check_name(in->name, cell_error_slot(call));

	if (!err)
		err = look_up(consensus, call, &search, &log);
	if (err)
		return err;
	if (in->is_steered)
		group_note_steered(log->group);
	out->log = log->number;
	/* A member gets a new id with new files. While it has them, a number is one log. */
	out->incarnation =
		hash_bytes(consensus->record->member, &log->number, sizeof log->number) | 1;
	return 0;
}

static int locate_here(struct consensus *consensus, struct cell_call *call, const void *in,
		       void *out)
{
	struct logs_location *location = out;
	struct named_log *log;
	int err = look_up(consensus, call, in, &log);

	if (!err)
		err = route_await_leader(consensus, log->group, call);
	if (err)
		return err;
	location->log = log->number;
	location->was_lost = log->listing.drop != 0;
	location->is_here = log->is_held && !members_is_fellow(call);
	location->leader = cell_arena_strdup(cell_arena(call), group_leader_node(log->group));
	return catalog_list_nodes(&consensus->catalog, log, call, &location->nodes,
				  &location->n_nodes);
}

int rpc_seek(struct cell_call *call, void *self, const struct consensus_search *in,
	     struct logs_location *out)
{
	int err = members_check_fellow(call);

	if (!err && !in->name)
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "name: it is missing");
	if (!err)
		err = route_check_leader(self, NULL, call);
	return err ? err : locate_here(self, call, in, out);
}

static int locate(struct consensus *consensus, struct cell_call *call,
		  const struct logs_name *name, bool creates, struct logs_location *out)
{
	static const struct route route = { &consensus_leader_service, "Seek",
					    .run = locate_here };
	const struct consensus_search search = { .owner = cell_call_peer(call)->cell,
						 .name = name,
						 .creates = creates };
	int err = catalog_check_name(name->name, cell_error_slot(call));

	if (err)
		return err;
	err = members_is_active(consensus->members)
		      ? locate_here(consensus, call, &search, out)
		      : route_call(consensus, call, &route, &search, out);
	/* A node of an older release does not say that it leads no more. */
	if (err == CELL_UNIMPLEMENTED)
		leader_doubt(consensus->members);
	return rpc_advise_upgrade(call, err);
}

int rpc_locate(struct cell_call *call, void *self, const struct logs_name *in,
	       struct logs_location *out)
{
	return locate(self, call, in, true, out);
}

int rpc_find(struct cell_call *call, void *self, const struct logs_name *in,
	     struct logs_location *out)
{
	return locate(self, call, in, false, out);
}
