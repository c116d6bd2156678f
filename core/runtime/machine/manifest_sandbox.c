/* The keys of [sandbox] that give a program its variables, and its way to other servers. */
#include "manifest_parser.h"

#include <cell/internal/facts.h>
#include <cell/internal/text.h>
#include <ctype.h>

/* The bytes of the variable's name with which TEXT begins. */
static size_t variable_len(const char *text)
{
	size_t len = 0;

	if (isdigit((unsigned char)*text))
		return 0;
	while (isalnum((unsigned char)text[len]) || text[len] == '_')
		len++;
	return len;
}

const char *cell_variable_refusal(const char *name)
{
	static const char *const ours[] = { "CELL_NAME",      "CELL_NODE",   "CELL_INSTANCE",
					    "CELL_STATEDIR",  "CELL_RUNDIR", "CELL_LOG",
					    "CELL_CONTROL_FD" };

	if (!*name || name[variable_len(name)])
		return "is not the name of a variable";
	if (strings_have(ours, sizeof ours / sizeof *ours, name))
		return "is set by the runtime";
	return starts_with(name, "LD_") ? "would load foreign code" : NULL;
}

/* WORD begins with a name of LEN bytes. */
static int variable_check(struct setting_reader *reader, const char *word, size_t len)
{
	const char *name = cell_arena_strndup(reader->arena, word, len), *why;

	if (!name)
		return setting_no_memory(reader);
	why = cell_variable_refusal(name);
	return why ? setting_fail(reader, "%s %s", inifile_show(name).text, why) : 0;
}

int manifest_check_env(struct setting_reader *reader, char *word)
{
	const size_t len = variable_len(word);

	if (len == 0 || (word[len] && word[len] != '='))
		return setting_fail(reader, "'%s' is neither NAME nor NAME=VALUE",
				    inifile_show(word).text);
	return variable_check(reader, word, len);
}

size_t manifest_quoted_len(const char *text)
{
	const char *at = text + 1;

	while ((at = strchr(at, '\'')) && at[1] == '\'')
		at += 2;
	return at ? (size_t)(at + 1 - text) : 0;
}

/* As inifile_word(). Between single quotes, two of them stand for one. */
static char *env_word(struct setting_reader *reader, char *value, char **at)
{
	char *word = *at + strspn(*at, " \t"), *to = word;
	size_t len;

	if (*word != '\'')
		return inifile_word(&reader->file, value, at, false, &reader->column);
	reader->column = reader->file.value_column + (size_t)(word - value);
	len = manifest_quoted_len(word);
	if (!len || !strchr(" \t", word[len])) {
		(void)setting_fail(reader, "single quotes must enclose a whole item, and no "
					   "word in it may begin with '#' or ';'");
		return NULL;
	}
	*at = word + len;
	for (size_t i = 1; i < len - 1; i++) {
		*to++ = word[i];
		if (word[i] == '\'')
			i++;
	}
	*to = '\0';
	return word;
}

int manifest_env_line(struct setting_reader *reader, char *value)
{
	struct cell_manifest *manifest = reader->target;
	char *at = value, *word;

	while ((word = env_word(reader, value, &at)) &&
	       manifest_check_env(reader, word) == 0) {
		const char **slot =
			setting_push(reader, &manifest->env, &manifest->n_env, sizeof *slot);

		if (!slot)
			break;
		*slot = setting_keep(reader, word);
	}
	return reader->file.failed;
}

/* The message does not show the word: somebody may have put a value there. */
int manifest_check_secret_env(struct setting_reader *reader, char *word)
{
	const struct cell_manifest *manifest = reader->target;
	const size_t len = variable_len(word);

	if (len == 0 || word[len] != '=' || !cell_name_is_valid(word + len + 1))
		return setting_fail(reader,
				    "write a variable and the name of a secret, such as "
				    "DATABASE_URL=database-url; `cell secret set NAME` "
				    "stores a value");
	for (size_t i = 0; i < manifest->n_secret_env; i++)
		if (strncmp(manifest->secret_env[i], word, len + 1) == 0)
			return setting_fail(reader, "%.*s is listed twice", (int)len, word);
	return variable_check(reader, word, len);
}

/* Make the next failure name the file that has KEY. Returns its line. */
static unsigned blame(struct parser *parser, const char *key)
{
	const struct origin origin = manifest_origin(parser, "sandbox", key);

	parser->reader.file.path = origin.path;
	return origin.line;
}

static int secret_add(struct parser *parser, const char *word)
{
	struct cell_manifest *manifest = parser->manifest;
	const size_t len = variable_len(word);
	const char *secret = word + len + 1, **slot;

	for (size_t i = 0; i < manifest->n_env; i++)
		if (variable_len(manifest->env[i]) == len &&
		    strncmp(manifest->env[i], word, len) == 0)
			return inifile_fail_at(&parser->reader.file,
					       blame(parser, "secret-env"), 1,
					       "secret-env: `env` sets %.*s, too; keep one",
					       (int)len, word);
	if (strings_have(manifest->secrets, manifest->n_secrets, secret))
		return 0;
	if (manifest->n_secrets == CELL_SECRETS_MAX)
		return inifile_fail_at(&parser->reader.file, blame(parser, "secret-env"), 1,
				       "secret-env: the cell has more than %d secrets",
				       CELL_SECRETS_MAX);
	slot = setting_push(&parser->reader, &manifest->secrets, &manifest->n_secrets,
			    sizeof *slot);
	if (slot)
		*slot = secret;
	return parser->reader.file.failed;
}

static int proxy_finish(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;
	const bool is_given = manifest_origin(parser, "sandbox", "proxy").path != NULL;
	bool has_tcp = false;

	for (size_t i = 0; i < manifest->n_hosts; i++)
		has_tcp |= starts_with(manifest->hosts[i], "tcp://");
	if (!is_given)
		manifest->has_proxy = has_tcp || manifest->port != CELL_PORT_NONE;
	if (manifest->network == CELL_NETWORK_HOST) {
		manifest->has_proxy = false;
		return 0;
	}
	if (has_tcp && !manifest->has_proxy)
		return inifile_fail_at(&parser->reader.file, blame(parser, "proxy"), 1,
				       "proxy: a host with tcp:// needs it");
	if (!manifest->has_proxy || !manifest->n_hosts)
		return 0;
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (facts_have(it, "calls", "proxy", "yes"))
			return manifest_use_add(&parser->reader, it->name);
	return 0;
}

int manifest_sandbox_finish(struct parser *parser)
{
	const struct cell_manifest *manifest = parser->manifest;

	for (size_t i = 0; i < manifest->n_secret_env; i++)
		if (secret_add(parser, manifest->secret_env[i]) < 0)
			return parser->reader.file.failed;
	if (manifest->n_secret_env && manifest_use_add(&parser->reader, "secret") < 0)
		return parser->reader.file.failed;
	return proxy_finish(parser);
}
