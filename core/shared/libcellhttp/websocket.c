/* WebSocket on wslay. After the handshake, its frames are the bodies of request and reply. */
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <wslay/wslay.h>

#define KEY_LEN    24
#define KEY_SUFFIX "258EAFA5-E914-47DA-95CA-C5AB0DC85B11" /* RFC 6455, section 1.3 */
#define REASON_MAX 123

struct websocket {
	wslay_event_context_ptr wslay;
	struct buffer messages; /* each is a struct websocket_message, and then its bytes */
	size_t given;           /* bytes of those that the handler has */
	unsigned fault_code;    /* 0: wslay chooses it */
};

static ssize_t on_recv(wslay_event_context_ptr wslay, uint8_t *room, size_t size, int,
		       void *userdata)
{
	struct request *request = userdata;
	size_t len = buffer_len(&request->in) < size ? buffer_len(&request->in) : size;

	if (!len) {
		wslay_event_set_error(wslay, WSLAY_ERR_WOULDBLOCK);
		return -1;
	}
	memcpy(room, buffer_front(&request->in), len);
	buffer_drop(&request->in, len);
	return (ssize_t)len;
}

static ssize_t on_send(wslay_event_context_ptr, const uint8_t *bytes, size_t len, int,
		       void *userdata)
{
	struct request *request = userdata;

	request->written += len;
	request->conn->protocol->write(request, bytes, len);
	return (ssize_t)len;
}

static void on_message(wslay_event_context_ptr, const struct wslay_event_on_msg_recv_arg *got,
		       void *userdata)
{
	const struct websocket_message message = { .len = got->msg_length,
						   .is_text =
							   got->opcode == WSLAY_TEXT_FRAME };
	struct websocket *websocket = ((struct request *)userdata)->websocket;

	if (wslay_is_ctrl_frame(got->opcode))
		return;
	buffer_add(&websocket->messages, &message, sizeof message);
	buffer_add(&websocket->messages, got->msg, got->msg_length);
}

static int refuse(struct cell_call *call, struct exchange *exchange, unsigned status,
		  const char *why)
{
	exchange_refuse(call, exchange, status, "%s", why);
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", why);
}

static int key_answer(struct cell_call *call, struct exchange *exchange, const char *key)
{
	char text[KEY_LEN + sizeof KEY_SUFFIX];
	uint8_t hash[20];
	gnutls_datum_t answer;

	(void)snprintf(text, sizeof text, "%s" KEY_SUFFIX, key);
	if (gnutls_hash_fast(GNUTLS_DIG_SHA1, text, sizeof text - 1, hash) < 0 ||
	    gnutls_base64_encode2(&(gnutls_datum_t){ hash, sizeof hash }, &answer) < 0)
		return no_memory(cell_error_slot(call), "a WebSocket");
	(void)snprintf(text, sizeof text, "%.*s", (int)answer.size, answer.data);
	gnutls_free(answer.data);
	return exchange_set_header(call, exchange, "sec-websocket-accept", text);
}

int websocket_accept(struct cell_call *call, struct exchange *exchange)
{
	static const struct wslay_event_callbacks on = { .recv_callback = on_recv,
							 .send_callback = on_send,
							 .on_msg_recv_callback = on_message };
	const char *key = exchange_header(exchange, "sec-websocket-key") ?: "";
	const char *version = exchange_header(exchange, "sec-websocket-version") ?: "";
	struct request *request = request_of(exchange);
	struct websocket *websocket;
	int r;

	if (!exchange->wants_websocket || strcmp(version, "13") != 0) {
		exchange_add_header(exchange, "sec-websocket-version", "13");
		return refuse(call, exchange, 426, "this needs a WebSocket, of version 13");
	}
	if (strlen(key) != KEY_LEN)
		return refuse(call, exchange, 400, "Sec-WebSocket-Key is missing or invalid");
	/* Browsers let any page open a WebSocket, with the user's cookies. So "*" does not
	 * count. */
	if (exchange_page(exchange) != PAGE_TRUSTED)
		return refuse(call, exchange, 403, "this origin is not listed");
	r = key_answer(call, exchange, key);
	if (r < 0)
		return r;
	websocket = cell_arena_calloc(&request->arena, 1, sizeof *websocket);
	if (!websocket ||
	    wslay_event_context_server_init(&websocket->wslay, &on, request) < 0)
		return no_memory(cell_error_slot(call), "a WebSocket");
	wslay_event_config_set_max_recv_msg_length(websocket->wslay, exchange->body_max);
	request->websocket = websocket;
	return exchange_switch(call, exchange);
}

void websocket_set_fault_code(struct exchange *exchange, unsigned code)
{
	request_of(exchange)->websocket->fault_code = code;
}

void websocket_free(struct websocket *websocket)
{
	if (!websocket)
		return;
	wslay_event_context_free(websocket->wslay);
	buffer_clear(&websocket->messages);
}

/* Send what is queued. R is the result of the step before. A close ends the reply. */
static void websocket_flush(struct request *request, int r)
{
	struct websocket *websocket = request->websocket;

	if (r < 0 || request->in.failed || websocket->messages.failed ||
	    wslay_event_send(websocket->wslay) < 0)
		exchange_abort(&request->exchange);
	else if (wslay_event_get_close_sent(websocket->wslay))
		exchange_end(&request->exchange);
	conn_touch(request->conn);
}

static void websocket_receive(struct request *request)
{
	wslay_event_context_ptr wslay = request->websocket->wslay;
	const unsigned code = request->websocket->fault_code;
	const uint8_t close_frame[] = { 0x88, 2, (uint8_t)(code >> 8), (uint8_t)code };
	const int r = wslay_event_recv(wslay);

	if (!code || wslay_event_get_read_enabled(wslay) ||
	    wslay_event_get_close_received(wslay)) {
		websocket_flush(request, r);
		return;
	}
	/* wslay has queued its own code, and takes no other. */
	(void)on_send(wslay, close_frame, sizeof close_frame, 0, request);
	exchange_end(&request->exchange);
	conn_touch(request->conn);
}

int websocket_read_now(struct cell_call *call, struct exchange *exchange,
		       struct websocket_message *ret_message)
{
	struct request *request = request_of(exchange);
	struct buffer *messages = &request->websocket->messages;

	buffer_drop(messages, request->websocket->given);
	request->websocket->given = 0;
	if (!buffer_len(messages) && request->conn && !request->is_ended)
		websocket_receive(request);
	if (request->is_aborted || (!request->conn && !request->is_ended))
		return cell_refuse(call, CELL_CANCELLED, "the WebSocket has ended");
	if (!buffer_len(messages))
		return request->is_ended ? WEBSOCKET_CLOSED : -EAGAIN;
	memcpy(ret_message, buffer_front(messages), sizeof *ret_message);
	ret_message->bytes = buffer_front(messages) + sizeof *ret_message;
	request->websocket->given = sizeof *ret_message + ret_message->len;
	return 0;
}

int websocket_write(struct cell_call *call, struct exchange *exchange,
		    const struct websocket_message *message)
{
	const struct wslay_event_msg frame = { message->is_text ? WSLAY_TEXT_FRAME
								: WSLAY_BINARY_FRAME,
					       message->bytes, message->len };
	struct request *request = request_of(exchange);
	int r;

	/* The client has closed, but its last messages may still be unread. */
	if (request->is_ended && !request->is_aborted)
		return 0;
	r = reply_wait(call, request);
	if (r == 0)
		websocket_flush(request,
				wslay_event_queue_msg(request->websocket->wslay, &frame));
	return r;
}

void websocket_close(struct exchange *exchange, unsigned code, const char *reason)
{
	struct request *request = request_of(exchange);
	size_t len = 0, most = strnlen(reason, REASON_MAX), n;

	if (!request->websocket || !request->conn || request->is_ended)
		return;
	while (len < most && (n = utf8_read(reason + len, most - len, NULL)))
		len += n;
	websocket_flush(request,
			wslay_event_queue_close(request->websocket->wslay, (uint16_t)code,
						(const uint8_t *)reason, len));
}
