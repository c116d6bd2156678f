/*
 * The cells that `cell dev` works on, and their state in the node. Each function that asks
 * the node opens a connection of its own, and waits for the answers.
 */
#pragma once

#include <cell/arena.h>
#include <cell/internal/command.h>
#include <cell/internal/manifest.h>

struct dev_cell {
	const char *name;
	const char *manifest, *folder; /* real paths */
	bool is_claimed;
	bool was_known;                 /* to the node, before we claimed it */
	struct cell_manifest_use *uses; /* of its last good build */
	size_t n_uses;
};

struct dev_cells {
	const char *name;  /* of the project or application */
	const char *app;   /* the path of NAME.app; NULL for a project */
	bool has_settings; /* that file has some */
	struct dev_cell *list;
	size_t n;
	struct cell_arena arena;
};

/*
 * Read what `cell build` would take into the zeroed CELLS, and change to its folder. Errors
 * are those of app_find_whole() and project_open(), with their text in COMMAND.
 */
int dev_cells_open(struct dev_cells *cells, struct command *command);
void dev_cells_close(struct dev_cells *cells);

/* Whether NAME is one of them. It may have been added since the last look. */
bool dev_cells_have(struct dev_cells *cells, const char *name);

/*
 * Look for new cells, and check that a build harms nobody. Their folders stay locked until
 * the process ends. CELL_ALREADY_EXISTS: another `cell dev` has one, or the node has another
 * cell of its name. CELL_FAILED_PRECONDITION: one is deployed.
 */
int dev_cells_claim(struct dev_cells *cells, struct cell_error *err);

/* End the node's attempts to start them. Returns whether an instance of one is ready. */
bool dev_cells_give_up(const struct dev_cells *cells);

/* Remember which cells they may call now. */
void dev_cells_note_uses(struct dev_cells *cells);

/* One to which CELL has lost a channel, or NULL. A saved manifest counts at once. */
const char *dev_cell_lost_use(const struct dev_cell *cell, uint8_t *ret_channel);

/* Where their routes are, in ARENA; NULL if they have none. */
const char *dev_cells_address(const struct dev_cells *cells, struct cell_arena *arena);

/* Stop CELL; with FORGETS, for good. Does nothing if the name is another cell's by now. */
int dev_cell_stop(const struct dev_cell *cell, bool forgets, struct cell_error *err);
