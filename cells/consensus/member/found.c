#include "found.h"

#include <cell/internal/memory.h>
#include <cell/internal/random.h>
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Between two rounds; up to ten times that if they come to nothing. */
#define AGAIN_MS 100
/* After so many a founder gives up: who is promised to it may have better luck. */
#define ROUNDS_MAX 20
/* Then it waits up to so long. */
#define REST_MS 1000
/* A founder that did not answer so often has to be looked after by people. */
#define ROUNDS_PATIENT 50

static bool is_same(const uint8_t a[16], const uint8_t b[16])
{
	return memcmp(a, b, 16) == 0;
}

/* Of one store: the random part comes first, the number last. */
static bool is_of_one_founder(const uint8_t a[16], const uint8_t b[16])
{
	return memcmp(a, b, 12) == 0;
}

static bool is_newer(const uint8_t a[16], const uint8_t b[16])
{
	return is_of_one_founder(a, b) && memcmp(a + 12, b + 12, 4) > 0;
}

static void set_state(struct found *found, enum found_state state, const uint8_t cluster[16])
{
	struct found_record *record = &found->record;

	record->state = state;
	record->founder[0] = '\0';
	if (cluster)
		memcpy(record->cluster, cluster, sizeof record->cluster);
	else
		memset(record->cluster, 0, sizeof record->cluster);
	found->must_write = true;
	found->rounds = 0;
	found->is_doubted = false;
}

void found_init(struct found *found, const struct found_record *record, const char *name,
		bool is_wanted, uint64_t seed)
{
	*found = (struct found){
		.record = *record, .is_wanted = is_wanted, .last = FOUND_WAIT, .random = seed
	};
	(void)snprintf(found->name, sizeof found->name, "%s", name);
}

void found_deinit(struct found *found)
{
	free(found->nodes);
}

static struct found_node *node_find(const struct found *found, const char *name)
{
	for (size_t i = 0; i < found->n_nodes; i++)
		if (strcmp(found->nodes[i].name, name) == 0)
			return &found->nodes[i];
	return NULL;
}

int found_set_nodes(struct found *found, const char *const *names, size_t n)
{
	struct found_node *nodes = calloc(n ? n : 1, sizeof *nodes);

	if (!nodes)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct found_node *old = node_find(found, names[i]);

		if (old)
			nodes[i] = *old;
		(void)snprintf(nodes[i].name, sizeof nodes[i].name, "%s", names[i]);
	}
	free(found->nodes);
	found->nodes = nodes;
	found->n_nodes = n;
	return 0;
}

/* --- what to do ---------------------------------------------------------------------- */

static struct found_step order(struct found *found, enum found_order order)
{
	struct found_step step = { .order = order };

	memcpy(step.cluster, found->record.tried, sizeof step.cluster);
	for (size_t i = 0; i < found->n_nodes; i++)
		found->nodes[i].has_answered = false;
	found->last = order;
	return step;
}

static struct found_step wait_ms(struct found *found, uint64_t ms)
{
	found->last = FOUND_WAIT;
	return (struct found_step){ .order = FOUND_WAIT, .wait_ms = ms };
}

static struct found_step wait_again(struct found *found)
{
	unsigned slower = found->rounds++ / 8;

	return wait_ms(found, AGAIN_MS * (slower < 9 ? slower + 1 : 10));
}

static struct found_step begin_try(struct found *found)
{
	uint8_t *number = found->record.tried + 12;

	for (int i = 3; i >= 0 && ++number[i] == 0; i--)
		;
	for (size_t i = 0; i < found->n_nodes; i++)
		found->nodes[i].has_promised = false;
	set_state(found, FOUND_FOUNDING, found->record.tried);
	return order(found, FOUND_PROMISE);
}

static bool has_majority(const struct found *found)
{
	size_t n = 1; /* its own */

	for (size_t i = 0; i < found->n_nodes; i++)
		n += found->nodes[i].has_promised &&
		     strcmp(found->nodes[i].name, found->name) != 0;
	/* After a restart, the mesh is unknown until the first round. */
	return found->n_nodes && n > found->n_nodes / 2;
}

/* Of several founders the first by name goes on. */
static bool must_yield(const struct found *found)
{
	for (size_t i = 0; i < found->n_nodes; i++) {
		const struct found_node *node = &found->nodes[i];

		if (node->has_answered && node->role == CONSENSUS_ROLE_FOUNDING &&
		    strcmp(node->name, found->name) < 0)
			return true;
	}
	return false;
}

static struct found_step go_on_founding(struct found *found)
{
	if (!found->is_there && has_majority(found)) {
		set_state(found, FOUND_MEMBER, found->record.tried);
		found->record.has_founded = true;
		return order(found, FOUND_JOINED);
	}
	if (found->is_there || must_yield(found) || found->rounds >= ROUNDS_MAX) {
		set_state(found, FOUND_FREE, NULL);
		return order(found, FOUND_RELEASE);
	}
	if (found->last == FOUND_PROMISE)
		return wait_again(found);
	return order(found, FOUND_PROMISE);
}

/* Another node founds a cluster, or has: this one will join it soon. */
static bool has_rival(const struct found *found)
{
	return found->is_there || must_yield(found);
}

struct found_step found_next(struct found *found)
{
	const struct found_record *record = &found->record;

	if (record->state == FOUND_MEMBER)
		return order(found, FOUND_JOINED);
	if (record->state == FOUND_FOUNDING)
		return go_on_founding(found);
	if (!found->is_wanted && !found->is_doubted)
		return wait_ms(found, UINT64_MAX);
	if (found->last == FOUND_RELEASE)
		return wait_ms(found,
			       AGAIN_MS + (has_rival(found)
						   ? 0
						   : random_below(&found->random, REST_MS)));
	if (found->last != FOUND_ASK) {
		found->is_there = false;
		return order(found, FOUND_ASK);
	}
	found->is_doubted = false;
	if (found->is_wanted && record->state == FOUND_FREE && !found->is_there)
		return begin_try(found);
	return found->is_wanted ? wait_again(found) : wait_ms(found, UINT64_MAX);
}

/* --- what others say ----------------------------------------------------------------- */

/* The founder to whom this node is promised does not found that cluster any more. */
static bool frees_us(const struct found_record *record, const char *node,
		     const struct consensus_standing *standing)
{
	bool founds = standing->role == CONSENSUS_ROLE_FOUNDING ||
		      standing->role == CONSENSUS_ROLE_MEMBER;

	if (strcmp(node, record->founder) != 0 || standing->n_tried != 16)
		return false;
	if (founds && standing->n_cluster == 16 &&
	    is_same(standing->cluster, record->cluster))
		return false;
	return is_same(standing->tried, record->cluster) ||
	       is_newer(standing->tried, record->cluster);
}

void found_hear(struct found *found, const char *node,
		const struct consensus_standing *standing)
{
	const struct found_record *record = &found->record;
	struct found_node *from = node_find(found, node);

	if (!from)
		return;
	from->has_answered = true;
	from->role = standing->role;
	from->n_voteless = standing->role == CONSENSUS_ROLE_MEMBER && !standing->term
				   ? from->n_voteless + 1
				   : 0;
	if (standing->role == CONSENSUS_ROLE_MEMBER)
		found->is_there = true;
	if (record->state == FOUND_FOUNDING && standing->role == CONSENSUS_ROLE_PROMISED &&
	    standing->n_cluster == 16 && is_same(standing->cluster, record->cluster))
		from->has_promised = true;
	if (record->state != FOUND_PROMISED || strcmp(node, record->founder) != 0)
		return;
	found->rounds = 0;
	if (frees_us(record, node, standing))
		set_state(found, FOUND_FREE, NULL);
}

void found_serve_promise(struct found *found, const char *node,
			 const struct consensus_founding *in)
{
	struct found_record *record = &found->record;
	bool is_free = record->state == FOUND_FREE;

	if (in->n_cluster != 16)
		return;
	/* No founder asks for a later name than that of a cluster, but a leader does. */
	found_hear_cluster(found, in->cluster);
	if (record->state == FOUND_PROMISED)
		is_free = is_newer(in->cluster, record->cluster) ||
			  (*in->without && strcmp(in->without, record->founder) == 0);
	if (is_free) {
		set_state(found, FOUND_PROMISED, in->cluster);
		(void)snprintf(record->founder, sizeof record->founder, "%s", node);
	} else if (record->state == FOUND_PROMISED &&
		   !is_same(in->cluster, record->cluster)) {
		found->is_doubted = true;
	}
}

void found_serve_release(struct found *found, const struct consensus_founding *in)
{
	if (found->record.state == FOUND_PROMISED && in->n_cluster == 16 &&
	    is_same(in->cluster, found->record.cluster))
		set_state(found, FOUND_FREE, NULL);
}

int found_serve_invite(struct found *found, const uint8_t cluster[16], struct cell_error *err)
{
	if (found->record.state != FOUND_MEMBER) {
		set_state(found, FOUND_MEMBER, cluster);
		return 0;
	}
	if (is_same(found->record.cluster, cluster))
		return 0;
	return cell_fail(err, CELL_ALREADY_EXISTS, "%s is a member of another cluster",
			 found->name);
}

bool found_awaits(const struct found *found, const char *node)
{
	if (found->record.state == FOUND_PROMISED)
		return strcmp(found->record.founder, node) == 0;
	return found->record.state != FOUND_MEMBER && node_find(found, node);
}

void found_forget(struct found *found, const char *node)
{
	(void)snprintf(found->lost, sizeof found->lost, "%s", node);
	if (found->record.state == FOUND_PROMISED && strcmp(node, found->record.founder) == 0)
		set_state(found, FOUND_FREE, NULL);
}

bool found_lacks_vote(const struct found_record *record)
{
	return record->state == FOUND_MEMBER && !record->has_voted && !record->has_founded;
}

/* The step is random, so two survivors that both recover do not pass as one cluster. */
void found_succeed(struct found_record *record, uint32_t random)
{
	uint32_t number;

	memcpy(&number, record->cluster + 12, sizeof number);
	number = be32toh(number);
	number = htobe32(number + 1 + random % ((UINT32_MAX - number) / 64 + 1));
	memcpy(record->cluster + 12, &number, sizeof number);
	record->has_voted = true;
	record->has_founded = record->has_successor = false;
}

bool found_is_successor(const uint8_t cluster[16], const uint8_t old[16])
{
	return is_newer(cluster, old);
}

void found_hear_cluster(struct found *found, const uint8_t cluster[16])
{
	struct found_record *record = &found->record;

	if (record->state != FOUND_MEMBER || record->has_successor ||
	    !found_is_successor(cluster, record->cluster))
		return;
	record->has_successor = true;
	found->must_write = true;
}

void found_standing(const struct found *found, struct consensus_standing *ret_standing)
{
	static const enum consensus_role roles[] = {
		[FOUND_FREE] = CONSENSUS_ROLE_NO_MEMBER,
		[FOUND_PROMISED] = CONSENSUS_ROLE_PROMISED,
		[FOUND_FOUNDING] = CONSENSUS_ROLE_FOUNDING,
		[FOUND_MEMBER] = CONSENSUS_ROLE_MEMBER,
	};
	const struct found_record *record = &found->record;

	*ret_standing = (struct consensus_standing){
		.role = roles[record->state],
		.n_cluster = record->state == FOUND_FREE ? 0 : 16,
		.cluster = record->cluster,
		.member = record->member,
		.leader_node = "",
		.n_tried = 16,
		.tried = record->tried,
	};
}

/* A former member keeps others from founding, since its cluster may only be out of reach. */
static const char *former_member(const struct found *found)
{
	const char *name = NULL;

	for (size_t i = 0; i < found->n_nodes; i++) {
		const struct found_node *node = &found->nodes[i];

		if (!node->has_answered || node->role != CONSENSUS_ROLE_MEMBER)
			continue;
		if (node->n_voteless < ROUNDS_MAX / 2)
			return NULL;
		name = node->name;
	}
	return name;
}

void found_trouble(const struct found *found, char *text, size_t size)
{
	const struct found_record *record = &found->record;
	const char *former = former_member(found);
	size_t n = 0;

	*text = '\0';
	if (former) {
		(void)snprintf(
			text, size,
			"%s has the files of a former member, and no voter of its cluster answers: "
			"start them; if all are lost for good, run on that node: cell consensus reset",
			former);
		return;
	}
	if (record->state == FOUND_PROMISED && found->rounds > ROUNDS_PATIENT) {
		(void)snprintf(
			text, size,
			"%s began to found a cluster and does not answer: start it; if it "
			"is lost for good, run: cell consensus remove %s",
			record->founder, record->founder);
		return;
	}
	/* The answers of a round are known while it waits for the next. */
	if (record->state != FOUND_FOUNDING || found->rounds < ROUNDS_MAX / 2 ||
	    found->last != FOUND_WAIT)
		return;
	for (size_t i = 0; i < found->n_nodes; i++) {
		const struct found_node *node = &found->nodes[i];

		n += node->has_promised;
		if (!node->has_answered || node->has_promised ||
		    node->role != CONSENSUS_ROLE_PROMISED)
			continue;
		(void)snprintf(
			text, size,
			"%s is promised to an earlier cluster; if all of its members are lost, "
			"name the node that founded it: cell consensus remove NODE",
			node->name);
		return;
	}
	/* Removing a node from the mesh takes a majority, too. */
	(void)snprintf(
		text, size,
		"founding a cluster takes a majority of the mesh's %zu nodes, and %zu "
		"agreed: start the others; if they are gone for good, run: cell gateway leave",
		found->n_nodes, n + 1);
}
