/* The output of a command that saves something. All functions block. */
#pragma once

#include <cell/internal/command.h>

/* A file that is whole and durable at its path, or not there. Only its owner reads it. */
struct backup_file {
	const char *path;      /* NULL: not wanted */
	const char *temporary; /* NULL: stdout */
	int fd;
	uint64_t bytes;
};

/* PATH "-" is stdout. Only FORCE replaces a file. */
int backup_file_open(struct backup_file *file, struct command *command, const char *path,
		     bool force);
int backup_file_write(struct backup_file *file, struct command *command, const void *bytes,
		      size_t len);
/* Give it its name, unless R is an error. Returns the first error. */
int backup_file_close(struct backup_file *file, struct command *command, int r);
