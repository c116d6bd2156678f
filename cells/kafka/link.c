/* The clients of librdkafka: their settings, their events and their end. */
#include "driver.h"

#include <stdio.h>

/* Before 2.6.1, the library sends its SCRAM nonce twice. */
#define SCRAM_VERSION   0x02060100
#define LINGER_MS       5
#define TEXT_OF(number) #number
#define TEXT(number)    TEXT_OF(number)

static const char *const always[][2] = {
	{ "client.id", "cell" },
	{ "allow.auto.create.topics", "false" },
	{ "reconnect.backoff.max.ms", "1000" },
	{ "socket.nagle.disable", "true" },
	{ "socket.keepalive.enable", "true" },
	/* The server judges a record's size. */
	{ "message.max.bytes", "17000000" },

	/* All copies have a record before we say so, and retries keep the order. */
	{ "enable.idempotence", "true" },
	/*
	 * If one record timed out, the next could still arrive. The whole link ends instead.
	 */
	{ "message.timeout.ms", "0" },
	{ "linger.ms", TEXT(LINGER_MS) },
	{ "batch.size", TEXT(BATCH_BYTES) },
	/* Java's clients choose the same partition for a key. */
	{ "partitioner", "murmur2_random" },

	{ "auto.offset.reset", "error" },
	{ "auto.commit.enable", "false" },
	{ "enable.partition.eof", "true" },
	{ "queued.max.messages.kbytes", "16384" },
};

static void on_queue(rd_kafka_t *, void *broker)
{
	broker_wake(broker);
}

/* Errors also come as events. */
static void on_log(const rd_kafka_t *, int, const char *, const char *text)
{
	char quoted[512];

	cell_log(CELL_LOG_DEBUG, "library", "said", "text=\"%s\"",
		 cell_log_quote(quoted, sizeof quoted, text));
}

rd_kafka_queue_t *queue_new(struct broker_link *link, rd_kafka_t *kafka)
{
	rd_kafka_queue_t *queue = rd_kafka_queue_new(kafka);

	rd_kafka_queue_cb_event_enable(queue, on_queue, link->broker);
	return queue;
}

struct client *client_add(struct cell_call *call, struct broker_link *link,
			  rd_kafka_type_t type)
{
	struct client *client = calloc(1, sizeof *client);
	rd_kafka_conf_t *conf = rd_kafka_conf_dup(link->conf);
	char why[CELL_ERROR_TEXT_MAX] = "no memory";

	if (!client || !(client->kafka = rd_kafka_new(type, conf, why, sizeof why))) {
		rd_kafka_conf_destroy(conf);
		free(client);
		(void)cell_refuse(call, CELL_UNAVAILABLE, "%s", why);
		return NULL;
	}
	client->events = rd_kafka_queue_get_main(client->kafka);
	rd_kafka_queue_cb_event_enable(client->events, on_queue, link->broker);
	list_init(&client->cursors);
	list_append(&link->clients, &client->node);
	/* Only an empty queue announces an event. */
	broker_wake(link->broker);
	return client;
}

/* A NULL value sets nothing. */
static int conf_set(struct cell_call *call, rd_kafka_conf_t *conf,
		    const char *const (*pairs)[2], size_t n)
{
	char why[CELL_ERROR_TEXT_MAX];

	for (size_t i = 0; i < n; i++)
		if (pairs[i][1] &&
		    rd_kafka_conf_set(conf, pairs[i][0], pairs[i][1], why, sizeof why))
			return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", why);
	return 0;
}

static int conf_fill(struct cell_call *call, rd_kafka_conf_t *conf,
		     const struct broker_settings *settings)
{
	static const char *const protocols[2][2] = { { "plaintext", "sasl_plaintext" },
						     { "ssl", "sasl_ssl" } };
	const char *const chosen[][2] = {
		{ "bootstrap.servers", settings->servers },
		{ "security.protocol", protocols[settings->has_tls][settings->user != NULL] },
		{ "ssl.ca.location", settings->ca_file },
		{ "ssl.certificate.location", settings->certificate_file },
		{ "ssl.key.location", settings->certificate_file },
		{ "ssl.endpoint.identification.algorithm", "https" },
		{ "sasl.mechanism", settings->user ? settings->mechanism ?: "PLAIN" : NULL },
		{ "sasl.username", settings->user },
		{ "sasl.password", settings->password },
	};

	if (settings->credentials_file)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "only NATS has credentials-secret");
	rd_kafka_conf_set_log_cb(conf, on_log);
	rd_kafka_conf_set_events(conf, RD_KAFKA_EVENT_DR | RD_KAFKA_EVENT_ERROR);
	return conf_set(call, conf, always, sizeof always / sizeof *always)
		       ?: conf_set(call, conf, chosen, sizeof chosen / sizeof *chosen);
}

/*
 * The cell stream has made the batch already. Without a linger, the library would send it in
 * pieces, and the server would sync each. Only a flush ends the linger, and a flush blocks.
 */
static void *flusher_run(void *userdata)
{
	struct broker_link *link = userdata;
	struct worker *flusher = &link->flusher;

	pthread_mutex_lock(&flusher->lock);
	while (!flusher->stops) {
		if (!link->must_flush) {
			pthread_cond_wait(&flusher->wake, &flusher->lock);
			continue;
		}
		link->must_flush = false;
		pthread_mutex_unlock(&flusher->lock);
		(void)rd_kafka_flush(link->producer, LINGER_MS);
		pthread_mutex_lock(&flusher->lock);
	}
	pthread_mutex_unlock(&flusher->lock);
	return NULL;
}

void kafka_flush(struct broker_link *link)
{
	pthread_mutex_lock(&link->flusher.lock);
	link->must_flush = true;
	pthread_mutex_unlock(&link->flusher.lock);
	pthread_cond_signal(&link->flusher.wake);
}

/* It blocks. */
static int probe(void *producer)
{
	const struct rd_kafka_metadata *metadata;
	rd_kafka_resp_err_t r =
		rd_kafka_metadata(producer, 0, NULL, &metadata, BROKER_STEP_MS);

	if (!r)
		rd_kafka_metadata_destroy(metadata);
	return r;
}

int kafka_connect(struct cell_call *call, struct broker *broker,
		  const struct broker_settings *settings, struct broker_link **ret_link)
{
	struct broker_link *link = calloc(1, sizeof *link);
	struct client *client;
	int r;

	if (!link)
		return no_memory(cell_error_slot(call), "a connection");
	link->broker = broker;
	link->conf = rd_kafka_conf_new();
	link->replicas = settings->replicas ? (int)settings->replicas : -1;
	link->has_old_scram = settings->mechanism &&
			      strncmp(settings->mechanism, "SCRAM", 5) == 0 &&
			      rd_kafka_version() < SCRAM_VERSION;
	list_init(&link->clients);
	list_init(&link->appends);
	worker_init(&link->flusher);
	*ret_link = link;
	r = conf_fill(call, link->conf, settings);
	if (r)
		return r;
	client = client_add(call, link, RD_KAFKA_PRODUCER);
	if (!client)
		return CELL_UNAVAILABLE;
	link->producer = client->kafka;
	if (worker_start(&link->flusher, flusher_run, link))
		return cell_refuse(call, CELL_UNAVAILABLE, "no thread");
	r = thread_run(call, probe, link->producer);
	kafka_poll(link);
	return r ? cell_refuse(call, CELL_UNAVAILABLE, "%s",
			       *link->why ? link->why : rd_kafka_err2str(r))
		 : 0;
}

static void error_note(struct broker_link *link, const struct client *client,
		       rd_kafka_event_t *event)
{
	bool is_down = rd_kafka_event_error(event) == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN;

	if (link->has_old_scram &&
	    rd_kafka_event_error(event) == RD_KAFKA_RESP_ERR__AUTHENTICATION)
		(void)snprintf(
			link->why, sizeof link->why,
			"Authentication failed; SCRAM on Kafka 4 needs librdkafka 2.6.1, and this is %s; on Kafka 3, check the password",
			rd_kafka_version_str());
	else if (!is_down || !*link->why)
		(void)snprintf(link->why, sizeof link->why, "%s",
			       rd_kafka_event_error_string(event));
	if (rd_kafka_event_error_is_fatal(event) ||
	    (is_down && client->kafka == link->producer))
		broker_break(link->broker, link->why);
}

void kafka_poll(struct broker_link *link)
{
	const rd_kafka_message_t *message;
	rd_kafka_event_t *event;
	struct client *client;

	list_walk(client, &link->clients, struct client, node) {
		while ((event = rd_kafka_queue_poll(client->events, 0))) {
			if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_ERROR)
				error_note(link, client, event);
			while ((message = rd_kafka_event_message_next(event)))
				kafka_delivered(link, message);
			rd_kafka_event_destroy(event);
		}
	}
}

void kafka_close(struct broker_link *link)
{
	struct client *client;

	worker_deinit(&link->flusher);
	if (link->producer)
		(void)rd_kafka_purge(link->producer,
				     RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
	list_walk(client, &link->clients, struct client, node) {
		rd_kafka_queue_destroy(client->events);
		rd_kafka_destroy(client->kafka);
		free(client);
	}
	rd_kafka_conf_destroy(link->conf);
	free(link);
}
