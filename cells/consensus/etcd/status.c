/* etcd's members and figures. What goes wrong on the way is shown as trouble, not as an
 * error. */
#include <endian.h>

#include "methods.h"

static const struct etcd_request local = { .is_local = true };

/* Only members that the settings name are probed. */
static void member_probe(struct job *job, struct kv_member_status *member)
{
	struct etcd_client *client = &job->etcd->client;
	struct etcd_status status;

	for (size_t i = 0; i < client->conf->n_endpoints && !member->answers; i++) {
		struct endpoint *endpoint = &client->endpoints[i];
		int r;

		if (endpoint->seen.member != member->id || endpoint->state < ENDPOINT_LEARNER)
			continue;
		r = endpoint_status(job->call, endpoint, &status);
		member->answers = r != CELL_UNAVAILABLE && r != CELL_DEADLINE_EXCEEDED;
		member->match = r == 0 ? status.committed : 0;
	}
}

static int members_read(struct job *job, uint64_t leader, struct kv_cluster_status *out)
{
	static const struct etcd_empty in;
	struct etcd_member_list list;
	struct etcd_request request = {
		ETCD_METHOD("Cluster/MemberList", empty, &in, member_list, &list),
		.is_local = true,
	};
	struct kv_member_status *members;
	int r = job_ask(job, &request);

	if (r < 0)
		return r;
	members = cell_arena_calloc(cell_arena(job->call), list.n_members, sizeof *members);
	if (!members)
		return no_memory(cell_error_slot(job->call), "members");
	for (size_t i = 0; i < list.n_members; i++) {
		const struct etcd_member *member = &list.members[i];

		members[i] = (struct kv_member_status){ .id = member->id,
							.node = member->name,
							.votes = !member->learns,
							.leads = member->id == leader };
		member_probe(job, &members[i]);
		if (members[i].leads)
			out->leader = member->name;
	}
	out->n_members = list.n_members;
	out->members = members;
	return 0;
}

/* A status does not wait for etcd to come back. */
static int outage_check(struct job *job)
{
	struct etcd_client *client = &job->etcd->client;
	struct endpoint *endpoint;

	for (size_t i = 0; i < client->conf->n_endpoints; i++)
		if (client->endpoints[i].state != ENDPOINT_DOWN)
			return 0;
	return etcd_client_pick(client, &local, &endpoint, cell_error_slot(job->call));
}

static int store_read(struct job *job, struct kv_cluster_status *out)
{
	uint64_t *cluster = cell_arena_calloc(cell_arena(job->call), 2, sizeof *cluster);
	struct etcd_range_reply reply;
	struct etcd_range count;
	struct etcd_span span;
	int r;

	if (!cluster)
		return no_memory(cell_error_slot(job->call), "a status");
	job_area(job, ETCD_KEYS, &span);
	count = (struct etcd_range){ ETCD_SPAN(&span), .stale = true, .count_only = true };
	r = outage_check(job);
	r = r ? r : job_read(job, &count, NULL, &reply);
	/* Zeros while etcd has never answered: "no cluster" would be false. */
	cluster[0] = htobe64(r == 0 ? reply.header->cluster : job->etcd->client.cluster);
	cluster[1] = htobe64(job->etcd->client.witness.seen.id);
	out->n_cluster = 2 * sizeof *cluster;
	out->cluster = (const uint8_t *)cluster;
	if (r < 0)
		return r;
	out->term = reply.header->term;
	out->revision = reply.header->revision + job->base.offset;
	out->keys = reply.count;
	return 0;
}

static int raft_read(struct job *job, struct kv_cluster_status *out)
{
	struct cell_error *err = cell_error_slot(job->call);
	struct endpoint *endpoint = NULL;
	struct etcd_status status;
	int r = etcd_client_pick(&job->etcd->client, &local, &endpoint, err);

	if (r < 0)
		return r;
	r = endpoint_status(job->call, endpoint, &status);
	if (r == CELL_PERMISSION_DENIED) {
		out->trouble = "this etcd names its leader and its size only to root";
		return members_read(job, 0, out);
	}
	if (r < 0)
		return cell_wrap(err, r, "etcd at %s does not tell its status",
				 endpoint->name);
	out->committed = status.committed;
	out->applied = status.applied;
	out->store_bytes = status.store_bytes;
	if (status.n_errors)
		out->trouble = cell_arena_printf(cell_arena(job->call), "etcd reports: %s",
						 status.errors[0]);
	return members_read(job, status.leader, out);
}

int etcd_status(struct job *job, const struct kv_status_request *,
		struct kv_cluster_status *out)
{
	int r = store_read(job, out);

	if (r == -ESTALE)
		return r;
	r = r ? r : raft_read(job, out);
	if (r < 0)
		out->trouble =
			cell_arena_strdup(cell_arena(job->call), cell_error(job->call)->text);
	return 0;
}
