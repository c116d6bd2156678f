#include "sources.h"

#include "cache.cell.h"
#include "celldb.cell.h"
#include "gateway.cell.h"
#include "jobs.cell.h"
#include "kv.cell.h"
#include "nucleus.cell.h"
#include "search.cell.h"
#include "stream.cell.h"

#include <cell/cell.h>
#include <core.cell.h>
#include <string.h>

/* Add VALUE to the metric cell_NAME. What follows LABELS are the labels' names. */
#define PUT(kind, name, help, value, labels, ...)                                            \
	do {                                                                                 \
		static const struct family it = {                                            \
			"cell_" name, TELEMETRY_KIND_##kind, help, { __VA_ARGS__ }           \
		};                                                                           \
		sheet_add(sheet, &it, labels, (double)(value));                              \
	} while (0)
#define PUT_ONE(kind, name, help, value) PUT(kind, name, help, value, NULL, NULL)

int sources_ask_node(struct cell_call *call, struct sheet *sheet, const char **ret_node)
{
	struct core_node_status status;
	struct core_node_metrics disk;
	int r = core_status(call, &status);

	if (r < 0)
		return r;
	*ret_node = status.node;
	PUT(GAUGE, "node_info", "Always 1; the label is Cell's version.", 1,
	    LABELS(status.version), "version");
	PUT_ONE(GAUGE, "node_uptime_seconds", "Since cellcore started.",
		(double)status.uptime_ms / 1e3);
	PUT_ONE(COUNTER, "node_connections_total", "Connections that cellcore granted.",
		status.connections);
	PUT_ONE(COUNTER, "node_refused_connections_total",
		"Connections that cellcore refused.", status.refused);
	/* An older cellcore does not know the method. */
	if (core_get_metrics(call, &disk) < 0 || !disk.disk_bytes)
		return 0;
	PUT_ONE(GAUGE, "node_disk_bytes", "The file system of the state folder.",
		disk.disk_bytes);
	PUT_ONE(GAUGE, "node_disk_free_bytes", "What is free of that.", disk.disk_free_bytes);
	return 0;
}

static void ask_cache(struct cell_call *call, struct sheet *sheet)
{
	struct cache_status status;

	if (cache_describe(call, &status) < 0)
		return;
	PUT_ONE(GAUGE, "cache_limit_bytes", "The memory for entries.", status.limit_bytes);
	PUT_ONE(COUNTER, "cache_evictions_total", "Entries that made room.", status.evictions);
	for (const struct cache_usage *row = status.cells; row < status.cells + status.n_cells;
	     row++) {
		PUT(GAUGE, "cache_bytes", "The memory of a cell's entries.", row->bytes,
		    LABELS(row->cell), "cell");
		PUT(COUNTER, "cache_hits_total", "Results that were found.",
		    row->hits + row->process_hits, LABELS(row->cell), "cell");
		PUT(COUNTER, "cache_misses_total", "Results that were computed.", row->misses,
		    LABELS(row->cell), "cell");
	}
}

static void ask_gateway(struct cell_call *call, struct sheet *sheet)
{
	struct gateway_gateway_status status;

	if (gateway_status(call, &status) < 0)
		return;
	PUT_ONE(GAUGE, "links", "Links to other nodes.", status.n_links);
	for (size_t i = 0; i < status.n_links; i++) {
		const struct gateway_link_status *link = &status.links[i];
		const char *const *peer = LABELS(link->node);
		static const struct family rtt = { "cell_link_rtt_seconds",
						   TELEMETRY_KIND_GAUGE,
						   "The smoothed round trip.",
						   { "peer" } };

		/* Several links may lead to one mesh. */
		sheet_raise(sheet, &rtt, peer, link->rtt_us / 1e6);
		PUT(GAUGE, "link_connections",
		    "Connections between cells that the link carries.", link->sessions, peer,
		    "peer");
		PUT(COUNTER, "link_received_bytes_total", "Since the link came up.",
		    link->bytes_in, peer, "peer");
		PUT(COUNTER, "link_sent_bytes_total", "Since the link came up.",
		    link->bytes_out, peer, "peer");
	}
}

static void ask_nucleus(struct cell_call *call, struct sheet *sheet)
{
	struct nucleus_node_list list;

	if (nucleus_nodes(call, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_nodes; i++)
		if (list.nodes[i].state != NUCLEUS_NODE_STATE_LEFT)
			PUT(GAUGE, "peer_up", "1 if this node sees the peer alive.",
			    list.nodes[i].state == NUCLEUS_NODE_STATE_ALIVE,
			    LABELS(list.nodes[i].name), "peer");
}

static void ask_consensus(struct cell_call *call, struct sheet *sheet)
{
	struct kv_cluster_status s;
	unsigned voters = 0;

	if (kv_cluster_status(call, &(struct kv_status_request){ 0 }, &s) < 0 || !s.n_cluster)
		return;
	for (size_t i = 0; i < s.n_members; i++)
		voters += s.members[i].votes;
	PUT_ONE(GAUGE, "consensus_has_leader", "1 if this node knows a leader.",
		*s.leader != 0);
	PUT_ONE(GAUGE, "consensus_healthy", "0 if consensus reports trouble.",
		*s.trouble == 0);
	PUT_ONE(GAUGE, "consensus_voters", "Members that vote.", voters);
	PUT_ONE(GAUGE, "consensus_term", "The Raft term. Each election raises it.", s.term);
	PUT_ONE(GAUGE, "consensus_committed_index", "The last committed entry.", s.committed);
	PUT_ONE(GAUGE, "consensus_applied_index", "The last applied entry.", s.applied);
	PUT_ONE(GAUGE, "consensus_keys", "Keys in the store.", s.keys);
	PUT_ONE(GAUGE, "consensus_store_bytes", "The size of the store.", s.store_bytes);
}

static void ask_replicas(struct cell_call *call, struct sheet *sheet)
{
	struct celldb_copy_list list;

	if (celldb_admin_replicas(call, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_copies; i++) {
		const struct celldb_copy *copy = &list.copies[i];
		const char *const *labels = LABELS(copy->database, copy->node);

		PUT(GAUGE, "db_replica_up", "1 if the peer's copy serves.",
		    copy->state != CELLDB_COPY_STATE_DOWN &&
			    copy->state != CELLDB_COPY_STATE_COPYING &&
			    copy->state != CELLDB_COPY_STATE_DIFFERS,
		    labels, "database", "peer");
		PUT(GAUGE, "db_replica_lag_entries",
		    "What another copy has, and the peer's lacks.", copy->lag, labels,
		    "database", "peer");
	}
}

static void ask_celldb(struct cell_call *call, struct sheet *sheet)
{
	struct celldb_database_stats s;

	if (celldb_admin_stats(call, &s) < 0)
		return;
	PUT_ONE(GAUGE, "db_healthy", "0 if celldb reports trouble.", *s.trouble == 0);
	PUT_ONE(GAUGE, "db_rows", "Rows of all local tables.", s.rows);
	PUT_ONE(GAUGE, "db_used_bytes", "The used part of the file.",
		s.file_bytes - s.free_bytes);
	PUT_ONE(GAUGE, "db_max_bytes", "The file may grow so far.", s.max_bytes);
	PUT_ONE(GAUGE, "db_queued_commits", "Commits that wait.", s.queued);
	PUT_ONE(COUNTER, "db_commits_total", "Commits to local tables.", s.commits);
	PUT_ONE(COUNTER, "db_refused_commits_total", "Commits that were not carried out.",
		s.refused);
	PUT_ONE(COUNTER, "db_reads_total", "Gets and scans.", s.gets + s.scans);
	PUT_ONE(COUNTER, "db_sync_seconds_total", "Time spent waiting for the disk.",
		(double)s.sync_ns / 1e9);
	if (s.n_copies)
		ask_replicas(call, sheet);
}

/* Prometheus keeps the label "job" for itself. */
static void ask_jobs(struct cell_call *call, struct sheet *sheet)
{
	static const char *const states[] = { "waiting", "running", "paused",
					      "done",    "failed",  "cancelled" };
	struct jobs_job_list list;

	if (jobs_list(call, &(struct jobs_query){ 0 }, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_jobs; i++) {
		const struct jobs_job_info *job = &list.jobs[i];
		const uint64_t counts[] = { job->waiting, job->running, job->paused,
					    job->done,    job->failed,  job->cancelled };

		for (size_t k = 0; k < sizeof states / sizeof *states; k++)
			PUT(GAUGE, "jobs_runs", "Runs that have not expired.", counts[k],
			    LABELS(job->job, states[k]), "name", "state");
		PUT(GAUGE, "jobs_late_seconds", "How long the oldest due run has waited.",
		    (double)job->late_us / 1e6, LABELS(job->job), "name");
		PUT(COUNTER, "jobs_attempts_total", "Calls of the job.", job->attempts,
		    LABELS(job->job), "name");
		PUT(COUNTER, "jobs_failures_total", "Attempts that have failed.",
		    job->failures, LABELS(job->job), "name");
	}
}

static void ask_stream(struct cell_call *call, struct sheet *sheet)
{
	struct stream_topic_list topics = { 0 };
	struct stream_group_list groups = { 0 };

	(void)stream_topics(call, &(struct stream_name){ 0 }, &topics);
	(void)stream_lag(call, &(struct stream_name){ 0 }, &groups);
	for (size_t i = 0; i < topics.n_topics; i++) {
		const struct stream_topic_info *topic = &topics.topics[i];

		PUT(GAUGE, "stream_messages", "Messages that the topic keeps.",
		    topic->messages, LABELS(topic->name), "topic");
		PUT(GAUGE, "stream_end_offset", "Messages that the topic has ever taken.",
		    topic->end, LABELS(topic->name), "topic");
	}
	for (size_t i = 0; i < groups.n_groups; i++) {
		const struct stream_group_info *group = &groups.groups[i];
		const char *const *labels = LABELS(group->topic, group->group);

		PUT(GAUGE, "stream_lag", "From the oldest unfinished message to the end.",
		    group->lag, labels, "topic", "group");
		PUT(GAUGE, "stream_lag_seconds", "The age of the oldest unfinished message.",
		    (double)group->oldest_ms / 1e3, labels, "topic", "group");
		PUT(GAUGE, "stream_dead_letters", "Dead letters that wait.", group->dead,
		    labels, "topic", "group");
		PUT(COUNTER, "stream_delivered_total", "Messages that were handled.",
		    group->delivered, labels, "topic", "group");
		PUT(COUNTER, "stream_failures_total", "Attempts that have failed.",
		    group->failed, labels, "topic", "group");
	}
}

static void ask_search(struct cell_call *call, struct sheet *sheet)
{
	struct search_listing list;

	if (search_list(call, &list) < 0)
		return;
	for (const struct search_index *i = list.indexes; i < list.indexes + list.n_indexes;
	     i++) {
		PUT(GAUGE, "search_ready", "0 while the index does not follow its table.",
		    i->state == SEARCH_STATE_READY, LABELS(i->store, i->table), "store",
		    "table");
		PUT(GAUGE, "search_rows", "Rows in the index.", i->rows,
		    LABELS(i->store, i->table), "store", "table");
		PUT(COUNTER, "search_builds_total", "Times that the whole table was read.",
		    i->builds, LABELS(i->store, i->table), "store", "table");
		PUT(COUNTER, "search_searches_total", "Searches of the index.", i->searches,
		    LABELS(i->store, i->table), "store", "table");
	}
}

void sources_ask(struct cell_call *call, const char *cell, struct sheet *sheet)
{
	static const struct {
		const char *cell;
		void (*ask)(struct cell_call *, struct sheet *);
	} sources[] = {
		{ "cache", ask_cache },
		{ "celldb", ask_celldb },   { "consensus", ask_consensus },
		{ "gateway", ask_gateway }, { "jobs", ask_jobs },
		{ "nucleus", ask_nucleus }, { "stream", ask_stream },
		{ "search", ask_search },
	};

	for (size_t i = 0; i < sizeof sources / sizeof *sources; i++)
		if (strcmp(sources[i].cell, cell) == 0)
			sources[i].ask(call, sheet);
}
