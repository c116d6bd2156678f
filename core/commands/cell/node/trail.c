/* Commands put their audit entries into the auditor's folder, so they need no running cell.
 */
#include <cell/internal/trail.h>

#include "core.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/remote.h>
#include <cell/time.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

#define WAKE_MS 2000

/* NULL without memory. */
static char *auditor_path(struct cell_call *call, const char *statedir, const char *name)
{
	const struct facts *auditor = trail_auditor();

	return cell_arena_printf(cell_arena(call), "%s/%s%s/%s", statedir, auditor->name,
				 facts_state_suffix(auditor, statedir), name);
}

/* NULL leaves it to the stamp, which has the uid. */
static const char *user_name(struct cell_call *call)
{
	const struct passwd *account = getpwuid(getuid());
	const char *person = getenv(REMOTE_SENDER_VARIABLE) ?: getenv("SUDO_USER");

	if (!account)
		return NULL;
	if (person && strcmp(person, account->pw_name) != 0)
		return cell_arena_printf(cell_arena(call), "unix:%s as %s", person,
					 account->pw_name);
	return cell_arena_printf(cell_arena(call), "unix:%s", account->pw_name);
}

/* Root may run a command on another user's node. */
static int folder_make(const char *statedir, const char *folder)
{
	struct stat above;

	if (mkdir(folder, 0700) < 0)
		return errno == EEXIST ? 0 : -errno;
	if (geteuid() == 0 &&
	    (stat(statedir, &above) < 0 || lchown(folder, above.st_uid, above.st_gid) < 0))
		return -errno;
	return folder_flush(statedir);
}

int trail_log_offline(struct cell_call *call, const char *statedir,
		      const struct trail_entry *entry)
{
	const char *folder = auditor_path(call, statedir, ""), *path = NULL;
	struct trail_entry named = *entry;
	struct cell_bytes bytes;
	int r;

	named.program = "(command)";
	named.user = entry->user ?: user_name(call);
	r = trail_entry_stamp(call, &named, &bytes);
	if (r < 0)
		return r;
	bytes = message_encode(cell_arena(call), &trail_batch_type,
			       &(struct trail_batch){ .n_entries = 1, .entries = &bytes });
	if (folder)
		path = cell_arena_printf(cell_arena(call),
					 "%s%" PRId64 "-%d" TRAIL_SPOOL_SUFFIX, folder,
					 cell_time_now(), getpid());
	if (!bytes.at || !path)
		return no_memory(cell_error_slot(call), "an audit entry");
	/* The cell may run as another user. The folder keeps all others out. */
	r = folder_make(statedir, folder)
		    ?: path_put(path, bytes.at, bytes.len, 0644,
				PUT_SYNC | PUT_SYNC_NAME | PUT_EXACT_MODE | PUT_NEW);
	return r < 0 ? path_fail(cell_error_slot(call), r, "write the audit entry", path) : 0;
}

/* The auditor adds a file to the chain, or else copies it to the other servers. */
static bool auditor_has_work(struct cell_call *call, const char *statedir)
{
	const char *mark = auditor_path(call, statedir, CELL_DEPLOYED_FILE);
	struct core_servers servers;

	if (mark && path_exists(mark))
		return true;
	return core_get_servers(call, &servers) == 0 && servers.n_nodes > 1;
}

int trail_log_command(struct cell_call *call, const struct trail_entry *entry)
{
	const struct cell_error before = *cell_error(call);
	struct core_node_status node;
	int r = core_status(call, &node) ?: trail_log_offline(call, node.statedir, entry);

	if (r < 0)
		return r;
	/* If it does not answer, it looks at its next start. */
	if (auditor_has_work(call, node.statedir))
		(void)trail_record(cell_within_ms(cell_to(call, trail_auditor()->name, 0),
						  WAKE_MS),
				   &(struct trail_batch){ 0 });
	*cell_error_slot(call) = before;
	return 0;
}
