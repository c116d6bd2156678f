/*
 * The settings that the target of a restore has already. They stay, and win; see `[copy]` in
 * cell-facts(5). OWN is a JSON object, whose keys are the cells that get no saved settings.
 */
#pragma once

#include "mesh.h"

struct mail_server;

/* ---- the members of a backup; pure ---- */

/* The shipped cell whose state or overrides have MEMBER, or NULL. */
const struct facts *own_cell_of(const char *member);

/* Whether MEMBER, of the cell with FACTS, must not come back. */
bool own_replaces(const json_t *own, const struct facts *facts, const char *member);

/* Whether it says which outside server the cell uses. */
bool own_names_server(const struct facts *facts, const char *member);

/* Equal for equal TEXT of such a member. It does not give a password away. */
const char *own_digest(struct command *command, const struct facts *facts, const char *text,
		       size_t len);

/* ---- a server, in the order of the steps; these block ---- */

/* Add the cells that have a setting here to OWN. */
int own_list(struct part *part, json_t *own);

/* CELL_FAILED_PRECONDITION if a setting here has one of the DIGESTS. */
int own_check_servers(struct part *part, const json_t *digests);

/*
 * The mail server that the target has chosen; NULL stays in *RET if there is none. A copy
 * reads another row, so set it again once the node is marked: <cell/internal/held_server.h>.
 */
int own_read_mail_server(struct part *part, const struct mail_server **ret);

/* Keep the rows and the folders that must be merged with the saved ones. */
int own_save(struct part *part);

/* Move all but the settings from the state folder NAME into the folder ASIDE. */
int own_clear_folder(struct part *part, const struct facts *facts, const char *name,
		     const char *aside);

/* Put each kept folder into the restored one, unless that has stayed. */
int own_place_folders(struct part *part, const json_t *own);

/* Write the kept rows. It may enable a cell that has no restored table. */
int own_put_rows(struct part *part);

/* Take the settings of OWN, and the mark of a copy, out of the saved FILE of a nucleus. */
int own_filter_settings(struct command *command, const json_t *own, struct cell_bytes *file);

/* Remove what own_save() has kept. */
int own_forget(struct part *part);
