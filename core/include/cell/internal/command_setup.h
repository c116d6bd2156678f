/*
 * Where a node lives on this machine, and making the place for one.
 */
#pragma once

#include <cell/error.h>
#include <limits.h>
#include <stdbool.h>

/* Bytes of a node's name and its NUL. */
#define SETUP_NAME_SIZE 64

struct setup {
	char rundir[PATH_MAX];
	char statedir[PATH_MAX];
	char conf[PATH_MAX]; /* node.conf, where it lasts: the run directory may have a link
				to it */
	bool has_node;       /* something listens there */
	bool is_made;        /* node.conf was there already */
	bool is_state_given; /* the owner has chosen the state directory */
	bool is_conf_in_state;
	bool is_volatile; /* the state directory is lost at the next boot */
};

/*
 * Decide on the directories: $CELL_RUNDIR or the search of cell(1); STATEDIR (may be NULL),
 * $CELL_STATEDIR, or what belongs to that run directory. Makes nothing.
 */
int setup_find(struct setup *setup, const char *statedir, struct cell_error *err);

/*
 * Choose the place of node.conf again, for a node that is about to start. In the FOREGROUND,
 * as in a container, no run directory is taken to last.
 */
int setup_find_for_start(struct setup *setup, bool is_foreground, struct cell_error *err);

/*
 * Move what the node kept in a run directory below /tmp, its state and its node.conf, to
 * where it lasts. What cannot be moved stays, and stays in use. For a node that does not run.
 */
void setup_move(struct setup *setup);

/*
 * Make the run directory (0700) and its node.conf, whatever of the two is missing. NAME is
 * the node's name, or NULL for the host's.
 */
int setup_make(struct setup *setup, const char *name, struct cell_error *err);

/* Make the state directory (0700), and the node's own folder in it. */
int setup_make_own_folder(const struct setup *setup, struct cell_error *err);

/* The name that node.conf gives the node; false if it gives none. */
bool setup_conf_name(const struct setup *setup, char out[SETUP_NAME_SIZE]);

/* Whether node.conf is as setup_make() writes it without a name. */
bool setup_conf_is_default(const struct setup *setup);

/* The line `server = ADDRESS` in the TEXT of a node.conf, or NULL. */
const char *setup_server_line(char *text);

/* Set KEY under [node] in node.conf to a short VALUE. The rest stays as it is. */
int setup_set(const struct setup *setup, const char *key, const char *value,
	      struct cell_error *err);
