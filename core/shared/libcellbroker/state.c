/*
 * The state folder. The file `reader` has this node's name for claims.
 *
 * positions/GROUP/TOPIC.txt has a line of 20 digits for each partition. The server has the
 * positions, too, but these count: `cell restore` must move them back with the databases.
 * Nothing syncs them. If a power failure takes a write, those messages come again.
 *
 * landmarks/GROUP/TOPIC.txt has three such lines for each partition: a struct landmark.
 */
#include "inside.h"

#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#define LINE_BYTES 21
#define LINE       "%020" PRIu64 "\n"

int state_open(struct cell_call *call, struct broker *broker)
{
	char path[PATH_MAX];
	ssize_t n;

	broker->folder = cell_state_folder();
	if (!broker->folder)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no state folder: CELL_STATEDIR is not set");
	(void)snprintf(path, sizeof path, "%s/reader", broker->folder);
	n = file_read(path, broker->reader, sizeof broker->reader);
	if (n > 0) {
		broker->reader[strcspn(broker->reader, "\n")] = '\0';
		return 0;
	}
	if (n < 0 && n != -ENOENT)
		return path_fail(cell_error_slot(call), (int)n, "read", path);
	/* Nodes of different meshes may have one name. */
	(void)snprintf(broker->reader, sizeof broker->reader, "%.64s-%08" PRIx32,
		       getenv("CELL_NODE") ?: "node", randombytes_random());
	return file_replace(broker->folder, "reader", broker->reader, cell_error_slot(call));
}

static void path_of(char path[static PATH_MAX], const struct broker *broker,
		    const char *folder, const struct broker_place *place)
{
	(void)snprintf(path, PATH_MAX, "%s/%s/%s/%s.txt", broker->folder, folder,
		       place->group, place->topic);
}

/* Read the partition's LEN bytes into the zeroed LINES. CELL_NOT_FOUND if it has none. */
static int lines_get(struct cell_call *call, const struct broker *broker, const char *folder,
		     const struct broker_place *place, char *lines, size_t len)
{
	cell_cleanup(fd_close) int fd = -1;
	char path[PATH_MAX];

	path_of(path, broker, folder, place);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return CELL_NOT_FOUND;
	if (fd < 0 || pread(fd, lines, len, (off_t)(place->partition * len)) < 0)
		return path_fail(cell_error_slot(call), -errno, "read", path);
	for (size_t at = 0; at < len; at += LINE_BYTES)
		if (strspn(lines + at, "0123456789") != LINE_BYTES - 1)
			return CELL_NOT_FOUND;
	return 0;
}

static int lines_put(struct cell_call *call, const struct broker *broker, const char *folder,
		     const struct broker_place *place, const char *lines)
{
	cell_cleanup(fd_close) int fd = -1;
	const size_t len = strlen(lines);
	char path[PATH_MAX];

	path_of(path, broker, folder, place);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT && folder_create_above(path, 0700) == 0)
		fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || pwrite(fd, lines, len, (off_t)(place->partition * len)) < 0)
		return path_fail(cell_error_slot(call), -errno, "write", path);
	return 0;
}

int state_get(struct cell_call *call, const struct broker *broker,
	      const struct broker_place *place, uint64_t *ret_offset)
{
	char line[LINE_BYTES + 1] = "";
	int err = lines_get(call, broker, "positions", place, line, LINE_BYTES);

	if (!err)
		*ret_offset = strtoull(line, NULL, 10);
	return err;
}

int state_put(struct cell_call *call, const struct broker *broker,
	      const struct broker_place *place, uint64_t offset)
{
	char line[LINE_BYTES + 1];

	(void)snprintf(line, sizeof line, LINE, offset);
	return lines_put(call, broker, "positions", place, line);
}

int state_landmark_get(struct cell_call *call, const struct broker *broker,
		       const struct broker_place *place, struct landmark *ret_landmark)
{
	char lines[3 * LINE_BYTES + 1] = "", *rest;
	int err = lines_get(call, broker, "landmarks", place, lines, sizeof lines - 1);

	if (err == CELL_NOT_FOUND) {
		*ret_landmark = (struct landmark){ 0 };
		return 0;
	}
	if (err)
		return err;
	ret_landmark->time_ms = strtoll(lines, &rest, 10);
	ret_landmark->offset = strtoull(rest, &rest, 10);
	ret_landmark->record_end = strtoull(rest, NULL, 10);
	return 0;
}

int state_landmark_put(struct cell_call *call, const struct broker *broker,
		       const struct broker_place *place, const struct landmark *landmark)
{
	char lines[3 * LINE_BYTES + 1];

	(void)snprintf(lines, sizeof lines, LINE LINE LINE, (uint64_t)landmark->time_ms,
		       landmark->offset, landmark->record_end);
	return lines_put(call, broker, "landmarks", place, lines);
}

int broker_positions_reset(struct cell_call *call, const struct broker *broker,
			   const char *topic)
{
	char path[PATH_MAX];
	const char **groups;
	size_t n = 0;
	int err;

	(void)snprintf(path, sizeof path, "%s/positions", broker->folder);
	err = folder_list(path, "*", cell_arena(call), &groups, &n, cell_error_slot(call));
	for (size_t i = 0; !err && i < n; i++) {
		const struct broker_place place = { .topic = topic, .group = groups[i] };
		uint64_t offset = 0;

		if (state_get(call, broker, &place, &offset) || !offset)
			continue;
		cell_log(CELL_LOG_ERR, "broker", "topic_lost",
			 "topic=%s group=%s position=%" PRIu64, topic, place.group, offset);
		err = state_put(call, broker, &place, 0);
	}
	return err;
}

int state_forget(struct cell_call *call, const struct broker *broker,
		 const struct broker_place *place)
{
	char path[PATH_MAX];
	int err;

	path_of(path, broker, "positions", place);
	err = path_remove(path, cell_error_slot(call));
	if (err)
		return err;
	path_of(path, broker, "landmarks", place);
	return path_remove(path, cell_error_slot(call));
}
