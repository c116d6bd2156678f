/* The connection, and the way of each reply from the library's thread to its mailbox. */
#include "driver.h"

#include <cell/internal/thread.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define SERVERS_MAX 16
/* A server that loses power closes no connection. It is gone after so many pings. */
#define PING_MS   3000
#define PINGS_MAX 3
/* Older versions of the library do not find these by themselves. */
#define USUAL_CA  "/etc/ssl/certs/ca-certificates.crt"
#define FEDORA_CA "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"

static void letters_free(struct list *letters)
{
	struct letter *letter;

	list_walk(letter, letters, struct letter, node) {
		natsMsg_Destroy(letter->message);
		free(letter);
	}
}

/* ---- on the library's threads ---- */

/*
 * The driver, the connection and the subscription each hold the link. They end in any order.
 */
static void link_release(void *userdata)
{
	struct broker_link *link = userdata;

	if (__atomic_sub_fetch(&link->n_holders, 1, __ATOMIC_ACQ_REL) == 0) {
		letters_free(&link->arrived);
		free(link);
	}
}

static void link_end(struct broker_link *link, const char *why)
{
	pthread_mutex_lock(&link->lock);
	if (!*link->why)
		(void)snprintf(link->why, sizeof link->why, "%s", why);
	pthread_mutex_unlock(&link->lock);
	broker_wake(link->broker);
}

static void on_error(natsConnection *connection, natsSubscription *, natsStatus status,
		     void *link)
{
	const char *why = NULL;

	(void)natsConnection_GetLastError(connection, &why);
	link_end(link, why && *why ? why : natsStatus_GetText(status));
}

static void on_closed(natsConnection *, void *link)
{
	link_end(link, "the connection has closed");
	link_release(link);
}

static void on_message(natsConnection *, natsSubscription *, natsMsg *message, void *userdata)
{
	struct letter *letter = calloc(1, sizeof *letter);
	struct broker_link *link = userdata;
	bool is_first;

	if (!letter) {
		natsMsg_Destroy(message);
		link_end(link, "no memory");
		return;
	}
	letter->message = message;
	pthread_mutex_lock(&link->lock);
	is_first = list_is_empty(&link->arrived);
	list_append(&link->arrived, &letter->node);
	pthread_mutex_unlock(&link->lock);
	if (is_first)
		broker_wake(link->broker);
}

/* ---- connecting ---- */

struct dialing {
	struct broker_link *link;
	const struct broker_settings *settings;
	const char *servers[SERVERS_MAX];
	int n_servers;
	struct cell_error error;
};

static natsStatus login_set(natsOptions *options, const struct broker_settings *settings)
{
	if (settings->credentials_file)
		return natsOptions_SetUserCredentialsFromFiles(options,
							       settings->credentials_file,
							       NULL);
	return natsOptions_SetUserInfo(options, settings->user, settings->password);
}

static const char *ca_file(const struct broker_settings *settings)
{
	if (settings->ca_file)
		return settings->ca_file;
	return access(FEDORA_CA, F_OK) == 0 ? FEDORA_CA : USUAL_CA;
}

static natsStatus tls_set(natsOptions *options, const struct broker_settings *settings)
{
	const char *own = settings->certificate_file;
	natsStatus status;

	if (!settings->has_tls)
		return NATS_OK;
	status = natsOptions_SetSecure(options, true);
	if (status == NATS_OK)
		status = natsOptions_LoadCATrustedCertificates(options, ca_file(settings));
	if (status == NATS_OK && own)
		status = natsOptions_LoadCertificatesChain(options, own, own);
	return status;
}

/* A reconnect of the library would lose some records, and then send later ones. */
static natsStatus options_fill(natsOptions *options, struct dialing *dialing)
{
	const struct broker_settings *settings = dialing->settings;

	return natsOptions_SetServers(options, dialing->servers, dialing->n_servers)
		?: natsOptions_SetName(options, "cell")
		?: natsOptions_SetAllowReconnect(options, false)
		?: natsOptions_SetSendAsap(options, true)
		?: natsOptions_SetTimeout(options, BROKER_STEP_MS)
		?: natsOptions_SetWriteDeadline(options, BROKER_STEP_MS)
		?: natsOptions_SetPingInterval(options, PING_MS)
		?: natsOptions_SetMaxPingsOut(options, PINGS_MAX)
		?: natsOptions_SetErrorHandler(options, on_error, dialing->link)
		?: natsOptions_SetClosedCB(options, on_closed, dialing->link)
		?: login_set(options, settings)
		?: tls_set(options, settings);
}

static natsStatus subscribe(struct broker_link *link)
{
	char subject[SUBJECT_MAX];
	natsStatus status;

	(void)snprintf(subject, sizeof subject, "_INBOX.%s.>", link->id);
	status = natsConnection_Subscribe(&link->replies, link->connection, subject,
					  on_message, link);
	if (status)
		return status;
	__atomic_add_fetch(&link->n_holders, 1, __ATOMIC_RELAXED);
	/* We ask for each message that comes, so they need no other limit. */
	return natsSubscription_SetOnCompleteCB(link->replies, link_release, link)
		       ?: natsSubscription_SetPendingLimits(link->replies, -1, -1);
}

/* It blocks. */
static int dial(void *userdata)
{
	struct dialing *dialing = userdata;
	struct broker_link *link = dialing->link;
	natsOptions *options = NULL;
	natsStatus status;

	link->n_holders = 2;
	status = natsOptions_Create(&options) ?: options_fill(options, dialing)
			 ?: natsConnection_Connect(&link->connection, options);
	if (status)
		link_release(link);
	status = status ?: subscribe(link);
	if (status) {
		/* The library's text begins with a place in its source. */
		const char *why = nats_GetLastError(NULL) ?: "", *behind = strstr(why, "): ");

		(void)cell_fail(&dialing->error, CELL_UNAVAILABLE, "%s",
				behind ? behind + 3 : natsStatus_GetText(status));
	}
	natsOptions_Destroy(options);
	nats_ReleaseThreadMemory();
	return dialing->error.code;
}

int nats_connect(struct cell_call *call, struct broker *broker,
		 const struct broker_settings *settings, struct broker_link **ret_link)
{
	char *servers = cell_arena_strdup(cell_arena(call), settings->servers), *server;
	struct dialing dialing = { .settings = settings };
	struct broker_link *link;

	if (settings->mechanism)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "only Kafka has a mechanism");
	link = servers ? malloc(sizeof *link) : NULL;
	if (!link)
		return no_memory(cell_error_slot(call), "a connection");
	*link = (struct broker_link){ .broker = broker,
				      .replicas = settings->replicas ?: 1,
				      .lock = PTHREAD_MUTEX_INITIALIZER };
	(void)snprintf(link->id, sizeof link->id, "%08x%08x", randombytes_random(),
		       randombytes_random());
	list_init(&link->mailboxes);
	list_init(&link->arrived);
	while (dialing.n_servers < SERVERS_MAX &&
	       (server = strtok_r(servers, ", ", &servers)))
		dialing.servers[dialing.n_servers++] = server;
	if (!dialing.n_servers) {
		free(link);
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "servers names no server");
	}
	dialing.link = *ret_link = link;
	if (thread_run(call, dial, &dialing))
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", dialing.error.text);
	return 0;
}

void nats_close(struct broker_link *link)
{
	natsSubscription_Destroy(link->replies);
	natsConnection_Destroy(link->connection);
	link_release(link);
	nats_ReleaseThreadMemory();
}

/* ---- mailboxes ---- */

/*
 * A reply has the subject _INBOX.ID.MAILBOX.INDEX. A record keeps its own subject, and its
 * reply subject names the consumer, ID-MAILBOX.
 */
static struct mailbox *mailbox_of(struct broker_link *link, struct letter *letter)
{
	const char *subject = natsMsg_GetReply(letter->message);
	struct mailbox *mailbox;
	uint64_t number;
	char *end;

	subject = strstr(subject && *subject ? subject : natsMsg_GetSubject(letter->message),
			 link->id);
	if (!subject || !subject[sizeof link->id - 1])
		return NULL;
	number = strtoull(subject + sizeof link->id, &end, 10);
	letter->index = *end ? strtoull(end + 1, NULL, 10) : 0;
	list_walk(mailbox, &link->mailboxes, struct mailbox, node)
		if (mailbox->number == number)
			return mailbox;
	return NULL;
}

void nats_poll(struct broker_link *link)
{
	struct list letters;
	struct letter *letter;

	list_init(&letters);
	pthread_mutex_lock(&link->lock);
	list_move_all(&letters, &link->arrived);
	if (*link->why)
		broker_break(link->broker, link->why);
	pthread_mutex_unlock(&link->lock);
	list_walk(letter, &letters, struct letter, node) {
		struct mailbox *mailbox = mailbox_of(link, letter);

		if (mailbox)
			list_move(&mailbox->letters, &letter->node);
	}
	letters_free(&letters);
}

void mailbox_open(struct mailbox *mailbox, struct broker_link *link)
{
	*mailbox = (struct mailbox){ .link = link, .number = ++link->n_mailboxes };
	list_init(&mailbox->letters);
	list_append(&link->mailboxes, &mailbox->node);
}

void mailbox_close(struct mailbox *mailbox)
{
	list_unlink(&mailbox->node);
	letters_free(&mailbox->letters);
}

natsStatus mailbox_message(struct mailbox *mailbox, uint64_t index, const char *subject,
			   const void *value, size_t len, natsMsg **ret_message)
{
	char reply[SUBJECT_MAX];

	(void)snprintf(reply, sizeof reply, "_INBOX.%s.%" PRIu64 ".%" PRIu64,
		       mailbox->link->id, mailbox->number, index);
	return natsMsg_Create(ret_message, subject, reply, value, (int)len);
}

void mailbox_send(struct mailbox *mailbox, uint64_t index, const char *subject,
		  const char *text)
{
	natsMsg *message = NULL;
	natsStatus status =
		mailbox_message(mailbox, index, subject, text, strlen(text), &message)
			?: natsConnection_PublishMsg(mailbox->link->connection, message);

	natsMsg_Destroy(message);
	if (status)
		broker_break(mailbox->link->broker, natsStatus_GetText(status));
}

natsMsg *mailbox_take(struct mailbox *mailbox, uint64_t *ret_index)
{
	struct letter *letter = list_first(&mailbox->letters, struct letter, node);
	natsMsg *message = letter ? letter->message : NULL;

	if (letter) {
		*ret_index = letter->index;
		list_unlink(&letter->node);
		free(letter);
	}
	return message;
}

size_t large_count(struct broker_link *link)
{
	struct mailbox *mailbox;
	size_t n = 0;

	list_walk(mailbox, &link->mailboxes, struct mailbox, node)
		n += mailbox->awaits_large && list_is_empty(&mailbox->letters);
	return n;
}

int mailbox_wait(struct cell_call *call, struct mailbox *mailbox, const char *topic)
{
	struct cell_call *step;
	int err = 0;

	if (!list_is_empty(&mailbox->letters))
		return 0;
	step = cell_within_ms(call, BROKER_STEP_MS);
	while (!err && list_is_empty(&mailbox->letters))
		err = broker_wait(step, mailbox->link->broker);
	if (err != CELL_DEADLINE_EXCEEDED || cell_call_is_cancelled(call))
		return err;
	return cell_refuse(call, CELL_UNAVAILABLE, "nats: the topic '%s': no answer in %d s",
			   topic, BROKER_STEP_MS / 1000);
}

/* ---- JetStream's requests ---- */

uint64_t reply_code(const json_t *json)
{
	return number_at(json_object_get(json, "error"), "err_code");
}

int reply_parse(struct cell_call *call, const char *topic, natsMsg *message,
		json_t **ret_json)
{
	const char *why;

	*ret_json = json_loadb(natsMsg_GetData(message),
			       (size_t)natsMsg_GetDataLength(message), 0, NULL);
	why = json_string_value(
		json_object_get(json_object_get(*ret_json, "error"), "description"));
	if (natsMsg_IsNoResponders(message))
		why = "no such stream, or JetStream is off" LOST_ADVICE;
	else if (!*ret_json)
		why = "the answer is not from JetStream";
	natsMsg_Destroy(message);
	return why ? cell_refuse(call, CELL_UNAVAILABLE, "nats: the topic '%s': %s", topic,
				 why)
		   : 0;
}

int request(struct cell_call *call, struct broker_link *link, const char *topic, json_t *body,
	    json_t **ret_json, const char *subject_format, ...)
{
	char subject[SUBJECT_MAX], *text = json_dumps(body, JSON_COMPACT | JSON_ENCODE_ANY);
	struct mailbox mailbox;
	natsMsg *message = NULL;
	uint64_t index;
	va_list args;
	int err;

	json_decref(body);
	if (!text)
		return no_memory(cell_error_slot(call), "a request");
	va_start(args, subject_format);
	(void)vsnprintf(subject, sizeof subject, subject_format, args);
	va_end(args);
	mailbox_open(&mailbox, link);
	mailbox_send(&mailbox, 0, subject, text);
	free(text);
	err = mailbox_wait(call, &mailbox, topic);
	if (!err)
		message = mailbox_take(&mailbox, &index);
	mailbox_close(&mailbox);
	return err ?: reply_parse(call, topic, message, ret_json);
}
