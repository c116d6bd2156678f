#include "argv.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/manifest.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../../runtime/machine/etc_files.h"
#include "../../runtime/machine/launcher.h"
#include "language.h"
#include "loopback.h"

/* Words of one vector: options are bounded by the manifest's lists, arguments by ARG_MAX. */
#define WORDS_FIRST 128

/* A growing vector. Failure sticks and is looked at once, at the end. */
struct words {
	struct cell_arena *arena;
	char **at;
	size_t n;
	size_t room;
	bool failed;
};

static void word_add(struct words *words, const char *word)
{
	if (words->failed)
		return;
	if (words->n + 1 >= words->room) {
		size_t room = words->room ? 2 * words->room : WORDS_FIRST;
		char **at = cell_arena_calloc(words->arena, room, sizeof *at);

		if (!at || !word) {
			words->failed = true;
			return;
		}
		if (words->n)
			memcpy(at, words->at, words->n * sizeof *at);
		words->at = at;
		words->room = room;
	}
	words->failed |= !word;
	/* exec wants them not const, and changes none. */
	words->at[words->n++] = (char *)(uintptr_t)word;
}

static void words_add(struct words *words, const char *first, const char *second,
		      const char *third)
{
	word_add(words, first);
	if (second)
		word_add(words, second);
	if (third)
		word_add(words, third);
}

static void word_add_number(struct words *words, const char *option, uint64_t number)
{
	word_add(words, option);
	word_add(words, cell_arena_printf(words->arena, "%" PRIu64, number));
}

/*
 * FD's bytes as a file in the root, which becomes read-only at the end. A mount of its own
 * would make bwrap read and parse the whole mount table once more.
 */
static void file_add(struct words *words, int fd, const char *perms, const char *path)
{
	words_add(words, "--perms", perms, NULL);
	word_add_number(words, "--file", (uint64_t)fd);
	word_add(words, path);
}

static int words_take(char ***ret, struct words *words, struct cell_error *err)
{
	if (words->failed)
		return cell_fail(err, -ENOMEM, "making the arguments of the sandbox");
	*ret = words->at;
	return 0;
}

/* ---- bwrap's options ---- */

static void add_namespaces(struct words *words, const struct sandbox_plan *plan)
{
	/* --unshare-all takes no user namespace as an answer; --unshare-user does not. */
	words_add(words, "--unshare-all", "--unshare-user", NULL);
	if (plan->manifest->network == CELL_NETWORK_HOST || plan->has_proxy)
		word_add(words, "--share-net");
	if (plan->has_disable_userns)
		word_add(words, "--disable-userns");
	if (!plan->manifest->init)
		word_add(words, "--as-pid-1");
	word_add(words, "--die-with-parent");
	if (plan->is_build) {
		word_add_number(words, "--uid", plan->uid);
		word_add_number(words, "--gid", plan->gid);
	} else {
		word_add(words, "--new-session"); /* a build has one already */
	}
	words_add(words, "--cap-drop", "ALL", NULL);
	words_add(words, "--hostname", plan->manifest->name, NULL);
}

static void add_etc_files(struct words *words, const struct sandbox_plan *plan)
{
	if (!plan->etc) {
		for (unsigned i = 0; i < ETC_FILES; i++)
			words_add(words, "--ro-bind-try", etc_files[i], etc_files[i]);
		return;
	}
	words_add(words, "--ro-bind", plan->etc, ETC_COPIES_MOUNT);
	for (unsigned i = 0; i < ETC_FILES; i++) {
		word_add(words, "--symlink");
		word_add(words, cell_arena_printf(words->arena, ".." ETC_COPIES_MOUNT "/%s",
						  etc_file_name(i)));
		word_add(words, etc_files[i]);
	}
}

static void add_system(struct words *words, const struct sandbox_plan *plan)
{
	static const char *const always[] = { "/etc/ld.so.cache", "/etc/localtime",
					      "/etc/alternatives" };
	static const char *const network[] = {
		"/etc/host.conf",
		"/etc/gai.conf",
		"/etc/services",
		"/etc/protocols",
		"/etc/ssl/certs",
		"/etc/ssl/openssl.cnf",
		/* Elsewhere than on Debian, certificates are links into these. Arch: */
		"/etc/ca-certificates/extracted",
		"/etc/ca-certificates/trust-source",
		/* Fedora, whose TLS libraries also read its crypto policies: */
		"/etc/pki/tls",
		"/etc/pki/java",
		"/etc/pki/ca-trust",
		"/etc/crypto-policies",
		/* openSUSE: */
		"/var/lib/ca-certificates",
	};

	words_add(words, "--ro-bind", "/usr", "/usr");
	for (size_t i = 0; i < sizeof plan->hidden / sizeof *plan->hidden; i++) {
		if (!plan->hidden[i])
			continue;
		words_add(words, "--tmpfs", plan->hidden[i], NULL);
		words_add(words, "--remount-ro", plan->hidden[i], NULL);
	}
	for (size_t i = 0; i < plan->n_links; i++) {
		const struct sandbox_link *link = &plan->links[i];

		if (link->target)
			words_add(words, "--symlink", link->target, link->path);
		else
			words_add(words, "--ro-bind", link->path, link->path);
	}
	for (size_t i = 0; i < plan->n_system; i++)
		words_add(words, "--ro-bind-try", plan->system[i], plan->system[i]);
	for (size_t i = 0; i < sizeof always / sizeof always[0]; i++)
		words_add(words, "--ro-bind-try", always[i], always[i]);
	if (plan->passwd_fd >= 0)
		file_add(words, plan->passwd_fd, "0444", "/etc/passwd");
	if (plan->group_fd >= 0)
		file_add(words, plan->group_fd, "0444", "/etc/group");
	if (plan->nsswitch_fd >= 0)
		file_add(words, plan->nsswitch_fd, "0444", "/etc/nsswitch.conf");
	if (plan->has_loopback)
		file_add(words, plan->hosts_fd, "0444", "/etc/hosts");
	if (plan->has_proxy)
		file_add(words, plan->resolv_fd, "0444", "/etc/resolv.conf");
	else if (plan->manifest->network != CELL_NETWORK_HOST)
		return;
	for (size_t i = 0; i < sizeof network / sizeof network[0]; i++)
		words_add(words, "--ro-bind-try", network[i], network[i]);
	if (!plan->has_proxy)
		add_etc_files(words, plan);
}

static void add_private(struct words *words, const struct sandbox_plan *plan)
{
	words_add(words, "--proc", "/proc", NULL);
	words_add(words, "--dev", "/dev", NULL);
	/* Files in it are memory; where no cgroup counts them this is the only limit. */
	if (plan->has_size && plan->manifest->memory_bytes)
		word_add_number(words, "--size", plan->manifest->memory_bytes / 2);
	words_add(words, "--perms", "1777", NULL);
	words_add(words, "--tmpfs", "/tmp", NULL);
}

static void add_libraries(struct words *words, const struct sandbox_plan *plan)
{
	for (size_t i = 0; i < plan->n_libraries; i++) {
		const struct sandbox_library *library = &plan->libraries[i];
		const char *inside =
			cell_arena_printf(words->arena, SANDBOX_LIBRARIES "/%s", library->name);

		words->failed |= !inside;
		if (library->source)
			words_add(words, "--ro-bind", library->source, inside);
		else
			file_add(words, library->fd, library->is_program ? "0555" : "0444", inside);
	}
	/* An option, because the loader removes this variable from a setuid bwrap. */
	if (plan->n_libraries > 0)
		words_add(words, "--setenv", "LD_LIBRARY_PATH", SANDBOX_LIBRARIES);
}

static const char *program_inside(const struct sandbox_plan *plan, struct cell_arena *arena)
{
	return cell_arena_printf(arena, SANDBOX_PROGRAM_FOLDER "%s", plan->manifest->name);
}

bool sandbox_has_app(const struct cell_manifest *manifest)
{
	return cell_manifest_is_hosted(manifest) || manifest->n_own_files > 0;
}

static bool overlaps(const char *path, const char *other)
{
	return other && (cell_path_is_below(path, other) || cell_path_is_below(other, path));
}

/* The state directory's own path, if a link to SANDBOX_STATE can be there inside; or NULL. */
static const char *state_link(const struct sandbox_plan *plan)
{
	static const char *const taken[] = { "/usr",  "/etc",      "/proc",
					     "/cell", SANDBOX_APP, SANDBOX_STATE };
	const char *path = plan->state_path;
	bool is_free;

	if (!path || plan->is_build || strlen(path) > SANDBOX_STATE_PATH_MAX)
		return NULL;
	/* A link may lie in /tmp or /dev/shm, but cannot take their place. */
	is_free = !cell_path_is_below("/tmp", path) && !cell_path_is_below("/dev/shm", path) &&
		  !overlaps(path, plan->reports);
	for (size_t i = 0; i < sizeof taken / sizeof taken[0]; i++)
		is_free &= !overlaps(path, taken[i]);
	for (size_t i = 0; i < plan->n_links; i++)
		is_free &= !overlaps(path, plan->links[i].path);
	for (size_t i = 0; i < plan->n_system; i++)
		is_free &= !overlaps(path, plan->system[i]);
	for (size_t i = 0; i < plan->n_mounts; i++)
		is_free &= !overlaps(path, plan->mounts[i].path);
	return is_free ? path : NULL;
}

static void add_own(struct words *words, const struct sandbox_plan *plan, const char *inside)
{
	const char *state = plan->is_build ? SANDBOX_BUILD : SANDBOX_STATE;
	const char *start = plan->state ? state : "/";

	if (sandbox_has_app(plan->manifest)) {
		start = SANDBOX_APP;
		words_add(words, "--dir", start, NULL);
	}
	for (size_t i = 0; i < plan->n_mounts; i++) {
		const struct sandbox_mount *mount = &plan->mounts[i];

		if (!plan->etc || !strings_have(etc_files, ETC_FILES, mount->path))
			words_add(words, "--ro-bind", mount->source, mount->path);
	}
	if (plan->program)
		words_add(words, "--ro-bind", plan->program, inside);
	else
		file_add(words, plan->program_fd, "0755", inside);
	if (plan->state)
		words_add(words, "--bind", plan->state, state);
	if (state_link(plan))
		words_add(words, "--symlink", state, state_link(plan));
	if (plan->reports)
		words_add(words, "--bind", plan->reports, plan->reports);
	/* Last: bwrap's root is a tmpfs, and nobody would count what is written there. */
	words_add(words, "--remount-ro", "/", NULL);
	words_add(words, "--chdir", start, NULL);
}

static void add_args(struct words *words, const struct sandbox_plan *plan)
{
	/* --program replaces all of `python3 main.py`. */
	bool has_exec = plan->command || !cell_manifest_is_hosted(plan->manifest);

	if (plan->command)
		word_add(words, plan->command);
	for (size_t i = 1; has_exec && i < plan->manifest->n_exec; i++)
		word_add(words, plan->manifest->exec[i]);
}

static void add_program(struct words *words, const struct sandbox_plan *plan,
			const char *program)
{
	if (plan->has_launcher)
		words_add(words, SANDBOX_LIBRARIES "/" SANDBOX_LAUNCHER,
			  plan->is_command ? LAUNCHER_COMMAND_OPTION : LAUNCHER_OPTION, NULL);
	if (!plan->is_command) {
		word_add(words, program);
		add_args(words, plan);
	}
	for (size_t i = 0; plan->args && plan->args[i]; i++)
		word_add(words, plan->args[i]);
}

int sandbox_argv(char ***ret, const struct sandbox_plan *plan, struct cell_arena *arena,
		 struct cell_error *err)
{
	struct words words = { .arena = arena };
	const char *inside = program_inside(plan, arena);

	word_add(&words, "bwrap");
	add_namespaces(&words, plan);
	add_system(&words, plan);
	add_private(&words, plan);
	add_libraries(&words, plan);
	add_own(&words, plan, inside);
	if (plan->seccomp_fd >= 0)
		word_add_number(&words, "--seccomp", (uint64_t)plan->seccomp_fd);
	if (plan->status_fd >= 0)
		word_add_number(&words, "--json-status-fd", (uint64_t)plan->status_fd);
	word_add(&words, "--");
	add_program(&words, plan, inside);
	return words_take(ret, &words, err);
}

int sandbox_exec(char ***ret, const struct sandbox_plan *plan, const char *program,
		 struct cell_arena *arena, struct cell_error *err)
{
	struct words words = { .arena = arena };

	add_program(&words, plan, program);
	return words_take(ret, &words, err);
}

/* ---- environment ---- */

/* The value of NAME, which has LEN bytes, in a vector of NAME=VALUE. */
static const char *env_get(char *const *from, const char *name, size_t len)
{
	for (; from && *from; from++)
		if (strncmp(*from, name, len) == 0 && (*from)[len] == '=')
			return *from + len + 1;
	return NULL;
}

/* Set NAME, replacing what was set before. */
static void env_put(struct words *words, const char *name, size_t len, const char *value)
{
	char *pair = cell_arena_printf(words->arena, "%.*s=%s", (int)len, name, value);

	for (size_t i = 0; pair && i < words->n; i++) {
		if (strncmp(words->at[i], pair, len + 1) == 0) {
			words->at[i] = pair;
			return;
		}
	}
	word_add(words, pair);
}

static void env_set(struct words *words, const char *name, const char *value)
{
	env_put(words, name, strlen(name), value);
}

/* NAME as it is in FROM, or OTHERWISE; neither: not at all. */
static void env_pass(struct words *words, char *const *from, const char *name,
		     const char *otherwise)
{
	const char *value = env_get(from, name, strlen(name));

	if (!value)
		value = otherwise;
	if (value)
		env_set(words, name, value);
}

static void env_add_manifest(struct words *words, const struct cell_manifest *manifest,
			     char *const *from)
{
	for (size_t i = 0; i < manifest->n_env; i++) {
		const char *entry = manifest->env[i];
		size_t len = strcspn(entry, "=");
		const char *value = entry[len] ? entry + len + 1 : env_get(from, entry, len);

		if (value)
			env_put(words, entry, len, value);
	}
}

/* The manifest's variables are set already, and win. */
static void env_add_language(struct words *words, const struct sandbox_plan *plan)
{
	struct language_variable all[LANGUAGE_VARIABLES_MAX];
	size_t n = language_variables(all, plan->manifest, plan->cpus);

	for (size_t i = 0; i < n && !words->failed; i++) {
		const char *own = env_get(words->at, all[i].name, strlen(all[i].name));
		const char *value = own ? own : all[i].value;

		if (own && all[i].is_options)
			value = cell_arena_printf(words->arena, "%s %s", all[i].value, own);
		words->failed = !value;
		if (value)
			env_set(words, all[i].name, value);
	}
}

static void env_add_loopback(struct words *words, const struct sandbox_plan *plan)
{
	const char *const *all =
		loopback_variables(plan->manifest, plan->has_loopback, words->arena);

	words->failed |= !all;
	for (; all && *all; all++)
		env_put(words, *all, strcspn(*all, "="), strchr(*all, '=') + 1);
}

/* Polling would use up the cell's limit, or look like load to the autoscaler. */
static bool counts_cpu(const struct cell_manifest *manifest)
{
	return manifest->cpu_percent || manifest->deploy.max;
}

int sandbox_environ(char ***ret, const struct sandbox_plan *plan, char *const *from,
		    const char *state, struct cell_arena *arena, struct cell_error *err)
{
	struct words words = { .arena = arena };
	const struct cell_manifest *manifest = plan->manifest;

	env_set(&words, "PATH", SANDBOX_PATH);
	env_set(&words, "HOME", state ?: plan->tmp ?: "/tmp");
	env_pass(&words, from, "LANG", "C.UTF-8");
	env_pass(&words, from, "TZ", NULL);
	if (plan->is_command)
		env_pass(&words, from, "TERM", NULL);
	/* How libcell behaves is for who runs the node to say. */
	env_pass(&words, from, "CELL_BUSY_POLL", counts_cpu(manifest) ? "0" : NULL);
	env_pass(&words, from, "CELL_NUDGE", NULL);
	env_pass(&words, from, "CELL_RINGS", NULL);
	env_pass(&words, from, "CELL_WAKE", NULL);
	env_set(&words, "CELL_CONTROL_FD", "3");
	if (plan->asan_options)
		env_set(&words, "ASAN_OPTIONS", plan->asan_options);
#ifdef CELL_SANITIZED
	/* Looking for leaks takes ptrace, which a cell has only where reports are gathered. */
	env_pass(&words, from, "ASAN_OPTIONS", "detect_leaks=0");
	env_pass(&words, from, "TSAN_OPTIONS", NULL);
	env_pass(&words, from, "UBSAN_OPTIONS", NULL);
#endif
	env_add_manifest(&words, manifest, from);
	env_add_language(&words, plan);
	env_add_loopback(&words, plan);
	if (plan->tmp)
		env_set(&words, "TMPDIR", plan->tmp);
	env_pass(&words, from, "CELL_LOG", manifest->log_level);
	/* Which descriptor is the control socket: said by who opened it. */
	env_pass(&words, from, "CELL_CONTROL_FD", NULL);
	env_pass(&words, from, "CELL_SOCKETS", NULL);
	env_set(&words, "CELL_NAME", manifest->name);
	env_set(&words, "CELL_NODE", plan->node);
	env_set(&words, "CELL_INSTANCE",
		cell_arena_printf(arena, "%" PRIu32, plan->instance) ?: "");
	if (state) {
		env_set(&words, "CELL_STATEDIR", state);
		env_set(&words, "CELL_STATE_PATH", state_link(plan) ?: state);
	}
	if (plan->library_path)
		env_set(&words, "LD_LIBRARY_PATH", plan->library_path);
	return words_take(ret, &words, err);
}

/* ---- files ---- */

const char *sandbox_passwd(const struct sandbox_plan *plan, struct cell_arena *arena)
{
	return cell_arena_printf(arena, "%s:x:%u:%u:%s:%s:/usr/sbin/nologin\n", plan->user,
				 (unsigned)plan->uid, (unsigned)plan->gid,
				 plan->manifest->name,
				 plan->state && !plan->is_build ? SANDBOX_STATE : "/tmp");
}

const char *sandbox_group(const struct sandbox_plan *plan, struct cell_arena *arena)
{
	return cell_arena_printf(arena, "%s:x:%u:\n", plan->user, (unsigned)plan->gid);
}

const char *sandbox_nsswitch(const struct sandbox_plan *plan)
{
	/* A build's lookup must reach for DNS, so that the guard can name it. */
	if (plan->manifest->network == CELL_NETWORK_HOST || plan->has_proxy || plan->is_build)
		return "passwd: files\ngroup: files\nhosts: files dns\nservices: files\n"
		       "protocols: files\n";
	return "passwd: files\ngroup: files\nhosts: files\n";
}

/* ---- for people ---- */

/* Put WORD, quoted for a shell, behind TEXT. */
static const char *show_word(const char *text, const char *word, const char *before,
			     struct cell_arena *arena)
{
	word = shell_word(arena, word);
	return word ? cell_arena_printf(arena, "%s%s%s", text, before, word) : NULL;
}

const char *sandbox_show(char *const *environment, char *const *vector,
			 struct cell_arena *arena)
{
	const char *text = "env -i";
	bool is_command = false;

	for (; text && *environment; environment++)
		text = show_word(text, *environment, " ", arena);
	for (size_t i = 0; text && vector[i]; i++) {
		bool is_option = !is_command && strncmp(vector[i], "--", 2) == 0;

		text = show_word(text, vector[i],
				 i == 0      ? " \\\n"
				 : is_option ? " \\\n  "
					     : " ",
				 arena);
		is_command |= strcmp(vector[i], "--") == 0;
	}
	return text ? cell_arena_printf(arena, "%s\n", text) : NULL;
}
