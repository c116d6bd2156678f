/*
 * Which system calls a cell may not make. The filter is built with libseccomp and handed
 * to bwrap as a file of BPF.
 */
#pragma once

#include <stdbool.h>

#include <cell/error.h>

struct seccomp_options {
	bool network; /* socket() for local, IPv4, IPv6 and netlink sockets */
	bool unix_sockets; /* socket() for local ones alone */
	bool report;  /* answer with SIGSYS, for libcell to log, instead of EPERM */
	bool leaks;   /* a sanitizer may stop its own threads, with ptrace, to look for leaks */

	/* For the mode landlock. These calls fail without a report. */
	bool no_namespaces;   /* refuse the machine's IPC, and limits of other processes */
	bool no_truncate;     /* refuse to truncate a file that is not open for writing */
	bool no_unix_sockets; /* refuse all that could reach a Unix socket by its name */
};

/*
 * The calls refused whatever their arguments, NULL-terminated. Some do not exist on every
 * processor. `socket` is among them unless OPTIONS allow some sockets; clone, ioctl and
 * personality are refused by argument and not listed.
 */
const char *const *seccomp_refused(void);

/*
 * Write the filter to a new memfd, *RET_FD, at offset 0 and without CLOEXEC, as bwrap is
 * to read it. The caller closes it.
 *
 * Returns 0 or -errno.
 */
int seccomp_filter(int *ret_fd, const struct seccomp_options *options,
		   struct cell_error *err);

/* Apply the filter to this process instead. Returns 0 or -errno. */
int seccomp_install(const struct seccomp_options *options);
