#include "port.h"

#include "../../../runtime/libcell/call/describe.h"
#include "../../../runtime/libcell/call/server.h"
#include "../host.h"
#include "../watcher.h"
#include "length.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include <ops.cell.h>

/* In a network namespace, $PORT is the first of so many that the launcher does not listen on.
 */
#define PORT_FIRST 8080
#define PORT_TRIES 1024

/* ---- the mark ---- */

static const char *variable_or(const char *name, const char *otherwise)
{
	const char *value = getenv(name);

	return value ? value : otherwise;
}

/* Add the parts of TEXT between the SEPARATORS to a list. */
static int parts_add(struct cell_call *call, const char *text, const char *separators,
		     const char *const **parts, size_t *n)
{
	char *rest = cell_arena_strdup(cell_arena(call), text);
	int r = 0;

	if (!rest)
		return no_memory(cell_error_slot(call), "the routes");
	for (const char *part; r == 0 && (part = strtok_r(rest, separators, &rest));)
		r = cell_append(call, *n, *parts, part);
	return r;
}

/* A guard is a line: its prefix, and then the roles. */
static int guards_read(struct http_port_mark *mark, struct cell_call *call)
{
	const char *const *lines = NULL;
	size_t n = 0;
	int r = parts_add(call, variable_or("CELL_PORT_GUARDS", ""), "\n", &lines, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *const *words = NULL;
		size_t n_words = 0;

		r = parts_add(call, lines[i], " ", &words, &n_words);
		if (r < 0 || !n_words)
			return r;
		r = cell_append(call, mark->n_guards, mark->guards,
				((struct http_port_guard){ .prefix = words[0],
							   .n_require = n_words - 1,
							   .require = words + 1 }));
	}
	return r;
}

/* The variable CELL_DUPLEX adds to the key. Only the key is checked with the manifest. */
static int duplex_read(struct http_port_mark *mark, struct cell_call *call)
{
	const int r = parts_add(call, variable_or("CELL_DUPLEX", ""), ":", &mark->duplex,
				&mark->n_duplex);

	if (r < 0)
		return r;
	for (size_t i = 0; i < mark->n_duplex; i++) {
		const char *path = mark->duplex[i];

		if (*path != '/' || (path[1] && path[strlen(path) - 1] == '/'))
			return cell_refuse(
				call, CELL_INVALID_ARGUMENT,
				"CELL_DUPLEX has '%.40s', but needs paths without a "
				"'/' at their end, such as /talk:/live",
				path);
	}
	return parts_add(call, variable_or("CELL_PORT_DUPLEX", ""), " ", &mark->duplex,
			 &mark->n_duplex);
}

static int mark_read(struct port *port, struct cell_call *call)
{
	struct http_port_mark *mark = &port->mark;
	int r = parts_add(call, variable_or("CELL_PORT_PREFIXES", "/"), " ", &mark->prefixes,
			  &mark->n_prefixes);

	mark->is_sticky = getenv("CELL_PORT_STICKY");
	if (r == 0)
		r = guards_read(mark, call);
	if (r == 0)
		r = duplex_read(mark, call);
	port->n_listed_duplex = mark->n_duplex;
	/* Servers of HTTP/2 expect streams. */
	if (r == 0 && port->protocol == CELL_PORT_H2C && !mark->n_duplex &&
	    !getenv("CELL_DUPLEX"))
		r = parts_add(call, "/", " ", &mark->duplex, &mark->n_duplex);
	return r;
}

/* ---- the kind of server ---- */

static void server_guess(struct port *port, const char *server)
{
	port->needs_length =
		length_is_needed(getenv("CELL_PORT_NEEDS_LENGTH"), port->command, server);
}

void port_hear(struct port *port, const struct codec_reply *reply)
{
	struct cell_bytes fields = port_bytes_of(&reply->headers);
	struct exchange_header field;

	if (port->knows_server || !reply->status)
		return;
	port->knows_server = true;
	while (port_header_next(&fields, &field))
		if (strcmp(field.name, "server") == 0)
			server_guess(port, field.value);
}

/* ---- $PORT ---- */

/* Whether a server could listen on NUMBER; for 0, on which. Returns that port, or -errno. */
static int number_try(uint16_t number)
{
	cell_cleanup(fd_close) int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_port = htons(number) };

	if (fd < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)) < 0 ||
	    bind(fd, (struct sockaddr *)&at, sizeof at) < 0 ||
	    getsockname(fd, (struct sockaddr *)&at, &(socklen_t){ sizeof at }) < 0)
		return -errno;
	return ntohs(at.sin_port);
}

/* If another process had the port, it would get this instance's requests. */
static int number_choose(struct cell_call *call)
{
	const char *given = getenv("PORT");
	int r = -EADDRINUSE;

	if (given) {
		const unsigned long number = strtoul(given, NULL, 10);

		if (given[strspn(given, "0123456789")] || number < 1 || number > UINT16_MAX)
			return cell_refuse(
				call, CELL_INVALID_ARGUMENT,
				"PORT is '%.20s', but must be a number up to 65535", given);
		r = number_try((uint16_t)number);
		if (r < 0)
			return cell_refuse(
				call, r, "PORT=%s: %s; name another, or remove it from `env`",
				given, strerror(-r));
		return r;
	}
	if (getenv("CELL_PORT_OPEN"))
		r = number_try(0);
	for (uint16_t i = 0; r == -EADDRINUSE && i < PORT_TRIES; i++)
		r = number_try(PORT_FIRST + i);
	if (r < 0)
		return cell_refuse(call, r, "choosing a port: %s", strerror(-r));
	return r;
}

/* WORD with NUMBER for each $PORT and ${PORT}. NULL without memory. */
static char *word_expand(const char *word, const char *number, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	strbuf_add(&text, "", 0);
	while (*word) {
		const char *rest = text_after(word, "${PORT}");

		if (!rest && (rest = text_after(word, "$PORT")) &&
		    (isalnum((uint8_t)*rest) || *rest == '_'))
			rest = NULL;
		if (rest) {
			strbuf_put(&text, "%s", number);
			word = rest;
		} else {
			strbuf_add(&text, word++, 1);
		}
	}
	if (text.failed)
		return NULL;
	return cell_arena_strdup(arena, text.text ?: "");
}

static int number_tell(const struct port *port, struct cell_call *call, char *const **argv)
{
	const size_t n = strings_count((const char *const *)*argv);
	char **words = cell_arena_calloc(cell_arena(call), n + 1, sizeof *words);
	char number[8];

	(void)snprintf(number, sizeof number, "%u", port->number);
	if (!words || setenv("PORT", number, 1) < 0)
		return no_memory(cell_error_slot(call), "the environment");
	for (size_t i = 0; i < n; i++) {
		words[i] = word_expand((*argv)[i], number, cell_arena(call));
		if (!words[i])
			return no_memory(cell_error_slot(call), "the arguments");
	}
	*argv = words;
	return 0;
}

/* ---- what the sandbox cannot keep apart ---- */

#define OPEN_REASON                                                                             \
	"it has no network namespace, so each process of this machine reaches its port; so do " \
	"other machines, unless it listens only on 127.0.0.1"

static int open_health(struct cell_call *call, void *rt, struct ops_health_report *out)
{
	const int r = ops_handlers.health(call, rt, out);

	if (r == 0 && out->healthy && !*out->reason)
		out->reason = "warning: " OPEN_REASON;
	return r;
}

static void health_replace(struct cell_call *call, const struct ops_handlers *handlers)
{
	const uint32_t hash = cell_method_hash("cell.ops.v1.Ops/Health");

	server_find(call->root->rt, CELL_CHANNEL_OPS, hash)->handlers = handlers;
}

static void open_warn(const struct port *port, struct cell_call *call)
{
	static const struct ops_handlers handlers = { .health = open_health };

	health_replace(call, &handlers);
	cell_log(CELL_LOG_WARN, "host", "port_open", "port=%u reason=\"" OPEN_REASON "\"",
		 port->number);
}

#define ITSELF_REASON                                                                        \
	"on its own port, each `tcp:` name of [uses] leads to this cell itself; let the "    \
	"program listen only on 127.0.0.1, or give it the proxy, on a kernel with "          \
	"IP_MULTIPLE_TABLES"

/* Cells route calls by health, and the program may never dial that port. So people hear it.
 */
static int itself_health(struct cell_call *call, void *rt, struct ops_health_report *out)
{
	const int r = ops_handlers.health(call, rt, out);

	if (r == 0 && out->healthy && !*cell_call_peer(call)->cell) {
		out->healthy = false;
		out->reason = ITSELF_REASON;
	}
	return r;
}

/* Without routing rules, a program that listens on all addresses answers at those of [uses].
 */
static int itself_check(const struct port *port, struct cell_call *call)
{
	static const struct ops_handlers handlers = { .health = itself_health };
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(port->number) };
	cell_cleanup(fd_close) int fd = -1;
	struct in6_addr use;

	if (!host_address_parse(use.s6_addr, variable_or("CELL_PORT_USE", "")))
		return 0;
	to.sin_addr.s_addr = use.s6_addr32[3];
	fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return cell_refuse(call, -errno, "trying [uses]: %s", strerror(errno));
	while (connect(fd, (const struct sockaddr *)&to, sizeof to) < 0) {
		if (errno != EINPROGRESS && errno != EALREADY)
			return 0;
		if (cell_wait_writable(call, fd) < 0)
			return 0;
	}
	health_replace(call, &handlers);
	cell_log(CELL_LOG_WARN, "host", "reaches_itself",
		 "port=%u reason=\"" ITSELF_REASON "\"", port->number);
	return 0;
}

/* ---- the whole ---- */

static enum cell_port protocol_find(const char *name)
{
	for (enum cell_port i = CELL_PORT_HTTP; name && cell_port_names[i]; i++)
		if (strcmp(name, cell_port_names[i]) == 0)
			return i;
	return CELL_PORT_NONE;
}

int port_open(struct port *port, struct cell_call *call, char *const **argv)
{
	int r;

	*port = (struct port){ .protocol = protocol_find(getenv("CELL_PORT")),
			       .command = (const char *const *)*argv,
			       .knows_server = getenv("CELL_PORT_NEEDS_LENGTH"),
			       .health = getenv("CELL_PORT_HEALTH"),
			       .site = variable_or("CELL_PORT_SITE", "localhost"),
			       .is_site_https = getenv("CELL_PORT_HTTPS") };
	list_init(&port->tunnels);
	if (port->protocol == CELL_PORT_NONE)
		return 0;
	r = mark_read(port, call);
	if (r < 0 || describe_is_wanted())
		return r;
	r = number_choose(call);
	if (r < 0)
		return r;
	port->number = (uint16_t)r;
	server_guess(port, NULL);
	if (getenv("CELL_PORT_OPEN"))
		open_warn(port, call);
	upstreams_init(&port->upstreams, call,
		       port->protocol == CELL_PORT_H2C ? &codec_http2 : &codec_http1,
		       port->number);
	return number_tell(port, call, argv);
}

int port_register(struct host *host)
{
	struct port *port = &host->port;
	int r;

	port->program = &host->child;
	if (port->protocol == CELL_PORT_TCP)
		r = tcp_serve(port, host->call);
	else
		r = pass_serve(port, host->call);
	watcher_close(host->rt, &host->listener);
	if (r == 0 && !describe_is_wanted())
		r = health_await(host) ?: health_watch(port, host->call);
	if (r == 0 && !describe_is_wanted())
		r = itself_check(port, host->call);
	host->is_registered = r == 0;
	return r;
}
