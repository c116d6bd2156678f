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

/* Only the proxy's namespace has the routing rules that keep these names apart. */
static void uses_warn(struct command *command, const struct cell_manifest *manifest)
{
	for (size_t i = 0; !manifest->has_proxy && i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			warn_always(
				command,
				"%s has `proxy = no`, so %s:$PORT leads to %s itself, unless "
				"it listens only on 127.0.0.1",
				manifest->name, manifest->uses[i].cell, manifest->name);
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
	uses_warn(command, manifest);
	if (manifest->port == CELL_PORT_TCP)
		return 0;
	if (!manifest->n_prefixes)
		prefix_announce(command, manifest, "/");
	for (size_t i = 0; i < manifest->n_prefixes; i++)
		prefix_announce(command, manifest, manifest->prefixes[i]);
	return 0;
}

/* ---- the instances of a TCP service ---- */

#define SPREAD_ADVICE                                                                        \
	"if its instances keep no data of their own, add `singleton = no` under [cell]"

static bool is_several(uint32_t count, const struct deploy_scaling *scaling)
{
	return count > 1 || (scaling && scaling->max > 1);
}

static int spread_refuse(struct command *command, const char *cell)
{
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "%s is a TCP service, and several instances could give different "
			    "answers; " SPREAD_ADVICE ", and deploy it",
			    cell);
}

int port_limit(struct command *command, const struct planned *cell,
	       struct deploy_order *order)
{
	const struct deploy_deployment *wanted = cell->wanted;
	const struct deploy_policy *said = &cell->version->policy;
	struct deploy_revision *revision = command_alloc(command, sizeof *revision);
	struct deploy_policy *policy = command_alloc(command, sizeof *policy);
	const bool had_several = wanted && is_several(wanted->count, wanted->scaling);
	bool has_several = had_several || is_several(0, said->scaling);

	if (!cell->version->lacks_singleton)
		return 0;
	if (order->has_count)
		has_several = is_several(order->count, said->scaling);
	if (has_several && !had_several)
		return spread_refuse(command, order->cell);
	if (has_several) {
		warn_always(
			command,
			"each connection to %s goes to any one of its instances; if they "
			"keep data, run `cell scale %s 1`, and add `singleton = yes` under "
			"[cell]; " SPREAD_ADVICE,
			order->cell, order->cell);
		return 0;
	}
	/* With this limit, the new instance takes the old one's place. */
	*policy = *said;
	policy->singleton = true;
	policy->node_max = 1;
	*revision = *order->revision;
	revision->policy = policy;
	order->revision = revision;
	command_note(command, "%s has one instance, also during a rollout; " SPREAD_ADVICE,
		     order->cell);
	return 0;
}

int port_check_scale(struct command *command, const struct deploy_deployment *wanted,
		     const struct deploy_order *order)
{
	struct version version;

	if (!is_several(order->count, order->scaling) ||
	    is_several(wanted->count, wanted->scaling))
		return 0;
	/* A count must not depend on a bundle that this node may be unable to get. */
	if (version_fetch(command, revision_wanted(wanted), &version) < 0) {
		command->error = (struct cell_error){ .code = 0 };
		return 0;
	}
	if (version.lacks_singleton)
		return spread_refuse(command, order->cell);
	return 0;
}
