/*
 * The sockets that the server listens on.
 *
 * Instances share a port by SO_REUSEPORT. That would also let two nodes of one user share it,
 * unnoticed. So each instance holds a lock on the file "ports", and the first one makes sure
 * that nobody else listens. The file has a line for each address whose port was chosen here.
 */
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/random.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>

/* Below the ports that Linux gives to outgoing connections. */
#define PORT_FIRST 20000
#define PORTS      10000
#define LINE_SIZE  6
/* Without it the kernel takes megabytes for a client that does not read. */
#define UNSENT_MAX (512 << 10)

static void option_set(int fd, int level, int name, int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof value);
}

/* Returns the socket, or -errno. */
static int socket_bind(const struct endpoint *at, bool is_shared)
{
	union address address = endpoint_address(at, false);
	cell_cleanup(fd_close) int fd =
		socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int bound = fd;

	if (fd < 0)
		return -errno;
	option_set(fd, SOL_SOCKET, SO_REUSEADDR, true);
	option_set(fd, SOL_SOCKET, SO_REUSEPORT, is_shared);
	if (!endpoint_is_v4(at))
		option_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, true);
	if (bind(fd, &address.any, address_size(&address)) < 0)
		return -errno;
	fd = -1;
	return bound;
}

static bool is_taken(const struct endpoint *at)
{
	cell_cleanup(fd_close) int fd = socket_bind(at, false);

	return fd == -EADDRINUSE;
}

/* Give AT the port in line N of the file, or a new one. Returns 0 or -errno. */
static int port_choose(int file, size_t n, bool is_first, struct endpoint *at)
{
	uint64_t seed = clock_ns(CLOCK_REALTIME);
	char line[LINE_SIZE + 1] = "";
	unsigned tries = 0;

	(void)!pread(file, line, LINE_SIZE, (off_t)(n * LINE_SIZE));
	at->port = (uint16_t)strtoul(line, NULL, 10);
	if (at->port && (!is_first || !is_taken(at)))
		return 0;
	if (at->port)
		cell_log(CELL_LOG_WARN, "listen", "port_changes",
			 "reason=\"another program has taken the port %u\"", at->port);
	do
		at->port = (uint16_t)(PORT_FIRST + random_below(&seed, PORTS));
	while (is_taken(at) && ++tries < 100);
	(void)snprintf(line, sizeof line, "%5u\n", at->port);
	return fd_write_all_at(file, line, LINE_SIZE, n * LINE_SIZE);
}

/* Takes FD. Connections inherit its options. */
static int listener_add(struct http_server *server, int fd, bool is_tls)
{
	struct listener *listener = &server->listeners[server->n_listeners];
	const char **url = &server->urls[server->n_listeners++];
	char text[ADDRESS_TEXT_SIZE];
	union address address = { 0 };
	socklen_t size = sizeof address;

	listener->is_tls = is_tls;
	ev_io_init(&listener->io, NULL, fd, EV_READ);
	option_set(fd, IPPROTO_TCP, TCP_NODELAY, true);
	option_set(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, UNSENT_MAX);
	option_set(fd, SOL_SOCKET, SO_KEEPALIVE, true);
	option_set(fd, IPPROTO_TCP, TCP_KEEPIDLE, 60);
	if (getsockname(fd, &address.any, &size) < 0 || fcntl(fd, F_SETFL, O_NONBLOCK) < 0 ||
	    listen(fd, SOMAXCONN) < 0)
		return -errno;
	if (address.any.sa_family != AF_INET && address.any.sa_family != AF_INET6)
		return -EAFNOSUPPORT;
	address_print(text, &address);
	*url = cell_arena_printf(&server->arena, "http%s://%s", is_tls ? "s" : "", text);
	return *url ? 0 : -ENOMEM;
}

/* cellcore names systemd's sockets in CELL_SOCKETS: "5=http 6=http.tls". */
static int inherited_add(struct http_server *server, struct cell_error *err)
{
	const char *at = getenv("CELL_SOCKETS") ?: "";
	char *name;

	while (strchr(at, '=') && server->n_listeners < CONF_LISTEN_MAX) {
		int fd = (int)strtol(at, &name, 10), len = (int)strcspn(++name, " ");
		int r = listener_add(server, fd,
				     len > 4 && !memcmp(name + len - 4, ".tls", 4));

		if (r < 0)
			return cell_fail(err, r,
					 "cannot listen on systemd's socket '%.*s': %s", len,
					 name, strerror(-r));
		server->listeners[server->n_listeners - 1].is_inherited = true;
		at = name + len;
	}
	return 0;
}

static int configured_add(struct http_server *server, struct conf_listen wanted, size_t n,
			  bool is_first, struct cell_error *err)
{
	char text[ADDRESS_TEXT_SIZE];
	int r = wanted.at.port ? 0 : port_choose(server->ports_fd, n, is_first, &wanted.at);

	if (r == 0)
		r = is_first && is_taken(&wanted.at) ? -EADDRINUSE
						     : socket_bind(&wanted.at, true);
	if (r >= 0)
		r = listener_add(server, r, wanted.is_tls);
	if (r == 0)
		return 0;
	return cell_fail(err, r, "cannot listen on %s: %s; %s",
			 endpoint_print(text, &wanted.at), strerror(-r),
			 r == -EACCES ? "ports below 1024 come from systemd, see cell-http(8)"
				      : "change listen in http.conf");
}

int listeners_open(struct http_server *server, const char *folder, struct cell_error *err)
{
	const struct conf_listen loopback = { .at = endpoint_v4((uint8_t[]){ 127, 0, 0, 1 },
								0) };
	const char *path = cell_arena_printf(&server->arena, "%s/ports", folder);
	struct flock alone = { .l_type = F_WRLCK }, shared = { .l_type = F_RDLCK };
	bool is_first;
	int r;

	if (!path)
		return no_memory(err, "a path");
	server->ports_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (server->ports_fd < 0)
		return path_fail(err, -errno, "open", path);
	is_first = fcntl(server->ports_fd, F_OFD_SETLK, &alone) == 0;
	if (!is_first && fcntl(server->ports_fd, F_OFD_SETLKW, &shared) < 0)
		return path_fail(err, -errno, "lock", path);
	r = inherited_add(server, err);
	for (size_t i = 0; i < server->conf.n_listen && r == 0; i++)
		r = configured_add(server, server->conf.listen[i], i, is_first, err);
	if (r == 0 && !server->n_listeners)
		r = configured_add(server, loopback, 0, is_first, err);
	(void)fcntl(server->ports_fd, F_OFD_SETLK, &shared);
	return r;
}

int listeners_open_at(struct http_server *server, const struct endpoint *at,
		      struct cell_error *err)
{
	char text[ADDRESS_TEXT_SIZE];
	int r = socket_bind(at, false);

	if (r >= 0)
		r = listener_add(server, r, false);
	if (r == 0)
		return 0;
	return cell_fail(err, r, "cannot listen on %s: %s", endpoint_print(text, at),
			 strerror(-r));
}

/*
 * Closing a socket resets the connections in its queue. This filter drops each SYN, so that
 * none arrives after the last accept. The client repeats it, and reaches another instance.
 */
void listener_seal(const struct listener *listener)
{
	static struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct tcphdr, th_flags)),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, TH_SYN, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
	};
	const struct sock_fprog program = { sizeof code / sizeof *code, code };

	(void)setsockopt(listener->io.fd, SOL_SOCKET, SO_ATTACH_FILTER, &program,
			 sizeof program);
}
