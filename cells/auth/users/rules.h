/* What names, grants and passwords may look like, and lists of grants. Pure. */
#pragma once

#include "../profile.h"

#include <cell/arena.h>
#include <cell/error.h>

#define USER_NAME_MAX_BYTES 128
#define GRANT_MAX_BYTES     64
#define LOCAL_PATH_MAX_BYTES 512
/* Of one user, with the permissions of its roles. So they fit into a ticket. */
#define GRANTS_MAX         96
#define PASSWORD_MIN_CHARS 8

/* Sorted, and without repeats. The texts belong to somebody else. */
struct grants {
	size_t n;
	const char *const *items;
};

/* Each check returns 0, or CELL_INVALID_ARGUMENT with the broken rule. */
int user_name_check(const char *name, struct cell_error *err);
int display_name_check(const char *name, struct cell_error *err);
int grants_check(const char *const *grants, size_t n, struct cell_error *err);
int new_password_check(const char *password, struct cell_error *err);

/*
 * Write the mail address TEXT in lower case, and without the blanks around it. False if it is
 * no address. Only ASCII counts, so no other letter can fold into somebody else's address.
 */
bool email_fold(char email[PROFILE_EMAIL_MAX + 1], const char *text);

/* Whether a redirect to PATH stays on this site. */
bool is_local_path(const char *path);

/*
 * TEXT in Unicode's form NFC, with plain blanks for other spaces (RFC 8265), in ARENA. A text
 * that RFC 8265 forbids stays as it is. NULL without memory.
 */
char *text_normalize(struct cell_arena *arena, const char *text);

/* Add the N texts of MORE to GRANTS. The new list is in ARENA. False without memory. */
bool grants_add(struct grants *grants, const char *const *more, size_t n,
		struct cell_arena *arena);

/* Keep only those that are (IS_LISTED) or are not in the N texts of LIST. As grants_add(). */
bool grants_filter(struct grants *grants, const char *const *list, size_t n, bool is_listed,
		   struct cell_arena *arena);

bool grants_are_equal(struct grants a, struct grants b);
