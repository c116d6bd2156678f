#include "loopback.h"

#include "../../runtime/machine/launcher.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/strbuf.h>
#include <inttypes.h>

#define VARIABLES_MAX 16

/* As loopback_use_address(). */
#define USE_ADDRESS "127.1.%zu.1"

uint32_t loopback_use_address(size_t i)
{
	return 0x7f010001u | (uint32_t)i << 8;
}

bool loopback_has_uses(const struct cell_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			return manifest->has_loopback;
	return false;
}

int loopback_check(const struct cell_manifest *manifest, enum sandbox_mode mode,
		   struct cell_error *err)
{
	if (mode == SANDBOX_BWRAP)
		return 0;
	for (size_t i = 0; i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"[uses] %s = tcp:%u needs a network namespace, and the "
				"sandbox mode '%s' has none; use the mode bwrap",
				manifest->uses[i].cell, manifest->uses[i].tcp_port,
				sandbox_mode_name(mode));
	if (mode == SANDBOX_LANDLOCK && manifest->has_loopback)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"this cell needs a network namespace, and the sandbox mode "
			"'landlock' has none; use the mode bwrap, or open the machine's "
			"network to it with [sandbox] network = host");
	return 0;
}

/* "NAME=" and the N WORDS, with SEPARATOR between them. NULL: no memory. */
static const char *list_print(const char *name, const char *const *words, size_t n,
			      const char *separator, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	strbuf_put(&text, "%s=", name);
	for (size_t i = 0; i < n; i++)
		strbuf_put(&text, "%s%s", i ? separator : "", words[i]);
	return strbuf_text(&text);
}

/* Returns how many ALL has then. */
static size_t port_describe(const char **all, const struct cell_manifest *manifest,
			    bool is_private, struct cell_arena *arena)
{
	const struct policy_site *site = &manifest->deploy.site;
	size_t n = 0;

	all[n++] = cell_arena_printf(arena, "CELL_PORT=%s", cell_port_names[manifest->port]);
	all[n++] = cell_arena_printf(arena, "CELL_PORT_READY_MS=%" PRIu64,
				     manifest->ready_timeout_ns / 1000000);
	all[n++] = cell_arena_printf(arena, "CELL_PORT_STOP_MS=%" PRIu64,
				     manifest->stop_timeout_ns / 1000000);
	if (!is_private)
		all[n++] = "CELL_PORT_OPEN=1";
	if (manifest->health)
		all[n++] = cell_arena_printf(arena, "CELL_PORT_HEALTH=%s", manifest->health);
	if (site->n_hosts)
		all[n++] = cell_arena_printf(arena, "CELL_PORT_SITE=%s", site->hosts[0]);
	if (site->n_hosts && strcmp(site->acme ?: "", POLICY_ACME_OFF) != 0)
		all[n++] = "CELL_PORT_HTTPS=1";
	if (manifest->n_prefixes)
		all[n++] = list_print("CELL_PORT_PREFIXES", manifest->prefixes,
				      manifest->n_prefixes, " ", arena);
	if (manifest->n_guards)
		all[n++] = list_print("CELL_PORT_GUARDS", manifest->guards,
				      manifest->n_guards, "\n", arena);
	if (manifest->n_duplex)
		all[n++] = list_print("CELL_PORT_DUPLEX", manifest->duplex,
				      manifest->n_duplex, " ", arena);
	/* cell-host tries whether this address leads to the program. One stands for all. */
	for (size_t i = 0; is_private && i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port) {
			all[n++] = cell_arena_printf(arena, "CELL_PORT_USE=" USE_ADDRESS, i);
			break;
		}
	if (manifest->is_sticky)
		all[n++] = "CELL_PORT_STICKY=1";
	return n;
}

const char *const *loopback_variables(const struct cell_manifest *manifest, bool is_private,
				      struct cell_arena *arena)
{
	const char **all = cell_arena_calloc(arena, VARIABLES_MAX, sizeof *all);
	struct strbuf uses = { .arena = arena };
	size_t n = 0;

	if (!all)
		return NULL;
	if (manifest->port != CELL_PORT_NONE)
		n = port_describe(all, manifest, is_private, arena);
	for (size_t i = 0; is_private && i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			strbuf_put(&uses, "%s%s=" USE_ADDRESS ":%u",
				   uses.len ? " " : LAUNCHER_USES_VARIABLE "=",
				   manifest->uses[i].cell, i, manifest->uses[i].tcp_port);
	if (uses.len || uses.failed)
		all[n++] = strbuf_text(&uses);
	while (n-- > 0)
		if (!all[n])
			return NULL;
	return all;
}

const char *loopback_hosts(const struct cell_manifest *manifest, struct cell_arena *arena)
{
	const char *text = "127.0.0.1 localhost\n";

	for (size_t i = 0; text && i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			text = cell_arena_printf(arena, "%s" USE_ADDRESS " %s\n", text, i,
						 manifest->uses[i].cell);
	/* Many servers look up their own host name when they start. */
	return text ? cell_arena_printf(arena, "%s127.0.0.1 %s\n", text, manifest->name)
		    : NULL;
}
