/*
 * A topic is a subject of a stream, and an offset is the sequence number less one. Positions
 * are the last messages of their subjects in the stream cell-positions.
 */
#include "driver.h"

#include <cell/internal/rfc3339.h>
#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>

#define POSITIONS "cell-positions"
/* If a stream must have a size, it gets at most this, and this share of its account. */
#define STREAM_BYTES   ((json_int_t)256 << 20)
#define ACCOUNT_SHARES 32

static int stream_name_of(struct cell_call *call, struct broker_link *link, const char *topic,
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

int info_get(struct cell_call *call, struct broker_link *link, const char *topic,
	     json_t **ret_info)
{
	const char *name = NULL;

	return stream_name_of(call, link, topic, &name)
		       ?: request(call, link, topic, json_object(), ret_info,
				  "$JS.API.STREAM.INFO.%s", name);
}

/* The server reserves a stream's whole size. So leave room for the account's other streams.
 */
static json_int_t size_choose(const json_t *account, unsigned replicas)
{
	json_int_t bytes = STREAM_BYTES, share, each;
	const json_t *tier, *limits;
	char name[16];

	(void)snprintf(name, sizeof name, "R%u", replicas);
	tier = json_object_get(json_object_get(account, "tiers"), name);
	limits = json_object_get(tier ? tier : account, "limits");
	share = (json_int_t)number_at(limits, "max_storage") / ACCOUNT_SHARES / replicas;
	each = (json_int_t)number_at(limits, "storage_max_stream_bytes");
	if (share > 0 && share < bytes)
		bytes = share;
	if (each > 0 && each < bytes)
		bytes = each;
	return bytes;
}

/* N_KEPT is for each subject; -1 = all. */
static int stream_create(struct cell_call *call, struct broker_link *link, const char *name,
			 const char *subject, json_int_t age_ns, int n_kept)
{
	json_auto_t *config = json_pack("{s:s, s:[s], s:s, s:I, s:i, s:i}", "name", name,
					"subjects", subject, "storage", "file", "max_age",
					age_ns, "max_msgs_per_subject", n_kept,
					"num_replicas", (int)link->replicas);
	json_auto_t *reply = NULL, *account = NULL, *second_reply = NULL;
	int err = request(call, link, subject, json_incref(config), &reply,
			  "$JS.API.STREAM.CREATE.%s", name);

	if (reply_code(reply) != JSStreamMaxBytesRequiredErr)
		return err;
	err = request(call, link, subject, json_object(), &account, "$JS.API.INFO");
	if (err)
		return err;
	/* A full stream then refuses new messages, and drops no unread ones. */
	if (json_object_update_new(config, json_pack("{s:I, s:s}", "max_bytes",
						     size_choose(account, link->replicas),
						     "discard", "new")))
		return no_memory(cell_error_slot(call), "a request");
	return request(call, link, subject, json_incref(config), &second_reply,
		       "$JS.API.STREAM.CREATE.%s", name);
}

static bool is_shared(const json_t *config, const char *topic)
{
	const json_t *subjects = json_object_get(config, "subjects");
	const char *first = json_string_value(json_array_get(subjects, 0));

	return !first || strcmp(first, topic) != 0 || json_array_size(subjects) > 1 ||
	       json_array_size(json_object_get(config, "sources"));
}

static bool has_text(const json_t *config, const char *key, const char *text)
{
	return strcmp(text_at(config, key), text) == 0;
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

static int stream_adopt(struct cell_call *call, struct broker_link *link,
			const struct broker_topic *topic, json_t *config, json_int_t age_ns)
{
	const char *name = text_at(config, "name");
	json_int_t had_ns = (json_int_t)number_at(config, "max_age");
	json_auto_t *reply = NULL;

	if (fault_of(config))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "nats: the stream '%s' %s",
				   name, fault_of(config));
	/* A wildcard may catch a subscriber's dead letters. The stream is still not ours. */
	if (len_before(topic->name, ".dead") && is_shared(config, topic->name))
		return 0;
	if (topic->only_reads || topic->keeps_retention)
		return 0;
	if (!had_ns || (age_ns && age_ns <= had_ns))
		return 0;
	if (json_object_set_new(config, "max_age", json_integer(age_ns)))
		return no_memory(cell_error_slot(call), "a request");
	return request(call, link, topic->name, json_incref(config), &reply,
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
		err = stream_adopt(call, link, topic, json_object_get(info, "config"),
				   age_ns);
	else if (err == CELL_NOT_FOUND)
		err = broker_positions_reset(call, link->broker, topic->name)
			      ?: stream_create(call, link, name, topic->name, age_ns, -1);
	if (!err)
		*ret_partitions = 1;
	return err;
}

/* In milliseconds; 0 if it has none. */
static int64_t time_at(const json_t *json, const char *key)
{
	cell_time time;

	if (!time_parse(&time, text_at(json, key)) || time < 0)
		return 0;
	return time / 1000;
}

struct broker_bounds info_bounds(const json_t *info, const char *topic)
{
	const json_t *state = json_object_get(info, "state");
	const uint64_t end = number_at(state, "last_seq");

	return (struct broker_bounds){
		.first = number_at(state, "messages") ? number_at(state, "first_seq") - 1
						      : end,
		.end = end,
		.partitions = 1,
		.is_shared = is_shared(json_object_get(info, "config"), topic),
		.newest_ms = time_at(state, "last_ts"),
	};
}

int nats_bounds(struct cell_call *call, struct broker_link *link,
		const struct broker_place *place, struct broker_bounds *ret_bounds)
{
	json_auto_t *info = NULL;
	int err = info_get(call, link, place->topic, &info);

	if (!err)
		*ret_bounds = info_bounds(info, place->topic);
	return err;
}

/* A position outlasts its stream. It cannot be behind a record that came after it. */
static int position_check(struct cell_call *call, struct broker_link *link, const char *topic,
			  int64_t stored_ms, uint64_t *offset)
{
	json_auto_t *info = NULL;
	int err = info_get(call, link, topic, &info);

	if (!err && info_bounds(info, topic).first < *offset &&
	    time_at(json_object_get(info, "state"), "first_ts") > stored_ms)
		*offset = 0;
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
	if (!*ret_offset)
		return 0;
	return position_check(call, link, place->topic,
			      time_at(json_object_get(reply, "message"), "time"), ret_offset);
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
