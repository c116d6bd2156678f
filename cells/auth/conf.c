#include "conf.h"

#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <cell/internal/inifile.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/internal/units.h>

#define SECOND UINT64_C(1000)
#define DAY    (86400 * SECOND)

enum kind { TABLES, TEXT, TIME, NUMBER };

/* The keys of [auth]. Times are in milliseconds. */
static const struct key {
	const char *name;
	enum kind kind;
	size_t offset;
	const char *rule;
	uint64_t min, max, fallback;
} keys[] = {
#define AT(member) offsetof(struct conf, member)
	{ "tables", TABLES, .rule = "auto, local, raft or postgres" },
	{ "issuer", TEXT, .offset = AT(issuer) },
	{ "audience", TEXT, .offset = AT(audience) },
	{ "token-life", TIME, AT(token_life_ms), "a time from 1s to 30d", SECOND,
	  TOKEN_LIFE_MAX_MS, 900 * SECOND },
	{ "ticket-life", TIME, AT(ticket_life_ms), "a time from 1s to 5m", SECOND,
	  300 * SECOND, 300 * SECOND },
	{ "trust", TIME, AT(trust_ms), "a time from 1s to 60s", SECOND, 60 * SECOND,
	  60 * SECOND },
	{ "session-life", TIME, AT(session_life_ms), "a time from 1s to 400d", SECOND,
	  400 * DAY, 30 * DAY },
	{ "reset-life", TIME, AT(reset_life_ms), "a time from 1s to 30d", SECOND, 30 * DAY,
	  3600 * SECOND },
	{ "refresh-grace", TIME, AT(refresh_grace_ms), "a time from 0s to 60s", 0,
	  60 * SECOND, 10 * SECOND },
	{ "hashers", NUMBER, AT(hashers), "a number from 1 to 64", 1, 64, 2 },
	{ "hash-queue", NUMBER, AT(hash_queue), "a number from 0 to 10000", 0, 10000, 200 },
};
#define N_KEYS (sizeof keys / sizeof *keys)

struct parser {
	struct inifile file;
	struct cell_arena *arena;
	struct conf conf;
	bool is_in_issue;
	unsigned lines[N_KEYS]; /* where each is set; 0: nowhere */
};

static void *member_of(struct conf *conf, const struct key *key)
{
	return (char *)conf + key->offset;
}

static int out_of_memory(struct parser *parser)
{
	return inifile_fail(&parser->file, 1, "no memory for this line");
}

static int value_parse(struct parser *parser, const struct key *key, const char *value)
{
	static const char *const tables[] = { "auto", "local", "raft", "postgres" };
	void *member = member_of(&parser->conf, key);
	uint64_t number = UINT64_MAX;

	switch (key->kind) {
	case TEXT:
		*(const char **)member = cell_arena_strdup(parser->arena, value);
		return *(const char **)member ? 0 : out_of_memory(parser);
	case TABLES:
		for (unsigned i = 0; i < sizeof tables / sizeof *tables; i++)
			if (strcmp(value, tables[i]) == 0) {
				parser->conf.tables = i;
				return 0;
			}
		break;
	case TIME:
		number = cell_duration_parse(value, &number) < 0 ? UINT64_MAX
								 : number / 1000000;
		break;
	case NUMBER:
		if (!value[strspn(value, "0123456789")])
			number = strtoull(value, NULL, 10);
		break;
	}
	if (number < key->min || number > key->max)
		return inifile_fail(&parser->file, parser->file.value_column, "%s must be %s",
				    key->name, key->rule);
	*(uint64_t *)member = number;
	return 0;
}

static int setting_parse(struct parser *parser, const char *name, size_t column,
			 const char *value)
{
	struct guess guess = { .word = name };

	if (!name)
		return inifile_fail(&parser->file, column, "a value of [auth] has one line");
	for (size_t i = 0; i < N_KEYS; i++) {
		if (strcmp(name, keys[i].name) != 0) {
			guess_try(&guess, keys[i].name);
			continue;
		}
		if (parser->lines[i])
			return inifile_fail(&parser->file, column,
					    "%s is already set on line %u", name,
					    parser->lines[i]);
		parser->lines[i] = parser->file.line_number;
		return value_parse(parser, &keys[i], value);
	}
	return inifile_fail_key(&parser->file, column, name, guess.best, "cell-auth(8)");
}

static int on_value(void *userdata, const char *name, size_t column, char *value)
{
	struct parser *parser = userdata;
	struct conf *conf = &parser->conf;
	struct conf_entry *entry;

	if (!parser->is_in_issue)
		return setting_parse(parser, name, column, value);
	entry = array_push(parser->arena, conf->entries, conf->n_entries);
	if (!entry)
		return out_of_memory(parser);
	entry->cell = name ? cell_arena_strdup(parser->arena, name) : entry[-1].cell;
	entry->grants = cell_arena_strdup(parser->arena, value);
	return entry->cell && entry->grants ? 0 : out_of_memory(parser);
}

static int on_section(void *userdata, const char *name, size_t column)
{
	struct parser *parser = userdata;

	if (strcmp(name, "auth") != 0 && strcmp(name, "issue") != 0)
		return inifile_fail(&parser->file, column,
				    "unknown section [%s]; there are [auth] and [issue]",
				    inifile_show(name).text);
	parser->is_in_issue = strcmp(name, "issue") == 0;
	return 0;
}

int conf_parse(struct conf *ret_conf, struct cell_arena *arena, const char *path,
	       const char *text, size_t len, struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_section = on_section,
			  .on_value = on_value },
		.arena = arena,
		.conf = { .issuer = "cell", .audience = "cell" },
	};
	int r;

	for (size_t i = 0; i < N_KEYS; i++)
		if (keys[i].fallback)
			*(uint64_t *)member_of(&parser.conf, &keys[i]) = keys[i].fallback;
	r = inifile_parse(&parser.file, text, len);
	if (r == 0)
		*ret_conf = parser.conf;
	return r;
}

bool conf_lets_grant(const struct conf *conf, const char *cell, const char *grant)
{
	for (size_t i = 0; i < conf->n_entries; i++) {
		const struct conf_entry *entry = &conf->entries[i];

		if (strcmp(entry->cell, cell) != 0)
			continue;
		for (const char *at = entry->grants; *(at += strspn(at, " \t,"));) {
			size_t len = strcspn(at, " \t,");

			if (len == strlen(grant) && memcmp(at, grant, len) == 0)
				return true;
			at += len;
		}
	}
	return false;
}
