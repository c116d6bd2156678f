/*
 * What travels on a link: many sessions, each a pair of byte streams between a client of one
 * node and a cell of another; pings; parcels between cells of one name; and what the nodes of a
 * mesh tell each other. Pure: bytes and the time go in, bytes for the lanes and events come
 * out.
 *
 * The records, and what ends a link, are in cell-link(7). Lane 0 is for what must not wait;
 * each session has one of the others, which its opener chose, so that its bytes stay in
 * order.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MUX_VERSION 1
/* Lane 0 and five for sessions: LINK_LANES. */
#define MUX_LANES 6
/* A session's bytes in one turn. The others wait 0.25 ms for them at 1 Gbit/s. */
#define MUX_CHUNK_MAX (32u * 1024)
/* Of each end's names of nodes and cells. */
#define MUX_NAME_MAX 63

/* Sessions of a link, of both ends, those not answered yet included. */
#define MUX_SESSIONS_MAX 4096
/* Not answered yet, of each end: each may hold a cell that is being started. */
#define MUX_OPENING_MAX 256
/* A cell may be started on demand; a client gives up after CELL_CONNECT_TIMEOUT_MS. */
#define MUX_OPEN_TIMEOUT_NS 12000000000ull

/*
 * What a session's receiver lets come before it has been taken: 256 KiB while few do, up to 4
 * MiB where the way is long, and always 16 KiB. All sessions of a link together: the pool,
 * and 16 KiB for each.
 */
#define MUX_WINDOW_MIN   (16u * 1024)
#define MUX_WINDOW_START (256u * 1024)
#define MUX_WINDOW_MAX   (4u * 1024 * 1024)
#define MUX_POOL_BYTES   (128u * 1024 * 1024)

/* How often mux_tick() wants to be called. */
#define MUX_TICK_NS 250000000ull
/* Pings, while open sessions are silent or something was sent that deserves an answer; else. */
#define MUX_PING_BUSY_NS 500000000ull
#define MUX_PING_IDLE_NS 5000000000ull
/*
 * A link is silent when for so long no byte has come, though a ping has asked for one for at
 * least so long: a node that was stopped for 2 s is not.
 */
#define MUX_SILENCE_NS  3000000000ull
#define MUX_PATIENCE_NS 2500000000ull
/* A tick that comes so late says that we were stopped ourselves: waiting starts over. */
#define MUX_TICK_LATE_NS 1000000000ull

struct iovec;
struct mux;

/* A session, from mux_open() or on_open until mux_close(): the owner's, whatever has
 * happened. */
struct mux_session {
	void *owner; /* free for its owner */
	uint64_t id;
	bool is_ours; /* opened by this end */
};

/* Strings are good during the call. */
/* See struct cell_principal. */
enum mux_request_flag { MUX_WANTS_SHIPPED = 1, MUX_IS_NAMESAKE = 2 };

struct mux_request {
	const char *cell;
	uint64_t instance;    /* 0 = any */
	const char *as_cell;  /* who asks; "" = a program that is no cell */
	uint64_t channels[4]; /* bit N = it may use channel N */
	uint8_t flags;        /* enum mux_request_flag */
};

/*
 * Within these every function below may be called but mux_take(), mux_tick() and mux_free().
 */
struct mux_events {
	/* Append these parts to a lane: link_send(). */
	void (*send)(void *userdata, unsigned lane, const struct iovec *parts,
		     size_t n_parts);
	/*
	 * How many bytes more the link takes now: link_room(). At 0 sessions wait, while up
	 * to 256 KiB of parcels and answers are sent all the same.
	 */
	size_t (*room)(void *userdata);

	/* The other end's hello, once. Its NODE is what it says; the key proves who it is. */
	void (*on_hello)(void *userdata, const char *node, uint64_t capabilities);
	/* The other end wants a session: mux_accept() or mux_close() it, now or later. */
	void (*on_open)(void *userdata, struct mux_session *session,
			const struct mux_request *request);
	/* Bytes flow from now on. */
	void (*on_accepted)(void *userdata, struct mux_session *session);
	/*
	 * Bytes for the local end, 1 to 32768. Good during the call; what the local end does
	 * not take at once its owner keeps, which is never more than the window. mux_taken()
	 * follows.
	 */
	void (*on_data)(void *userdata, struct mux_session *session, const uint8_t *bytes,
			size_t len);
	/*
	 * The other end has closed it, or the link is lost. WAS_ACCEPTED: after its last
	 * bytes; else it is refused, or the opener has given up. WHY->code may be 0. Nothing
	 * more is sent for it; its owner hands over what it keeps, and calls mux_close().
	 */
	void (*on_end)(void *userdata, struct mux_session *session, bool was_accepted,
		       const struct cell_error *why);

	void (*on_parcel)(void *userdata, const char *topic, const uint8_t *bytes,
			  size_t len);
	void (*on_mesh)(void *userdata, const uint8_t *bytes, size_t len);
	/* Measured just now. */
	void (*on_round_trip)(void *userdata, uint64_t rtt_ns);
};

/*
 * The mux of a link that has just come up; says hello on every lane. IS_OUTGOING: this node
 * made the link. EVENTS must outlive it. NULL if there is no memory.
 */
struct mux *mux_new(const char *node, uint64_t capabilities, bool is_outgoing,
		    const struct mux_events *events, void *userdata, uint64_t now_ns);
/*
 * The link is lost: every session that has not ended gets on_end with WHY. Nothing is sent
 * from now on.
 */
void mux_break(struct mux *mux, const struct cell_error *why);
/* After mux_break(). Sessions that are not closed yet are gone with it. Accepts NULL. */
void mux_free(struct mux *mux);

/*
 * LEN bytes more of LANE, at least 1. NOW_NS is read just before: it measures round trips.
 * *ret_used of them were taken, which is one record, or what has come of it: nobody knows how
 * much work the next one is. Call it again with the others, now or later.
 *
 * Returns 0, MUX_WORK if that was a record without bytes of a session, or -EPROTO with what
 * was wrong: close the link.
 */
#define MUX_WORK 1
int mux_take(struct mux *mux, unsigned lane, const uint8_t *bytes, size_t len,
	     size_t *ret_used, uint64_t now_ns, struct cell_error *err);

/*
 * Call it every MUX_TICK_NS, after what has arrived was given to mux_take(). Returns 0, or
 * CELL_UNAVAILABLE when the other end is silent: close the link. Time during which nobody
 * called (this process was stopped) is not held against the other end.
 */
int mux_tick(struct mux *mux, uint64_t now_ns, struct cell_error *err);

/* ---- sessions -------------------------------------------------------------- */

/*
 * Ask the other end for a session; on_accepted or on_end follows, never before this returns.
 * 0, CELL_RESOURCE_EXHAUSTED (a limit above), CELL_UNAVAILABLE (the link is lost),
 * CELL_INVALID_ARGUMENT (a name that is too long).
 */
int mux_open(struct mux *mux, const struct mux_request *request, void *owner, uint64_t now_ns,
	     struct mux_session **ret_session, struct cell_error *err);

/* Take what the other end has opened. Does nothing if it has ended meanwhile. */
void mux_accept(struct mux *mux, struct mux_session *session);

/*
 * End SESSION, which is gone after this. The other end is told CODE (0 or a status) and TEXT
 * (may be NULL) after all bytes that were sent before, unless it has ended already.
 */
void mux_close(struct mux *mux, struct mux_session *session, int code, const char *text);

/*
 * Sending is in turns, so that nothing is read from a client that cannot be sent at once:
 *
 *	on readable:  mux_ready(mux, session, now); then the loop
 *	the loop:     while (mux_next(mux, now, &turn)) {
 *			      held = filter_resume(&filter, buffer);
 *			      n = held + read(fd, buffer + held, turn.max - held);
 *			      filter_forward(&filter, buffer, n, turn.waited_ns +
 *					      mux_rtt_ns(mux) / 2, &len, &err);
 *			      mux_send(mux, turn.session, buffer, len, n == turn.max);
 *		      }
 *
 * The loop runs after mux_ready(), after mux_take() (it may have brought credit), and when
 *the link has room again. While mux_is_waiting() after it, the session's socket need not be
 * watched; when that ends, mux_send() has said so by MORE = false.
 */

/*
 * There is something to read for SESSION, SINCE_NS. Say it also before the session is
 * accepted, as a client that is connected has something to say: then the time it waits for
 * that counts.
 */
void mux_ready(struct mux *mux, struct mux_session *session, uint64_t since_ns);
/* It is ready, and waits for its turn, for credit, for room, or to be accepted. */
bool mux_is_waiting(const struct mux_session *session);

struct mux_turn {
	struct mux_session *session;
	size_t max;         /* bytes it may send now: 4096 to MUX_CHUNK_MAX */
	uint64_t waited_ns; /* since it was ready, or had its last turn: for filter_forward()
			     */
};

/*
 * Whose turn it is. Sessions that have little to say go first, the others share evenly. A
 * turn is ended by mux_send() or mux_close() of its session, before the next is asked for.
 * False: nobody's.
 */
bool mux_next(struct mux *mux, uint64_t now_ns, struct mux_turn *ret_turn);

/* Send LEN bytes (0: none) of the session whose turn it is. MORE: there is more to read. */
void mux_send(struct mux *mux, struct mux_session *session, const uint8_t *bytes, size_t len,
	      bool more);

/* LEN bytes of on_data have left for the local end: as many may come after them. */
void mux_taken(struct mux *mux, struct mux_session *session, size_t len);

/* ---- all else -------------------------------------------------------------- */

/*
 * To the cell TOPIC of the other node. False: dropped and counted, as the link has no room.
 * LEN at most 32768, else dropped, too.
 */
bool mux_send_parcel(struct mux *mux, const char *topic, const void *bytes, size_t len);

/* To the other end's on_mesh. False: the link has no room now, or LEN is above 32768. */
bool mux_send_mesh(struct mux *mux, const void *bytes, size_t len);

/* Smoothed, 0 = not known yet. Half of it is what a frame spends on its way. */
uint64_t mux_rtt_ns(const struct mux *mux);

struct mux_stats {
	uint32_t sessions;        /* now */
	uint64_t opened, refused; /* by either end */
	uint64_t records_in, records_out;
	uint64_t bytes_in, bytes_out; /* of sessions */
	uint64_t parcels_in, parcels_out, parcels_dropped;
};
const struct mux_stats *mux_stats(const struct mux *mux);
