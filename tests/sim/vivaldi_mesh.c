/*
 * All of what vivaldis do, without the network: nodes that measure their links, choose whom
 * to speak to, and say where they and others are, over a virtual clock; one parcel in twenty
 * is lost. `vivaldi_mesh N MINUTES` prints what N of them come to.
 */
#include "latency.h"
#include "sim.h"
#include "test.h"

#include "vivaldi/parcel.h"
#include "vivaldi/talk.h"

#include <cell/cell.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEP_MS 250
/* As the gateway does when nothing else uses a link. */
#define PING_MS 5000
#define LOSS    0.05
#define JITTER  0.1
/* Nodes that offer the same, for each. */
#define CANDIDATES 10

struct peer {
	struct nodes nodes;
	char name[24];
	uint64_t due_ms;
	const char *offers[CANDIDATES];
	char choice[NODE_NAME_MAX + 1]; /* of them, the last */
};

struct mesh {
	struct latency *truth;
	struct peer *peers;
	size_t n;
	uint64_t now_ms, random;
	uint64_t sent, flips, updates;
};

static void *must(void *memory)
{
	if (memory)
		return memory;
	perror("vivaldi_mesh");
	exit(1);
}

static size_t index_of(const char *name)
{
	return (size_t)strtoul(name + 1, NULL, 10);
}

static struct mesh mesh_new(size_t n, uint64_t seed)
{
	struct mesh mesh = { .truth = must(latency_internet(n, seed)),
			     .n = n,
			     .random = seed };

	mesh.peers = must(calloc(n, sizeof *mesh.peers));
	for (size_t i = 0; i < n; i++) {
		nodes_init(&mesh.peers[i].nodes, seed * 1000 + i);
		(void)snprintf(mesh.peers[i].name, sizeof mesh.peers[i].name, "n%zu", i);
	}
	for (size_t i = 0; i < n; i++) {
		for (size_t k = 0; k < n; k++)
			if (k != i)
				(void)must(
					nodes_add(&mesh.peers[i].nodes, mesh.peers[k].name));
		for (int k = 0; k < CANDIDATES; k++)
			mesh.peers[i].offers[k] =
				mesh.peers[(size_t)(chance(&mesh.random) * (double)n)].name;
	}
	return mesh;
}

static void mesh_free(struct mesh *mesh)
{
	for (size_t i = 0; i < mesh->n; i++)
		nodes_deinit(&mesh->peers[i].nodes);
	free(mesh->peers);
	latency_free(mesh->truth);
}

/* Does the nearest of those that offer the same change? */
static void choose(struct mesh *mesh, struct peer *peer)
{
	struct choice choices[CANDIDATES];

	(void)nodes_estimate(&peer->nodes);
	for (int i = 0; i < CANDIDATES; i++)
		choices[i].name = peer->offers[i];
	nodes_order(&peer->nodes, peer->name, choices, CANDIDATES);
	mesh->updates++;
	mesh->flips += strcmp(peer->choice, choices[0].name) != 0;
	(void)snprintf(peer->choice, sizeof peer->choice, "%s", choices[0].name);
}

static void ping(struct mesh *mesh, size_t from, size_t to)
{
	struct nodes *nodes = &mesh->peers[from].nodes;
	double ms =
		latency_ms(mesh->truth, from, to) * (1 + JITTER * chance_wait(&mesh->random));

	(void)nodes_measured(nodes, nodes_find(nodes, mesh->peers[to].name), ms,
			     mesh->now_ms);
}

static void say(struct mesh *mesh, size_t from, size_t to, enum parcel_kind kind)
{
	struct peer *speaker = &mesh->peers[from], *hearer = &mesh->peers[to];
	struct node *theirs = nodes_find(&speaker->nodes, hearer->name);
	struct node *ours = nodes_find(&hearer->nodes, speaker->name);
	uint8_t bytes[PARCEL_MAX];
	size_t len = parcel_write(&speaker->nodes, kind, theirs, mesh->now_ms, bytes);

	mesh->sent++;
	if (!theirs->is_linked) {
		theirs->is_linked = ours->is_linked = true;
		ping(mesh, from, to);
		ping(mesh, to, from);
	}
	if (chance(&mesh->random) < LOSS)
		return;
	cell_assert(parcel_read(&hearer->nodes, ours, bytes, len, mesh->now_ms) == (int)kind);
	choose(mesh, hearer);
	if (kind == PARCEL_ASK && talk_answers(ours, mesh->now_ms))
		say(mesh, to, from, PARCEL_TELL);
}

static void step(struct mesh *mesh, size_t i)
{
	struct peer *peer = &mesh->peers[i];
	const struct node *next;

	for (size_t k = 0; mesh->now_ms % PING_MS == 0 && k < peer->nodes.n; k++)
		if (peer->nodes.items[k]->is_linked)
			ping(mesh, i, index_of(peer->nodes.items[k]->name));
	if (peer->due_ms > mesh->now_ms)
		return;
	next = talk_next(&peer->nodes, mesh->now_ms);
	say(mesh, i, index_of(next->name), PARCEL_ASK);
	peer->due_ms = mesh->now_ms + talk_pause_ms(&peer->nodes);
}

static void run(struct mesh *mesh, unsigned minutes)
{
	uint64_t until = mesh->now_ms + minutes * UINT64_C(60000);

	for (; mesh->now_ms < until; mesh->now_ms += STEP_MS)
		for (size_t i = 0; i < mesh->n; i++)
			step(mesh, i);
}

/* ---- what comes of it ---------------------------------------------------------------------
 */

struct figures {
	double known, linked; /* parts of all ways */
	double error,
		guessed; /* medians: of all ways, and of those that were never measured */
};

static double median(double *values, size_t n)
{
	sim_sort(values, n);
	return n ? values[n / 2] : 0;
}

static struct figures measure(const struct mesh *mesh)
{
	size_t ways = mesh->n * (mesh->n - 1), n = 0, n_guessed = 0, linked = 0;
	double *errors = must(calloc(ways, sizeof *errors));
	double *guessed = must(calloc(ways, sizeof *guessed));
	struct figures figures;

	for (size_t i = 0; i < mesh->n; i++)
		for (size_t k = 0; k < mesh->peers[i].nodes.n; k++) {
			const struct node *node = mesh->peers[i].nodes.items[k];
			double ms = latency_ms(mesh->truth, i, index_of(node->name));

			linked += node->is_linked;
			if (node->way.rtt_ms <= 0)
				continue;
			errors[n++] = fabs(node->way.rtt_ms - ms) / ms;
			if (!node->way.is_measured)
				guessed[n_guessed++] = errors[n - 1];
		}
	figures = (struct figures){ (double)n / (double)ways, (double)linked / (double)ways,
				    median(errors, n), median(guessed, n_guessed) };
	free(errors);
	free(guessed);
	return figures;
}

TEST_DEFAULTS(.timeout_s = 30);

TEST(every_node_soon_knows_the_way_to_all_others)
{
	struct mesh mesh = mesh_new(40, 3);
	struct figures figures;

	run(&mesh, 3);
	figures = measure(&mesh);
	ck_assert_double_eq(figures.known, 1);
	ck_assert_double_le(figures.error, 0.1);
	ck_assert_double_le(figures.guessed, 0.25);
	mesh_free(&mesh);
}

TEST(settled_it_says_little_and_sends_nobody_to_and_fro)
{
	struct mesh mesh = mesh_new(40, 4);

	run(&mesh, 12);
	mesh.sent = mesh.flips = mesh.updates = 0;
	run(&mesh, 10);
	/* Two questions and two answers a minute, of each. */
	ck_assert_uint_le(mesh.sent, 10 * 5 * mesh.n);
	ck_assert_uint_ge(mesh.sent, 10 * 3 * mesh.n);
	ck_assert_uint_le(mesh.flips, mesh.updates / 100);
	mesh_free(&mesh);
}

int main(int argc, char **argv)
{
	struct mesh mesh;

	if (argc != 3)
		return test_run();
	mesh = mesh_new(strtoul(argv[1], NULL, 10), 1);
	printf("minute  known  linked  error  guessed  parcels/node/min  choices changed\n");
	for (unsigned minute = 1; minute <= strtoul(argv[2], NULL, 10); minute++) {
		struct figures figures;

		mesh.sent = mesh.flips = mesh.updates = 0;
		run(&mesh, 1);
		figures = measure(&mesh);
		printf("%6u  %4.0f%%  %5.0f%%  %.3f    %.3f  %16.1f  %14.2f%%\n", minute,
		       100 * figures.known, 100 * figures.linked, figures.error,
		       figures.guessed, (double)mesh.sent / (double)mesh.n,
		       100 * (double)mesh.flips / (double)mesh.updates);
	}
	mesh_free(&mesh);
	return 0;
}
