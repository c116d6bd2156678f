#include "mesh.h"

#include "backup.cell.h"
#include "gateway.cell.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

static int names_get(struct command *command, struct core_servers *ret)
{
	int r = core_get_servers(command_call(command), ret);

	if (r == 0 && !ret->n_nodes)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"this node is no server, and only servers back up and restore a mesh; see cell-servers(7)");
	return r;
}

int servers_check(struct command *command)
{
	return names_get(command, &(struct core_servers){ 0 });
}

/* The session has broken. */
static int server_lose(struct servers *servers, struct server *server)
{
	struct command *command = servers->command;
	int r = cell_stream_end(cell_steal(&server->stream), NULL);

	servers->lost = server->name;
	if (r == 0)
		return command_fail(command, CELL_ABORTED, "%s has ended its part",
				    server->name);
	return command_fail(command, r, "%s: %s", server->name,
			    cell_error(command_call(command))->text);
}

static int server_send(struct servers *servers, struct server *server, const json_t *step)
{
	char *line = json_dumps(step, JSON_COMPACT);
	int r;

	if (!line)
		return no_memory(&servers->command->error, "a step");
	r = cell_stream_send(server->stream, &(struct backup_step){ .line = line });
	free(line);
	return r < 0 ? server_lose(servers, server) : 0;
}

static void warnings_print(struct command *command, const char *node, const char *text)
{
	char plain[1024];

	while (*text) {
		const size_t len = strcspn(text, "\n");

		out_print(&command->err, OUT_WARN, "%s: %s\n", node,
			  out_plain(plain, sizeof plain,
				    command_text(command, "%.*s", (int)len, text)));
		text += len + (text[len] == '\n');
	}
}

static int answer_receive(struct servers *servers, struct server *server)
{
	const struct backup_answer *answer = cell_stream_recv(server->stream);
	struct command *command = servers->command;
	json_int_t code;

	if (!answer)
		return server_lose(servers, server);
	warnings_print(command, server->name, answer->warnings);
	json_decref(server->answer);
	server->answer = json_loads(answer->line, 0, NULL);
	if (!json_is_object(server->answer))
		return command_fail(command, CELL_INTERNAL, "the answer of %s makes no sense",
				    server->name);
	code = json_integer_value(json_object_get(server->answer, "code"));
	if (code < 0)
		return command_fail(command, (int)code, "%s: %s", server->name,
				    show_text(server->answer, "error"));
	return 0;
}

/* Before its answer, a part may offer files: see save_immutable.c. */
static int server_receive(struct servers *servers, struct server *server)
{
	const json_t *offer;
	int r = answer_receive(servers, server);

	while (r == 0 && (offer = json_object_get(server->answer, "offer"))) {
		json_auto_t *step =
			json_pack("{s:o}", "wanted", plan_wanted(servers->offered, offer));

		r = server_send(servers, server, step) ?: answer_receive(servers, server);
	}
	return r;
}

int servers_ask(struct servers *servers, json_t *step)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < servers->n; i++)
		r = server_send(servers, &servers->all[i], step);
	for (size_t i = 0; r == 0 && i < servers->n; i++)
		r = server_receive(servers, &servers->all[i]);
	json_decref(step);
	return r;
}

int server_ask(struct servers *servers, struct server *server, json_t *step)
{
	int r = server_send(servers, server, step);

	if (r < 0)
		return r;
	return server_receive(servers, server);
}

int servers_ask_in_turn(struct servers *servers, json_t *step)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < servers->n; i++)
		r = server_ask(servers, &servers->all[i], step);
	json_decref(step);
	return r;
}

static int server_open(struct servers *servers, struct server *server, json_t *step)
{
	struct command *command = servers->command;
	struct cell_call *to = cell_to(command_call(command),
				       command_text(command, "backup@%s", server->name), 0);

	server->stream = backup_session_open(cell_within_ms(to, BACKUP_LONG_MS)).stream;
	return server_ask(servers, server, step);
}

/* A server that has a link and refuses its part is not down. */
static bool is_down(struct command *command, const char *node)
{
	struct gateway_member_list list;

	if (gateway_list_members(command_call(command), &list) < 0)
		return false;
	for (size_t i = 0; i < list.n_members; i++)
		if (!list.members[i].removed && strcmp(list.members[i].node, node) == 0)
			return !list.members[i].linked;
	return false;
}

static int sessions_open(struct servers *ret, struct command *command,
			 const struct opts_list *without, json_t *step, bool skips_down)
{
	json_auto_t *first = step;
	struct core_node_status own;
	struct core_servers names;
	const char **sorted;
	int r = names_get(command, &names) ?: core_status(command_call(command), &own);

	*ret = (struct servers){ .command = command,
				 .offered = json_object(),
				 .down = json_array() };
	if (r < 0)
		return r;
	ret->all = command_alloc(command, names.n_nodes * sizeof *ret->all);
	sorted = command_alloc(command, names.n_nodes * sizeof *sorted);
	memcpy(sorted, names.nodes, names.n_nodes * sizeof *sorted);
	/* Each part locks its node. In this order, two leaders never wait for each other. */
	strings_sort(sorted, names.n_nodes);
	for (size_t i = 0; i < names.n_nodes; i++) {
		if (without_has_node(without, sorted[i]))
			continue;
		ret->all[ret->n].name = sorted[i];
		r = server_open(ret, &ret->all[ret->n++], first);
		if (r == 0)
			continue;
		if (!skips_down || !ret->lost || strcmp(sorted[i], own.node) == 0 ||
		    !is_down(command, sorted[i]))
			return r;
		(void)json_array_append_new(ret->down, json_string(sorted[i]));
		command->error.code = 0;
		ret->lost = NULL;
		ret->n--;
	}
	return 0;
}

int servers_open(struct servers *ret, struct command *command,
		 const struct opts_list *without, json_t *step)
{
	return sessions_open(ret, command, without, step, false);
}

int servers_open_living(struct servers *ret, struct command *command,
			const struct opts_list *without, json_t *step)
{
	return sessions_open(ret, command, without, step, true);
}

void servers_close(struct servers *servers)
{
	struct cell_call *call = command_call(servers->command);
	const struct cell_error before = *cell_error(call);

	for (size_t i = 0; i < servers->n; i++) {
		if (servers->all[i].stream)
			(void)cell_stream_end(servers->all[i].stream, NULL);
		json_decref(servers->all[i].answer);
	}
	json_decref(servers->offered);
	json_decref(servers->down);
	*cell_error_slot(call) = before;
}

int server_download(struct servers *servers, struct server *server, int fd, struct bar *bar)
{
	struct cell_error *err = &servers->command->error;
	const struct backup_answer *piece;

	if (cell_stream_send(server->stream, &(struct backup_step){ .wants_file = true }) < 0)
		return server_lose(servers, server);
	while ((piece = cell_stream_recv(server->stream))) {
		int r = fd_write_all(fd, piece->data, piece->n_data);

		if (r < 0)
			return path_fail(err, r, "write the backup of", server->name);
		r = bar->watcher.on_bytes(&bar->watcher, piece->n_data, err);
		if (r < 0 || !piece->n_data)
			return r;
	}
	return server_lose(servers, server);
}

int server_upload(struct servers *servers, struct server *server, int fd, off_t at,
		  uint64_t bytes, struct bar *bar)
{
	static uint8_t piece[TAR_CHUNK_BYTES];
	struct cell_error *err = &servers->command->error;
	int r = 0;

	while (r == 0 && bytes) {
		const ssize_t n =
			pread(fd, piece, bytes < sizeof piece ? bytes : sizeof piece, at);
		const struct backup_step step = { .data = piece, .n_data = (size_t)n };

		if (n <= 0)
			return path_fail(err, n < 0 ? -errno : -EIO, "read the backup for",
					 server->name);
		if (cell_stream_send(server->stream, &step) < 0)
			return server_lose(servers, server);
		r = bar->watcher.on_bytes(&bar->watcher, step.n_data, err);
		at += n;
		bytes -= step.n_data;
	}
	return r;
}
