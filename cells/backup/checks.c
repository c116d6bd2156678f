/* What the records of last.h mean for `cell health --mesh --redundancy`. */
#include "backup.h"

#include "last.h"

#include "core.cell.h"

#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <string.h>

#define MESH_REMEDY "run `cell backup --mesh` with a command or URL of its own"

static bool is_recent(const struct backups *self, const char *name, struct last_backup *ret)
{
	return last_read(ret, self->folder, name, NULL) == 0 && last_is_recent(ret);
}

/* Report the upload of the record NAME. A REMEDY says that this node relies on it. */
static void record_report(const struct backups *self, struct checks *checks, const char *name,
			  const char *remedy)
{
	struct last_backup last;

	if (!is_recent(self, name, &last) || last.is_replaced || *last.path == '/' ||
	    (*remedy && !*last.path))
		return;
	checks_add_upload(checks,
			  (struct ops_upload){
				  .check = "backup",
				  .place = checks_text(checks, "%s", last.path),
				  .data = starts_with(name, LAST_OF_MESH) ? "the mesh"
									  : self->node,
				  .time_s = last.made_s,
				  .remedy = remedy,
			  });
}

/* A file that has gone may be safe on another machine, so the result is unknown. */
static void record_check(const struct backups *self, struct checks *checks, const char *name)
{
	const char *mesh = starts_with(name, LAST_OF_MESH) ? " --mesh" : "";
	const char *server = text_after(name, LAST_OF_MESH "@");
	const char *which = server ? checks_text(checks, " that has %s", server) : "";
	struct last_backup last;
	struct cell_error why;
	int err = last_read(&last, self->folder, name, &why);

	if (err == -ENOENT)
		return;
	if (err) {
		checks_unknown(checks, "backup", checks_text(checks, "%s", why.text),
			       "make a new backup");
		return;
	}
	if (last.is_stored || !last_is_recent(&last))
		return;
	if (last.is_replaced && (self->is_running || self->n_sessions)) {
		checks_unknown(checks, "backup",
			       "a backup now goes to the place of the last one",
			       "wait for its end");
		return;
	}
	if (last.is_replaced) {
		checks_fail(
			checks, "backup",
			checks_text(checks,
				    "a later backup went to the same place as the last one%s",
				    server ? which : " that counts"),
			checks_text(
				checks,
				"run `cell backup%s FILE`, and give each kind of backup a place of its own; if the old one still exists, run `cell backup --read-back COMMAND` with a command that prints it",
				mesh));
		return;
	}
	if (*last.path != '/') {
		checks_unknown(
			checks, "backup",
			checks_text(
				checks,
				"its last backup%s went to a command, and is not verified",
				which),
			"run `cell backup --read-back COMMAND` with a command that prints it; add that option to --pipe, too");
		return;
	}
	if (schedule_has_file(self, checks->call, last.path) || last_is_in_place(&last))
		return;
	printed_make_plain(last.path, strlen(last.path));
	checks_unknown(
		checks, "backup",
		checks_text(checks, "its last backup%s is no longer at '%s'", which,
			    last.path),
		checks_text(
			checks,
			"if you have moved it, run `cell backup --read-back COMMAND` with a command that prints it; else run `cell backup%s FILE`",
			mesh));
}

/* Only that server may have had the backup, or known that it was overwritten. */
static void leaver_check(struct checks *checks, const char *server)
{
	struct core_servers all;

	if (core_get_servers(checks->call, &all) < 0 ||
	    strings_have(all.nodes, all.n_nodes, server))
		return;
	checks_unknown(checks, "backup",
		       checks_text(checks, "%s has left the mesh since the last backup",
				   server),
		       "run `cell backup --mesh FILE`");
}

/* An earlier backup answers for a server that the last one lacks. */
static void servers_check(const struct backups *self, struct checks *checks)
{
	struct last_backup newest = { 0 }, last;
	const char **names;
	size_t n = 0;

	(void)last_read(&newest, self->folder, LAST_OF_MESH, NULL);
	(void)folder_list(self->folder, LAST_OF_SERVERS, cell_arena(checks->call), &names, &n,
			  NULL);
	for (size_t i = 0; i < n; i++) {
		if (last_read(&last, self->folder, names[i], NULL) < 0 ||
		    strcmp(last.digest, newest.digest) != 0) {
			record_check(self, checks, names[i]);
			record_report(self, checks, names[i], MESH_REMEDY);
		} else if (last.made_s == newest.made_s && last_is_recent(&last)) {
			leaver_check(checks, names[i] + sizeof LAST_OF_MESH);
		}
	}
}

/* The nucleus knows of no partial backup, so it cannot say why that does not count. */
static void partial_check(const struct backups *self, struct checks *checks)
{
	struct last_backup last;

	if (is_recent(self, LAST_OF_NODE, &last) || is_recent(self, LAST_OF_MESH, &last) ||
	    !is_recent(self, LAST_PARTIAL, &last))
		return;
	printed_make_plain(last.path, strlen(last.path));
	checks_fail(
		checks, "backup", checks_text(checks, "its last backup lacks %s", last.path),
		"make one each day that lacks nothing; or, if a cell's files are only a cache, add `labels = state=cache` under [cell] in its manifest, deploy again, and make a backup");
}

/* The servers may have been saved while they were still empty. */
static void restore_check(const struct backups *self, struct checks *checks)
{
	struct last_backup restore, node = { 0 }, mesh = { 0 };

	(void)is_recent(self, LAST_OF_NODE, &node);
	(void)is_recent(self, LAST_OF_MESH, &mesh);
	if (!is_recent(self, LAST_RESTORE, &restore) || (!node.made_s && !mesh.made_s))
		return;
	if (node.made_s < restore.made_s && mesh.made_s < restore.made_s)
		checks_fail(checks, "backup", "its last backup is from before the restore",
			    "run `cell backup --mesh FILE`");
}

static void uploads_add(const struct backups *self, struct checks *checks)
{
	const char **names;
	size_t n = 0;

	record_report(self, checks, LAST_OF_NODE,
		      "make a new backup, with this node's name in its command or URL");
	record_report(self, checks, LAST_OF_MESH, MESH_REMEDY);
	(void)folder_list(self->folder, LAST_SENT_ALL, cell_arena(checks->call), &names, &n,
			  NULL);
	for (size_t i = 0; i < n; i++)
		record_report(self, checks, names[i], "");
}

int backups_report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct core_servers servers;
	const char *trouble;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	trouble = schedule_failure(self, call);
	if (trouble)
		checks_fail(&checks, "backup", trouble,
			    "run the command that `cell backup --schedule` prints");
	partial_check(self, &checks);
	restore_check(self, &checks);
	record_check(self, &checks, LAST_OF_NODE);
	record_check(self, &checks, LAST_OF_MESH);
	servers_check(self, &checks);
	uploads_add(self, &checks);
	if (core_get_servers(call, &servers) < 0 || !servers.n_nodes)
		return checks.err;
	successor_check(self, &checks, &servers);
	return checks.err;
}
