#include "pieces.h"

#include "../base/disk.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

bool piece_read(const char *path, const struct registry_piece *piece, void *bytes)
{
	size_t size;
	cell_cleanup(fd_close) int fd = path_open(path, SIZE_MAX, &size, NULL);

	return fd >= 0 && piece->offset < size &&
	       lseek(fd, (off_t)piece->offset, SEEK_SET) >= 0 &&
	       fd_read_all(fd, bytes, piece->size_bytes) == (ssize_t)piece->size_bytes;
}

int pieces_read(const char *folder, const struct registry_wanted *wanted,
		struct registry_data *ret_data, struct cell_error *err)
{
	char root[PATH_MAX], real[PATH_MAX];
	uint64_t len = 0;
	uint8_t *at;

	for (size_t i = 0; i < wanted->n_pieces; i++)
		len += wanted->pieces[i].size_bytes;
	if (wanted->n_pieces > PIECES_MAX || len > PIECE_BYTES)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "ask for at most %d pieces and %zu bytes at a time",
				 PIECES_MAX, PIECE_BYTES);
	if (!realpath(folder, root))
		return cell_fail(err, CELL_NOT_FOUND, "there is no folder %s", folder);
	at = memory_alloc(len);
	*ret_data = (struct registry_data){ .content = at, .n_content = len };
	for (size_t i = 0; i < wanted->n_pieces; i++) {
		const struct registry_piece *piece = &wanted->pieces[i];
		const char *path = string_concat(root, "/", piece->path);

		/* A link or a ".." on the way would make the two differ. */
		if (realpath(path, real) && strcmp(path, real) == 0)
			(void)piece_read(path, piece, at);
		at += piece->size_bytes;
	}
	return 0;
}
