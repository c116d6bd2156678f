/* cell cache: what is kept, dropping it, and the cell's settings. See cell-cache(1). */
#include "client/store.h"
#include "settings.h"

#include "cache.cell.h"
#include "core.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/memory.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <cell/internal/units.h>

/* The cell's memory beside its entries. */
#define SPARE_BYTES (UINT64_C(192) << 20)

struct options {
	const char *user, *password_secret, *key_secret, *ca_secret, *certificate_secret;
	const char *kind, *header, *token_secret;
	bool has_tls, is_off;
};

#define AT(member) offsetof(struct options, member)

static const struct opts_command status_table = {
	.name = "status",
	.summary = "show each cell's entries, hits and misses",
};
static const struct opts_command flush_table = {
	.name = "flush",
	.summary = "drop the entries of a cell, or of all, on every node",
	.arguments =
		(const struct opts_argument[]){
			{ "CELL", .help = "as `cell cache` lists it", .is_optional = true },
			{ 0 } },
};
static const struct opts_command invalidate_table = {
	.name = "invalidate",
	.summary = "drop the entries that depend on a tag or a row, on every node",
	.arguments =
		(const struct opts_argument[]){
			{ "CELL", .help = "as `cell cache` lists it" },
			{ "TAG", .help = "prices, or product:7" },
			{ 0 } },
};
static const struct opts_command limit_table = {
	.name = "limit",
	.summary = "set the memory for entries, and restart the cell",
	.arguments =
		(const struct opts_argument[]){ { "SIZE", .help = "such as 512M" }, { 0 } },
};
static const struct opts_command redis_table = {
	.name = "redis",
	.summary = "also keep entries in Redis or Valkey, and restart the cell",
	.options =
		(const struct opts_option[]){
			{ 0, "key-secret", OPTS_TEXT, AT(key_secret), .value = "NAME",
			  .help = "share entries with the nodes that have this secret" },
			{ 0, "password-secret", OPTS_TEXT, AT(password_secret),
			  .value = "NAME",
			  .help = "the secret that has the server's password" },
			{ 0, "user", OPTS_TEXT, AT(user), .value = "NAME",
			  .help = "the server's user for that password" },
			{ 0, "tls", OPTS_FLAG, AT(has_tls), .help = "connect with TLS" },
			{ 0, "ca-secret", OPTS_TEXT, AT(ca_secret), .value = "NAME",
			  .help = "trust the certificates in this secret" },
			{ 0, "certificate-secret", OPTS_TEXT, AT(certificate_secret),
			  .value = "NAME",
			  .help = "the secret with our certificate and key" },
			{ 0, "off", OPTS_FLAG, AT(is_off), .help = "use no server" },
			{ 0 } },
	.arguments =
		(const struct opts_argument[]){
			{ "ADDRESS", .help = "HOST:PORT", .is_optional = true }, { 0 } },
};

static const struct opts_command cdn_table = {
	.name = "cdn",
	.summary = "let a CDN keep the replies of cache::cdn, and restart the cell",
	.options =
		(const struct opts_option[]){
			{ 0, "kind", OPTS_TEXT, AT(kind), .value = "KIND",
			  .help = "varnish (the default), fastly or cloudflare" },
			{ 0, "header", OPTS_TEXT, AT(header), .value = "NAME",
			  .help = "the header that has the tags" },
			{ 0, "token-secret", OPTS_TEXT, AT(token_secret), .value = "NAME",
			  .help = "the secret that has the token for purges" },
			{ 0, "off", OPTS_FLAG, AT(is_off), .help = "use no CDN" },
			{ 0 } },
	.arguments = (const struct opts_argument[]){ { "URL", .help = "it gets each purge",
						       .is_optional = true, .repeats = true },
						     { 0 } },
};

static const struct opts_command table = {
	.name = "cell cache",
	.summary = "show and drop the results that cache::memoize keeps",
	.examples =
		(const struct opts_example[]){
			{ "cell cache", "show entries, hits and misses" },
			{ "cell cache invalidate shop prices", "drop what depends on a tag" },
			{ "cell cache redis 127.0.0.1:6379", "also keep entries in Redis" },
			{ 0 } },
	.commands = (const struct opts_command *const[]){ &status_table, &flush_table,
							  &invalidate_table, &limit_table,
							  &redis_table, &cdn_table, NULL },
	.stands_alone = true,
	.has_json = true,
};

static const struct show usage = {
	.rows = "cells",
	.columns = { { "cell", .may_shrink = true },
		     { .key = "processes" },
		     { .key = "entries" },
		     { "bytes", .title = "MEMORY" },
		     { "process_hits", .title = "PROCESS HITS" },
		     { "hits", .title = "CELL HITS" },
		     { .key = "misses" },
		     { .key = "invalidations" } },
	.none = "no cell has used the cache yet",
};

static int describe(struct command *command, struct cache_status *ret_status)
{
	return cache_describe(command_call(command), ret_status);
}

static int status(struct command *command)
{
	struct cache_status now;
	int err = describe(command, &now);

	if (err)
		return err;
	err = show_reply(command, &cache_status_type, &now, &usage);
	if (err || command->is_json)
		return err;
	command_note(command,
		     "entries use %" PRIu64 " of %" PRIu64 " KiB; %" PRIu64 " were evicted",
		     now.bytes >> 10, now.limit_bytes >> 10, now.evictions);
	if (*now.redis_error)
		command_note(command, "Redis at %s is not used: %s", now.redis,
			     now.redis_error);
	else if (*now.redis)
		command_note(command, "Redis at %s gave %" PRIu64 " hits; %s", now.redis,
			     now.redis_hits,
			     now.is_shared
				     ? "nodes with the same key share its entries"
				     : "sharing them with other nodes needs --key-secret");
	if (*now.cdn)
		command_note(command, "the CDN at %s has confirmed %" PRIu64 " purges",
			     now.cdn, now.purges);
	for (size_t i = 0; i < now.n_cells; i++)
		if (now.cells[i].too_large)
			command_note(command,
				     "%" PRIu64
				     " results of %s were over 1 MiB, and not kept",
				     now.cells[i].too_large, now.cells[i].cell);
	return 0;
}

/* A row is also part of its table, as when it is written. A table stands for all its rows. */
static size_t names_of(const char *tag, uint64_t ret_names[static MEMO_NAMES_MAX])
{
	size_t n = 0;
	const size_t len = strcspn(tag, ":");

	if (strcmp(tag + len, ":*") == 0)
		ret_names[n++] =
			memo_name_add(memo_name_add(MEMO_NAME_EMPTY, tag, len), "", 1);
	if (*tag == '#')
		ret_names[n++] = memo_name_add(MEMO_NAME_EMPTY, tag + 1, strlen(tag + 1));
	for (const char *at = tag; n + 1 < MEMO_NAMES_MAX && (at = strchr(at, ':')); at++)
		ret_names[n++] = memo_name_add(MEMO_NAME_EMPTY, tag, (size_t)(at - tag));
	if (!n) /* see memo_watch() */
		ret_names[n++] = memo_name_add(MEMO_NAME_EMPTY, tag, strlen(tag) + 1);
	ret_names[n] = memo_name_add(MEMO_NAME_EMPTY, tag, strlen(tag));
	return n + 1;
}

/*
 * CELL NULL: of all. TAG NULL: everything. Another node may know a cell that this one does
 * not.
 */
static int drop(struct command *command, const char *cell, const char *tag)
{
	uint64_t names[MEMO_NAMES_MAX] = { MEMO_NAME_ALL };
	const struct cache_tags tags = { .cell = cell,
					 .is_for_all = !cell,
					 .n_names = tag ? names_of(tag, names) : 1,
					 .names = names };
	struct cache_status now;
	bool is_known = !cell;
	int err;

	if (cell && !*cell)
		return command_fail(command, CELL_INVALID_ARGUMENT, "name a cell");
	err = describe(command, &now);
	if (err)
		return err;
	err = cache_invalidate(command_call(command), &tags);
	if (!err && cell && *now.cdn)
		err = cache_purge(command_call(command), &tags);
	if (err)
		return err;
	for (size_t i = 0; !is_known && i < now.n_cells; i++)
		is_known = strcmp(now.cells[i].cell, cell) == 0;
	if (command->is_json)
		return command_json(command, json_pack("{s:s?, s:s?, s:b}", "cell", cell,
						       "tag", tag, "is_known", is_known));
	if (is_known && tag)
		command_note(command, "results that depend on exactly '%s' are dropped", tag);
	else if (is_known)
		command_note(command, "dropped");
	else
		command_note(command,
			     "'%s' has no entries on this node; `cell cache` lists "
			     "those that have",
			     cell);
	return 0;
}

/* --- settings -------------------------------------------------------------------------- */

typedef int probe_fn(struct command *command, const struct cache_status *now);

static int redis_probe(struct command *command, const struct cache_status *now)
{
	if (!*now->redis_error)
		return 0;
	return command_fail(command, CELL_UNAVAILABLE, "Redis at %s: %s", now->redis,
			    now->redis_error);
}

/* No reply has a tag of this program. */
static int cdn_probe(struct command *command, const struct cache_status *)
{
	const struct cache_tags tags = { .n_names = 1,
					 .names = &(uint64_t){ MEMO_NAME_ALL } };

	return cache_purge(command_call(command), &tags);
}

/* A setting that does not work is taken back. PROBE may be NULL. */
static int choose(struct command *command, const char *name, const char *text,
		  probe_fn *probe)
{
	struct cell_call *call = command_call(command);
	const char *path = NULL;
	char *before = NULL;
	struct cache_status now;
	struct cell_error error;
	size_t len;
	int err = override_find(call, name, &path);

	if (err)
		return err;
	(void)path_read(path, 65536, cell_arena(call), &before, &len, NULL);
	err = override_apply(command_call(command), "cache", path, text);
	if (!err)
		err = describe(command, &now);
	if (!err && probe)
		err = probe(command, &now);
	if (!err)
		return status(command);
	error = *cell_error(call);
	(void)override_apply(command_call(command), "cache", path, before);
	*cell_error_slot(call) = error;
	return err;
}

static int limit(struct command *command)
{
	const char *text;
	uint64_t bytes;

	if (cell_size_parse(command_arg(command, 0), &bytes) < 0 || bytes < LIMIT_MIN_BYTES ||
	    bytes > UINT64_C(1) << 40)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the limit must be a size from 1M to 1T, such as 512M");
	/* Freed memory has holes. */
	text = cell_arena_printf(
		cell_arena(command_call(command)),
		"; Written by `cell cache limit`.\n[limits]\nmemory = %" PRIu64
		"\n[sandbox]\nenv = " SETTING_LIMIT "=%" PRIu64 "\n",
		bytes + bytes / 2 + SPARE_BYTES, bytes);
	if (!text)
		return no_memory(cell_error_slot(command_call(command)), "the settings");
	return choose(command, "cache.cell.d/limit.conf", text, NULL);
}

static bool is_word(const char *text)
{
	return !text || (*text && strlen(text) < 64 && !text[strspn(text, HOST_CHARACTERS)]);
}

/* Grant each secret that is named, and add its lines to the override TEXT. */
static int secrets_add(struct command *command, const struct options *o, struct strbuf *text)
{
	const struct {
		const char *name, *variable;
	} secrets[] = {
		{ o->password_secret, SETTING_PASSWORD_SECRET },
		{ o->key_secret, SETTING_KEY_SECRET },
		{ o->ca_secret, SETTING_CA_SECRET },
		{ o->certificate_secret, SETTING_CERTIFICATE_SECRET },
		{ o->token_secret, SETTING_CDN_TOKEN_SECRET },
	};
	bool has_any = false;

	for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++) {
		const struct secret_edit edit = { .name = secrets[i].name,
						  .n_cells = 1,
						  .cells = (const char *[]){ "cache" } };
		int err;

		if (!edit.name)
			continue;
		err = secret_change(command_call(command), &edit, &(struct secret_info){ 0 });
		if (err)
			return err;
		strbuf_put(text, "secrets = %s\nenv = %s=%s\n", edit.name,
			   secrets[i].variable, edit.name);
		has_any = true;
	}
	if (has_any)
		strbuf_put(text, "[uses]\nsecret = app macro\n");
	return 0;
}

static int redis(struct command *command, const struct options *o)
{
	const char *address = command_arg(command, 0);
	struct strbuf text = strbuf_new(cell_arena(command_call(command)));
	char host[256];
	int port;

	if (o->is_off == (address != NULL))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give the server's HOST:PORT, or --off");
	if (o->is_off)
		return choose(command, "cache.cell.d/redis.conf", NULL, NULL);
	/* The message does not show the address: it may be a URL with a password. */
	if (!redis_address_parse(address, host, &port))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "write the server's address as HOST:PORT");
	if (!is_word(o->user) || !is_word(o->password_secret) || !is_word(o->key_secret) ||
	    !is_word(o->ca_secret) || !is_word(o->certificate_secret))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "a name has 1 to 63 letters, digits, '.', '_' and '-'");
	if (o->user && !o->password_secret)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--user needs --password-secret");
	if ((o->ca_secret || o->certificate_secret) && !o->has_tls)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "certificates need --tls");
	strbuf_put(&text,
		   "; Written by `cell cache redis`.\n[sandbox]\nnetwork = host\n"
		   "env = " SETTING_REDIS "=%s\n",
		   address);
	if (o->user)
		strbuf_put(&text, "env = " SETTING_USER "=%s\n", o->user);
	if (o->has_tls)
		strbuf_put(&text, "env = " SETTING_TLS "=yes\n");
	if (secrets_add(command, o, &text))
		return cell_error(command_call(command))->code;
	if (!strbuf_text(&text))
		return no_memory(cell_error_slot(command_call(command)), "the settings");
	return choose(command, "cache.cell.d/redis.conf", strbuf_text(&text), redis_probe);
}

/* The length of URL without its path. 0 if an override cannot hold it, or if it has a user.
 */
static size_t origin_len(struct command *command, const char *url)
{
	const char *host = text_after(url, "https://") ?: text_after(url, "http://");
	struct host_rule rule;
	size_t len;

	if (!host || url[strspn(url, HOST_CHARACTERS ":/[]%~")])
		return 0;
	len = (size_t)(strchrnul(host, '/') - url);
	if (host_rule_parse(&rule, command_text(command, "%.*s", (int)len, url)))
		return 0;
	return len;
}

/* Add the command's URLs to the override TEXT. */
static int urls_add(struct command *command, struct strbuf *text)
{
	const char *urls = "";

	for (size_t i = 0; i < command->opts.n_args; i++) {
		const char *url = command_arg(command, i);
		const size_t len = origin_len(command, url);

		if (!len)
			return command_fail(command, CELL_INVALID_ARGUMENT,
					    "write the URL as http://HOST:PORT/PATH, "
					    "without a user or a query");
		strbuf_put(text, "hosts = %.*s\n", (int)len, url);
		urls = command_text(command, "%s%s%s%s", urls, i ? "," : "", url,
				    url[len] ? "" : "/");
	}
	strbuf_put(text, OVERRIDE_PRIVATE_HOSTS "env = " SETTING_CDN "=%s\n", urls);
	return 0;
}

static int cdn_choose(struct command *command, const char *text)
{
	struct core_servers servers;
	const int err =
		choose(command, "cache.cell.d/cdn.conf", text, text ? cdn_probe : NULL);

	if (!err && core_get_servers(command_call(command), &servers) == 0 &&
	    servers.n_nodes > 1)
		command_note(command, "for the other servers, run: cell nucleus share cache");
	return err;
}

static int cdn(struct command *command, const struct options *o)
{
	struct strbuf text = strbuf_new(cell_arena(command_call(command)));
	const struct cdn_kind *kind = cdn_kind_find(o->kind);
	int err;

	if (o->is_off == (command->opts.n_args > 0))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give the URL that takes purges, or --off");
	if (o->is_off)
		return cdn_choose(command, NULL);
	if (!kind)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the kind is varnish, fastly or cloudflare");
	if (!is_word(o->header) || !is_word(o->token_secret))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "a name has 1 to 63 letters, digits, '.', '_' and '-'");
	strbuf_put(&text, "; Written by `cell cache cdn`.\n[sandbox]\n");
	err = urls_add(command, &text);
	if (err)
		return err;
	strbuf_put(&text, "env = " SETTING_CDN_KIND "=%s\n", kind->name);
	if (o->header)
		strbuf_put(&text, "env = " SETTING_CDN_HEADER "=%s\n", o->header);
	err = secrets_add(command, o, &text);
	if (err)
		return err;
	/* A secret has begun that section. */
	strbuf_put(&text, "%segress = app\n", o->token_secret ? "" : "[uses]\n");
	if (!strbuf_text(&text))
		return no_memory(cell_error_slot(command_call(command)), "the settings");
	return cdn_choose(command, strbuf_text(&text));
}

static int run(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;

	if (verb == &flush_table)
		return drop(command, command_arg(command, 0), NULL);
	if (verb == &invalidate_table)
		return drop(command, command_arg(command, 0), command_arg(command, 1));
	if (verb == &limit_table)
		return limit(command);
	if (verb == &redis_table)
		return redis(command, options);
	if (verb == &cdn_table)
		return cdn(command, options);
	return status(command);
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	return command_end(&command, run(&command, &options));
}
