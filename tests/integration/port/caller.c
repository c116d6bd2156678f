/* A cell in C that reaches a TCP service with plain, blocking sockets. */
#include <cell/cell.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

struct [[cell::message]] answer {
	const char *text;
};

[[cell::service("caller")]];

[[cell::handler]]
static int ask(struct cell_call *call, struct answer *out)
{
	char text[64] = "";
	struct addrinfo *to;
	int fd;

	if (getaddrinfo("counter", "7000", &(struct addrinfo){ .ai_socktype = SOCK_STREAM },
			&to))
		return cell_refuse(call, CELL_NOT_FOUND, "counter has no address");
	fd = socket(to->ai_family, SOCK_STREAM, 0);
	if (connect(fd, to->ai_addr, to->ai_addrlen) == 0 && send(fd, "abc", 3, 0) == 3 &&
	    shutdown(fd, SHUT_WR) == 0)
		(void)recv(fd, text, sizeof text - 1, MSG_WAITALL);
	(void)close(fd);
	freeaddrinfo(to);
	out->text = cell_arena_strdup(cell_arena(call), text);
	return 0;
}
