/* log: reads every cell's stderr. See cell-log(8). */
#include "log.h"

#include "sources.h"

#include "log.cell.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/state.h>
#include <string.h>

static int start(struct log *log)
{
	const char *dir = cell_state_folder();

	for (int i = 0; i < LOG_FOLLOWERS_MAX; i++)
		log->followers[i] = -1;
	log->recent = recent_new(LOG_RECENT_BYTES, LOG_RECENT_LINES);
	if (!log->recent)
		return no_memory(cell_error_slot(log->call), "recent lines");
	log->files = files_open(dir ? dir : "");
	if (!log->files)
		return cell_refuse(log->call, -errno, "state directory '%s': %s",
				   dir ? dir : ".", strerror(errno));
	return cell_serve(log->call, &log_service, &log_handlers, log);
}

int main(void)
{
	static struct log log;
	int err;

	log.call = cell_open("log");
	err = start(&log);
	if (!err) {
		sources_start(&log);
		err = cell_loop_run(log.call);
		sources_stop(&log);
	}
	files_close(log.files);
	recent_free(log.recent);
	return cell_exit(log.call, err);
}
