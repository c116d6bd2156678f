/*
 * The work of a Kafka administrator. Kafka's own tools each start a JVM.
 *
 *	kafka_client ADDRESS create TOPIC [NAME VALUE]
 *	kafka_client ADDRESS delete TOPIC
 *	kafka_client ADDRESS grow TOPIC PARTITIONS
 *	kafka_client ADDRESS backfill TOPIC VALUE...     records from an hour ago
 *	kafka_client ADDRESS expire TOPIC GROUP
 *	kafka_client ADDRESS allow NAME topic|group OPERATION     for the user ada
 */
#include <librdkafka/rdkafka.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define WAIT_MS 60000

static rd_kafka_t *client;
static rd_kafka_queue_t *replies;
static char why[256];

static void topic_create(const char *name, char **setting)
{
	rd_kafka_NewTopic_t *topic = rd_kafka_NewTopic_new(name, 1, 1, why, sizeof why);

	if (*setting)
		rd_kafka_NewTopic_set_config(topic, setting[0], setting[1]);
	rd_kafka_CreateTopics(client, &topic, 1, NULL, replies);
}

static void topic_delete(const char *name, char **)
{
	rd_kafka_DeleteTopic_t *topic = rd_kafka_DeleteTopic_new(name);

	rd_kafka_DeleteTopics(client, &topic, 1, NULL, replies);
}

static void topic_grow(const char *name, char **count)
{
	rd_kafka_NewPartitions_t *more =
		rd_kafka_NewPartitions_new(name, atoi(*count), why, sizeof why);

	rd_kafka_CreatePartitions(client, &more, 1, NULL, replies);
}

static void topic_backfill(const char *name, char **values)
{
	for (; *values; values++)
		rd_kafka_producev(client, RD_KAFKA_V_TOPIC(name),
				  RD_KAFKA_V_VALUE(*values, strlen(*values)),
				  RD_KAFKA_V_TIMESTAMP((time(NULL) - 3600) * 1000),
				  RD_KAFKA_V_END);
	exit(rd_kafka_flush(client, WAIT_MS) != 0);
}

static void offset_expire(const char *topic, char **group)
{
	rd_kafka_topic_partition_list_t *partitions = rd_kafka_topic_partition_list_new(1);
	rd_kafka_DeleteConsumerGroupOffsets_t *offsets;

	rd_kafka_topic_partition_list_add(partitions, topic, 0);
	offsets = rd_kafka_DeleteConsumerGroupOffsets_new(*group, partitions);
	rd_kafka_DeleteConsumerGroupOffsets(client, &offsets, 1, NULL, replies);
}

static void right_grant(const char *name, char **words)
{
	rd_kafka_ResourceType_t type = strcmp(words[0], "group") == 0
					       ? RD_KAFKA_RESOURCE_GROUP
					       : RD_KAFKA_RESOURCE_TOPIC;
	rd_kafka_AclOperation_t operation = RD_KAFKA_ACL_OPERATION__CNT - 1;
	rd_kafka_AclBinding_t *binding;

	while (operation && strcasecmp(rd_kafka_AclOperation_name(operation), words[1]) != 0)
		operation--;
	binding =
		rd_kafka_AclBinding_new(type, name, RD_KAFKA_RESOURCE_PATTERN_LITERAL,
					"User:ada", "*", operation,
					RD_KAFKA_ACL_PERMISSION_TYPE_ALLOW, why, sizeof why);
	rd_kafka_CreateAcls(client, &binding, 1, NULL, replies);
}

static const struct {
	const char *name;
	void (*send)(const char *name, char **rest);
} verbs[] = {
	{ "create", topic_create },     { "delete", topic_delete },  { "grow", topic_grow },
	{ "backfill", topic_backfill }, { "expire", offset_expire }, { "allow", right_grant },
};

int main(int, char **argv)
{
	rd_kafka_conf_t *conf = rd_kafka_conf_new();
	rd_kafka_event_t *reply;

	rd_kafka_conf_set(conf, "bootstrap.servers", argv[1], why, sizeof why);
	client = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
	replies = rd_kafka_queue_new(client);
	for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
		if (strcmp(verbs[i].name, argv[2]) == 0)
			verbs[i].send(argv[3], argv + 4);
	reply = rd_kafka_queue_poll(replies, WAIT_MS);
	return !reply || rd_kafka_event_error(reply);
}
