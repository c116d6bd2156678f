/* The credentials that cells check themselves: cell-auth-handler(7). Pure. */
#pragma once

#include "credential.h"

#include <cell/internal/auth_handler.h>

#define HANDLED_MAX_BYTES 4096

struct route_cell;
struct route_table;
struct schema_service;

/* Plain data, and zeros fill each text. */
struct handler {
	char cell[64];
	char header[HANDLER_WORD_MAX + 1];
	char scheme[HANDLER_WORD_MAX + 1];
};

/* The handlers of one version of a cell. */
struct handlers {
	struct handler *own;
	struct handler *others; /* of the cells that share a host with it */
	size_t n_own, n_others;
	const char *challenge; /* for WWW-Authenticate; or NULL */
};

/* Add those of SERVICE to CELL. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int handlers_read(struct route_cell *cell, const struct schema_service *service,
		  struct cell_arena *arena, struct cell_error *err);
/* Fill each cell's `others`. CELL_ALREADY_EXISTS if two cells ask for Basic on one host. */
int handlers_compare(struct route_table *table, struct cell_error *err);

/* Whether it has the header Authorization, and this SCHEME. */
bool handler_has_scheme(const struct handler *handler, const char *scheme);

/* The credential for one of the own HANDLERS; else as credential_find(). */
struct credential handlers_find(const struct handlers *handlers,
				const struct exchange *exchange);

/* Whether a browser may have added CREDENTIAL by itself, whichever page has asked. */
bool credential_is_ambient(struct credential credential);

/* CREDENTIAL as its handler gets it, in ARENA. 0, CELL_UNAUTHENTICATED or -ENOMEM. */
int handler_decode(struct credential credential, struct cell_arena *arena, char **ret_text);

/*
 * Take the credentials for other cells out of EXCHANGE; if IS_GUARDED, the own ones too. The
 * new list is in ARENA. Returns 0 or -ENOMEM.
 */
int handlers_hide(const struct handlers *handlers, bool is_guarded, struct exchange *exchange,
		  struct cell_arena *arena);
