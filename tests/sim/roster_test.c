/*
 * Owners let nodes in, remove them, or leave with theirs, wherever they happen to sit; links
 * come and go, and what is under way arrives in any order, or twice. When all is quiet, those
 * who trust each other have the same list, but for removals that are pending. Then the same
 * with a removed node that goes on stating things wherever it is still believed: it gets
 * nobody in where its removal is known. Last, a minority says what it likes about the others:
 * they all stay, under their names.
 *
 *	SIM_SEEDS=N    how many runs (default 50)
 *	SIM_SEED=N     only this one
 */
#include "gateway/roster/roster.h"
#include "gateway/roster/inside.h"
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES     5
#define FRIENDS   4 /* keys that the removed node brings along */
#define STEPS     120
#define WAITS_MAX 512
#define QUIET_MAX 40

struct world {
	uint64_t now_ms;
	struct identity identity[NODES + FRIENDS];
	struct roster *roster[NODES];
	bool is_cut[NODES][NODES];
};

static void fail(const struct world *world, const char *text, int a, int b)
{
	for (int node = 0; node < NODES; node++)
		for (size_t i = 0; i < roster_count(world->roster[node]); i++) {
			const struct roster_member *it = roster_at(world->roster[node], i);

			printf("  at %d: %-6s version %u %s by %02x, card %llu\n", node,
			       it->name, it->statement.version,
			       it->statement.is_removed ? "removed" : "member",
			       it->statement.by[0], (unsigned long long)it->card.version);
		}
	claim(false, "%s (nodes %d and %d)", text, a, b);
}

static void name_of(char out[8], int node)
{
	(void)snprintf(out, 8, "node%d", node);
}

static struct roster_addresses any_addresses(void)
{
	struct roster_addresses addresses = { .n = 1 };

	(void)snprintf(addresses.at[0], sizeof addresses.at[0], "10.0.0.%u:7411",
		       (unsigned)draw(250));
	return addresses;
}

/* ---- links ---------------------------------------------------------------------- */

static bool are_linked(const struct world *world, int a, int b)
{
	return a != b && !world->is_cut[a][b] &&
	       roster_trusts(world->roster[a], world->identity[b].key) &&
	       roster_trusts(world->roster[b], world->identity[a].key);
}

struct sender {
	struct world *world;
	int from, to;
};

/* With such waits, each message under way is as likely as any other to come next. */
static void on_send(void *userdata, const uint8_t *bytes, size_t len)
{
	const struct sender *sender = userdata;

	if (sim.n_events < WAITS_MAX)
		sim_post_copy(sim.now + (uint64_t)(chance_wait(&draw_state) * 1e6),
			      (unsigned)sender->from, (unsigned)sender->to, bytes, len);
}

static void greet(struct world *world, int from, int to)
{
	static uint8_t bytes[ROSTER_RECORD_MAX];

	if (are_linked(world, from, to))
		on_send(&(struct sender){ world, from, to }, bytes,
			roster_digest(world->roster[from], bytes));
}

/* One of those under way, whichever; perhaps it comes again. */
static void deliver(struct world *world, bool may_repeat)
{
	struct sim_event message;
	struct sender back;
	struct cell_error err;

	claim(sim_next(SIM_NEVER, &message));
	back = (struct sender){ world, (int)message.to, (int)message.from };
	if (may_repeat && draw(8) == 0)
		on_send(&(struct sender){ world, back.to, back.from }, message.data,
			message.len);
	if (are_linked(world, back.to, back.from) &&
	    roster_take(world->roster[back.from], message.data, message.len, world->now_ms,
			on_send, &back, &err) < 0)
		fail(world, err.text, back.to, back.from);
	free(message.data);
}

/* ---- what owners do ------------------------------------------------------------- */

static void let_in(struct world *world, int host, int guest)
{
	static uint8_t bytes[ROSTER_RECORD_MAX];
	struct roster_addresses addresses = any_addresses();
	struct cell_error err;
	char name[8];
	size_t len;

	name_of(name, guest);
	if (host == guest || roster_add(world->roster[host], world->identity[guest].key, name,
					&addresses, world->now_ms, NULL, &err) < 0)
		return;
	len = roster_welcome(world->roster[host], world->identity[guest].key, bytes);
	if (roster_join(world->roster[guest], world->identity[host].key, bytes, len, &err) <
	    0)
		fail(world, err.text, host, guest);
}

static void leave(struct world *world, int node)
{
	static uint8_t bytes[ROSTER_RECORD_MAX];
	bool is_linked[NODES];
	size_t len;

	for (int i = 0; i < NODES; i++)
		is_linked[i] = are_linked(world, node, i);
	len = roster_leave(world->roster[node], world->now_ms, bytes);
	for (int i = 0; i < NODES; i++) {
		struct sender nobody = { world, i, i };

		if (is_linked[i] && roster_take(world->roster[i], bytes, len, world->now_ms,
						on_send, &nobody, NULL) < 0)
			fail(world, "a farewell makes no sense", node, i);
	}
}

static void owner_step(struct world *world)
{
	int a = (int)draw(NODES), b = (int)draw(NODES);
	struct roster_addresses addresses = any_addresses();
	char name[8];

	name_of(name, b);
	switch (draw(12)) {
	case 0:
		if (!roster_trusts(world->roster[a], world->identity[b].key))
			let_in(world, a, b);
		break;
	case 1:
		for (int i = 0; i < NODES; i++)
			if (draw(3) == 0)
				(void)roster_remove(world->roster[i], name, world->now_ms,
						    NULL, NULL);
		break;
	case 2: (void)roster_move(world->roster[a], &addresses, world->now_ms, NULL); break;
	case 3: world->is_cut[a][b] = world->is_cut[b][a] = draw(2); break;
	case 4:
		if (draw(4) == 0)
			leave(world, a);
		break;
	case 5: (void)roster_keep(world->roster[a], name, NULL, NULL); break;
	default: greet(world, a, b);
	}
}

/* ---- when all is quiet ---------------------------------------------------------- */

static uint64_t revisions(const struct world *world)
{
	uint64_t sum = 0;

	for (int i = 0; i < NODES; i++)
		sum += roster_revision(world->roster[i]);
	return sum;
}

static void settle(struct world *world)
{
	uint64_t before;
	int rounds = 0;

	memset(world->is_cut, 0, sizeof world->is_cut);
	do {
		before = revisions(world);
		for (int a = 0; a < NODES; a++)
			for (int b = 0; b < NODES; b++)
				greet(world, a, b);
		while (sim.n_events)
			deliver(world, false);
		if (rounds++ == QUIET_MAX)
			fail(world, "it never gets quiet", 0, 0);
	} while (revisions(world) != before);
}

/* What A knows of who belongs, B knows. */
static void check_same(const struct world *world, int a, int b)
{
	for (size_t i = 0; i < roster_count(world->roster[a]); i++) {
		const struct roster_member *here = roster_at(world->roster[a], i);
		const struct roster_member *there = roster_find(world->roster[b], here->key);

		if (here->statement.is_removed || roster_signed(here))
			continue;
		if (!there || there->statement.is_removed)
			fail(world, "one knows a member that the other does not", a, b);
		if (strcmp(here->name, there->name) != 0)
			fail(world, "a member has two names", a, b);
		if (here->card.version != there->card.version)
			fail(world, "a member listens at two places", a, b);
		if (roster_find_name(world->roster[a], here->name) != here)
			fail(world, "a name has two members", a, b);
	}
}

static void check_all(const struct world *world)
{
	for (int a = 0; a < NODES; a++)
		for (int b = 0; b < NODES; b++)
			if (are_linked(world, a, b))
				check_same(world, a, b);
}

/* ---- runs ----------------------------------------------------------------------- */

static void begin(struct world *world, uint64_t seed)
{
	memset(world, 0, sizeof *world);
	sim_begin(seed);
	world->now_ms = 1000;
	for (int i = 0; i < NODES + FRIENDS; i++) {
		uint8_t secret[IDENTITY_KEY_SIZE] = { 0 };

		/* Also the order of the keys differs from run to run. */
		for (int j = 0; j < 8; j++)
			secret[j] = (uint8_t)draw(256);
		secret[8] = (uint8_t)i;
		identity_from_seed(&world->identity[i], secret);
	}
	for (int i = 0; i < NODES; i++) {
		struct roster_addresses addresses = any_addresses();
		char name[8];

		name_of(name, i);
		if (roster_new(&world->roster[i], &world->identity[i], name, world->now_ms,
			       NULL, NULL, NULL) < 0 ||
		    roster_move(world->roster[i], &addresses, world->now_ms, NULL) < 0)
			fail(world, "no roster", i, i);
	}
}

static void end(struct world *world)
{
	for (int i = 0; i < NODES; i++)
		roster_free(world->roster[i]);
}

/* A node that blocks another does not hear whom that one lets in. */
static void unblock_all(struct world *world)
{
	char name[8];

	for (int a = 0; a < NODES; a++)
		for (int b = 0; b < NODES; b++) {
			name_of(name, b);
			(void)roster_keep(world->roster[a], name, NULL, NULL);
		}
}

static void run_owners(struct world *world, uint64_t seed)
{
	begin(world, seed);
	for (int i = 1; i < NODES; i++)
		let_in(world, (int)draw((uint64_t)i), i);
	for (sim.step = 0; sim.step < STEPS; sim.step++) {
		world->now_ms += draw(50);
		owner_step(world);
		if (sim.n_events && draw(2))
			deliver(world, true);
	}
	settle(world);
	unblock_all(world);
	settle(world);
	check_all(world);
	end(world);
}

static void tell(struct world *world, int to, struct roster_member *said,
		 const struct identity *by)
{
	static uint8_t bytes[ROSTER_RECORD_MAX];
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);
	struct sender nobody = { world, 0, 0 };

	statement_sign(said, by);
	cell_write_u8(&writer, 2);
	cell_write_u8(&writer, 3);
	item_write(&writer, ITEM_STATEMENT, said);
	if (roster_take(world->roster[to], bytes, (size_t)(writer.at - bytes), world->now_ms,
			on_send, &nobody, NULL) < 0)
		fail(world, "an honest signature is refused", 0, to);
}

/* Node 0 is removed, and has the keys of its friends. One of them says that one belongs. */
static void intrigue(struct world *world, int victim)
{
	int who = (int)draw(FRIENDS + 1), whom = (int)draw(FRIENDS + 1);
	const struct identity *by = &world->identity[who ? NODES + who - 1 : 0];
	struct roster_member said = { .statement = { .version = 1 + (uint32_t)draw(6),
						     .changed_ms = draw(2000) } };

	if (!roster_trusts(world->roster[victim], by->key))
		return;
	memcpy(said.key, world->identity[whom ? NODES + whom - 1 : 0].key, sizeof said.key);
	(void)snprintf(said.name, sizeof said.name, "evil%d", whom);
	tell(world, victim, &said, by);
}

static void run_intrigue(struct world *world, uint64_t seed)
{
	begin(world, seed);
	for (int i = 1; i < NODES; i++)
		let_in(world, (int)draw((uint64_t)i), i);
	settle(world);
	for (int i = 1; i < NODES - 1; i++)
		(void)roster_remove(world->roster[i], "node0", world->now_ms, NULL, NULL);
	for (sim.step = 0; sim.step < STEPS; sim.step++) {
		int a = 1 + (int)draw(NODES - 1), b = 1 + (int)draw(NODES - 1);

		intrigue(world, 2 + (int)draw(NODES - 2));
		if (draw(30) == 0)
			greet(world, a, b);
		if (sim.n_events && draw(4) == 0)
			deliver(world, true);
	}
	settle(world);
	/* The friends may have spoilt the majority at the last node: then it joins anew. */
	if (roster_others(world->roster[NODES - 1]) > NODES - 1) {
		let_in(world, 1, NODES - 1);
		settle(world);
	}
	for (int i = 1; i < NODES; i++) {
		for (int j = 1; j < NODES; j++)
			if (i != j && !are_linked(world, i, j))
				fail(world, "an honest node is out", i, j);
		if (roster_trusts(world->roster[i], world->identity[0].key))
			fail(world, "a removed node is in again", i, 0);
		for (int j = 0; j < FRIENDS; j++)
			if (roster_trusts(world->roster[i], world->identity[NODES + j].key))
				fail(world, "a removed node's friend is in", i, j);
	}
	check_all(world);
	end(world);
}

/* Node 0 or 1 removes one of the others, renames it, or gives its name to a friend. */
static void slander(struct world *world)
{
	struct roster_member said = { .statement = { .version = 1 + (uint32_t)draw(9) } };
	int whom = 2 + (int)draw(NODES + FRIENDS - 2), to = 2 + (int)draw(NODES - 2);

	said.statement.is_removed = draw(2);
	said.statement.changed_ms = draw(2000);
	memcpy(said.key, world->identity[whom].key, sizeof said.key);
	name_of(said.name, (int)draw(NODES + 1));
	tell(world, to, &said, &world->identity[draw(2)]);
}

static void run_minority(struct world *world, uint64_t seed)
{
	begin(world, seed);
	for (int i = 1; i < NODES; i++)
		let_in(world, (int)draw((uint64_t)i), i);
	settle(world);
	for (sim.step = 0; sim.step < STEPS / 4; sim.step++)
		slander(world);
	settle(world);
	for (int a = 2; a < NODES; a++)
		for (int b = 2; b < NODES; b++) {
			char name[8];

			name_of(name, b);
			if (roster_find_name(world->roster[a], name) !=
			    roster_find(world->roster[a], world->identity[b].key))
				fail(world, "a minority has removed or renamed a node", a, b);
		}
	end(world);
}

int main(void)
{
	static struct world world;

	sim_each_seed(seed, 50)
	{
		run_owners(&world, seed);
		run_intrigue(&world, seed);
		run_minority(&world, seed);
	}
	return 0;
}
