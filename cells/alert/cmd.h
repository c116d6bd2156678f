/* The parts of cell alert. Each may wait, and returns 0 or an error for command_end(). */
#pragma once

#include "crashes.h"
#include "ledger.h"

#include "config.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_arena.h>

#define ID_SIZE 17

/* ---- cmd_settings.c ---- */

struct stored_settings {
	struct alert_settings settings;
	uint64_t serial;
	bool is_paused; /* by a restore */
};

/* This server's copy. It needs no majority. */
int settings_read(struct command *command, struct stored_settings *ret);
int cmd_add(struct command *command, const char *url);
int cmd_remove(struct command *command, const char *url_or_id);
/* URL is "" for none. */
int cmd_heartbeat(struct command *command, const char *url);
int cmd_after(struct command *command, const char *duration);

/* Random, in hexadecimal. It lasts as long as COMMAND. */
const char *id_make(struct command *command);

/* ---- cmd_keepers.c: the cell backup of each server ---- */

struct keeper {
	const char *node;
	bool has_answered;
	struct cell_error failure; /* if not */
	struct alert_state state;
};

struct keepers {
	const char *const *servers;
	struct keeper *all, *own;
	size_t n, n_answered;
	bool is_saving;             /* a backup runs on one */
	struct alert_ledger latest; /* of the mesh */
};

/* Fails if this node is no server, or if its own keeper does not answer. */
int keepers_ask(struct command *command, struct keepers *ret);
bool keepers_are_majority(const struct keepers *keepers);
/* Give LEDGER to those that have answered. CELL_ABORTED unless a majority takes it. */
int keepers_put(struct command *command, const struct keepers *keepers,
		const struct alert_ledger *ledger);
/* The call for the keeper of this node. */
struct cell_call *keeper_call(struct command *command);

/* ---- cmd_health.c ---- */

/* Run the command ARGV of our folder, and read its JSON. *RET_REPORT is the caller's. */
int report_run(struct command *command, const char *const *argv, json_t **ret_report);
/* Run `cell health --mesh`, perhaps with --redundancy. *RET_REPORT is the caller's. */
int health_run(struct command *command, bool is_redundancy, json_t **ret_report);
int cmd_measure(struct command *command);

/* ---- cmd_restarts.c ---- */

/* Ask the nodes that are alive in the report MESH. One that does not tell is left out. */
int restarts_read(struct command *command, const json_t *mesh,
		  const struct restarts **ret_restarts, size_t *ret_n);

/* ---- cmd_send.c ---- */

/* Whether URL is well-formed, and this mesh can send to it. */
int receiver_check(struct command *command, const char *url);
int web_url_check(struct command *command, const char *url);

struct sender {
	const char *node;
	struct cell_bytes smtp; /* a cell.mail.v1.Server; empty if there is none */
};

/* This node, with the mesh's SMTP server as far as it knows that. */
struct sender sender_make(struct command *command, const struct alert_settings *settings,
			  const struct keepers *keepers);

/* One attempt. The text of an error is in the command's call, and has no path of URL. */
int notice_send(struct command *command, const struct sender *sender, const char *url,
		const struct alert_notice *notice);
int heartbeat_send(struct command *command, const char *url);
int cmd_test(struct command *command);

/* ---- cmd_round.c, cmd_list.c ---- */

int cmd_round(struct command *command);
int cmd_list(struct command *command);

/* url_shown(), as a line that lasts as long as COMMAND. */
const char *url_text(struct command *command, const char *url);
