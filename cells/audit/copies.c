/*
 * Until the trail starts, each server gets a copy of the files that wait. So a deploy
 * outlives its node, and yet starts no database. The chain later takes each entry once.
 */
#include "auditor.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>

#define RETRY_FIRST_MS 100
#define RETRY_MAX_MS   3000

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

/* Fails if a server may lack an entry. */
static int servers_supply(struct auditor *auditor, struct cell_call *call)
{
	struct cell_error failure = { 0 };
	struct core_servers servers;
	struct audit_files own;
	int err = core_get_servers(call, &servers);

	if (err)
		return err;
	for (size_t i = 0; !auditor->is_started && i < servers.n_nodes; i++) {
		const char *node = servers.nodes[i];

		if (strcmp(node, auditor->signer.node) != 0 &&
		    server_supply(auditor, call, node) < 0)
			(void)cell_fail(
				&failure, CELL_UNAVAILABLE,
				"waiting audit entries are not copied to %s; bring it back, or remove it from the mesh: %s",
				node, cell_error(call)->text);
	}
	if (!failure.code)
		return 0;
	err = spool_list(call, &own.names, &own.n_names);
	if (err || !own.n_names)
		return err;
	return cell_refuse(call, failure.code, "%s", failure.text);
}

void copies_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct auditor *auditor = userdata;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (!auditor->is_started && !cell_call_is_cancelled(call)) {
		const int err = trouble_note(auditor, call, &auditor->copy_trouble,
					     servers_supply(auditor, call));

		if (err && !pause_ms)
			cell_log(CELL_LOG_WARN, "trail", "not_copied", "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						auditor->copy_trouble.text));
		cell_rewind(call, mark);
		if (err) {
			pause_ms = backoff_next(pause_ms, RETRY_FIRST_MS, RETRY_MAX_MS);
			(void)cell_event_wait(cell_within_ms(call, pause_ms), &auditor->copy);
		} else {
			pause_ms = 0;
			(void)cell_event_wait(call, &auditor->copy);
		}
	}
	cell_idle_end(call);
}
