#include "witness.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define FILE_NAME "etcd.seen"
/*
 * "format 1", then a line with id, revision and last change, then the prefix. The numbers
 * have a fixed width, so they are written in place, within one sector.
 */
#define FORMAT      "format 1\n"
#define NUMBERS_LEN (3 * 20 + 2)
#define TEXT_SIZE   (sizeof FORMAT + NUMBERS_LEN + CONF_TEXT_MAX + 2)

static size_t text_make(const struct witness *witness, char text[TEXT_SIZE])
{
	const struct sighting *seen = &witness->seen;

	return (size_t)snprintf(text, TEXT_SIZE,
				FORMAT "%020" PRIu64 " %020" PRIu64 " %020" PRIu64 "\n%s\n",
				seen->id, seen->revision, seen->changed,
				witness->conf->etcd.prefix);
}

/* A descriptor, or -errno. */
static int file_open(const struct witness *witness)
{
	char path[PATH_MAX];
	int fd;

	(void)snprintf(path, sizeof path, "%s/" FILE_NAME, witness->conf->dir);
	fd = open(path, O_RDWR | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int witness_open(struct witness *witness, const struct conf *conf, struct cell_error *err)
{
	const size_t head = strlen(FORMAT) + NUMBERS_LEN;
	cell_cleanup(fd_close) int fd = -1;
	char text[TEXT_SIZE] = "", own[TEXT_SIZE];
	uint64_t numbers[3];
	ssize_t n;

	*witness = (struct witness){ .conf = conf, .fd = -1 };
	fd = file_open(witness);
	if (fd == -ENOENT)
		return 0;
	if (fd < 0)
		return cell_fail(err, fd, FILE_NAME ": %s", strerror(-fd));
	n = read(fd, text, sizeof text - 1);
	if (n <= (ssize_t)head || strncmp(text, FORMAT, strlen(FORMAT)) != 0 ||
	    !base_numbers((uint8_t *)text + strlen(FORMAT), NUMBERS_LEN, numbers, 3))
		return cell_fail(err, CELL_DATA_LOSS,
				 FILE_NAME
				 " in the state folder is damaged, or of a later "
				 "version: remove it, and the cell takes etcd as it is");
	(void)text_make(witness, own);
	if (strcmp(text + head, own + head) == 0)
		witness->seen = (struct sighting){ .id = numbers[0],
						   .revision = numbers[1],
						   .changed = numbers[2] };
	return 0;
}

/* The next probe tries again. */
static void write_failed(struct witness *witness, int r)
{
	fd_close(&witness->fd);
	(void)cell_fail(&witness->trouble, r,
			"cannot write " FILE_NAME " in the state folder: %s", strerror(-r));
}

void witness_advance(struct witness *witness, const struct sighting *now)
{
	struct sighting *seen = &witness->seen;
	char text[TEXT_SIZE];
	int r;

	if (now->id != seen->id ||
	    (now->revision <= seen->revision && now->changed <= seen->changed))
		return;
	seen->revision = MAX(seen->revision, now->revision);
	seen->changed = MAX(seen->changed, now->changed);
	if (witness->fd < 0)
		return;
	r = fd_write_all_at(witness->fd, text, text_make(witness, text), 0);
	if (r < 0)
		write_failed(witness, r);
}

void witness_take(struct witness *witness, const struct sighting *now)
{
	char text[TEXT_SIZE];
	int r;

	if (now->id != witness->seen.id) {
		witness->seen = *now;
		fd_close(&witness->fd);
	}
	witness_advance(witness, now);
	if (witness->fd >= 0)
		return;
	(void)text_make(witness, text);
	r = file_replace(witness->conf->dir, FILE_NAME, text, NULL);
	witness->fd = r < 0 ? r : file_open(witness);
	witness->trouble.code = 0;
	if (witness->fd < 0)
		write_failed(witness, witness->fd);
}

uint64_t witness_new_id(void)
{
	uint64_t id;

	randombytes_buf(&id, sizeof id);
	return id | 1;
}
