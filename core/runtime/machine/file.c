#include <cell/cell.h>
#include <cell/internal/decoder.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PIECE_SIZE 4096

static ssize_t piece_read(int fd, void *bytes, size_t size)
{
	ssize_t n = TEMP_FAILURE_RETRY(read(fd, bytes, size));

	return n < 0 ? -errno : n;
}

/* DECODER NULL: the bytes as they are. */
static ssize_t read_start(int fd, char *text, size_t size, struct decoder *decoder)
{
	char piece[PIECE_SIZE], decoded[DECODER_ROOM(PIECE_SIZE)];
	ssize_t n = 1;
	size_t len = 0;

	while (n > 0 && len < size - 1) {
		const char *from = decoder ? decoded : piece;
		size_t room = size - 1 - len, comes;

		n = piece_read(fd, piece,
			       !decoder && room < sizeof piece ? room : sizeof piece);
		if (n < 0)
			break;
		comes = !decoder ? (size_t)n
			: n      ? decoder_take(decoder, piece, (size_t)n, decoded)
				 : decoder_end(decoder, decoded);
		comes = comes < room ? comes : room;
		memcpy(text + len, from, comes);
		len += comes;
	}
	text[len] = '\0';
	if (decoder) {
		explicit_bzero(piece, sizeof piece);
		explicit_bzero(decoded, sizeof decoded);
	}
	return n < 0 ? n : (ssize_t)len;
}

static ssize_t read_path(const char *path, char *text, size_t size, struct decoder *decoder)
{
	cell_cleanup(fd_close) int fd =
		open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);

	*text = '\0';
	return fd < 0 ? -errno : read_start(fd, text, size, decoder);
}

ssize_t file_read(const char *path, char *text, size_t size)
{
	return read_path(path, text, size, NULL);
}

ssize_t file_read_text(const char *path, char *text, size_t size)
{
	return read_path(path, text, size, &(struct decoder){ 0 });
}

ssize_t file_read_text_fd(int fd, char *text, size_t size)
{
	return read_start(fd, text, size, &(struct decoder){ 0 });
}

/* ---- as a stream ------------------------------------------------------------------ */

struct text_stream {
	int fd;
	bool is_over;
	struct decoder decoder;
	size_t at, end; /* what was decoded and not read yet */
	char text[DECODER_ROOM(PIECE_SIZE)];
};

static ssize_t on_read(void *cookie, char *out, size_t size)
{
	struct text_stream *stream = cookie;
	char piece[PIECE_SIZE];
	size_t n;

	while (stream->at == stream->end && !stream->is_over) {
		ssize_t len = piece_read(stream->fd, piece, sizeof piece);

		if (len < 0) {
			errno = (int)-len;
			return -1;
		}
		stream->is_over = len == 0;
		stream->at = 0;
		stream->end =
			len ? decoder_take(&stream->decoder, piece, (size_t)len, stream->text)
			    : decoder_end(&stream->decoder, stream->text);
	}
	n = stream->end - stream->at < size ? stream->end - stream->at : size;
	memcpy(out, stream->text + stream->at, n);
	stream->at += n;
	return (ssize_t)n;
}

static int on_close(void *cookie)
{
	free(cookie);
	return 0;
}

FILE *file_text(int fd, bool keeps_ends)
{
	struct text_stream *stream = calloc(1, sizeof *stream);
	FILE *file = NULL;

	if (stream) {
		stream->fd = fd;
		stream->decoder.keeps_ends = keeps_ends;
		file = fopencookie(stream, "r",
				   (cookie_io_functions_t){ .read = on_read,
							    .close = on_close });
	}
	if (!file)
		free(stream);
	return file;
}

int file_replace(const char *dir, const char *name, const char *text, struct cell_error *err)
{
	char path[PATH_MAX + NAME_MAX + 1];
	int r;

	if (access(dir, F_OK) < 0)
		return cell_fail(err, -errno, "the folder of %s: %s", name, strerror(errno));
	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	r = path_put(path, text, strlen(text), 0600,
		     PUT_ONLY_WRITER | PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? cell_fail(err, r, "%s: %s", name, strerror(-r)) : 0;
}
