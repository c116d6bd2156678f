/*
 * A member that says whatever it likes of everybody, all the time. Nobody is ever taken for
 * dead, and rarely for slow; and when it stops, all is well at once.
 *
 *	SIM_SEED=N    another run
 */
#include "gossip_net.h"
#include "nucleus/gossip/inside.h"

static unsigned n_changes[4];

static void count(struct net_node *node, const struct gossip_member *member, bool is_new)
{
	(void)node;
	(void)is_new;
	n_changes[member->state]++;
}

/* Of anybody: of his incarnation, of one that he has not, or of one that nobody can have. */
static struct gossip_item lie(const struct net_node *liar)
{
	const struct net_node *victim = &net.nodes[draw(net.n_nodes)];
	const struct net_node *accuser = &net.nodes[draw(net.n_nodes)];
	uint64_t incarnation = gossip_find(liar->gossip, victim->name)->incarnation;
	uint64_t more[] = { 0, 0, 1, 1 << 20, INCARNATION_MAX - 1 - incarnation };

	return (struct gossip_item){
		.kind = (int)draw(ITEM_QUESTION + 1),
		.incarnation = incarnation + more[draw(5)],
		.name = victim->name,
		.name_size = strlen(victim->name),
		.accuser = accuser->name,
		.accuser_size = strlen(accuser->name),
	};
}

static void send_lies(struct net_node *liar)
{
	struct net_node *to = &net.nodes[draw(net.n_nodes - 1)];
	uint64_t incarnation = gossip_find(liar->gossip, to->name)->incarnation;
	uint8_t bytes[GOSSIP_PARCEL_MAX];
	struct gossip_writer writer = { .bytes = bytes, .max = sizeof bytes };
	struct gossip_parcel parcel = {
		.kind = (int)draw(PARCEL_GOODBYE),
		.number = (uint32_t)draw(UINT32_MAX),
		.incarnation = gossip_find(liar->gossip, liar->name)->incarnation,
		.state = (enum gossip_state)draw(4),
		.your_incarnation = incarnation + draw(3),
	};
	struct gossip_item item;

	gossip_write_head(&writer, &parcel);
	do
		item = lie(liar);
	while (gossip_write_item(&writer, &item));
	net_send(liar, to->name, bytes, writer.used);
}

static void liar_harms_nobody(uint64_t seed, size_t n)
{
	size_t n_wrong = 0, n_views = 0;

	net_open(seed, n);
	net.on_member = count;
	net_run(10 * SECOND);
	memset(n_changes, 0, sizeof n_changes);
	for (int i = 0; i < 60 * 20; i++) {
		send_lies(&net.nodes[n - 1]);
		net_run(50);
		for (size_t k = 0; k + 1 < n; k++) {
			const struct net_node *who = &net.nodes[draw(n - 1)];

			n_wrong += net_view(who, &net.nodes[k]) != GOSSIP_ALIVE;
			n_views++;
		}
	}
	claim(!n_changes[GOSSIP_DEAD] && !n_changes[GOSSIP_LEFT], "%u dead, %u gone",
	      n_changes[GOSSIP_DEAD], n_changes[GOSSIP_LEFT]);
	claim(n_wrong <= n_views / 50, "%zu of %zu views were wrong", n_wrong, n_views);
	net_settle(SECOND);
	claim(net_agrees(), "it has a lasting effect");
	net_close();
}

int main(void)
{
	uint64_t seed = sim_setting("SIM_SEED", 0);

	liar_harms_nobody(seed, 3);
	liar_harms_nobody(seed, 10);
	liar_harms_nobody(seed, 50);
	return 0;
}
