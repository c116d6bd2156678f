/*
 * Keeps the schemas of cell::remote in .cell, for cell generate: see cell-lock(5). These
 * files are in no plan, so a project without them still passes --locked.
 */
#include "expand_internal.h"

#include "save.h"
#include "../lock/key.h"
#include "session.h"

#include "ops.cell.h"

#include <cell/internal/manifest.h>
#include <sodium.h>
#include <string.h>

#define LINE_BYTES 57 /* 76 columns of base64 */

static const char *report_text(const struct ops_schema_report *report,
			       struct cell_arena *arena)
{
	uint8_t *bytes = must_new(arena, uint8_t, ops_schema_report_type.bound(report));
	size_t len = (size_t)(ops_schema_report_type.encode(report, bytes) - bytes);
	struct strbuf out = writer_new(arena);
	char line[LINE_BYTES / 3 * 4 + 1];

	strbuf_put(&out, "cell-schema 1 blake2b:%s\n", key_hash(bytes, len, arena));
	for (size_t at = 0; at < len; at += LINE_BYTES) {
		size_t n = len - at < LINE_BYTES ? len - at : LINE_BYTES;

		strbuf_put(&out, "%s\n",
			   sodium_bin2base64(line, sizeof line, bytes + at, n,
					     sodium_base64_VARIANT_ORIGINAL));
	}
	return out.text;
}

/* NULL if CELL has stopped or changed since the expansion. The build does not need the file.
 */
static const char *schema_text(const struct work *w, const char *cell, const char *digest)
{
	struct ops_schema_report report;

	if (!cell_name_is_valid(cell) || session_schema(w->session, cell, &report) < 0 ||
	    strcmp(digest, key_hash(report.file_descriptor_set, report.n_file_descriptor_set,
				    w->arena)) != 0)
		return NULL;
	return report_text(&report, w->arena);
}

void remote_add_files(const struct work *w, const struct item *item, struct save_file **files,
		      size_t *n)
{
	if (w->project->locked || w->project->looks_only)
		return;
	for (size_t i = 0; i < item->n_states; i++) {
		const struct lock_state *state = &item->now[i];
		const char *cell, *stem, *text;

		if (strncmp(state->id, REMOTE_STATE, strlen(REMOTE_STATE)) != 0)
			continue;
		cell = state->id + strlen(REMOTE_STATE);
		stem = answer_stem("cell", item->prepared.name, item->key, w->arena);
		text = schema_text(w, cell, state->digest);
		if (text)
			*must_add(w->arena, *files, *n) = (struct save_file){
				.path = must_printf(w->arena, "exp/%s.%s.schema", stem, cell),
				.text = text,
				.is_committed = true,
			};
	}
}
