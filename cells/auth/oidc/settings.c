#include "settings.h"

#include "../users/rules.h"

#include <cell/internal/manifest.h>
#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <cell/internal/text.h>
#include <cell/internal/units.h>

#define SECOND_NS ((uint64_t)1000000000)
#define HOUR_NS   (3600 * SECOND_NS)

struct parser {
	struct inifile file;
	struct cell_arena *arena;
	struct oidc_conf conf;
};

#define refuse(parser, ...)                                                                  \
	inifile_fail(&(parser)->file, (parser)->file.value_column, __VA_ARGS__)

bool oidc_url_is_safe(const char *url)
{
	const char *rest = text_after(url, "http://127.0.0.1")
				   ?: text_after(url, "http://localhost")
				   ?: text_after(url, "http://[::1]");

	for (const char *at = url; *at; at++)
		if ((uint8_t)*at <= ' ' || (uint8_t)*at > '~' || strchr("#\\", *at))
			return false;
	if (!rest)
		return starts_with(url, "https://") && !strchr("/?", url[8]);
	if (*rest == ':')
		rest += 1 + strspn(rest + 1, "0123456789");
	return !*rest || *rest == '/';
}

static int on_section(void *userdata, const char *name, size_t column)
{
	struct parser *parser = userdata;
	struct oidc_conf *conf = &parser->conf;
	size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");

	if (!len || name[len] || len > OIDC_NAME_MAX)
		return inifile_fail(&parser->file, column,
				    "an issuer's name has up to %d of a-z, 0-9 and '-'",
				    OIDC_NAME_MAX);
	for (size_t i = 0; i < conf->n_issuers; i++)
		if (strcmp(conf->issuers[i].name, name) == 0)
			return inifile_fail(&parser->file, column, "[%s] is there twice",
					    name);
	name = cell_arena_strdup(parser->arena, name);
	if (!name || !array_push(parser->arena, conf->issuers, conf->n_issuers))
		return inifile_fail(&parser->file, column, "no memory");
	conf->issuers[conf->n_issuers - 1] =
		(struct oidc_settings){ .name = name, .line = parser->file.line_number };
	return 0;
}

/* Add the words of VALUE: the values for ROLE, or without one the names of claims. */
static int words_add(struct parser *parser, struct oidc_settings *to, const char *role,
		     char *value)
{
	struct cell_error why;
	size_t column;

	if (role && grants_check(&role, 1, &why) < 0)
		return inifile_fail(&parser->file, 1, "%s", why.text);
	if (role && !(role = cell_arena_strdup(parser->arena, role)))
		return refuse(parser, "no memory");
	for (char *at = value, *word;
	     (word = inifile_word(&parser->file, value, &at, false, &column));) {
		if (role && array_push(parser->arena, to->mappings, to->n_mappings))
			to->mappings[to->n_mappings - 1] =
				(struct oidc_mapping){ role, word };
		else if (!role && array_push(parser->arena, to->claims, to->n_claims))
			to->claims[to->n_claims - 1] = word;
		else
			return refuse(parser, "no memory");
	}
	return parser->file.failed;
}

static int life_set(struct parser *parser, struct oidc_settings *to, const char *value)
{
	if (cell_duration_parse(value, &to->session_ns) < 0 || to->session_ns < SECOND_NS ||
	    to->session_ns > 30 * 24 * HOUR_NS)
		return refuse(parser, "session-life must be from 1s to 30d");
	return 0;
}

static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	static const char *const keys[] = { "issuer",        "audience", "client-id",
					    "client-secret", "scopes",   "client-secret-name",
					    "session-life",  "claims",   NULL };
	struct parser *parser = userdata;
	struct oidc_settings *to = &parser->conf.issuers[parser->conf.n_issuers - 1];
	const char **texts[] = { &to->url,           &to->audience, &to->client_id,
				 &to->client_secret, &to->scopes,   &to->client_secret_name };
	const char *name = key ?: parser->file.key;
	struct guess guess = { .word = name };

	value = cell_arena_strdup(parser->arena, value);
	if (!value)
		return refuse(parser, "no memory");
	if (starts_with(name, "role.") || strcmp(name, "claims") == 0)
		return words_add(parser, to, text_after(name, "role."), value);
	if (!key)
		return refuse(parser, "'%s' takes one line", name);
	if (strcmp(key, "session-life") == 0)
		return life_set(parser, to, value);
	if (strcmp(key, "issuer") == 0 && (!oidc_url_is_safe(value) || strchr(value, '?')))
		return refuse(parser, "the issuer must be an https:// URL without a query; "
				      "http:// is only for 127.0.0.1, [::1] and localhost");
	for (size_t i = 0; keys[i]; i++) {
		guess_try(&guess, keys[i]);
		if (strcmp(key, keys[i]) != 0)
			continue;
		if (*texts[i])
			return inifile_fail(&parser->file, column, "'%s' is there twice",
					    key);
		*texts[i] = value;
		return 0;
	}
	return inifile_fail_key(&parser->file, column, key, guess.best, "cell-oidc(7)");
}

static bool is_text(void *, const char *key)
{
	return strcmp(key, "client-secret") == 0;
}

/* What the section at INDEX lacks, or NULL. */
static const char *section_fault(const struct oidc_conf *conf, size_t index)
{
	const struct oidc_settings *at = &conf->issuers[index];

	if (!at->url)
		return "needs 'issuer'";
	if (!at->audience && !at->client_id)
		return "needs 'audience' for tokens, or 'client-id' for browsers";
	if (!at->client_id &&
	    (at->client_secret || at->client_secret_name || at->scopes || at->session_ns))
		return "has settings for browsers, but no 'client-id'";
	if (at->client_secret && at->client_secret_name)
		return "has both 'client-secret' and 'client-secret-name'";
	if (at->client_secret_name && !cell_name_is_valid(at->client_secret_name))
		return "needs a name from `cell secret` as 'client-secret-name'";
	for (size_t i = 0; i < at->n_mappings; i++)
		if (!at->n_claims && strcmp(at->mappings[i].value, "*") != 0)
			return "maps roles, but 'claims' does not say where they are";
	for (size_t i = 0; i < index; i++)
		if (strcmp(conf->issuers[i].url, at->url) == 0)
			return "has the same issuer as an earlier section";
	return NULL;
}

int oidc_conf_parse(struct oidc_conf *ret_conf, const char *path, const char *text,
		    size_t len, struct cell_arena *arena, struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_section = on_section,
			  .on_value = on_value,
			  .is_text = is_text },
		.arena = arena,
	};
	int r = inifile_parse(&parser.file, text, len);

	if (r < 0)
		return r;
	for (size_t i = 0; i < parser.conf.n_issuers; i++) {
		struct oidc_settings *at = &parser.conf.issuers[i];
		const char *fault = section_fault(&parser.conf, i);

		if (fault)
			return inifile_fail_at(&parser.file, at->line, 1, "[%s] %s", at->name,
					       fault);
		at->session_ns = at->session_ns ?: 8 * HOUR_NS;
	}
	parser.conf.warning = parser.file.warning;
	*ret_conf = parser.conf;
	return 0;
}
