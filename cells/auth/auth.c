#include "auth.h"

#include <cell/internal/http_marks.h>
#include <cell/internal/ticket.h>
#include <string.h>

static bool is_local(const struct auth *auth, const struct cell_peer *peer)
{
	return !*peer->principal && (!*peer->node || strcmp(peer->node, auth->node) == 0);
}

static int refuse(struct cell_call *call, const char *who)
{
	return cell_refuse(call, CELL_PERMISSION_DENIED, "auth does this only for %s", who);
}

int caller_must_be_owner(const struct auth *auth, struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	return peer->is_owner && is_local(auth, peer) ? 0
						      : refuse(call, "the owner of its node");
}

int caller_must_be_door(const struct auth *auth, struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	return is_local(auth, peer) && (peer->is_owner || strcmp(peer->cell, HTTP_CELL) == 0)
		       ? 0
		       : refuse(call, "the cell http of its node");
}

int caller_must_be_peer(struct cell_call *call)
{
	return strcmp(cell_call_peer(call)->cell, AUTH_CELL) == 0
		       ? 0
		       : refuse(call, "the cell auth");
}

int caller_must_be_local(const struct auth *auth, struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	return is_local(auth, peer) && (peer->is_owner || *peer->cell)
		       ? 0
		       : refuse(call, "the cells of its node");
}
