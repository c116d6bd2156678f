#include "conf.h"

#include <cell/internal/setting.h>
#include <engines.list.h>
#include <string.h>

#define SECOND UINT64_C(1000)
#define DAY    (86400 * SECOND)

static int entry_add(struct setting_reader *reader, char *grants)
{
	struct conf *conf = reader->target;
	struct conf_entry *entry =
		setting_push(reader, &conf->entries, &conf->n_entries, sizeof *entry);

	if (entry) {
		entry->cell = setting_keep(reader, reader->file.key);
		entry->grants = setting_keep(reader, grants);
	}
	return reader->file.failed;
}

static const char *const tables[] = { "auto", "local", "raft", OTHER_ENGINES_AND_NULL };

const char *conf_engine(enum conf_tables place)
{
	return place < CONF_TABLES_ENGINE ? "celldb" : tables[place];
}

#define AT(member) SETTING_AT(struct conf, member)
#define MS(member) SETTING_TIME, AT(member), .unit_ns = SETTING_MS
static const struct setting rows[] = {
	{ "auth", "tables", SETTING_CHOICE, AT(tables), .choices = tables },
	{ "auth", "issuer", SETTING_STRING, AT(issuer) },
	{ "auth", "audience", SETTING_STRING, AT(audience) },
	{ "auth", "token-life", MS(token_life_ms), .min = SECOND, .max = TOKEN_LIFE_MAX_MS },
	{ "auth", "ticket-life", MS(ticket_life_ms), .min = SECOND, .max = 300 * SECOND },
	{ "auth", "trust", MS(trust_ms), .min = SECOND, .max = 60 * SECOND },
	{ "auth", "session-life", MS(session_life_ms), .min = SECOND, .max = 400 * DAY },
	{ "auth", "reset-life", MS(reset_life_ms), .min = SECOND, .max = 30 * DAY },
	{ "auth", "refresh-grace", MS(refresh_grace_ms), .max = 60 * SECOND },
	{ "auth", "hashers", SETTING_NUMBER, AT(hashers), .min = 1, .max = 64 },
	{ "auth", "hash-queue", SETTING_NUMBER, AT(hash_queue), .max = 10000 },
	{ "issue", "*", .take = entry_add, .list = SETTING_LINES },
	{ 0 },
};

int conf_parse(struct conf *ret_conf, struct cell_arena *arena, const char *path,
	       const char *text, size_t len, struct cell_error *err)
{
	struct conf conf = { .issuer = "cell",
			     .audience = "cell",
			     .token_life_ms = 900 * SECOND,
			     .ticket_life_ms = 300 * SECOND,
			     .trust_ms = 60 * SECOND,
			     .session_life_ms = 30 * DAY,
			     .reset_life_ms = 3600 * SECOND,
			     .refresh_grace_ms = 10 * SECOND,
			     .hashers = 2,
			     .hash_queue = 200 };
	struct setting_reader reader = { .file = { .path = path, .err = err },
					 .rows = rows,
					 .page = "cell-auth(8)",
					 .target = &conf,
					 .arena = arena };
	int r = setting_parse(&reader, text, len);

	if (r == 0)
		*ret_conf = conf;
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
