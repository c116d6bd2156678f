#include "judge.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

const char judge_untrusted[] =
	"it and this node must list each other under `replicas` in node.conf";

struct judging {
	const struct judge_report *reports;
	size_t n_reports;
	struct cell_arena *arena;
	struct celldb_copy *copies;
	const char **troubles;
	size_t n_copies, n_troubles;
	bool has_failed;
};

static const struct upkeep_known *known_of(const struct judge_report *report,
					   const char *database)
{
	for (size_t i = 0; !report->silence && i < report->report.n_databases; i++)
		if (strcmp(report->report.databases[i].database, database) == 0)
			return &report->report.databases[i];
	return NULL;
}

/* Who knows best which nodes should have a copy: the leader, else who has come furthest. */
static const struct upkeep_known *best_of(const struct judging *j, const char *database)
{
	const struct upkeep_known *best = NULL;

	for (size_t i = 0; i < j->n_reports; i++) {
		const struct upkeep_known *known = known_of(&j->reports[i], database);

		if (known && (!best || !best->n_nodes || known->index > best->index ||
			      (known->index == best->index &&
			       known->state == CELLDB_COPY_STATE_LEADER)))
			best = known;
	}
	return best;
}

static struct celldb_copy copy_of(const struct judging *j, const char *database,
				  const char *node)
{
	struct celldb_copy copy = { .database = database,
				    .node = node,
				    .trouble = judge_untrusted };

	for (size_t i = 0; i < j->n_reports; i++) {
		const struct judge_report *report = &j->reports[i];
		const struct upkeep_known *known = known_of(report, database);

		if (strcmp(report->node, node) != 0)
			continue;
		copy.trouble = known ? known->trouble : "";
		if (report->silence)
			copy.trouble = report->silence;
		copy.index = known ? known->index : 0;
		copy.lag = known ? known->lag : 0;
		if (!report->silence)
			copy.state = known && known->state ? known->state
							   : CELLDB_COPY_STATE_COPYING;
	}
	return copy;
}

static void trouble_add(struct judging *j, const char *text)
{
	const char **item = text ? array_push(j->arena, j->troubles, j->n_troubles) : NULL;

	if (item)
		*item = text;
	j->has_failed = j->has_failed || !item;
}

/* The worst that there is to say of a database with these N COPIES. */
static void trouble_find(struct judging *j, const struct celldb_copy *copies, size_t n)
{
	const struct celldb_copy *down = NULL, *behind = NULL, *leader = NULL,
				 *untrusted = NULL;
	const char *name = copies->database;
	size_t n_up = 0;

	for (const struct celldb_copy *copy = copies + n; copy-- > copies;) {
		n_up += copy->state != CELLDB_COPY_STATE_DOWN;
		if (copy->trouble == judge_untrusted)
			untrusted = copy;
		else if (copy->state == CELLDB_COPY_STATE_DOWN)
			down = copy;
		else if (copy->lag > JUDGE_LAG_MAX)
			behind = copy;
		if (copy->state == CELLDB_COPY_STATE_LEADER ||
		    copy->state == CELLDB_COPY_STATE_ALONE)
			leader = copy;
	}
	if (untrusted)
		trouble_add(j, cell_arena_printf(j->arena,
						 "%s holds database %s: %s; if it was removed, "
						 "see: cell health consensus",
						 untrusted->node, name, judge_untrusted));
	else if (!leader && n_up <= n / 2)
		trouble_add(j, cell_arena_printf(
				       j->arena,
				       "database %s has no majority: %zu of %zu copies "
				       "answer; start the others, or see cell-replication(7)",
				       name, n_up, n));
	else if (!leader)
		trouble_add(j,
			    cell_arena_printf(
				    j->arena,
				    "database %s has no leader: see `cell consensus status`",
				    name));
	else if (down)
		trouble_add(
			j,
			cell_arena_printf(
				j->arena,
				"the copy of database %s on %s is down: start that node; if it is lost, "
				"see cell-servers(7), or run `cell consensus remove %s`",
				name, down->node, down->node));
	else if (behind)
		trouble_add(j, cell_arena_printf(
				       j->arena,
				       "the copy of database %s on %s is far behind: see "
				       "`cell db replicas`",
				       name, behind->node));
}

/* Add those that KNOWN names to *N NODES. */
static void nodes_add(struct judging *j, const struct upkeep_known *known,
		      const char ***nodes, size_t *n)
{
	for (size_t i = 0; known && i < known->n_nodes; i++) {
		const char **node;

		if (strings_have(*nodes, *n, known->nodes[i]))
			continue;
		node = array_push(j->arena, *nodes, *n);
		if (node)
			*node = known->nodes[i];
		j->has_failed = j->has_failed || !node;
	}
}

/* Gossip has no leader: each node says who has a copy, and how far it is behind itself. */
static void database_add(struct judging *j, const char *database)
{
	const struct upkeep_known *best = best_of(j, database);
	bool is_gossip = best->state == CELLDB_COPY_STATE_PEER;
	size_t first = j->n_copies, n = 0;
	const char **nodes = NULL;

	nodes_add(j, best, &nodes, &n);
	for (size_t i = 0; is_gossip && i < j->n_reports; i++)
		nodes_add(j, known_of(&j->reports[i], database), &nodes, &n);
	strings_sort(nodes, n);
	for (size_t i = 0; i < n; i++) {
		struct celldb_copy *copy = array_push(j->arena, j->copies, j->n_copies);

		if (!copy) {
			j->has_failed = true;
			return;
		}
		*copy = copy_of(j, database, nodes[i]);
		if (copy->state != CELLDB_COPY_STATE_DOWN && best->index > copy->index)
			copy->lag = best->index - copy->index;
	}
	if (n && !is_gossip)
		trouble_find(j, j->copies + first, n);
}

static int by_version(const void *a, const void *b)
{
	return strverscmp(*(const char *const *)a, *(const char *const *)b);
}

bool judge_copies(const struct judge_report *reports, size_t n, struct celldb_copy_list *ret,
		  struct cell_arena *arena)
{
	struct judging j = { .reports = reports, .n_reports = n, .arena = arena };
	const char **names = NULL, **name;
	size_t n_names = 0;

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; !reports[i].silence && k < reports[i].report.n_databases;
		     k++) {
			const char *database = reports[i].report.databases[k].database;

			if (strings_have(names, n_names, database))
				continue;
			if (!(name = array_push(arena, names, n_names)))
				return false;
			*name = database;
		}
	if (n_names)
		qsort((void *)names, n_names, sizeof *names, by_version);
	for (size_t i = 0; i < n_names; i++)
		database_add(&j, names[i]);
	*ret = (struct celldb_copy_list){ .n_copies = j.n_copies,
					  .copies = j.copies,
					  .n_troubles = j.n_troubles,
					  .troubles = j.troubles };
	return !j.has_failed;
}

/* ---- hashes ---- */

/* How many copies are sound, and have HASH. */
static size_t votes_of(const struct upkeep_hash *const *hashes, size_t n,
		       const struct upkeep_hash *hash)
{
	size_t votes = 0;

	for (size_t i = 0; hash && hash->n_hash && i < n; i++)
		votes += hashes[i] && hashes[i]->n_hash == hash->n_hash &&
			 memcmp(hashes[i]->hash, hash->hash, hash->n_hash) == 0;
	return votes;
}

enum judge_verdict judge_hash(const struct upkeep_hash *const *hashes, size_t n, size_t i)
{
	size_t own = votes_of(hashes, n, hashes[i]), most = 0, n_sound = 0;

	for (size_t k = 0; k < n; k++) {
		size_t votes = votes_of(hashes, n, hashes[k]);

		n_sound += votes > 0;
		if (votes > most)
			most = votes;
	}
	if (own && (own > n / 2 || own == n_sound))
		return JUDGE_AGREES;
	return most > n / 2 || (!own && n_sound) ? JUDGE_DIFFERS : JUDGE_SPLIT;
}
