#include "outside.h"

#include "../cellcore/rpc.h"
#include "launch.h"

#include <cell/codec.h>
#include <cell/internal/fd.h>
#include <cell/internal/program.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <outside.cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* So many fit in a packet, beside the paths. */
#define PIDS_MAX 200

static void path_drop(struct outside_paths *paths, size_t at)
{
	const size_t size = strlen(paths->text + at) + 1;

	paths->len -= size;
	memmove(paths->text + at, paths->text + at + size, paths->len - at);
}

static bool is_command(const char *path)
{
	return starts_with(text_after(path, program_folder()) ?: "", "/cell-");
}

void outside_remember(struct daemon *daemon, pid_t pid)
{
	struct outside_paths *paths = &launch_of(daemon)->outside;
	char link[32], path[sizeof paths->text];
	ssize_t len;

	(void)snprintf(link, sizeof link, "/proc/%d/exe", (int)pid);
	len = readlink(link, path, sizeof path);
	if (len <= 0 || (size_t)len == sizeof path)
		return;
	path[len] = '\0';
	/* One name that is not UTF-8 would spoil the whole answer. */
	if (is_command(path) || !cell_text_is_valid((const uint8_t *)path, (size_t)len))
		return;
	for (size_t at = 0; at < paths->len; at += strlen(paths->text + at) + 1)
		if (strcmp(paths->text + at, path) == 0) {
			path_drop(paths, at);
			break;
		}
	while (paths->len + (size_t)len >= sizeof paths->text)
		path_drop(paths, 0);
	memcpy(paths->text + paths->len, path, (size_t)len + 1);
	paths->len += (size_t)len + 1;
}

static void pid_add(struct outside_programs *out, uint32_t *pids, uint32_t pid)
{
	for (size_t i = 0; i < out->n_pids; i++)
		if (pids[i] == pid)
			return;
	if (out->n_pids == PIDS_MAX)
		out->more = true;
	else
		pids[out->n_pids++] = pid;
}

int outside_list(struct order_call *call)
{
	struct daemon *daemon = call->daemon;
	const struct outside_paths *paths = &launch_of(daemon)->outside;
	const char **texts = cell_arena_calloc(&daemon->arena, paths->len + 1, sizeof *texts);
	uint32_t *pids = cell_arena_calloc(&daemon->arena, PIDS_MAX, sizeof *pids);
	struct outside_programs *out = call->out;
	struct process *process;
	struct sock_creds creds;

	if (!texts || !pids)
		return cell_fail(call->err, -ENOMEM, "listing programs");
	list_walk(process, &daemon->processes, struct process, in_daemon)
		if (!process->asker.instance && process != call->process &&
		    sock_peer(process->fd, &creds, NULL) == 0)
			pid_add(out, pids, (uint32_t)creds.pid);
	for (size_t at = 0; at < paths->len; at += strlen(paths->text + at) + 1)
		texts[out->n_paths++] = paths->text + at;
	out->pids = pids;
	out->paths = texts;
	return 0;
}

static int command_admit(struct order_call *call, struct kernel_command *command)
{
	const struct outside_command *in = call->in;
	int ends[2];
	int r = cell_manifest_read_overridden(&command->manifest, in->manifest,
					      call->daemon->conf.overrides, call->err);

	if (r == 0)
		r = sock_pair(ends, SOCK_SEQPACKET, call->err);
	if (r < 0)
		return r;
	r = process_admit(call->daemon, ends[0], command, call->err);
	if (r == 0)
		process_reply(call->process, call->frame->call_id, &outside_admitted_type,
			      call->out, &ends[1], 1);
	fd_close(&ends[1]);
	return r;
}

int outside_admit(struct order_call *call)
{
	struct kernel_command *command = calloc(1, sizeof *command);
	int r;

	if (!command)
		return cell_fail(call->err, -ENOMEM, "admitting a command");
	command->refs = 1;
	r = command_admit(call, command);
	command_unref(command);
	return r < 0 ? r : ORDER_LATER;
}
