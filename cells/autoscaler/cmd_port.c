/* A program on a port has no mark that says `public`. So the deploy tells who reaches it. */
#include "cmd_check.h"

#include <cell/internal/manifest.h>
#include <cell/internal/text.h>

static bool is_guarded(struct command *command, const struct cell_manifest *manifest,
		       const char *prefix)
{
	for (size_t i = 0; i < manifest->n_guards; i++) {
		const char *line = manifest->guards[i];
		const char *guarded =
			command_text(command, "%.*s", (int)strcspn(line, " "), line);
		const char *rest = text_after(prefix, guarded);

		if (rest && (!*rest || *rest == '/' || !guarded[1]))
			return true;
	}
	return false;
}

static void prefix_announce(struct command *command, const struct cell_manifest *manifest,
			    const char *prefix)
{
	if (!is_guarded(command, manifest, prefix))
		command_note(command, "%s is public at %s: the front door lets anybody in%s",
			     manifest->name, prefix,
			     manifest->n_guards ? ", except where it has a guard" : "");
}

int port_announce(struct command *command, const struct planned *cell)
{
	const struct version *version = cell->version;
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *text = version->bundle.manifest_text;
	const int err = cell_manifest_parse(&manifest, text, strlen(text),
					    version->bundle.manifest, &command->error);

	if (err || manifest->port == CELL_PORT_NONE)
		return err;
	if (manifest->is_sticky && cell->order->pace->strategy != DEPLOY_STRATEGY_ROLLING)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s is sticky, so each ready instance gets its share of the "
			"clients; use the strategy rolling",
			manifest->name);
	if (manifest->network == CELL_NETWORK_HOST)
		warn_always(
			command,
			"%s has `network = host`, so each process of its machine reaches its "
			"port; so do other machines, unless it listens only on 127.0.0.1",
			manifest->name);
	if (manifest->port == CELL_PORT_TCP && !manifest->is_singleton)
		command_note(command,
			     "each connection to %s goes to any one of its instances; if it "
			     "keeps data, add `singleton = yes` under [cell]",
			     manifest->name);
	if (manifest->port == CELL_PORT_TCP)
		return 0;
	if (!manifest->n_prefixes)
		prefix_announce(command, manifest, "/");
	for (size_t i = 0; i < manifest->n_prefixes; i++)
		prefix_announce(command, manifest, manifest->prefixes[i]);
	return 0;
}
