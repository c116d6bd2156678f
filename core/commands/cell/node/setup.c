#include <cell/internal/command_setup.h>

#include "../../../runtime/libcell/base/rundir.h"

#include <cell/internal/file.h>
#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

/* Bytes of a node's name, and of a node.conf that can be changed. */
#define CONF_NAME_MAX (SETUP_NAME_SIZE - 1)
#define CONF_TEXT_MAX (16 * 1024)

/* What is in a new node.conf: all that one may say, as comments. cellcore(8) explains. */
static const char conf_text[] =
	"; What this node is, and which cells play a part for it: see cellcore(8).\n"
	"; Read when cellcore starts, and again at SIGHUP.\n"
	"[node]\n"
	"%sname = %s\n"
	"; folders of manifests, ':' between them; the cells that came with cellcore are known\n"
	"; cells = /usr/local/lib/cell/cells\n"
	"; the cell that reads every cell's stderr\n"
	"log = log\n"
	"; the cell that knows where cells of other nodes are\n"
	"resolver = nucleus\n"
	"; the cell that carries connections between nodes\n"
	"gateway = gateway\n"
	"; the cell that coordinates macros: it may reach all that provide some\n"
	"; macro = macro\n"
	"; cells that may start and retire instances: nucleus does for `cell deploy`\n"
	"spawn = nucleus\n"
	"; cells that run here only when told to: calls go to other nodes meanwhile\n"
	"; passive = greeter\n"
	"; no: never be a server; an address: be the first one, and listen there (cell-servers(7))\n"
	"; server = no\n"
	"; nodes of the mesh whose owners may read what cells log here, and watch their calls\n"
	"; observers = node2\n"
	"; nodes whose `cell deploy` may put programs on this node; without it, only this one\n"
	"; deployers = node1\n"
	"; nodes that share replicated tables with this one: their owners can read and write them\n"
	"; replicas = node1 node2 node3\n"
	"; start the cell telemetry with the node, to serve Prometheus at an address, or auto\n"
	"; metrics = 127.0.0.1:9464\n"
	"; what to say of this node to those who place cells\n"
	"; labels = zone=a disk=fast\n"
	"; the share of requests that start a trace, from 0 to 1: see cell-tracing(7)\n"
	"; trace-sample = 0.01\n"
	"; yes: programs built without the feature auth let every call past their guards\n"
	"; development = no\n"
	"; bwrap; landlock protects less, but needs no user namespaces; none protects nothing\n"
	"; sandbox = bwrap\n";

/* The folder of PATH that exists, PATH itself or above, in OUT. */
static void existing_folder(const char *path, char out[static PATH_MAX])
{
	struct stat st;

	(void)snprintf(out, PATH_MAX, "%s", path);
	while (stat(out, &st) < 0) {
		char *slash = strrchr(out, '/');

		if (!slash || slash == out) {
			(void)snprintf(out, PATH_MAX, "%s", slash ? "/" : ".");
			return;
		}
		*slash = '\0';
	}
}

/* /tmp is emptied when a machine starts, wherever it is. */
static bool is_volatile(const char *path)
{
	char folder[PATH_MAX];
	struct statfs fs;

	if (strncmp(path, "/tmp/", 5) == 0)
		return true;
	existing_folder(path, folder);
	return statfs(folder, &fs) == 0 && ((unsigned long)fs.f_type == TMPFS_MAGIC ||
					    (unsigned long)fs.f_type == RAMFS_MAGIC);
}

/* Whether the run directory is one that stands for this user's node on this machine. */
static bool is_standard(const char *rundir)
{
	char standard[PATH_MAX];

	for (unsigned i = 0; cell_rundir_standard(i, standard, sizeof standard); i++)
		if (strcmp(rundir, standard) == 0)
			return true;
	return false;
}

/* A path from the top; PATH may not exist yet. */
static int absolute(const char *path, char out[static PATH_MAX], struct cell_error *err)
{
	char cwd[PATH_MAX];
	int n;

	if (*path == '/')
		n = snprintf(out, PATH_MAX, "%s", path);
	else if (!getcwd(cwd, sizeof cwd))
		return cell_fail(err, -errno, "the current folder: %s", strerror(errno));
	else
		n = snprintf(out, PATH_MAX, "%s/%s", cwd, path);
	if (n < 0 || n >= PATH_MAX)
		return cell_fail(err, -ENAMETOOLONG, "'%.60s…' is too long", path);
	/* "rundir/" is "rundir". */
	while (n > 1 && out[n - 1] == '/')
		out[--n] = '\0';
	return 0;
}

/* "DIR/NAME" in OUT; -ENAMETOOLONG. */
static int path_in(char out[static PATH_MAX], const char *dir, const char *name,
		   struct cell_error *err)
{
	int n = snprintf(out, PATH_MAX, "%s/%s", dir, name);

	return n > 0 && n < PATH_MAX
		       ? 0
		       : cell_fail(err, -ENAMETOOLONG, "'%.60s…' is too long", dir);
}

/*
 * Where what a standard node must keep lasts: ROOT for root, else $VARIABLE/cell or
 * ~/OTHERWISE/cell. "" if there is no such place.
 */
static void lasting_find(char out[static PATH_MAX], const char *variable,
			 const char *otherwise, const char *root)
{
	const char *base = getenv(variable), *home = getenv("HOME");
	int n;

	if (getuid() == 0)
		n = snprintf(out, PATH_MAX, "%s", root);
	else if (base && *base == '/')
		n = snprintf(out, PATH_MAX, "%s/cell", base);
	else
		n = snprintf(out, PATH_MAX, "%s/%s/cell", home ? home : "", otherwise);
	if (n >= PATH_MAX ||
	    (getuid() != 0 && !(base && *base == '/') && !(home && *home == '/')))
		out[0] = '\0';
}

static void lasting_state_find(char out[static PATH_MAX])
{
	char folder[PATH_MAX];

	lasting_find(out, "XDG_STATE_HOME", ".local/state", "/var/lib/cell");
	existing_folder(out, folder);
	/* Users of services have homes that do not exist. */
	if (access(folder, W_OK) < 0)
		out[0] = '\0';
}

/*
 * Whether SETUP's run directory is the one of a user without a session. Others did keep
 * nothing but what may be lost; this one had its state and its node.conf in it, where a
 * clean-up of /tmp takes them. What is there is used until setup_move() has moved it.
 */
static bool is_in_tmp(const struct setup *setup)
{
	return is_standard(setup->rundir) && strncmp(setup->rundir, "/tmp/", 5) == 0;
}

static int statedir_find(struct setup *setup, const char *given, struct cell_error *err)
{
	char own[PATH_MAX], lasting[PATH_MAX] = "";
	int r = path_in(own, setup->rundir, "state", err);

	if (!given || !*given)
		given = getenv("CELL_STATEDIR");
	setup->is_state_given = given && *given;
	if (setup->is_state_given)
		return absolute(given, setup->statedir, err);
	if (r == 0 && is_standard(setup->rundir) &&
	    !(is_in_tmp(setup) && access(own, F_OK) == 0))
		lasting_state_find(lasting);
	return r ? r : absolute(*lasting ? lasting : own, setup->statedir, err);
}

/* The standard run directories are gone after a reboot, so they have only a link. */
static int conf_find_usual(struct setup *setup, const char *path, struct cell_error *err)
{
	char lasting[PATH_MAX];

	lasting_find(lasting, "XDG_CONFIG_HOME", ".config", "/etc/cell");
	if (!is_standard(setup->rundir) || !*lasting)
		return absolute(path, setup->conf, err);
	return path_in(setup->conf, lasting, "node.conf", err);
}

/* Take the file that the run directory has at PATH, or that a link there leads to. */
static bool conf_follow(struct setup *setup, const char *path)
{
	ssize_t n;

	if (realpath(path, setup->conf))
		return true;
	/* A link may lead to where nothing is yet: cellcore.service made it so. */
	n = readlink(path, setup->conf, sizeof setup->conf - 1);
	setup->conf[n > 0 ? n : 0] = '\0';
	return setup->conf[0] == '/';
}

static bool is_in_own_folder(const char *conf)
{
	const char *rest = strstr(conf, "/" OWN_CONF);

	return rest && strcmp(rest, "/" OWN_CONF) == 0;
}

/*
 * A container keeps only the state directory that it is given, so a new node.conf goes there.
 * Such a file belongs to that state: another link in the run directory is of an earlier node.
 */
static int conf_choose(struct setup *setup, bool is_foreground, struct cell_error *err)
{
	char path[PATH_MAX], own[PATH_MAX];
	struct stat st;
	bool is_file, is_new;
	int r = path_in(path, setup->rundir, "node.conf", err)
			?: path_in(own, setup->statedir, OWN_CONF, err);

	if (r)
		return r;
	is_file = lstat(path, &st) == 0 && !S_ISLNK(st.st_mode);
	if (conf_follow(setup, path)) {
		bool is_stale = path_exists(own) ||
				(setup->is_state_given && is_in_own_folder(setup->conf));

		if (is_file || setup->has_node || !is_stale)
			return 0;
	}
	r = conf_find_usual(setup, path, err);
	if (r)
		return r;
	if (is_standard(setup->rundir))
		is_new = !path_exists(setup->conf);
	else
		is_new = is_foreground || path_exists(path);
	setup->is_conf_in_state = path_exists(own) || (setup->is_state_given && is_new);
	return setup->is_conf_in_state ? absolute(own, setup->conf, err) : 0;
}

static int conf_find(struct setup *setup, bool is_foreground, struct cell_error *err)
{
	int r;

	setup->is_conf_in_state = false;
	r = conf_choose(setup, is_foreground, err);
	setup->is_made = access(setup->conf, F_OK) == 0;
	return r;
}

int setup_find_for_start(struct setup *setup, bool is_foreground, struct cell_error *err)
{
	setup->has_node = false;
	return conf_find(setup, is_foreground, err);
}

int setup_find(struct setup *setup, const char *statedir, struct cell_error *err)
{
	char found[RUNDIR_MAX], path[PATH_MAX];
	int r;

	*setup = (struct setup){ .has_node = false };
	r = cell_rundir_find(found, sizeof found);
	if (r == -ENAMETOOLONG)
		return cell_fail(err, r, "the run directory's path is too long");
	r = absolute(found, setup->rundir, err);
	r = r ? r : statedir_find(setup, statedir, err);
	if (r)
		return r;
	setup->is_volatile = is_volatile(setup->statedir);
	if (path_in(path, setup->rundir, "core.sock", err) == 0)
		setup->has_node = access(path, F_OK) == 0;
	return conf_find(setup, false, err);
}

static int folders_make(const char *path, struct cell_error *err)
{
	char part[PATH_MAX];
	int r;

	(void)snprintf(part, sizeof part, "%s", path);
	r = folder_create_above(part, 0755);
	if (r == 0 && mkdir(part, 0700) < 0 && errno != EEXIST)
		r = -errno;
	if (r == 0)
		return 0;
	return cell_fail(
		err, r, "making '%s': %s%s", part, strerror(-r),
		r == -EROFS ? "; mount a volume or a tmpfs there (see: man cell-container)"
			    : "");
}

/* The whole file appears at once, or not at all; one that is there stays, unless REPLACES. */
static int conf_write(const char *path, const char *text, bool replaces,
		      struct cell_error *err)
{
	int r = path_put(path, text, strlen(text), 0666, PUT_SYNC | (replaces ? 0 : PUT_NEW));

	if (r == 0)
		(void)folder_flush_above(path);
	return r < 0 && r != -EEXIST ? cell_fail(err, r, "%s: %s", path, strerror(-r)) : 0;
}

#define CONF_NEW_SIZE (sizeof conf_text + CONF_NAME_MAX + 16)

static void conf_print(char out[static CONF_NEW_SIZE], const char *name)
{
	(void)snprintf(out, CONF_NEW_SIZE, conf_text, name ? "" : "; ",
		       name ? name : "node1");
}

static int conf_make(const char *path, const char *name, struct cell_error *err)
{
	char text[CONF_NEW_SIZE];

	conf_print(text, name);
	return conf_write(path, text, false, err);
}

/* The line of TEXT that sets KEY, else the one that would if it were no comment. */
static char *key_line(char *text, const char *key)
{
	size_t len = strlen(key);
	char *comment = NULL;

	for (char *line = text; *line; line += strcspn(line, "\n"), line += *line == '\n') {
		char *word = line + strspn(line, " \t;#");
		bool is_key = strncmp(word, key, len) == 0 &&
			      word[len + strspn(word + len, " \t")] == '=';
		bool is_comment =
			line[strspn(line, " \t")] == ';' || line[strspn(line, " \t")] == '#';

		if (is_key && !is_comment)
			return line;
		if (is_key && !comment)
			comment = line;
	}
	return comment;
}

static int conf_text_read(const char *path, char out[static CONF_TEXT_MAX + 1],
			  struct cell_error *err)
{
	ssize_t n = file_read_text(path, out, CONF_TEXT_MAX + 1);

	if (n < 0)
		return cell_fail(err, (int)n, "%s: %s", path, strerror((int)-n));
	return n < CONF_TEXT_MAX ? 0
				 : cell_fail(err, -EFBIG, "%s has %d bytes or more", path,
					     CONF_TEXT_MAX);
}

bool setup_conf_name(const struct setup *setup, char out[SETUP_NAME_SIZE])
{
	char text[CONF_TEXT_MAX + 1];
	struct cell_error ignored;
	const char *line = conf_text_read(setup->conf, text, &ignored) == 0
				   ? key_line(text, "name")
				   : NULL;

	return line && sscanf(line, " name = %63s", out) == 1;
}

bool setup_conf_is_default(const struct setup *setup)
{
	char text[CONF_TEXT_MAX + 1], fresh[CONF_NEW_SIZE];
	struct cell_error ignored;

	conf_print(fresh, NULL);
	return conf_text_read(setup->conf, text, &ignored) == 0 && strcmp(text, fresh) == 0;
}

const char *setup_server_line(char *text)
{
	const char *line = key_line(text, "server");
	char value[4];

	if (!line || sscanf(line, " server = %3s", value) != 1 || strcmp(value, "no") == 0)
		return NULL;
	return line;
}

int setup_set(const struct setup *setup, const char *key, const char *value,
	      struct cell_error *err)
{
	char text[CONF_TEXT_MAX + 1], changed[sizeof text + 256];
	const char *path = setup->conf, *end = "";
	char *line, *rest;
	int r = conf_text_read(path, text, err);

	if (r < 0)
		return r;
	line = key_line(text, key);
	rest = line ? line + strcspn(line, "\n") : NULL;
	if (!line && (line = strstr(text, "[node]\n"))) {
		rest = line += strlen("[node]\n");
		end = "\n";
	}
	if (!line)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "%s has no [node]", path);
	(void)snprintf(changed, sizeof changed, "%.*s%s = %s%s%s", (int)(line - text), text,
		       key, value, end, rest);
	return conf_write(path, changed, true, err);
}

/* To the file that lasts. Without rights to make it there, it is in the run directory. */
static int conf_link(struct setup *setup, const char *path, struct cell_error *err)
{
	struct cell_error why;
	char folder[PATH_MAX];

	(void)snprintf(folder, sizeof folder, "%s", setup->conf);
	*strrchr(folder, '/') = '\0';
	if (!setup->is_made && (folders_make(folder, &why) < 0 || access(folder, W_OK) < 0)) {
		(void)unlink(path);
		(void)snprintf(setup->conf, sizeof setup->conf, "%s", path);
		return 0;
	}
	/* The links of a node with another state directory. */
	if (!setup->has_node && realpath(path, folder) && is_in_own_folder(folder) &&
	    strcmp(folder, setup->conf) != 0) {
		(void)unlink(path);
		if (path_in(folder, setup->rundir, "manifests", err) == 0)
			(void)unlink(folder);
	}
	return symlink(setup->conf, path) < 0 && errno != EEXIST
		       ? cell_fail(err, -errno, "%s: %s", path, strerror(errno))
		       : 0;
}

/* FROM becomes TO, which is not there. Between file systems it is copied. */
static bool move(const char *from, const char *to)
{
	static const char copy[] =
		"rm -rf \"$2.new\" && cp -a \"$1\" \"$2.new\" && sync -f \"$2.new\" &&"
		"mv -T \"$2.new\" \"$2\" && rm -rf \"$1\"";
	const char *const argv[] = { "sh", "-c", copy, "sh", from, to, NULL };
	const struct subprocess shell = SUBPROCESS("/bin/sh", argv);
	int status;

	if (rename(from, to) == 0)
		return true;
	return errno == EXDEV && subprocess_run(&shell, &status) == 0 && status == 0;
}

static void state_move(struct setup *setup)
{
	char own[PATH_MAX], lasting[PATH_MAX];

	lasting_state_find(lasting);
	/* What another node of this user keeps there is not to be touched. */
	if (path_in(own, setup->rundir, "state", NULL) < 0 ||
	    strcmp(setup->statedir, own) != 0 || access(own, F_OK) < 0 || !*lasting ||
	    folders_make(lasting, NULL) < 0 || rmdir(lasting) < 0 || !move(own, lasting))
		return;
	(void)snprintf(setup->statedir, sizeof setup->statedir, "%s", lasting);
	setup->is_volatile = is_volatile(lasting);
}

static void conf_move(struct setup *setup)
{
	char own[PATH_MAX], folder[PATH_MAX], lasting[PATH_MAX];

	lasting_find(folder, "XDG_CONFIG_HOME", ".config", "/etc/cell");
	if (path_in(own, setup->rundir, "node.conf", NULL) < 0 ||
	    strcmp(setup->conf, own) != 0 || !setup->is_made || !*folder ||
	    folders_make(folder, NULL) < 0 ||
	    path_in(lasting, folder, "node.conf", NULL) < 0 || access(lasting, F_OK) == 0 ||
	    !move(own, lasting))
		return;
	(void)snprintf(setup->conf, sizeof setup->conf, "%s", lasting);
}

void setup_move(struct setup *setup)
{
	if (!is_in_tmp(setup))
		return;
	state_move(setup);
	conf_move(setup);
}

int setup_make_own_folder(const struct setup *setup, struct cell_error *err)
{
	char path[PATH_MAX];
	int r = path_in(path, setup->statedir, OWN_FOLDER, err);

	if (r == 0)
		r = folders_make(setup->statedir, err);
	if (r == 0)
		r = folders_make(path, err);
	if (r == 0) {
		(void)folder_flush_above(setup->statedir);
		(void)folder_flush_above(path);
	}
	return r;
}

/* The run directory gets links to node.conf, and to the list of cells that were run by path.
 */
static int state_link(const struct setup *setup, const char *conf_path,
		      struct cell_error *err)
{
	char folder[PATH_MAX], path[PATH_MAX];
	struct stat st;
	int r = setup_make_own_folder(setup, err);

	if (r == 0)
		r = path_link(conf_path, setup->conf, err);
	if (r == 0)
		r = path_in(folder, setup->statedir, OWN_MANIFESTS, err);
	if (r == 0)
		r = path_in(path, setup->rundir, "manifests", err);
	if (r == 0)
		r = folders_make(folder, err);
	if (r < 0)
		return r;
	/* A folder with entries stays in use. */
	if (lstat(path, &st) == 0 && S_ISDIR(st.st_mode) && rmdir(path) < 0)
		return 0;
	return path_link(path, folder, err);
}

int setup_make(struct setup *setup, const char *name, struct cell_error *err)
{
	char path[PATH_MAX];
	int r = folders_make(setup->rundir, err);

	if (r == 0)
		r = path_in(path, setup->rundir, "node.conf", err);
	if (r == 0 && setup->is_conf_in_state)
		r = state_link(setup, path, err);
	else if (r == 0 && strcmp(path, setup->conf) != 0)
		r = conf_link(setup, path, err);
	if (r < 0 || setup->is_made)
		return r;
	return conf_make(setup->conf, name, err);
}
