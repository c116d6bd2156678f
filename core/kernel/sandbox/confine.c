#include "confine.h"

#include "mounts.h"

#include <cell/internal/manifest.h>
#include <errno.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../../runtime/machine/etc_files.h"
#include "../../runtime/machine/sandbox_mode.h"

/* bwrap makes its own copies of these. */
static const char *const readable[] = { "/proc", "/etc/passwd", "/etc/group",
					"/etc/nsswitch.conf", NULL };
static const char *const devices[] = { "/dev/null",   "/dev/zero",    "/dev/full",
				       "/dev/random", "/dev/urandom", NULL };

/*
 * A cell with the uid of the node's owner could use the node's sockets as that owner. So it
 * gets Unix sockets only where Landlock guards them.
 */
static bool has_unix_sockets(int abi, const struct user *user)
{
	return abi >= LANDLOCK_ABI_SOCKETS || user->is_change;
}

static int folder_check(const char *variable, struct cell_error *err)
{
	const char *folder = getenv(variable);
	char resolved[PATH_MAX];

	if (mounts_folder_in_usr(variable, resolved))
		folder = resolved;
	if (!folder || !cell_path_is_below(folder, "/usr"))
		return 0;
	return cell_fail(err, CELL_PERMISSION_DENIED,
			 "every cell may read /usr, and so the node's folder '%.80s': choose "
			 "another place with %s",
			 folder, variable);
}

int confine_check(struct cell_error *err)
{
	int r = folder_check("CELL_RUNDIR", err);

	if (r == 0)
		r = folder_check("CELL_STATEDIR", err);
	return r < 0 ? r : landlock_abi(err);
}

/* A path that is missing, or closed to us, needs no rule. */
static int allow(const struct landlock *rules, const char *path, enum landlock_access access,
		 struct cell_error *err)
{
	int r = landlock_allow(rules, path, access);

	if (r == 0 || r == -ENOENT || r == -EACCES)
		return 0;
	return cell_fail(err, r, "Landlock's rule for '%s': %s", path, strerror(-r));
}

static int allow_all(const struct landlock *rules, const char *const *paths,
		     enum landlock_access access, struct cell_error *err)
{
	int r = 0;

	for (; r == 0 && *paths; paths++)
		r = allow(rules, *paths, access, err);
	return r;
}

/* The rules come from bwrap's arguments, so both modes show the same files. */
static int allow_mounts(const struct landlock *rules, const struct sandbox_plan *plan,
			struct cell_arena *arena, struct cell_error *err)
{
	char **word;
	int r = sandbox_argv(&word, plan, arena, err);

	for (; r == 0 && strcmp(*word, "--") != 0; word++) {
		if (strcmp(*word, "--ro-bind") == 0 || strcmp(*word, "--ro-bind-try") == 0)
			r = allow(rules, *++word, LANDLOCK_READ, err);
		else if (strcmp(*word, "--bind") == 0)
			r = allow(rules, *++word, LANDLOCK_WRITE, err);
	}
	return r;
}

int confine_prepare(struct landlock *ret_rules, const struct sandbox_plan *plan,
		    const struct user *user, struct cell_arena *arena, struct cell_error *err)
{
	int r, abi = confine_check(err);

	if (abi < 0)
		return abi;
	if (cell_manifest_is_hosted(plan->manifest) && !has_unix_sockets(abi, user))
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"a cell that is not written in C needs Unix sockets, and this "
			"kernel's Landlock cannot keep it from the node's: start the "
			"node as root, or use Linux 7.1 or later");
	r = landlock_open(ret_rules, abi, err);
	if (r == 0)
		r = allow_mounts(ret_rules, plan, arena, err);
	if (r == 0)
		r = allow_all(ret_rules, readable, LANDLOCK_READ, err);
	if (r == 0)
		r = allow_all(ret_rules, devices, LANDLOCK_WRITE, err);
	if (r == 0 && plan->manifest->network == CELL_NETWORK_HOST)
		r = allow_all(ret_rules, etc_folders, LANDLOCK_READ, err);
	/* An interpreter lists this folder to find its modules. */
	if (r == 0 && plan->app)
		r = allow(ret_rules, plan->app, LANDLOCK_LIST, err);
	if (r == 0 && plan->tmp)
		r = allow(ret_rules, plan->tmp, LANDLOCK_WRITE, err);
	return r;
}

/* A container may give capabilities to any user. */
static int capabilities_drop(void)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = { 0 };

	return syscall(SYS_capset, &header, none) < 0 ? -errno : 0;
}

int confine_apply(struct landlock *rules, struct seccomp_options options,
		  const struct user *user, struct cell_error *err)
{
	int r = capabilities_drop();

	if (r < 0)
		return cell_fail(err, r, "dropping capabilities: %s", strerror(-r));
	r = landlock_enforce(rules);
	if (r < 0)
		return cell_fail(err, r, "applying Landlock's rules: %s", strerror(-r));
	options.no_namespaces = true;
	options.no_truncate = rules->abi < LANDLOCK_ABI_TRUNCATE;
	options.no_unix_sockets = !has_unix_sockets(rules->abi, user);
	r = seccomp_install(&options);
	if (r < 0)
		return cell_fail(err, r, "applying the seccomp filter: %s", strerror(-r));
	return 0;
}

void confine_print_gaps(FILE *out, int abi, const struct user *user)
{
	fputs(SANDBOX_LANDLOCK_GAPS "\n", out);
	if (abi < LANDLOCK_ABI_SCOPES)
		fputs("before Linux 6.12, cells can signal and kill all processes of their "
		      "user\n",
		      out);
	if (!has_unix_sockets(abi, user))
		fputs("before Linux 7.1, cells get no Unix sockets, so only those in C run\n",
		      out);
	else if (abi < LANDLOCK_ABI_SOCKETS)
		fprintf(out,
			"before Linux 7.1, cells can use the Unix sockets that are open to the "
			"user %s\n",
			user->name);
}
