/*
 * Making a link over QUIC, and what ngtcp2 tells of it. Each end opens one stream for each
 * lane, to send on.
 *
 * A client is done before the server has seen its certificate; it is up when the server says
 * so, or sends something.
 */
#include "quic_inside.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <ngtcp2/ngtcp2_crypto_gnutls.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* What the other end may have under way to us, on a lane and in all. */
#define STREAM_WINDOW ((uint64_t)LINK_QUEUE_MAX)
#define WINDOW        (2 * STREAM_WINDOW)
/* Packets that never leave this machine may be large: there is no cable that limits them. */
#define PAYLOAD_LOOPBACK 16000

/* ---- what ngtcp2 tells ------------------------------------------------------------- */

static int agree(struct quic *quic)
{
	if (quic->is_agreed)
		return 0;
	for (unsigned lane = 0; lane < LINK_LANES; lane++)
		if (ngtcp2_conn_open_uni_stream(quic->conn, &quic->streams[lane], NULL) !=
		    0) {
			link_end(&quic->link, CELL_FAILED_PRECONDITION,
				 "it takes fewer than %d lanes", LINK_LANES);
			return NGTCP2_ERR_CALLBACK_FAILURE;
		}
	quic->is_agreed = true;
	link_is_up(&quic->link);
	return 0;
}

/* At a server. At a client: "confirmed". */
static int on_completed(ngtcp2_conn *conn, void *userdata)
{
	return ngtcp2_conn_is_server(conn) ? agree(userdata) : 0;
}

static int on_confirmed(ngtcp2_conn *, void *userdata)
{
	return agree(userdata);
}

static int on_stream_data(ngtcp2_conn *, uint32_t, int64_t stream, uint64_t,
			  const uint8_t *bytes, size_t len, void *userdata, void *)
{
	struct quic *quic = userdata;
	int r = agree(quic); /* what confirms the handshake may be late, or lost */

	if (r != 0)
		return r;
	quic->active_at = quic->received_at;
	quic->has_new_bytes = true;
	/* Ids of streams count in steps of four: who opened it, and which way it goes. */
	link_take(&quic->link, (unsigned)(stream >> 2), bytes, len);
	return 0;
}

static int on_acked(ngtcp2_conn *, int64_t stream, uint64_t, uint64_t len, void *userdata,
		    void *)
{
	struct quic *quic = userdata;

	quic->waiting_since = 0;
	quic->n_timeouts = 0;
	link_lane_done(&quic->link, (unsigned)(stream >> 2), len);
	return 0;
}

static int on_reset(ngtcp2_conn *, const ngtcp2_pkt_stateless_reset *, void *userdata)
{
	quic_was_reset(userdata);
	return 0;
}

static int on_new_id(ngtcp2_conn *, ngtcp2_cid *id, uint8_t *token, size_t len,
		     void *userdata)
{
	struct quic *quic = userdata;

	cell_assert(len == ROUTE_ID_SIZE);
	return quic_id_new(quic, id, token) < 0 ? NGTCP2_ERR_CALLBACK_FAILURE : 0;
}

static int on_old_id(ngtcp2_conn *, const ngtcp2_cid *id, void *userdata)
{
	struct quic *quic = userdata;

	route_remove(&quic->port->routes, &quic->routes, id->data);
	return 0;
}

static void on_random(uint8_t *bytes, size_t len, const ngtcp2_rand_ctx *)
{
	randombytes_buf(bytes, len);
}

static const ngtcp2_callbacks callbacks = {
	.client_initial = ngtcp2_crypto_client_initial_cb,
	.recv_client_initial = ngtcp2_crypto_recv_client_initial_cb,
	.recv_crypto_data = ngtcp2_crypto_recv_crypto_data_cb,
	.handshake_completed = on_completed,
	.handshake_confirmed = on_confirmed,
	.encrypt = ngtcp2_crypto_encrypt_cb,
	.decrypt = ngtcp2_crypto_decrypt_cb,
	.hp_mask = ngtcp2_crypto_hp_mask_cb,
	.recv_stream_data = on_stream_data,
	.acked_stream_data_offset = on_acked,
	.recv_stateless_reset = on_reset,
	.recv_retry = ngtcp2_crypto_recv_retry_cb,
	.rand = on_random,
	.get_new_connection_id = on_new_id,
	.remove_connection_id = on_old_id,
	.update_key = ngtcp2_crypto_update_key_cb,
	.delete_crypto_aead_ctx = ngtcp2_crypto_delete_crypto_aead_ctx_cb,
	.delete_crypto_cipher_ctx = ngtcp2_crypto_delete_crypto_cipher_ctx_cb,
	.get_path_challenge_data = ngtcp2_crypto_get_path_challenge_data_cb,
	.version_negotiation = ngtcp2_crypto_version_negotiation_cb,
};

/* ---- making one -------------------------------------------------------------------- */

static ngtcp2_conn *conn_of(ngtcp2_crypto_conn_ref *ref)
{
	return cell_container_of(ref, struct quic, ref)->conn;
}

static int on_verify(gnutls_session_t session)
{
	struct quic *quic =
		cell_container_of(gnutls_session_get_ptr(session), struct quic, ref);

	return credential_judge(session, &quic->link);
}

static int session_make(struct quic *quic, bool is_server)
{
	int r = gnutls_init(&quic->session,
			    (is_server ? GNUTLS_SERVER : GNUTLS_CLIENT) | GNUTLS_NO_TICKETS);

	if (r < 0)
		return r;
	quic->ref.get_conn = conn_of;
	gnutls_session_set_ptr(quic->session, &quic->ref);
	gnutls_session_set_verify_function(quic->session, on_verify);
	r = credential_use(quic->link.credential, quic->session);
	if (r < 0)
		return r;
	return (is_server ? ngtcp2_crypto_gnutls_configure_server_session
			  : ngtcp2_crypto_gnutls_configure_client_session)(quic->session);
}

static void settings_make(ngtcp2_settings *ret_settings, const struct quic_path *path,
			  uint64_t now)
{
	ngtcp2_settings_default(ret_settings);
	ret_settings->initial_ts = now;
	/* Each packet of ours acknowledges all that has come. quic.c decides when one leaves. */
	ret_settings->ack_thresh = 1;
	if (path->circuit) {
		/* With the relay's header, the smallest size still fits every IPv6 path. */
		ret_settings->max_tx_udp_payload_size = NGTCP2_MAX_UDP_PAYLOAD_SIZE;
		ret_settings->no_pmtud = 1;
	} else if (address_is_loopback(&path->remote)) {
		ret_settings->max_tx_udp_payload_size = PAYLOAD_LOOPBACK;
		ret_settings->no_tx_udp_payload_size_shaping = 1;
		ret_settings->no_pmtud = 1;
	}
}

static void params_make(ngtcp2_transport_params *ret_params)
{
	ngtcp2_transport_params_default(ret_params);
	ret_params->initial_max_streams_uni = LINK_LANES;
	ret_params->initial_max_stream_data_uni = STREAM_WINDOW;
	ret_params->initial_max_data = WINDOW;
	ret_params->max_idle_timeout = QUIC_SILENCE_NS;
	ret_params->max_ack_delay = QUIC_ANSWER_MAX_NS;
}

/* A link of PORT, which has all but its connection. */
static int quic_new(struct quic **ret_quic, struct quic_port *port, bool is_server,
		    const struct quic_path *path, struct cell_error *err)
{
	struct quic *quic = calloc(1, sizeof *quic);
	int r;

	if (!quic)
		return no_memory(err, "a link");
	quic->link.carrier = &quic_carrier;
	quic->circuit = path->circuit;
	quic->active_at = clock_ns(CLOCK_MONOTONIC);
	ev_timer_init(&quic->expiry, quic_on_expiry, 0, 0);
	link_init(&quic->link, port->loop, port->credential, &path->remote);
	quic_port_join(port, quic);
	r = session_make(quic, is_server);
	if (r < 0) {
		link_free(&quic->link);
		return cell_fail(err, CELL_INTERNAL, "QUIC: %s", gnutls_strerror(r));
	}
	*ret_quic = quic;
	return 0;
}

static int client_make(struct quic *quic, const struct quic_path *path,
		       struct cell_error *err)
{
	const ngtcp2_path view = quic_path_view(path);
	ngtcp2_cid id, server_id;
	ngtcp2_transport_params params;
	ngtcp2_settings settings;
	uint64_t now = clock_ns(CLOCK_MONOTONIC);
	int r = quic_id_first(quic, &id);

	server_id.datalen = ROUTE_ID_SIZE;
	randombytes_buf(server_id.data, ROUTE_ID_SIZE);
	settings_make(&settings, path, now);
	params_make(&params);
	if (r == 0)
		r = ngtcp2_conn_client_new(&quic->conn, &server_id, &id, &view,
					   NGTCP2_PROTO_VER_V1, &callbacks, &settings,
					   &params, NULL, quic);
	if (r != 0)
		return no_memory(err, "a link");
	ngtcp2_conn_set_tls_native_handle(quic->conn, quic->session);
	return 0;
}

/* The socket of a client hears none but its server. */
static int socket_connect(int *ret_fd, union address *ret_from, const union address *from,
			  const union address *to)
{
	int fd = socket(to->any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	socklen_t size = sizeof *ret_from;

	if (fd < 0)
		return -errno;
	memset(ret_from, 0, sizeof *ret_from);
	if (address_leave(fd, from, to) < 0 || connect(fd, &to->any, address_size(to)) < 0 ||
	    getsockname(fd, &ret_from->any, &size) < 0) {
		int r = -errno;

		(void)close(fd);
		return r;
	}
	address_set_port(ret_from, 0);
	*ret_fd = fd;
	return 0;
}

/*
 * A socket that is bound to one address is used only where the system would choose that
 * address itself: answers may find no way back to another one. On loopback they always do.
 */
static bool port_takes(const struct quic_port *port, const struct quic_path *path,
		       bool is_source_given)
{
	const union address *bound = &port->udp.bound;

	return udp_can_send(&port->udp, &path->remote) &&
	       (address_is_any(bound) || address_is_same_ip(bound, &path->local) ||
		(address_is_loopback(bound) && !is_source_given));
}

/*
 * A reference to the port for a new link. Completes PATH with the source address: ngtcp2
 * drops packets that arrive at another one. A connected socket finds that address.
 */
static int port_choose(struct quic_port **ret_port, struct quic_path *path,
		       struct quic_port *shared, struct ev_loop *loop,
		       struct credential *credential, struct cell_error *err)
{
	const union address source = path->local;
	int fd = -1, r = socket_connect(&fd, &path->local, &source, &path->remote);

	if (r < 0)
		return cell_fail(err, r, "a UDP socket: %s", strerror(-r));
	if (!shared || !port_takes(shared, path, !address_is_any(&source)))
		return quic_port_new(ret_port, loop, fd, path->remote.any.sa_family,
				     credential, err);
	(void)close(fd);
	if (!address_is_any(&shared->udp.bound))
		path->local = shared->udp.bound;
	/* As udp_receive() reports it. */
	address_set_port(&path->local, 0);
	(void)address_convert(&path->local, shared->udp.family);
	(void)address_convert(&path->remote, shared->udp.family);
	*ret_port = quic_port_ref(shared);
	return 0;
}

int quic_connect(struct link **ret_link, struct ev_loop *loop, const struct quic_path *wanted,
		 struct quic_port *shared, struct credential *credential,
		 struct cell_error *err)
{
	struct quic_path path = *wanted;
	struct quic_port *port;
	struct quic *quic;
	int r = port_choose(&port, &path, shared, loop, credential, err);

	if (r < 0)
		return r;
	r = quic_new(&quic, port, false, &path, err);
	quic_port_unref(port); /* the link has its own */
	if (r < 0)
		return r;
	r = client_make(quic, &path, err);
	if (r < 0) {
		link_free(&quic->link);
		return r;
	}
	link_wake(&quic->link);
	*ret_link = &quic->link;
	return 0;
}

static int server_make(struct quic *quic, const ngtcp2_pkt_hd *header,
		       const ngtcp2_cid *original_id, const struct quic_path *path,
		       uint64_t now)
{
	ngtcp2_cid id;
	ngtcp2_transport_params params;
	ngtcp2_settings settings;
	const ngtcp2_path view = quic_path_view(path);
	int r;

	settings_make(&settings, path, now);
	params_make(&params);
	quic_set_token(&settings, &params, header);
	params.original_dcid = *original_id;
	params.retry_scid = header->dcid;
	params.retry_scid_present = params.stateless_reset_token_present = 1;
	/* The client goes on with the id of the Retry packet until it knows this one. */
	r = route_add(&quic->port->routes, &quic->routes, quic, header->dcid.data);
	if (r == 0)
		r = quic_id_new(quic, &id, params.stateless_reset_token);
	if (r == 0)
		r = ngtcp2_conn_server_new(&quic->conn, &header->scid, &id, &view,
					   header->version, &callbacks, &settings, &params,
					   NULL, quic);
	if (r == 0)
		ngtcp2_conn_set_tls_native_handle(quic->conn, quic->session);
	return r;
}

void quic_accept(struct quic_port *port, const ngtcp2_pkt_hd *header,
		 const ngtcp2_cid *original_id, const struct quic_path *path,
		 const uint8_t *bytes, size_t len, uint64_t now)
{
	struct quic *quic;

	if (quic_new(&quic, port, true, path, NULL) < 0)
		return;
	if (path->circuit)
		quic->link.path = LINK_RELAYED;
	else if (port->events && port->events->is_punched(port->userdata, &path->remote))
		quic->link.path = LINK_PUNCHED;
	if (server_make(quic, header, original_id, path, now) == 0 &&
	    link_stranger_join(port->listener, &quic->link))
		quic_receive(quic, path, bytes, len, now);
	else
		link_free(&quic->link);
}
