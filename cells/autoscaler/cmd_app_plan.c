/* cell deploy --plan: what a prepared change would do. */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"
#include "cmd_exec.h"
#include "cmd_owners.h"

#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

struct plan {
	struct command *command;
	json_t *rows;
	const char *cell;
	struct planner *planner;
};

/* Add a row if WHAT changes from NOW to NEXT. NULL means that it is absent. */
static void plan_add(struct plan *plan, const char *what, const char *now, const char *next)
{
	if (now == next || (now && next && strcmp(now, next) == 0))
		return;
	(void)json_array_append_new(plan->rows,
				    json_pack("{s:s, s:s, s:s?, s:s?}", "cell", plan->cell,
					      "what", what, "now", now, "next", next));
}

static const char *or_null(const char *text)
{
	return text && *text ? text : NULL;
}

static void count_add(struct plan *plan, const struct step *step)
{
	const struct deploy_deployment *before = step->before;
	const char *now = NULL, *next = "1";

	if (before && !step->order.has_count)
		return;
	if (before && before->scaling)
		now = "auto";
	else if (before)
		now = command_text(plan->command, "%u", before->count);
	if (step->order.has_count)
		next = command_text(plan->command, "%u", step->order.count);
	else if (step->version.policy.scaling)
		next = "auto";
	plan_add(plan, "instances", now, next);
}

static const char *list_text(struct plan *plan, const char *const *words, size_t n)
{
	struct strbuf text = strbuf_new(cell_arena(command_call(plan->command)));

	for (size_t i = 0; i < n; i++)
		strbuf_put(&text, "%s%s", i ? "," : "", words[i]);
	return or_null(strbuf_text(&text));
}

static void placement_add(struct plan *plan, const struct step *step)
{
	static const struct deploy_placement anywhere = { .node = "" };
	const struct deploy_placement *now = &anywhere, *next = step->order.placement;

	if (step->before)
		now = step->before->placement;
	plan_add(plan, "node", or_null(now->node), or_null(next->node));
	plan_add(plan, "labels", list_text(plan, now->labels, now->n_labels),
		 list_text(plan, next->labels, next->n_labels));
}

static const char *spread_text(struct plan *plan, const struct deploy_goals *goals)
{
	if (!goals || !goals->spread_count)
		return NULL;
	return command_text(plan->command, "%s, %u", goals->spread_label, goals->spread_count);
}

static const char *prefer_text(const struct deploy_goals *goals)
{
	return goals && goals->prefers_cost ? "cost" : NULL;
}

static void goals_add(struct plan *plan, const struct step *step)
{
	const struct deploy_goals *now = NULL, *next = step->version.policy.goals;

	if (step->before)
		now = revision_wanted(step->before)->policy->goals;
	plan_add(plan, "spread", spread_text(plan, now), spread_text(plan, next));
	plan_add(plan, "prefer", prefer_text(now), prefer_text(next));
}

/* The value in APPLICATION of the setting that LINE, "NAME=VALUE", is about; or NULL. */
static const char *setting_find(const struct deploy_application *application,
				const char *line)
{
	size_t len = strcspn(line, "=") + 1;

	for (size_t i = 0; i < application->n_settings; i++)
		if (strncmp(application->settings[i], line, len) == 0)
			return application->settings[i] + len;
	return NULL;
}

static const char *setting_key(struct plan *plan, const char *line)
{
	const char *prefix = starts_with(line, APP_VARIABLE_PREFIX) ? "" : "config.";

	return command_text(plan->command, "%s%.*s", prefix, (int)strcspn(line, "="), line);
}

static void application_add(struct plan *plan, const struct step *step)
{
	static const struct deploy_application none = { 0 };
	const struct deploy_application *now = &none, *next = &none;

	if (step->before && application_of(step->before))
		now = application_of(step->before);
	if (step->version.policy.application)
		next = step->version.policy.application;
	plan_add(plan, "application", now->name, next->name);
	plan_add(plan, "env", or_null(now->env), or_null(next->env));
	plan_add(plan, "host", or_null(now->host), or_null(next->host));
	for (size_t i = 0; i < next->n_settings; i++)
		plan_add(plan, setting_key(plan, next->settings[i]),
			 setting_find(now, next->settings[i]),
			 setting_find(next, next->settings[i]));
	for (size_t i = 0; i < now->n_settings; i++)
		if (!setting_find(next, now->settings[i]))
			plan_add(plan, setting_key(plan, now->settings[i]),
				 setting_find(now, now->settings[i]), NULL);
}

static void sharing_add(struct plan *plan, const struct step *step)
{
	const struct ownership *ownership = step->o.changes->ownership;
	const struct record_usage *now = ownership_usage_now(ownership, step->cell);
	const struct record_usage *next = ownership_usage_next(ownership, step->cell);

	plan_add(plan, "private", now->is_private ? "yes" : NULL,
		 next->is_private ? "yes" : NULL);
	plan_add(plan, "shares", list_text(plan, now->shares, now->n_shares),
		 list_text(plan, next->shares, next->n_shares));
}

/* A first deploy has nothing to compare its rights with. */
static void rights_add(struct plan *plan, const struct step *step)
{
	const struct registry_bundle *next = &step->version.bundle;
	const struct deploy_deployment *before = step->before;
	struct changes *changes = step->o.changes;

	if (step->o.predecessor)
		before = step->o.predecessor->deployment;
	for (size_t p = 0; before && p < before->n_history; p++) {
		const struct deploy_past *now = &before->history[p];

		if (now->revision->number != before->stable)
			continue;
		for (size_t i = 0; i < next->n_rights; i++)
			if (!changes_had_right(changes, now->rights, now->n_rights,
					       next->rights[i]))
				plan_add(plan, "right (needs --grant)", NULL,
					 next->rights[i]);
		for (size_t i = 0; i < now->n_rights; i++)
			if (!changes_had_right(changes, next->rights, next->n_rights,
					       now->rights[i]))
				plan_add(plan, "right", now->rights[i], NULL);
	}
}

static const char *detail_of(const struct declared *item)
{
	if (!item)
		return NULL;
	return *item->detail ? item->detail : "declared";
}

/* Whether fates_add() tells of DECLARED, which comes or goes, as a rename. */
static bool is_renamed(const struct plan *plan, const char *declared)
{
	for (size_t i = 0; i < plan->planner->n_entries; i++) {
		const struct entry *entry = plan->planner->entries[i];

		if (entry->former_name && (item_matches(entry->former_name, declared) ||
					   item_matches(entry->stored.item, declared)))
			return true;
	}
	return false;
}

static void declarations_add(struct plan *plan, const struct step *step)
{
	struct declared_list now = { .is_known = true }, next = { .is_known = true };

	if (!step->ends && !step->order.release)
		return;
	if (step->before)
		now = declared_list(plan->command, step->before->release,
				    revision_wanted(step->before)->bundle);
	if (!step->ends)
		next = declared_list(plan->command, step->order.release,
				     step->version.bundle.hash);
	if (!now.is_known || !next.is_known) {
		command_note(
			plan->command,
			"warning: a version of %s does not tell what it declares, so the plan "
			"lacks that",
			step->cell);
		return;
	}
	for (const struct declared *is = next.items; is < next.items + next.n; is++) {
		const struct declared *was = declared_find(&now, is->name);
		const char *detail = detail_of(is);

		if (was && was->digest != is->digest && strcmp(was->detail, is->detail) == 0)
			detail = "changed";
		if (was || !is_renamed(plan, is->name))
			plan_add(plan, is->name, detail_of(was), detail);
	}
	for (const struct declared *was = now.items; was < now.items + now.n; was++)
		if (!declared_find(&next, was->name) && !is_renamed(plan, was->name))
			plan_add(plan, was->name, detail_of(was), NULL);
}

static void tables_add(struct plan *plan, const struct step *step)
{
	const struct planned cell = { .wanted = step->before,
				      .version = &step->version,
				      .order = &step->order };
	const struct planned_changes all = table_changes_list(plan->command, &cell);

	for (const struct planned_change *it = all.at; it < all.at + all.n; it++)
		plan_add(plan,
			 command_text(plan->command, "table %s%s", it->table,
				      it->is_final ? " (cannot be undone)" : ""),
			 or_null(it->rows), it->text);
}

static void before_add(struct plan *plan, const struct step *step)
{
	const struct before before = { .o = &step->o,
				       .version = &step->version,
				       .order = &step->order };
	const char *const *words;

	if (before_find(plan->command, &before, &words) == 0 && words)
		plan_add(plan, "before", NULL, before_text(plan->command, words));
}

static void step_add(struct plan *plan, const struct step *step)
{
	const char *now = NULL;

	plan->cell = step->cell;
	if (step->before)
		now = bundle_text(plan->command, revision_wanted(step->before)->bundle);
	if (step->ends) {
		plan_add(plan, "bundle", now, NULL);
		declarations_add(plan, step);
		return;
	}
	plan_add(plan, "bundle", now, bundle_text(plan->command, step->version.bundle.hash));
	before_add(plan, step);
	count_add(plan, step);
	placement_add(plan, step);
	goals_add(plan, step);
	application_add(plan, step);
	sharing_add(plan, step);
	declarations_add(plan, step);
	if (step->order.release)
		tables_add(plan, step);
	rights_add(plan, step);
	if (step->version.policy.goals)
		goals_warn_ahead(plan->command, step->before, &step->version, &step->order);
}

/* Describe the release's effect on the data of ENTRY. NULL if it has none. */
static const char *fate_text(struct plan *plan, const struct entry *entry)
{
	if (entry->former_name)
		return command_text(plan->command, "renamed to %s", item_path(entry->stored.item));
	if (entry->former_cell)
		return command_text(plan->command, "moved from %s", entry->former_cell);
	if (entry->running && entry_is_unused(entry) && !item_is(entry->stored.item, "cell"))
		return "unused, and kept";
	return NULL;
}

static void fates_add(struct plan *plan)
{
	for (size_t i = 0; i < plan->planner->n_entries; i++) {
		struct entry *entry = plan->planner->entries[i];
		const char *item = entry->former_name ?: entry->stored.item;
		const char *fate = fate_text(plan, entry), *data;
		struct amount amount;

		if (!fate)
			continue;
		amount = entry_count(plan->planner, entry);
		data = or_null(amount_text(plan->planner, item, amount)) ?: amount.doubt;
		plan->cell = entry->stored.cell;
		if (data || entry->next)
			plan_add(plan, command_text(plan->command, "data of %s", item), data, fate);
	}
}

int plan_show(struct command *command, const struct change *change)
{
	static const struct show listing = {
		.rows = "changes",
		.columns = { { "cell", .style = OUT_BOLD },
			     { .key = "what" },
			     { "now", .may_shrink = true },
			     { "next", .may_shrink = true } },
		.none = "nothing would change",
	};
	struct plan plan = { .command = command,
			     .rows = json_array(),
			     .planner = &change->changes->planner };

	for (size_t i = 0; i < change->n_steps; i++)
		step_add(&plan, &change->steps[i]);
	fates_add(&plan);
	return show_json(command, json_pack("{s:o}", "changes", plan.rows), &listing);
}

int plan_version(struct command *command, const struct options *o,
		 const struct version *version)
{
	struct step step = { .cell = version->bundle.cell, .version = *version, .o = *o };
	struct change change = { .name = step.cell, .steps = &step, .n_steps = 1 };

	return change_prepare(command, &change) ?: change_check_door(command, &change) ?: plan_show(command, &change);
}
