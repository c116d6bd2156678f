/*
 * cell-sandbox: become what a manifest says and execute its program.
 *
 * A chain of steps, each giving up something, in an order that matters: read and open what
 * needs rights, join the cgroup, give the state directory away, become the user, build the
 * filter, close descriptors, execute bwrap or the program. Nothing of us remains in the cell.
 */
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cell/cell.h>

#include "../../runtime/machine/cgroup.h"
#include "../../runtime/libcell/base/sigsys.h"
#include "../../runtime/libcell/call/describe.h"

#include "argv.h"
#include "build.h"
#include "bwrap.h"
#include "confine.h"
#include "fds.h"
#include "files.h"
#include "guard.h"
#include "landlock.h"
#include "limits.h"
#include "loopback.h"
#include "options.h"
#include "proxy.h"
#include "sanitizer.h"
#include "scratch.h"
#include "seccomp.h"
#include "secrets.h"
#include "system.h"
#include "user.h"
#include "variables.h"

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
	struct sanitizer sanitizer;
	struct landlock rules;
	struct scratch scratch;
	const char *launcher; /* its path, if the program needs it; or NULL */
	int launcher_fd;      /* the same, without bwrap */
	pid_t parent;
};

/* ---- steps ---- */

static bool uses_bwrap(const struct sandbox *sandbox)
{
	return sandbox->options->mode == SANDBOX_BWRAP;
}

/* Returns R, and names the next weaker mode that works. A build has none. */
static int offer_way_out(const struct sandbox *sandbox, int r, struct cell_error *err)
{
	const struct cell_error cause = *err;

	if (r >= 0 || sandbox->options->build.folder)
		return r;
	if (uses_bwrap(sandbox) && landlock_abi(NULL) > 0)
		return cell_fail(err, r,
				 "%s, or set " SANDBOX_VARIABLE
				 "=landlock, which protects less",
				 cause.text);
	return cell_fail(err, r,
			 "%s, or set " SANDBOX_VARIABLE "=none, which protects nothing",
			 cause.text);
}

/* NULL: the default user. */
static const char *user_named(const struct sandbox *sandbox)
{
	return sandbox->options->user ? sandbox->options->user : sandbox->manifest->user;
}

/* The program only tells its schema, so it needs no way out, and its secrets are empty. */
static int describe_prepare(struct sandbox *sandbox, struct cell_error *err)
{
	struct cell_manifest *manifest = sandbox->manifest;
	struct cell_arena *arena = &sandbox->arena;
	int fd = sandbox->options->describe_fd;
	int r = fds_keep(&sandbox->fds, fd);

	if (r < 0)
		return cell_fail(err, r, "--describe %d: %s", fd, strerror(-r));
	for (size_t i = 0; i < manifest->n_secret_env; i++) {
		const char *word = manifest->secret_env[i];

		r = variable_add(manifest, cell_arena_strndup(arena, word, strcspn(word, "=")),
				 "", arena, err);
		if (r < 0)
			return r;
	}
	manifest->n_secret_env = 0;
	manifest->has_proxy = false;
	manifest->network = CELL_NETWORK_NONE;
	manifest->has_loopback = false;
	return variable_add(manifest, DESCRIBE_VARIABLE, cell_arena_printf(arena, "%d", fd),
			    arena, err);
}

/* Without a sandbox, the program's sockets reach all servers by themselves. */
static bool has_proxy(const struct sandbox *sandbox)
{
	return sandbox->manifest->has_proxy && uses_bwrap(sandbox);
}

static int launcher_open(struct sandbox *sandbox, struct cell_error *err)
{
	if (!sandbox->options->is_command && !sandbox->manifest->n_secret_env &&
	    !has_proxy(sandbox) && !loopback_has_uses(sandbox->manifest))
		return 0;
	/* Nothing in a command would handle SIGSYS. */
	if (sandbox->options->is_command)
		sandbox->manifest->report_denied = false;
	sandbox->launcher = libraries_add_launcher(&sandbox->files.libraries, &sandbox->arena);
	if (!sandbox->launcher)
		return cell_fail(err, -ENOMEM, "looking for " SANDBOX_LAUNCHER);
	if (uses_bwrap(sandbox))
		return 0;
	sandbox->launcher_fd = open(sandbox->launcher, O_RDONLY | O_CLOEXEC);
	if (sandbox->launcher_fd < 0)
		return cell_fail(err, -errno, "'%s': %s", sandbox->launcher, strerror(errno));
	return 0;
}

static int open_all(struct sandbox *sandbox, struct cell_error *err)
{
	const struct options *options = sandbox->options;
	struct cell_manifest *manifest = sandbox->manifest;
	/* A program that only tells its schema has no node, and looks for no leaks. */
	const char *rundir = options->describe_fd < 0 ? getenv("CELL_RUNDIR") : NULL;
	int r = 0;

	if (options->as_owner)
		user_own(&sandbox->user);
	else
		r = user_find(&sandbox->user, user_named(sandbox), options->checked_user, err);
	if (!options->is_command)
		user_warn(&sandbox->user);
	if (r == 0 && uses_bwrap(sandbox))
		r = offer_way_out(sandbox, bwrap_find(&sandbox->bwrap, err), err);
	if (r == 0 && options->describe_fd < 0)
		r = loopback_check(manifest, options->mode, err);
	if (r == 0)
		r = files_open(&sandbox->files, manifest, options->program,
			       manifest->state ? options->state : NULL, &sandbox->arena, err);
	if (r == 0 && options->mode != SANDBOX_NONE)
		r = mounts_check_command(&sandbox->files.mounts, manifest, err);
	if (r == 0)
		r = launcher_open(sandbox, err);
	if (r == 0 && !options->build.folder && !reports_folder())
		sandbox->sanitizer = sanitizer_find(sandbox->files.program_fd, rundir);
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

static int proxy_prepare(struct sandbox *sandbox, struct cell_error *err)
{
	struct cell_manifest *manifest = sandbox->manifest;
	const char *numbers;
	int r = proxy_open(manifest, &sandbox->fds, &sandbox->arena, &numbers, err);

	if (r < 0)
		return r;
	r = variable_add(manifest, LAUNCHER_SOCKETS_VARIABLE, numbers, &sandbox->arena, err);
	if (r < 0)
		return r;
	return variable_add_list(manifest, LAUNCHER_HOSTS_VARIABLE, manifest->hosts,
				 manifest->n_hosts, &sandbox->arena, err);
}

/* A user namespace for the proxy must be the cell's user's, so it comes after the change. */
static int user_become_with_proxy(struct sandbox *sandbox, struct cell_error *err)
{
	if (!has_proxy(sandbox))
		return user_become(&sandbox->user, err);
	if (proxy_is_privileged())
		return proxy_prepare(sandbox, err) ?: user_become(&sandbox->user, err);
	return user_become(&sandbox->user, err) ?: proxy_prepare(sandbox, err);
}

/* Everything that takes rights of ours, then the end of them. */
static int give_up_rights(struct sandbox *sandbox, struct cell_error *err)
{
	const struct options *options = sandbox->options;
	struct cell_manifest limited = *sandbox->manifest;
	struct limit limits[LIMITS_MAX];
	unsigned controllers;
	size_t n;
	int r;

	r = limits_join(&controllers, sandbox->manifest, options->cgroup_root, options->cgroup,
			options->instance, err);
	if (r == 0 && sandbox->files.state)
		r = user_gets_folder(&sandbox->user, sandbox->files.state_fd, err);
	if (r == 0 && uses_bwrap(sandbox))
		r = files_stage(&sandbox->files, &sandbox->user, &sandbox->arena, err);
	if (r == 0 && !uses_bwrap(sandbox))
		r = files_enter(&sandbox->files, &sandbox->user, &sandbox->arena, err);
	if (r < 0)
		return r;
	if (options->is_metered)
		controllers |= CELL_CGROUP_MEMORY;
	/* The sanitizer reserves terabytes, which RLIMIT_DATA would count. */
	if (sandbox->sanitizer.is_allowed)
		limited.memory_bytes = 0;
	n = limits_plan(limits, &limited, controllers);
	r = limits_apply(limits, n, err);
	if (r == 0)
		r = user_become_with_proxy(sandbox, err);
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

static struct seccomp_options filter_options(const struct sandbox *sandbox)
{
	return (struct seccomp_options){
		/* Only the network namespace keeps a cell on its loopback. */
		.network = sandbox->manifest->network == CELL_NETWORK_HOST ||
			   (sandbox->manifest->has_loopback && uses_bwrap(sandbox)),
		.unix_sockets = cell_manifest_is_hosted(sandbox->manifest) ||
				sandbox->options->is_command,
		.report = sandbox->manifest->report_denied && cell_sigsys_is_supported(),
		.leaks = reports_folder() || sandbox->sanitizer.is_allowed,
	};
}

static int plan_filter(struct sandbox *sandbox, int *ret_fd, struct cell_error *err)
{
	const struct seccomp_options options = filter_options(sandbox);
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
		.state_path = uses_bwrap(sandbox) ? files->state_path : NULL,
		.etc = files->etc,
		.links = files->links,
		.n_links = files->n_links,
		.mounts = files->mounts.at,
		.n_mounts = files->mounts.n,
		.command = files->mounts.command,
		.cpus = cpus_count(),
		.reports = reports_folder(),
		.asan_options = sandbox->sanitizer.options,
		.seccomp_fd = -1,
		.hosts_fd = -1,
		.has_loopback = sandbox->manifest->has_loopback && uses_bwrap(sandbox),
		.has_proxy = has_proxy(sandbox),
		.has_launcher = sandbox->launcher != NULL,
		.is_command = options->is_command,
		.status_fd = options->status_fd,
		.has_disable_userns = sandbox->bwrap.has_disable_userns,
		.has_size = sandbox->bwrap.has_size,
		.args = options->args,
	};
	if (!uses_bwrap(sandbox)) {
		plan->library_path = files->libraries.folder;
		plan->libraries = files->libraries.at;
		plan->n_libraries = files->libraries.n;
		plan->etc = NULL;
		plan->app = files->mounts.folder;
		plan->tmp = sandbox->scratch.path;
		return system_folders_find(plan, &sandbox->arena, err);
	}
	if (options->build.folder)
		plan_build(plan);
	r = mounts_hide_node(plan, &sandbox->arena, err);
	if (r == 0)
		r = system_folders_find(plan, &sandbox->arena, err);
	if (r == 0)
		r = plan_text(sandbox, &plan->passwd_fd, "passwd",
			      sandbox_passwd(plan, &sandbox->arena), err);
	if (r == 0)
		r = plan_text(sandbox, &plan->group_fd, "group",
			      sandbox_group(plan, &sandbox->arena), err);
	if (r == 0)
		r = plan_text(sandbox, &plan->nsswitch_fd, "nsswitch", sandbox_nsswitch(plan),
			      err);
	if (r == 0 && plan->manifest->has_loopback)
		r = plan_text(sandbox, &plan->hosts_fd, "hosts",
			      loopback_hosts(plan->manifest, &sandbox->arena), err);
	if (r == 0 && plan->has_proxy)
		r = plan_text(sandbox, &plan->resolv_fd, "resolv.conf",
			      "nameserver " PROXY_DNS_TEXT "\n", err);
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

/* ---- with bwrap ---- */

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
	if (r == 0 && !uses_bwrap(sandbox))
		r = sandbox_exec(&vector, &plan, plan.program, &sandbox->arena, err);
	else if (r == 0)
		r = sandbox_argv(&vector, &plan, &sandbox->arena, err);
	if (r == 0)
		r = sandbox_environ(&environment, &plan, environ,
				    plan.state && uses_bwrap(sandbox) ? SANDBOX_STATE
								      : plan.state,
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

/* Make Landlock's rules while we may still open all paths. */
static int rules_make(struct sandbox *sandbox, struct cell_error *err)
{
	const struct options *options = sandbox->options;
	struct scratch *scratch = &sandbox->scratch;
	const char *rundir = getenv("CELL_RUNDIR");
	struct sandbox_plan plan;
	int r = 0;

	/* The state directory of a program that only tells its schema is temporary. */
	if (options->describe_fd >= 0)
		rundir = options->state;
	if (options->describe_fd >= 0 && rundir)
		r = folder_create(rundir, err);
	if (r == 0 && rundir)
		r = scratch_open(scratch, rundir, sandbox->manifest->name, &sandbox->arena,
				 err);
	if (r == 0 && rundir)
		r = user_gets_folder(&sandbox->user, scratch->fd, err);
	if (r == 0)
		r = plan_make(sandbox, &plan, err);
	if (r < 0)
		return r;
	return confine_prepare(&sandbox->rules, &plan, &sandbox->user, &sandbox->arena, err);
}

/*
 * Make *PATH a name that the program can use with MODE; folders above may be closed to it.
 * *FD is that folder. The name has our pid, so it works in the cell's children, too.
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
	*path = cell_arena_printf(&sandbox->arena, "/proc/%d/fd/%d", (int)getpid(), *fd);
	return *path ? 0 : cell_fail(err, -ENOMEM, "naming '%s'", folder);
}

static int confine(struct sandbox *sandbox, struct sandbox_plan *plan, struct cell_error *err)
{
	struct scratch *scratch = &sandbox->scratch;
	int r = confine_apply(&sandbox->rules, filter_options(sandbox), &sandbox->user, err);

	if (r < 0 || !scratch->path)
		return r;
	/* The descriptor holds the folder's lock. */
	scratch->fd = fds_keep_moved(&sandbox->fds, scratch->fd);
	r = folder_outside(sandbox, &scratch->path, &scratch->fd, W_OK | X_OK, err);
	if (r < 0)
		return r;
	plan->tmp = scratch->path;
	return scratch_take(scratch, &sandbox->arena, err);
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

/* Execute the launcher. It gets the program by its descriptor if the folder is closed. */
static int launch_outside(struct sandbox *sandbox, const struct sandbox_plan *plan,
			  char **environment, struct cell_error *err)
{
	const int fd = fds_keep_moved(&sandbox->fds, sandbox->launcher_fd);
	const char *program = plan->program;
	char **vector;
	int r = 0;

	if (fd < 0)
		return cell_fail(err, fd, "keeping '%s' open", sandbox->launcher);
	r = folder_outside(sandbox, &program, &sandbox->files.program_fd, X_OK, err);
	if (r == 0)
		r = sandbox_exec(&vector, plan, program, &sandbox->arena, err);
	if (r < 0)
		return r;
	r = fds_seal(&sandbox->fds);
	if (r < 0)
		return cell_fail(err, r, "closing descriptors: %s", strerror(-r));
	(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	(void)fexecve(fd, vector, environment);
	return cell_fail(err, -errno, "executing '%s': %s", sandbox->launcher, strerror(errno));
}

static int run_outside(struct sandbox *sandbox, struct cell_error *err)
{
	char **vector, **environment;
	struct sandbox_plan plan;
	struct files *files = &sandbox->files;
	const char *state = files->state;
	int r;

	if (sandbox->options->mode == SANDBOX_NONE)
		cell_log(sandbox->options->as_owner ? CELL_LOG_INFO : CELL_LOG_WARN,
			 "sandbox", "no_sandbox",
			 "reason=\"--no-sandbox: the cell can do all that user %s can\"",
			 sandbox->user.name);
	r = plan_make(sandbox, &plan, err);
	if (r == 0 && sandbox->options->mode == SANDBOX_LANDLOCK)
		r = confine(sandbox, &plan, err);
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
	if (sandbox->launcher)
		return launch_outside(sandbox, &plan, environment, err);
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

static int check_bwrap(struct sandbox *sandbox, struct cell_error *err)
{
	int r = offer_way_out(sandbox, bwrap_find(&sandbox->bwrap, err), err);

	if (r == 0)
		r = user_become(&sandbox->user, err);
	if (r == 0)
		r = offer_way_out(sandbox, bwrap_try(&sandbox->bwrap, err), err);
	if (r == 0)
		printf("sandboxes work here: %s, as user %s\n", sandbox->bwrap.path,
		       sandbox->user.name);
	return r;
}

static int check_landlock(struct sandbox *sandbox, struct cell_error *err)
{
	int r, abi = confine_check(err);

	if (abi < 0)
		return offer_way_out(sandbox, abi, err);
	r = landlock_open(&sandbox->rules, abi, err);
	if (r == 0)
		r = confine_apply(&sandbox->rules,
				  (struct seccomp_options){ .network = true }, &sandbox->user,
				  err);
	if (r < 0)
		return offer_way_out(sandbox, r, err);
	printf("Landlock works here: version %d, as user %s, but:\n", abi,
	       sandbox->user.name);
	confine_print_gaps(stdout, abi, &sandbox->user);
	return 0;
}

static int check(struct sandbox *sandbox, struct cell_error *err)
{
	int r = user_find(&sandbox->user, sandbox->options->user, NULL, err);

	if (r < 0)
		return r;
	user_warn(&sandbox->user);
	if (uses_bwrap(sandbox))
		return check_bwrap(sandbox, err);
	r = user_become(&sandbox->user, err);
	if (r < 0)
		return r;
	if (sandbox->options->mode == SANDBOX_LANDLOCK)
		return check_landlock(sandbox, err);
	printf("cells start here without a sandbox, as user %s\n", sandbox->user.name);
	return 0;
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
	if (options->name)
		sandbox->manifest->name = options->name;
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
	if (r == 0 && options->mode == SANDBOX_LANDLOCK)
		r = rules_make(sandbox, err);
	if (r == 0)
		r = give_up_rights(sandbox, err);
	if (r < 0)
		return r;
	return uses_bwrap(sandbox) ? run_inside(sandbox, err) : run_outside(sandbox, err);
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
		options_help(stdout);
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
