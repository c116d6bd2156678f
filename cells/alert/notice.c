#include "notice.h"

#include <cell/internal/rfc3339.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <jansson.h>
#include <stdlib.h>

#define SUBJECT_NAMES_MAX 3

static const char *time_text(char out[TEXT_TIME_SIZE], const struct alert_notice *notice)
{
	return time_print(out, notice->time_us - notice->time_us % CELL_TIME_SECOND);
}

const char *notice_subject(const struct alert_notice *notice, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	strbuf_put(&text, "Cell %s:", notice->is_resolved ? "all-clear" : "alert");
	for (size_t i = 0; i < notice->n_faults && i < SUBJECT_NAMES_MAX; i++)
		strbuf_put(&text, "%s %s", i ? "," : "", notice->faults[i].name);
	if (notice->n_faults > SUBJECT_NAMES_MAX)
		strbuf_put(&text, " and %zu more", notice->n_faults - SUBJECT_NAMES_MAX);
	return strbuf_text(&text);
}

const char *notice_text(const struct alert_notice *notice, const char *sender,
			struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);
	char time[TEXT_TIME_SIZE];

	strbuf_put(&text, "These faults %s, as of %s:\n",
		   notice->is_resolved ? "have ended" : "last", time_text(time, notice));
	for (size_t i = 0; i < notice->n_faults; i++) {
		const struct alert_fault *fault = &notice->faults[i];

		strbuf_put(&text, "\n%s\n  %s: %s\n", fault->name,
			   notice->is_resolved ? "was" : "reason", fault->reason);
		if (*fault->remedy && !notice->is_resolved)
			strbuf_put(&text, "  remedy: %s\n", fault->remedy);
	}
	strbuf_put(&text, "\nThe server %s has sent this. `cell alert` lists all faults.\n",
		   sender);
	return strbuf_text(&text);
}

const char *notice_json(const struct alert_notice *notice, const char *sender,
			struct cell_arena *arena)
{
	json_auto_t *faults = json_array();
	json_auto_t *body = NULL;
	char time[TEXT_TIME_SIZE], *dumped;
	const char *text;

	for (size_t i = 0; i < notice->n_faults; i++) {
		const struct alert_fault *it = &notice->faults[i];

		if (json_array_append_new(faults,
					  json_pack("{s:s, s:s, s:s, s:s}", "name", it->name,
						    "node", it->node, "reason", it->reason,
						    "remedy", it->remedy)))
			return NULL;
	}
	body = json_pack("{s:s, s:s, s:s, s:s, s:s, s:O}", "id", notice->id, "status",
			 notice->is_resolved ? "resolved" : "firing", "time",
			 time_text(time, notice), "sender", sender, "text",
			 notice_subject(notice, arena), "faults", faults);
	dumped = json_dumps(body, JSON_COMPACT);
	text = dumped ? cell_arena_strdup(arena, dumped) : NULL;
	free(dumped);
	return text;
}

const char *url_shown(const char *url, struct cell_arena *arena)
{
	const char *host = strstr(url, "://"), *rest;

	if (!host || starts_with(url, "mailto:"))
		return url;
	rest = host + 3 + strcspn(host + 3, "/?#");
	if (!*rest || strcmp(rest, "/") == 0)
		return url;
	return cell_arena_printf(arena, "%.*s/...", (int)(rest - url), url);
}
