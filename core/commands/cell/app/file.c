/* The keys of NAME.app. */
#include <cell/internal/app_file.h>

#include <cell/internal/application.h>
#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <cell/internal/memory.h>
#include <cell/internal/setting.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <ctype.h>

#define PAGE "cell-app(5)"

#define LOWER  "abcdefghijklmnopqrstuvwxyz"
#define UPPER  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

/* A setting's name and value share one line of a manifest with `env = "CELL_CONFIG_="`. */
#define SETTING_MAX (INIFILE_LINE_MAX - sizeof "env = \"" APP_CONFIG_PREFIX "=\"")

static bool has_only(const char *text, const char *characters)
{
	return *text && !text[strspn(text, characters)];
}

static bool is_number(const char *text, unsigned long max)
{
	unsigned long number = strtoul(text, NULL, 10);

	return has_only(text, DIGITS) && number >= 1 && number <= max;
}

/* ---- values ---- */

static int add_cell(struct setting_reader *reader, char *word)
{
	struct app_file *file = reader->userdata;
	const char *name = base_name(word);
	const char **slot;

	if (!cell_name_is_valid(name))
		return setting_fail(reader, "'%s' is not a valid cell name",
				    inifile_show(name).text);
	if (*word == '/' || starts_with(word, "../") || strstr(word, "/../"))
		return setting_fail(reader, "'%s' is not below this file's folder",
				    inifile_show(word).text);
	for (size_t i = 0; i < file->n_cells; i++)
		if (strcmp(base_name(file->cells[i]), name) == 0)
			return setting_fail(reader, "'%s' is listed twice", name);
	slot = setting_push(reader, &file->cells, &file->n_cells, sizeof *slot);
	if (slot)
		*slot = setting_keep(reader, word);
	return reader->file.failed;
}

static int set_private(struct setting_reader *reader, char *value)
{
	struct app_file *file = reader->userdata;

	file->is_private = strcmp(value, "yes") == 0;
	if (!file->is_private && strcmp(value, "no") != 0)
		return setting_fail(reader, "'%s' is neither yes nor no",
				    inifile_show(value).text);
	return 0;
}

static int add_share(struct setting_reader *reader, char *word)
{
	struct app_file *file = reader->userdata;
	const char **slot;

	if (!cell_name_is_valid(word))
		return setting_fail(reader, "'%s' is not the name of an application",
				    inifile_show(word).text);
	slot = setting_push(reader, &file->shares, &file->n_shares, sizeof *slot);
	if (slot)
		*slot = setting_keep(reader, word);
	return reader->file.failed;
}

/* Cut ADDRESS, which follows "ssh://", into its parts. False if ssh could misread one. */
static bool address_split(char *address, struct app_server *server)
{
	char *at = strrchr(address, '@');
	char *host = at ? at + 1 : address;
	char *end = *host == '[' ? strchr(host, ']') : host + strcspn(host, ":");

	if (!end)
		return false;
	if (at) {
		*at = '\0';
		server->user = address;
	}
	if (*host == '[') {
		host++;
		*end++ = '\0';
	}
	if (*end && *end != ':')
		return false;
	if (*end)
		server->port = end + 1;
	*end = '\0';
	server->host = host;
	if (server->user &&
	    (*address == '-' || !has_only(address, LOWER UPPER DIGITS "._-@")))
		return false;
	if (server->port && !is_number(server->port, UINT16_MAX))
		return false;
	return *host != '-' && has_only(host, LOWER UPPER DIGITS "._-:");
}

static int add_server(struct setting_reader *reader, char *word)
{
	struct app_env *env = reader->target;
	const char *rest = text_after(word, "ssh://");
	char *address = setting_keep(reader, rest ? rest : word);
	struct app_server *server =
		setting_push(reader, &env->servers, &env->n_servers, sizeof *server);

	if (!address || !server)
		return reader->file.failed;
	if (!address_split(address, server))
		return setting_fail(reader, "'%s' is not ssh://[USER@]HOST[:PORT]",
				    inifile_show(word).text);
	if (!rest)
		return setting_fail(reader, "'%s' is no URL; did you mean 'ssh://%s'?",
				    inifile_show(word).text, inifile_show(word).text);
	server->url = setting_keep(reader, word);
	return reader->file.failed;
}

static int check_host(struct setting_reader *reader, char *word)
{
	struct cell_error why;

	for (char *at = word; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	return policy_host_check(word, &why) < 0 ? setting_fail(reader, "%s", why.text) : 0;
}

static int check_acme(struct setting_reader *reader, char *value)
{
	struct cell_error why;

	return policy_acme_check(value, &why) < 0 ? setting_fail(reader, "%s", why.text) : 0;
}

const struct app_value *app_value_find(const struct app_value *values, size_t n,
				       const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(values[i].name, name) == 0)
			return &values[i];
	return NULL;
}

/* Add the current line, whose key is PREFIX.NAME, to the list. */
static int value_add(struct setting_reader *reader, struct app_value **values, size_t *n,
		     const char *text)
{
	const char *key = reader->file.key, *name = strchr(key, '.') + 1;
	const struct app_value *before = app_value_find(*values, *n, name);
	struct app_value *value;

	if (before)
		return inifile_fail(&reader->file, reader->key_column,
				    "'%s' is on line %u already", key, before->line);
	value = array_push(reader->arena, *values, *n);
	if (!value)
		return setting_no_memory(reader);
	value->name = setting_keep(reader, name);
	value->value = setting_keep(reader, text);
	value->line = reader->file.line_number;
	return reader->file.failed;
}

static int add_count(struct setting_reader *reader, char *value)
{
	struct app_env *env = reader->target;

	if (!is_number(value, POLICY_COUNT_MAX))
		return setting_fail(reader, "'%s' is not a number from 1 to %d",
				    inifile_show(value).text, POLICY_COUNT_MAX);
	return value_add(reader, &env->counts, &env->n_counts, value);
}

/* As value_add(), for a VALUE that becomes a variable in the manifests. */
static int text_add(struct setting_reader *reader, struct app_value **values, size_t *n,
		    char *value, bool allows_quotes)
{
	size_t len = strlen(value), name_len = strlen(strchr(reader->file.key, '.') + 1);

	if (len >= 2 && value[0] == '"' && value[len - 1] == '"') {
		value[len - 1] = '\0';
		value++;
	}
	if (!allows_quotes && strchr(value, '"'))
		return setting_fail(reader, "quotes may only enclose the whole value");
	if (name_len + strlen(value) > SETTING_MAX)
		return setting_fail(reader, "name and value have more than %zu bytes",
				    SETTING_MAX);
	return value_add(reader, values, n, value);
}

/* The deploy checks the name and the type: only the programs know them. */
static int add_setting(struct setting_reader *reader, char *value)
{
	struct app_env *env = reader->target;

	return text_add(reader, &env->settings, &env->n_settings, value, false);
}

static int add_variable(struct setting_reader *reader, char *value)
{
	struct app_env *env = reader->target;
	const char *name = strchr(reader->file.key, '.') + 1;
	const char *why = cell_variable_refusal(name);

	if (!why && starts_with(name, "CELL_"))
		why = "begins like Cell's own variables";
	if (why)
		return inifile_fail(&reader->file, reader->key_column, "'%s' %s",
				    inifile_show(name).text, why);
	return text_add(reader, &env->variables, &env->n_variables, value, true);
}

/* ---- [renamed] and [unused] ---- */

bool app_kind_is_valid(const char *word, size_t len)
{
	static const char *const kinds[] = { APP_KINDS };

	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
		if (strlen(kinds[i]) == len && strncmp(kinds[i], word, len) == 0)
			return true;
	return false;
}

/* "topic orders", for NAME and the kind with which the key begins. NULL after a failure. */
static const char *item_make(struct setting_reader *reader, const char *name)
{
	const char *key = reader->file.key, *item;
	const int len = (int)strcspn(key, ".");

	if (!app_kind_is_valid(key, (size_t)len)) {
		(void)inifile_fail(&reader->file, reader->key_column,
				   "'%.*s' is no kind; choose " APP_KINDS_TEXT,
				   len > 40 ? 40 : len, key);
		return NULL;
	}
	if (!*name || strpbrk(name, " \t\"") || *name == '/' || len_before(name, "/")) {
		(void)setting_fail(reader, "'%s' is not one name", inifile_show(name).text);
		return NULL;
	}
	item = cell_arena_printf(reader->arena, "%.*s %s", len, key, name);
	if (!item)
		(void)setting_no_memory(reader);
	return item;
}

static int line_add(struct setting_reader *reader, struct app_value **lines, size_t *n,
		    struct app_value line)
{
	struct app_value *added = array_push(reader->arena, *lines, *n);

	if (!added)
		return setting_no_memory(reader);
	*added = line;
	added->line = reader->file.line_number;
	return 0;
}

static int add_rename(struct setting_reader *reader, char *value)
{
	struct app_file *file = reader->userdata;
	const char *dot = strchr(reader->file.key, '.');
	struct app_value line = { 0 };

	if (!dot)
		return inifile_fail(
			&reader->file, reader->key_column,
			"write the kind and both names: topic.orders = purchases");
	line.name = item_make(reader, dot + 1);
	line.value = line.name ? item_make(reader, value) : NULL;
	if (!line.value)
		return reader->file.failed;
	if (strcmp(line.name, line.value) == 0)
		return setting_fail(reader, "the new name is the old one");
	for (size_t i = 0; i < file->n_renamed; i++) {
		const struct app_value *other = &file->renamed[i];

		if (strcmp(other->name, line.name) == 0 ||
		    strcmp(other->value, line.value) == 0)
			return setting_fail(reader, "line %u has one of these names already",
					    other->line);
	}
	return line_add(reader, &file->renamed, &file->n_renamed, line);
}

static int add_unused(struct setting_reader *reader, char *word)
{
	struct app_file *file = reader->userdata;
	const char *item;

	if (strchr(reader->file.key, '.'))
		return inifile_fail(&reader->file, reader->key_column,
				    "write the kind, and then the name: topic = orders");
	item = item_make(reader, word);
	if (!item)
		return reader->file.failed;
	return line_add(reader, &file->unused, &file->n_unused,
			(struct app_value){ .name = item });
}

/* ---- lines ---- */

#define AT(member) SETTING_AT(struct app_env, member)
/* clang-format off */
#define SHARED_ROWS(section) \
	{ section, "host", SETTING_STRING, SETTING_LIST_AT(struct app_env, hosts, n_hosts), \
	  .take = check_host, .list = SETTING_COMMAS }, \
	{ section, "acme", SETTING_STRING, AT(acme), .take = check_acme }, \
	{ section, "acme-root", SETTING_STRING, AT(acme_root) }, \
	{ section, "instances", SETTING_NUMBER, AT(instances), .min = 1, .max = POLICY_COUNT_MAX }, \
	{ section, "instances.*", .take = add_count }, \
	{ section, "config.*", .take = add_setting }, \
	{ section, "variable.*", .take = add_variable }
/* clang-format on */

static const struct setting rows[] = {
	{ "app", "cells", .take = add_cell, .list = SETTING_COMMAS },
	{ "app", "private", .take = set_private },
	{ "app", "shares", .take = add_share, .list = SETTING_COMMAS },
	SHARED_ROWS("app"),
	{ "env", "servers", .take = add_server, .list = SETTING_COMMAS },
	SHARED_ROWS("env"),
	{ "renamed", "*", .take = add_rename, .repeat = SETTING_REPEAT_ALWAYS },
	{ "unused", "*", .take = add_unused, .list = SETTING_COMMAS },
	{ 0 },
};

static int env_enter(struct setting_reader *reader, const char *name, size_t column)
{
	struct app_file *file = reader->userdata;
	struct app_env *env;

	if (!cell_name_is_valid(name))
		return inifile_fail(&reader->file, column,
				    "an environment needs a name of small letters, digits "
				    "and '-': [env production]");
	for (size_t i = 0; i < file->n_envs; i++)
		if (strcmp(file->envs[i].name, name) == 0)
			return inifile_fail(&reader->file, column,
					    "section [env %s] is on line %u already", name,
					    file->envs[i].line);
	env = array_push(reader->arena, file->envs, file->n_envs);
	if (!env)
		return setting_no_memory(reader);
	env->name = setting_keep(reader, name);
	env->line = reader->file.line_number;
	reader->target = env;
	reader->section = "env";
	memset(reader->lines, 0, sizeof reader->lines);
	return reader->file.failed;
}

static int on_section(void *userdata, const char *name, size_t column)
{
	struct setting_reader *reader = userdata;
	struct app_file *file = reader->userdata;
	size_t len = strcspn(name, " \t");
	const char *rest = name + len + strspn(name + len, " \t");

	if (len == strlen("env") && starts_with(name, "env"))
		return env_enter(reader, rest, column);
	if (*rest)
		return inifile_fail(&reader->file, column + 1,
				    "unknown section [%s]; did you mean [env %s]?",
				    inifile_show(name).text, inifile_show(rest).text);
	/* The advice of a deploy may be appended to the file, again and again. */
	if (strcmp(name, "renamed") == 0 || strcmp(name, "unused") == 0) {
		reader->section = name;
		return 0;
	}
	file->base.line = reader->file.line_number;
	reader->target = &file->base;
	return setting_enter(reader, name, column);
}

/* The table makes no guess for a key with a dot. */
static int prefix_unknown(struct setting_reader *reader, const char *key, size_t column)
{
	const char *dot = strchr(key, '.'), *meant = NULL;
	struct guess guess = { .word = cell_arena_strndup(reader->arena, key,
							  (size_t)(dot - key)) };

	if (!guess.word)
		return setting_no_memory(reader);
	guess_try(&guess, "config");
	guess_try(&guess, "instances");
	guess_try(&guess, "variable");
	if (guess.best)
		meant = cell_arena_printf(reader->arena, "%s%s", guess.best, dot);
	return inifile_fail_key(&reader->file, column, key, meant, PAGE);
}

static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct setting_reader *reader = userdata;

	if (key && strchr(key, '.') && !setting_find(rows, reader->section, key))
		return prefix_unknown(reader, key, column);
	return setting_select(reader, key, column) ?: setting_store(reader, value);
}

/* ---- the whole ---- */

static int counts_check(struct inifile *ini, const struct app_file *file,
			const struct app_env *env)
{
	for (size_t i = 0; i < env->n_counts; i++) {
		const struct app_value *count = &env->counts[i];
		struct guess guess = { .word = count->name };
		bool is_known = false;

		for (size_t c = 0; c < file->n_cells; c++) {
			is_known |= strcmp(base_name(file->cells[c]), count->name) == 0;
			guess_try(&guess, base_name(file->cells[c]));
		}
		if (is_known)
			continue;
		if (guess.best)
			return inifile_fail_at(ini, count->line, 1,
					       "'%s' is not in `cells`; did you mean '%s'?",
					       inifile_show(count->name).text, guess.best);
		return inifile_fail_at(ini, count->line, 1, "'%s' is not in `cells`",
				       inifile_show(count->name).text);
	}
	return 0;
}

static int finish(struct inifile *ini, const struct app_file *file)
{
	if (file->n_cells == 0)
		return inifile_fail_at(ini, file->base.line ? file->base.line : 1, 1,
				       "[app] needs a line such as `cells = front billing`");
	for (const struct app_env *env = file->envs; env < file->envs + file->n_envs; env++) {
		if (env->n_servers == 0)
			return inifile_fail_at(ini, env->line, 1,
					       "[env %s] needs a line such as `servers = "
					       "ssh://one.example.org`",
					       env->name);
		if (counts_check(ini, file, env) < 0)
			return ini->failed;
	}
	return counts_check(ini, file, &file->base);
}

int app_file_parse(const char *path, const char *bytes, size_t len, struct cell_arena *arena,
		   struct app_file *ret_file, struct cell_error *err)
{
	const char *base = base_name(path);
	struct app_file file = { .base.name = "" };
	struct setting_reader reader = { .file = { .path = path,
						   .allows_inline = true,
						   .doubts_comments = true,
						   .err = err,
						   .on_section = on_section,
						   .on_value = on_value,
						   .is_portable = true },
					 .rows = rows,
					 .page = PAGE,
					 .userdata = &file,
					 .arena = arena,
					 .list_max = APP_CELLS_MAX };
	int r;

	file.path = cell_arena_strdup(arena, path);
	file.name = cell_arena_strndup(arena, base, len_before(base, APP_SUFFIX));
	file.folder = ".";
	if (base != path)
		file.folder = cell_arena_strndup(arena, path, (size_t)(base - path));
	if (!file.path || !file.name || !file.folder)
		return no_memory(err, "'%s'", path);
	if (!cell_name_is_valid(file.name))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%.100s: an application's name has small letters, digits and "
			"'-', as in shop.app",
			path);
	r = setting_parse(&reader, bytes, len);
	if (r == 0)
		r = finish(&reader.file, &file);
	if (r < 0)
		return r;
	file.warning = reader.file.warning;
	*ret_file = file;
	return 0;
}

/* ---- environments ---- */

static int env_unknown(const struct app_file *file, const char *name,
		       struct cell_arena *arena, struct cell_error *err)
{
	struct strbuf names = strbuf_new(arena);
	struct guess guess = { .word = name };

	for (size_t i = 0; i < file->n_envs; i++) {
		guess_try(&guess, file->envs[i].name);
		strbuf_put(&names, "%s%s", i ? ", " : "; it has ", file->envs[i].name);
	}
	if (guess.best)
		return cell_fail(err, CELL_NOT_FOUND,
				 "%s has no [env %s]; did you mean '%s'?", file->path,
				 inifile_show(name).text, guess.best);
	return cell_fail(err, CELL_NOT_FOUND, "%s has no [env %s]%s", file->path,
			 inifile_show(name).text, strbuf_text(&names) ?: "");
}

/* Add those of the N_MORE values whose names the list lacks. False without memory. */
static bool values_extend(struct cell_arena *arena, struct app_value **values, size_t *n,
			  const struct app_value *more, size_t n_more)
{
	*values = array_copy(arena, *values, *n, n_more + 1, sizeof **values);
	if (!*values)
		return false;
	for (size_t i = 0; i < n_more; i++)
		if (!app_value_find(*values, *n, more[i].name))
			(*values)[(*n)++] = more[i];
	return true;
}

int app_file_env(const struct app_file *file, const char *name, struct cell_arena *arena,
		 struct app_env *ret_env, struct cell_error *err)
{
	const struct app_env *base = &file->base;
	struct app_env env = *base;

	for (size_t i = 0; name && i < file->n_envs; i++)
		if (strcmp(file->envs[i].name, name) == 0)
			env = file->envs[i];
	if (name && !env.n_servers)
		return env_unknown(file, name, arena, err);
	if (!env.n_hosts) {
		env.hosts = base->hosts;
		env.n_hosts = base->n_hosts;
	}
	if (!env.acme_root && !env.acme)
		env.acme_root = base->acme_root;
	if (!env.acme)
		env.acme = base->acme;
	if (env.acme_root && (!env.acme || strcmp(env.acme, POLICY_ACME_OFF) == 0))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s:%u: 'acme-root' needs a URL under the key 'acme'",
				 file->path, env.line);
	if (!env.instances)
		env.instances = base->instances;
	if (!values_extend(arena, &env.counts, &env.n_counts, base->counts, base->n_counts) ||
	    !values_extend(arena, &env.settings, &env.n_settings, base->settings,
			   base->n_settings) ||
	    !values_extend(arena, &env.variables, &env.n_variables, base->variables,
			   base->n_variables))
		return no_memory(err, "'%s'", file->path);
	env.app = file->name;
	if (name) {
		env.known = cell_arena_printf(arena, "%s/%s.%s.known", file->folder,
					      file->name, name);
		if (!env.known)
			return no_memory(err, "'%s'", file->path);
	}
	*ret_env = env;
	return 0;
}
