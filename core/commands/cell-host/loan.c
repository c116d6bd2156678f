#include "loan.h"

#include "../../runtime/libcell/base/clock.h"
#include "../../runtime/libcell/call/deployed.h"
#include "../../runtime/libcell/call/tally.h"
#include "../../runtime/libcell/transport/bell.h"
#include "forward.h"
#include "host.h"
#include "loan_packet.h"
#include "loan_ring.h"
#include "watcher.h"

#include <cell/internal/backoff.h>
#include <cell/internal/fd.h>
#include <cell/internal/trace.h>
#include <stdlib.h>
#include <sys/param.h>

/* Loans end, so that the host notices a frozen program and can shed connections. */
#define LOAN_MS 1000
/* How often the host looks at the doorbell of a recalled loan. */
#define BELL_CHECK_MS 100
/* A loan pays after so many calls. A caller gets one after as many plain calls in a row. */
#define WORTH_CALLS 16u
/* Each loan that did not pay doubles that row, up to this. */
#define ROW_MAX 1024u
/* A busy caller always has calls in flight. Its next ones wait so long for those to end. */
#define SETTLE_MS 5
/* And a millisecond more for so many of them, since we must pass each on. */
#define SETTLE_CALLS_PER_MS 50
/* The pause after each such wait in vain doubles, so that slow handlers lose little time. */
#define SETTLE_PAUSE_MIN_MS 20
#define SETTLE_PAUSE_MAX_MS LOAN_MS

/* The userdata of a caller's connection. */
struct habit {
	uint64_t row, row_needed;
	bool has_loan;
	unsigned n_unsettled;      /* waits in vain, in a row */
	uint64_t next_settle_ns;
	struct cell_event *settled; /* while a loan waits for the calls in flight */
};

struct loan {
	struct parked_ring ring;
	struct list node;
	struct host *host;
	struct connection *conn; /* referenced */
	uint64_t number, n_answered;
	ev_io lifeline;
	struct cell_event news;
	bool is_returned, has_full_bell;
	size_t n_calls, n_joined;
	unsigned refs; /* one for each task */
	struct loan_call calls[LOAN_CALLS_MAX];
};

/* --- what may be lent ------------------------------------------------------------------ */

static bool method_is_plain(const struct method_entry *entry)
{
	return method_is_load(entry) && entry->channel == CELL_CHANNEL_APP && !entry->guard &&
	       (entry->plain_invoke ?: entry->invoke) == forward_call &&
	       !(entry->method->flags &
		 (CELL_METHOD_CLIENT_STREAM | CELL_METHOD_SERVER_STREAM));
}

static bool call_is_plain(const struct served *served)
{
	const struct call_root *root = &served->root;

	return served->channel == CELL_CHANNEL_APP && method_is_plain(served->entry) &&
	       !served->is_one_way &&
	       !(root->has_trace && root->trace[sizeof root->trace - 1] & TRACE_SAMPLED);
}

/* The program can read all of a ring, and it must never hold a ticket. */
static bool caller_is_plain(const struct connection *conn)
{
	return !conn->is_broken && conn->carrier.memfd >= 0 && !conn->goaway_end &&
	       connection_allows(conn, CELL_CHANNEL_APP) &&
	       !(conn->takes_ticket && connection_allows(conn, CELL_CHANNEL_TICKET));
}

static bool is_quiet(const struct connection *conn)
{
	return !conn->n_served && !conn->n_outgoing && !conn->pauses &&
	       !conn->granted_bytes && !conn->lifeline_is_ready;
}

/* A crowd recalls all loans. So the last one leaves room for the calls of other callers. */
static bool host_lends(const struct host *host)
{
	return ev_is_active(&host->loans.socket) && !host->loans.n_bars &&
	       !host->rt->starts_traces && !host->rt->must_stop &&
	       !admission_is_crowded(&host->admission, 2 * LOAN_CALLS_MAX);
}

/* --- one loan -------------------------------------------------------------------------- */

static int send_terms(struct loan *loan)
{
	const struct connection *conn = loan->conn;
	const struct carrier *carrier = &conn->carrier;
	const struct runtime *rt = conn->rt;
	const int fds[] = { carrier->memfd, carrier->bell, carrier->peer_bell, carrier->fd };
	struct loan_terms terms = {
		.head = { LOAN_LEND, loan->number },
		.tail = loan->ring.real.tx_tail,
		.read = loan->ring.real.rx_head,
		.last_id = conn->last_request_id,
		.calls_max = MIN(rt->calls_max, LOAN_CALLS_MAX),
		.request_max = MIN(rt->message_max, ADMISSION_LARGE_BYTES - 1),
		.reply_max = MIN(conn->theirs.message_max, FRAME_BODY_MAX),
	};
	uint8_t caller[CALLER_MAX];
	struct iovec parts[] = { { &terms, offsetof(struct loan_terms, methods) },
				 { caller, caller_encode(&conn->peer, caller) } };

	for (unsigned i = 0; i < rt->methods_size && terms.n_methods < LOAN_METHODS_MAX; i++)
		if (method_is_plain(rt->methods[i]))
			terms.methods[terms.n_methods++] = rt->methods[i]->method->hash;
	parts[0].iov_len += terms.n_methods * sizeof *terms.methods;
	return sock_send(loan->host->loans.socket.fd, parts, 2, fds, 4, NULL);
}

static void send_order(struct loan *loan, struct cell_call *call, enum loan_kind kind)
{
	const ev_io *socket = &loan->host->loans.socket;
	struct loan_head head = { kind, loan->number };
	const struct iovec part = { &head, sizeof head };

	while (ev_is_active(socket) &&
	       sock_send(socket->fd, &part, 1, NULL, 0, NULL) == SOCK_WAIT)
		if (cell_sleep_ms(call, LOAN_MS) < 0)
			return;
}

static void on_lifeline(struct ev_loop *ev, ev_io *io, int)
{
	ev_io_stop(ev, io);
	cell_event_set(&list_entry(io, struct loan, lifeline)->news);
}

/* The program has no time limit on a doorbell, and the client can make one block. */
static void await_recall(struct loan *loan, struct cell_call *call)
{
	for (int ms = 0; !loan->is_returned && ms < LOAN_MS; ms += BELL_CHECK_MS) {
		struct cell_call *briefly = cell_within_ms(call, BELL_CHECK_MS);

		if (bell_unblock(loan->conn->carrier.peer_bell))
			loan->has_full_bell = true;
		while (!loan->is_returned && cell_event_wait(briefly, &loan->news) == 0)
			continue;
	}
}

/* Returns false if the wait fails, as when the host ends. */
static bool await_return(struct loan *loan, struct cell_call *call)
{
	ev_io_init(&loan->lifeline, on_lifeline, loan->conn->carrier.fd, EV_READ);
	runtime_io_start(loan->host->rt, &loan->lifeline);
	(void)cell_event_wait(cell_within_ms(call, LOAN_MS), &loan->news);
	ev_io_stop(loan->host->rt->ev, &loan->lifeline);
	if (!loan->is_returned)
		send_order(loan, call, LOAN_RECALL);
	await_recall(loan, call);
	/* Callers without libcell cannot tell the watchdog. */
	if (!loan->is_returned)
		runtime_say_unanswered(loan->host->rt, loan->conn);
	while (!loan->is_returned && cell_event_wait(call, &loan->news) == 0)
		continue;
	return loan->is_returned;
}

static void loan_unref(struct loan *loan, struct cell_call *call)
{
	if (--loan->refs > 0)
		return;
	if (loan->number)
		send_order(loan, call, LOAN_FORGET);
	connection_unref(loan->conn);
	free(loan);
}

/* Tasks begin in order, so the ids rise. */
static void join_next(struct cell_call *call, void *userdata)
{
	struct loan *loan = userdata;
	const struct loan_call *next = &loan->calls[loan->n_joined++];

	loan->host->loans.joining = loan;
	cell_event_set(&loan->news);
	ring_replay(loan->conn, &(struct frame){ .kind = FRAME_REQUEST,
						 .call_id = next->id,
						 .code = (uint32_t)next->method,
						 .timeout_ns = next->timeout_ns });
	loan->host->loans.joining = NULL;
	loan_unref(loan, call);
}

bool loans_take_join(struct loans *loans, struct served *served, struct join *ret_join)
{
	const struct loan *loan = loans->joining;

	if (!loan)
		return false;
	loans->joining = NULL;
	served->started_ns -= loan->calls[loan->n_joined - 1].age_ns;
	*ret_join = (struct join){ loan->number, served->id };
	return true;
}

static void take_back(struct loan *loan, struct cell_call *call)
{
	struct connection *conn = loan->conn;
	int r = 0;

	ring_unpark(&loan->ring, conn);
	for (size_t i = 0; r == 0 && i < loan->n_calls; i++) {
		r = cell_spawn_task(call, join_next, loan);
		loan->refs += r == 0;
	}
	while (r == 0 && loan->n_joined < loan->n_calls)
		r = cell_event_wait(call, &loan->news);
	if (r < 0)
		connection_break(conn, CELL_UNAVAILABLE, "a call could not be joined");
	conn->last_request_id = MAX(conn->last_request_id, loan->ring.last_id);
	connection_release(conn);
}

static void habit_learn(struct habit *habit, uint64_t n_answered)
{
	habit->has_loan = false;
	if (n_answered >= WORTH_CALLS) {
		habit->row_needed = WORTH_CALLS;
	} else {
		habit->row = 0;
		habit->row_needed = MIN(2 * habit->row_needed, ROW_MAX);
	}
}

static void lend(struct loan *loan, struct cell_call *call)
{
	struct loans *loans = &loan->host->loans;
	struct connection *conn = loan->conn;

	loan->number = ++loans->last_number;
	list_append(&loans->all, &loan->node);
	loan->host->admission.n_calls += LOAN_CALLS_MAX;
	ring_park(&loan->ring, conn);
	if (send_terms(loan) == 0 && !await_return(loan, call))
		connection_break(conn, CELL_UNAVAILABLE, "the ring did not come back");
	loan->host->admission.n_calls -= LOAN_CALLS_MAX;
	take_back(loan, call);
	if (loan->has_full_bell)
		connection_break(conn, CELL_UNAVAILABLE, "the peer made its doorbell block");
	if (!conn->is_broken)
		habit_learn(conn->userdata, loan->n_answered);
	list_unlink(&loan->node);
	condition_wake(&loans->returned);
}

/* Read no more of the caller's requests, until its calls in flight have ended. */
static void settle(struct loan *loan, struct cell_call *call)
{
	struct connection *conn = loan->conn;
	struct habit *habit = conn->userdata;
	struct cell_event settled = { 0 };
	const uint64_t wait_ms = SETTLE_MS + conn->n_served / SETTLE_CALLS_PER_MS;
	uint64_t pause_ms;

	habit->settled = &settled;
	connection_hold(conn);
	(void)cell_event_wait(cell_within_ms(call, wait_ms), &settled);
	if (conn->is_broken)
		return;
	habit->settled = NULL;
	connection_release(conn);
	if (!conn->n_served) {
		habit->n_unsettled = 0;
		return;
	}
	pause_ms = backoff_nth(habit->n_unsettled++, SETTLE_PAUSE_MIN_MS, SETTLE_PAUSE_MAX_MS);
	habit->next_settle_ns = clock_coarse_ns() + pause_ms * 1000000;
}

/* A drain waits for this task, so its last goaway never misses a call of the program. */
static void loan_run(struct cell_call *call, void *userdata)
{
	struct loan *loan = userdata;
	struct connection *conn = loan->conn;

	if (conn->n_served && !conn->is_broken && !conn->pauses && !conn->granted_bytes)
		settle(loan, call);
	runtime_flush(conn->rt);
	if (host_lends(loan->host) && caller_is_plain(conn) && is_quiet(conn))
		lend(loan, call);
	else if (!conn->is_broken)
		((struct habit *)conn->userdata)->has_loan = false;
	loan_unref(loan, call);
}

static void habit_free(void *habit, const char *)
{
	free(habit);
}

static struct habit *habit_of(struct connection *conn)
{
	struct habit *habit = conn->userdata;

	if (habit || !(habit = malloc(sizeof *habit)))
		return habit;
	*habit = (struct habit){ .row_needed = WORTH_CALLS };
	conn->on_broken = habit_free;
	return conn->userdata = habit;
}

void loans_note(struct host *host, const struct served *served, bool is_simple)
{
	struct connection *conn = served->conn;
	struct habit *habit = caller_is_plain(conn) ? habit_of(conn) : NULL;
	struct loan *loan;

	if (!habit)
		return;
	habit->row = is_simple && call_is_plain(served) ? habit->row + 1 : 0;
	if (habit->settled && conn->n_served == 1)
		cell_event_set(habit->settled);
	if (habit->has_loan || !host_lends(host) ||
	    (habit->row < habit->row_needed && !host->loans.is_eager))
		return;
	if (conn->n_served > 1 &&
	    (habit->row < habit->row_needed || clock_coarse_ns() < habit->next_settle_ns))
		return;
	loan = aligned_alloc(_Alignof(struct loan), sizeof *loan);
	if (!loan || cell_spawn_task(host->call, loan_run, loan) < 0) {
		free(loan);
		return;
	}
	*loan = (struct loan){ .host = host, .conn = conn, .refs = 1 };
	connection_ref(conn);
	habit->has_loan = true;
}

/* --- what the program reports ---------------------------------------------------------- */

static void latency_merge(struct latency *sum, const struct latency *more)
{
	sum->max_ns = MAX(sum->max_ns, more->max_ns);
	for (unsigned i = 0; i < LATENCY_BUCKETS; i++)
		sum->counts[i] += more->counts[i];
}

static struct method_entry *plain_method(const struct loan *loan, uint64_t hash)
{
	struct method_entry *entry =
		server_find(loan->host->rt, CELL_CHANNEL_APP, (uint32_t)hash);

	return method_is_plain(entry) ? entry : NULL;
}

static bool take_figures(struct loan *loan, const struct loan_figures *figures)
{
	struct method_entry *entry = plain_method(loan, figures->method);
	struct connection *conn = loan->conn;
	struct runtime *rt = conn->rt;
	uint64_t n = figures->statuses[0];

	if (!entry)
		return false;
	tally_choose(conn, entry);
	for (unsigned i = 1; i < WIRE_STATUSES; i++) {
		n += figures->statuses[i];
		entry->stats.errors += figures->statuses[i];
		entry->stats.failed[i] += figures->statuses[i];
		conn->tally->failed[i] += figures->statuses[i];
	}
	entry->stats.calls += n;
	latency_merge(&entry->stats.latency, &figures->latency);
	if (rt->deployed)
		latency_merge(&rt->deployed->response, &figures->latency);
	conn->tally->calls += n;
	conn->tally->sum_ns += figures->sum_ns;
	rt->stats.frames_in += n;
	rt->stats.frames_out += n;
	rt->stats.bytes_in += figures->bytes_in;
	rt->stats.bytes_out += figures->bytes_out;
	loan->n_answered += n;
	return true;
}

static bool take_return(struct loan *loan, const struct loan_call *calls, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!plain_method(loan, calls[i].method) ||
		    calls[i].id <= (i ? calls[i - 1].id : loan->conn->last_request_id))
			return false;
	memcpy(loan->calls, calls, n * sizeof *calls);
	loan->n_calls = n;
	loan->is_returned = true;
	cell_event_set(&loan->news);
	return true;
}

/* LEN bytes follow the head. Returns false if they make no sense. */
static bool take_report(struct loans *loans, const struct loan_report *report, size_t len)
{
	struct loan *loan;

	list_walk(loan, &loans->all, struct loan, node) {
		if (loan->number != report->head.number || loan->is_returned)
			continue;
		if (report->head.kind == LOAN_FIGURES && len == sizeof report->figures)
			return take_figures(loan, &report->figures);
		if (report->head.kind == LOAN_RETURN && len % sizeof *report->calls == 0)
			return take_return(loan, report->calls, len / sizeof *report->calls);
		return false;
	}
	/* The host may have given up waiting. */
	return report->head.number <= loans->last_number;
}

static void on_report(struct ev_loop *, ev_io *io, int)
{
	struct host *host = list_entry(io, struct host, loans.socket);
	struct loan_report report;
	struct sock_packet packet;
	int r = sock_recv(io->fd, &report, sizeof report, &packet, NULL);

	sock_packet_close(&packet);
	if (r == SOCK_WAIT ||
	    (r == 0 && packet.len >= sizeof report.head &&
	     take_report(&host->loans, &report, packet.len - sizeof report.head)))
		return;
	watcher_close(host->rt, io);
	if (r != SOCK_END && r != -ECONNRESET)
		connection_break(host->program, CELL_INTERNAL, "a bad packet on loans.sock");
	else if (!list_is_empty(&host->loans.all) && !host->program->is_broken)
		(void)shutdown(host->program->carrier.fd,
			       SHUT_RD); /* it has stopped serving */
}

/* --- all loans ------------------------------------------------------------------------- */

int loans_listen(struct host *host, struct cell_error *err)
{
	return sock_listen(&host->loans.listener, host->folder.loan_socket, SOCK_SEQPACKET,
			   0600, 1, err);
}

void loans_init(struct loans *loans)
{
	*loans = (struct loans){ .listener = -1,
				 .is_eager =
					 strcmp(getenv("CELL_RINGS") ?: "", "eager") == 0 };
	list_init(&loans->all);
}

void loans_accept(struct host *host)
{
	int fd;

	if (sock_accept(&fd, host->loans.listener, NULL) == 0) {
		ev_io_init(&host->loans.socket, on_report, fd, EV_READ);
		runtime_io_start(host->rt, &host->loans.socket);
		host->rt->keeps_memfds = true;
	}
	fd_close(&host->loans.listener);
}

void loans_recall(struct loans *loans)
{
	struct loan *loan;

	list_walk(loan, &loans->all, struct loan, node)
		cell_event_set(&loan->news);
}

void loans_bar(struct loans *loans, struct cell_call *call, uint64_t within_ms)
{
	struct cell_call *briefly = cell_within_ms(call, within_ms);

	loans->n_bars++;
	loans_recall(loans);
	while (!list_is_empty(&loans->all) && condition_wait(&loans->returned, briefly) == 0)
		continue;
}

void loans_unbar(struct loans *loans)
{
	loans->n_bars--;
}

void loans_close(struct host *host, const char *why)
{
	struct loan *loan;

	fd_close(&host->loans.listener);
	watcher_close(host->rt, &host->loans.socket);
	list_walk(loan, &host->loans.all, struct loan, node) {
		struct connection *conn = loan->conn;

		ev_io_stop(host->rt->ev, &loan->lifeline);
		/* It could still take a call, so only the ring's head can tell the client. */
		if (child_is_running(&host->child))
			connection_break(conn, CELL_UNAVAILABLE, why);
		ring_unpark(&loan->ring, conn);
		conn->refuses_calls = true;
		connection_send_status(conn, FRAME_GOAWAY, 0, loan->ring.last_id,
				       CELL_UNAVAILABLE, why);
	}
}
