/*
 * 64 publishers, each with one message of 1 KiB in flight. Prints how many were stored a
 * second.
 *
 *	streams_load cell|kafka|nats TOPIC MILLISECONDS [ADDRESS]
 */
#include "stream.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <librdkafka/rdkafka.h>
#include <nats/nats.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PUBLISHERS 64

static uint8_t value[1024];
static char keys[PUBLISHERS][4];
static const char *topic;
static uint64_t duration_ns, end_ns, n_stored;
static unsigned n_running = PUBLISHERS;

static void must(bool is_good, const char *why)
{
	if (!is_good) {
		fprintf(stderr, "streams_load: %s\n", why);
		exit(1);
	}
}

/* Count a stored message. False: its publisher ends. The first one starts the clock. */
static bool goes_on(void)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	end_ns = end_ns ?: now_ns + duration_ns;
	n_stored += now_ns < end_ns;
	n_running -= now_ns >= end_ns;
	return now_ns < end_ns;
}

/* ---- through the cell stream ---- */

static struct cell_event cell_ended;

static void cell_publisher(struct cell_call *call, void *key)
{
	const struct stream_message message = { .topic = topic,
						.n_key = strlen(key),
						.key = key,
						.n_value = sizeof value,
						.value = value };
	struct cell_arena_mark mark = cell_mark(call);
	struct stream_receipt receipt;

	do {
		must(stream_publish(call, &(struct stream_batch){ 1, &message }, &receipt) ==
			     0,
		     cell_error(call)->text);
		cell_rewind(call, mark);
	} while (goes_on());
	if (!n_running)
		cell_event_set(&cell_ended);
}

static void cell_run(void)
{
	struct cell_call *call = cell_open("streams-load");

	for (size_t i = 0; i < PUBLISHERS; i++)
		must(cell_spawn_task(call, cell_publisher, keys[i]) == 0, "no task");
	must(cell_event_wait(call, &cell_ended) == 0, "cancelled");
	cell_close(call);
}

/* ---- plain librdkafka, with the same promises as the cell kafka ---- */

static void kafka_send(rd_kafka_t *kafka, char *key)
{
	must(!rd_kafka_producev(kafka, RD_KAFKA_V_TOPIC(topic),
				RD_KAFKA_V_KEY(key, strlen(key)),
				RD_KAFKA_V_VALUE(value, sizeof value), RD_KAFKA_V_OPAQUE(key),
				RD_KAFKA_V_END),
	     "librdkafka refuses a message");
}

static void on_delivery(rd_kafka_t *kafka, const rd_kafka_message_t *message, void *)
{
	must(!message->err, rd_kafka_err2str(message->err));
	if (goes_on())
		kafka_send(kafka, message->_private);
}

static void kafka_run(const char *address)
{
	const char *settings[][2] = { { "bootstrap.servers", address },
				      { "enable.idempotence", "true" },
				      { "socket.nagle.disable", "true" },
				      { "linger.ms", "0" } };
	rd_kafka_conf_t *conf = rd_kafka_conf_new();
	rd_kafka_t *kafka;
	char why[256];

	for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
		must(!rd_kafka_conf_set(conf, settings[i][0], settings[i][1], why,
					sizeof why),
		     why);
	rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
	kafka = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
	must(kafka != NULL, why);
	for (size_t i = 0; i < PUBLISHERS; i++)
		kafka_send(kafka, keys[i]);
	while (n_running)
		rd_kafka_poll(kafka, 100);
	rd_kafka_destroy(kafka);
}

/* ---- plain libnats. Its default delays each write for a millisecond, which is slower. ---- */

static sem_t nats_ended;

static void nats_send(natsConnection *connection)
{
	must(!natsConnection_PublishRequest(connection, topic, "stored", value, sizeof value),
	     "libnats refuses a message");
}

static void on_reply(natsConnection *connection, natsSubscription *, natsMsg *message, void *)
{
	must(natsMsg_GetDataLength(message) && !strstr(natsMsg_GetData(message), "\"error\""),
	     "JetStream has not stored a message");
	natsMsg_Destroy(message);
	if (goes_on())
		nats_send(connection);
	else if (!n_running)
		sem_post(&nats_ended);
}

static void nats_run(const char *address)
{
	natsSubscription *replies;
	natsConnection *connection;
	natsOptions *options;

	sem_init(&nats_ended, 0, 0);
	must(!natsOptions_Create(&options) && !natsOptions_SetURL(options, address) &&
		     !natsOptions_SetSendAsap(options, true) &&
		     !natsConnection_Connect(&connection, options) &&
		     !natsConnection_Subscribe(&replies, connection, "stored", on_reply,
					       NULL),
	     "no connection to NATS");
	for (size_t i = 0; i < PUBLISHERS; i++)
		nats_send(connection);
	sem_wait(&nats_ended);
}

int main(int argc, char **argv)
{
	must(argc >= 4, "usage: streams_load cell|kafka|nats TOPIC MILLISECONDS [ADDRESS]");
	topic = argv[2];
	duration_ns = strtoull(argv[3], NULL, 10) * 1000000;
	memset(value, 'x', sizeof value);
	for (unsigned i = 0; i < PUBLISHERS; i++)
		(void)snprintf(keys[i], sizeof keys[i], "%u", i);
	if (strcmp(argv[1], "cell") == 0)
		cell_run();
	else
		(strcmp(argv[1], "kafka") == 0 ? kafka_run : nats_run)(argv[4]);
	printf("%.0f\n", (double)n_stored * 1e9 / (double)duration_ns);
	return 0;
}
