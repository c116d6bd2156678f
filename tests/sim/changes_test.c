/*
 * Random edits, moves, reverts, undos and killed deploys against the planner. The developer
 * gives each thing an identity that the planner does not see, and follows the advice of each
 * refusal. Each thing must keep finding its own data, and no work may be left without a word.
 */
#include "../unit/autoscaler/planner_world.h"
#include "autoscaler/changes/planner.h"
#include "chance.h"

#include <cell/internal/text.h>
#include <stdio.h>

#define SEEDS      250
#define STEPS      40
#define THINGS_MAX (STEPS + 1)

static const char *const kinds[] = { "table", "topic", "bucket", "job", "signal" };

#define N_KINDS (sizeof kinds / sizeof *kinds)

/* One commit: the name of each thing, or NULL if it lacks that. */
struct source {
	const char *names[THINGS_MAX];
	const char *cells[2];
	const char *lines;
};

static struct history {
	unsigned seed, n_things, n_names;
	const char *kinds[THINGS_MAX];
	const char *homes[THINGS_MAX]; /* where its data is; NULL until it has some */
	struct source commits[STEPS + 1], releases[STEPS + 2];
	unsigned n_commits, n_releases;
	unsigned n_refusals, n_renames, n_moves; /* of all seeds */
} history;

#define text(...) cell_arena_printf(&world.arena, __VA_ARGS__)
#define claim(condition, said)                                                               \
	ck_assert_msg(condition, "seed %u: %s; it said: %s", history.seed, #condition, said)

static const char *name_make(unsigned thing, const char *cell, const char *base)
{
	const char *kind = history.kinds[thing];

	if (strcmp(kind, "topic") == 0)
		return text("topic %s", base);
	return text("%s %s/%s", kind, cell, base);
}

/* The index of the cell that has THING. */
static unsigned cell_of(const struct source *source, unsigned thing)
{
	const char *name = source->names[thing];

	return name && starts_with(item_path(name), text("%s/", source->cells[1]));
}

static struct items items_of(const struct source *source)
{
	struct strbuf all = strbuf_new(&world.arena);

	for (unsigned i = 0; i < 2; i++)
		strbuf_put(&all, "%s: table %s/base%u\n", source->cells[i], source->cells[i],
			   i);
	for (unsigned i = 0; i < history.n_things; i++)
		if (source->names[i])
			strbuf_put(&all, "%s: %s = id:4 m%u:t%u\n",
				   source->cells[cell_of(source, i)], source->names[i], i, i);
	return items_parse(strbuf_text(&all));
}

static struct source cell_rename(struct source source, unsigned cell)
{
	const char *name = text("c%u", ++history.n_names);

	for (unsigned i = 0; i < history.n_things; i++)
		if (source.names[i] && cell_of(&source, i) == cell)
			source.names[i] = name_make(i, name, item_base(source.names[i]));
	source.lines =
		text("%s[renamed] cell.%s = %s\n", source.lines, source.cells[cell], name);
	source.cells[cell] = name;
	return source;
}

/* Add, remove, rename or move a thing, rename a cell, or revert. Only a cell gets its line.
 */
static struct source source_edit(struct source source)
{
	const unsigned thing = (unsigned)draw(history.n_things + 1);
	const unsigned cell = cell_of(&source, thing);
	const char *base = text("n%u", ++history.n_names), **name = &source.names[thing];

	if (draw(5) == 0)
		return history.commits[draw(history.n_commits)];
	if (draw(6) == 0)
		source.lines = "";
	if (draw(10) == 0)
		return cell_rename(source, cell);
	if (thing == history.n_things) {
		history.kinds[history.n_things++] = kinds[draw(N_KINDS)];
		*name = name_make(thing, source.cells[0], base);
	} else if (*name && draw(3) == 0) {
		*name = NULL;
	} else if (*name && item_is(*name, "table") && draw(8)) {
		*name = name_make(thing, source.cells[!cell], item_base(*name));
	} else if (*name) {
		*name = name_make(thing, source.cells[cell], base);
	}
	return source;
}

/* The thing whose data the record has under ITEM. */
static unsigned thing_of(const struct planner *planner, const char *pattern)
{
	for (unsigned i = 0; i < history.n_things; i++) {
		const struct entry *entry =
			history.homes[i] ? entry_find(planner, history.homes[i]) : NULL;

		if (entry && item_matches(entry->stored.item, pattern))
			return i;
	}
	ck_abort_msg("seed %u: the %s has no data", history.seed, pattern);
	return 0;
}

/*
 * Write a line for the first refusal. A stale one for the same name gives way.
 * Returns the item that the next try must accept; or NULL.
 */
static const char *advice_follow(struct planner *planner, const char *said,
				 struct source *source)
{
	const char *advice = strstr(said, ":   [unused] "),
		   *option = strstr(said, ":   --accept ");
	char kind[16], name[16];
	struct strbuf lines = strbuf_new(&world.arena);
	char *old = text("%s", source->lines);
	const char *was, *now, *from = name, *to = "";
	unsigned thing;

	if (option)
		claim(sscanf(option, ":   --accept %15[^.].%15s", kind, name) == 2, said);
	else
		claim(advice && sscanf(advice, ":   [unused] %15s = %15s", kind, name) == 2,
		      said);
	thing = thing_of(planner, text("%s %s", kind, name));
	was = entry_find(planner, history.homes[thing])->stored.item;
	now = source->names[thing];
	if (option && !now)
		return text("%s %s", kind, name);
	if (now && !item_same_cell(planner, was, now)) {
		from = item_path(was);
		to = item_path(now);
		history.n_moves++;
	} else if (now) {
		to = item_base(now);
	}
	for (const char *line; (line = strsep(&old, "\n")) && *line;)
		if (!now || (!strstr(line, text(".%s =", from)) &&
			     !len_before(line, text("= %s", to))))
			strbuf_put(&lines, "%s\n", line);
	if (now)
		strbuf_put(&lines, "[renamed] %s.%s = %s\n", kind, from, to);
	else
		strbuf_put(&lines, "[unused] %s = %s\n", kind, name);
	source->lines = strbuf_text(&lines);
	history.n_refusals++;
	history.n_renames += now != NULL;
	return NULL;
}

static const char *home_of(struct planner *planner, const char *item)
{
	return entry_find(planner, item)->stored.names[0];
}

/* Each thing of SOURCE finds its own data, and gets some. Work goes only if the owner says
 * so. */
static void release_check(struct planner *planner, const struct source *source,
			  const char *said)
{
	const struct source *before = &history.releases[history.n_releases - 1];

	for (unsigned i = 0; i < history.n_things; i++) {
		const char *name = source->names[i], *was = before->names[i];
		const bool is_work = item_is(text("%s x", history.kinds[i]), "job") ||
				     item_is(text("%s x", history.kinds[i]), "signal");

		if (!name && was && !planner->goes_back)
			claim(planner->n_unused || (!is_work && strstr(said, item_base(was))),
			      said);
		if (!name)
			continue;
		if (history.homes[i])
			claim(strcmp(home_of(planner, name), history.homes[i]) == 0, said);
		else
			claim(!data_find(home_of(planner, name)), said);
		history.homes[i] = home_of(planner, name);
		data_put(history.homes[i], 1, is_work);
	}
}

static void release_run(struct source *source, bool goes_back)
{
	const char *accepted[THINGS_MAX + 1] = { 0 }, *said;
	struct planner planner;

	for (unsigned tries = 0;; tries++) {
		planner = planner_new(items_of(source), goes_back ? "" : source->lines);
		planner.goes_back = planner.is_forced = goes_back;
		for (unsigned i = 0; i < tries; i++)
			if (accepted[i])
				planner_accept(&planner, accepted[i]);
		said = planner_say(&planner);
		if (!planner_refuses(&planner))
			break;
		claim(tries < THINGS_MAX, said);
		accepted[tries] = advice_follow(&planner, said, source);
	}
	record_sign(&planner);
	/* A deploy that is killed, or rolled back, has signed its record. */
	if (draw(6) == 0)
		return;
	release_check(&planner, source, said);
	world.running = planner.next;
	history.releases[history.n_releases++] = *source;
}

static void seed_run(unsigned seed)
{
	struct source source = { .cells = { "shop", "feed" }, .lines = "" };

	world_begin();
	draw_state = seed;
	history = (struct history){ .seed = seed,
				    .n_commits = 1,
				    .n_releases = 1,
				    .commits = { source },
				    .releases = { source },
				    .n_refusals = history.n_refusals,
				    .n_renames = history.n_renames,
				    .n_moves = history.n_moves };
	release_run(&source, false);
	for (unsigned step = 0; step < STEPS; step++) {
		struct source back = history.releases[draw(history.n_releases)];

		if (draw(6) == 0) {
			release_run(&back, true);
			continue;
		}
		source = source_edit(source);
		release_run(&source, false);
		history.commits[history.n_commits++] = source;
	}
}

TEST(each_thing_keeps_its_data_through_10000_changes)
{
	for (unsigned seed = 1; seed <= SEEDS; seed++)
		seed_run(seed);
	ck_assert_uint_gt(history.n_renames, SEEDS);
	ck_assert_uint_gt(history.n_moves, SEEDS / 2);
	ck_assert_uint_gt(history.n_refusals, history.n_renames);
}
