/*
 * libcell-stream.a. Generated code declares these functions itself, so they must stay as they
 * are. DECLARED is an encoded Topic of LEN bytes. Each function may wait.
 */
#pragma once

#include <cell/call.h>

/*
 * Publish MESSAGE, a TYPE, with the key that KEY_FORMAT prints. Unless *IS_DECLARED, it first
 * tells the cell about the topic NAME and about TYPE.
 */
int cell_topic_publish(struct cell_call *call, const char *name, const char *declared,
		       size_t len, bool *is_declared, const struct cell_message_type *type,
		       const void *message, const char *key_format, ...)
	__attribute__((format(printf, 8, 9)));

/*
 * Publish to TOPIC, whatever its type. KEY may be NULL. A transaction takes it to its outbox.
 */
int cell_topic_send(struct cell_call *call, const char *topic, const char *key,
		    const struct cell_message_type *type, const void *message);

/* A FileDescriptorSet that has TYPE, a message of attributes. It lives in CALL. */
int cell_topic_schema(struct cell_call *call, const struct cell_message_type *type,
		      size_t *ret_len, const uint8_t **ret_set);

/* Declare TOPIC with `prefers_raft` of stream.proto. Waits. */
int cell_topic_prefer_raft(struct cell_call *call, const char *topic);
