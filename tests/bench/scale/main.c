/* The driver: options, one process for each size, and their turns. */
#include "../machine.h"
#include "../table.h"
#include "../tree.h"
#include "report.h"

#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define STEP_LIMIT_S 600  /* of one round */
#define CLIENTS_MAX  1000 /* a node takes 1,024 programs */

struct options {
	uint64_t rows, tables, clients; /* the large sizes */
	uint64_t round_ms;
};

static struct options options = { 10000000, 10000, 1000, 200 };

static const struct choice {
	const char *name;
	const struct scale_part *part;
	const uint64_t *size;
} choices[] = {
	{ "rows", &scale_rows, &options.rows },
	{ "sqlite", &scale_rows_sqlite, &options.rows },
	{ "tables", &scale_tables, &options.tables },
	{ "clients", &scale_cell_clients, &options.clients },
	{ "db-clients", &scale_celldb_clients, &options.clients },
	{ "sockets", &scale_socket_clients, &options.clients },
};

#define N_CHOICES (sizeof choices / sizeof *choices)

/* The process of one size. Each byte to FD starts a round, and a byte comes back at its end.
 */
struct worker {
	struct scale_side side;
	pid_t pid;
	int fd;
};

static volatile sig_atomic_t must_stop;

static void on_signal(int)
{
	must_stop = 1;
}

/* ---- Workers ----------------------------------------------------------------------- */

static _Noreturn void worker_run(struct scale_side *side, const struct scale_part *part,
				 int fd)
{
	char byte;

	(void)signal(SIGINT, SIG_DFL);
	(void)signal(SIGTERM, SIG_DFL);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	for (const struct scale_step *step = part->steps; step->run; step++) {
		for (side->round = 0; side->round < step->rounds; side->round++) {
			if (read(fd, &byte, 1) != 1)
				_exit(1);
			(void)alarm(STEP_LIMIT_S);
			step->run(side);
			(void)alarm(0);
			if (write(fd, &byte, 1) != 1)
				_exit(1);
		}
	}
	/* Its end would disturb the other size's last round. */
	for (;;)
		(void)pause();
}

static void folder_make(char *path, size_t size, const char *parent, const char *name)
{
	int n = snprintf(path, size, "%s/%s-XXXXXX", parent, name);

	if (n < 0 || (size_t)n >= size || !mkdtemp(path))
		bench_die("no private folder below %s: %s", parent, strerror(errno));
}

static void worker_start(struct worker *worker, const struct scale_part *part, uint64_t size)
{
	struct scale_side *side = &worker->side;
	const char *tmp = getenv("TMPDIR");
	int ends[2];

	*side = (struct scale_side){ .size = size,
				     .round_ms = (unsigned)options.round_ms,
				     .report = report_new() };
	folder_make(side->rundir, sizeof side->rundir, tmp ? tmp : "/tmp", "cell-bench");
	folder_make(side->data, sizeof side->data, bench_build_dir(),
		    "tests/bench/scale-data");
	(void)fflush(stdout);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		bench_die("socketpair: %s", strerror(errno));
	worker->pid = fork();
	if (worker->pid < 0)
		bench_die("fork: %s", strerror(errno));
	if (worker->pid == 0)
		worker_run(side, part, ends[1]);
	(void)close(ends[1]);
	worker->fd = ends[0];
}

static bool worker_turn(const struct worker *worker)
{
	char byte = 0;

	return !must_stop && send(worker->fd, &byte, 1, MSG_NOSIGNAL) == 1 &&
	       read(worker->fd, &byte, 1) == 1;
}

/* The nodes and clients end with their workers, and become our children. */
static void workers_stop(const struct worker workers[static 2])
{
	for (int i = 0; i < 2; i++)
		(void)kill(workers[i].pid, SIGKILL);
	while (wait(NULL) > 0 || errno == EINTR)
		;
	for (int i = 0; i < 2; i++) {
		(void)close(workers[i].fd);
		tree_remove(workers[i].side.rundir);
		tree_remove(workers[i].side.data);
	}
}

static bool choice_run(const struct choice *choice)
{
	const struct scale_part *part = choice->part;
	struct worker workers[2];
	bool is_good = true;

	if (!part) {
		printf("\n%s is not measured: install libsqlite3-dev\n", choice->name);
		return true;
	}
	worker_start(&workers[0], part, *choice->size / SCALE_FACTOR);
	worker_start(&workers[1], part, *choice->size);
	for (const struct scale_step *step = part->steps; is_good && step->run; step++)
		for (unsigned round = 0; is_good && round < step->rounds; round++)
			is_good = worker_turn(&workers[round % 2]) &&
				  worker_turn(&workers[1 - round % 2]);
	workers_stop(workers);
	if (is_good)
		report_print(part->title, &workers[0].side, &workers[1].side);
	else
		fprintf(stderr, "level=err event=part_failed part=%s\n", choice->name);
	return is_good;
}

/* ---- Options ----------------------------------------------------------------------- */

static _Noreturn void usage(void)
{
	fprintf(stderr,
		"usage: scale [--rows=N] [--tables=N] [--clients=N] [--round-ms=N] [--check] [PART]...\n"
		"PART is rows, sqlite, tables, clients, db-clients or sockets; the default is all.\n"
		"Each N is the large size, and is compared with a tenth of it.\n"
		"Rows are a multiple of %d, tables and clients of %d. At most %d clients.\n"
		"--check sets the smallest sizes and short rounds.\n",
		SCALE_FACTOR * TABLE_ROWS, SCALE_FACTOR * SCALE_SLICES, CLIENTS_MAX);
	exit(2);
}

static _Noreturn void refuse(const char *text, const char *why)
{
	fprintf(stderr, "scale: '%s' is %s\n", text, why);
	usage();
}

static uint64_t parse_number(const char *text, uint64_t unit, uint64_t max)
{
	char *end;
	unsigned long long number = strtoull(text, &end, 10);

	if (*text < '1' || *text > '9' || *end || number % unit || number > max)
		refuse(text, "not an allowed size");
	return number;
}

static void options_read(int argc, char **argv)
{
	static const struct option names[] = {
		{ "rows", required_argument, NULL, 'r' },
		{ "tables", required_argument, NULL, 't' },
		{ "clients", required_argument, NULL, 'c' },
		{ "round-ms", required_argument, NULL, 'm' },
		{ "check", no_argument, NULL, 'k' },
		{ 0 },
	};
	const uint64_t rows = (uint64_t)SCALE_FACTOR * TABLE_ROWS;
	const uint64_t few = (uint64_t)SCALE_FACTOR * SCALE_SLICES;

	for (int option; (option = getopt_long(argc, argv, "", names, NULL)) != -1;) {
		switch (option) {
		case 'r': options.rows = parse_number(optarg, rows, UINT32_MAX); break;
		case 't': options.tables = parse_number(optarg, few, 1000000); break;
		case 'c': options.clients = parse_number(optarg, few, CLIENTS_MAX); break;
		case 'm': options.round_ms = parse_number(optarg, 1, 10000); break;
		case 'k': options = (struct options){ rows, few, few, 4 }; break;
		default: usage();
		}
	}
}

static void heading_print(void)
{
	struct machine machine;

	machine_read(&machine, bench_build_dir());
	printf("The cost of a unit at the usual size and at ten times that size.\n"
	       "machine   %s, %d CPUs, %.1f GiB; data on %s; load %.2f at the start\n"
	       "ratio     large over usual, within a round: median, min-max\n",
	       machine.cpu, machine.cpus, machine.memory_gib, machine.data, machine.load);
}

int main(int argc, char **argv)
{
	const struct sigaction stop = { .sa_handler = on_signal };
	uint64_t began = bench_now_ns();
	bool is_chosen[N_CHOICES] = { false };
	bool is_good = true;

	options_read(argc, argv);
	for (int arg = optind; arg < argc; arg++) {
		size_t i = 0;

		while (strcmp(choices[i].name, argv[arg]) != 0)
			if (++i == N_CHOICES)
				refuse(argv[arg], "not a part");
		is_chosen[i] = true;
	}
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	(void)sigaction(SIGINT, &stop, NULL);
	(void)sigaction(SIGTERM, &stop, NULL);
	heading_print();
	for (size_t i = 0; i < N_CHOICES && !must_stop; i++)
		if (is_chosen[i] || optind == argc)
			is_good = choice_run(&choices[i]) && is_good;
	printf("\n%.0f s\n", (double)(bench_now_ns() - began) / 1e9);
	return !is_good || must_stop;
}
