/*
 * A chain is a full backup of a mesh, its *base*, and the rounds of changes that follow it.
 * Beside the base NAME.tar lie these:
 *
 *	changes-NAME/NNNNNNNN.tar   each round, from 1 on; see changes.c
 *	continuous-NAME.json        the head, which each round replaces when its file is
 *stored
 *
 * The head is an object:
 *
 *	format     1
 *	base       the name of its file
 *	servers    their public keys, by which a mesh knows its own chains
 *	base_ms    the moment of the base
 *	first_ms   that of the first round, if there is one
 *	last_ms    that of the last round, or else of the base
 *	rounds     how many there are
 *	checked    the last one that was read back
 *	releases   of the deployments in the base
 *	cursor     where the next round begins: `cells` and `tables` of the main part, and
 *	           `marks`, the time at which each node last looked for new objects
 *
 * All functions block.
 */
#pragma once

#include "mesh.h"
#include "shelf.h"

#define CHAIN_HEAD_PREFIX "continuous-"

/* The name of the head for the backup BASE. */
const char *chain_head_name(struct command *command, const char *base);

/* All heads on SHELF, as a new array. CELL_DATA_LOSS: one is damaged. */
int chains_read(const struct shelf *shelf, json_t **ret_heads);
/* The newest of HEADS that this node's mesh has made, or NULL. It belongs to HEADS. */
int chains_find_own(struct command *command, const json_t *heads, json_t **ret_head);
int chain_write(const struct shelf *shelf, const json_t *head);

/* The folder with the rounds of HEAD, and the name of one. */
struct shelf chain_shelf(const struct shelf *shelf, const json_t *head);
const char *chain_round_name(struct command *command, uint64_t number);

/*
 * Returns the file of that round, checked. *RET_CONTENTS is the caller's. CELL_DATA_LOSS: it
 * is missing or damaged, or belongs elsewhere.
 */
int chain_round_open(const struct shelf *shelf, const json_t *head, uint64_t number,
		     json_t **ret_contents);

/* Note in HEAD what the parts of SERVERS have saved. MAIN is one of them. */
void chain_advance(json_t *head, const struct servers *servers, const struct server *main);

/* A new object with the revision of each deployment. */
int chain_releases(struct command *command, json_t **ret);

/* TARGET is stored, and is the base of a new chain. */
int chain_begin(const struct target *target, const struct servers *servers,
		const struct server *main);

/*
 * Remove the chains of the *N expired backups NAMES beside TARGET. The chain that is in use
 * stays, and its base leaves NAMES.
 */
int chains_expire(const struct target *target, const char **names, size_t *n);

/* ---- changes.c ---- */

/* cell backup --changes: add a round to this mesh's newest chain in the folder PATH. */
int changes_ship(struct command *command, const struct backup_options *options,
		 const char *path);
