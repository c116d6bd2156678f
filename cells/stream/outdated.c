#include "outdated.h"

#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/replayed.h>
#include <cell/internal/rfc3339.h>
#include <limits.h>
#include <stdio.h>

int outdated_load(struct stream *self, struct cell_call *call)
{
	char path[PATH_MAX], text[64];
	struct group *group;
	int64_t moment_us;

	(void)snprintf(path, sizeof path, "%s/" REPLAYED_FILE, self->folder);
	if (!path_exists(path))
		return 0;
	if (file_read_text(path, text, sizeof text) <= 0 ||
	    sscanf(text, "%" SCNd64, &moment_us) != 1)
		return cell_refuse(call, CELL_DATA_LOSS, "'%s' is damaged; restore again",
				   path);
	groups_walk(group, self) {
		int r;

		if (topic_log(self, group->topic) != &self->local.log ||
		    group->topic->declared.settings->is_replicated ||
		    group->declared.settings->broadcast)
			continue;
		group->outdated_ms = moment_us / 1000;
		group->is_held = true;
		r = group_save(group, call);
		if (r < 0)
			return r;
	}
	return path_remove(path, cell_error_slot(call));
}

bool outdated_holds(const struct group *group)
{
	struct lane *lane;

	if (!group->is_held)
		return false;
	lanes_walk(lane, group)
		if (lane->is_open &&
		    schedule_oldest_ms(&lane->schedule) <= group->outdated_ms)
			return true;
	return false;
}

int outdated_explain(const struct group *group, struct cell_error *out)
{
	const char *topic = group->topic->present_name, *name = group->present_name;
	char time[TEXT_TIME_SIZE] = "";

	(void)text_ticks_write(time, group->outdated_ms + 1, 3);
	return cell_fail(
		out, CELL_FAILED_PRECONDITION,
		"messages from the full backup may be done; repeat them: `cell stream "
		"seek %s %s here`, or skip them: `cell stream seek %s %s %s`",
		topic, name, topic, name, time);
}
