#include "tls.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <cell/internal/http/server.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>

#define PEM_MAX (1u << 20)
/* TLS 1.2 and 1.3, and only the ciphers that HTTP/2 allows. */
#define PRIORITIES                                                                           \
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-MAC-ALL:+AEAD:-RSA:-DHE-RSA:"           \
	"%SERVER_PRECEDENCE"

static const char *const file_names[] = { "fullchain.pem", "privkey.pem" };

/* Certificates at one time. Sessions keep the sets with which they began. */
struct certificates {
	unsigned n_users;
	size_t n;
	struct certificate {
		gnutls_certificate_credentials_t credentials;
		gnutls_x509_crt_t *chain;
		unsigned n_chain;
		char name[NAME_MAX + 1]; /* of its folder */
	} items[];
};

struct tls {
	const char *folder;
	struct certificates *certificates, *given; /* of the folder, and of tls_set() */
	uint64_t stamp, looked_ms;
	struct cell_error fault; /* of the files, if older certificates stay */
	gnutls_priority_t priorities;
	gnutls_datum_t ticket_key;
};

struct tls_session {
	gnutls_session_t gnutls;
	struct certificates *certificates, *given;
	bool has_begun;
};

/* ---- certificates ---- */

static struct certificates *certificates_new(size_t n)
{
	struct certificates *set = calloc(1, sizeof *set + n * sizeof *set->items);

	if (set)
		*set = (struct certificates){ .n_users = 1, .n = n };
	return set;
}

static void certificates_unref(struct certificates *set)
{
	if (!set || --set->n_users)
		return;
	for (struct certificate *item = set->items; item < set->items + set->n; item++) {
		for (unsigned i = 0; i < item->n_chain; i++)
			gnutls_x509_crt_deinit(item->chain[i]);
		gnutls_free(item->chain);
		if (item->credentials)
			gnutls_certificate_free_credentials(item->credentials);
	}
	free(set);
}

/* Returns an error of GnuTLS. */
static int certificate_parse(struct certificate *item, const struct http_pem *pem)
{
	const gnutls_datum_t chain = { (uint8_t *)(uintptr_t)pem->chain,
				       (unsigned)strlen(pem->chain) };
	const gnutls_datum_t key = { (uint8_t *)(uintptr_t)pem->key,
				     (unsigned)strlen(pem->key) };
	int r = gnutls_certificate_allocate_credentials(&item->credentials);

	if (r >= 0)
		r = gnutls_certificate_set_x509_key_mem(item->credentials, &chain, &key,
							GNUTLS_X509_FMT_PEM);
	if (r >= 0)
		r = gnutls_certificate_get_x509_crt(item->credentials, 0, &item->chain,
						    &item->n_chain);
	return r;
}

static int certificates_parse(struct certificates **ret_set, const struct http_pem *all,
			      size_t n, struct cell_error *err)
{
	struct certificates *set = certificates_new(n);

	if (!set)
		return no_memory(err, "%zu certificates", n);
	for (size_t i = 0; i < n; i++) {
		int r = certificate_parse(&set->items[i], &all[i]);

		if (r < 0) {
			certificates_unref(set);
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "cannot use the certificate and its key: %s",
					 gnutls_strerror(r));
		}
	}
	*ret_set = set;
	return 0;
}

/* GnuTLS could choose by itself, but it does not match wildcards. */
static const struct certificate *certificate_find(const struct certificates *set,
						  const char *host)
{
	for (size_t i = 0; i < set->n; i++)
		if (gnutls_x509_crt_check_hostname(set->items[i].chain[0], host))
			return &set->items[i];
	return NULL;
}

int http_pem_check(const struct http_pem *pem, const char *host, int64_t *ret_not_before_s,
		   int64_t *ret_not_after_s, struct cell_error *err)
{
	struct certificates *set = NULL;
	const struct certificate *item;
	int r = certificates_parse(&set, pem, 1, err);

	if (r < 0)
		return r;
	item = certificate_find(set, host);
	if (item) {
		*ret_not_before_s = gnutls_x509_crt_get_activation_time(item->chain[0]);
		*ret_not_after_s = gnutls_x509_crt_get_expiration_time(item->chain[0]);
	} else {
		r = cell_fail(err, CELL_INVALID_ARGUMENT,
			      "the certificate is for another name");
	}
	certificates_unref(set);
	return r;
}

int tls_set(struct tls *tls, const struct http_pem *all, size_t n, struct cell_error *err)
{
	struct certificates *set = NULL;
	int r = certificates_parse(&set, all, n, err);

	if (r < 0)
		return r;
	certificates_unref(tls->given);
	tls->given = set;
	return 0;
}

static int certificate_load(struct certificate *item, const char *folder, const char *name,
			    struct cell_arena *arena, struct cell_error *err)
{
	char path[PATH_MAX], *texts[2];
	size_t len;
	int r;

	for (size_t i = 0; i < 2; i++) {
		(void)snprintf(path, sizeof path, "%s/%s/%s", folder, name, file_names[i]);
		r = path_read(path, PEM_MAX, arena, &texts[i], &len, err);
		if (r < 0)
			return r;
	}
	(void)snprintf(item->name, sizeof item->name, "%s", name);
	r = certificate_parse(item, &(struct http_pem){ .chain = texts[0], .key = texts[1] });
	explicit_bzero(texts[1], len);
	return r < 0 ? cell_fail(err, CELL_INVALID_ARGUMENT,
				 "cannot use the certificate and key in '%s/%s': %s", folder,
				 name, gnutls_strerror(r))
		     : 0;
}

/* A number that changes with the files. */
static uint64_t stamp_of(const char *folder, const char **names, size_t n)
{
	uint64_t stamp = FNV64_BASIS;
	char path[PATH_MAX];

	for (size_t i = 0; i < 2 * n; i++) {
		struct stat status = { 0 };

		(void)snprintf(path, sizeof path, "%s/%s/%s", folder, names[i / 2],
			       file_names[i % 2]);
		(void)stat(path, &status);
		stamp = fnv64(stamp, &status.st_ctim, sizeof status.st_ctim);
		stamp = fnv64(stamp, &status.st_size, sizeof status.st_size);
	}
	return stamp;
}

/* Drop the NAMES that have neither file. Returns how many stay. */
static size_t names_sift(const char *folder, const char **names, size_t n)
{
	char path[PATH_MAX];
	struct stat status;
	size_t n_kept = 0;

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < 2; k++) {
			(void)snprintf(path, sizeof path, "%s/%s/%s", folder, names[i],
				       file_names[k]);
			if (lstat(path, &status) == 0 || errno == EACCES) {
				names[n_kept++] = names[i];
				break;
			}
		}
	return n_kept;
}

/* After a failure the old certificates stay. */
static int tls_load(struct tls *tls, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	uint64_t before = tls->stamp;
	struct certificates *set;
	const char **names;
	size_t n;
	int r;

	cell_arena_init(&arena, 0);
	tls->looked_ms = clock_ms(CLOCK_MONOTONIC);
	if (!tls->folder)
		return 0;
	r = folder_list(tls->folder, "[!.]*", &arena, &names, &n, err);
	n = r < 0 ? 0 : names_sift(tls->folder, names, n);
	tls->stamp = r < 0 ? 0 : stamp_of(tls->folder, names, n);
	if (r < 0 || tls->stamp == before)
		return r;
	set = certificates_new(n);
	if (!set)
		return no_memory(err, "%zu certificates", n);
	for (size_t i = 0; i < n && r == 0; i++)
		r = certificate_load(&set->items[i], tls->folder, names[i], &arena, err);
	certificates_unref(r < 0 ? set : tls->certificates);
	if (r < 0)
		return r;
	tls->certificates = set;
	tls->fault.code = 0;
	if (n)
		cell_log(CELL_LOG_INFO, "tls", "certificates", "count=%zu", n);
	else
		cell_log(CELL_LOG_WARN, "tls", "no_certificate",
			 "reason=\"https needs %s/NAME/fullchain.pem and privkey.pem\"",
			 tls->folder);
	return 0;
}

static void tls_refresh(struct tls *tls)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (tls_load(tls, &tls->fault) < 0)
		cell_log(CELL_LOG_ERR, "tls", "old_certificates_stay", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, tls->fault.text));
}

int tls_check(struct tls *tls, struct cell_error *err)
{
	const struct certificates *set;

	tls_refresh(tls);
	set = tls->certificates;
	if (tls->fault.code)
		return cell_fail(err, tls->fault.code, "%s", tls->fault.text);
	if (tls->folder && !set->n && !tls->given->n)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "https needs %s/NAME/fullchain.pem and privkey.pem",
				 tls->folder);
	for (const struct certificate *it = set->items; it < set->items + set->n; it++)
		if (gnutls_x509_crt_get_expiration_time(it->chain[0]) < time(NULL))
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "the certificate in '%s/%s' has expired; renew or "
					 "remove it",
					 tls->folder, it->name);
	return 0;
}

bool tls_certificate(struct tls *tls, size_t i, struct http_certificate *ret)
{
	const struct certificate *it;

	if (i == 0)
		tls_refresh(tls);
	if (i >= tls->certificates->n)
		return false;
	it = &tls->certificates->items[i];
	*ret = (struct http_certificate){
		.folder = tls->folder,
		.name = it->name,
		.not_before_s = gnutls_x509_crt_get_activation_time(it->chain[0]),
		.not_after_s = gnutls_x509_crt_get_expiration_time(it->chain[0]),
	};
	return true;
}

int tls_open(struct tls **ret_tls, const char *folder, struct cell_error *err)
{
	struct tls *tls = calloc(1, sizeof *tls);
	int r;

	if (!tls)
		return no_memory(err, "TLS");
	tls->folder = folder;
	tls->certificates = certificates_new(0);
	tls->given = certificates_new(0);
	if (!tls->certificates || !tls->given) {
		tls_close(tls);
		return no_memory(err, "TLS");
	}
	r = gnutls_priority_init(&tls->priorities, PRIORITIES, NULL)
		    ?: gnutls_session_ticket_key_generate(&tls->ticket_key);
	r = r < 0 ? cell_fail(err, CELL_INTERNAL, "cannot set up TLS: %s", gnutls_strerror(r))
		  : tls_load(tls, err);
	if (r < 0)
		tls_close(tls);
	else
		*ret_tls = tls;
	return r;
}

void tls_close(struct tls *tls)
{
	if (!tls)
		return;
	certificates_unref(tls->certificates);
	certificates_unref(tls->given);
	gnutls_priority_deinit(tls->priorities);
	gnutls_free(tls->ticket_key.data);
	free(tls);
}

/* ---- sessions ---- */

/* For a client that asks for no name that we have. */
static const struct certificate *certificate_default(const struct tls_session *session)
{
	return session->certificates->n ? session->certificates->items
					: session->given->items;
}

static int on_hello(gnutls_session_t gnutls)
{
	const struct tls_session *session = gnutls_session_get_ptr(gnutls);
	const struct certificate *chosen = NULL;
	char name[256];
	size_t size = sizeof name;
	unsigned type;

	if (gnutls_server_name_get(gnutls, name, &size, &type, 0) == 0)
		chosen = certificate_find(session->given, name)
				 ?: certificate_find(session->certificates, name);
	if (!chosen)
		chosen = certificate_default(session);
	return gnutls_credentials_set(gnutls, GNUTLS_CRD_CERTIFICATE, chosen->credentials);
}

/*
 * What tls_recv() has read, and GnuTLS has not taken yet; `at` is NULL outside of it. By
 * itself GnuTLS would make two system calls for each record.
 */
static struct cell_bytes received;

static ssize_t on_pull(gnutls_transport_ptr_t fd, void *bytes, size_t size)
{
	if (!received.at)
		return recv((int)(intptr_t)fd, bytes, size, 0);
	if (!received.len) {
		errno = EAGAIN;
		return -1;
	}
	size = size < received.len ? size : received.len;
	memcpy(bytes, received.at, size);
	received.at += size;
	received.len -= size;
	return (ssize_t)size;
}

struct tls_session *tls_session_new(struct tls *tls, int fd)
{
	static uint8_t http2[] = "h2", http1[] = "http/1.1";
	const gnutls_datum_t protocols[] = { { http2, 2 }, { http1, 8 } };
	struct tls_session *session;

	if (clock_ms(CLOCK_MONOTONIC) - tls->looked_ms >= 1000)
		tls_refresh(tls);
	if (!tls->certificates->n && !tls->given->n)
		return NULL;
	session = calloc(1, sizeof *session);
	if (!session)
		return NULL;
	session->certificates = tls->certificates;
	session->certificates->n_users++;
	session->given = tls->given;
	session->given->n_users++;
	if (gnutls_init(&session->gnutls,
			GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) ||
	    gnutls_priority_set(session->gnutls, tls->priorities) ||
	    gnutls_credentials_set(session->gnutls, GNUTLS_CRD_CERTIFICATE,
				   certificate_default(session)->credentials) ||
	    gnutls_session_ticket_enable_server(session->gnutls, &tls->ticket_key) ||
	    gnutls_alpn_set_protocols(session->gnutls, protocols, 2,
				      GNUTLS_ALPN_SERVER_PRECEDENCE)) {
		tls_session_free(session);
		return NULL;
	}
	gnutls_session_set_ptr(session->gnutls, session);
	gnutls_handshake_set_post_client_hello_function(session->gnutls, on_hello);
	gnutls_transport_set_int(session->gnutls, fd);
	gnutls_transport_set_pull_function(session->gnutls, on_pull);
	return session;
}

void tls_session_free(struct tls_session *session)
{
	if (!session)
		return;
	gnutls_deinit(session->gnutls);
	certificates_unref(session->certificates);
	certificates_unref(session->given);
	free(session);
}

/* Refuse plain HTTP in its own words: no record of TLS begins with a letter. */
static int first_byte_check(struct tls_session *session)
{
	static const char reply[] = "HTTP/1.1 400 Bad Request\r\nconnection: close\r\n"
				    "content-length: 25\r\n\r\nthis port needs https://\n";
	const int fd = gnutls_transport_get_int(session->gnutls);
	char bytes[4096];
	ssize_t n = recv(fd, bytes, 1, MSG_PEEK);

	if (n < 0 && errno == EAGAIN)
		return TLS_WANTS_READ;
	session->has_begun = true;
	if (n <= 0 || *bytes < 'A' || *bytes > 'Z')
		return 0;
	(void)recv(fd, bytes, sizeof bytes, 0); /* or the close would be a reset */
	(void)send(fd, reply, sizeof reply - 1, MSG_NOSIGNAL);
	return -EPROTO;
}

int tls_shake(struct tls_session *session)
{
	int r = session->has_begun ? 0 : first_byte_check(session);
	gnutls_datum_t chosen = { 0 };

	if (r)
		return r;
	r = gnutls_handshake(session->gnutls);
	if (r < 0 && !gnutls_error_is_fatal(r))
		return gnutls_record_get_direction(session->gnutls) ? TLS_WANTS_WRITE
								    : TLS_WANTS_READ;
	if (r < 0) {
		(void)gnutls_alert_send_appropriate(session->gnutls, r);
		return -EPROTO;
	}
	(void)gnutls_alpn_get_selected_protocol(session->gnutls, &chosen);
	return chosen.size == 2 ? TLS_IS_HTTP2 : TLS_IS_HTTP1;
}

/* A wish to renegotiate is a failure, too. */
static ssize_t as_system_call(ssize_t r)
{
	if (r >= 0)
		return r;
	errno = r == GNUTLS_E_AGAIN || r == GNUTLS_E_INTERRUPTED ? EAGAIN : EPROTO;
	return -1;
}

ssize_t tls_recv(struct tls_session *session, void *bytes, size_t size)
{
	static uint8_t sealed[2 * TLS_RECORD_MAX];
	const int fd = gnutls_transport_get_int(session->gnutls);
	ssize_t r = recv(fd, sealed, sizeof sealed, 0);
	size_t len = 0, before;

	if (r <= 0)
		return r;
	received = (struct cell_bytes){ .at = sealed, .len = (size_t)r };
	do {
		before = received.len;
		r = as_system_call(gnutls_record_recv(session->gnutls, (uint8_t *)bytes + len,
						      size - len));
		len += r > 0 ? (size_t)r : 0;
	} while (received.len &&
		 (r > 0 || (r < 0 && errno == EAGAIN && received.len < before)));
	received.at = NULL;
	/* The session has ended. What came before counts, and the next turn finds the end. */
	if (received.len || r == 0 || (r < 0 && errno != EAGAIN))
		(void)shutdown(fd, SHUT_RD);
	return len ? (ssize_t)len : r;
}

ssize_t tls_send(struct tls_session *session, const void *bytes, size_t len)
{
	return as_system_call(gnutls_record_send(session->gnutls, bytes, len));
}

void tls_say_bye(struct tls_session *session)
{
	(void)gnutls_bye(session->gnutls, GNUTLS_SHUT_WR);
}
