/*
 * Guards: which users may call a method. They come from the marks of proto/auth_marks.proto
 * in the schema of each service, so they hold however the service was made.
 */
#pragma once

#include "server.h"

struct names {
	const char **items;
	size_t n;
};

/* The request's text field NUMBER must name the user, unless the user has one of OR. */
struct owner_rule {
	uint32_t number; /* 0 = no rule */
	const char *member;
	struct names or ;
};

struct guard {
	unsigned number; /* among those of the runtime */
	bool is_optional, is_off, has_owner;
	struct names require;
	struct owner_rule owners[2]; /* the service's and the method's */
};

struct role {
	const char *name;
	struct names may;
};

struct guards {
	struct cell_arena arena;
	unsigned n_guards;
	struct role *roles;
	size_t n_roles;
	/* Some guard does more than require names with the feature `auth` off. */
	bool has_binding;
	bool are_waived; /* see guards_settle() */
};

/* --- guard_read.c -------------------------------------------------------------------- */

/* Set the guard of each of SERVICE's ENTRIES. A mark that cannot be kept is an error. */
int guards_read(struct runtime *rt, const struct cell_service *service,
		struct method_entry *entries, struct cell_error *err);
/*
 * After the last service. The first release dropped the guards of a program with `auth =
 * off`. Such a source has no routes or roles, and only requires names. Its guards let every
 * call in.
 */
void guards_settle(struct runtime *rt, bool has_routes);
/* What the health says of that; else "". */
const char *guards_warning(const struct runtime *rt);
void guards_free(struct runtime *rt);

/* --- guard.c ------------------------------------------------------------------------- */

/* Before the request is decoded, if it has a guard or a ticket. May wait. 0 lets it in. */
int guard_enter(struct served *served, uint64_t now_ns);
/* Before an error reply: run the function of cell_trail_on_failure(). May wait. */
void guard_tell_failure(struct served *served, int status);
/* After the reply, if the call has a user or a verified ticket. */
void guard_leave(struct served *served);

/* --- ticket_hold.c: an open stream ends with its ticket, or gets a renewed one -------- */

int hold_begin(struct served *served);
/* Before the handler gets an item: 0, or why the ticket ended the stream. May wait. */
int hold_check(struct served *served);
/* STATUS, or why the ticket ended the stream. */
int hold_status(struct served *served, int status);
void hold_end(struct served *served);
