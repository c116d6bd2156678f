#include "uses.h"

#include "../../../runtime/machine/launcher.h"
#include "launch.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/http/tunnel.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <sys/socket.h>

#include <port.cell.h>

/* WORD is "CELL=ADDRESS:PORT". This cuts it up. */
static int use_open(struct tcp_use *use, char *word, struct cell_error *err)
{
	const char *cell = strsep(&word, "="), *address = strsep(&word, ":");
	struct sockaddr_in at = { .sin_family = AF_INET };
	uint8_t ip[16];
	int fd;

	if (!word || !host_address_parse(ip, address))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 LAUNCHER_USES_VARIABLE " is malformed");
	memcpy(&at.sin_addr, ip + sizeof ip - sizeof at.sin_addr, sizeof at.sin_addr);
	at.sin_port = htons((uint16_t)strtoul(word, NULL, 10));
	fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || bind(fd, (const struct sockaddr *)&at, sizeof at) < 0 ||
	    listen(fd, SOMAXCONN) < 0) {
		const int error = errno;

		fd_close(&fd);
		return cell_fail(err, -error, "[uses] %s = tcp:%s: %s; choose another port",
				 cell, word, strerror(error));
	}
	*use = (struct tcp_use){ .cell = cell, .fd = fd };
	return 0;
}

int tcp_uses_open(struct cell_arena *arena, struct tcp_use **ret_uses, size_t *ret_n,
		  struct cell_error *err)
{
	const char **words = NULL;
	struct tcp_use *uses;
	size_t n = 0;
	int r = launch_list_take(LAUNCHER_USES_VARIABLE, arena, &words, &n, err);

	if (r < 0)
		return r;
	uses = cell_arena_calloc(arena, n + 1, sizeof *uses);
	if (!uses)
		return no_memory(err, "the listeners");
	for (size_t i = 0; i < n; i++) {
		char *word = cell_arena_strdup(arena, words[i]);

		r = word ? use_open(&uses[i], word, err) : no_memory(err, "a listener");
		if (r < 0)
			return r;
	}
	*ret_uses = uses;
	*ret_n = n;
	return 0;
}

static struct cell_stream *stream_open(struct cell_call *call, void *ref, int)
{
	return cell_stream_open(call, ref, &port_tcp_methods[0], NULL);
}

int tcp_use_carry(struct cell_call *call, struct tcp_use use)
{
	struct tunnel_listener *listener =
		cell_arena_alloc(cell_arena(call), sizeof *listener);
	struct cell_ref *ref = cell_arena_alloc(cell_arena(call), sizeof *ref);

	if (!listener || !ref)
		return no_memory(cell_error_slot(call), "a listener");
	*ref = (struct cell_ref){ .cell = use.cell };
	*listener = (struct tunnel_listener){ .name = use.cell,
					      .open = stream_open,
					      .userdata = ref };
	tunnel_adopt(listener, call, use.fd);
	return 0;
}

int tcp_uses_carry(struct cell_call *call)
{
	struct tcp_use *uses = NULL;
	size_t n = 0;
	int r = tcp_uses_open(cell_arena(call), &uses, &n, cell_error_slot(call));

	for (size_t i = 0; r == 0 && i < n; i++)
		r = tcp_use_carry(call, uses[i]);
	return r;
}
