#include "link_deferred.h"

#include "../cache/unit_cache.h"
#include "../expand/session.h"
#include "../util/writer.h"

#include <cell/internal/table/deferred.h>
#include <stdio.h>

static void changes_print(struct session *session, struct macro_provision_request *request)
{
	struct macro_provisioned done = { 0 };
	struct cell_error err = { .code = 0 };

	/* Compiling has reported what a rollout will change, and any refusal. */
	if (!session_catalogs(session) || session_is_deployed(session))
		return;
	request->program = session_program(session);
	if (session_provision(session, request, &done, &err) < 0 || done.status)
		return;
	for (size_t i = 0; i < done.n_changes; i++)
		(void)fprintf(stderr, "cellc: note: " TABLE_DEFERRED "%s\n", done.changes[i]);
}

void link_deferred_report(const struct link *link, const struct command_line *line)
{
	struct macro_declared *tables =
		must_new(link->arena, struct macro_declared, link->n_notes);
	struct macro_provision_request request = { .declared = tables, .only_check = true };
	struct cell_error err = { .code = 0 };
	const char *source = NULL;
	struct session *session;
	struct project project;

	for (size_t i = 0; i < link->n_notes; i++) {
		const struct elf_note *note = &link->notes[i].note;
		uint8_t *body;
		size_t len;

		if (note->kind != ELF_NOTE_REPLICATED ||
		    hex_parse(link->arena, note->text, &body, &len) < 0)
			continue;
		tables[request.n_declared++] = (struct macro_declared){
			.ns = LINK_TABLES,
			.name = note->name,
			.n_digest = sizeof note->digest,
			.digest = note->digest,
			.n_body = len,
			.body = body,
		};
		source = note->source;
	}
	if (!source || line->json_diagnostics ||
	    project_for_command(&project, line, source, link->arena, &err) < 0)
		return;
	session = session_new(&project);
	changes_print(session, &request);
	session_free(session);
}
