/*
 * A link over QUIC (libngtcp2), once it is made (quic_new.c): sends, receives, ends.
 *
 * The other end is answered at the end of the loop's turn, when the link is flushed: nothing
 * may call into ngtcp2 from a callback of its own.
 *
 * Late acknowledgements save wake-ups, but the sender notices the loss of its last packet as
 * late. So a link that has waited in vain counts as lossy for a while. It then follows its
 * last packet with a probe, and the other end answers a packet without new bytes at once.
 */
#include "quic_inside.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <string.h>
#include <sys/param.h>

/*
 * UDP says nothing when a program at the other end dies, but to who sends: so the other end
 * is asked often while a link is in use, and now and then otherwise.
 */
#define KEEP_ALIVE_NS      (300 * QUIC_MS)
#define KEEP_ALIVE_IDLE_NS (5000 * QUIC_MS)
#define IDLE_AFTER_NS      (5000 * QUIC_MS)
/* So many refusals in a row, with nothing heard between them: a single one may be forged. */
#define REFUSALS_MAX 3
/* With less between the ends packets are not paced: the loop cannot wait less than 1 ms. */
#define PACED_RTT_NS (5 * QUIC_MS)
/* On a lossy link, an answer waits only so long for a packet that can carry it. */
#define QUICK_ANSWER_NS (2 * QUIC_MS)
/* A probe leaves when a quick answer is overdue, by timers that are right to a millisecond. */
#define PROBE_NS (5 * QUIC_MS)
#define LOSSY_NS (10000 * QUIC_MS)
/* So many bytes may fill the smallest congestion window, and are acknowledged at once. */
#define UNANSWERED_BYTES (2 * NGTCP2_MAX_UDP_PAYLOAD_SIZE)

static struct quic *quic_of(struct link *link)
{
	return cell_container_of(link, struct quic, link);
}

/* Where ngtcp2 wants a packet to go. */
static struct quic_path path_of(const struct quic *quic, const ngtcp2_path *from)
{
	struct quic_path path = { .circuit = quic->circuit };

	memcpy(&path.local, from->local.addr, from->local.addrlen);
	memcpy(&path.remote, from->remote.addr, from->remote.addrlen);
	return path;
}

bool quic_is_sending_to(const struct quic *quic, const union address *remote)
{
	struct quic_path path = path_of(quic, ngtcp2_conn_get_path(quic->conn));

	return address_is_equal(&path.remote, remote);
}

/* ---- errors ------------------------------------------------------------------------ */

/* The other end has closed it. */
static void end_by_peer(struct quic *quic)
{
	ngtcp2_ccerr error = quic_close_error(quic->conn);

	quic->is_lost = true;
	if (error.type == NGTCP2_CCERR_TYPE_APPLICATION)
		link_end_by_peer(&quic->link, error.reason, error.reasonlen);
	else if (error.error_code >> 8 == NGTCP2_CRYPTO_ERROR >> 8)
		credential_alert(&quic->link, error.error_code & 0xff);
	else
		link_end(&quic->link, CELL_UNAVAILABLE,
			 "it ended the connection: QUIC error %#llx",
			 (unsigned long long)error.error_code);
}

static void failed(struct quic *quic, int error)
{
	if (error == NGTCP2_ERR_DRAINING) {
		end_by_peer(quic);
	} else if (error == NGTCP2_ERR_IDLE_CLOSE) {
		quic->is_lost = true;
		link_end(&quic->link, CELL_UNAVAILABLE, "silent for %d s",
			 (int)(QUIC_SILENCE_NS / 1000 / QUIC_MS));
	} else if (error == NGTCP2_ERR_CRYPTO) {
		const char *name =
			gnutls_alert_get_name(ngtcp2_conn_get_tls_alert(quic->conn));

		link_end(&quic->link, CELL_UNAVAILABLE, "no handshake: %s",
			 name ? name : ngtcp2_strerror(error));
	} else {
		quic->is_lost = error == NGTCP2_ERR_DROP_CONN || error == NGTCP2_ERR_RETRY;
		link_end(&quic->link, CELL_UNAVAILABLE, "it sent invalid data: %s",
			 ngtcp2_strerror(error));
	}
}

/* ---- time -------------------------------------------------------------------------- */

static ngtcp2_conn_info info_of(const struct quic *quic)
{
	ngtcp2_conn_info info;

	ngtcp2_conn_get_conn_info(quic->conn, &info);
	return info;
}

/* A timer that ran out early would wake this process, so it moves with each packet. */
static void expiry_set(struct quic *quic)
{
	uint64_t at = MAX(ngtcp2_conn_get_expiry(quic->conn), quic->answer_at);

	if (ev_is_active(&quic->expiry) && at == quic->expires_at)
		return;
	quic->expires_at = at;
	timer_start_at(quic->link.loop, &quic->expiry, at);
}

static void loss_note(struct quic *quic, uint64_t now)
{
	quic->lossy_until = now + LOSSY_NS;
}

static void loss_look(struct quic *quic, const ngtcp2_conn_info *info, uint64_t now)
{
	if (!quic->link.n_held)
		quic->waiting_since = 0;
	else if (!quic->waiting_since)
		quic->waiting_since = now;
	else if (now - quic->waiting_since > info->smoothed_rtt + QUIC_ANSWER_MAX_NS)
		loss_note(quic, now);
}

/* How long a quick answer may take. The smoothed round trip can include late answers. */
static uint64_t probe_ns(const ngtcp2_conn_info *info)
{
	return 2 * MIN(info->min_rtt, info->smoothed_rtt) + PROBE_NS;
}

/* Set the silence after which the other end is asked whether it is there. */
static void keep_alive(struct quic *quic, uint64_t now)
{
	const ngtcp2_conn_info info = info_of(quic);
	uint64_t timeout_ns = KEEP_ALIVE_NS;

	loss_look(quic, &info, now);
	if (!info.bytes_in_flight)
		quic->n_timeouts = 0;
	if (now - quic->active_at > IDLE_AFTER_NS)
		timeout_ns = KEEP_ALIVE_IDLE_NS;
	if (now < quic->lossy_until && info.bytes_in_flight)
		timeout_ns = MIN(timeout_ns, probe_ns(&info) << MIN(quic->n_timeouts, 10));
	ngtcp2_conn_set_keep_alive_timeout(quic->conn, timeout_ns);
}

void quic_on_expiry(struct ev_loop *, ev_timer *timer, int)
{
	struct quic *quic = cell_container_of(timer, struct quic, expiry);
	int r = ngtcp2_conn_handle_expiry(quic->conn, clock_ns(CLOCK_MONOTONIC));

	quic->n_timeouts++;
	if (r != 0)
		failed(quic, r);
	link_wake(&quic->link);
}

/* ---- sending ----------------------------------------------------------------------- */

/* One packet, with what there is to say and as many bytes of lanes as fit. 0: no more now. */
static ngtcp2_ssize packet_write(struct quic *quic, ngtcp2_path *path, uint8_t *out,
				 size_t size, uint64_t now)
{
	unsigned blocked = 0;

	for (;;) {
		unsigned lane =
			quic->is_agreed ? link_lane_next(&quic->link, blocked) : LINK_LANES;
		bool has_bytes = lane < LINK_LANES;
		struct iovec pieces[2];
		ngtcp2_vec bytes[2];
		size_t n_pieces =
			has_bytes ? lane_unsent(&quic->link.lanes[lane], pieces, 2) : 0;
		ngtcp2_ssize n_taken = -1, n;

		for (size_t i = 0; i < n_pieces; i++)
			bytes[i] = (ngtcp2_vec){ pieces[i].iov_base, pieces[i].iov_len };
		n = ngtcp2_conn_writev_stream(quic->conn, path, NULL, out, size, &n_taken,
					      has_bytes ? NGTCP2_WRITE_STREAM_FLAG_MORE : 0,
					      has_bytes ? quic->streams[lane] : -1, bytes,
					      n_pieces, now);
		if (n_taken > 0) {
			lane_sent(&quic->link.lanes[lane], (size_t)n_taken);
			quic->active_at = now;
		}
		if (n == NGTCP2_ERR_STREAM_DATA_BLOCKED)
			blocked |= 1u << lane;
		else if (n != NGTCP2_ERR_WRITE_MORE)
			return n;
	}
}

static bool has_unsent(const struct link *link)
{
	for (unsigned i = 0; i < LINK_LANES; i++)
		if (link->lanes[i].n_unsent > 0)
			return true;
	return false;
}

/* All that may go now. False if something is left because the socket takes no more. */
static bool packets_write(struct quic *quic, uint64_t now)
{
	/* Packets of a handshake are filled up with zeros. */
	size_t size = quic->is_agreed ? ngtcp2_conn_get_max_tx_udp_payload_size(quic->conn)
				      : NGTCP2_MAX_UDP_PAYLOAD_SIZE;
	ngtcp2_path_storage path;
	struct quic_path to;
	ngtcp2_ssize n;

	ngtcp2_path_storage_zero(&path);
	for (;;) {
		uint8_t *out = quic_port_room(quic->port, size);

		if (!out) {
			if (!quic_port_flush(quic->port))
				return false;
			continue;
		}
		n = packet_write(quic, &path.path, out, size, now);
		if (n <= 0)
			break;
		to = path_of(quic, &path.path);
		quic_port_add(quic->port, &to, (size_t)n);
		quic->link.bytes_out += (size_t)n;
		/* It had room for all there was to say. */
		if (quic->link.state == LINK_UP && (size_t)n < size / 2 &&
		    !has_unsent(&quic->link))
			break;
	}
	if (n < 0)
		failed(quic, (int)n);
	if (quic->is_agreed && info_of(quic).min_rtt >= PACED_RTT_NS)
		ngtcp2_conn_update_pkt_tx_time(quic->conn, now);
	return quic_port_flush(quic->port);
}

/* We have nothing to say but that a little has come. */
static bool may_answer_later(const struct quic *quic, uint64_t now)
{
	if (quic->link.state != LINK_UP || now >= quic->answer_at ||
	    quic->unanswered_bytes >= UNANSWERED_BYTES)
		return false;
	return !has_unsent(&quic->link);
}

static void quic_flush(struct link *link)
{
	struct quic *quic = quic_of(link);
	uint64_t now = clock_ns(CLOCK_MONOTONIC);

	if (!may_answer_later(quic, now)) {
		quic->unanswered_bytes = 0;
		quic->answer_at = 0;
		if (!packets_write(quic, now) || link->state == LINK_ENDED)
			return;
	}
	keep_alive(quic, now);
	expiry_set(quic);
}

/* The other end may wait for the credit of the bytes that were taken meanwhile. */
static void quic_go_on(struct link *link)
{
	quic_of(link)->answer_at = 0;
	link_wake(link);
}

/* ---- receiving --------------------------------------------------------------------- */

/* To who has not heard the good-bye it is said again, but ever more rarely. */
static void say_again(struct quic *quic, const struct quic_path *path)
{
	uint8_t *out = quic_port_room(quic->port, quic->closing_len);

	quic->n_late++;
	if (quic->n_late & (quic->n_late - 1) || !out)
		return;
	memcpy(out, quic->closing, quic->closing_len);
	quic_port_add(quic->port, path, quic->closing_len);
}

static void received(struct quic *quic, size_t len, uint64_t now)
{
	/* Without new bytes for a lane, it may be a probe, or may follow a lost packet. */
	if (!quic->has_new_bytes)
		quic->answer_at = now;
	else if (!quic->answer_at && now < quic->lossy_until)
		quic->answer_at = now + QUICK_ANSWER_NS;
	else if (!quic->answer_at)
		quic->answer_at = now + QUIC_ANSWER_NS;
	quic->unanswered_bytes += len;
	quic->n_refusals = 0;
}

void quic_receive(struct quic *quic, const struct quic_path *path, const uint8_t *bytes,
		  size_t len, uint64_t now)
{
	const ngtcp2_path view = quic_path_view(path);
	int r;

	quic->link.bytes_in += len;
	quic->received_at = now;
	if (quic->closing_len > 0) {
		say_again(quic, path);
		return;
	}
	if (quic->link.state == LINK_ENDED || quic->is_lost)
		return;
	quic->has_new_bytes = false;
	r = ngtcp2_conn_read_pkt(quic->conn, &view, NULL, bytes, len, now);
	if (r == 0)
		received(quic, len, now);
	else
		failed(quic, r);
	link_wake(&quic->link);
}

void quic_refused(struct quic *quic)
{
	if (quic->link.state == LINK_UP && ++quic->n_refusals < REFUSALS_MAX) {
		/* Probes bring the next refusals soon. */
		loss_note(quic, clock_ns(CLOCK_MONOTONIC));
		quic->answer_at = 0;
	} else {
		quic->is_lost = true;
		link_end(&quic->link, CELL_UNAVAILABLE, "%s", strerror(ECONNREFUSED));
	}
	link_wake(&quic->link);
}

void quic_was_reset(struct quic *quic)
{
	quic->is_lost = true;
	link_end(&quic->link, CELL_UNAVAILABLE, "it has restarted");
}

/* ---- the end ----------------------------------------------------------------------- */

static void closing_write(struct quic *quic, uint64_t now)
{
	const struct link *link = &quic->link;
	ngtcp2_ccerr error;
	ngtcp2_path_storage path;
	struct quic_path to;
	ngtcp2_ssize n;

	ngtcp2_path_storage_zero(&path);
	if (link->why.code == CELL_UNAUTHENTICATED)
		ngtcp2_ccerr_set_tls_alert(&error, GNUTLS_A_ACCESS_DENIED, NULL, 0);
	else
		ngtcp2_ccerr_set_application_error(&error, 0,
						   (const uint8_t *)link->close_text,
						   strlen(link->close_text));
	n = ngtcp2_conn_write_connection_close(quic->conn, &path.path, NULL, quic->closing,
					       sizeof quic->closing, &error, now);
	if (n <= 0) {
		quic->is_lost = true;
		return;
	}
	quic->closing_len = (size_t)n;
	to = path_of(quic, &path.path);
	say_again(quic, &to);
	(void)quic_port_flush(quic->port);
}

/* How long the other end may still send what it sent before it heard of the end. */
static unsigned closing_ms(const struct quic *quic)
{
	const ngtcp2_conn_info info = info_of(quic);
	uint64_t time_ms = 3 * probe_ns(&info) / QUIC_MS;

	return time_ms < LINK_PARTING_MS ? (unsigned)time_ms : LINK_PARTING_MS;
}

/* What was sent before link_close() is delivered first. */
static void quic_part(struct link *link)
{
	struct quic *quic = quic_of(link);
	uint64_t now = clock_ns(CLOCK_MONOTONIC);

	if (quic->closing_len > 0)
		return;
	if (!quic->is_lost && link->by_us && quic->is_agreed && link->n_held > 0) {
		/* A probe asks for the last acknowledgement. */
		loss_note(quic, now);
		quic->answer_at = 0;
		if (packets_write(quic, now)) {
			keep_alive(quic, now);
			expiry_set(quic);
		}
	} else if (!quic->is_lost) {
		ev_timer_stop(link->loop, &quic->expiry);
		closing_write(quic, now);
		link_hurry(link, closing_ms(quic));
	}
	if (quic->is_lost)
		link_free(link);
}

static void quic_deinit(struct link *link)
{
	struct quic *quic = quic_of(link);

	ev_timer_stop(link->loop, &quic->expiry);
	if (quic->conn)
		ngtcp2_conn_del(quic->conn);
	if (quic->session)
		gnutls_deinit(quic->session);
	if (quic->port)
		quic_port_leave(quic->port, quic);
}

static uint32_t quic_rtt_us(const struct link *link)
{
	const struct quic *quic = cell_container_of(link, const struct quic, link);

	return (uint32_t)(info_of(quic).smoothed_rtt / 1000);
}

/* Ids of streams to us end in 2 if a client opened them, in 3 if a server did. */
static void quic_taken(struct link *link, unsigned lane, size_t len)
{
	struct quic *quic = quic_of(link);
	int64_t stream = (int64_t)lane << 2 | (link->is_outgoing ? 3 : 2);

	(void)ngtcp2_conn_extend_max_stream_offset(quic->conn, stream, len);
	ngtcp2_conn_extend_max_offset(quic->conn, len);
}

const struct link_carrier quic_carrier = {
	.transport = LINK_QUIC,
	.flush = quic_flush,
	.part = quic_part,
	.deinit = quic_deinit,
	.rtt_us = quic_rtt_us,
	.taken = quic_taken,
	.go_on = quic_go_on,
};
