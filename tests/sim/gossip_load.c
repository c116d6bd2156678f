/*
 * What gossip costs, and how soon it finds out: beside what its authors publish (Das et al.
 * 2002, section 5; T is the protocol period, 1 s).
 *
 *	SIM_NODES=N    (default 100; then little is printed only if a bound is broken)
 *	SIM_LOSS=N     parcels lost, in thousandths (default 50)
 *	SIM_SEED=N
 *
 * Nodes die in silence here: no link that ends tells of it.
 */
#include "gossip_net.h"
#include "nucleus/gossip/gossip.h"

#include <math.h>

#define QUIET (60 * SECOND)

struct death {
	size_t who;
	uint64_t at;
	uint64_t first, all; /* suspected by one, by all: after so many ms */
	uint64_t first_dead, all_dead;
};

static struct death *deaths;
static size_t n_deaths;
static struct death **death_of; /* of each node; NULL = alive */
static uint8_t *views;          /* of each node, of each */
static size_t *n_away, *n_dead; /* that many do not take it for alive; take it for dead */
static size_t n_up;
static unsigned n_false, n_false_dead;

static void check_death(size_t who)
{
	struct death *death = death_of[who];

	if (!death)
		return;
	if (n_away[who] && !death->first)
		death->first = sim.now - death->at;
	if (n_away[who] == n_up && !death->all)
		death->all = sim.now - death->at;
	if (n_dead[who] && !death->first_dead)
		death->first_dead = sim.now - death->at;
	if (n_dead[who] == n_up && !death->all_dead)
		death->all_dead = sim.now - death->at;
}

static void set_view(const struct net_node *node, size_t who, enum gossip_state state)
{
	uint8_t *view = &views[node->index * net.n_nodes + who];

	n_away[who] += (state != GOSSIP_ALIVE) - (*view != GOSSIP_ALIVE);
	n_dead[who] += (state == GOSSIP_DEAD) - (*view == GOSSIP_DEAD);
	*view = (uint8_t)state;
	check_death(who);
}

static void see(struct net_node *node, const struct gossip_member *member, bool is_new)
{
	size_t who = net_index(member->name);

	(void)is_new;
	/* The first to suspect somebody alive, and anybody who takes him for dead. */
	n_false += !death_of[who] && member->state == GOSSIP_SUSPECTED && !n_away[who];
	n_false_dead += !death_of[who] && member->state == GOSSIP_DEAD;
	set_view(node, who, member->state);
}

static void die(struct net_node *node)
{
	struct death *death = &deaths[n_deaths++];

	*death = (struct death){ .who = node->index, .at = sim.now };
	net_kill(node);
	n_up--;
	for (size_t i = 0; i < net.n_nodes; i++)
		set_view(node, i, GOSSIP_ALIVE);
	death_of[node->index] = death;
}

/* Some die, one after the other; those whom nobody suspects just now. */
static void let_die(size_t n)
{
	while (n > 0) {
		struct net_node *node = &net.nodes[draw(net.n_nodes)];

		net_run(500 + draw(SECOND));
		if (!node->gossip || n_away[node->index])
			continue;
		die(node);
		n--;
	}
	net_run(100 * SECOND);
}

/* ---- figures ------------------------------------------------------------------------ */

static int is_longer(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

struct times {
	double mean, median, p99;
};

/* In periods; of the member at OFFSET of each death, less that at FROM. */
static struct times times(size_t offset, size_t from)
{
	uint64_t *all = calloc(n_deaths, sizeof *all);
	struct times times = { 0 };

	if (!all)
		abort();
	for (size_t i = 0; i < n_deaths; i++) {
		const char *death = (const char *)&deaths[i];

		all[i] = *(const uint64_t *)(death + offset);
		claim(all[i], "the death of node%zu is not known to all", deaths[i].who);
		if (from)
			all[i] -= *(const uint64_t *)(death + from);
		times.mean += (double)all[i] / SECOND / (double)n_deaths;
	}
	qsort(all, n_deaths, sizeof *all, is_longer);
	times.median = (double)all[n_deaths / 2] / SECOND;
	times.p99 = (double)all[n_deaths * 99 / 100] / SECOND;
	free(all);
	return times;
}

static bool is_table;

static void row(const char *what, const char *measured, double value, const char *bound,
		double most)
{
	if (is_table)
		printf("| %-38s | %-28s | %-32s |\n", what, measured, bound);
	claim(value <= most, "%s: %s, not within %s", what, measured, bound);
}

static void row_times(const char *what, struct times times, double value, const char *bound,
		      double most)
{
	char text[80];

	snprintf(text, sizeof text, "%.2f  %.2f  %.2f", times.mean, times.median, times.p99);
	row(what, text, value, bound, most);
}

static void row_number(const char *what, double value, const char *published, double most)
{
	char text[80], bound[80];

	snprintf(text, sizeof text, "%.2f", value);
	snprintf(bound, sizeof bound, "%s%.2f", published, most);
	row(what, text, value, bound, most);
}

#define SINCE(a, b) times(offsetof(struct death, a), offsetof(struct death, b))

static void print_times(void)
{
	double log_n = log((double)net.n_nodes), size = fmax(1, log10((double)net.n_nodes));
	struct times first = SINCE(first, who), all = SINCE(all, first);
	struct times dead = SINCE(first_dead, first), all_dead = SINCE(all_dead, first_dead);
	char bound[80];

	row_times("first suspicion, T", first, first.mean, "mean e/(e-1) = 1.58", 1.582);
	snprintf(bound, sizeof bound, "O(log n): ln n = %.1f", log_n);
	row_times("from then until all know, T", all, all.p99, bound, log_n);
	snprintf(bound, sizeof bound, "Lifeguard: %.0f to %.0f", 4 * size, 24 * size);
	row_times("from suspicion to the first death, T", dead, dead.p99, bound, 24 * size);
	snprintf(bound, sizeof bound, "O(log n): ln n = %.1f", log_n);
	row_times("from then until all know, T", all_dead, all_dead.median, bound, log_n);
}

/* Of a minute in which nobody died. */
static void print_load(uint64_t n_sent, uint64_t n_bytes)
{
	double node_seconds = (double)net.n_nodes * QUIET / SECOND;
	double ok = 1 - sim.weather.loss_percent / 100;
	/* That neither the ping nor any of three helpers gets through (section 5.2). */
	double mistake = (1 - pow(ok, 2)) * pow(1 - pow(ok, 4), 3) * M_E / (M_E - 1);

	row_number("false suspicions per node and hour", n_false / node_seconds * 3600,
		   "at most ", mistake * 3600);
	row_number("false deaths per node and hour", n_false_dead / node_seconds * 3600, "",
		   0);
	/* Ping and ack, four parcels by each helper if that fails, and three each 200 ms. */
	row_number("parcels sent per node and second", (double)n_sent / node_seconds,
		   "constant: at most ", 2 + (1 - pow(ok, 2)) * 12 + 15);
	row_number("bytes sent per node and second", (double)n_bytes / node_seconds,
		   "constant: at most ", (17 + (1 - pow(ok, 2)) * 12) * GOSSIP_PARCEL_MAX);
}

static void sum(uint64_t *ret_sent, uint64_t *ret_bytes)
{
	*ret_sent = *ret_bytes = 0;
	for (size_t i = 0; i < net.n_nodes; i++) {
		*ret_sent += net.nodes[i].n_sent;
		*ret_bytes += net.nodes[i].bytes_sent;
	}
}

int main(void)
{
	size_t n = sim_setting("SIM_NODES", 100), n_die = n < 1000 ? n / 4 : 100;
	uint64_t sent, bytes, sent_before, bytes_before;

	is_table = getenv("SIM_NODES") != NULL;
	deaths = calloc(n_die, sizeof *deaths);
	death_of = calloc(n, sizeof(struct death *));
	views = calloc(n, n);
	n_away = calloc(n, sizeof *n_away);
	n_dead = calloc(n, sizeof *n_dead);
	if (!deaths || !death_of || !views || !n_away || !n_dead)
		abort();

	net_open(sim_setting("SIM_SEED", 1), n);
	n_up = n;
	sim.weather.loss_percent = (double)sim_setting("SIM_LOSS", 50) / 10;
	net_settle(20 * SECOND);
	net_run(10 * SECOND);
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < n; k++)
			if (i != k)
				set_view(&net.nodes[i], k,
					 net_view(&net.nodes[i], &net.nodes[k]));
	net.on_member = see;

	sum(&sent_before, &bytes_before);
	net_run(QUIET);
	sum(&sent, &bytes);
	if (is_table)
		printf("%zu nodes, %.1f %% loss, delays up to %u ms, seed %" PRIu64
		       "\n\n| %-38s | %-28s | %-32s |\n|---|---|---|\n",
		       n, sim.weather.loss_percent, (unsigned)sim.weather.delay, sim.seed, "",
		       "measured (mean median p99)", "published");
	print_load(sent - sent_before, bytes - bytes_before);
	let_die(n_die);
	print_times();

	net_close();
	free(deaths);
	free(death_of);
	free(views);
	free(n_away);
	free(n_dead);
	return 0;
}
