/* libcurl could connect, but it may read from a socket before it lets go of it. */
#include "dial.h"

#include <cell/internal/fd.h>
#include <cell/internal/lookup.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <netinet/tcp.h>
#include <sodium.h>

#define ADDRESS_MS  10000
#define PROXY_MS    30000
#define HEAD_BYTES  8192
#define KEEPALIVE_S 60

int dial_aim(struct dial *dial, const char *host, uint32_t port)
{
	struct cell_call *call = dial->call;
	const char *text = cell_arena_printf(cell_arena(call), "tcp://%.254s:%u", host, port);
	const char *wrong;

	if (!text)
		return no_memory(cell_error_slot(call), "a host");
	wrong = host_rule_parse_any(&dial->server, text);
	if (wrong)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the host: %s", wrong);
	dial->word = text;
	if (port == 443)
		dial->word = cell_arena_strdup(cell_arena(call), host);
	if (!dial->word)
		return no_memory(cell_error_slot(call), "a host");
	if (rules_access(&dial->rules, &dial->server) != ACCESS_DENIED)
		return 0;
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"%s.cell does not list the host; add \"hosts = %s\" under [sandbox]",
		dial->cell, dial->word);
}

/* An address of IPv6 has a bracket before it. */
static const char *bare_name(const struct host_rule *host)
{
	return host->name + (host->name[0] == '[');
}

static int addresses_find(struct cell_call *call, const struct host_rule *host,
			  struct addresses *ret)
{
	if (host->kind != HOST_RULE_ADDRESS)
		return lookup(cell_within_ms(call, PROXY_MS), host->name, ret);
	ret->n = 1;
	(void)snprintf(ret->text[0], ADDRESS_MAX, "%.63s", bare_name(host));
	return 0;
}

/* Returns 0 or an errno. */
static int connect_wait(struct cell_call *call, int fd, const struct addrinfo *to)
{
	int error = 0;

	if (connect(fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS)
		return errno;
	if (cell_wait_writable(cell_within_ms(call, ADDRESS_MS), fd) < 0)
		return ETIMEDOUT;
	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof error }) < 0)
		return errno;
	return error;
}

/* NAME is for the message. */
static int socket_make(struct cell_call *call, const char *name, const char *ip,
		       uint16_t port, int *ret_fd)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
					.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV };
	char service[sizeof "65535"];
	struct addrinfo *to;
	int fd, error;

	(void)snprintf(service, sizeof service, "%u", port);
	if (getaddrinfo(ip, service, &hints, &to) != 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s: a bad address", name);
	fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	error = fd < 0 ? errno : connect_wait(call, fd, to);
	freeaddrinfo(to);
	if (error) {
		fd_close(&fd);
		return cell_refuse(call, CELL_UNAVAILABLE, "%s: %s", name, strerror(error));
	}
	/* The program's own probes end at its loopback, so ours find a dead server. */
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){ 1 }, sizeof(int));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){ KEEPALIVE_S }, sizeof(int));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){ KEEPALIVE_S / 6 },
			 sizeof(int));
	*ret_fd = fd;
	return 0;
}

/* ---- through a proxy ---- */

/* The header line with the proxy's password, or "". */
static int login_make(struct dial *dial, const char **ret_line)
{
	struct cell_arena *arena = cell_arena(dial->call);
	const char *password = NULL, *pair;
	char *encoded;
	size_t size;
	int err = proxy_password(dial->call, &dial->proxy, &password);

	*ret_line = "";
	if (err || !dial->proxy.user)
		return err;
	pair = cell_arena_printf(arena, "%s:%s", dial->proxy.user, password ?: "");
	if (!pair)
		return no_memory(cell_error_slot(dial->call), "a password");
	size = sodium_base64_ENCODED_LEN(strlen(pair), sodium_base64_VARIANT_ORIGINAL);
	encoded = cell_arena_alloc(arena, size);
	if (!encoded)
		return no_memory(cell_error_slot(dial->call), "a password");
	(void)sodium_bin2base64(encoded, size, (const uint8_t *)pair, strlen(pair),
				sodium_base64_VARIANT_ORIGINAL);
	*ret_line = cell_arena_printf(arena, "Proxy-Authorization: Basic %s\r\n", encoded);
	if (!*ret_line)
		return no_memory(cell_error_slot(dial->call), "a password");
	return 0;
}

/* The status of the proxy's answer, or 0. The server's first bytes stay in the socket. */
static unsigned long status_read(struct cell_call *call, int fd)
{
	char *head = cell_arena_calloc(cell_arena(call), HEAD_BYTES + 1, 1);
	size_t len = 0;

	while (head && len < HEAD_BYTES) {
		const ssize_t n = recv(fd, head + len, 1, 0);

		if (n < 0 && errno == EAGAIN && cell_wait_readable(call, fd) == 0)
			continue;
		if (n <= 0)
			return 0;
		if (++len <= strlen("HTTP/1.1 200") ||
		    memcmp(head + len - 4, "\r\n\r\n", 4) != 0)
			continue;
		if (!starts_with(head, "HTTP/1."))
			return 0;
		return strtoul(head + 8, NULL, 10);
	}
	return 0;
}

static int proxy_reach(struct dial *dial, int *ret_fd)
{
	const char *url = dial->proxy.url;
	struct addresses found;
	struct host_rule proxy;
	int err;

	if (host_rule_parse(&proxy, url) || !proxy.is_plain)
		return cell_refuse(dial->call, CELL_FAILED_PRECONDITION,
				   "a program's own connections cannot use the proxy %s; in "
				   "egress.conf, give it a URL with http://, or list %s "
				   "under `direct`",
				   url, dial->server.name);
	err = addresses_find(dial->call, &proxy, &found);
	if (err)
		return err;
	for (size_t i = 0; i < found.n; i++) {
		err = socket_make(dial->call, url, found.text[i], proxy.port, ret_fd);
		if (!err)
			break;
	}
	return err;
}

/* HOST is a name, or an address without brackets. */
static int tunnel_make(struct dial *dial, const char *host, int *ret_fd)
{
	struct cell_call *call = cell_within_ms(dial->call, PROXY_MS);
	const char *login, *target, *request = NULL;
	cell_cleanup(fd_close) int fd = -1;
	unsigned long status = 0;
	int err = login_make(dial, &login);

	if (!err)
		err = proxy_reach(dial, &fd);
	if (err)
		return err;
	target = cell_arena_printf(cell_arena(call), strchr(host, ':') ? "[%s]:%u" : "%s:%u",
				   host, dial->server.port);
	if (target)
		request = cell_arena_printf(cell_arena(call),
					    "CONNECT %s HTTP/1.1\r\nHost: %s\r\n%s\r\n",
					    target, target, login);
	if (!request)
		return no_memory(cell_error_slot(call), "a request");
	if (send(fd, request, strlen(request), MSG_NOSIGNAL) == (ssize_t)strlen(request))
		status = status_read(call, fd);
	if (!status)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the proxy %s gives no answer for %s", dial->proxy.url,
				   dial->word);
	if (status / 100 != 2)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the proxy %s opens no tunnel to %s: status %lu",
				   dial->proxy.url, dial->word, status);
	*ret_fd = fd;
	fd = -1;
	return 0;
}

/* ---- the whole ---- */

static int address_refuse(const struct dial *dial, const char *ip)
{
	/* A visitor may have chosen the name, and must not learn its address. */
	if (rules_access(&dial->rules, &dial->server) == ACCESS_IF_PUBLIC)
		return cell_refuse(dial->call, CELL_PERMISSION_DENIED,
				   "the address of %s is not public", dial->word);
	return cell_refuse(dial->call, CELL_PERMISSION_DENIED,
			   "the address of %s is not public; add \"hosts = %s/%d\" under "
			   "[sandbox] of %s.cell",
			   dial->word, ip, strchr(ip, ':') ? 128 : 32, dial->cell);
}

int dial_run(struct dial *dial, int *ret_fd)
{
	const struct proxy *proxy = &dial->proxy;
	const struct host_rule *server = &dial->server;
	const bool is_proxied =
		proxy->url && !server_is_direct(server, proxy->direct, proxy->n_direct);
	const char *denied = "";
	struct addresses found;
	int err;

	if (is_proxied && rules_access(&dial->rules, server) == ACCESS_LISTED)
		return tunnel_make(dial, bare_name(server), ret_fd);
	err = addresses_find(dial->call, server, &found);
	if (err)
		return err;
	for (size_t i = 0; i < found.n; i++) {
		const char *ip = found.text[i];
		uint8_t address[16];

		if (!host_address_parse(address, ip) ||
		    !rules_allow_address(&dial->rules, server, address)) {
			/* The error names one address, and IPv4 if there is a choice. */
			if (!strchr(denied, '.'))
				denied = ip;
			continue;
		}
		if (is_proxied)
			err = tunnel_make(dial, ip, ret_fd);
		else
			err = socket_make(dial->call, dial->word, ip, server->port, ret_fd);
		if (err != CELL_UNAVAILABLE)
			return err;
	}
	if (err)
		return err;
	return address_refuse(dial, denied);
}
