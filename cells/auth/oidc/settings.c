#include "settings.h"

#include "../users/rules.h"
#include "tenant.h"

#include <cell/internal/manifest.h>
#include <cell/internal/setting.h>
#include <cell/internal/text.h>
#include <ctype.h>

#define HOUR_NS    (3600 * SETTING_S)
#define GUID_LEN   36
#define SEPARATORS " \t,"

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
	struct setting_reader *reader = userdata;
	struct oidc_conf *conf = reader->userdata;
	struct oidc_settings *issuer;
	size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");

	if (!len || name[len] || len > OIDC_NAME_MAX)
		return inifile_fail(&reader->file, column,
				    "an issuer's name has up to %d of a-z, 0-9 and '-'",
				    OIDC_NAME_MAX);
	for (size_t i = 0; i < conf->n_issuers; i++)
		if (strcmp(conf->issuers[i].name, name) == 0)
			return inifile_fail(&reader->file, column,
					    "section [%s] is on line %u already", name,
					    conf->issuers[i].line);
	issuer = setting_push(reader, &conf->issuers, &conf->n_issuers, sizeof *issuer);
	if (!issuer)
		return reader->file.failed;
	issuer->name = setting_keep(reader, name);
	issuer->line = reader->file.line_number;
	reader->target = issuer;
	memset(reader->lines, 0, sizeof reader->lines);
	return reader->file.failed;
}

/* The word at *AT if quotes enclose all of it; *AT then moves behind it. Otherwise NULL. */
static char *quoted_next(char **at)
{
	static const char *const quotes[][2] = {
		{ "\"", "\"" }, { "'", "'" }, { "“", "”" }, { "‘", "’" }
	};

	for (size_t i = 0; i < sizeof quotes / sizeof *quotes; i++) {
		const char *open = quotes[i][0], *close = quotes[i][1];
		char *word, *end;

		if (!starts_with(*at, open))
			continue;
		word = *at + strlen(open);
		end = strstr(word, close);
		if (!end || !strchr(SEPARATORS, end[strlen(close)]))
			return NULL;
		*end = '\0';
		*at = end + strlen(close);
		return word;
	}
	return NULL;
}

/*
 * As inifile_word(), but a comma at the end of a word always separates. Without COMMAS, one
 * inside a word is data: the parts of the group "cn=ops,dc=org" must not get its role.
 */
static char *word_next(struct setting_reader *reader, char *line, char **at, bool commas)
{
	char *word;

	*at += strspn(*at, SEPARATORS);
	word = quoted_next(at);
	if (word)
		return word;
	word = inifile_word(&reader->file, line, at, commas, &reader->column);
	if (!word)
		return NULL;
	if (len_before(word, ","))
		word[strlen(word) - 1] = '\0';
	if ((strchr(word, ',') && !strchr(word, '=')) || *word == '[' ||
	    strstr(word, SETTING_NO_BREAK_SPACE))
		inifile_warn(&reader->file, reader->column,
			     "'%s' is one value; put it in quotes, or write a list as: a, b",
			     inifile_show(word).text);
	return word;
}

static int role_add(struct setting_reader *reader, char *line)
{
	struct oidc_settings *to = reader->target;
	const char *role = setting_keep(reader, reader->file.key + strlen("role."));
	struct cell_error why;

	if (!role)
		return reader->file.failed;
	if (grants_check(&role, 1, &why) < 0)
		return inifile_fail(&reader->file, reader->key_column, "%s", why.text);
	for (char *at = line, *word; (word = word_next(reader, line, &at, false));) {
		struct oidc_mapping *mapping =
			setting_push(reader, &to->mappings, &to->n_mappings, sizeof *mapping);

		if (!mapping)
			break;
		mapping->role = role;
		mapping->value = setting_keep(reader, word);
	}
	return reader->file.failed;
}

static int word_add(struct setting_reader *reader, const char ***list, size_t *n,
		    const char *word)
{
	const char **added = setting_push(reader, list, n, sizeof *added);

	if (added)
		*added = setting_keep(reader, word);
	return reader->file.failed;
}

static int words_add(struct setting_reader *reader, char *line, const char ***list, size_t *n)
{
	for (char *at = line, *word; (word = word_next(reader, line, &at, true));)
		if (word_add(reader, list, n, word) < 0)
			break;
	return reader->file.failed;
}

static int claims_add(struct setting_reader *reader, char *line)
{
	struct oidc_settings *to = reader->target;

	return words_add(reader, line, &to->claims, &to->n_claims);
}

static int audience_add(struct setting_reader *reader, char *value)
{
	struct oidc_settings *to = reader->target;

	return word_add(reader, &to->audiences, &to->n_audiences, value);
}

static int audiences_add(struct setting_reader *reader, char *line)
{
	struct oidc_settings *to = reader->target;

	return words_add(reader, line, &to->audiences, &to->n_audiences);
}

/* Tokens have it in lower case. */
static int tenant_add(struct setting_reader *reader, char *id)
{
	struct oidc_settings *to = reader->target;

	for (char *at = id; *at; at++)
		*at = (char)tolower((uint8_t)*at);
	if (strlen(id) != GUID_LEN || id[strspn(id, "0123456789abcdef-")])
		return setting_refuse(reader);
	return word_add(reader, &to->tenants, &to->n_tenants, id);
}

/* The issuer wants only blanks between them. */
static int scopes_set(struct setting_reader *reader, char *line)
{
	struct oidc_settings *to = reader->target;

	to->scopes = "";
	for (char *at = line, *word; (word = word_next(reader, line, &at, false));) {
		to->scopes = cell_arena_printf(reader->arena, "%s%s%s", to->scopes,
					       *to->scopes ? " " : "", word);
		if (!to->scopes)
			return setting_no_memory(reader);
	}
	return reader->file.failed;
}

static int url_check(struct setting_reader *reader, char *url)
{
	return oidc_url_is_safe(url) && !strchr(url, '?') ? 0 : setting_refuse(reader);
}

#define AT(member) SETTING_AT(struct oidc_settings, member)
static const struct setting rows[] = {
	{ NULL, "issuer", SETTING_STRING, AT(url), .take = url_check,
	  .rule = "an https:// URL without a query; "
		  "http:// is only for 127.0.0.1, [::1] and localhost" },
	{ NULL, "kind", SETTING_CHOICE, AT(kind),
	  .choices = (const char *const[]){ "oidc", "github", NULL } },
	{ NULL, "audience", .take = audience_add },
	{ NULL, "audiences", .take = audiences_add, .list = SETTING_LINES },
	{ NULL, "audience-claim", SETTING_STRING, AT(audience_claim) },
	{ NULL, "tenants", .take = tenant_add, .list = SETTING_COMMAS,
	  .rule = "tenant IDs, which are GUIDs" },
	{ NULL, "client-id", SETTING_STRING, AT(client_id) },
	{ NULL, "client-secret", SETTING_STRING, AT(client_secret), .is_text = true },
	{ NULL, "client-secret-name", SETTING_STRING, AT(client_secret_name) },
	{ NULL, "scopes", .take = scopes_set },
	{ NULL, "session-life", SETTING_TIME, AT(session_ns), .min = SETTING_S,
	  .max = HOUR_NS * 24 * 30, .repeat = SETTING_REPEAT_ALWAYS },
	{ NULL, "claims", .take = claims_add, .list = SETTING_LINES },
	{ NULL, "role.*", .take = role_add, .list = SETTING_LINES },
	{ 0 },
};

/* What the section at INDEX lacks, or NULL. */
static const char *section_fault(const struct oidc_conf *conf, size_t index)
{
	const struct oidc_settings *at = &conf->issuers[index];

	if (!at->url)
		return "needs 'issuer'";
	if (at->kind == OIDC_GITHUB && (at->n_audiences || at->n_tenants))
		return "is for GitHub, which has no audiences and no tenants";
	if (at->kind == OIDC_GITHUB &&
	    (!at->client_id || !(at->client_secret || at->client_secret_name)))
		return "needs 'client-id' and 'client-secret'";
	if (at->kind == OIDC_GITHUB && !len_before(at->url, GITHUB_PATH))
		return "needs an 'issuer' that ends in " GITHUB_PATH
		       ", or none for github.com";
	if (at->n_tenants && !tenant_base_len(at->url))
		return "has 'tenants', so 'issuer' must end in /organizations/v2.0 or /common/v2.0";
	if (at->audience_claim && !at->n_audiences)
		return "has 'audience-claim', but no 'audience'";
	if (!at->n_audiences && !at->client_id)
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
	struct oidc_conf conf = { 0 };
	struct setting_reader reader = {
		.file = { .path = path, .err = err, .on_section = on_section },
		.rows = rows,
		.page = "cell-oidc(7)",
		.userdata = &conf,
		.arena = arena,
	};
	int r = setting_parse(&reader, text, len);

	if (r < 0)
		return r;
	for (size_t i = 0; i < conf.n_issuers; i++) {
		struct oidc_settings *at = &conf.issuers[i];
		const char *fault;

		if (at->kind == OIDC_GITHUB && !at->url)
			at->url = "https://github.com" GITHUB_PATH;
		fault = section_fault(&conf, i);
		if (fault)
			return inifile_fail_at(&reader.file, at->line, 1, "[%s] %s", at->name,
					       fault);
		at->session_ns = at->session_ns ?: 8 * HOUR_NS;
	}
	conf.warning = reader.file.warning;
	*ret_conf = conf;
	return 0;
}
