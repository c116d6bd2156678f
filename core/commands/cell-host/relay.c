#include "relay.h"

#include "../../runtime/libcell/call/callstate.h"
#include "../../runtime/libcell/call/upgrade.h"
#include "pump.h"

#include <cell/defaults.h>
#include <cell/internal/fd.h>
#include <cell/internal/node.h>
#include <stdlib.h>

#define BACKLOG 1024
/* The pause after the host ran out of descriptors or memory. */
#define ACCEPT_AGAIN_NS 100000000u
/* CELL@NODE and the newline. */
#define NAME_LINE_MAX 128

struct relay {
	struct relays *relays;
	int program;
	bool passes_ticket;   /* [uses] says so */
	bool takes_ticket;    /* the cell's hello says so */
	struct pump up, down; /* to the cell, and back */
};

/* Take the first line of FD, and nothing after it. */
static int read_name(struct cell_call *call, int fd, char name[static NAME_LINE_MAX])
{
	size_t len = 0;

	while (len < NAME_LINE_MAX) {
		ssize_t n = read(fd, &name[len], 1);

		if (n < 0 && errno == EAGAIN && cell_wait_readable(call, fd) == 0)
			continue;
		if (n == 1 && name[len] == '\n') {
			name[len] = '\0';
			return 0;
		}
		if (n != 1 || name[len] < ' ' || name[len] > '~')
			break;
		len++;
	}
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "connect.sock expects CELL or CELL@NODE, and a newline");
}

static void refuse(int fd, const struct cell_error *why)
{
	uint8_t bytes[FRAME_REFUSAL_MAX];

	(void)send(fd, bytes, frame_refusal_encode(why, bytes), MSG_NOSIGNAL);
}

/* Only the host can put a ticket into a request, so such a connection stays a stream. */
static void limit_offers(const struct relay *relay, const struct frame *hello, uint8_t *body)
{
	if (relay->passes_ticket && hello->length > FRAME_HELLO_SIZE)
		body[FRAME_HELLO_SIZE] &= (uint8_t)~UPGRADE_OFFER;
}

static void on_hello(struct pump *pump, struct frame *header, uint8_t *body)
{
	struct relay *relay = list_entry(pump, struct relay, down);

	relay->takes_ticket = header->length > FRAME_HELLO_SIZE &&
			      body[FRAME_HELLO_SIZE] & FRAME_OFFERS_TICKET;
	limit_offers(relay, header, body);
	pump->passes_fds = !relay->passes_ticket;
	pump->edit = NULL;
}

static void on_request(struct pump *pump, struct frame *header, uint8_t *body)
{
	struct relay *relay = list_entry(pump, struct relay, up);

	if (header->kind == FRAME_HELLO)
		limit_offers(relay, header, body);
	else
		user_pass_on(relay->relays->users, header, body,
			     relay->passes_ticket && relay->takes_ticket);
}

/* If the program closes first, the cell still gets all that it has sent. */
static void copy(struct relay *relay, struct cell_call *call, int cell)
{
	struct cell_event ended = { 0 };

	pump_start(&relay->up, call->root->rt, relay->program, cell, &ended, on_request);
	pump_start(&relay->down, call->root->rt, cell, relay->program, &ended, on_hello);
	while (cell_event_wait(call, &ended) == 0)
		if (relay->up.state == PUMP_FINISHED || relay->down.state == PUMP_FINISHED ||
		    (relay->up.state == PUMP_REFUSED && relay->down.state == PUMP_REFUSED))
			break;
	pump_stop(&relay->up);
	pump_stop(&relay->down);
}

static void relay_run(struct cell_call *call, void *userdata)
{
	struct relay *relay = userdata;
	char name[NAME_LINE_MAX];
	uint64_t connection;
	int cell, r;

	cell_idle_begin(call);
	r = read_name(cell_within_ms(call, CELL_CONNECT_TIMEOUT_MS), relay->program, name);
	if (r == 0)
		r = runtime_connect_stream(call, name, &cell, &connection,
					   &relay->passes_ticket);
	if (r == 0) {
		copy(relay, call, cell);
		fd_close(&cell);
		runtime_say_closed(call->root->rt, connection);
	} else {
		refuse(relay->program, cell_error(call));
	}
	cell_idle_end(call);
	relay->relays->n--;
	cell_event_set(&relay->relays->ended);
	fd_close(&relay->program);
	free(relay);
}

/* Returns 0, SOCK_WAIT or an error. */
static int relay_accept(struct relays *relays)
{
	struct relay *relay;
	int fd, r = sock_accept(&fd, relays->listener.fd, NULL);

	if (r != 0)
		return r;
	relay = malloc(sizeof *relay);
	r = relay ? cell_spawn_task(&relays->rt->root->call, relay_run, relay) : -ENOMEM;
	if (r < 0) {
		free(relay);
		fd_close(&fd);
		return r;
	}
	relay->relays = relays;
	relay->program = fd;
	relay->takes_ticket = false;
	relays->n++;
	return 0;
}

static void on_again(struct wheel_timer *timer)
{
	struct relays *relays = list_entry(timer, struct relays, again);

	runtime_io_start(relays->rt, &relays->listener);
}

static void on_client(struct ev_loop *ev, ev_io *io, int)
{
	struct relays *relays = list_entry(io, struct relays, listener);

	if (relay_accept(relays) >= 0)
		return;
	ev_io_stop(ev, io);
	wheel_arm(&relays->rt->wheel, &relays->again, clock_coarse_ns() + ACCEPT_AGAIN_NS);
}

int relays_open(struct relays *relays, struct runtime *rt, const struct users *users,
		const char *path, struct cell_error *err)
{
	int fd, r = sock_listen(&fd, path, SOCK_STREAM, 0600, BACKLOG, err);

	if (r < 0)
		return r;
	*relays = (struct relays){ .rt = rt, .users = users, .again.on_due = on_again };
	ev_io_init(&relays->listener, on_client, fd, EV_READ);
	runtime_io_start(rt, &relays->listener);
	return 0;
}

void relays_flush(struct relays *relays, struct cell_call *call)
{
	for (int i = 0; i < BACKLOG && relay_accept(relays) == 0; i++)
		continue;
	while (relays->n > 0 && cell_event_wait(call, &relays->ended) == 0)
		continue;
}

void relays_close(struct relays *relays)
{
	if (!relays->rt)
		return;
	wheel_disarm(&relays->rt->wheel, &relays->again);
	ev_io_stop(relays->rt->ev, &relays->listener);
	(void)close(relays->listener.fd);
	relays->rt = NULL;
}
