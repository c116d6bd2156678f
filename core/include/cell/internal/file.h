/*
 * Small files that are read or written whole: configuration, manifests, what the kernel tells in files.
 * What people write is read as text, however it was saved (cell/internal/decoder.h).
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/types.h>

/*
 * Read the start of the file at PATH into TEXT, SIZE bytes with the 0 that ends it. Never
 * blocks: a FIFO of that name must not hang who reads it. Returns the length, which is SIZE - 1
 * if there may be more, or -errno.
 */
ssize_t file_read(const char *path, char *text, size_t size);

/* The same for what people write: UTF-8, with '\n' after each line. */
ssize_t file_read_text(const char *path, char *text, size_t size);
/* The same from an open file, for a caller that checks its mode. It leaves no copy behind. */
ssize_t file_read_text_fd(int fd, char *text, size_t size);

/*
 * What FD has as such text, to be closed by the caller, as FD is; with KEEPS_ENDS lines end
 * as they do there. NULL without memory.
 */
FILE *file_text(int fd, bool keeps_ends);

/*
 * Make TEXT the file NAME in the folder DIR, with mode 0600. Readers find the old file or the
 * new one, also after a power failure. Waits for the disk. 0, or -errno with NAME in the text.
 */
int file_replace(const char *dir, const char *name, const char *text, struct cell_error *err);
