#include "ports.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <core.cell.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>

static void option_set(int fd, int level, int name, int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof value);
}

/* As bind(2). */
static int socket_bind(int fd, const struct core_bind_request *in)
{
	struct sockaddr_in v4 = { .sin_family = AF_INET };
	struct sockaddr_in6 v6 = { .sin6_family = AF_INET6 };

	v4.sin_port = v6.sin6_port = htons((uint16_t)in->port);
	option_set(fd, SOL_SOCKET, SO_REUSEADDR, true);
	option_set(fd, SOL_SOCKET, SO_REUSEPORT, in->shared);
	if (in->n_address == sizeof v4.sin_addr) {
		memcpy(&v4.sin_addr, in->address, in->n_address);
		return bind(fd, (const struct sockaddr *)&v4, sizeof v4);
	}
	option_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, true);
	memcpy(&v6.sin6_addr, in->address, in->n_address);
	return bind(fd, (const struct sockaddr *)&v6, sizeof v6);
}

static int status_of(int error)
{
	switch (error) {
	case EADDRINUSE: return CELL_ALREADY_EXISTS;
	case EACCES: return CELL_PERMISSION_DENIED;
	case EADDRNOTAVAIL:
	case EAFNOSUPPORT: return CELL_NOT_FOUND;
	default: return CELL_INTERNAL;
	}
}

int order_bind_port(struct order_call *call)
{
	const struct kernel_instance *asker = call->process->asker.instance;
	const struct core_bind_request *in = call->in;
	const bool is_v4 = in->n_address == sizeof(struct in_addr);
	cell_cleanup(fd_close) int fd = -1;

	if (asker->revision ||
	    !(kernel_cell_roles(&call->daemon->kernel, asker->cell) & ROLE_FRONT_DOOR))
		return cell_fail(call->err, CELL_PERMISSION_DENIED,
				 "only the front door gets ports");
	if (in->port != 80 && in->port != 443)
		return cell_fail(call->err, CELL_INVALID_ARGUMENT,
				 "the port must be 80 or 443");
	if (!is_v4 && in->n_address != sizeof(struct in6_addr))
		return cell_fail(call->err, CELL_INVALID_ARGUMENT,
				 "an address has 4 or 16 bytes");
	fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || socket_bind(fd, in) < 0)
		return cell_fail(call->err, status_of(errno), "%s", strerror(errno));
	process_reply(call->process, call->frame->call_id, &common_empty_type, call->out, &fd,
		      1);
	return ORDER_LATER;
}
