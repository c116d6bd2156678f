#include "proxy.h"

#include "../../../runtime/machine/launcher.h"
#include "dns.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/list.h>
#include <cell/internal/memory.h>
#include <stdio.h>

#include <egress_tcp.cell.h>

#define HOST_SIZE 254

union local_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static void on_question(struct ev_loop *, ev_io *io, int)
{
	struct proxy *proxy = list_entry(io, struct proxy, dns);
	uint8_t packet[DNS_PACKET_MAX];
	struct dns_question question;
	union local_address from;
	socklen_t from_len = sizeof from;
	const ssize_t len = recvfrom(io->fd, packet, sizeof packet, 0, &from.any, &from_len);
	uint32_t address;

	if (len < 0 || !dns_question_read(&question, packet, (size_t)len))
		return;
	address = names_address(&proxy->names, question.name);
	if (!address && question.wants_address)
		cell_log(CELL_LOG_WARN, "proxy", "host_refused",
			 "host=%s reason=\"%s.cell does not list it; add it to `hosts` under "
			 "[sandbox]\"",
			 question.name, proxy->cell);
	(void)sendto(io->fd, packet, dns_answer_write(packet, &question, address), 0,
		     &from.any, from_len);
}

/* Whether the manifest has localhost with PORT. The program finds that name by itself. */
static bool lists_localhost(const struct names *names, uint16_t port)
{
	struct host_rule rule;

	for (size_t i = 0; i < names->n_hosts; i++)
		if (!host_rule_parse_any(&rule, names->hosts[i]) && rule.port == port &&
		    strcmp(rule.name, "localhost") == 0)
			return true;
	return false;
}

/* The server that the program has meant with the connection FD. Returns its port. */
static uint16_t destination_find(const struct proxy *proxy, int fd,
				 char host[static HOST_SIZE])
{
	union local_address to = {};
	const uint8_t *v4 = (const uint8_t *)&to.v4.sin_addr;

	(void)getsockname(fd, &to.any, &(socklen_t){ sizeof to });
	if (to.any.sa_family == AF_INET6) {
		const uint16_t *groups = to.v6.sin6_addr.s6_addr16;

		(void)snprintf(host, HOST_SIZE, "[%x:%x:%x:%x:%x:%x:%x:%x]", ntohs(groups[0]),
			       ntohs(groups[1]), ntohs(groups[2]), ntohs(groups[3]),
			       ntohs(groups[4]), ntohs(groups[5]), ntohs(groups[6]),
			       ntohs(groups[7]));
		return ntohs(to.v6.sin6_port);
	}
	names_reverse(&proxy->names, ntohl(to.v4.sin_addr.s_addr), host);
	if (ntohl(to.v4.sin_addr.s_addr) == INADDR_LOOPBACK &&
	    lists_localhost(&proxy->names, ntohs(to.v4.sin_port)))
		(void)strcpy(host, "localhost");
	if (!*host)
		(void)snprintf(host, HOST_SIZE, "%u.%u.%u.%u", v4[0], v4[1], v4[2], v4[3]);
	return ntohs(to.v4.sin_port);
}

static int egress_ask(struct cell_call *call, const struct egress_target *target,
		      struct cell_stream **ret_stream)
{
	static struct cell_ref egress = { .cell = "egress" };
	const struct cell_bytes first =
		message_encode(cell_arena(call), &egress_target_type, target);
	struct cell_stream *stream;

	if (!first.at)
		return no_memory(cell_error_slot(call), "a connection");
	stream = cell_stream_open(call, &egress, &egress_tcp_methods[0], NULL);
	if (cell_stream_send(stream, &(struct port_bytes){ .n_data = first.len,
							   .data = first.at }) < 0 ||
	    !cell_stream_recv(stream))
		return cell_stream_end(stream, NULL) ?: CELL_INTERNAL;
	*ret_stream = stream;
	return 0;
}

static struct cell_stream *connection_open(struct cell_call *call, void *userdata, int fd)
{
	const struct proxy *proxy = userdata;
	char host[HOST_SIZE], quoted[2 * CELL_ERROR_TEXT_MAX];
	struct egress_target target = { .host = host,
					.port = destination_find(proxy, fd, host) };
	struct cell_stream *stream = NULL;
	int err;

	if (proxy->is_owners) {
		target.cell = proxy->cell;
		target.hosts = proxy->names.hosts;
		target.n_hosts = proxy->names.n_hosts;
	}
	err = egress_ask(call, &target, &stream);
	if (err && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "proxy",
			 err == CELL_PERMISSION_DENIED ? "host_refused" : "connection_failed",
			 "host=%s port=%u reason=\"%s\"", host, target.port,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	return stream;
}

int proxy_start(struct proxy *proxy, struct cell_call *call, const int *fds, size_t n_fds)
{
	struct tunnel_listener *listeners;

	if (n_fds == 0)
		return 0;
	listeners = cell_arena_calloc(cell_arena(call), n_fds, sizeof *listeners);
	if (!listeners)
		return no_memory(cell_error_slot(call), "the proxy");
	ev_io_init(&proxy->dns, on_question, fds[0], EV_READ);
	ev_io_start(cell_loop_ev(call), &proxy->dns);
	for (size_t i = 1; i < n_fds; i++) {
		listeners[i] = (struct tunnel_listener){ .name = "egress",
							 .open = connection_open,
							 .userdata = proxy };
		tunnel_adopt(&listeners[i], call, fds[i]);
	}
	return 0;
}

void proxy_deinit(struct proxy *proxy)
{
	names_deinit(&proxy->names);
}
