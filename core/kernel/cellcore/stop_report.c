#include "stop_report.h"

#include <cell/log.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void line_write(const struct daemon *daemon, int flags, const char *line)
{
	char path[PATH_MAX];
	int fd;

	(void)snprintf(path, sizeof path, "%s/stop-report", daemon->rundir);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | flags, 0600);
	if (fd < 0 || dprintf(fd, "%s\n", line) < 0)
		cell_log(CELL_LOG_WARN, "daemon", "stop_not_reported", "reason=\"%s\"",
			 strerror(errno));
	if (fd >= 0)
		(void)close(fd);
}

static bool has_port(const struct cell_manifest *manifest)
{
	return manifest && manifest->port != CELL_PORT_NONE;
}

void stop_report_begin(struct daemon *daemon)
{
	const struct kernel_instance *instance;
	uint64_t longest_ns = 0;
	char line[24];

	list_walk(instance, &daemon->kernel.instances, struct kernel_instance, in_all) {
		const struct cell_manifest *manifest = kernel_instance_manifest(instance);

		if (instance->has_process && has_port(manifest) &&
		    manifest->stop_timeout_ns > longest_ns)
			longest_ns = manifest->stop_timeout_ns;
	}
	(void)snprintf(line, sizeof line, "%" PRIu64, longest_ns / MS);
	line_write(daemon, O_TRUNC, line);
}

void stop_report_ended(const struct daemon *daemon, const struct kernel_instance *instance,
		       bool is_clean)
{
	/* cell-host kills a program on a port itself, and then ends uncleanly. */
	bool is_hosted = has_port(kernel_instance_manifest(instance)) && instance->ready_ns;

	if (is_clean || (!is_hosted && instance->ending != KERNEL_KILL))
		return;
	cell_log(CELL_LOG_ERR, "daemon", "killed_at_stop", "instance=%s/%" PRIu64,
		 instance->cell->name, instance->id);
	line_write(daemon, O_APPEND, instance->cell->name);
}
