/*
 * The state folder. The file `reader` has this node's name for claims.
 *
 * positions/GROUP/TOPIC.txt has a line of 20 digits for each partition. The server has the
 * positions, too, but these count: `cell restore` must move them back with the databases.
 * Nothing syncs them. If a power failure takes a write, those messages come again.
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
		    const struct broker_place *place)
{
	(void)snprintf(path, PATH_MAX, "%s/positions/%s/%s.txt", broker->folder, place->group,
		       place->topic);
}

int state_get(struct cell_call *call, const struct broker *broker,
	      const struct broker_place *place, uint64_t *ret_offset)
{
	cell_cleanup(fd_close) int fd = -1;
	char path[PATH_MAX], line[LINE_BYTES + 1] = "";

	path_of(path, broker, place);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 ? errno != ENOENT
		   : pread(fd, line, LINE_BYTES, (off_t)place->partition * LINE_BYTES) < 0)
		return path_fail(cell_error_slot(call), -errno, "read", path);
	if (strspn(line, "0123456789") != LINE_BYTES - 1)
		return CELL_NOT_FOUND;
	*ret_offset = strtoull(line, NULL, 10);
	return 0;
}

int state_put(struct cell_call *call, const struct broker *broker,
	      const struct broker_place *place, uint64_t offset)
{
	cell_cleanup(fd_close) int fd = -1;
	char path[PATH_MAX], line[LINE_BYTES + 1];

	path_of(path, broker, place);
	(void)snprintf(line, sizeof line, "%020" PRIu64 "\n", offset);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT && folder_create_above(path, 0700) == 0)
		fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || pwrite(fd, line, LINE_BYTES, (off_t)place->partition * LINE_BYTES) < 0)
		return path_fail(cell_error_slot(call), -errno, "write", path);
	return 0;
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

	path_of(path, broker, place);
	return path_remove(path, cell_error_slot(call));
}
