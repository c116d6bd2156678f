#include "conf.h"

#include <cell/internal/file.h>
#include <cell/internal/foreign.h>
#include <cell/internal/guess.h>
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
	struct inifile file;
	struct settings *conf;
	struct cell_error *err; /* why a value is refused */
	const char *section;
	const char *key;                   /* the last one */
	char value[SETTINGS_LIST_MAX + 1]; /* its list so far */
};

typedef int set_fn(struct parse *parse, void *member, const char *value);

static int set_node(struct parse *parse, void *member, const char *value)
{
	if (!settings_is_node(value))
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT,
				 "'%s' is not a valid node name: use letters, digits, '.', '_' and '-', at most %d",
				 value, SETTINGS_NODE_MAX);
	(void)snprintf(member, SETTINGS_NODE_MAX + 1, "%s", value);
	return 0;
}

static int set_cell(struct parse *parse, void *member, const char *value)
{
	if (value[0] && !cell_name_is_valid(value))
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "'%s' is not a valid cell name", value);
	(void)snprintf(member, CELL_NAME_MAX + 1, "%s", value);
	return 0;
}

static int set_list(struct parse *parse, void *member, const char *value)
{
	if (strlen(value) >= SETTINGS_LIST_MAX)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "more than %d bytes",
				 SETTINGS_LIST_MAX - 1);
	(void)snprintf(member, SETTINGS_LIST_MAX, "%s", value);
	return 0;
}

static int set_labels(struct parse *parse, void *member, const char *value)
{
	for (const char *at = value + strspn(value, " "); *at; at += strspn(at, " ")) {
		size_t len = strcspn(at, " "), key = strcspn(at, "=");

		if (key == 0 || key + 1 >= len)
			return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "'%.*s' is not KEY=VALUE",
					 (int)len, at);
		at += len;
	}
	return set_list(parse, member, value);
}

static int set_nodes(struct parse *parse, void *member, const char *value)
{
	for (const char *at = value; *(at += strspn(at, SETTINGS_BLANKS));) {
		int len = (int)strcspn(at, SETTINGS_BLANKS);
		char word[SETTINGS_NODE_MAX + 2], node[SETTINGS_NODE_MAX + 1];

		(void)snprintf(word, sizeof word, "%.*s", len, at);
		if (set_node(parse, node, word) < 0)
			return CELL_INVALID_ARGUMENT;
		at += len;
	}
	return set_list(parse, member, value);
}

static int set_nodes_or_all(struct parse *parse, void *member, const char *value)
{
	return (strcmp(value, "*") == 0 ? set_list : set_nodes)(parse, member, value);
}

static int set_folders(struct parse *parse, void *member, const char *value)
{
	if (strlen(value) >= sizeof parse->conf->cells)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "more than %zu bytes",
				 sizeof parse->conf->cells - 1);
	(void)snprintf(member, sizeof parse->conf->cells, "%s", value);
	return 0;
}

static int set_sandbox(struct parse *parse, void *member, const char *value)
{
	bool *is_sandboxed = member;

	if (strcmp(value, "bwrap") != 0 && strcmp(value, "none") != 0)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "'%s' is neither bwrap nor none",
				 value);
	*is_sandboxed = value[0] == 'b';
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

static int set_metrics(struct parse *parse, void *member, const char *value)
{
	if (strcmp(value, "auto") != 0 && strcmp(value, "off") != 0 && !is_address(value))
		return cell_fail(
			parse->err, CELL_INVALID_ARGUMENT,
			"'%s' is not auto, off, or an address such as 127.0.0.1:9464", value);
	(void)snprintf(member, SETTINGS_ADDRESS_MAX, "%s", value);
	return 0;
}

static int set_flag(struct parse *parse, void *member, const char *value)
{
	if (strcmp(value, "yes") != 0 && strcmp(value, "no") != 0)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT,
				 "'%s' is neither yes nor no", value);
	*(bool *)member = value[0] == 'y';
	return 0;
}

static int set_number(struct parse *parse, void *member, const char *value)
{
	uint64_t *number = member;
	char *end;

	errno = 0;
	*number = strtoull(value, &end, 10);
	if (!isdigit((unsigned char)value[0]) || *end || errno)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "'%s' is not a number", value);
	return 0;
}

static int set_rate(struct parse *parse, void *member, const char *value)
{
	uint32_t *rate = member;
	uint64_t number;
	int r = set_number(parse, &number, value);

	if (r < 0)
		return r;
	if (number > 1000000)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "at most 1000000 a second");
	*rate = (uint32_t)number;
	return 0;
}

static int set_share(struct parse *parse, void *member, const char *value)
{
	char *end;
	double share = strtod(value, &end);

	if (!isdigit((unsigned char)value[0]) || *end || share > 1)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT,
				 "'%s' is not a number from 0 to 1, such as 0.01", value);
	*(double *)member = share;
	return 0;
}

static int set_size(struct parse *parse, void *member, const char *value)
{
	if (cell_size_parse(value, member) < 0)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT,
				 "'%s' is not a size such as 32M or 1G", value);
	return 0;
}

struct key {
	const char *name;
	size_t offset;
	set_fn *set;
};

static const struct key node_keys[] = {
	{ "name", offsetof(struct settings, node), set_node },
	{ "cells", offsetof(struct settings, cells), set_folders },
	{ "resolver", offsetof(struct settings, resolver), set_cell },
	{ "gateway", offsetof(struct settings, gateway), set_cell },
	{ "log", offsetof(struct settings, log), set_cell },
	{ "macro", offsetof(struct settings, macro), set_cell },
	{ "spawn", offsetof(struct settings, spawn), set_list },
	{ "trusted", offsetof(struct settings, trusted), set_list },
	{ "passive", offsetof(struct settings, passive), set_list },
	{ "observers", offsetof(struct settings, observers), set_list },
	{ "deployers", offsetof(struct settings, deployers), set_nodes },
	{ "replicas", offsetof(struct settings, replicas), set_nodes_or_all },
	{ "labels", offsetof(struct settings, labels), set_labels },
	{ "trace-sample", offsetof(struct settings, trace_sample), set_share },
	{ "metrics", offsetof(struct settings, metrics), set_metrics },
	{ "sandbox", offsetof(struct settings, is_sandboxed), set_sandbox },
	{ "development", offsetof(struct settings, is_development), set_flag },
	{ "test", offsetof(struct settings, is_test), set_flag },
};

static const struct key quota_keys[] = {
	{ "connections", offsetof(struct quota_limits, max[QUOTA_CONNECTIONS]), set_number },
	{ "ring-bytes", offsetof(struct quota_limits, max[QUOTA_RING_BYTES]), set_size },
	{ "pending", offsetof(struct quota_limits, max[QUOTA_PENDING]), set_number },
	{ "activations", offsetof(struct quota_limits, activations_per_s), set_rate },
};

static int key_set(struct parse *parse, const struct key *keys, size_t n_keys, void *base,
		   const char *name, const char *value)
{
	struct guess guess = { .word = name };

	for (size_t i = 0; i < n_keys; i++) {
		if (strcmp(keys[i].name, name) == 0)
			return keys[i].set(parse, (char *)base + keys[i].offset, value);
		guess_try(&guess, keys[i].name);
	}
	if (guess.best)
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT,
				 "unknown key '%s'; did you mean '%s'?", name, guess.best);
	return cell_fail(parse->err, CELL_INVALID_ARGUMENT, "unknown key '%s'", name);
}

static bool is_owner_name(const char *owner)
{
	return cell_name_is_valid(owner) || strncmp(owner, "uid:", 4) == 0 ||
	       (strncmp(owner, "node:", 5) == 0 &&
		(settings_is_node(owner + 5) || foreign_is_mesh(owner + 5)));
}

/* [quota], [quota owner], [quota boot], [quota node], [quota greeter], [quota uid:1000],
 * [quota node:node2], [quota node:mesh:acme] */
static struct quota_limits *quota_section(struct parse *parse, const char *section)
{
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
		(void)cell_fail(parse->err, CELL_INVALID_ARGUMENT,
				"[quota %s]: neither owner, boot, node, uid:NUMBER, node:NAME nor "
				"a cell's name, or more than %d of them", owner, SETTINGS_QUOTAS_MAX);
		return NULL;
	}
	quota = &conf->quotas[conf->n_quotas++];
	(void)snprintf(quota->owner, sizeof quota->owner, "%s", owner);
	quota->limits = strncmp(owner, "node:", 5) == 0 ? conf->limits_node : conf->limits;
	return &quota->limits;
}

static int parse_key(struct parse *parse, const char *section, const char *name, const char *value)
{
	struct quota_limits *limits;

	if (strcmp(section, "node") == 0)
		return key_set(parse, node_keys, sizeof node_keys / sizeof node_keys[0],
			       parse->conf, name, value);
	if (strncmp(section, "quota", 5) != 0 || !strchr(" \t", section[5]))
		return cell_fail(parse->err, CELL_INVALID_ARGUMENT,
				 "unknown section [%s]; there are [node] and [quota …]",
				 section);
	limits = quota_section(parse, section);
	if (!limits)
		return CELL_INVALID_ARGUMENT;
	return key_set(parse, quota_keys, sizeof quota_keys / sizeof quota_keys[0], limits, name,
		       value);
}

static int on_section(void *userdata, const char *name, size_t)
{
	struct parse *parse = userdata;

	parse->section = name;
	return 0;
}

static bool is_list(const char *name)
{
	for (size_t i = 0; i < sizeof node_keys / sizeof node_keys[0]; i++)
		if (strcmp(node_keys[i].name, name) == 0)
			return node_keys[i].set == set_list ||
			       node_keys[i].set == set_labels ||
			       node_keys[i].set == set_nodes ||
			       node_keys[i].set == set_nodes_or_all;
	return false;
}

static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct parse *parse = userdata;
	size_t len = key ? 0 : strlen(parse->value);

	if (key)
		parse->key = key;
	else if (strchr(value, '=') && strcmp(parse->key, "labels") != 0)
		inifile_warn(&parse->file, column,
			     "this line is indented, so it continues '%s'", parse->key);
	if (is_list(parse->key)) {
		(void)snprintf(parse->value + len, sizeof parse->value - len, "%s%s",
			       len ? " " : "", value);
		value = parse->value;
	}
	return parse_key(parse, parse->section, parse->key, value) < 0
		       ? inifile_fail(&parse->file, column, "%s", parse->err->text)
		       : 0;
}

static bool is_text(void *, const char *key)
{
	return strcmp(key, "cells") == 0;
}

int conf_parse(struct settings *conf, const char *text, const char *path_for_messages,
	       struct inifile_warning *ret_warning, struct cell_error *err)
{
	struct cell_error why = { 0 };
	struct parse parse = {
		.file = { .path = path_for_messages,
			  .err = err,
			  .userdata = &parse,
			  .on_section = on_section,
			  .on_value = on_value,
			  .is_text = is_text,
			  .allows_empty = true,
			  .allows_rest = true },
		.conf = conf,
		.err = &why,
	};
	int r = inifile_parse(&parse.file, text, strlen(text));

	if (r == 0 && ret_warning)
		*ret_warning = parse.file.warning;
	return r;
}

int conf_read(struct settings *conf, const char *path, struct inifile_warning *ret_warning,
	      struct cell_error *err)
{
	char *text = malloc(CONF_FILE_MAX + 2);
	ssize_t n = text ? file_read_text(path, text, CONF_FILE_MAX + 2) : -ENOMEM;
	int r;

	if (n == -EISDIR || n > CONF_FILE_MAX)
		r = cell_fail(err, CELL_INVALID_ARGUMENT, "%s: not a file of at most %d bytes", path,
			      CONF_FILE_MAX);
	else if (n < 0)
		r = cell_fail(err, (int)n, "%s: %s", path, strerror((int)-n));
	else
		r = conf_parse(conf, text, path, ret_warning, err);
	free(text);
	return r;
}
