/*
 * cell-sandbox: become what a manifest says and execute its program.
 *
 * A chain of steps, each giving up something, in an order that matters: read and open what
 * needs rights, join the cgroup, give the state directory away, become the user, build the
 * filter, close descriptors, execute bwrap. Nothing of us remains in the running cell.
 */
#include <cell/internal/manifest.h>
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cell/cell.h>

#include "../machine/cgroup.h"
#include "../libcell/base/sigsys.h"
#include "../libcell/call/describe.h"

#include "argv.h"
#include "build.h"
#include "bwrap.h"
#include "fds.h"
#include "files.h"
#include "guard.h"
#include "landlock.h"
#include "limits.h"
#include "seccomp.h"
#include "secrets.h"
#include "user.h"

/* The cgroup's folder for those who start cells by hand. */
#define DEFAULT_NODE "hand"

enum action {
	ACTION_RUN,
	ACTION_PRINT,
	ACTION_CHECK,
	ACTION_CLEANUP,
	ACTION_GUARD,
	ACTION_HELP,
	ACTION_VERSION
};

struct options {
	enum action action;
	const char *manifest;
	char **args;
	const char *program;
	const char *state;
	const char *node;
	const char *cgroup; /* the node's folder of cgroups; NULL: by its name */
	const char *cgroup_root;
	const char *user;
	uint32_t instance;
	int status_fd;
	int describe_fd;
	const char *checked_user; /* sandboxes have worked for this default user; or NULL */
	bool reports_check;       /* on status_fd */
	bool is_metered; /* cellcore measures the cell's memory, and holds its limit */
	bool no_sandbox;
	bool as_owner;
	struct build_options build;
	char build_cgroup[24];
	struct fds fds;
};

/* Where tests want the reports of sanitizers; nothing that a release would listen to. */
static const char *reports_folder(void)
{
#ifdef CELL_SANITIZED
	return getenv("CELL_REPORTS");
#else
	return NULL;
#endif
}

/* All that lives until exec. */
struct sandbox {
	struct options *options;
	struct cell_manifest *manifest;
	struct cell_arena arena;
	struct user user;
	struct bwrap bwrap;
	struct files files;
	struct fds fds;
	pid_t parent;
};

static void help(FILE *out)
{
	fputs("usage: cell-sandbox [OPTION ...] MANIFEST [-- ARGUMENT ...]\n"
	      "       cell-sandbox --check [--user NAME]\n"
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
	      "  --instance N       number of the instance (0)\n"
	      "  --node NAME        name of the node (" DEFAULT_NODE ")\n"
	      "  --cgroup NAME      folder of the node's cgroups, below cell (the node's name)\n"
	      "  --user NAME        run as NAME instead of the manifest's user (root only)\n"
	      "  --cgroup-root DIR  make cgroups below DIR\n"
	      "  --keep-fd FD       leave descriptor FD open; may be repeated\n"
	      "  --status-fd FD     let bwrap report the child's pid on FD, as JSON; or why not\n"
	      "  --describe FD      let the program only write its schema to FD\n"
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

/* ---- options ---- */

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
	OPTION_INSTANCE,
	OPTION_NODE,
	OPTION_USER,
	OPTION_CGROUP,
	OPTION_CGROUP_ROOT,
	OPTION_KEEP_FD,
	OPTION_STATUS_FD,
	OPTION_DESCRIBE,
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
	{ "instance", required_argument, NULL, OPTION_INSTANCE },
	{ "node", required_argument, NULL, OPTION_NODE },
	{ "user", required_argument, NULL, OPTION_USER },
	{ "cgroup", required_argument, NULL, OPTION_CGROUP },
	{ "cgroup-root", required_argument, NULL, OPTION_CGROUP_ROOT },
	{ "keep-fd", required_argument, NULL, OPTION_KEEP_FD },
	{ "status-fd", required_argument, NULL, OPTION_STATUS_FD },
	{ "describe", required_argument, NULL, OPTION_DESCRIBE },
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

static int option_take(struct options *options, int option, char *value,
		       struct cell_error *err)
{
	unsigned long number;
	int r = 0, fd;

	switch (option) {
	case OPTION_STATE: options->state = value; break;
	case OPTION_PROGRAM: options->program = value; break;
	case OPTION_NODE: options->node = value; break;
	case OPTION_USER: options->user = value; break;
	case OPTION_CGROUP: options->cgroup = value; break;
	case OPTION_CGROUP_ROOT: options->cgroup_root = value; break;
	case OPTION_NO_SANDBOX: options->no_sandbox = true; break;
	case OPTION_AS_OWNER: options->no_sandbox = options->as_owner = true; break;
	case OPTION_PRINT: options->action = ACTION_PRINT; break;
	case OPTION_CHECK: options->action = ACTION_CHECK; break;
	case OPTION_CLEANUP: options->action = ACTION_CLEANUP; break;
	case OPTION_GUARD: options->action = ACTION_GUARD; break;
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
	if (options->no_sandbox || options->program)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "--build excludes --no-sandbox and --program");
	(void)snprintf(options->build_cgroup, sizeof options->build_cgroup, "build-%08x",
		       arc4random());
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

static int options_parse(struct options *options, int argc, char **argv,
			 struct cell_error *err)
{
	int option, r;

	/* No node yet: all of one is cleaned up only for who names it. */
	*options = (struct options){ .status_fd = -1, .describe_fd = -1 };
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
	if (options->build.n_shown || options->build.memory_bytes || options->build.timeout_ns)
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

/* ---- steps ---- */

/* Returns R, a result of bwrap.h. A cell can run without a sandbox; a build cannot. */
static int offer_way_out(const struct sandbox *sandbox, int r, struct cell_error *err)
{
	const struct cell_error cause = *err;

	if (r == 0 || sandbox->options->build.folder)
		return r;
	return cell_fail(err, r,
			 "%s, or start the node with --no-sandbox, which protects nothing",
			 cause.text);
}

/* NULL: the default user. */
static const char *user_named(const struct sandbox *sandbox)
{
	return sandbox->options->user ? sandbox->options->user : sandbox->manifest->user;
}

/* The program only tells its schema, so it needs no way out. */
static int describe_prepare(struct sandbox *sandbox, struct cell_error *err)
{
	struct cell_manifest *manifest = sandbox->manifest;
	const char **env =
		cell_arena_calloc(&sandbox->arena, manifest->n_env + 2, sizeof *env);
	int fd = sandbox->options->describe_fd;
	const char *added = cell_arena_printf(&sandbox->arena, DESCRIBE_VARIABLE "=%d", fd);
	int r = env && added ? fds_keep(&sandbox->fds, fd) : -ENOMEM;

	if (r < 0)
		return cell_fail(err, r, "--describe %d: %s", fd, strerror(-r));
	for (size_t i = 0; i < manifest->n_env; i++)
		env[i] = manifest->env[i];
	env[manifest->n_env++] = added;
	manifest->env = env;
	manifest->network = CELL_NETWORK_NONE;
	return 0;
}

static int open_all(struct sandbox *sandbox, struct cell_error *err)
{
	const struct options *options = sandbox->options;
	struct cell_manifest *manifest = sandbox->manifest;
	int r = 0;

	if (options->as_owner)
		user_own(&sandbox->user);
	else
		r = user_find(&sandbox->user, user_named(sandbox), options->checked_user, err);
	if (r == 0 && !options->no_sandbox)
		r = offer_way_out(sandbox, bwrap_find(&sandbox->bwrap, err), err);
	if (r == 0)
		r = files_open(&sandbox->files, manifest, options->program,
			       manifest->state ? options->state : NULL, &sandbox->arena, err);
	if (r == 0 && !options->no_sandbox)
		r = mounts_check_command(&sandbox->files.mounts, manifest, err);
	if (options->build.folder) {
		/* Every path is below "", so files_stage() makes them all reachable. */
		sandbox->files.mounts = (struct mounts){ .at = sandbox->options->build.shown,
							 .n = options->build.n_shown,
							 .folder = "" };
		sandbox->files.libraries = (struct libraries){ .n = 0 };
	}
	return r;
}

/*
 * No cell outlives who started it. bwrap sees to that, too, but does not ask whether that
 * one is gone already. A change of the user forgets the request, so it comes after.
 */
static int die_with_parent(struct sandbox *sandbox, struct cell_error *err)
{
	if (prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) < 0)
		return cell_fail(err, -errno, "prctl: %s", strerror(errno));
	if (getppid() != sandbox->parent)
		return cell_fail(err, CELL_CANCELLED, "the parent process has exited");
	return 0;
}

/* Everything that takes rights of ours, then the end of them. */
static int give_up_rights(struct sandbox *sandbox, struct cell_error *err)
{
	const struct options *options = sandbox->options;
	struct limit limits[LIMITS_MAX];
	unsigned controllers;
	size_t n;
	int r;

	r = limits_join(&controllers, sandbox->manifest, options->cgroup_root, options->cgroup,
			options->instance, err);
	if (r == 0 && sandbox->files.state)
		r = user_gets_folder(&sandbox->user, sandbox->files.state_fd, err);
	if (r == 0 && !options->no_sandbox)
		r = files_stage(&sandbox->files, &sandbox->user, &sandbox->arena, err);
	if (r == 0 && options->no_sandbox)
		r = files_enter(&sandbox->files, &sandbox->arena, err);
	if (r < 0)
		return r;
	if (options->is_metered)
		controllers |= CELL_CGROUP_MEMORY;
	n = limits_plan(limits, sandbox->manifest, controllers);
	r = limits_apply(limits, n, err);
	if (r == 0)
		r = user_become(&sandbox->user, err);
	if (r == 0)
		r = die_with_parent(sandbox, err);
	return r;
}

static int plan_text(struct sandbox *sandbox, int *ret_fd, const char *name, const char *text,
		     struct cell_error *err)
{
	int fd = text ? files_memfd(name, text) : -ENOMEM;

	*ret_fd = fds_keep_moved(&sandbox->fds, fd);
	if (*ret_fd < 0)
		return cell_fail(err, *ret_fd, "making %s: %s", name, strerror(-*ret_fd));
	return 0;
}

static int plan_filter(struct sandbox *sandbox, int *ret_fd, struct cell_error *err)
{
	const struct seccomp_options options = {
		.network = sandbox->manifest->network == CELL_NETWORK_HOST,
		.unix_sockets = cell_manifest_is_hosted(sandbox->manifest),
		.report = sandbox->manifest->report_denied && cell_sigsys_is_supported(),
		.leaks = reports_folder() != NULL,
	};
	int r = seccomp_filter(ret_fd, &options, err);

	if (r < 0)
		return r;
	*ret_fd = fds_keep_moved(&sandbox->fds, *ret_fd);
	return *ret_fd < 0 ? cell_fail(err, *ret_fd, "keeping the seccomp filter") : 0;
}

/* bwrap copies a library that it cannot reach from a descriptor. */
static int plan_libraries(struct sandbox *sandbox, struct sandbox_plan *plan,
			  struct cell_error *err)
{
	struct libraries *libraries = &sandbox->files.libraries;

	for (size_t i = 0; i < libraries->n; i++) {
		struct sandbox_library *library = &libraries->at[i];

		if (library->source)
			continue;
		library->fd = fds_keep_moved(&sandbox->fds, library->fd);
		if (library->fd < 0)
			return cell_fail(err, library->fd, "keeping %s", library->name);
	}
	plan->libraries = libraries->at;
	plan->n_libraries = libraries->n;
	return 0;
}

static unsigned cpus_count(void)
{
	cpu_set_t set;

	return sched_getaffinity(0, sizeof set, &set) == 0 ? (unsigned)CPU_COUNT(&set)
							   : CPU_SETSIZE;
}

/* Hide the real user. The guard takes the status descriptor, and installs the filter. */
static void plan_build(struct sandbox_plan *plan)
{
	plan->is_build = true;
	plan->user = plan->manifest->name;
	plan->uid = plan->gid = SANDBOX_BUILD_ID;
	plan->status_fd = -1;
}

static int plan_make(struct sandbox *sandbox, struct sandbox_plan *plan,
		     struct cell_error *err)
{
	const struct options *options = sandbox->options;
	const struct files *files = &sandbox->files;
	int r;

	*plan = (struct sandbox_plan){
		.manifest = sandbox->manifest,
		.node = options->node,
		.instance = options->instance,
		.user = sandbox->user.name,
		.uid = sandbox->user.uid,
		.gid = sandbox->user.gid,
		.program = files->program,
		.program_fd = -1,
		.state = files->state,
		.state_path = options->no_sandbox ? NULL : files->state_path,
		.links = files->links,
		.n_links = files->n_links,
		.mounts = files->mounts.at,
		.n_mounts = files->mounts.n,
		.command = files->mounts.command,
		.cpus = cpus_count(),
		.reports = reports_folder(),
		.seccomp_fd = -1,
		.status_fd = options->status_fd,
		.has_disable_userns = sandbox->bwrap.has_disable_userns,
		.has_size = sandbox->bwrap.has_size,
		.args = options->args,
	};
	if (options->no_sandbox) {
		plan->library_path = files->libraries.folder;
		return 0;
	}
	if (options->build.folder)
		plan_build(plan);
	r = plan_text(sandbox, &plan->passwd_fd, "passwd",
		      sandbox_passwd(plan, &sandbox->arena), err);
	if (r == 0)
		r = plan_text(sandbox, &plan->group_fd, "group",
			      sandbox_group(plan, &sandbox->arena), err);
	if (r == 0)
		r = plan_text(sandbox, &plan->nsswitch_fd, "nsswitch", sandbox_nsswitch(plan),
			      err);
	if (r == 0 && !plan->is_build)
		r = plan_filter(sandbox, &plan->seccomp_fd, err);
	if (r == 0)
		r = plan_libraries(sandbox, plan, err);
	if (r == 0 && !plan->program) {
		plan->program_fd = fds_keep_moved(&sandbox->fds, sandbox->files.program_fd);
		sandbox->files.program_fd = -1;
		if (plan->program_fd < 0)
			r = cell_fail(err, plan->program_fd, "keeping the program");
	}
	if (r == 0 && options->status_fd >= 0 &&
	    (r = fds_keep(&sandbox->fds, options->status_fd)) < 0)
		r = cell_fail(err, r, "keeping the status descriptor");
	return r;
}

/* ---- with a sandbox ---- */

/* The probe only explains a failure better than bwrap would, so a node needs it once. */
static int probe(const struct sandbox *sandbox, struct cell_error *err)
{
	const struct options *options = sandbox->options;
	int r;

	if (options->checked_user)
		return 0;
	r = offer_way_out(sandbox, bwrap_probe(&sandbox->bwrap, err), err);
	if (r == 0 && options->reports_check && !user_named(sandbox))
		(void)dprintf(options->status_fd, "{ \"checked-user\": \"%s\" }\n",
			      sandbox->user.name);
	return r;
}

static int run_inside(struct sandbox *sandbox, struct cell_error *err)
{
	char **vector, **environment;
	struct sandbox_plan plan;
	int r;

	r = probe(sandbox, err);
	if (r == 0)
		r = plan_make(sandbox, &plan, err);
	if (r == 0)
		r = sandbox_argv(&vector, &plan, &sandbox->arena, err);
	if (r == 0)
		r = sandbox_environ(&environment, &plan, environ,
				    plan.state ? SANDBOX_STATE : NULL, &sandbox->arena, err);
	if (r < 0)
		return r;
	if (sandbox->manifest->network == CELL_NETWORK_HOST && !sandbox->bwrap.is_setuid &&
	    landlock_abstract_sockets() < 0)
		cell_log(CELL_LOG_INFO, "sandbox", "abstract_sockets_open",
			 "reason=\"landlock of this kernel cannot close them\"");
	r = fds_seal(&sandbox->fds);
	if (r < 0)
		return cell_fail(err, r, "closing descriptors: %s", strerror(-r));
	(void)execve(sandbox->bwrap.path, vector, plan.is_build ? build_environ() : environment);
	return cell_fail(err, -errno, "executing '%s': %s", sandbox->bwrap.path,
			 strerror(errno));
}

static int print(struct sandbox *sandbox, struct cell_error *err)
{
	char **vector, **environment;
	struct sandbox_plan plan;
	const char *text;
	int r;

	r = plan_make(sandbox, &plan, err);
	if (r == 0 && sandbox->options->no_sandbox)
		r = sandbox_exec(&vector, &plan, plan.program, &sandbox->arena, err);
	else if (r == 0)
		r = sandbox_argv(&vector, &plan, &sandbox->arena, err);
	if (r == 0)
		r = sandbox_environ(&environment, &plan, environ,
				    !plan.state                    ? NULL
				    : sandbox->options->no_sandbox ? plan.state
								   : SANDBOX_STATE,
				    &sandbox->arena, err);
	if (r < 0)
		return r;
	text = sandbox_show(plan.is_build ? build_environ() : environment, vector,
			    &sandbox->arena);
	if (!text || fputs(text, stdout) == EOF || fflush(stdout) == EOF)
		return cell_fail(err, -EIO, "printing the command");
	return 0;
}

/* ---- without ---- */

/*
 * Make *PATH a name that the program can use with MODE; folders above may be closed to it.
 * *FD is that folder.
 */
static int folder_outside(struct sandbox *sandbox, const char **path, int *fd, int mode,
			  struct cell_error *err)
{
	const char *folder = *path;

	if (!folder || access(folder, mode) == 0)
		return 0;
	*fd = fds_keep_moved(&sandbox->fds, *fd);
	if (*fd < 0)
		return cell_fail(err, *fd, "keeping '%s' open", folder);
	*path = cell_arena_printf(&sandbox->arena, "/proc/self/fd/%d", *fd);
	return *path ? 0 : cell_fail(err, -ENOMEM, "naming '%s'", folder);
}

/* What bwrap would have done for who watches us. */
static int behave_like_bwrap(struct sandbox *sandbox, struct cell_error *err)
{
	int status_fd = sandbox->options->status_fd;

	(void)setsid();
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return cell_fail(err, -errno, "prctl: %s", strerror(errno));
	if (status_fd >= 0) {
		(void)dprintf(status_fd, "{ \"child-pid\": %d }\n", (int)getpid());
		(void)close(status_fd);
	}
	return 0;
}

static int run_outside(struct sandbox *sandbox, struct cell_error *err)
{
	char **vector, **environment;
	struct sandbox_plan plan;
	struct files *files = &sandbox->files;
	const char *state = files->state;
	int r;

	cell_log(sandbox->options->as_owner ? CELL_LOG_INFO : CELL_LOG_WARN, "sandbox", "no_sandbox",
		 "reason=\"--no-sandbox: the cell can do all that user %s can\"",
		 sandbox->user.name);
	r = plan_make(sandbox, &plan, err);
	if (r == 0)
		r = sandbox_exec(&vector, &plan, plan.program, &sandbox->arena, err);
	if (r == 0)
		r = folder_outside(sandbox, &state, &files->state_fd, W_OK | X_OK, err);
	if (r == 0)
		r = folder_outside(sandbox, &plan.library_path, &files->libraries_fd, X_OK,
				   err);
	if (r == 0)
		r = sandbox_environ(&environment, &plan, environ, state, &sandbox->arena,
				    err);
	if (r == 0)
		r = behave_like_bwrap(sandbox, err);
	if (r < 0)
		return r;
	/* Kept for a program in a folder that we cannot enter any more. */
	sandbox->files.program_fd = fcntl(sandbox->files.program_fd, F_DUPFD, FDS_FIRST);
	if (sandbox->files.program_fd >= 0)
		(void)fds_keep(&sandbox->fds, sandbox->files.program_fd);
	r = fds_seal(&sandbox->fds);
	if (r < 0)
		return cell_fail(err, r, "closing descriptors: %s", strerror(-r));
	if (access(plan.program, X_OK) == 0) {
		(void)fcntl(sandbox->files.program_fd, F_SETFD, FD_CLOEXEC);
		(void)execve(plan.program, vector, environment);
	} else {
		/* Not CLOEXEC: the interpreter of a script opens it again. */
		(void)fexecve(sandbox->files.program_fd, vector, environment);
	}
	return cell_fail(err, -errno, "executing '%s': %s", plan.program, strerror(errno));
}

/* ---- the whole ---- */

static int check(struct sandbox *sandbox, struct cell_error *err)
{
	int r;

	r = user_find(&sandbox->user, sandbox->options->user, NULL, err);
	if (r == 0)
		r = offer_way_out(sandbox, bwrap_find(&sandbox->bwrap, err), err);
	if (r == 0)
		r = user_become(&sandbox->user, err);
	if (r == 0)
		r = offer_way_out(sandbox, bwrap_try(&sandbox->bwrap, err), err);
	if (r == 0)
		printf("sandboxes work here: %s, as user %s\n", sandbox->bwrap.path,
		       sandbox->user.name);
	return r;
}

/* Returns only with 0 from what is not running, or with why it failed. */
static int run(struct sandbox *sandbox, struct cell_error *err)
{
	const struct options *options = sandbox->options;
	int r;

	if (options->action == ACTION_CHECK)
		return check(sandbox, err);
	if (options->action == ACTION_CLEANUP && !options->manifest)
		return limits_clear(options->cgroup_root, options->cgroup, err);
	if (options->action == ACTION_GUARD)
		return guard_run(options->args, err);
	if (options->build.folder)
		r = build_manifest(&sandbox->manifest, &options->build, options->status_fd, err);
	else
		r = cell_manifest_read_overridden(&sandbox->manifest, options->manifest,
						  getenv("CELL_OVERRIDES"), err);
	if (r < 0)
		return r;
	cell_log_init(sandbox->manifest->name);
	if (options->action == ACTION_CLEANUP)
		return limits_remove(sandbox->manifest, options->cgroup_root, options->cgroup,
				     options->instance, err);
	r = options->describe_fd >= 0 ? describe_prepare(sandbox, err) : 0;
	if (r == 0)
		r = open_all(sandbox, err);
	if (r < 0)
		return r;
	if (options->action == ACTION_PRINT)
		return print(sandbox, err);
	if (options->build.folder) {
		sandbox->parent = getpid();
		r = build_supervise(&options->build, sandbox->manifest, options->cgroup_root,
				    options->cgroup, err);
	}
	if (r == 0 && !options->build.folder && options->describe_fd < 0)
		r = secrets_prepare(sandbox->manifest, &sandbox->fds, &sandbox->arena, err);
	if (r == 0)
		r = give_up_rights(sandbox, err);
	if (r < 0)
		return r;
	return options->no_sandbox ? run_outside(sandbox, err) : run_inside(sandbox, err);
}

/* For who watches us: why there is no cell. Its stderr may have no reader yet. */
static void say_failure(const struct options *options, const struct cell_error *err)
{
	bool is_build = options->build.folder || options->action == ACTION_GUARD;
	char text[CELL_ERROR_TEXT_MAX];

	if (!is_build || options->status_fd < 0)
		fprintf(stderr, "cell-sandbox: %s\n", err->text);
	if (options->status_fd >= 0)
		(void)dprintf(options->status_fd, "{ \"failure\": \"%s\" }\n",
			      cell_log_quote(text, sizeof text, err->text));
}

int main(int argc, char **argv)
{
	struct cell_error err = { .code = 0 };
	struct options options;
	struct sandbox sandbox = { .options = &options, .parent = getppid() };
	int r;

	cell_log_init("cell-sandbox");
	r = options_parse(&options, argc, argv, &err);
	if (r == 0 && options.action == ACTION_HELP) {
		help(stdout);
		return 0;
	}
	if (r == 0 && options.action == ACTION_VERSION) {
		printf("cell-sandbox %s\n", cell_version());
		return 0;
	}
	cell_arena_init(&sandbox.arena, 0);
	sandbox.files = (struct files){ .program_fd = -1, .state_fd = -1, .libraries_fd = -1 };
	sandbox.fds = options.fds;
	if (r == 0)
		r = run(&sandbox, &err);
	if (r < 0)
		say_failure(&options, &err);
	files_close(&sandbox.files);
	cell_manifest_free(sandbox.manifest);
	cell_arena_deinit(&sandbox.arena);
	return cell_status_exit_code(r);
}
