#include "options.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/unique.h>
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

/* The cgroup's folder for those who start cells by hand. */
#define DEFAULT_NODE "hand"

void options_help(FILE *out)
{
	fputs("usage: cell-sandbox [OPTION ...] MANIFEST [-- ARGUMENT ...]\n"
	      "       cell-sandbox --check [--landlock | --no-sandbox] [--user NAME]\n"
	      "       cell-sandbox --cleanup {--node | --cgroup} NAME\n"
	      "       cell-sandbox --build DIR [OPTION ...] -- COMMAND ...\n"
	      "\n"
	      "Run the program of a cell's manifest in its sandbox.\n"
	      "\n"
	      "  cell-sandbox greeter.cell -- --verbose    with one more argument\n"
	      "  cell-sandbox --print greeter.cell         only show how\n"
	      "  cell-sandbox --keep-fd 0 --keep-fd 1 --program /bin/sh greeter.cell\n"
	      "                                            look around in there\n"
	      "\n"
	      "  --state DIR        make DIR the cell's state directory\n"
	      "  --program FILE     run FILE instead of the manifest's program\n"
	      "  --command          run the ARGUMENTs as a command, for `cell exec`\n"
	      "  --name NAME        run the cell as NAME instead of the manifest's name\n"
	      "  --instance N       number of the instance (0)\n"
	      "  --node NAME        name of the node (" DEFAULT_NODE ")\n"
	      "  --cgroup NAME      folder of the node's cgroups, below cell (the node's name)\n"
	      "  --user NAME        run as NAME instead of the manifest's user (root only)\n"
	      "  --cgroup-root DIR  make cgroups below DIR\n"
	      "  --keep-fd FD       leave descriptor FD open; may be repeated\n"
	      "  --status-fd FD     let bwrap report the child's pid on FD, as JSON; or why not\n"
	      "  --describe FD      let the program only write its schema to FD\n"
	      "  --landlock         no namespaces: Landlock and seccomp protect less\n"
	      "  --no-sandbox       limits and user only: no protection\n"
	      "  --as-owner         the same, and keep our own user, even root\n"
	      "  --print            show the command instead of executing it\n"
	      "  --check            say whether sandboxes work here\n"
	      "  --cleanup          remove the cgroup of an instance that has ended; without a\n"
	      "                     manifest, kill and remove all instances of the node\n"
	      "  --build DIR        run COMMAND as a reproducible build in DIR\n"
	      "  --show PATH=FILE   let the build read FILE at PATH; may be repeated\n"
	      "  --memory SIZE      the build's limit of memory (4G)\n"
	      "  --timeout DURATION the build's limit of time (10m)\n"
	      "  -h, --help         show this\n"
	      "  --version          show the version\n"
	      "\n"
	      "Exit status, if the program was not reached: 1 failed, 2 usage or a wrong\n"
	      "manifest, 3 something is missing, 5 not permitted. See cell-sandbox(1).\n",
	      out);
}

static int number_parse(const char *option, const char *text, unsigned long max,
			unsigned long *ret, struct cell_error *err)
{
	char *end;

	errno = 0;
	*ret = strtoul(text, &end, 10);
	if (errno || end == text || *end || *text == '-' || *ret > max)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "--%s: '%s' is not a number up to %lu", option, text, max);
	return 0;
}

static int fd_parse(const char *option, const char *text, int *ret, struct cell_error *err)
{
	unsigned long number;
	int r = number_parse(option, text, 1 << 20, &number, err);

	if (r < 0)
		return r;
	if (fcntl((int)number, F_GETFD) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "--%s: descriptor %lu is not open", option, number);
	*ret = (int)number;
	return 0;
}

enum {
	OPTION_STATE = 256,
	OPTION_PROGRAM,
	OPTION_COMMAND,
	OPTION_NAME,
	OPTION_INSTANCE,
	OPTION_NODE,
	OPTION_USER,
	OPTION_CGROUP,
	OPTION_CGROUP_ROOT,
	OPTION_KEEP_FD,
	OPTION_STATUS_FD,
	OPTION_DESCRIBE,
	OPTION_LANDLOCK,
	OPTION_NO_SANDBOX,
	OPTION_AS_OWNER,
	OPTION_PRINT,
	OPTION_CHECK,
	OPTION_CLEANUP,
	OPTION_BUILD,
	OPTION_SHOW,
	OPTION_MEMORY,
	OPTION_TIMEOUT,
	OPTION_GUARD,
	OPTION_VERSION
};

static const struct option long_options[] = {
	{ "state", required_argument, NULL, OPTION_STATE },
	{ "program", required_argument, NULL, OPTION_PROGRAM },
	{ "command", no_argument, NULL, OPTION_COMMAND },
	{ "name", required_argument, NULL, OPTION_NAME },
	{ "instance", required_argument, NULL, OPTION_INSTANCE },
	{ "node", required_argument, NULL, OPTION_NODE },
	{ "user", required_argument, NULL, OPTION_USER },
	{ "cgroup", required_argument, NULL, OPTION_CGROUP },
	{ "cgroup-root", required_argument, NULL, OPTION_CGROUP_ROOT },
	{ "keep-fd", required_argument, NULL, OPTION_KEEP_FD },
	{ "status-fd", required_argument, NULL, OPTION_STATUS_FD },
	{ "describe", required_argument, NULL, OPTION_DESCRIBE },
	{ "landlock", no_argument, NULL, OPTION_LANDLOCK },
	{ "no-sandbox", no_argument, NULL, OPTION_NO_SANDBOX },
	{ "as-owner", no_argument, NULL, OPTION_AS_OWNER },
	{ "print", no_argument, NULL, OPTION_PRINT },
	{ "check", no_argument, NULL, OPTION_CHECK },
	{ "cleanup", no_argument, NULL, OPTION_CLEANUP },
	{ "build", required_argument, NULL, OPTION_BUILD },
	{ "show", required_argument, NULL, OPTION_SHOW },
	{ "memory", required_argument, NULL, OPTION_MEMORY },
	{ "timeout", required_argument, NULL, OPTION_TIMEOUT },
	{ "guard", no_argument, NULL, OPTION_GUARD },
	{ "help", no_argument, NULL, 'h' },
	{ "version", no_argument, NULL, OPTION_VERSION },
	{ NULL, 0, NULL, 0 }
};

static int mode_take(struct options *options, enum sandbox_mode mode, struct cell_error *err)
{
	if (options->mode != SANDBOX_BWRAP && options->mode != mode)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "--landlock excludes --no-sandbox and --as-owner");
	options->mode = mode;
	return 0;
}

static int option_take(struct options *options, int option, char *value,
		       struct cell_error *err)
{
	unsigned long number;
	int r = 0, fd;

	switch (option) {
	case OPTION_STATE: options->state = value; break;
	case OPTION_PROGRAM: options->program = value; break;
	case OPTION_COMMAND: options->is_command = true; break;
	case OPTION_NODE: options->node = value; break;
	case OPTION_USER: options->user = value; break;
	case OPTION_CGROUP: options->cgroup = value; break;
	case OPTION_CGROUP_ROOT: options->cgroup_root = value; break;
	case OPTION_LANDLOCK: r = mode_take(options, SANDBOX_LANDLOCK, err); break;
	case OPTION_NO_SANDBOX: r = mode_take(options, SANDBOX_NONE, err); break;
	case OPTION_AS_OWNER:
		options->as_owner = true;
		r = mode_take(options, SANDBOX_NONE, err);
		break;
	case OPTION_PRINT: options->action = ACTION_PRINT; break;
	case OPTION_CHECK: options->action = ACTION_CHECK; break;
	case OPTION_CLEANUP: options->action = ACTION_CLEANUP; break;
	case OPTION_GUARD: options->action = ACTION_GUARD; break;
	case OPTION_NAME:
		options->name = value;
		if (!cell_name_is_valid(value))
			r = cell_fail(err, CELL_INVALID_ARGUMENT,
				      "--name: '%s' is not a valid cell name", value);
		break;
	case OPTION_BUILD: options->build.folder = value; break;
	case OPTION_SHOW: r = build_show(&options->build, value, err); break;
	case OPTION_MEMORY:
		if (cell_size_parse(value, &options->build.memory_bytes) < 0)
			r = cell_fail(err, CELL_INVALID_ARGUMENT,
				      "--memory: '%s' is not a size", value);
		break;
	case OPTION_TIMEOUT:
		if (cell_duration_parse(value, &options->build.timeout_ns) < 0)
			r = cell_fail(err, CELL_INVALID_ARGUMENT,
				      "--timeout: '%s' is not a duration", value);
		break;
	case OPTION_STATUS_FD:
		r = fd_parse("status-fd", value, &options->status_fd, err);
		break;
	case OPTION_DESCRIBE:
		r = fd_parse("describe", value, &options->describe_fd, err);
		break;
	case OPTION_INSTANCE:
		r = number_parse("instance", value, UINT32_MAX, &number, err);
		options->instance = (uint32_t)number;
		break;
	case OPTION_KEEP_FD:
		r = fd_parse("keep-fd", value, &fd, err);
		if (r == 0 && (r = fds_keep(&options->fds, fd)) < 0)
			r = cell_fail(err, r, "--keep-fd %d: %s", fd, strerror(-r));
		break;
	default: r = cell_fail(err, CELL_INVALID_ARGUMENT, "see cell-sandbox --help");
	}
	return r;
}

static int options_finish_build(struct options *options, char **command,
				struct cell_error *err)
{
	if (!*command)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "--build needs a command");
	if (options->mode != SANDBOX_BWRAP || options->program)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "--build excludes --landlock, --no-sandbox and --program");
	(void)snprintf(options->build_cgroup, sizeof options->build_cgroup, "build-%08x",
		       unique_number());
	options->node = options->cgroup = options->build_cgroup;
	options->instance = 0;
	options->state = options->build.folder;
	options->args = command;
	options->build.memory_bytes = options->build.memory_bytes ?: BUILD_MEMORY_BYTES;
	options->build.timeout_ns = options->build.timeout_ns ?: BUILD_TIMEOUT_NS;
	return 0;
}

/* cellcore passes on what an earlier start has found out; "" asks for it. */
static void options_take_checked(struct options *options)
{
	const char *checked = getenv("CELL_CHECKED_USER");

	if (checked && *checked)
		options->checked_user = checked;
	else if (checked)
		options->reports_check = options->status_fd >= 0;
}

int options_parse(struct options *options, int argc, char **argv, struct cell_error *err)
{
	int option, r;

	/* No node yet: all of one is cleaned up only for who names it. */
	*options =
		(struct options){ .status_fd = -1, .describe_fd = -1, .mode = SANDBOX_BWRAP };
	fds_start(&options->fds);
	while ((option = getopt_long(argc, argv, "+h", long_options, NULL)) != -1) {
		if (option == 'h' || option == OPTION_VERSION) {
			options->action = option == 'h' ? ACTION_HELP : ACTION_VERSION;
			return 0;
		}
		r = option_take(options, option, optarg, err);
		if (r < 0)
			return r;
	}
	if (options->build.folder || options->action == ACTION_GUARD)
		return options_finish_build(options, argv + optind, err);
	if (options->build.n_shown || options->build.memory_bytes ||
	    options->build.timeout_ns)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "--show, --memory and --timeout need --build");
	if (!options->cgroup)
		options->cgroup = options->node;
	if (options->action == ACTION_CHECK && optind == argc)
		return 0;
	if (options->action == ACTION_CLEANUP && optind == argc && options->cgroup)
		return 0;
	if (optind == argc)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "no manifest given; see cell-sandbox --help");
	options->manifest = argv[optind++];
	options_take_checked(options);
	options->is_metered = strcmp(getenv("CELL_METERED") ?: "", "1") == 0;
	if (!options->node)
		options->node = DEFAULT_NODE;
	if (!options->cgroup)
		options->cgroup = options->node;
	if (optind < argc && strcmp(argv[optind], "--") != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s': put arguments of the cell after --", argv[optind]);
	options->args = optind < argc ? argv + optind + 1 : NULL;
	return 0;
}
