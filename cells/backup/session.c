#include "backup.h"

#include "core.cell.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#define PIECE_BYTES    (256 * 1024)
#define LINE_MAX_BYTES (1024 * 1024)

struct session {
	struct cell_call *call;
	struct backup_answer_sink *out;
	struct program program;
	int socket;         /* to the program's stdin */
	int file;           /* its stdout */
	const char *folder; /* of that file */
};

/* Of the callers from other nodes, only owners can be observers. */
int session_check_caller(struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct core_servers servers;
	int err;

	if (peer->is_owner)
		return 0;
	err = core_get_servers(call, &servers);
	if (err)
		return err;
	if (peer->is_observer && strings_have(servers.nodes, servers.n_nodes, peer->node))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "a node gives its state only to its owner, and a server also to "
			   "the owners of the other servers");
}

static int file_make(struct session *session)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/.cell-backup-XXXXXX", session->folder);
	session->file = mkostemp(path, O_CLOEXEC);
	if (session->file < 0 || unlink(path) < 0)
		return path_fail(cell_error_slot(session->call), -errno, "write in",
				 session->folder);
	return 0;
}

static int file_append(struct session *session, const struct backup_step *step)
{
	int r = fd_write_all(session->file, step->data, step->n_data);

	if (r < 0)
		return path_fail(cell_error_slot(session->call), r, "write in",
				 session->folder);
	return 0;
}

static int file_send(struct session *session)
{
	uint8_t *piece = cell_arena_alloc(cell_arena(session->call), PIECE_BYTES);
	ssize_t n = 1;
	int err = 0;

	if (!piece)
		return no_memory(cell_error_slot(session->call), "a piece of the backup");
	for (off_t at = 0; !err && n; at += n) {
		n = pread(session->file, piece, PIECE_BYTES, at);
		if (n < 0)
			return path_fail(cell_error_slot(session->call), -errno, "read",
					 "the backup");
		err = backup_answer_send(session->out, &(struct backup_answer){
							       .data = piece,
							       .n_data = (size_t)n,
						       });
	}
	return err;
}

static int program_lost(struct session *session)
{
	return cell_refuse(session->call, CELL_ABORTED, "`cell backup --part` has ended: %s",
			   program_printed(&session->program, session->call));
}

/* The program waits for our line, and writes nothing after its own. */
static int line_exchange(struct session *session, const char *line)
{
	struct cell_call *call = session->call;
	struct strbuf reply = strbuf_new(cell_arena(call));
	char bytes[4096];
	const int len = snprintf(bytes, sizeof bytes, "%s\n", line);

	if (len >= (int)sizeof bytes)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a step has at most %zu bytes", sizeof bytes - 2);
	if (send(session->socket, bytes, (size_t)len, MSG_NOSIGNAL) != len)
		return program_lost(session);
	while (!reply.len || reply.text[reply.len - 1] != '\n') {
		int err = cell_wait_readable(call, session->socket);
		ssize_t n;

		if (err)
			return err;
		n = recv(session->socket, bytes, sizeof bytes, 0);
		if (n <= 0)
			return program_lost(session);
		strbuf_add(&reply, bytes, (size_t)n);
		if (reply.failed || reply.len > LINE_MAX_BYTES)
			return no_memory(cell_error_slot(call), "an answer");
	}
	return backup_answer_send(session->out,
				  &(struct backup_answer){
					  .line = reply.text,
					  .warnings =
						  program_printed(&session->program, call),
				  });
}

static int steps_take(struct session *session, struct backup_step_source *in)
{
	const struct backup_step *step;
	int err = 0;

	while (!err && (step = backup_step_recv(in))) {
		if (step->wants_file)
			err = file_send(session);
		else if (*step->line)
			err = line_exchange(session, step->line);
		else
			err = file_append(session, step);
	}
	return err;
}

static int session_run(struct session *session, const struct backups *self,
		       struct backup_step_source *in)
{
	static const char *const words[] = { "--part" };
	int ends[2], err;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return cell_refuse(session->call, -errno, "a socket: %s", strerror(errno));
	session->socket = ends[0];
	err = program_start(&session->program, self, session->call, words, 1, ends[1],
			    session->file);
	(void)close(ends[1]);
	if (!err)
		err = steps_take(session, in);
	fd_close(&session->socket);
	program_end(&session->program, session->call);
	return err;
}

int session_serve(struct cell_call *call, void *userdata, struct backup_step_source *in,
		  struct backup_answer_sink *out)
{
	struct backups *self = userdata;
	struct session session = { .call = call,
				   .out = out,
				   .socket = -1,
				   .file = -1,
				   .folder = getenv("TMPDIR") ?: "/var/tmp" };
	int err = session_check_caller(call);

	if (err)
		return err;
	cell_log(CELL_LOG_INFO, "session", "session_begun", "node=%s",
		 cell_call_peer(call)->node);
	self->n_sessions++;
	err = file_make(&session) ?: session_run(&session, self, in);
	self->n_sessions--;
	fd_close(&session.file);
	return err;
}
