/*
 * Each attempt has a thread: even under its multi interface, libcurl blocks while it waits
 * for the reply to a mail's content.
 */
#include "smtp.h"

#include <cell/internal/text.h>
#include <cell/offload.h>
#include <curl/curl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#define CONNECT_S 30L
#define ATTEMPT_S 600L

#define SET(option, value) (curl_easy_setopt(easy, CURLOPT_##option, value) == CURLE_OK)

/* libcurl before 8.2 has only a name with three Ls. */
#if LIBCURL_VERSION_NUM < 0x080200
#define CURLOPT_MAIL_RCPT_ALLOWFAILS CURLOPT_MAIL_RCPT_ALLLOWFAILS
#endif

struct transfer {
	const struct smtp_request *request;
	struct outcome *outcome;
	const char *url;
	const char *unsent; /* of the text */
	struct curl_slist *recipients;
	int authorities_fd;
	char error[CURL_ERROR_SIZE];
};

int smtp_init(struct cell_call *call)
{
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return cell_refuse(call, CELL_INTERNAL, "libcurl does not start");
	return 0;
}

static bool url_is_valid(const char *text)
{
	const char *host = text_after(text, "smtp://") ?: text_after(text, "smtps://");
	CURLU *url = curl_url();
	const bool is_valid = url && host && !strpbrk(host, "/@?#") &&
			      curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK;

	curl_url_cleanup(url);
	return is_valid;
}

static const char *server_fault(const struct mail_server *server)
{
	if (!url_is_valid(server->url))
		return "write the server as smtp://HOST:587 for STARTTLS, or as smtps://HOST:465";
	if (starts_with(server->url, "smtp://") && len_before(server->url, ":465"))
		return "port 465 begins with TLS; write smtps://";
	if (!server->sender)
		return "give the sender's address with --from";
	if (!*server->user != !*server->password_secret)
		return "a login needs both --user and --password-secret";
	if (server->no_tls && *server->user)
		return "a password is sent only with TLS; leave out --no-tls";
	if (server->no_tls && (*server->authorities || starts_with(server->url, "smtps://")))
		return "--no-tls fits neither smtps:// nor --ca-file";
	return NULL;
}

int smtp_server_check(const struct mail_server *server, struct cell_error *err)
{
	const char *fault = server_fault(server);

	if (fault)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", fault);
	return cell_mail_address_check("--from", server->sender, err);
}

/* Only this callback shows which reply belongs to which recipient. */
static int on_trace(CURL *, curl_infotype type, char *line, size_t len, void *outcome)
{
	if (type == CURLINFO_HEADER_OUT)
		outcome_note_command(outcome, line, len);
	if (type == CURLINFO_HEADER_IN)
		outcome_note_reply(outcome, line, len);
	return 0;
}

static size_t on_read(char *buffer, size_t size, size_t n, void *userdata)
{
	struct transfer *transfer = userdata;
	const size_t len = strnlen(transfer->unsent, size * n);

	memcpy(buffer, transfer->unsent, len);
	transfer->unsent += len;
	return len;
}

static int on_progress(void *, curl_off_t, curl_off_t, curl_off_t, curl_off_t)
{
	return cell_offload_is_cancelled();
}

/* libcurl for GnuTLS takes certificates only from a file. */
static bool authorities_set(CURL *easy, struct transfer *transfer)
{
	const char *pem = transfer->request->server->authorities;
	char path[32];

	if (!*pem)
		return true;
	transfer->authorities_fd = memfd_create("authorities", MFD_CLOEXEC);
	if (transfer->authorities_fd < 0 || dprintf(transfer->authorities_fd, "%s", pem) < 0)
		return false;
	(void)snprintf(path, sizeof path, "/proc/self/fd/%d", transfer->authorities_fd);
	return SET(CAINFO, path) && SET(CAPATH, NULL);
}

static bool server_set(CURL *easy, struct transfer *transfer)
{
	const struct mail_server *server = transfer->request->server;

	if (*server->user &&
	    !(SET(USERNAME, server->user) && SET(PASSWORD, transfer->request->password)))
		return false;
	return SET(URL, transfer->url) && SET(PROTOCOLS_STR, "smtp,smtps") &&
	       SET(PROXY, "") &&
	       SET(USE_SSL, (long)(server->no_tls ? CURLUSESSL_NONE : CURLUSESSL_ALL)) &&
	       SET(SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
	       SET(CONNECTTIMEOUT, CONNECT_S) && SET(TIMEOUT, ATTEMPT_S) &&
	       SET(NOSIGNAL, 1L) && authorities_set(easy, transfer);
}

static bool mail_set(CURL *easy, struct transfer *transfer)
{
	const struct mail_summary *summary = transfer->request->summary;

	for (size_t i = 0; i < summary->n_recipients; i++) {
		struct curl_slist *list;

		if (summary->recipients[i].state != MAIL_STATE_WAITING)
			continue;
		list = curl_slist_append(transfer->recipients,
					 summary->recipients[i].address);
		if (!list)
			return false;
		transfer->recipients = list;
	}
	return SET(MAIL_FROM, transfer->request->sender) &&
	       SET(MAIL_RCPT, transfer->recipients) && SET(MAIL_RCPT_ALLOWFAILS, 1L) &&
	       SET(UPLOAD, 1L) && SET(READFUNCTION, on_read) && SET(READDATA, transfer);
}

static bool reports_set(CURL *easy, struct transfer *transfer)
{
	return SET(ERRORBUFFER, transfer->error) && SET(DEBUGFUNCTION, on_trace) &&
	       SET(DEBUGDATA, transfer->outcome) && SET(VERBOSE, 1L) &&
	       SET(XFERINFOFUNCTION, on_progress) && SET(NOPROGRESS, 0L);
}

static int transfer_run(void *userdata)
{
	struct transfer *transfer = userdata;
	CURLcode result = CURLE_FAILED_INIT;
	CURL *easy = curl_easy_init();

	if (easy && server_set(easy, transfer) && mail_set(easy, transfer) &&
	    reports_set(easy, transfer))
		result = curl_easy_perform(easy);
	transfer->outcome->is_accepted = result == CURLE_OK;
	if (result == CURLE_USE_SSL_FAILED)
		outcome_note_failure(transfer->outcome,
				     "the server offers no STARTTLS; for a relay that needs "
				     "none, add --no-tls to `cell mail server`");
	else if (result != CURLE_OK)
		outcome_note_failure(transfer->outcome, *transfer->error
								? transfer->error
								: curl_easy_strerror(result));
	curl_easy_cleanup(easy);
	curl_slist_free_all(transfer->recipients);
	if (transfer->authorities_fd >= 0)
		(void)close(transfer->authorities_fd);
	return 0;
}

void smtp_send(struct cell_call *call, const struct smtp_request *request,
	       struct outcome *outcome)
{
	struct transfer transfer = {
		.request = request,
		.outcome = outcome,
		/* The path is our name in EHLO. The sandbox's host name is no domain. */
		.url = cell_arena_printf(cell_arena(call), "%s/%s", request->server->url,
					 strchr(request->sender, '@') + 1),
		.unsent = request->text,
		.authorities_fd = -1,
	};

	if (!transfer.url || !request->text)
		outcome_note_failure(outcome, "no memory for the mail");
	else if (cell_offload(call, transfer_run, &transfer) < 0)
		outcome_note_failure(outcome, cell_error(call)->text);
}
