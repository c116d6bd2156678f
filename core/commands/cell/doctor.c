/* cell doctor: whether this machine can run cells, and what would mend it. */
#include "node/filesystem.h"
#include "node/part.h"
#include "node/probe.h"
#include "node/sandbox.h"

#include "../../runtime/machine/cgroup.h"
#include "../../runtime/machine/writers.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/command.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_node.h>
#include <cell/internal/command_setup.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/optional.h>
#include <cell/internal/path.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* Descriptors a busy instance wants: three for each connection
 * (core/include/cell/defaults.h). */
#define FILES_WANTED (3 * CELL_CONNECTIONS_MAX + 64)

static const struct opts_example examples[] = {
	{ "cell doctor", "look at everything" },
	{ "cell doctor --json", "for programs" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell doctor",
	.summary = "find problems that keep cells from running here",
	.text = "Each problem comes with a command that fixes it. Exits with 1 if cells "
		"cannot run as they should.",
	.examples = examples,
	.has_json = true,
};

enum verdict { GOOD, WARN, BAD };

#define ANOTHER_RUNDIR "choose another one: CELL_RUNDIR=DIR"

struct doctor {
	struct command *command;
	struct setup setup;
	bool makes_sandboxes;
	json_t *findings;
	unsigned counts[3];
};

/* One line: what was looked at, how it is, and (NULL: nothing) what mends it. */
__attribute__((format(printf, 5, 6))) static void finding(struct doctor *doctor,
							  enum verdict verdict,
							  const char *what, const char *mend,
							  const char *format, ...)
{
	static const char *const names[] = { "ok", "warn", "bad" };
	static const enum out_style styles[] = { OUT_GOOD, OUT_WARN, OUT_BAD };
	const struct out *out = &doctor->command->out;
	char text[512], plain[512];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	(void)out_plain(plain, sizeof plain, text);
	doctor->counts[verdict]++;
	(void)json_array_append_new(doctor->findings,
				    json_pack("{s:s, s:s, s:s, s:s*}", "what", what,
					      "verdict", names[verdict], "text", plain,
					      "mend", mend));
	if (doctor->command->is_json)
		return;
	out_print(out, styles[verdict], "%-5s", names[verdict]);
	fprintf(out->file, " %-16s %s\n", what, plain);
	if (mend)
		fprintf(out->file, "      %-16s mend: %s\n", "", mend);
}

/* ---- programs -------------------------------------------------------------------------- */

/* WHY says what is wrong, and after its last colon what mends it. Returns that part. */
static const char *mend_cut(char *why)
{
	char *mend = strstr(why, ": "), *next;

	if (!mend)
		return "see cell-sandbox(1)";
	while ((next = strstr(mend + 2, ": ")))
		mend = next;
	*mend = '\0';
	return mend + 2;
}

/* The mode of the node that runs, or else the one that it would get. */
static int sandbox_mode_get(struct doctor *doctor, enum sandbox_mode *ret_mode)
{
	struct cell_call *call = command_call(doctor->command);
	struct core_node_status status;

	if (!doctor->setup.has_node || core_status(cell_within_ms(call, 2000), &status) != 0)
		return sandbox_next(&doctor->setup, ret_mode, &doctor->command->error);
	*ret_mode = sandbox_mode_find(status.sandbox);
	return 0;
}

static void check_sandbox(struct doctor *doctor)
{
	static const char *const version[] = { "bwrap", "--version", NULL };
	char out[PROBE_MAX_BYTES], *rest = out;
	enum sandbox_mode mode;
	const char *gap;

	if (sandbox_mode_get(doctor, &mode) < 0) {
		finding(doctor, BAD, "sandbox", "unset " SANDBOX_VARIABLE, "%s",
			doctor->command->error.text);
		return;
	}
	doctor->makes_sandboxes = sandbox_works(&doctor->setup, mode, out);
	if (!doctor->makes_sandboxes) {
		const char *mend = mend_cut(out);

		finding(doctor, BAD, mode == SANDBOX_BWRAP ? "bubblewrap" : "sandbox", mend,
			"no cell can start: %s", out);
	} else if (mode == SANDBOX_NONE) {
		finding(doctor, WARN, "sandbox",
			"start the node with the mode bwrap or landlock",
			"none: cells can do all that their user can");
	} else if (mode == SANDBOX_LANDLOCK) {
		while ((gap = strsep(&rest, "\n")) && *gap)
			finding(doctor, WARN, "sandbox", NULL, "with landlock, %s", gap);
	} else {
		(void)probe(version, out);
		finding(doctor, GOOD, "bubblewrap", NULL, "%s, makes sandboxes",
			probe_first_line(out));
	}
}

static void check_compiler(struct doctor *doctor)
{
	static const char *const compilers[][3] = { { "cc", "--version", NULL },
						    { "gcc", "--version", NULL },
						    { "clang", "--version", NULL } };
	static const char *const protoc[] = { "protoc", "--version", NULL };
	static const char *const package[] = { "pkg-config", "--modversion", "cell", NULL };
	char out[PROBE_MAX_BYTES];
	size_t i = 0;

	while (i < 3 && probe(compilers[i], out) != 0)
		i++;
	if (i < 3)
		finding(doctor, GOOD, "compiler", NULL, "%s", probe_first_line(out));
	else
		finding(doctor, WARN, "compiler", "apt-get install build-essential",
			"not found: cells can run, but cannot be built");
	if (probe(protoc, out) == 0)
		finding(doctor, GOOD, "protoc", NULL, "%s", probe_first_line(out));
	else
		finding(doctor, WARN, "protoc", "apt-get install protobuf-compiler",
			"not installed: code cannot be generated from a .proto");
	if (probe(package, out) == 0)
		finding(doctor, GOOD, "pkg-config cell", NULL, "libcell %s",
			probe_first_line(out));
	else
		finding(doctor, WARN, "pkg-config cell",
			"install libcell-dev, or set PKG_CONFIG_PATH to LIBDIR/pkgconfig",
			"does not find libcell: cells can be built only inside Cell's "
			"source tree");
}

/* What a cell of one's own is linked with. */
static void check_libraries(struct doctor *doctor)
{
	static const struct {
		const char
			*package; /* of pkg-config; NULL: it has none, and a header tells */
		const char *header;
		const char *debian;
	} libraries[] = {
		{ NULL, "/usr/include/ev.h", "libev-dev" },
		{ "libprotobuf-c", NULL, "libprotobuf-c-dev" },
		{ "libsodium", NULL, "libsodium-dev" },
	};
	char missing[256] = "apt-get install", out[PROBE_MAX_BYTES];
	unsigned n = 0;

	for (size_t i = 0; i < sizeof libraries / sizeof libraries[0]; i++) {
		const char *const argv[] = { "pkg-config", "--exists", libraries[i].package,
					     NULL };

		if (libraries[i].package ? probe(argv, out) == 0
					 : access(libraries[i].header, R_OK) == 0)
			continue;
		(void)strcat(strcat(missing, " "), libraries[i].debian);
		n++;
	}
	if (n)
		finding(doctor, WARN, "libraries", missing,
			"%u of the libraries that cells link are missing", n);
	else
		finding(doctor, GOOD, "libraries", NULL, "libev, protobuf-c, libsodium");
}

static void check_own(struct doctor *doctor)
{
	static const char *const names[] = { "cellcore", "cell-sandbox", NULL };

	for (const char *const *name = names; *name; name++) {
		char *path = program_path(*name);

		if (path)
			finding(doctor, GOOD, *name, NULL, "%s", path);
		else
			finding(doctor, BAD, *name, "make install, or make",
				"not beside cell or in $PATH");
		free(path);
	}
}

/* ---- the machine -------------------------------------------------------------------------
 */

#define CGROUPS "/sys/fs/cgroup"

/* The text of a small file without its newline; "" if it cannot be read. */
static char *text_read(const char *path, char out[static PROBE_MAX_BYTES])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? 0 : read(fd, out, PROBE_MAX_BYTES - 1);

	if (fd >= 0)
		(void)close(fd);
	out[n > 0 ? n : 0] = '\0';
	return probe_first_line(out);
}

/* Of memory, cpu and pids those that can be used at ROOT, into LIST; how many. */
static unsigned controllers_find(bool is_v2, const char *root, char list[static 64])
{
	static const char *const names[] = { "memory", "cpu", "pids" };
	char path[PATH_MAX + PROBE_MAX_BYTES], all[PROBE_MAX_BYTES] = "";
	unsigned n = 0;

	list[0] = '\0';
	if (is_v2) {
		(void)snprintf(path, sizeof path, "%s/cgroup.controllers", root);
		(void)text_read(path, all);
	}
	for (size_t i = 0; i < 3; i++) {
		(void)snprintf(path, sizeof path, "%s/%s", root, names[i]);
		if (is_v2 ? !strstr(all, names[i]) : access(path, W_OK) < 0)
			continue;
		(void)strcat(strcat(list, " "), names[i]);
		n++;
	}
	return n;
}

/* The process whose cgroup counts: the node's, or else ours, which `cell up` would inherit.
 */
static pid_t cgroup_holder(struct doctor *doctor)
{
	struct core_node_status status;

	if (doctor->setup.has_node &&
	    core_status(cell_within_ms(command_call(doctor->command), 2000), &status) == 0)
		return (pid_t)status.pid;
	return getpid();
}

/* The user's systemd and /run/user/UID end with the last session, unless the user lingers. */
static bool ends_at_logout(void)
{
	char uid[16], out[PROBE_MAX_BYTES];
	const char *const argv[] = { "loginctl", "show-user", "--property=Linger", uid,
				     NULL };

	(void)snprintf(uid, sizeof uid, "%u", (unsigned)geteuid());
	return geteuid() != 0 && probe(argv, out) == 0 &&
	       strcmp(probe_first_line(out), "Linger=no") == 0;
}

#define LINGER "sudo loginctl enable-linger $USER"
#define SCOPE  "--scope -p Delegate=yes cell up"

/* The way to a cgroup of version 2 that the node may use. */
static const char *delegation_mend(void)
{
	if (access("/run/systemd/system", F_OK) < 0)
		return "limit the whole node instead; see `man 7 cell-container`";
	if (geteuid() == 0)
		return "cell down; systemd-run " SCOPE;
	if (ends_at_logout())
		return LINGER "; cell down; systemd-run --user " SCOPE;
	return "cell down; systemd-run --user " SCOPE;
}

/* Only looks: finding a place for good is cellcore's, and may move processes on version 2. */
static void check_cgroups(struct doctor *doctor)
{
	const char *mend = "run cellcore from its systemd unit (Delegate=yes), or as root";
	char own[PROBE_MAX_BYTES], root[CELL_CGROUP_ROOT_MAX] = CGROUPS, path[32], list[64];
	bool is_v2 = access(CGROUPS "/cgroup.controllers", F_OK) == 0;
	unsigned n;
	int r = 0;

	if (is_v2) {
		mend = "the cgroup above must pass on memory, cpu and pids; see `man 8 cellcore`";
		(void)snprintf(path, sizeof path, "/proc/%ld/cgroup",
			       (long)cgroup_holder(doctor));
		r = cell_cgroup_home(root, CGROUPS, text_read(path, own));
		r = r < 0 ? r : cell_cgroup_check(root);
	}
	n = controllers_find(is_v2, root, list);
	if (r < 0)
		finding(doctor, WARN, "cgroups", delegation_mend(),
			"version 2, but %s is not %s: the CPU of cells is not limited", root,
			r == -EBUSY ? "delegated" : "writable");
	else if (n < 3)
		finding(doctor, WARN, "cgroups", mend, "version %d at %s, only:%s",
			is_v2 ? 2 : 1, root,
			n ? list : " none, so the CPU of cells is not limited");
	else
		finding(doctor, GOOD, "cgroups", NULL, "version %d at %s:%s", is_v2 ? 2 : 1,
			root, list);
}

static void check_logout(struct doctor *doctor)
{
	char path[32], cgroup[PROBE_MAX_BYTES];
	bool needs_session = strncmp(doctor->setup.rundir, "/run/user/", 10) == 0;

	(void)snprintf(path, sizeof path, "/proc/%ld/cgroup", (long)cgroup_holder(doctor));
	if (strstr(text_read(path, cgroup), "/user@"))
		needs_session = true;
	if (needs_session && ends_at_logout())
		finding(doctor, WARN, "logout", LINGER, "the node is lost when you log out");
}

static void check_files(struct doctor *doctor)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) < 0)
		return;
	if (files.rlim_max != RLIM_INFINITY && files.rlim_max < FILES_WANTED)
		finding(doctor, WARN, "open files",
			"ulimit -Hn 20000, or /etc/security/limits.conf",
			"at most %llu: an instance uses three for each connection, and may "
			"need %d",
			(unsigned long long)files.rlim_max, FILES_WANTED);
	else if (files.rlim_max == RLIM_INFINITY)
		finding(doctor, GOOD, "open files", NULL, "unlimited");
	else
		finding(doctor, GOOD, "open files", NULL, "up to %llu",
			(unsigned long long)files.rlim_max);
}

static void check_memory(struct doctor *doctor)
{
	int fd = memfd_create("doctor", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (fd < 0 || ftruncate(fd, 65536) < 0 ||
	    fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW) < 0)
		finding(doctor, BAD, "shared memory",
			"a kernel with memfd_create() and seals (3.17)", "sealed memfds: %s",
			strerror(errno));
	else
		finding(doctor, GOOD, "shared memory", NULL, "sealed memfds work");
	if (fd >= 0)
		(void)close(fd);
}

/* ---- the node
 * ------------------------------------------------------------------------------ */

static bool others_may_read(const struct stat *st)
{
	return st->st_mode & (S_IRWXG | S_IRWXO);
}

static void check_mode(struct doctor *doctor, const char *what, const char *path,
		       bool (*is_open)(const struct stat *), const char *why)
{
	char mend[PATH_MAX + 32];
	struct stat st;

	if (stat(path, &st) < 0) {
		finding(doctor, GOOD, what, NULL, "%s does not exist yet", path);
	} else if (st.st_uid != geteuid() && geteuid() != 0) {
		finding(doctor, BAD, what, ANOTHER_RUNDIR, "%s belongs to user %u", path,
			st.st_uid);
	} else if (is_open(&st)) {
		(void)snprintf(mend, sizeof mend, "chmod %s %s",
			       S_ISDIR(st.st_mode) ? "700" : "600", path);
		finding(doctor, BAD, what, mend, "%s: %s", path, why);
	} else {
		finding(doctor, GOOD, what, NULL, "%s", path);
	}
}

/* Whether somebody accepts at PATH. */
static bool is_alive(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	bool alive;

	if (fd < 0 || strlen(path) >= sizeof address.sun_path) {
		if (fd >= 0)
			(void)close(fd);
		return true;
	}
	(void)strcpy(address.sun_path, path);
	alive = connect(fd, (struct sockaddr *)&address, sizeof address) == 0 ||
		errno != ECONNREFUSED;
	(void)close(fd);
	return alive;
}

static void check_sockets(struct doctor *doctor)
{
	char path[PATH_MAX + 32], mend[PATH_MAX + 96];

	(void)snprintf(path, sizeof path, "%s/core.sock", doctor->setup.rundir);
	(void)snprintf(mend, sizeof mend, "cell up (it clears what is stale), or: rm %s",
		       path);
	if (!doctor->setup.has_node)
		finding(doctor, GOOD, "sockets", NULL,
			"no node is running, and no stale socket is left");
	else if (is_alive(path))
		finding(doctor, GOOD, "sockets", NULL, "%s is listened to", path);
	else
		finding(doctor, WARN, "sockets", mend,
			"%s is stale: no process listens on it", path);
}

static void check_cells(struct doctor *doctor)
{
	const struct core_instance_info *instances;
	char mend[256];
	size_t n;

	if (node_instances(command_call(doctor->command), "", &instances, &n) < 0)
		return;
	for (size_t i = 0; i < n; i++) {
		bool has_failed = instances[i].state == CORE_INSTANCE_STATE_FAILED;

		if (!has_failed && instances[i].state != CORE_INSTANCE_STATE_BACKOFF)
			continue;
		(void)snprintf(mend, sizeof mend, "cell logs %s, then: cell run %s",
			       instances[i].cell, instances[i].cell);
		finding(doctor, has_failed ? BAD : WARN, "cells", mend,
			has_failed ? "%s has failed: %s" : "%s waits to be started again: %s",
			instances[i].cell, instances[i].reason);
	}
}

static void check_settings(struct doctor *doctor)
{
	struct core_mistake_list list = node_mistakes(command_call(doctor->command));

	for (size_t i = 0; i < list.n_mistakes; i++)
		finding(doctor, list.mistakes[i].is_warning ? WARN : BAD, "settings",
			"follow the advice, or edit that line; see `man 5 cell-settings`",
			"%s", list.mistakes[i].text);
}

/* Overrides apply only beside node.conf itself, not beside a link to it. */
static void check_overrides(struct doctor *doctor)
{
	struct cell_arena *arena = cell_arena(command_call(doctor->command));
	const char *rundir = doctor->setup.rundir, **names;
	char conf[PATH_MAX], used[PATH_MAX], stray[PATH_MAX];
	struct cell_error err;
	size_t n = 0;

	if (!realpath(command_text(doctor->command, "%s/node.conf", rundir), conf) ||
	    folder_list(rundir, "*.cell.d", arena, &names, &n, &err) < 0)
		return;
	*strrchr(conf, '/') = '\0';
	for (size_t i = 0; i < n; i++) {
		const char *path = command_text(doctor->command, "%s/%s", rundir, names[i]);
		const char *place = command_text(doctor->command, "%s/%s", conf, names[i]);

		if (realpath(path, stray) && realpath(place, used) &&
		    strcmp(stray, used) == 0)
			continue;
		finding(doctor, WARN, "overrides",
			command_text(doctor->command,
				     "mkdir -p '%s' && mv -i '%s'/* '%s' && rmdir '%s'",
				     place, path, place, path),
			"%s does not apply: overrides belong in %s", path, conf);
	}
}

static void check_parts(struct doctor *doctor, const struct core_node_status *status)
{
	struct cell_call *call = command_call(doctor->command);
	struct part parts[PARTS_MAX];
	size_t n = parts_of(status, parts);
	char mend[256];

	for (size_t i = 0; i < n; i++) {
		const char *advice = optional_advice_for_cell(parts[i].cell), *trouble;
		const struct core_list_request in = { .cell = parts[i].cell,
						      .after_name = "" };
		struct core_cell_page page;

		if (advice && core_list_cells(call, &in, &page) == 0 && !page.n_cells) {
			finding(doctor, WARN, parts[i].key, advice, "not installed");
			continue;
		}
		trouble = part_trouble(call, &parts[i]);
		(void)snprintf(mend, sizeof mend, "cell logs %s", parts[i].cell);
		if (trouble)
			finding(doctor, BAD, parts[i].key, mend, "%s is unhealthy: %s",
				parts[i].cell, trouble);
	}
}

static void check_node(struct doctor *doctor)
{
	struct cell_call *call = command_call(doctor->command);
	struct core_node_status status;
	int err;

	if (!doctor->setup.has_node)
		return;
	err = core_status(cell_within_ms(call, 2000), &status);
	if (err) {
		finding(doctor, WARN, "node",
			err == CELL_PERMISSION_DENIED ? ANOTHER_RUNDIR : "cell up", "%s",
			cell_error(call)->text);
		return;
	}
	finding(doctor, GOOD, "node", NULL, "%s runs (pid %u), %u instance%s", status.node,
		status.pid, status.instances, status.instances == 1 ? "" : "s");
	if (*status.version && strcmp(status.version, cell_version()) != 0)
		finding(doctor, WARN, "versions", "cell upgrade",
			"cellcore is %s, these commands are %s", status.version,
			cell_version());
	/* It may have been started with another one than would be chosen now. */
	(void)setup_find(&doctor->setup, status.statedir, &doctor->command->error);
	check_settings(doctor);
	/* Without sandboxes all fail for that reason, which has been said. */
	if (!doctor->makes_sandboxes)
		return;
	check_cells(doctor);
	check_parts(doctor, &status);
}

static void check_state(struct doctor *doctor)
{
	char folder[PATH_MAX], type[64];
	struct statvfs fs;

	if (filesystem_is_remote(doctor->setup.statedir, "/proc/self/mountinfo", type))
		finding(doctor, WARN, "state directory",
			"cell up --statedir DIR, with DIR on a local disk",
			"%s is on a network file system (%s): stores can lose data there, "
			"as they need local mmap and file locks",
			doctor->setup.statedir, type);
	if (doctor->setup.is_volatile)
		finding(doctor, WARN, "state directory",
			"cell up --statedir DIR, or CELL_STATEDIR=DIR",
			"%s is lost when the machine stops", doctor->setup.statedir);
	(void)snprintf(folder, sizeof folder, "%s", doctor->setup.statedir);
	/* It may not exist yet: then what it will be made in. */
	while (statvfs(folder, &fs) < 0 && strrchr(folder, '/') > folder)
		*strrchr(folder, '/') = '\0';
	if (statvfs(folder, &fs) == 0 && (uint64_t)fs.f_bavail * fs.f_frsize < (64u << 20))
		finding(doctor, WARN, "state directory", "make room there",
			"%s has %llu MiB left", folder,
			(unsigned long long)((uint64_t)fs.f_bavail * fs.f_frsize >> 20));
	else if (!doctor->setup.is_volatile)
		finding(doctor, GOOD, "state directory", NULL, "%s", doctor->setup.statedir);
}

static int doctor_run(struct doctor *doctor)
{
	char key[PATH_MAX + 16];
	int err = setup_find(&doctor->setup, NULL, &doctor->command->error);

	if (err)
		return err;
	check_own(doctor);
	check_sandbox(doctor);
	check_cgroups(doctor);
	check_logout(doctor);
	check_files(doctor);
	check_memory(doctor);
	check_mode(doctor, "run directory", doctor->setup.rundir, others_may_write,
		   "others may write to it");
	(void)snprintf(key, sizeof key, "%s/key", doctor->setup.rundir);
	check_mode(doctor, "key", key, others_may_read, "others may read it");
	check_sockets(doctor);
	check_node(doctor);
	check_overrides(doctor);
	check_state(doctor);
	check_compiler(doctor);
	check_libraries(doctor);
	if (doctor->command->is_json)
		return command_json(doctor->command,
				    json_pack("{s:b, s:O}", "ok", doctor->counts[BAD] == 0,
					      "findings", doctor->findings));
	fprintf(doctor->command->out.file, "%u ok, %u to look at, %u bad\n",
		doctor->counts[GOOD], doctor->counts[WARN], doctor->counts[BAD]);
	return 0;
}

int main(int argc, char **argv)
{
	struct command command;
	struct doctor doctor = { .command = &command };
	int exit_code;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	doctor.findings = json_array();
	exit_code = command_end(&command, doctor_run(&doctor));
	json_decref(doctor.findings);
	return exit_code ? exit_code : doctor.counts[BAD] ? 1 : 0;
}
