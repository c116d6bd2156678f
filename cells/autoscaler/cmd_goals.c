/* From the marks of a version's methods to the goals of its placement. */
#include "cmd_check.h"

#include "place_marks.cell.h"

#include <cell/internal/descriptor.h>
#include <cell/internal/steer_marks.h>

/* Of one method. A missing mark has its defaults. */
struct method_marks {
	const char *name;
	struct place_near near;
	struct place_budget budget;
	struct place_prefer prefer;
	struct place_spread spread;
};

struct draft {
	struct deploy_goals goals;
	struct deploy_budget budgets[DEPLOY_NEAR_DATA + 1];
};

static int marks_read(struct command *command, struct part method, struct method_marks *it)
{
	const struct descriptor_marks marks =
		descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS);
	struct cell_arena *arena = cell_arena(command_call(command));
	struct cell_error *err = &command->error;

	if (descriptor_text(method, DESCRIPTOR_NAME, arena, &it->name, err) < 0 ||
	    descriptor_decode_mark(marks, MARK_NEAR, &place_near_type, &it->near, arena,
				   err) < 0 ||
	    descriptor_decode_mark(marks, MARK_BUDGET, &place_budget_type, &it->budget, arena,
				   err) < 0 ||
	    descriptor_decode_mark(marks, MARK_PREFER, &place_prefer_type, &it->prefer, arena,
				   err) < 0 ||
	    descriptor_decode_mark(marks, MARK_SPREAD, &place_spread_type, &it->spread, arena,
				   err) < 0)
		return cell_wrap(err, err->code, "the marks of a method");
	return 0;
}

static void budget_add(const struct method_marks *marks, struct draft *draft)
{
	struct deploy_budget budget = { .method = marks->name,
					.limit_us = marks->budget.ms * UINT64_C(1000) };
	size_t i = 0;

	if (marks->near.data[0])
		budget.near = DEPLOY_NEAR_DATA;
	else if (marks->near.caller)
		budget.near = DEPLOY_NEAR_CALLER;
	while (i < draft->goals.n_budgets && draft->budgets[i].near != budget.near)
		i++;
	if (i == draft->goals.n_budgets)
		draft->budgets[draft->goals.n_budgets++] = budget;
	else if (budget.limit_us < draft->budgets[i].limit_us)
		draft->budgets[i] = budget;
}

static int spread_add(struct command *command, const struct version *version,
		      const struct method_marks *marks, struct deploy_goals *goals)
{
	const struct place_spread *spread = &marks->spread;

	if (!spread->count && !spread->label[0])
		return 0;
	if (!spread->count || !spread->label[0] || spread->count > DEPLOYMENT_COUNT_MAX)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"the spread of %s needs a label, and a count from 1 to %d",
			marks->name, DEPLOYMENT_COUNT_MAX);
	if (goals->spread_count && strcmp(goals->spread_label, spread->label) != 0)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"%s spreads by '%s', and another method by '%s'; a cell spreads by one label",
			marks->name, spread->label, goals->spread_label);
	if (version->policy.singleton && spread->count > 1)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s has a spread, but %s is a singleton", marks->name,
				    version->bundle.cell);
	goals->spread_label = spread->label;
	if (spread->count > goals->spread_count)
		goals->spread_count = spread->count;
	return 0;
}

static int table_add(struct command *command, const struct version *version,
		     const struct method_marks *marks, struct deploy_goals *goals)
{
	char *name = command_text(command, "%s", marks->near.data), *path;
	const struct deploy_table_name table = { .store = marks->near.store[0]
								  ? marks->near.store
								  : version->bundle.cell,
						 .name = name };

	if (!name[0])
		return 0;
	if (!steer_data_split(name, &path))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s is near '%s'; write TABLE:{FIELD}", marks->name,
				    name);
	for (size_t i = 0; i < goals->n_tables; i++)
		if (strcmp(goals->tables[i].store, table.store) == 0 &&
		    strcmp(goals->tables[i].name, name) == 0)
			return 0;
	return cell_append(command_call(command), goals->n_tables, goals->tables, table);
}

static int service_add(struct command *command, const struct version *version,
		       struct part service, struct draft *draft)
{
	descriptor_walk(method, service, DESCRIPTOR_SERVICE_METHOD) {
		struct method_marks marks;
		int err = marks_read(command, method, &marks)
			?: spread_add(command, version, &marks, &draft->goals)
			?: table_add(command, version, &marks, &draft->goals);

		if (err)
			return err;
		if (marks.budget.ms)
			budget_add(&marks, draft);
		draft->goals.prefers_cost |= marks.prefer.cost;
	}
	return 0;
}

int goals_read(struct command *command, struct version *version)
{
	struct draft *draft = command_alloc(command, sizeof *draft);
	struct deploy_goals *goals = &draft->goals;
	struct ops_schema_report schema;
	struct program program;
	struct part set, service;
	int err = program_read(command, &version->bundle, &program);

	/* The release warns of a program that tells no schema. */
	if (err || program_describe(command, &program, &schema, &(struct cell_error){ 0 }))
		return err;
	*goals = (struct deploy_goals){ .spread_label = "", .budgets = draft->budgets };
	set = descriptor_of(schema.file_descriptor_set, schema.n_file_descriptor_set);
	for (size_t i = 0; !err && i < schema.n_services; i++)
		if (descriptor_lookup(set, DESCRIPTOR_FILE_SERVICE, schema.services[i],
				      &service))
			err = service_add(command, version, service, draft);
	if (goals->prefers_cost || goals->spread_count || goals->n_budgets || goals->n_tables)
		version->policy.goals = goals;
	return err;
}

static uint32_t spread_of(const struct deploy_policy *policy)
{
	return policy->goals ? policy->goals->spread_count : 0;
}

void goals_set_count(const struct deploy_deployment *wanted, const struct version *version,
		     struct deploy_order *order)
{
	const uint32_t spread = spread_of(&version->policy);
	uint32_t base = 1, before = 0;

	if (wanted) {
		base = wanted->base_count ?: wanted->count;
		before = spread_of(revision_wanted(wanted)->policy);
	}
	if (order->has_count || version->policy.scaling || (wanted && wanted->scaling) ||
	    !base || spread == before)
		return;
	/* The owner may have chosen a count below the present spread. */
	if (wanted && !wanted->base_count && (base >= spread || before > spread))
		return;
	order->has_count = true;
	order->count = spread > base ? spread : base;
	order->base_count = base;
}
