#include "conf.h"

#include <cell/internal/text.h>
#include <cell/internal/dns_name.h>
#include <cell/internal/file.h>
#include <cell/internal/foreign.h>
#include <cell/internal/label.h>
#include <cell/internal/setting.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The largest node.conf. A real one is about a page of text. */
#define CONF_FILE_MAX 65536

void conf_init(struct settings *conf)
{
	char host[sizeof conf->node] = "";

	settings_init(conf);
	if (gethostname(host, sizeof host - 1) < 0)
		return;
	host[strcspn(host, ".")] = 0;
	if (settings_is_node(host))
		memcpy(conf->node, host, sizeof host);
}

struct parse {
	struct settings *conf;
	char list[SETTINGS_LIST_MAX + 1]; /* the lines of the current list so far */
	const char *section;              /* as written */
};

static int node_check(struct setting_reader *reader, char *name)
{
	if (settings_is_node(name))
		return 0;
	return setting_fail(reader,
			    "'%s' is not a valid node name: use letters, digits, "
			    "'.', '_' and '-', at most %d",
			    inifile_show(name).text, SETTINGS_NODE_MAX);
}

static int cell_check(struct setting_reader *reader, char *name)
{
	if (!*name || cell_name_is_valid(name))
		return 0;
	return setting_fail(reader, "'%s' is not a valid cell name", inifile_show(name).text);
}

static int nodes_check(struct setting_reader *reader, char *list)
{
	for (const char *at = list; *(at += strspn(at, SETTINGS_BLANKS));) {
		int len = (int)strcspn(at, SETTINGS_BLANKS);
		char word[SETTINGS_NODE_MAX + 2];

		(void)snprintf(word, sizeof word, "%.*s", len, at);
		if (node_check(reader, word) < 0)
			break;
		at += len;
	}
	return reader->file.failed;
}

static int replicas_check(struct setting_reader *reader, char *list)
{
	return strcmp(list, "*") == 0 ? 0 : nodes_check(reader, list);
}

/* Cells get these lists in messages, whose text must be valid. No name has a '?' either. */
static int names_check(struct setting_reader *reader, char *list)
{
	bool is_plain = true;

	for (char *at = list; *at; at++) {
		if (*at & 0x80 || *at == '"' || *at == '\'') {
			*at = '?';
			is_plain = false;
		}
	}
	if (!is_plain)
		inifile_warn(&reader->file, reader->column,
			     "%s: a name with a quote, an accent or a no-break space "
			     "matches nothing",
			     reader->file.key);
	return 0;
}

static bool is_label(const char *word)
{
	size_t key_len = strcspn(word, "=");

	return key_len && word[key_len] && word[key_len + 1] &&
	       label_is_word(word, key_len) &&
	       label_is_word(word + key_len + 1, strlen(word + key_len + 1));
}

/* Cut the next word off *REST. "price=0,4" stays one word, or the node would cost 0. */
static const char *label_next(char **rest)
{
	char digit;

	if (*rest && sscanf(*rest, "price=%*[0-9.],%c", &digit) == 1 && digit >= '0' &&
	    digit <= '9') {
		char *word = *rest;

		*rest = strchr(word, ',') + 1;
		(void)strsep(rest, SETTINGS_BLANKS);
		return word;
	}
	return strsep(rest, SETTINGS_BLANKS);
}

/* Rewrite LIST as the resolver takes it: only valid labels, with a space between them. */
static void labels_clean(struct setting_reader *reader, char *list)
{
	char copy[SETTINGS_LIST_MAX], *rest = copy, *end = list;
	unsigned n_regions = 0;

	(void)snprintf(copy, sizeof copy, "%s", list);
	for (char *at = copy; (at = strstr(at, SETTING_NO_BREAK_SPACE));)
		memset(at, ' ', strlen(SETTING_NO_BREAK_SPACE));
	*list = '\0';
	for (const char *word; (word = label_next(&rest));) {
		if (is_label(word) && starts_with(word, "region=") && n_regions++)
			inifile_warn(&reader->file, reader->column,
				     "labels: '%s' is a second region; tables use the first",
				     word);
		if (is_label(word))
			end += sprintf(end, "%s%s", end > list ? " " : "", word);
		else if (*word)
			inifile_warn(&reader->file, reader->column,
				     "labels: '%s' is ignored; use KEY=VALUE, each up to %d "
				     "letters, digits and . _ - / +",
				     inifile_show(word).text, LABEL_WORD_MAX);
	}
}

static int labels_check(struct setting_reader *reader, char *list)
{
	for (const char *at = list + strspn(list, " "); *at; at += strspn(at, " ")) {
		size_t len = strcspn(at, " "), key = strcspn(at, "=");

		if (key == 0 || key + 1 >= len)
			return setting_fail(reader, "'%.*s' is not KEY=VALUE", (int)len, at);
		at += len;
	}
	/* The table refuses a longer list. */
	if (strlen(list) < SETTINGS_LIST_MAX)
		labels_clean(reader, list);
	return 0;
}

/* The shape of "10.0.0.5:9464" or "[::1]:9464". The cell that listens checks the rest. */
static bool is_address(const char *text)
{
	char ip[46], port[6], more;

	return sscanf(text,
		      *text == '[' ? "[%45[0-9a-fA-F:.]]:%5[0-9]%c" : "%45[0-9.]:%5[0-9]%c",
		      ip, port, &more) == 2 &&
	       strtoul(port, NULL, 10) <= UINT16_MAX;
}

static int metrics_check(struct setting_reader *reader, char *value)
{
	if (strcmp(value, "auto") != 0 && strcmp(value, "off") != 0 && !is_address(value))
		return setting_refuse(reader);
	return 0;
}

static int server_check(struct setting_reader *reader, char *value)
{
	if (strcmp(value, "no") != 0 && !is_address(value) && !dns_name_is_valid(value))
		return setting_refuse(reader);
	return 0;
}

static int share_set(struct setting_reader *reader, char *value)
{
	double *share = setting_place(reader);
	char *end;

	*share = strtod(value, &end);
	if (!isdigit((unsigned char)value[0]) || *end || *share > 1)
		return setting_refuse(reader);
	return 0;
}

#define AT(member)    SETTING_AT(struct settings, member)
#define LIST(member)  SETTING_BUFFER, AT(member), .list = SETTING_LINES
#define QUOTA(member) SETTING_AT(struct quota_limits, member)
static const struct setting rows[] = {
	{ "node", "name", SETTING_BUFFER, AT(node), .take = node_check },
	{ "node", "cells", SETTING_BUFFER, AT(cells), .is_text = true },
	{ "node", "resolver", SETTING_BUFFER, AT(resolver), .take = cell_check },
	{ "node", "gateway", SETTING_BUFFER, AT(gateway), .take = cell_check },
	{ "node", "log", SETTING_BUFFER, AT(log), .take = cell_check },
	{ "node", "macro", SETTING_BUFFER, AT(macro), .take = cell_check },
	{ "node", "spawn", LIST(spawn), .take = names_check },
	{ "node", "trusted", LIST(trusted), .take = names_check },
	{ "node", "passive", LIST(passive), .take = names_check },
	{ "node", "observers", LIST(observers), .take = names_check },
	{ "node", "deployers", LIST(deployers), .take = nodes_check },
	{ "node", "replicas", LIST(replicas), .take = replicas_check },
	{ "node", "server", SETTING_BUFFER, AT(server), .take = server_check,
	  .rule = "no, or an address such as 10.0.0.1:7411" },
	{ "node", "labels", LIST(labels), .take = labels_check },
	{ "node", "trace-sample", AT(trace_sample), .take = share_set,
	  .rule = "a number from 0 to 1, such as 0.01" },
	{ "node", "metrics", SETTING_BUFFER, AT(metrics), .take = metrics_check,
	  .rule = "auto, off, or an address such as 127.0.0.1:9464" },
	{ "node", "sandbox", SETTING_CHOICE, AT(sandbox), .choices = sandbox_modes,
	  .min = SANDBOX_NONE },
	{ "node", "development", SETTING_BOOL, AT(is_development) },
	{ "node", "test", SETTING_BOOL, AT(is_test) },
	{ "quota", "connections", SETTING_NUMBER, QUOTA(max[QUOTA_CONNECTIONS]) },
	{ "quota", "ring-bytes", SETTING_SIZE, QUOTA(max[QUOTA_RING_BYTES]),
	  .rule = "a size such as 32M or 1G" },
	{ "quota", "pending", SETTING_NUMBER, QUOTA(max[QUOTA_PENDING]) },
	{ "quota", "activations", SETTING_NUMBER, QUOTA(activations_per_s), .max = 1000000 },
	{ 0 },
};

static bool is_owner_name(const char *owner)
{
	return cell_name_is_valid(owner) || strncmp(owner, "uid:", 4) == 0 ||
	       (strncmp(owner, "node:", 5) == 0 &&
		(settings_is_node(owner + 5) || foreign_is_mesh(owner + 5)));
}

/* [quota], [quota owner], [quota boot], [quota node], [quota greeter], [quota uid:1000],
 * [quota node:node2], [quota node:mesh:acme] */
static struct quota_limits *quota_section(struct setting_reader *reader, const char *section)
{
	const struct parse *parse = reader->userdata;
	struct settings *conf = parse->conf;
	const char *owner = section + strlen("quota");
	struct settings_quota *quota;

	owner += strspn(owner, " \t");
	if (!owner[0])
		return &conf->limits;
	if (strcmp(owner, "owner") == 0)
		return &conf->limits_owner;
	if (strcmp(owner, "boot") == 0)
		return &conf->limits_boot;
	if (strcmp(owner, "node") == 0)
		return &conf->limits_node;
	for (size_t i = 0; i < conf->n_quotas; i++)
		if (strcmp(conf->quotas[i].owner, owner) == 0)
			return &conf->quotas[i].limits;
	if (conf->n_quotas == SETTINGS_QUOTAS_MAX || strlen(owner) >= QUOTA_OWNER_MAX ||
	    !is_owner_name(owner)) {
		(void)inifile_fail(
			&reader->file, 1,
			"[quota %s]: neither owner, boot, node, uid:NUMBER, node:NAME nor "
			"a cell's name, or more than %d of them",
			owner, SETTINGS_QUOTAS_MAX);
		return NULL;
	}
	quota = &conf->quotas[conf->n_quotas++];
	(void)snprintf(quota->owner, sizeof quota->owner, "%s", owner);
	quota->limits = strncmp(owner, "node:", 5) == 0 ? conf->limits_node : conf->limits;
	return &quota->limits;
}

/* A section counts from its first key on, so an empty one may have any name. */
static int on_section(void *userdata, const char *name, size_t)
{
	struct setting_reader *reader = userdata;
	struct parse *parse = reader->userdata;

	parse->section = reader->section = name;
	return 0;
}

static int section_enter(struct setting_reader *reader)
{
	const struct parse *parse = reader->userdata;

	reader->target = parse->conf;
	if (strncmp(parse->section, "quota", 5) != 0 || !strchr(" \t", parse->section[5]))
		return setting_enter(reader, parse->section, 0);
	reader->target = quota_section(reader, parse->section);
	return reader->target ? setting_enter(reader, "quota", 0) : reader->file.failed;
}

/* A list is one text, and a repeated key replaces it. */
static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct setting_reader *reader = userdata;
	struct parse *parse = reader->userdata;
	size_t len = key ? 0 : strlen(parse->list);
	int r = section_enter(reader) ?: setting_select(reader, reader->file.key, column);

	if (r < 0)
		return r;
	if (!key && strchr(value, '=') && reader->row->take != labels_check)
		inifile_warn(&reader->file, column,
			     "this line is indented, so it continues '%s'", reader->file.key);
	if (!reader->row->list)
		return setting_store(reader, value);
	(void)snprintf(parse->list + len, sizeof parse->list - len, "%s%s", len ? " " : "",
		       value);
	return setting_store(reader, parse->list);
}

int conf_parse(struct settings *conf, const char *text, const char *path_for_messages,
	       struct inifile_warning *ret_warning, struct cell_error *err)
{
	struct parse parse = { .conf = conf };
	struct setting_reader reader = {
		.file = { .path = path_for_messages,
			  .err = err,
			  .on_section = on_section,
			  .on_value = on_value,
			  .allows_empty = true,
			  .allows_rest = true },
		.rows = rows,
		.page = "cellcore(8)",
		.userdata = &parse,
		.repeat = SETTING_REPEAT_ALWAYS,
	};
	int r = setting_parse(&reader, text, strlen(text));

	if (r == 0 && ret_warning)
		*ret_warning = reader.file.warning;
	return r;
}

int conf_read(struct settings *conf, const char *path, struct inifile_warning *ret_warning,
	      struct cell_error *err)
{
	char *text = malloc(CONF_FILE_MAX + 2);
	ssize_t n = text ? file_read_text(path, text, CONF_FILE_MAX + 2) : -ENOMEM;
	int r;

	if (n == -EISDIR || n > CONF_FILE_MAX)
		r = cell_fail(err, CELL_INVALID_ARGUMENT,
			      "%s: not a file of at most %d bytes", path, CONF_FILE_MAX);
	else if (n < 0)
		r = cell_fail(err, (int)n, "%s: %s", path, strerror((int)-n));
	else
		r = conf_parse(conf, text, path, ret_warning, err);
	free(text);
	return r;
}
