#include "witness.h"

#include "../server.h"
#include "holding.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "witness.cell.h"

#include <cell/internal/node.h>
#include <string.h>

#define ASK_MS 1000

static bool bytes_are_equal(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
	return a_len && a_len == b_len && memcmp(a, b, a_len) == 0;
}

static int confirm(struct cell_call *call, void *self, const struct witness_release *in)
{
	const struct holding *holding = holding_find(self, in->cell);
	const struct deploy_release *own = holding ? holding->kept.accepted : NULL;

	if (own && bytes_are_equal(own->grant, own->n_grant, in->grant, in->n_grant) &&
	    bytes_are_equal(own->key, own->n_key, in->key, in->n_key))
		return 0;
	return cell_refuse(call, CELL_NOT_FOUND, "this node has not accepted that release");
}

const struct witness_handlers witness_handlers = { .confirm = confirm };

static bool is_of_former_server(const struct gateway_member_list *mesh,
				const struct deploy_release *release)
{
	for (size_t i = 0; i < mesh->n_members; i++) {
		const struct gateway_member *member = &mesh->members[i];

		if (bytes_are_equal(member->key, member->n_key, release->key, release->n_key))
			return member->was_server;
	}
	return false;
}

bool witness_find(struct cell_call *call, const char *cell,
		  const struct deploy_release *release)
{
	const struct witness_release question = { .cell = cell,
						  .n_grant = release->n_grant,
						  .grant = release->grant,
						  .n_key = release->n_key,
						  .key = release->key };
	struct gateway_member_list mesh;
	struct core_servers servers;

	if (servers_get(cell_within_ms(call, ASK_MS), &servers) < 0 ||
	    !servers.n_nodes ||
	    gateway_list_members(cell_within_ms(call, ASK_MS), &mesh) < 0 ||
	    !is_of_former_server(&mesh, release))
		return false;
	for (size_t i = 0; i < mesh.n_members; i++) {
		const struct gateway_member *member = &mesh.members[i];
		const char *place;

		if (!member->server || !member->linked)
			continue;
		place = cell_arena_printf(cell_arena(call), "nucleus@%s", member->node);
		if (place && witness_confirm(cell_within_ms(cell_to(call, place, 0), ASK_MS),
					     &question) == 0)
			return true;
	}
	return false;
}
