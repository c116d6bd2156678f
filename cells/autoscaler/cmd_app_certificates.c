/* cell app remove --data: deletes the certificates of the application's hosts. */
#include "cmd_app.h"

#include "secret.cell.h"

#include <cell/internal/policy.h>
#include <cell/internal/site.h>
#include <cell/internal/text.h>

/* A cell's use of a certificate. */
struct use {
	const char *cell, *host;
	uint64_t id;
};

struct uses {
	struct use *at;
	size_t n;
};

static int site_add(struct command *command, struct uses *uses, const char *cell,
		    const struct ops_site *site)
{
	const char *directory = *site->acme ? site->acme : ACME_DEFAULT;
	int err = 0;

	if (strcmp(directory, POLICY_ACME_OFF) == 0)
		return 0;
	for (size_t i = 0; !err && i < site->n_hosts; i++) {
		const struct use use = { .cell = cell,
					 .host = site->hosts[i],
					 .id = site_id(site->hosts[i], directory) };

		err = cell_append(command_call(command), uses->n, uses->at, use);
	}
	return err;
}

/* A deployment keeps its last release when it ends. */
static int deployment_add(struct command *command, struct uses *uses,
			  const struct deploy_deployment *wanted)
{
	struct deploy_grant grant;
	int err = deployment_grant(wanted->release, cell_arena(command_call(command)), &grant,
				   &command->error);

	for (size_t i = 0; !err && i < grant.n_bundles; i++) {
		const struct ops_declarations *all = grant.bundles[i].declarations;

		if (all && all->site)
			err = site_add(command, uses, wanted->cell, all->site);
	}
	return err;
}

/* OURS are the uses by the erased cells, and OTHERS those by cells that are deployed. */
static int uses_list(struct command *command, const struct ops_erasure *erasure,
		     struct uses *ours, struct uses *others)
{
	struct deploy_copies copies;
	int err = deployments_get(command, &copies);

	for (size_t i = 0; !err && i < copies.n_deployments; i++) {
		const struct deploy_deployment *wanted = &copies.deployments[i];

		if (!wanted->ended)
			err = deployment_add(command, others, wanted);
		else if (strings_have(erasure->programs, erasure->n_programs, wanted->cell))
			err = deployment_add(command, ours, wanted);
	}
	return err;
}

/* Why the certificate ID has to stay; or NULL. */
static const char *reason_to_keep(struct command *command, const struct erasing *erasing,
				  const struct uses *others, uint64_t id)
{
	for (size_t i = 0; i < others->n; i++)
		if (others->at[i].id == id)
			return command_text(command, "%s has that host, too",
					    others->at[i].cell);
	if (erasing->is_plain_member)
		return "only the servers have it; repeat the command on one of them";
	return NULL;
}

/* Delete the secret NAME if this node has it, and note that as ITEM. Other servers follow. */
static int secret_erase(struct command *command, struct erasing *erasing, const char *name,
			const char *item)
{
	const struct secret_edit edit = { .name = name, .removes = true };
	struct cell_call *call = command_call(command);
	struct secret_listing all;
	int err = secret_list(call, &all);

	for (size_t i = 0; !err && i < all.n_secrets; i++) {
		if (strcmp(all.secrets[i].name, name) != 0)
			continue;
		err = secret_change(call, &edit, &(struct secret_info){ 0 });
		(void)json_object_set_new(erasing->deleted, item, json_true());
	}
	if (err)
		return command_fail(command, err, "the %s: %s", item, cell_error(call)->text);
	return 0;
}

static int use_erase(struct command *command, struct erasing *erasing,
		     const struct uses *others, const struct use *use)
{
	const char *item = command_text(command, "certificate %s", use->host);
	const char *reason = reason_to_keep(command, erasing, others, use->id);
	int err;

	if (reason) {
		(void)json_object_set_new(erasing->kept, item, json_string(reason));
		return 0;
	}
	err = secret_erase(command, erasing,
			   command_text(command, SITE_CERTIFICATE_SECRET, use->id), item);
	if (err)
		return err;
	return secret_erase(command, erasing,
			    command_text(command, SITE_ORDER_SECRET, use->id),
			    command_text(command, "certificate order %s", use->host));
}

int certificates_erase(struct command *command, struct erasing *erasing)
{
	struct uses ours = { 0 }, others = { 0 };
	int err = uses_list(command, &erasing->erasure, &ours, &others);

	for (size_t i = 0; !err && i < ours.n; i++)
		err = use_erase(command, erasing, &others, &ours.at[i]);
	return err;
}
