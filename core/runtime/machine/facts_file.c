/* The part of facts.h that uses files. */
#include <cell/internal/facts.h>

#include <cell/cell.h>
#include <cell/internal/inifile.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <stdio.h>

#define FILE_MAX_BYTES 16384
#define ITEMS_MAX      128

struct parser {
	struct inifile file;
	struct cell_arena *arena;
	const char *section;
	struct fact items[ITEMS_MAX];
	size_t n_items;
};

static int on_section(void *userdata, const char *name, size_t)
{
	struct parser *parser = userdata;

	parser->section = name;
	return 0;
}

static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct parser *parser = userdata;
	struct fact *it;

	if (key && parser->n_items == ITEMS_MAX)
		return inifile_fail(&parser->file, column, "more than %d keys", ITEMS_MAX);
	if (key) {
		it = &parser->items[parser->n_items++];
		it->section = cell_arena_strdup(parser->arena, parser->section);
		it->key = cell_arena_strdup(parser->arena, key);
		it->value = cell_arena_strdup(parser->arena, value);
	} else {
		it = &parser->items[parser->n_items - 1];
		it->value = cell_arena_printf(parser->arena, "%s %s", it->value, value);
	}
	if (!it->section || !it->key || !it->value)
		return inifile_fail(&parser->file, column, "no memory for this line");
	return 0;
}

static unsigned roles_of(const struct facts *facts)
{
	static const struct {
		const char *word;
		enum facts_role role;
	} known[] = {
		{ "front-door", ROLE_FRONT_DOOR },
		{ "ticket-issuer", ROLE_TICKET_ISSUER },
		{ "deliverer", ROLE_DELIVERER },
		{ "auditor", ROLE_AUDITOR },
		{ "collector", ROLE_COLLECTOR },
		{ "table-keeper", ROLE_TABLE_KEEPER },
		{ "table-user", ROLE_TABLE_USER },
		{ "no-ticket", ROLE_NO_TICKET },
		{ "application", ROLE_APPLICATION },
	};
	unsigned roles = 0;

	for (size_t i = 0; i < sizeof known / sizeof *known; i++)
		if (facts_have(facts, "cell", "roles", known[i].word))
			roles |= known[i].role;
	return roles;
}

int facts_read(struct facts *ret, const char *name, const char *manifest,
	       struct cell_arena *arena, struct cell_error *err)
{
	char path[PATH_MAX];
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_section = on_section,
			  .on_value = on_value,
			  .allows_empty = true },
		.arena = arena,
		.section = "",
	};
	struct fact *items;
	char *text;
	size_t len;
	int r;

	(void)snprintf(path, sizeof path, "%.*s%s.facts",
		       (int)(base_name(manifest) - manifest), manifest, name);
	if (!path_exists(path)) {
		*ret = (struct facts){ .name = name };
		return 0;
	}
	r = path_read(path, FILE_MAX_BYTES, arena, &text, &len, err);
	if (r < 0)
		return r;
	r = inifile_parse(&parser.file, text, len);
	if (r < 0)
		return r;
	items = cell_arena_calloc(arena, parser.n_items + 1, sizeof *items);
	if (!items)
		return no_memory(err, "the facts of %s", name);
	memcpy(items, parser.items, parser.n_items * sizeof *items);
	*ret = (struct facts){ .name = name, .items = items, .n_items = parser.n_items };
	ret->roles = roles_of(ret);
	return 0;
}

bool facts_declare_roles(const struct cell_manifest *manifest)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	struct cell_error ignored = { 0 };
	struct facts facts = { 0 };

	cell_arena_init(&arena, FACTS_ARENA_BYTES);
	return facts_read(&facts, manifest->name, manifest->path, &arena, &ignored) == 0 &&
	       facts.roles;
}

const char *facts_state_suffix(const struct facts *facts, const char *statedir)
{
	char path[PATH_MAX];

	if (!facts_give_way(facts))
		return "";
	if (!facts_get(facts, "cell", "plain-state"))
		return SHIPPED_STATE_SUFFIX;
	(void)snprintf(path, sizeof path, "%s/%s" SHIPPED_STATE_SUFFIX, statedir,
		       facts->name);
	return path_exists(path) ? SHIPPED_STATE_SUFFIX : "";
}
