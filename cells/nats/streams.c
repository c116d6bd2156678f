/*
 * A topic is a subject of a stream, and an offset is the sequence number less one. Positions
 * are the last messages of their subjects in the stream cell-positions.
 */
#include "driver.h"

#include <sodium.h>

#define POSITIONS "cell-positions"

int stream_name_of(struct cell_call *call, struct broker_link *link, const char *topic,
		   const char **ret_name)
{
	json_auto_t *reply = NULL;
	const char *name;
	int err;

	if (*topic == '.' || topic[strlen(topic) - 1] == '.' || strstr(topic, ".."))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"nats: '%s' is no subject: each dot needs a word on both sides",
			topic);
	err = request(call, link, topic, json_pack("{s:s}", "subject", topic), &reply,
		      "$JS.API.STREAM.NAMES");
	if (err)
		return err;
	name = json_string_value(json_array_get(json_object_get(reply, "streams"), 0));
	if (!name)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "nats: no stream has the subject '%s'" LOST_ADVICE, topic);
	*ret_name = cell_arena_strdup(cell_arena(call), name);
	return *ret_name ? 0 : no_memory(cell_error_slot(call), "a name");
}

static int info_get(struct cell_call *call, struct broker_link *link, const char *topic,
		    json_t **ret_info)
{
	const char *name = NULL;

	return stream_name_of(call, link, topic, &name)
		       ?: request(call, link, topic, json_object(), ret_info,
				  "$JS.API.STREAM.INFO.%s", name);
}

/* N_KEPT is for each subject; -1 = all. */
static int stream_create(struct cell_call *call, struct broker_link *link, const char *name,
			 const char *subject, json_int_t age_ns, int n_kept)
{
	json_auto_t *reply = NULL;

	return request(call, link, subject,
		       json_pack("{s:s, s:[s], s:s, s:I, s:i, s:i}", "name", name, "subjects",
				 subject, "storage", "file", "max_age", age_ns,
				 "max_msgs_per_subject", n_kept, "num_replicas",
				 (int)link->replicas),
		       &reply, "$JS.API.STREAM.CREATE.%s", name);
}

static bool has_text(const json_t *config, const char *key, const char *text)
{
	return strcmp(json_string_value(json_object_get(config, key)) ?: "", text) == 0;
}

static const char *fault_of(const json_t *config)
{
	if (!has_text(config, "retention", "limits"))
		return "drops messages that were read; it needs the retention 'limits'";
	if (!has_text(config, "storage", "file"))
		return "is only in memory; it needs the storage 'file'";
	return json_is_true(json_object_get(config, "no_ack"))
		       ? "does not confirm messages; turn its no_ack off"
		       : NULL;
}

static int stream_adopt(struct cell_call *call, struct broker_link *link, const char *topic,
			json_t *config, json_int_t age_ns)
{
	const char *name = json_string_value(json_object_get(config, "name")) ?: "";
	json_int_t had_ns = (json_int_t)number_at(config, "max_age");
	json_auto_t *reply = NULL;

	if (fault_of(config))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "nats: the stream '%s' %s",
				   name, fault_of(config));
	if (!had_ns || (age_ns && age_ns <= had_ns))
		return 0;
	if (json_object_set_new(config, "max_age", json_integer(age_ns)))
		return no_memory(cell_error_slot(call), "a request");
	return request(call, link, topic, json_incref(config), &reply,
		       "$JS.API.STREAM.UPDATE.%s", name);
}

int nats_ensure(struct cell_call *call, struct broker_link *link,
		const struct broker_topic *topic, uint32_t *ret_partitions)
{
	char name[BROKER_TOPIC_MAX + 1];
	json_auto_t *info = NULL;
	json_int_t age_ns;
	int err = info_get(call, link, topic->name, &info);

	if (__builtin_mul_overflow(topic->retention_ms, 1000000, &age_ns))
		age_ns = 0;
	/* A stream's name has no dots, and a topic's has no '~'. */
	for (size_t i = 0; i <= strlen(topic->name); i++)
		name[i] = (char)(topic->name[i] == '.' ? '~' : topic->name[i]);
	if (!err)
		err = stream_adopt(call, link, topic->name, json_object_get(info, "config"),
				   age_ns);
	else if (err == CELL_NOT_FOUND)
		err = broker_positions_reset(call, link->broker, topic->name)
			      ?: stream_create(call, link, name, topic->name, age_ns, -1);
	if (!err)
		*ret_partitions = 1;
	return err;
}

int nats_bounds(struct cell_call *call, struct broker_link *link,
		const struct broker_place *place, struct broker_bounds *ret_bounds)
{
	json_auto_t *info = NULL;
	int err = info_get(call, link, place->topic, &info);
	const json_t *state = json_object_get(info, "state");
	uint64_t end = number_at(state, "last_seq");

	if (!err)
		*ret_bounds =
			(struct broker_bounds){ number_at(state, "messages")
							? number_at(state, "first_seq") - 1
							: end,
						end, 1 };
	return err;
}

int nats_position(struct cell_call *call, struct broker_link *link,
		  const struct broker_place *place, uint64_t *ret_offset)
{
	json_auto_t *reply = NULL;
	char digits[24] = "";
	const char *data;
	int err = request(call, link, place->topic,
			  json_pack("{s:s+++}", "last_by_subj", POSITIONS ".", place->group,
				    ".", place->topic),
			  &reply, "$JS.API.STREAM.MSG.GET." POSITIONS);

	if (err && reply_code(reply) != JSStreamNotFoundErr &&
	    reply_code(reply) != JSNoMessageFoundErr)
		return err;
	data = json_string_value(json_object_get(json_object_get(reply, "message"), "data"))
		       ?: "";
	if (sodium_base642bin((uint8_t *)digits, sizeof digits - 1, data, strlen(data), NULL,
			      NULL, NULL, sodium_base64_VARIANT_ORIGINAL) ||
	    digits[strspn(digits, "0123456789")])
		return cell_refuse(call, CELL_DATA_LOSS,
				   "nats: the position of '%s' in " POSITIONS " is no number",
				   place->group);
	*ret_offset = strtoull(digits, NULL, 10);
	return 0;
}

static int position_send(struct cell_call *call, struct broker_link *link,
			 const struct broker_place *place)
{
	uint64_t offset = place->offset == BROKER_NO_POSITION ? 0 : place->offset;
	json_auto_t *reply = NULL;

	return request(call, link, POSITIONS, json_integer((json_int_t)offset), &reply,
		       POSITIONS ".%s.%s", place->group, place->topic);
}

int nats_commit(struct cell_call *call, struct broker_link *link,
		const struct broker_place *place)
{
	int err = position_send(call, link, place);
	const char *name;

	if (err == CELL_UNAVAILABLE &&
	    stream_name_of(call, link, POSITIONS ".>", &name) == CELL_NOT_FOUND)
		err = stream_create(call, link, POSITIONS, POSITIONS ".>", 0, 1)
			      ?: position_send(call, link, place);
	return err;
}
