/* Landlock limits what a process may open, and needs no privilege. See landlock(7). */
#pragma once

#include <cell/error.h>

/* The versions of Landlock's interface that brought something we use. */
enum {
	LANDLOCK_ABI_RENAME = 2,   /* Linux 5.19 */
	LANDLOCK_ABI_TRUNCATE = 3, /* 6.2 */
	LANDLOCK_ABI_IOCTL = 5,    /* 6.10 */
	LANDLOCK_ABI_SCOPES = 6,   /* 6.12: signals and abstract Unix sockets */
	LANDLOCK_ABI_SOCKETS = 9,  /* 7.1: Unix sockets with a path */
};

enum landlock_access { LANDLOCK_LIST, LANDLOCK_READ, LANDLOCK_WRITE };

/* A set of rules. Whatever it does not allow will be refused. */
struct landlock {
	int abi;
	int fd;
};

/* The kernel's version of the interface; CELL_PERMISSION_DENIED if it is none, or too old. */
int landlock_abi(struct cell_error *err);

/* Start an empty set for the version ABI. Returns 0 or -errno. */
int landlock_open(struct landlock *ret, int abi, struct cell_error *err);

/* Allow ACCESS, and the weaker kinds, to PATH and all below it. Returns 0 or -errno. */
int landlock_allow(const struct landlock *rules, const char *path,
		   enum landlock_access access);

/* Bind this process and its children to RULES, and close them. Returns 0 or -errno. */
int landlock_enforce(struct landlock *rules);

/*
 * From here on, this process and its children cannot connect to abstract Unix sockets made
 * outside: the session bus and the display of whoever runs the node are among them. Needs
 * Linux 6.12, and no-new-privileges, which it sets. Returns 0 or -errno; the cell may start
 * either way.
 */
int landlock_abstract_sockets(void);
