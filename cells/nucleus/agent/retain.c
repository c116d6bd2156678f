#include "retain.h"

#include "core.cell.h"
#include "registry.cell.h"

#include <assert.h>
#include <cell/internal/app_release.h>
#include <cell/internal/checks.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define VERSIONS_KEPT 5
#define ASK_MS        1000

static_assert(VERSIONS_KEPT >= DEPLOYMENT_REVISIONS_MAX);

/* The hashes are copies, because the deployment may change while a call waits. */
struct versions {
	char texts[VERSIONS_KEPT][DEPLOYMENT_HASH_SIZE];
	const char *hashes[VERSIONS_KEPT];
	size_t n, n_running;
};

static void version_add(struct versions *versions, const char *hash)
{
	const size_t n = versions->n;

	if (n == VERSIONS_KEPT || strings_have(versions->hashes, n, hash))
		return;
	(void)snprintf(versions->texts[n], sizeof versions->texts[n], "%s", hash);
	versions->hashes[n] = versions->texts[n];
	versions->n++;
}

/* List the versions that run, and then the last ones that have passed a rollout. */
static void versions_list(const struct deploy_deployment *wanted,
			  struct versions *ret_versions)
{
	*ret_versions = (struct versions){ 0 };
	for (size_t i = 0; i < wanted->n_revisions; i++)
		version_add(ret_versions, wanted->revisions[i].bundle);
	ret_versions->n_running = ret_versions->n;
	for (size_t i = 0; i < wanted->n_history; i++)
		if (wanted->history[i].outcome == DEPLOY_OUTCOME_DONE)
			version_add(ret_versions, wanted->history[i].revision->bundle);
}

void retain_prune(const struct holding *holding, struct cell_call *call)
{
	struct registry_keep_request request = { .cell = holding->cell };
	struct versions versions;

	versions_list(&holding->wanted, &versions);
	request.n_hashes = versions.n;
	request.hashes = versions.hashes;
	(void)registry_keep(call, &request);
}

/* The undo of an application brings back a cell that a later release has dropped. */
static bool may_return(const struct holding *ended)
{
	const struct deploy_application *last =
		application_in(ended->wanted.history[0].revision);
	const struct holding *other;

	if (!last)
		return false;
	list_walk(other, &ended->nucleus->agent.holdings, struct holding, in_agent)
		if (application_has(last->name, &other->wanted))
			return true;
	return false;
}

bool retain_wants_history(const struct holding *holding)
{
	if (!holding->nucleus->server.is_server)
		return false;
	if (holding->wanted.ended)
		return may_return(holding);
	/* The running version comes first. */
	return holding->slots[0].manifest[0] != '\0';
}

static int bundle_fetch(struct cell_call *call, const char *hash)
{
	const struct registry_bundle_name name = { .hash = hash };
	struct registry_fetch_request request = { .hash = hash };
	struct registry_fetch_cursor cursor;
	struct registry_bundle bundle;
	struct core_servers servers;
	int err;

	/* A fetch would read all its files again. */
	if (registry_get_bundle(call, &name, &bundle) == 0)
		return 0;
	err = servers_get(cell_within_ms(call, ASK_MS), &servers);
	if (err)
		return err;
	request.n_nodes = servers.n_nodes;
	request.nodes = servers.nodes;
	cursor = registry_fetch(call, &request);
	while (registry_fetch_next(&cursor))
		;
	return registry_fetch_end(&cursor);
}

int retain_fetch_history(const struct holding *holding, struct cell_call *call)
{
	struct versions versions;
	int last = 0;

	versions_list(&holding->wanted, &versions);
	for (size_t i = versions.n_running; i < versions.n; i++) {
		const int err = bundle_fetch(call, versions.hashes[i]);

		if (err)
			last = err;
	}
	return last;
}

void retain_check(struct checks *checks, const struct deploy_deployment *wanted)
{
	struct ops_resource resource = {
		.check = "instances",
		.remedy = "start a server that has it, or deploy a new version",
	};
	struct registry_bundle_name name;
	struct registry_bundle bundle;
	struct versions versions;

	versions_list(wanted, &versions);
	if (wanted->ended || versions.n == versions.n_running)
		return;
	name = (struct registry_bundle_name){ .hash = versions.hashes[versions.n_running] };
	resource.name = checks_text(checks, "the version for an undo of %s", wanted->cell);
	resource.is_here = registry_get_bundle(checks->call, &name, &bundle) == 0;
	checks_add_resource(checks, resource);
}
