/* One table of all keys, and for each what its value must look like and where it goes. */
#include "manifest_parser.h"

#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/guess.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/list.h>
#include <cell/internal/text.h>
#include <cell/message.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

/* ---- values that need more than a type ---- */

static int check_name(struct setting_reader *reader, char *value)
{
	if (!cell_name_is_valid(value))
		return setting_fail(
			reader,
			"'%s' is not a valid cell name: a letter, then letters, digits and "
			"'-', lower case, at most %d",
			inifile_show(value).text, CELL_NAME_MAX);
	return 0;
}

static int check_version(struct setting_reader *reader, char *value)
{
	if (!manifest_is_word(value, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", ".+~-", 63))
		return setting_fail(reader, "'%s' is not a version such as 1.2.0",
				    inifile_show(value).text);
	return 0;
}

static int check_user(struct setting_reader *reader, char *value)
{
	bool is_number = strspn(value, "0123456789") == strlen(value);

	if (strcmp(value, "root") == 0 || (is_number && strtoull(value, NULL, 10) == 0))
		return setting_fail(reader, "a cell may not run as root");
	if (!manifest_is_word(value, "_0123456789", "-", 32))
		return setting_fail(reader, "'%s' is not a valid user name",
				    inifile_show(value).text);
	return 0;
}

static int check_exec(struct setting_reader *reader, char *word)
{
	struct cell_manifest *manifest = reader->target;

	if (manifest->n_exec == 0 &&
	    (!*word || *word == '-' || word[strlen(word) - 1] == '/'))
		return setting_fail(reader, "'%s' is not a program", inifile_show(word).text);
	return 0;
}

static int add_uid(struct setting_reader *reader, char *word)
{
	struct cell_manifest *manifest = reader->target;
	unsigned long long uid;
	uint32_t *slot;
	char *end;

	if (strcmp(word, "any") == 0) {
		manifest->serves_any_uid = true;
		return 0;
	}
	errno = 0;
	uid = isdigit((unsigned char)*word) ? strtoull(word, &end, 10) : 0;
	/* The last uid is (uid_t)-1: nobody at all. */
	if (!isdigit((unsigned char)*word) || *end || errno || uid >= UINT32_MAX)
		return setting_fail(reader, "'%s' is neither a number nor any",
				    inifile_show(word).text);
	slot = setting_push(reader, &manifest->serves_uids, &manifest->n_serves_uids,
			    sizeof *slot);
	if (slot)
		*slot = (uint32_t)uid;
	return reader->file.failed;
}

static bool node_is_valid(const char *node)
{
	/* A node's name, or its key as text. */
	return manifest_is_word(node, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", "._:+/=-", 128);
}

static int add_remote(struct setting_reader *reader, char *word)
{
	struct cell_manifest *manifest = reader->target;
	struct cell_manifest_remote *slot;
	char *slash = strrchr(word, '/');

	if (!slash)
		return setting_fail(reader, "'%s' is not node/cell", inifile_show(word).text);
	*slash = '\0';
	if (foreign_has_prefix(word) && strcmp(word, FOREIGN_PREFIX "*") != 0 &&
	    !foreign_is_mesh(word))
		return setting_fail(reader, "'%s' is not mesh:NAME (" FOREIGN_NAME_RULE ")",
				    inifile_show(word).text);
	if (strcmp(word, "*") != 0 && !foreign_has_prefix(word) && !node_is_valid(word))
		return setting_fail(reader, "'%s' is not a node", inifile_show(word).text);
	if (strcmp(slash + 1, "*") != 0 && !cell_name_is_valid(slash + 1))
		return inifile_fail(&reader->file,
				    reader->column + (size_t)(slash + 1 - word),
				    "remote: '%s' is not a valid cell name",
				    inifile_show(slash + 1).text);
	slot = setting_push(reader, &manifest->serves_remotes, &manifest->n_serves_remotes,
			    sizeof *slot);
	if (!slot)
		return reader->file.failed;
	slot->node = setting_keep(reader, word);
	slot->cell = setting_keep(reader, slash + 1);
	return reader->file.failed;
}

static int check_read_only(struct setting_reader *reader, char *word)
{
	const char *why = cell_mount_refusal(word);

	if (why)
		return setting_fail(reader, "'%s' %s", inifile_show(word).text, why);
	return 0;
}

static int check_own_file(struct setting_reader *reader, char *word)
{
	if (!*word || *word == '/' || manifest_path_leaves(word))
		return setting_fail(reader,
				    "'%s' is not below the manifest's folder; "
				    "'read-only' shows other places",
				    inifile_show(word).text);
	for (size_t len = strlen(word); word[len - 1] == '/'; len--)
		word[len - 1] = '\0';
	while (strncmp(word, "./", 2) == 0) {
		const char *rest = word + 1 + strspn(word + 1, "/");

		memmove(word, rest, strlen(rest) + 1);
	}
	return 0;
}

static int check_host(struct setting_reader *reader, char *word)
{
	struct cell_manifest *manifest = reader->target;
	const char *wrong = host_rule_parse_any(&(struct host_rule){ 0 }, word);
	size_t bytes = strlen(word) + 3;

	if (wrong)
		return setting_fail(reader, "'%s': %s", inifile_show(word).text, wrong);
	for (size_t i = 0; i < manifest->n_hosts; i++)
		bytes += strlen(manifest->hosts[i]) + 3;
	if (bytes > HOST_RULES_BYTES_MAX)
		return setting_fail(reader, "the list is longer than %d bytes",
				    HOST_RULES_BYTES_MAX);
	return 0;
}

/* The message does not show the word: somebody may have put a value there. */
static int check_secret(struct setting_reader *reader, char *word)
{
	struct cell_manifest *manifest = reader->target;

	if (!cell_name_is_valid(word))
		return setting_fail(reader, "list only names, such as stripe-key; "
					    "`cell secret set NAME` stores a value");
	if (manifest->n_secrets == CELL_SECRETS_MAX)
		return setting_fail(reader, "more than %d", CELL_SECRETS_MAX);
	return 0;
}

static int check_namespace(struct setting_reader *reader, char *word)
{
	static const char *const compilers[] = { "gnu", "clang", "gcc", "msvc", "omp" };

	if (!manifest_is_word(word, "_", "0123456789_", CELL_NAME_MAX))
		return setting_fail(reader,
				    "'%s' is not a valid name: letters, digits and '_', "
				    "lower case",
				    inifile_show(word).text);
	if (strings_have(compilers, sizeof compilers / sizeof compilers[0], word))
		return setting_fail(reader, "'%s' belongs to a compiler", word);
	return 0;
}

static int check_tag(struct setting_reader *reader, const char *word, size_t n)
{
	if (strlen(word) >= CELL_TAG_SIZE || n >= CELL_TAGS_MAX)
		return setting_fail(reader, "at most %d, each of at most %d bytes",
				    CELL_TAGS_MAX, CELL_TAG_SIZE - 1);
	return 0;
}

static int check_label(struct setting_reader *reader, char *word)
{
	struct cell_manifest *manifest = reader->target;
	const char *equals = strchr(word, '=');

	if (!equals || equals == word)
		return setting_fail(reader, "'%s' is not KEY=VALUE", inifile_show(word).text);
	return check_tag(reader, word, manifest->n_labels);
}

static int check_capability(struct setting_reader *reader, char *word)
{
	struct cell_manifest *manifest = reader->target;

	/* "nearby" is what a seeker says; a cell cannot be it. */
	if (!manifest_is_word(word, "", "0123456789-:", CELL_TAG_SIZE) ||
	    strcmp(word, "nearby") == 0)
		return setting_fail(reader, "'%s' is not a tag such as gpu:fast",
				    inifile_show(word).text);
	return check_tag(reader, word, manifest->n_capabilities);
}

static int check_level(struct setting_reader *reader, char *value)
{
	static const char *const levels[] = { "err", "warn", "info", "debug" };
	char *at = value;

	/* LEVEL or SUBSYSTEM=LEVEL, comma-separated, as $CELL_LOG has it. */
	do {
		size_t len = strcspn(at, ",");
		char *equals = memchr(at, '=', len);
		char *level = equals ? equals + 1 : at;
		size_t level_len = (size_t)(at + len - level);
		bool is_known = false;

		for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++)
			is_known |= strlen(levels[i]) == level_len &&
				    strncmp(level, levels[i], level_len) == 0;
		if (!is_known || equals == at)
			return inifile_fail(&reader->file,
					    reader->file.value_column +
						    (size_t)(level - value),
					    "level: '%s' is not err, warn, info or debug",
					    inifile_show(level).text);
		at += len;
	} while (*at++ == ',');
	return 0;
}

static int set_metric(struct setting_reader *reader, char *value)
{
	struct cell_error why;

	return policy_metric_parse(value, setting_place(reader), &why) < 0
		       ? setting_fail(reader, "%s", why.text)
		       : 0;
}

static int set_steps(struct setting_reader *reader, char *value)
{
	struct cell_error why;

	return policy_steps_parse(value, setting_place(reader), &why) < 0
		       ? setting_fail(reader, "%s", why.text)
		       : 0;
}

/* ---- [uses] ---- */

/* The channels that have a name here. Only cellcore gives out http and deliver. */
static const uint8_t named_channels[] = { CELL_CHANNEL_APP,    CELL_CHANNEL_CONSENSUS,
					  CELL_CHANNEL_OPS,    CELL_CHANNEL_MACRO,
					  CELL_CHANNEL_TICKET, CELL_CHANNEL_ISSUE };

static int channels_fail(struct setting_reader *reader, const char *word)
{
	struct guess guess = { .word = word };
	char names[sizeof named_channels][CELL_CHANNEL_NAME_MAX];

	guess_try(&guess, "all");
	for (size_t i = 0; i < sizeof named_channels; i++)
		guess_try(&guess, cell_channel_name(named_channels[i], names[i]));
	if (guess.best)
		return setting_fail(reader, "'%s' is not a channel; did you mean '%s'?",
				    inifile_show(word).text, guess.best);
	return setting_fail(
		reader,
		"'%s' is not a channel: app, consensus, ops, macro, ticket, issue, "
		"0x80 to 0xff or all",
		inifile_show(word).text);
}

/* The line for CELL, made if there is none. NULL on failure. */
static struct cell_channels *uses_find(struct setting_reader *reader, const char *cell)
{
	struct cell_manifest *manifest = reader->target;
	struct cell_manifest_use *use;

	if (strcmp(cell, "*") == 0)
		return &manifest->uses_any;
	for (size_t i = 0; i < manifest->n_uses; i++)
		if (strcmp(manifest->uses[i].cell, cell) == 0)
			return &manifest->uses[i].channels;
	use = setting_push(reader, &manifest->uses, &manifest->n_uses, sizeof *use);
	if (!use)
		return NULL;
	use->cell = setting_keep(reader, cell);
	use->line = reader->file.line_number;
	return use->cell ? &use->channels : NULL;
}

int manifest_use_add(struct setting_reader *reader, const char *cell)
{
	struct cell_channels *set = uses_find(reader, cell);

	if (set)
		cell_channels_set(set, CELL_CHANNEL_APP);
	return reader->file.failed;
}

static struct cell_manifest_use *use_of(struct cell_channels *set)
{
	return list_entry(set, struct cell_manifest_use, channels);
}

static int add_channel(struct setting_reader *reader, char *word)
{
	const char *cell = reader->file.key;
	struct cell_channels *set = uses_find(reader, cell);
	char name[CELL_CHANNEL_NAME_MAX];
	unsigned long number;
	char *end;

	if (!set)
		return reader->file.failed;
	if (starts_with(word, "tcp") && strcmp(cell, "*") != 0)
		return manifest_use_tcp(reader, use_of(set), word);
	if (strcmp(word, "all") == 0) {
		*set = CELL_CHANNELS_ALL;
		return 0;
	}
	if (strcmp(word, "ticket") == 0 && facts_have_role(facts_shipped(cell), ROLE_NO_TICKET))
		inifile_warn(&reader->file, reader->column,
			     "%s never gets a user's ticket; remove 'ticket'", cell);
	for (size_t i = 0; i < sizeof named_channels; i++) {
		if (strcmp(word, cell_channel_name(named_channels[i], name)) == 0) {
			cell_channels_set(set, named_channels[i]);
			return 0;
		}
	}
	if (!isdigit((unsigned char)*word))
		return channels_fail(reader, word);
	number = strtoul(word, &end, 0);
	if (*end || number > 0xff)
		return channels_fail(reader, word);
	if (number >= 4 && number < 0x80)
		return setting_fail(reader, "channel %s is reserved",
				    inifile_show(word).text);
	cell_channels_set(set, (uint8_t)number);
	return 0;
}

static int uses_begin(struct setting_reader *reader, const char *cell, bool is_cleared)
{
	size_t column = reader->key_column;
	struct cell_channels *set;
	bool is_any = strcmp(cell, "*") == 0;

	if (!is_any && !cell_name_is_valid(cell))
		return inifile_fail(&reader->file, column,
				    "[uses] '%s' is not a valid cell name",
				    inifile_show(cell).text);
	set = uses_find(reader, cell);
	if (set && is_cleared)
		*set = CELL_CHANNELS_NONE;
	if (set && is_cleared && !is_any)
		use_of(set)->tcp_port = 0;
	return reader->file.failed;
}

/* ---- the table of keys ---- */

static const char *const language_choices[] = { "c",    "python", "go", "typescript",
						"rust", "java",   NULL };
static const char *const start_choices[] = { "demand", "boot", "deployed", NULL };
static const char *const restart_choices[] = { "on-failure", "always", "never", NULL };
static const char *const network_choices[] = { "none", "host", NULL };
static const char *const strategy_choices[] = { "rolling", "canary", "blue-green", NULL };
static const char *const speaks_for_choices[] = { "none", "remote", NULL };

#define AT(member) SETTING_AT(struct cell_manifest, member)
#define LIST(member, separators)                                                             \
	SETTING_LIST_AT(struct cell_manifest, member, n_##member), .list = (separators)
#define HOUR (3600 * NS_PER_S)
#define YEAR (365 * 24 * HOUR)
const struct setting manifest_rows[] = {
	{ "cell", "name", SETTING_STRING, AT(name), .take = check_name },
	{ "cell", "summary", SETTING_STRING, AT(summary), .is_text = true },
	{ "cell", "version", SETTING_STRING, AT(version), .take = check_version },
	{ "cell", "exec", SETTING_STRING, LIST(exec, SETTING_BLANKS), .take = check_exec,
	  .repeat = SETTING_REPEAT_NEVER, .is_text = true },
	{ "cell", "language", SETTING_CHOICE, AT(language), .choices = language_choices },
	{ "cell", "port", SETTING_CHOICE, AT(port), .choices = cell_port_names },
	{ "cell", "health", SETTING_STRING, AT(health), .take = manifest_check_health },
	{ "cell", "start", SETTING_CHOICE, AT(start), .choices = start_choices },
	{ "cell", "restart", SETTING_CHOICE, AT(restart), .choices = restart_choices },
	{ "cell", "instances", SETTING_NUMBER, AT(instances), .min = 1, .max = 1024 },
	{ "cell", "max-instances", SETTING_NUMBER, AT(max_instances), .min = 1, .max = 1024 },
	{ "cell", "singleton", SETTING_BOOL, AT(is_singleton) },
	{ "cell", "labels", SETTING_STRING, LIST(labels, SETTING_COMMAS),
	  .take = check_label },
	{ "cell", "capabilities", SETTING_STRING, LIST(capabilities, SETTING_COMMAS),
	  .take = check_capability },
	{ "cell", "user", SETTING_STRING, AT(user), .take = check_user },
	{ "cell", "init", SETTING_BOOL, AT(init) },
	{ "cell", "ready-timeout", SETTING_TIME, AT(ready_timeout_ns), .min = 10 * NS_PER_MS,
	  .max = HOUR },
	{ "cell", "drain-timeout", SETTING_TIME, AT(drain_timeout_ns), .max = HOUR },
	{ "cell", "stop-timeout", SETTING_TIME, AT(stop_timeout_ns), .max = HOUR },
	{ "cell", "watchdog", SETTING_TIME, AT(watchdog_ns), .min = 3 * NS_PER_S,
	  .max = 24 * HOUR, .allows_none = true },

	{ "uses", "*", .take = add_channel, .list = SETTING_COMMAS },

	{ "serves", "uid", LIST(serves_uids, SETTING_COMMAS), .take = add_uid },
	{ "serves", "remote", LIST(serves_remotes, SETTING_COMMAS), .take = add_remote },
	{ "serves", "speaks-for", SETTING_CHOICE, AT(speaks_for_remote),
	  .choices = speaks_for_choices },
	{ "serves", "prefix", SETTING_STRING, LIST(prefixes, SETTING_COMMAS),
	  .take = manifest_check_prefix },
	{ "serves", "guard", SETTING_STRING, LIST(guards, SETTING_LINES),
	  .take = manifest_check_guard },
	{ "serves", "sticky", SETTING_BOOL, AT(is_sticky) },
	{ "serves", "needs-length", .take = manifest_take_needs_length },
	{ "serves", "duplex", SETTING_STRING, LIST(duplex, SETTING_COMMAS),
	  .take = manifest_check_duplex },

	/* 4 MiB is what bwrap and the dynamic linker need; a ring pair is charged 103 KiB. */
	{ "limits", "memory", SETTING_SIZE, AT(memory_bytes), .min = UINT64_C(4) << 20,
	  .max = UINT64_C(1) << 50, .allows_none = true },
	{ "limits", "count-page-cache", SETTING_BOOL, AT(count_page_cache) },
	{ "limits", "cpu", SETTING_NUMBER, AT(cpu_percent), .is_percent = true, .min = 1,
	  .max = 100000, .allows_none = true },
	{ "limits", "tasks", SETTING_NUMBER, AT(tasks), .min = 1, .max = 1000000,
	  .allows_none = true },
	{ "limits", "files", SETTING_NUMBER, AT(files), .min = 32, .max = 1048576 },
	{ "limits", "connections", SETTING_NUMBER, AT(connections), .min = 1, .max = 65536 },
	{ "limits", "payload", SETTING_SIZE, AT(payload_bytes), .max = UINT64_C(1) << 30 },
	{ "limits", "call-timeout", SETTING_TIME, AT(call_timeout_ns), .min = NS_PER_MS,
	  .max = 24 * HOUR },

	{ "sandbox", "network", SETTING_CHOICE, AT(network), .choices = network_choices },
	{ "sandbox", "state", SETTING_BOOL, AT(state) },
	{ "sandbox", "report-denied", SETTING_BOOL, AT(report_denied) },
	{ "sandbox", "read-only", SETTING_STRING, LIST(read_only, SETTING_BLANKS),
	  .take = check_read_only },
	{ "sandbox", "files", SETTING_STRING, LIST(own_files, SETTING_BLANKS),
	  .take = check_own_file, .is_text = true },
	{ "sandbox", "env", SETTING_STRING, LIST(env, SETTING_BLANKS),
	  .take = manifest_check_env },
	{ "sandbox", "hosts", SETTING_STRING, LIST(hosts, SETTING_COMMAS),
	  .take = check_host },
	{ "sandbox", "secrets", SETTING_STRING, LIST(secrets, SETTING_COMMAS),
	  .take = check_secret },
	{ "sandbox", "secret-env", SETTING_STRING, LIST(secret_env, SETTING_COMMAS),
	  .take = manifest_check_secret_env },
	{ "sandbox", "proxy", SETTING_BOOL, AT(has_proxy) },

	{ "macros", "namespace", SETTING_STRING, LIST(namespaces, SETTING_COMMAS),
	  .take = check_namespace },

	{ "log", "level", SETTING_STRING, AT(log_level), .take = check_level },
	{ "log", "rate", SETTING_NUMBER, AT(log_rate), .min = 1, .max = 1000000,
	  .allows_none = true },
	{ "log", "size", SETTING_SIZE, AT(log_size_bytes), .min = 4096,
	  .max = UINT64_C(1) << 40 },

	{ "deploy", "min", SETTING_NUMBER, AT(deploy.min), .max = POLICY_COUNT_MAX },
	{ "deploy", "max", SETTING_NUMBER, AT(deploy.max), .min = 1,
	  .max = POLICY_COUNT_MAX },
	{ "deploy", "cpu", SETTING_NUMBER, AT(deploy.cpu_percent), .is_percent = true,
	  .min = 1, .max = 100000 },
	{ "deploy", "memory", SETTING_SIZE, AT(deploy.memory_bytes),
	  .max = UINT64_C(1) << 50 },
	{ "deploy", "p99", SETTING_TIME, AT(deploy.p99_ns), .max = YEAR },
	{ "deploy", "calls", SETTING_NUMBER, AT(deploy.calls), .min = 1, .max = 1000000 },
	{ "deploy", "metric", AT(deploy.metric), .take = set_metric },
	{ "deploy", "period", SETTING_TIME, AT(deploy.period_ns),
	  .min = (POLICY_PERIOD_MIN_MS * NS_PER_MS), .max = YEAR },
	{ "deploy", "cooldown", SETTING_TIME, AT(deploy.cooldown_ns), .max = YEAR },
	{ "deploy", "strategy", SETTING_CHOICE, AT(deploy.strategy),
	  .choices = strategy_choices },
	{ "deploy", "steps", AT(deploy.steps), .take = set_steps },
	{ "deploy", "wait", SETTING_TIME, AT(deploy.wait_ns), .max = YEAR },
	{ "deploy", "before", SETTING_STRING, LIST(before, SETTING_BLANKS),
	  .repeat = SETTING_REPEAT_NEVER, .is_text = true },
	{ "deploy", "requires", .take = manifest_deploy_require, .list = SETTING_COMMAS },
	{ "deploy", "host", .take = manifest_deploy_host, .list = SETTING_COMMAS },
	{ "deploy", "acme", SETTING_STRING, AT(deploy.site.acme),
	  .take = manifest_deploy_acme },
	{ "deploy", "acme-root", .take = manifest_deploy_root, .list = SETTING_LINES },
	{ 0 },
};

struct origin manifest_origin(const struct parser *parser, const char *section,
			      const char *name)
{
	return parser->origins[setting_find(manifest_rows, section, name) - manifest_rows];
}

static void list_clear(struct setting_reader *reader)
{
	struct cell_manifest *manifest = reader->target;

	memset(setting_place(reader), 0, reader->row->size);
	memset((char *)manifest + reader->row->count_offset, 0, sizeof(size_t));
	if (reader->row->take == add_uid)
		manifest->serves_any_uid = false;
}

static int value_store(struct setting_reader *reader, char *value)
{
	if (reader->row->take == manifest_check_env && strchr(value, '\''))
		return manifest_env_line(reader, value);
	return setting_store(reader, value);
}

/* The line with the current row's key. Only an override can have an empty VALUE. */
static int key_line(struct parser *parser, const char *key, char *value)
{
	struct setting_reader *reader = &parser->reader;
	struct inifile *file = &reader->file;
	const struct setting *row = reader->row;
	struct origin *origin = &parser->origins[row - manifest_rows];

	if (row->take == add_channel)
		return uses_begin(reader, key, !*value) ?: setting_store(reader, value);
	if (!*value && !row->list)
		return inifile_fail(file, file->value_column, "'%s' has no value", key);
	if (parser->is_override && row->take == check_name)
		return inifile_fail(file, reader->key_column,
				    "an override cannot change the cell's name");
	if (strcmp(row->section, "deploy") == 0)
		return manifest_deploy_line(parser, origin, value);
	if (!*value || row->take == check_exec)
		list_clear(reader);
	/* A cleared `exec` may be set again. */
	if (!*value)
		reader->lines[row - manifest_rows] = 0;
	if (origin->path != file->path)
		*origin = (struct origin){ .path = file->path, .line = file->line_number };
	return value_store(reader, value);
}

int manifest_on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct setting_reader *reader = userdata;

	if (key && strcmp(key, "files") == 0 &&
	    !setting_find(manifest_rows, reader->section, key))
		return inifile_fail(&reader->file, column,
				    "'files' belongs to section [sandbox] (paths to show) "
				    "or [limits] (open descriptors)");
	if (setting_select(reader, key, column) < 0)
		return reader->file.failed;
	return key ? key_line(reader->userdata, key, value) : value_store(reader, value);
}
