#include "copy.h"
#include "members.h"
#include "own.h"

#include <cell/cell.h>
#include <cell/internal/alert.h>
#include <cell/internal/deployment.h>
#include <cell/internal/held.h>
#include <cell/internal/node.h>
#include <cell/internal/state_file.h>
#include <cell/internal/text.h>

#define DEPLOYMENTS "state/nucleus/" DEPLOYMENT_FOLDER "/"

struct search {
	struct copy_plan *plan;
	struct command *command;
};

static void key_add(json_t *set, const char *key)
{
	(void)json_object_set_new(set, key, json_true());
}

static void sender_add(struct copy_plan *plan, const struct facts *facts)
{
	const char *text = facts_get(facts, "copy", "sends");

	if (text)
		key_add(plan->senders, text);
}

static void rights_note(struct search *search, const char *cell,
			const struct deploy_past *past)
{
	for (size_t i = 0; i < past->n_rights; i++) {
		const char *host = text_after(past->rights[i], "hosts ");

		if (host)
			key_add(search->plan->senders,
				command_text(search->command, "requests of %s to %s", cell,
					     host));
		if (strcmp(past->rights[i], "network host") == 0)
			key_add(search->plan->senders,
				command_text(search->command,
					     "all that %s sends with its own network", cell));
	}
}

/* The nucleus skips a damaged file, too. */
static void deployment_note(struct search *search, const char *file, size_t len)
{
	struct cell_arena *arena = cell_arena(command_call(search->command));
	struct deploy_deployment deployment;
	struct deploy_kept kept;
	struct cell_error unread;
	struct cell_bytes body;

	if (state_file_body(DEPLOYMENT_FILE_HEAD, file, len, &body, &unread) ||
	    message_decode(arena, &deploy_kept_type, body, &kept, &unread) ||
	    deployment_decode(arena,
			      (struct cell_bytes){ kept.n_deployment, kept.deployment },
			      &deployment, &unread) ||
	    deployment.ended)
		return;
	for (size_t i = 0; i < deployment.n_revisions; i++) {
		const struct deploy_application *app =
			deployment.revisions[i].policy->application;

		if (app && *app->env)
			key_add(search->plan->envs, app->env);
	}
	for (size_t i = 0; i < deployment.n_history; i++)
		rights_note(search, deployment.cell, &deployment.history[i]);
}

/* Servers may differ while a release is on its way. A damaged mark holds all. */
static void mark_note(struct copy_plan *plan, char *text)
{
	char *end = strchr(text, '\n');

	if (end)
		*end = '\0';
	if (!end || !held_has(text, HELD_COPY) ||
	    (*plan->held && strcmp(plan->held, text) != 0))
		plan->held = HELD_ALL;
	else
		plan->held = text;
}

static int member_note(void *userdata, struct archive *archive, const char *name, size_t size)
{
	struct search *search = userdata;
	const struct facts *facts = own_cell_of(name);
	const bool is_mark = strcmp(name, "state/" HELD_FILE) == 0;
	const bool is_address = own_names_server(facts, name);
	const bool is_used = size || strcmp(base_name(name), CELL_DEPLOYED_FILE) == 0;
	char *text;

	if (is_address || (!facts_get(facts, "copy", "own") && is_used))
		sender_add(search->plan, facts);
	if (size > DEPLOYMENT_FILE_MAX ||
	    (!is_mark && !is_address && !starts_with(name, DEPLOYMENTS)))
		return ARCHIVE_OK;
	text = command_alloc(search->command, size + 1);
	if (archive_read_data(archive, text, size) != (ssize_t)size)
		return ARCHIVE_FATAL;
	if (is_mark)
		mark_note(search->plan, text);
	else if (is_address)
		key_add(search->plan->digests,
			own_digest(search->command, facts, text, size));
	else
		deployment_note(search, text, size);
	return ARCHIVE_OK;
}

static bool env_differs(const struct copy_plan *plan, const char *env)
{
	return env &&
	       (json_object_size(plan->envs) != 1 || !json_object_get(plan->envs, env));
}

int copy_plan_make(struct copy_plan *ret, struct command *command,
		   const struct backup_options *options, int fd, const json_t *contents)
{
	struct search search = { .plan = ret, .command = command };

	*ret = (struct copy_plan){ .held = "",
				   .own = json_object(),
				   .digests = json_object(),
				   .envs = json_object(),
				   .senders = json_object() };
	if (!members_visit(fd, contents, member_note, &search))
		return command_fail(command, CELL_DATA_LOSS,
				    "cannot search the backup for its settings");
	if (options->same_node || options->same_mesh)
		return 0;
	ret->makes_copy = options->copy || env_differs(ret, command->opts.common.env);
	if (!ret->makes_copy && options->with_secrets)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--with-secrets is for a copy: add --copy");
	if (!ret->makes_copy)
		return 0;
	if (*ret->held)
		backup_warn(
			command,
			"this is the backup of a copy, so the new one gets its servers for mail, InfluxDB and Mixpanel; set others before you release those");
	ret->held = HELD_ALL;
	key_add(ret->own, ALERT_SETTING);
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (facts_have(it, "copy", "own", "settings") ||
		    (facts_have(it, "copy", "own", "state") && !options->with_secrets))
			key_add(ret->own, it->name);
	return 0;
}

void copy_plan_deinit(struct copy_plan *plan)
{
	json_decref(plan->own);
	json_decref(plan->digests);
	json_decref(plan->envs);
	json_decref(plan->senders);
}

void copy_plan_announce(const struct copy_plan *plan, struct command *command)
{
	char plain[CELL_ERROR_TEXT_MAX];
	const char *text;
	json_t *value;

	if (plan->makes_copy) {
		command_note(
			command,
			"this makes a copy: it sends nothing, and gets none of the original's outside servers");
		return;
	}
	if (*plan->held && strcmp(plan->held, HELD_COPY) != 0) {
		command_note(command, "this is the backup of a copy, whose holds stay");
		return;
	}
	if (!json_object_size(plan->senders))
		return;
	command_note(command,
		     "without --copy this will go out, unless you have set another server:");
	json_object_foreach(plan->senders, text, value)
		command_note(command, "  %s", out_plain(plain, sizeof plain, text));
}
