#include "link.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <stdlib.h>

static uint64_t id_hash(uint64_t id)
{
	return hash_bytes(0, &id, sizeof id);
}

struct kernel_link *link_find(const struct kernel *kernel, uint64_t id)
{
	struct hash_link *at = hash_first(&kernel->links, id_hash(id));

	while (at && cell_container_of(at, struct kernel_link, by_id)->id != id)
		at = hash_next(at);
	return at ? cell_container_of(at, struct kernel_link, by_id) : NULL;
}

struct kernel_link *link_add(struct kernel *kernel, uint64_t id, struct kernel_asker *client,
			     struct kernel_instance *server, struct quota *quota, bool is_stream)
{
	struct kernel_link *link = calloc(1, sizeof *link);

	if (!link)
		return NULL;
	*link = (struct kernel_link){ .id = id, .client = client, .server = server,
				      .quota = quota, .is_stream = is_stream };
	if (hash_add(&kernel->links, &link->by_id, id_hash(id)) < 0) {
		free(link);
		return NULL;
	}
	if (client)
		list_append(&client->links, &link->in_client);
	list_append(&server->served, &link->in_server);
	server->n_links++;
	server->n_held++;
	quota->refs++;
	quota->used[QUOTA_CONNECTIONS]++;
	quota->used[QUOTA_RING_BYTES] += is_stream ? 0 : CELL_RING_CHARGE_BYTES;
	return link;
}

void link_close_client(struct kernel_link *link)
{
	list_unlink(&link->in_client);
	link->client = NULL;
	if (!link->client_closed)
		link->server->n_links--;
	link->client_closed = true;
}

void link_drop(struct kernel *kernel, struct kernel_link *link)
{
	hash_remove(&kernel->links, &link->by_id);
	link_close_client(link);
	list_unlink(&link->in_server);
	link->server->n_held--;
	quota_release(link->quota, QUOTA_CONNECTIONS, 1);
	quota_release(link->quota, QUOTA_RING_BYTES, link->is_stream ? 0 : CELL_RING_CHARGE_BYTES);
	quota_unref(link->quota);
	free(link);
}

bool link_closed(struct kernel *kernel, struct kernel_asker *asker, uint64_t id)
{
	struct kernel_link *link = link_find(kernel, id);

	if (!link)
		return false;
	if (asker->instance && link->server == asker->instance)
		link_drop(kernel, link);
	else if (link->client == asker)
		link_close_client(link);
	else
		return false;
	return true;
}

bool link_has_room(const struct kernel_instance *instance)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(instance);
	uint32_t max = manifest && manifest->connections ? manifest->connections
							 : CELL_CONNECTIONS_MAX;

	return instance->n_held < max;
}
