#include "refusal.h"

#include <cell/error.h>
#include <cell/internal/json/out.h>

const char *refusal_json(struct refusal refusal, struct cell_arena *arena)
{
	const char *code =
		cell_status_name(cell_status_from_wire(cell_status_to_wire(refusal.status)));
	struct strbuf json = { .arena = arena };

	strbuf_put(&json, "[{\"message\":");
	json_out_mended(&json, refusal.message ?: code);
	strbuf_put(&json, ",\"extensions\":{\"code\":\"%s\"", code);
	if (refusal.extensions && *refusal.extensions)
		strbuf_put(&json, ",%s", refusal.extensions);
	strbuf_put(&json, "}}]");
	return strbuf_text(&json);
}
