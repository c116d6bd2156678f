#include "found_file.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define PATH_SIZE 4096
#define TEXT_SIZE 512
/* The first line of the file. */
#define FORMAT "format 1\n"

static const char *const states[] = {
	[FOUND_FREE] = "free",
	[FOUND_PROMISED] = "promised",
	[FOUND_FOUNDING] = "founding",
	[FOUND_MEMBER] = "member",
};

static bool take_hex(const char *text, uint8_t bytes[16])
{
	if (strspn(text, "0123456789abcdef") != 32 || text[32])
		return false;
	for (size_t i = 0; i < 16; i++)
		if (sscanf(text + 2 * i, "%2hhx", &bytes[i]) != 1)
			return false;
	return true;
}

static int make(struct found_record *ret_record, struct cell_error *err)
{
	struct found_record record = { 0 };

	if (getrandom(&record.member, sizeof record.member, 0) != sizeof record.member ||
	    getrandom(record.tried, 12, 0) != 12)
		return cell_fail(err, -errno, "getrandom: %s", strerror(errno));
	record.member |= !record.member;
	*ret_record = record;
	return 0;
}

/* One line: `state promised`. */
static bool take(struct found_record *record, const char *key, const char *value)
{
	if (strcmp(key, "id") == 0)
		return sscanf(value, "%16" SCNx64, &record->member) == 1 && record->member;
	if (strcmp(key, "cluster") == 0)
		return take_hex(value, record->cluster);
	if (strcmp(key, "tried") == 0)
		return take_hex(value, record->tried);
	if (strcmp(key, "founder") == 0)
		return snprintf(record->founder, sizeof record->founder, "%s", value) <
		       (int)sizeof record->founder;
	if (strcmp(key, "has") == 0) {
		record->has_founded |= strcmp(value, "founded") == 0;
		record->has_voted |= strcmp(value, "voted") == 0;
		record->has_successor |= strcmp(value, "successor") == 0;
		return true;
	}
	if (strcmp(key, "state") != 0)
		return false;
	for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
		if (strcmp(value, states[i]) == 0) {
			record->state = (enum found_state)i;
			return true;
		}
	}
	return false;
}

static bool parse(struct found_record *record, char *text)
{
	char *rest = text, *line;
	char key[16], value[FOUND_NODE_MAX];
	bool is_whole = false;

	while ((line = strsep(&rest, "\n")) && *line) {
		value[0] = '\0';
		if (is_whole || sscanf(line, "%15s %63s", key, value) < 1)
			return false;
		if (strcmp(key, "end") == 0)
			is_whole = true;
		else if (!take(record, key, value))
			return false;
	}
	return is_whole && record->member;
}

/* Its length; -errno. */
static ssize_t read_text(const char *path, char *text, size_t size)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : read(fd, text, size - 1);

	if (n < 0)
		return -errno;
	text[n] = '\0';
	return n;
}

int found_load(struct found_record *ret_record, const char *dir, struct cell_error *err)
{
	struct found_record record = { 0 };
	char path[PATH_SIZE], text[TEXT_SIZE];
	bool is_known;
	ssize_t n;

	(void)snprintf(path, sizeof path, "%s/member", dir);
	n = read_text(path, text, sizeof text);
	if (n == -ENOENT)
		return make(ret_record, err);
	if (n < 0)
		return cell_fail(err, (int)n, "reading %s: %s", path, strerror((int)-n));
	is_known = strncmp(text, FORMAT, strlen(FORMAT)) == 0;
	if (!is_known && strncmp(text, "format ", strlen("format ")) == 0)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s has a later format than this program reads", path);
	if (!is_known || !parse(&record, text + strlen(FORMAT)))
		return cell_fail(err, CELL_DATA_LOSS, "%s is damaged", path);
	*ret_record = record;
	return 0;
}

int found_save(const struct found_record *record, const char *dir, struct cell_error *err)
{
	char text[TEXT_SIZE], cluster[33], tried[33];
	int r;

	(void)sodium_bin2hex(cluster, sizeof cluster, record->cluster,
			     sizeof record->cluster);
	(void)sodium_bin2hex(tried, sizeof tried, record->tried, sizeof record->tried);
	(void)snprintf(text, sizeof text,
		       FORMAT "id %016" PRIx64
			      "\nstate %s\ncluster %s\ntried %s\n%s%s%s%s%s%send\n",
		       record->member, states[record->state], cluster, tried,
		       *record->founder ? "founder " : "", record->founder,
		       *record->founder ? "\n" : "",
		       record->has_founded ? "has founded\n" : "",
		       record->has_voted ? "has voted\n" : "",
		       record->has_successor ? "has successor\n" : "");
	r = file_replace(dir, "member", text, NULL);
	return r < 0 ? cell_fail(err, r, "writing %s/member: %s", dir, strerror(-r)) : 0;
}
