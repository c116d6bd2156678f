/*
 * Until the trail starts, each server gets a copy of the files that wait. So a deploy
 * outlives its node, and yet starts no database. The chain later takes each entry once.
 */
#include "auditor.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>

/* A file that is damaged or gone must not hold up the others. */
static int file_send(struct cell_call *peer, const char *name)
{
	const struct cell_arena_mark mark = cell_mark(peer);
	struct audit_file file = { .name = name };
	char path[PATH_MAX], *bytes;
	int err = 0;

	(void)snprintf(path, sizeof path, "%s/%s", cell_state_folder(), name);
	if (path_read(path, SPOOL_FILE_BYTES, cell_arena(peer), &bytes, &file.n_batch,
		      NULL) == 0) {
		file.batch = (const uint8_t *)bytes;
		err = audit_keep(peer, &file);
	}
	cell_rewind(peer, mark);
	return err;
}

static int server_supply(struct auditor *auditor, struct cell_call *call, const char *node)
{
	struct audit_files own, theirs;
	struct cell_call *peer;
	size_t k = 0;
	int err = server_call(call, node, &peer) ?: audit_list_files(peer, &theirs);

	if (err)
		return err;
	if (theirs.is_started)
		return upkeep_start(auditor, call);
	err = spool_list(call, &own.names, &own.n_names);
	for (size_t i = 0; !err && i < own.n_names; i++) {
		while (k < theirs.n_names && strcmp(theirs.names[k], own.names[i]) < 0)
			k++;
		if (k == theirs.n_names || strcmp(theirs.names[k], own.names[i]) != 0)
			err = file_send(peer, own.names[i]);
	}
	return err;
}

/* A server that does not answer gets its copies with the next entry. */
static void servers_supply(struct auditor *auditor, struct cell_call *call)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	struct core_servers servers;
	const int err = core_get_servers(call, &servers);

	for (size_t i = 0; !err && !auditor->is_started && i < servers.n_nodes; i++) {
		const char *node = servers.nodes[i];

		if (strcmp(node, auditor->signer.node) != 0 &&
		    server_supply(auditor, call, node) < 0)
			cell_log(CELL_LOG_WARN, "trail", "not_copied", "to=%s reason=\"%s\"",
				 node,
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
	}
}

void copies_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct auditor *auditor = userdata;

	cell_idle_begin(call);
	do {
		servers_supply(auditor, call);
		cell_rewind(call, mark);
	} while (!auditor->is_started && cell_event_wait(call, &auditor->copy) == 0);
	cell_idle_end(call);
}
