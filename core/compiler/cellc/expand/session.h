/*
 * The connection to the macro cell, opened on first use. A macro cell that does not answer
 * is no error here: the caller may find all that it needs in .cell.
 */
#pragma once

#include "expand.h"

struct ops_schema_report;

/* A provider has 2 s for each answer; the macro cell asks them side by side. */
#define SESSION_HELLO_MS 6000
/* All that one file takes. */
#define SESSION_FILE_MS 30000
/* Until a provider is ready: as long as `cell run` waits. */
#define SESSION_START_MS 120000

/* The 30 s of the next file begin. */
void session_begin_file(struct session *session);

/*
 * Name the N states of the locks for session_catalogs(). IDS must live as long as SESSION.
 */
void session_set_states(struct session *session, const char *const *ids, size_t n);

/*
 * Who provides what, asked once per process: NULL if nobody answers, or with --offline.
 * Lives as long as SESSION.
 */
const struct macro_macros *session_catalogs(struct session *session);

/* They have changed: ask again next time. */
void session_forget(struct session *session);

/* Why there are no catalogues: "" if there are, or if that is wanted (--offline). */
const char *session_trouble(const struct session *session);

/* Whether cellcore knows CELL, and no instance of it runs or is about to. */
bool session_is_stopped(struct session *session, const char *cell);

/* Whether a user's cell has taken the name CELL from a shipped one on this node. */
bool session_is_namesake(struct session *session, const char *cell);

/* Start CELL unless it runs, and wait until it is ready. False: it failed, or was tried
 * before. */
bool session_start(struct session *session, const char *cell);
/* Why that failed: "" if it did not, NULL if it was not tried. */
const char *session_start_trouble(const struct session *session, const char *cell);

/* Signatures of all macros, asked once. 0 or negative with ERR. */
int session_macros(struct session *session, const struct macro_macro_info **ret_info,
		   struct cell_error *err);

/*
 * The N requests at once. Fills RET_PLANS and RET_ERRORS (code 0: it went well). Lives as
 * long as SESSION.
 */
void session_plan(struct session *session, const struct macro_plan_request *const *requests,
		  size_t n, struct macro_plan *ret_plans, struct cell_error *ret_errors);

/* The same for the text, given the plans that were answered. */
void session_expand(struct session *session, const struct macro_plan_request *const *requests,
		    const struct macro_plan *plans, size_t n,
		    struct macro_generated_code *ret_codes, struct cell_error *ret_errors);

int session_provision(struct session *session, const struct macro_provision_request *request,
		      struct macro_provisioned *ret, struct cell_error *err);

/* Whether the project's program is deployed. */
bool session_is_deployed(struct session *session);

/* Ask CELL for its schema, which lives as long as SESSION. Returns 0 or the call's status. */
int session_schema(struct session *session, const char *cell, struct ops_schema_report *ret);

/* The program of the project, "" if it has none. */
const char *session_program(const struct session *session);

/* Once per process: true, and afterwards false. For the warning that nobody answers. */
bool session_warn_once(struct session *session);
