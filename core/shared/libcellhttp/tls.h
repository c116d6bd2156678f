/* TLS on GnuTLS, with the certificates in a folder: NAME/fullchain.pem and NAME/privkey.pem.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <sys/types.h>

struct http_certificate;
struct http_pem;
struct tls;
struct tls_session;

/* FOLDER must last. It may be missing, empty or NULL. */
int tls_open(struct tls **ret_tls, const char *folder, struct cell_error *err);
void tls_close(struct tls *tls);

/* As http_server_set_certificates(). */
int tls_set(struct tls *tls, const struct http_pem *all, size_t n, struct cell_error *err);

/* 0, or why the folder does not serve clients now. Reads it again if it has changed. */
int tls_check(struct tls *tls, struct cell_error *err);

/* As http_server_certificate(). */
bool tls_certificate(struct tls *tls, size_t i, struct http_certificate *ret);

/* For the socket FD, or NULL. Reads the folder again if it has changed. */
struct tls_session *tls_session_new(struct tls *tls, int fd);
void tls_session_free(struct tls_session *session);

enum { TLS_IS_HTTP1, TLS_IS_HTTP2, TLS_WANTS_READ, TLS_WANTS_WRITE };

/* Go on with the handshake. Returns one of those, or -EPROTO. */
int tls_shake(struct tls_session *session);

#define TLS_RECORD_MAX (16u << 10)

/* As recv(2), for all records that have come. SIZE is at least 4 * TLS_RECORD_MAX. */
ssize_t tls_recv(struct tls_session *session, void *bytes, size_t size);
/* As send(2), for one record. After EAGAIN, send the same bytes again. */
ssize_t tls_send(struct tls_session *session, const void *bytes, size_t len);
void tls_say_bye(struct tls_session *session);
