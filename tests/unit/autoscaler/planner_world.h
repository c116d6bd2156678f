/* A mesh for the planner: its record, the release that runs, and data under stored names. */
#pragma once

#include "autoscaler/changes/planner.h"
#include "test.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/strbuf.h>

#define DATA_MAX 512

struct data {
	const char *item; /* the first name */
	struct amount amount;
};

static struct world {
	struct cell_arena arena;
	struct record_record record;
	struct items running;
	struct data data[DATA_MAX];
	size_t n_data;
	const char *doubt, *old_node, *unmoving_node, *old_blob_node; /* in each answer */
} world;

static inline void world_begin(void)
{
	cell_arena_deinit(&world.arena);
	world = (struct world){ .running.arena = &world.arena };
}

static inline struct data *data_find(const char *item)
{
	for (size_t i = 0; i < world.n_data; i++)
		if (strcmp(world.data[i].item, item) == 0)
			return &world.data[i];
	return NULL;
}

static inline void data_put(const char *item, uint64_t stored, uint64_t waiting)
{
	struct data *data = data_find(item);

	ck_assert_uint_lt(world.n_data, DATA_MAX);
	if (!data)
		data = &world.data[world.n_data++];
	*data = (struct data){ .item = item,
			       .amount = { .stored = stored, .waiting = waiting } };
}

static inline struct amount data_count(void *, const char *, const char *item)
{
	const struct data *data = item ? data_find(item) : NULL;
	struct amount amount = data ? data->amount : (struct amount){ 0 };

	amount.doubt = world.doubt;
	amount.old_node = world.old_node;
	amount.unmoving_node = world.unmoving_node;
	amount.old_blob_node = world.old_blob_node;
	return amount;
}

/* TEXT has lines of "CELL: ITEM = MEMBER MEMBER"; the part from '=' on is optional. */
static inline struct items items_parse(const char *text)
{
	struct items items = { .arena = &world.arena };
	char *rest = cell_arena_strdup(&world.arena, text);

	for (char *line; (line = strsep(&rest, "\n")) && *line;) {
		const char *cell = strsep(&line, ":");
		const char *own = cell_arena_printf(&world.arena, "cell %s", cell);
		char *members = strstr(line, " = ");
		struct item *item;

		if (members)
			*members = '\0';
		if (!items_find(&items, own))
			(void)items_add(&items, own, cell, "");
		item = items_add(&items, line + 1, cell, "celldb");
		members = members ? members + 3 : NULL;
		for (const char *member; (member = strsep(&members, " "));)
			*array_push(&world.arena, item->shape, item->n_shape) = member;
	}
	return items;
}

/* A planner for NEXT, with the LINES of the file shop.app. It is not resolved yet. */
static inline struct planner planner_new(struct items next, const char *lines)
{
	const char *text =
		cell_arena_printf(&world.arena, "[app]\ncells = shop\n%s\n", lines);
	struct cell_error err = { .code = 0 };
	struct planner planner = { .arena = &world.arena,
				   .application = "shop",
				   .file = "shop.app",
				   .env = "",
				   .running = world.running,
				   .next = next,
				   .count = data_count };
	struct app_file file;

	ck_assert_msg(app_file_parse("shop.app", text, strlen(text), &world.arena, &file,
				     &err) == 0,
		      "%s", err.text);
	planner.renamed = file.renamed;
	planner.n_renamed = file.n_renamed;
	planner.unused = file.unused;
	planner.n_unused = file.n_unused;
	planner_load(&planner, &world.record, NULL);
	return planner;
}

/* As --accept for ITEM, such as "job mail". */
static inline void planner_accept(struct planner *planner, const char *item)
{
	struct app_value *all =
		array_copy(&world.arena, planner->unused, planner->n_unused, 1, sizeof *all);

	all[planner->n_unused++] = (struct app_value){ .name = item };
	planner->unused = all;
}

/* Judge, and return all findings as a deploy would print them. */
static inline const char *planner_say(struct planner *planner)
{
	struct strbuf said = strbuf_new(&world.arena);

	planner_resolve(planner);
	planner_judge(planner);
	ck_assert(!planner->failed);
	for (size_t i = 0; i < planner->n_findings; i++) {
		const struct finding *it = &planner->findings[i];

		strbuf_put(&said, "%s%s\n", it->refuses ? "" : "warning: ", it->text);
		for (size_t k = 0; k < 2 && it->advice[k]; k++)
			strbuf_put(&said, "  %s\n", it->advice[k]);
	}
	return strbuf_text(&said);
}

/* The mesh gets the record of PLANNER, through its encoding. */
static inline void record_sign(struct planner *planner)
{
	struct record_record record = { 0 };

	planner_store(planner, &record);
	ck_assert_int_eq(message_decode(&world.arena, &record_record_type,
					message_encode(&world.arena, &record_record_type,
						       &record),
					&world.record, NULL),
			 0);
}

/* The names that a release would give its providers for ITEM, with blanks between them. */
static inline const char *names_of(struct planner *planner, const char *item)
{
	struct strbuf names = strbuf_new(&world.arena);
	struct ops_declarations version = { 0 };

	planner_declare(planner, &planner->next, &version);
	for (size_t i = 0; i < version.n_renamed; i++) {
		const struct ops_renamed *renamed = &version.renamed[i];

		for (size_t k = 0; strcmp(renamed->item, item) == 0 && k < renamed->n_names;
		     k++)
			strbuf_put(&names, "%s%s", k ? " " : "",
				   item_path(renamed->names[k]));
	}
	return strbuf_text(&names);
}
