/* cell db commits: the recent commits of a table, to find the one that was a mistake. */
#include "history.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/rfc3339.h>

#define LIMIT_DEFAULT 20

struct commit {
	uint64_t number;
	cell_time at;
	uint64_t inserted, updated, deleted;
	const char *others; /* tables, with commas between them */
};

struct listing {
	struct command *command;
	const struct options *options;
	cell_time since;
	struct cell_arena arena;
	struct commit *commits;
	size_t n;
};

static uint64_t commit_rows(const struct commit *commit)
{
	return commit->inserted + commit->updated + commit->deleted;
}

static int change_count(struct listing *listing, const struct celldb_logged_change *change)
{
	struct commit *commit = listing->n ? &listing->commits[listing->n - 1] : NULL;

	if (!commit || commit->number != change->commit) {
		commit = array_push(&listing->arena, listing->commits, listing->n);
		if (!commit)
			return -ENOMEM;
		*commit = (struct commit){ .number = change->commit,
					   .at = change->at_us,
					   .others = "" };
	}
	if (*change->other_table)
		commit->others =
			cell_arena_printf(&listing->arena, "%s%s%s", commit->others,
					  *commit->others ? "," : "", change->other_table);
	else if (!change->has_before)
		commit->inserted++;
	else if (!change->has_after)
		commit->deleted++;
	else
		commit->updated++;
	return commit->others ? 0 : -ENOMEM;
}

static int on_item(void *userdata, const struct celldb_history_item *item)
{
	struct listing *listing = userdata;

	if (item->n_tables && item->tables->kept_after_us > listing->since)
		command_note(listing->command, "%s",
			     db_history_reach(listing->command, item->tables));
	for (size_t i = 0; i < item->n_changes; i++)
		if (change_count(listing, &item->changes[i]) < 0)
			return command_fail(listing->command, -ENOMEM,
					    "no memory for so many commits");
	return 0;
}

/* Keep the newest commits that are large enough. */
static void commits_narrow(struct listing *listing)
{
	const struct options *options = listing->options;
	const uint64_t limit = options->limit == UINT64_MAX ? LIMIT_DEFAULT : options->limit;
	size_t n = 0;

	for (size_t i = 0; i < listing->n; i++)
		if (commit_rows(&listing->commits[i]) >= options->min_rows)
			listing->commits[n++] = listing->commits[i];
	listing->n = n;
	if (n == 0)
		command_note(listing->command, "no commits");
	if (n <= limit)
		return;
	command_note(listing->command,
		     "the newest %" PRIu64 " of %zu commits; see --limit and --min-rows",
		     limit, n);
	listing->commits += n - limit;
	listing->n = limit;
}

static int commits_print_json(const struct listing *listing)
{
	json_t *list = json_array();
	char at[TEXT_TIME_SIZE];

	for (size_t i = 0; i < listing->n; i++) {
		const struct commit *it = &listing->commits[i];
		json_t *others = json_array();

		for (const char *name = it->others; *name; name += strspn(name, ",")) {
			const size_t len = strcspn(name, ",");

			(void)json_array_append_new(others, json_stringn(name, len));
			name += len;
		}
		(void)json_array_append_new(list,
					    json_pack("{sI ss sI sI sI so}", "commit",
						      (json_int_t)it->number, "time",
						      time_print(at, it->at), "inserted",
						      (json_int_t)it->inserted, "updated",
						      (json_int_t)it->updated, "deleted",
						      (json_int_t)it->deleted, "other_tables",
						      others));
	}
	return command_json(listing->command, list);
}

static void commits_print(const struct listing *listing)
{
	static const struct out_column columns[] = {
		{ "COMMIT", .is_right = true },
		{ .title = "TIME" },
		{ "INSERTED", .is_right = true },
		{ "UPDATED", .is_right = true },
		{ "DELETED", .is_right = true },
		{ "OTHER TABLES", .may_shrink = true },
		{ 0 },
	};
	struct out_table *table = out_table_new(columns);
	char at[TEXT_TIME_SIZE];

	for (size_t i = 0; i < listing->n; i++) {
		const struct commit *it = &listing->commits[i];

		out_cell(table, OUT_PLAIN, "%" PRIu64, it->number);
		out_cell(table, OUT_PLAIN, "%s", time_print(at, it->at));
		out_cell(table, OUT_PLAIN, "%" PRIu64, it->inserted);
		out_cell(table, OUT_PLAIN, "%" PRIu64, it->updated);
		out_cell(table, OUT_PLAIN, "%" PRIu64, it->deleted);
		out_cell(table, OUT_PLAIN, "%s", *it->others ? it->others : "-");
	}
	out_table_print(table, &listing->command->out);
	out_table_free(table);
}

int db_commits(struct command *command, const struct options *options)
{
	struct listing listing = { .command = command, .options = options };
	struct celldb_history_request request = { .without_rows = true };
	int r = db_history_name_tables(command, &request);

	if (r == 0 && options->since)
		r = db_moment_parse(command, "--since", options->since, &listing.since);
	if (r < 0)
		return r;
	request.after_us = listing.since;
	cell_arena_init(&listing.arena, 0);
	r = db_history_each(command, &request, on_item, &listing);
	if (r == 0)
		commits_narrow(&listing);
	if (r == 0 && command->is_json)
		r = commits_print_json(&listing);
	else if (r == 0)
		commits_print(&listing);
	cell_arena_deinit(&listing.arena);
	return r;
}
