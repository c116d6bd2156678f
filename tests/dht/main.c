/* dht-sim: the figures of a simulated DHT. */
#include "scenes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define SITES 490

static int usage(FILE *file, int status)
{
	fprintf(file,
		"usage: dht-sim [-n NODES] [-s SEED] [-d PATHS] [-H HOURS] [-l RTT.csv] SCENE...\n\n"
		"NODES (1000) join through one address and store 2,000 values. Each scene starts\n"
		"from there. Lookups begin with PATHS (3) disjoint paths. Churn lasts HOURS (24).\n"
		"RTT.csv is a square of round trips in ms; without it they are made up.\n"
		"Exits 1 if a figure misses its bound.\n\n");
	for (const struct scene *scene = scenes; scene->name; scene++)
		fprintf(file, "  %-12s %s\n", scene->name, scene->summary);
	fprintf(file, "  %-12s all of these\n", "all");
	return status;
}

static bool is_chosen(const struct scene *scene, const char *name)
{
	return strcmp(name, "all") == 0 || strcmp(name, scene->name) == 0;
}

static bool is_known(const char *name)
{
	for (const struct scene *scene = scenes; scene->name; scene++)
		if (is_chosen(scene, name))
			return true;
	return false;
}

/* In a process of its own, so that the next scene finds the stage as it was. */
static bool play(struct stage *stage, const struct scene *scene)
{
	int status;
	pid_t pid;

	printf("%s: %s\n", scene->name, scene->summary);
	(void)fflush(stdout);
	pid = fork();
	if (pid == 0) {
		scene->run(stage);
		_exit(stage->n_missed > 0);
	}
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

int main(int argc, char **argv)
{
	struct stage stage = { .n_values = 2000, .n_gets = 20000, .hours = 24 };
	unsigned n_nodes = 1000, paths = KAD_ALPHA;
	struct latency *latency;
	const char *file = NULL;
	bool is_met = true;
	uint64_t seed = 1;

	for (int option; (option = getopt(argc, argv, "n:s:d:H:l:h")) != -1;) {
		switch (option) {
		case 'n': n_nodes = (unsigned)strtoul(optarg, NULL, 10); break;
		case 's': seed = strtoull(optarg, NULL, 10); break;
		case 'd': paths = (unsigned)strtoul(optarg, NULL, 10); break;
		case 'H': stage.hours = (unsigned)strtoul(optarg, NULL, 10); break;
		case 'l': file = optarg; break;
		case 'h': return usage(stdout, 0);
		default: return usage(stderr, 2);
		}
	}
	for (int i = optind; i < argc; i++)
		is_met &= is_known(argv[i]);
	if (!is_met || optind == argc || n_nodes < 100 || paths < 1 ||
	    paths > KAD_PATHS_MAX || stage.hours < 2 || stage.hours > 40)
		return usage(stderr, 2);
	latency = file ? latency_load(file) : latency_internet(SITES, seed);
	if (!latency) {
		fprintf(stderr, "dht-sim: %s: %s\n", file ? file : "round trips",
			strerror(errno));
		return 2;
	}
	printf("%u nodes, seed %" PRIu64 ", %u paths, round trips %s\n", n_nodes, seed, paths,
	       file ? "from a file" : "made up");
	stage.net = net_new(seed, latency);
	stage.net->config.paths = paths;
	stage_set(&stage, n_nodes);
	for (int i = optind; i < argc; i++)
		for (const struct scene *scene = scenes; scene->name; scene++)
			if (is_chosen(scene, argv[i]))
				is_met &= play(&stage, scene);
	stage_clear(&stage);
	latency_free(latency);
	return !is_met;
}
