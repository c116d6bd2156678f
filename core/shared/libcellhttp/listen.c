/*
 * The sockets that the server listens on.
 *
 * Instances share a port by SO_REUSEPORT. That would also let two nodes of one user share it,
 * unnoticed. So each instance holds a lock on the file "ports", and the first one makes sure
 * that nobody else listens. The file has a line for each address whose port was chosen here.
 * The sockets for sites come and go later, so each has its own byte in the file "site-ports".
 */
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/random.h>
#include <core.cell.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>

/* Below the ports that Linux gives to outgoing connections. */
#define PORT_FIRST 20000
#define PORTS      10000
#define LINE_SIZE  6
#define BIND_MS    2000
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

/* The same, but cellcore binds the web's ports if we may not. That waits. */
static int port_bind(struct cell_call *call, const struct endpoint *at, bool is_shared)
{
	const size_t len = endpoint_is_v4(at) ? sizeof(struct in_addr) : sizeof at->ip;
	const struct core_bind_request request = { .address = at->ip + sizeof at->ip - len,
						   .n_address = len,
						   .port = at->port,
						   .shared = is_shared };
	int fd = socket_bind(at, is_shared);

	if (fd != -EACCES)
		return fd;
	switch (cell_bind_port(cell_within_ms(call, BIND_MS), &request, &fd)) {
	case 0: return fd;
	case CELL_ALREADY_EXISTS: return -EADDRINUSE;
	case CELL_NOT_FOUND: return -EADDRNOTAVAIL;
	case CELL_DEADLINE_EXCEEDED: return -ETIMEDOUT;
	default: return -EACCES;
	}
}

static bool is_taken(struct cell_call *call, const struct endpoint *at)
{
	cell_cleanup(fd_close) int fd = port_bind(call, at, false);

	return fd == -EADDRINUSE;
}

/* Give AT the port in line N of the file, or a new one. Returns 0 or -errno. */
static int port_choose(struct http_server *server, size_t n, bool is_first,
		       struct endpoint *at)
{
	const int file = server->ports_fd;
	uint64_t seed = clock_ns(CLOCK_REALTIME);
	char line[LINE_SIZE + 1] = "";
	unsigned tries = 0;
	int r;

	(void)!pread(file, line, LINE_SIZE, (off_t)(n * LINE_SIZE));
	at->port = (uint16_t)strtoul(line, NULL, 10);
	if (at->port && (!is_first || !is_taken(server->call, at)))
		return 0;
	if (at->port)
		cell_log(CELL_LOG_WARN, "listen", "port_changes",
			 "reason=\"another program has taken the port %u\"", at->port);
	do
		at->port = (uint16_t)(PORT_FIRST + random_below(&seed, PORTS));
	while (is_taken(server->call, at) && ++tries < 100);
	(void)snprintf(line, sizeof line, "%5u\n", at->port);
	r = fd_write_all_at(file, line, LINE_SIZE, n * LINE_SIZE);
	if (r < 0)
		return r;
	return fsync(file) < 0 ? -errno : folder_flush(server->folder);
}

/* Takes FD. Connections inherit its options. */
static int listener_add(struct http_server *server, int fd, bool is_tls)
{
	struct listener *listener = &server->listeners[server->n_listeners];
	const char **url = &server->urls[server->n_listeners++];
	char text[ADDRESS_TEXT_SIZE];
	union address address = {};
	socklen_t size = sizeof address;

	*listener = (struct listener){ .is_tls = is_tls };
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
	listener->port = (uint16_t)address_port(&address);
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

/* A socket that our other instances may share, and nobody else; or -errno. */
static int shared_bind(struct cell_call *call, const struct endpoint *at, bool is_first)
{
	if (is_first && is_taken(call, at))
		return -EADDRINUSE;
	return port_bind(call, at, true);
}

/* ADVICE is for all causes but a lack of rights. */
static int listen_fail(struct cell_error *err, int r, const struct endpoint *at,
		       const char *advice)
{
	char text[ADDRESS_TEXT_SIZE];

	endpoint_print(text, at);
	if (r != -EACCES)
		return cell_fail(err, r, "cannot listen on %s: %s; %s", text, strerror(-r),
				 advice);
	return cell_fail(err, r,
			 "cannot listen on %s: the node's user may not open that port; run: "
			 "sudo sysctl -w net.ipv4.ip_unprivileged_port_start=%u",
			 text, at->port);
}

static int configured_add(struct http_server *server, struct conf_listen wanted, size_t n,
			  bool is_first, struct cell_error *err)
{
	int r = wanted.at.port ? 0 : port_choose(server, n, is_first, &wanted.at);

	if (r == 0)
		r = shared_bind(server->call, &wanted.at, is_first);
	if (r >= 0)
		r = listener_add(server, r, wanted.is_tls);
	if (r < 0 && wanted.is_from_variable)
		return listen_fail(err, r, &wanted.at, "change " CONF_LISTEN_VARIABLE);
	if (r < 0)
		return listen_fail(err, r, &wanted.at, "change listen in http.conf");
	return 0;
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

/* ---- for sites ---- */

static bool byte_lock(int file, size_t offset, short type)
{
	struct flock lock = { .l_type = type, .l_start = (off_t)offset, .l_len = 1 };

	return fcntl(file, F_OFD_SETLK, &lock) == 0;
}

/* Returns the socket, or -errno. We keep a lock on the byte I as long as we have it. */
static int site_socket_bind(struct http_server *server, struct cell_call *call, size_t i,
			    const struct endpoint *at)
{
	const int file = server->site_ports_fd;
	const bool is_first = byte_lock(file, i, F_WRLCK);
	int fd;

	if (!is_first && !byte_lock(file, i, F_RDLCK))
		return -EAGAIN;
	fd = shared_bind(call, at, is_first);
	(void)byte_lock(file, i, fd < 0 ? F_UNLCK : F_RDLCK);
	return fd;
}

static int site_socket_add(struct http_server *server, struct cell_call *call, size_t i,
			   const struct conf_listen *wanted)
{
	int fd = site_socket_bind(server, call, i, &wanted->at);
	int r;

	/* The machine has no IPv6. */
	if (fd == -EAFNOSUPPORT || fd == -EADDRNOTAVAIL)
		return 0;
	if (fd < 0)
		return fd;
	r = listener_add(server, fd, wanted->is_tls);
	if (r < 0) {
		server->n_listeners--;
		(void)close(fd);
		(void)byte_lock(server->site_ports_fd, i, F_UNLCK);
		return r;
	}
	server->listeners[server->n_listeners - 1].is_for_sites = true;
	cell_log(CELL_LOG_INFO, "listen", "listening", "url=%s",
		 server->urls[server->n_listeners - 1]);
	return 0;
}

/* Whether the node's owner has chosen the ports: any for HTTPS, or else PORT itself. */
static bool is_chosen(const struct http_server *server, uint16_t port)
{
	for (size_t i = 0; i < server->n_listeners; i++) {
		const struct listener *it = &server->listeners[i];

		if (!it->is_for_sites && (it->is_tls || it->port == port))
			return true;
	}
	return false;
}

int listeners_open_for_sites(struct http_server *server, struct cell_call *call)
{
	static const struct conf_listen wanted[SITE_SOCKETS] = {
		{ .at = { .ip = { [10] = 0xff, 0xff }, .port = 80 } },
		{ .at = { .port = 80 } },
		{ .at = { .ip = { [10] = 0xff, 0xff }, .port = 443 }, .is_tls = true },
		{ .at = { .port = 443 }, .is_tls = true },
	};
	const char *path =
		cell_arena_printf(cell_arena(call), "%s/site-ports", server->folder);
	struct cell_error *err = cell_error_slot(call);
	size_t failed = 0;
	int first = 0;

	if (!path)
		return no_memory(err, "a path");
	if (server->site_ports_fd < 0)
		server->site_ports_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (server->site_ports_fd < 0)
		return path_fail(err, -errno, "open", path);
	for (size_t i = 0; i < SITE_SOCKETS; i++) {
		int r;

		if (server->site_sockets & 1u << i || is_chosen(server, wanted[i].at.port))
			continue;
		r = site_socket_add(server, call, i, &wanted[i]);
		if (r == 0) {
			server->site_sockets |= 1u << i;
		} else if (first == 0) {
			first = r;
			failed = i;
		}
	}
	if (first == 0)
		return 0;
	return listen_fail(
		err, first, &wanted[failed].at,
		"stop the program that has the port, or deploy with \"acme = off\"");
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
