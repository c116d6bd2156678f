/* A manifest's sections, defaults and final checks. manifest_keys.c has the table of keys. */
#include <cell/internal/file.h>
#include <cell/internal/manifest.h>

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/text.h>
#include <cell/internal/trust.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "manifest_parser.h"

/* What a manifest may hold in memory: all words of the largest text, some times over. */
#define ARENA_MAX (1024 * 1024)
/* Other languages wait with threads where C sets a handler aside. */
#define HOSTED_TASKS 256

static int on_section(void *userdata, const char *name, size_t column)
{
	struct setting_reader *reader = userdata;
	struct parser *parser = reader->userdata;

	if (parser->is_override && strcmp(name, "deploy") == 0)
		return inifile_fail(&reader->file, column,
				    "an override is for one node, so it cannot have "
				    "[deploy]; use `cell scale`");
	if (parser->is_attribute && strcmp(name, "deploy") != 0)
		return inifile_fail(&reader->file, column, "it may only have [deploy]");
	parser->manifest->provides_macros |= strcmp(name, "macros") == 0;
	return setting_enter(reader, name, column);
}

/* ---- the whole ---- */

static void manifest_defaults(struct cell_manifest *manifest)
{
	manifest->summary = "";
	manifest->version = "";
	manifest->start = CELL_START_DEMAND;
	manifest->restart = CELL_RESTART_ON_FAILURE;
	manifest->instances = 1;
	manifest->ready_timeout_ns = 10 * NS_PER_S;
	manifest->drain_timeout_ns = 30 * NS_PER_S;
	manifest->stop_timeout_ns = 2 * NS_PER_S;
	manifest->watchdog_ns = 30 * NS_PER_S;
	manifest->memory_bytes = UINT64_C(512) << 20;
	manifest->count_page_cache = true;
	manifest->tasks = 64;
	/* Three descriptors for each of 4,096 connections, and a quarter to spare. */
	manifest->files = 16384;
	manifest->connections = 4096;
	manifest->payload_bytes = UINT64_C(1) << 30;
	manifest->call_timeout_ns = 30 * NS_PER_S;
	manifest->network = CELL_NETWORK_NONE;
	manifest->state = true;
	manifest->log_rate = 1000;
	manifest->log_size_bytes = UINT64_C(10) << 20;
}

static bool is_given(const struct parser *parser, const char *section, const char *name)
{
	return manifest_origin(parser, section, name).path != NULL;
}

/* Make the next failure name the file that has this key. Returns its line. */
static unsigned blame(struct parser *parser, const char *section, const char *name)
{
	struct origin origin = manifest_origin(parser, section, name);

	if (origin.path)
		parser->reader.file.path = origin.path;
	return origin.line;
}

/* The name in "folder/NAME.cell"; NULL if PATH does not end in ".cell". */
static const char *name_from_path(struct parser *parser)
{
	const char *base = base_name(parser->reader.file.path);
	size_t len = len_before(base, ".cell");

	return len ? cell_arena_strndup(&parser->manifest->arena, base, len) : NULL;
}

static int finish_name(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;
	const char *from_path = name_from_path(parser);
	unsigned line = manifest_origin(parser, "cell", "name").line;

	if (!manifest->name && !from_path)
		return inifile_fail_at(&parser->reader.file, 1, 1, "[cell] has no name");
	if (!manifest->name) {
		if (!cell_name_is_valid(from_path))
			return inifile_fail_at(&parser->reader.file, 1, 1,
					       "'%s' is not a valid cell name",
					       inifile_show(from_path).text);
		manifest->name = from_path;
	} else if (from_path && strcmp(manifest->name, from_path) != 0) {
		return inifile_fail_at(
			&parser->reader.file, line, 1,
			"the file is named for '%s', the cell '%s'; give both one name",
			inifile_show(from_path).text, inifile_show(manifest->name).text);
	}
	return 0;
}

static int finish_exec(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;
	const char *slash = strrchr(manifest->path, '/');
	const char *program;

	if (manifest->n_exec == 0) {
		const char **slot = setting_push(&parser->reader, &manifest->exec,
						 &manifest->n_exec, sizeof *slot);

		if (!slot)
			return parser->reader.file.failed;
		*slot = manifest->name;
	}
	program = manifest->exec[0];
	manifest->program = program;
	if (program[0] != '/')
		manifest->program =
			cell_arena_printf(&manifest->arena, "%.*s%s",
					  slash ? (int)(slash + 1 - manifest->path) : 2,
					  slash ? manifest->path : "./", program);
	return manifest->program ? 0 : setting_no_memory(&parser->reader);
}

static int finish_hosted(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;

	if (manifest_path_leaves(manifest->exec[0]))
		return inifile_fail_at(&parser->reader.file, blame(parser, "cell", "exec"), 1,
				       "exec: '%s' is not below the manifest's folder",
				       inifile_show(manifest->exec[0]).text);
	if (is_given(parser, "sandbox", "report-denied") && manifest->report_denied)
		return inifile_fail_at(
			&parser->reader.file, blame(parser, "sandbox", "report-denied"), 1,
			"report-denied would kill a program that is not C; set it to no");
	if (!is_given(parser, "limits", "tasks"))
		manifest->tasks = HOSTED_TASKS;
	return 0;
}

/* With the machine's network, a cell has no loopback of its own. */
static void finish_loopback(struct cell_manifest *manifest)
{
	manifest->has_loopback = manifest->port != CELL_PORT_NONE || manifest->has_proxy;
	for (size_t i = 0; i < manifest->n_uses; i++)
		manifest->has_loopback |= manifest->uses[i].tcp_port != 0;
	if (manifest->network == CELL_NETWORK_HOST)
		manifest->has_loopback = false;
}

static int finish_instances(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;

	if (!is_given(parser, "cell", "max-instances"))
		manifest->max_instances = manifest->instances > 16 ? manifest->instances : 16;
	if (manifest->is_singleton && manifest->instances > 1)
		return inifile_fail_at(&parser->reader.file,
				       blame(parser, "cell", "instances"), 1,
				       "a singleton with %u instances", manifest->instances);
	if (manifest->is_singleton)
		manifest->max_instances = 1;
	if (manifest->instances > manifest->max_instances)
		return inifile_fail_at(&parser->reader.file,
				       blame(parser, "cell", "max-instances"), 1,
				       "max-instances %u is less than instances %u",
				       manifest->max_instances, manifest->instances);
	return 0;
}

static int finish_macros(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;
	const char **slot;
	char *name;

	if (!manifest->provides_macros || manifest->n_namespaces)
		return 0;
	/* The cell's own name, as an identifier. */
	slot = setting_push(&parser->reader, &manifest->namespaces, &manifest->n_namespaces,
			    sizeof *slot);
	name = slot ? setting_keep(&parser->reader, manifest->name) : NULL;
	if (!name)
		return parser->reader.file.failed;
	*slot = name;
	for (; *name; name++)
		if (*name == '-')
			*name = '_';
	return 0;
}

static int finish(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;
	int r;

	r = finish_exec(parser);
	if (r == 0 && cell_manifest_is_hosted(manifest))
		r = finish_hosted(parser);
	if (r == 0)
		r = manifest_port_finish(parser);
	if (r == 0)
		r = finish_instances(parser);
	if (r == 0)
		r = finish_macros(parser);
	if (r == 0)
		r = manifest_deploy_finish(parser);
	if (r == 0)
		r = manifest_sandbox_finish(parser);
	if (r < 0)
		return r;
	finish_loopback(manifest);
	for (size_t i = 0; i < manifest->n_uses; i++)
		if (facts_have(facts_shipped(manifest->uses[i].cell), "calls", "slow-start",
			       "yes") &&
		    !is_given(parser, "cell", "ready-timeout"))
			manifest->ready_timeout_ns = 300 * NS_PER_S;
	/* A program that is not libcell has nothing that would handle SIGSYS. */
	if (!is_given(parser, "sandbox", "report-denied"))
		manifest->report_denied =
			!manifest->init && !cell_manifest_is_hosted(manifest);
	manifest->warning = parser->reader.file.warning;
	return 0;
}

static int text_parse(struct parser *parser, const char *text, size_t len)
{
	if (len > CELL_MANIFEST_MAX)
		return inifile_fail_at(&parser->reader.file, 1, 1,
				       "the manifest has %zu bytes, limit %d", len,
				       CELL_MANIFEST_MAX);
	return setting_parse(&parser->reader, text, len);
}

static int file_parse(struct parser *parser)
{
	char *text = malloc(CELL_MANIFEST_MAX + 2);
	ssize_t n =
		text ? file_read_text(parser->reader.file.path, text, CELL_MANIFEST_MAX + 2)
		     : -ENOMEM;
	int r = n < 0 ? cell_fail(parser->reader.file.err, (int)n,
				  "reading manifest '%s': %s", parser->reader.file.path,
				  strerror((int)-n))
		      : text_parse(parser, text, (size_t)n);

	free(text);
	return r;
}

static int override_apply(void *userdata, const char *path)
{
	struct parser *parser = userdata;
	const char *kept = setting_keep(&parser->reader, path);

	if (!kept)
		return parser->reader.file.failed;
	parser->reader.file.path = kept;
	parser->reader.file.allows_empty = parser->is_override = true;
	return file_parse(parser);
}

static int attribute_apply(struct parser *parser, const char *attribute)
{
	size_t len = strcspn(attribute, "\n");
	const char *name = cell_arena_strndup(&parser->manifest->arena, attribute, len);

	if (!name)
		return setting_no_memory(&parser->reader);
	parser->reader.file.path = name;
	parser->is_attribute = true;
	return text_parse(parser, attribute + len, strlen(attribute + len));
}

/* Nobody has written the lines of the attribute NAME, so take ":LINE:COLUMN" out of ERR. */
static void position_drop(struct cell_error *err, const char *name)
{
	char *at, *rest;

	if (!err || strncmp(err->text, name, strlen(name)) != 0)
		return;
	at = err->text + strlen(name);
	rest = strstr(at, ": ");
	if (rest)
		memmove(at, rest, strlen(rest) + 1);
}

/* TEXT NULL: read the file at PATH. */
static int manifest_new(struct cell_manifest **ret, const char *path, const char *text,
			size_t len, const char *overrides, const char *const *attributes,
			struct cell_error *err)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest =
		calloc(1, sizeof *manifest);
	struct parser parser = {
		.manifest = manifest,
		.reader = { .file = { .path = path,
				      .err = err,
				      .on_section = on_section,
				      .on_value = manifest_on_value,
				      .is_portable = true },
			    .rows = manifest_rows,
			    .page = "cell-manifest(5)",
			    .target = manifest,
			    .userdata = &parser,
			    .list_max = CELL_MANIFEST_LIST_MAX },
	};
	int r;

	if (!manifest)
		return setting_no_memory(&parser.reader);
	cell_arena_init(&manifest->arena, ARENA_MAX);
	parser.reader.arena = &manifest->arena;
	manifest_defaults(manifest);
	manifest->path = setting_keep(&parser.reader, path);
	if (!manifest->path)
		return parser.reader.file.failed;
	r = text ? text_parse(&parser, text, len) : file_parse(&parser);
	if (r == 0)
		r = finish_name(&parser);
	if (r == 0)
		r = manifest_overrides_each(overrides, manifest->name, override_apply,
					    &parser, err);
	for (; r == 0 && attributes && *attributes; attributes++)
		r = attribute_apply(&parser, *attributes);
	if (r == 0) {
		parser.reader.file.path = path;
		r = finish(&parser);
	}
	if (r < 0 && parser.is_attribute && parser.reader.file.path != path)
		position_drop(err, parser.reader.file.path);
	if (r == 0 && !text)
		r = trust_signer_of(path, &manifest->arena, &manifest->signer, err);
	if (r == 0)
		*ret = cell_steal(&manifest);
	return r;
}

int cell_manifest_parse(struct cell_manifest **ret, const char *text, size_t len,
			const char *path_for_messages, struct cell_error *err)
{
	return manifest_new(ret, path_for_messages, len ? text : "", len, NULL, NULL, err);
}

int cell_manifest_parse_attributes(struct cell_manifest **ret, const char *text,
				   const char *path_for_messages,
				   const char *const *attributes, struct cell_error *err)
{
	return manifest_new(ret, path_for_messages, text, strlen(text), NULL, attributes,
			    err);
}

int cell_manifest_read(struct cell_manifest **ret, const char *path, struct cell_error *err)
{
	return manifest_new(ret, path, NULL, 0, NULL, NULL, err);
}

int cell_manifest_read_overridden(struct cell_manifest **ret, const char *path,
				  const char *overrides, struct cell_error *err)
{
	return manifest_new(ret, path, NULL, 0, overrides, NULL, err);
}

void cell_manifest_free(struct cell_manifest *manifest)
{
	if (!manifest)
		return;
	cell_arena_deinit(&manifest->arena);
	free(manifest);
}

void cell_manifest_freep(struct cell_manifest **manifest)
{
	cell_manifest_free(*manifest);
}

struct cell_channels cell_manifest_uses(const struct cell_manifest *manifest,
					const char *cell, bool trusted)
{
	struct cell_channels set = trusted ? manifest->uses_any : CELL_CHANNELS_NONE;

	for (size_t i = 0; i < manifest->n_uses; i++)
		if (strcmp(manifest->uses[i].cell, cell) == 0)
			set = cell_channels_union(set, manifest->uses[i].channels);
	return set;
}

bool cell_manifest_serves_uid(const struct cell_manifest *manifest, uint32_t uid)
{
	/* (uid_t)-1 is a peer whose uid is not known here. */
	if (uid == UINT32_MAX)
		return false;
	for (size_t i = 0; i < manifest->n_serves_uids; i++)
		if (manifest->serves_uids[i] == uid)
			return true;
	return manifest->serves_any_uid;
}

/* "*" stands for members only, and "mesh:*" for other meshes only. */
static bool node_matches(const char *pattern, const char *node)
{
	return strcmp(pattern, foreign_has_prefix(node) ? FOREIGN_PREFIX "*" : "*") == 0 ||
	       strcmp(pattern, node) == 0;
}

bool cell_manifest_serves_remote(const struct cell_manifest *manifest, const char *node,
				 const char *cell)
{
	for (size_t i = 0; i < manifest->n_serves_remotes; i++) {
		const struct cell_manifest_remote *remote = &manifest->serves_remotes[i];

		if (node_matches(remote->node, node) &&
		    (!cell || strcmp(remote->cell, "*") == 0 ||
		     strcmp(remote->cell, cell) == 0))
			return true;
	}
	return false;
}
