/*
 * A program of an earlier release knows no origins. So its commit may store other times and
 * random values than it has read behind triggers. That must not fail, but health warns of it.
 */
#include "inside.h"

#include "../rules_inside.h"

#include <cell/internal/clock.h>
#include <ops_running.cell.h>

/* The warning stays so long after the last such commit. */
#define WARN_MS (10 * 60 * 1000)

struct driver_misread {
	struct driver_misread *next;
	uint64_t instance, at_ms;
	char *program, *text;
};

/* A program that was started by hand has no name, so its store stands for it. */
void driver_misread_note(struct cell_call *call, struct driver *driver,
			 const struct table_table_ref *table)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const char *program = *peer->cell ? peer->cell : table->store;
	const char *text = cell_arena_printf(
		cell_arena(call),
		"%s has read other values of table %s/%s than its commit stored; build it again",
		program, table->store, table->name);
	struct driver_misread *it = driver->misreads;

	if (!text)
		return;
	while (it && strcmp(it->text, text) != 0)
		it = it->next;
	if (!it) {
		it = calloc(1, sizeof *it + strlen(program) + strlen(text) + 2);
		if (!it)
			return;
		it->program = (char *)(it + 1);
		it->text = stpcpy(it->program, program) + 1;
		(void)stpcpy(it->text, text);
		it->next = driver->misreads;
		driver->misreads = it;
	}
	it->instance = *peer->cell ? peer->instance : 0;
	it->at_ms = clock_ms(CLOCK_MONOTONIC);
}

/* Whether its program runs here, but only in other instances. */
static bool is_replaced(const struct driver_misread *it, const struct running_tables *uses)
{
	bool runs = false;

	for (size_t i = 0; it->instance && i < uses->n_tables; i++) {
		const struct running_table *use = &uses->tables[i];

		if (use->instance == it->instance)
			return false;
		runs |= use->instance && strcmp(use->program, it->program) == 0;
	}
	return runs;
}

int driver_misreads_warn(struct cell_call *call, const struct driver *driver,
			 struct ops_comparison *out)
{
	struct running_tables uses = { 0 };
	int r = driver->misreads ? rules_uses_read(call, &uses) : 0;

	for (const struct driver_misread *it = driver->misreads; !r && it; it = it->next) {
		const struct ops_table_warning warning = { .store = it->program,
							   .engine = driver->provider.cell,
							   .text = it->text };

		if (clock_ms(CLOCK_MONOTONIC) - it->at_ms < WARN_MS &&
		    !is_replaced(it, &uses))
			r = cell_append(call, out->n_warnings, out->warnings, warning);
	}
	return r;
}

void driver_misreads_deinit(struct driver *driver)
{
	for (struct driver_misread *it; (it = driver->misreads);) {
		driver->misreads = it->next;
		free(it);
	}
}
