#include "observation.h"

#include "append.h"

#include <cell/internal/facts.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <cell/internal/unheard.h>

#define LINE_BYTES_MAX  600
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./@"

/*
 * These checks compare the nodes. The node of their findings moves with the work, and each
 * lost server makes them fail. Most cells that report to them are then unhealthy, too.
 */
static const struct mesh_check {
	const char *name;
	bool includes_cells;
} mesh_checks[] = {
	{ "voters", true },  { "links", true },      { "copies", true },
	{ "keys", true },    { "objects", true },    { "clocks", true },
	{ "secrets", true }, { "instances", false }, { "settings", false },
};
#define N_MESH_CHECKS (sizeof mesh_checks / sizeof *mesh_checks)

static bool is_mesh_check(const char *name)
{
	for (size_t i = 0; i < N_MESH_CHECKS; i++)
		if (strcmp(mesh_checks[i].name, name) == 0)
			return true;
	return false;
}

static bool cell_follows_servers(const char *cell)
{
	for (size_t i = 0; i < N_MESH_CHECKS; i++)
		if (mesh_checks[i].includes_cells &&
		    facts_have(facts_shipped(cell), "health", "checks", mesh_checks[i].name))
			return true;
	return false;
}

/* ---- one fault ---- */

/* Also those that end a line in Unicode, or turn its direction. */
static bool is_control(uint32_t code)
{
	return code < 0x20 || (code >= 0x7f && code < 0xa0) ||
	       (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

const char *line_make(const char *text, struct cell_arena *arena)
{
	struct strbuf line = strbuf_new(arena);
	size_t left = strlen(text);

	while (left && line.len < LINE_BYTES_MAX && !line.failed) {
		uint32_t code = 0;
		size_t len = utf8_read(text, left, &code);

		if (len && !is_control(code))
			strbuf_add(&line, text, len);
		else
			strbuf_add(&line, " ", 1);
		if (!len)
			len = 1;
		text += len;
		left -= len;
	}
	if (left)
		strbuf_put(&line, "...");
	return strbuf_text(&line);
}

/* A name goes into subjects and chats. It may come from a file's name. */
static const char *name_make(const char *text, struct cell_arena *arena)
{
	char *name = cell_arena_printf(arena, "%.160s", text);

	for (char *at = name; at && *at; at++)
		if (!strchr(NAME_CHARACTERS, *at))
			*at = '_';
	return name;
}

const struct alert_fault *faults_find(const struct alert_fault *faults, size_t n,
				      const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(faults[i].name, name) == 0)
			return &faults[i];
	return NULL;
}

/* Such a fault neither begins nor ends now. A running backup may replace the last one. */
static bool is_expected(const struct observation *seen, const struct alert_fault *fault)
{
	return (seen->is_server_down && fault->follows_servers) ||
	       (seen->is_saving && starts_with(fault->name, "unknown/backup@"));
}

bool observation_hides(const struct observation *seen, const struct alert_fault *fault)
{
	return seen->is_partial || is_expected(seen, fault) ||
	       strings_have(seen->silent, seen->n_silent, fault->node);
}

int observation_add(struct observation *seen, struct alert_fault fault,
		    struct cell_arena *arena)
{
	if (!fault.name || !fault.reason)
		return -ENOMEM;
	if (is_expected(seen, &fault))
		return 0;
	if (seen->n_faults >= FAULTS_MAX - 1) {
		seen->is_partial = true;
		fault = (struct alert_fault){ .name = "more",
					      .reason = "there are more faults" };
	}
	fault.name = name_make(fault.name, arena);
	fault.node = fault.node ?: "";
	fault.reason = line_make(fault.reason, arena);
	fault.remedy = line_make(fault.remedy ?: "", arena);
	if (!fault.name || !fault.reason || !fault.remedy)
		return -ENOMEM;
	if (faults_find(seen->faults, seen->n_faults, fault.name))
		return 0;
	return APPEND(arena, seen->n_faults, seen->faults, fault) ? 0 : -ENOMEM;
}

/* ---- the reports ---- */

struct reader {
	struct observation seen;
	const struct health_reports *reports;
	struct cell_arena *arena;
	int err; /* the first failure */
};

/* The fault's name is KIND/WHAT, with its node behind that. */
static void add(struct reader *reader, const char *kind, const char *what,
		struct alert_fault fault)
{
	const char *node = fault.node ?: "";

	fault.name = cell_arena_printf(reader->arena, "%s/%s%s%s", kind, what,
				       *what && *node ? "@" : "", node);
	if (!reader->err)
		reader->err = observation_add(&reader->seen, fault, reader->arena);
}

static bool is_server(const struct reader *reader, const char *node)
{
	return strings_have(reader->reports->servers, reader->reports->n_servers, node);
}

static void node_read(struct reader *reader, const json_t *node)
{
	struct observation *seen = &reader->seen;
	const char *name = json_text(node, "node");
	const bool is_down = strcmp(json_text(node, "state"), "alive") != 0;
	struct alert_fault fault = { .node = name,
				     .reason = json_text(node, "unknown_reason") };

	if (!is_down && !*fault.reason)
		return;
	if (!APPEND(reader->arena, seen->n_silent, seen->silent, name))
		reader->err = -ENOMEM;
	if (is_down) {
		seen->is_server_down |= is_server(reader, name);
		fault.reason = "it is down or out of reach";
		fault.remedy = cell_arena_printf(
			reader->arena,
			"start it; if it is lost, run on another node: cell gateway trust remove %s",
			name);
	}
	if (is_down &&
	    strings_have(reader->reports->unheard, reader->reports->n_unheard, name))
		fault.remedy = cell_arena_printf(reader->arena, UNHEARD_TEXT ". Else %s",
						 name, fault.remedy ?: "");
	/* Other nodes need not tell the servers anything. */
	if (is_down || is_server(reader, name))
		add(reader, "node", "", fault);
}

/* NODE is NULL if each item names its own, or has none. */
static void cells_read(struct reader *reader, const json_t *items, const char *node)
{
	const json_t *item;
	size_t i;

	json_array_foreach(items, i, item) {
		const char *cell = json_text(item, "cell");

		add(reader, "cell", cell,
		    (struct alert_fault){ .node = node ?: json_text(item, "node"),
					  .reason = json_text(item, "reason"),
					  .follows_servers = cell_follows_servers(cell) });
	}
}

static void finding_read(struct reader *reader, const char *check, const json_t *finding)
{
	const struct observation *seen = &reader->seen;
	const bool is_unknown = strcmp(json_text(finding, "result"), "unknown") == 0;
	const char *node = json_text(finding, "node");
	struct alert_fault fault = { .node = node,
				     .reason = json_text(finding, "reason"),
				     .remedy = json_text(finding, "remedy"),
				     .follows_servers = is_mesh_check(check) };

	if (is_unknown && strings_have(seen->silent, seen->n_silent, node))
		return;
	if (fault.follows_servers) {
		fault.node = "";
		fault.reason = cell_arena_printf(reader->arena, "%s: %s", node, fault.reason);
	}
	add(reader, is_unknown ? "unknown" : "check", check, fault);
}

static void check_read(struct reader *reader, const json_t *check)
{
	const char *name = json_text(check, "check");
	const json_t *finding;
	size_t i;

	/* It repeats the other report. */
	if (strcmp(name, "nodes") == 0)
		return;
	json_array_foreach(json_object_get(check, "findings"), i, finding)
		finding_read(reader, name, finding);
}

int observation_make(struct observation *ret, const struct health_reports *reports,
		     struct cell_arena *arena)
{
	const json_t *nodes = json_object_get(reports->mesh, "nodes"), *item;
	struct reader reader = { .seen.is_saving = reports->is_saving,
				 .reports = reports,
				 .arena = arena };
	size_t i;

	json_array_foreach(nodes, i, item)
		node_read(&reader, item);
	cells_read(&reader, json_object_get(reports->mesh, "troubles"), NULL);
	json_array_foreach(nodes, i, item)
		cells_read(&reader, json_object_get(item, "faults"), json_text(item, "node"));
	cells_read(&reader, json_object_get(reports->mesh, "warnings"), NULL);
	json_array_foreach(json_object_get(reports->redundancy, "checks"), i, item)
		check_read(&reader, item);
	if (!reader.err)
		*ret = reader.seen;
	return reader.err;
}
