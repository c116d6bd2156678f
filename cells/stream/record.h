/* The headers of a record, and the names of topics and groups. Pure. */
#pragma once

#include "stream.cell.h"

#include <cell/codec.h>

#define HEADER_ID     "cell-id" /* it has a '/' if the record may be sent again */
#define HEADER_FORMAT "content-type"
#define HEADER_TYPE   "cell-type"
#define HEADER_FROM   "cell-from"
#define HEADER_USER   "cell-user"
#define HEADER_TRACE  "traceparent"
/* A broker's record that has no value, and the member of a message that asks for those. */
#define HEADER_TOMBSTONE "cell-tombstone"
#define MEMBER_TOMBSTONE "cell_tombstone"
/* Why a broker could not turn the value into JSON. */
#define HEADER_UNDECODED "cell-undecoded"
/* Its text on a sealed record. Only a node that would lose the sealed members heeds it. */
#define UNDECODED_SEALED "sealed; upgrade this node"
/*
 * A record that has moved to the replicated log: its node, and the groups that had it
 * there.
 */
#define HEADER_MOVED   "cell-moved-from"
#define HEADER_HANDLED "cell-handled-by" /* with a space between two */
#define HEADER_QUEUED  "cell-queued-on"  /* it was published there during that move */
/* A dead letter has these, too. */
#define HEADER_DEAD     "cell-dead-"
#define HEADER_ERROR    "cell-dead-error"
#define HEADER_ATTEMPTS "cell-dead-attempts"
#define HEADER_ORIGIN   "cell-dead-origin" /* "PARTITION:OFFSET" */
#define HEADER_FIRST_ID "cell-dead-id"
#define HEADER_DOUBT    "cell-dead-doubt" /* the cell that has not answered the last attempt */

/* Of the messages that an aggregate of events-macros(7) publishes. */
#define EVENT_TYPE_PREFIX "cell.events."

#define FORMAT_JSON     "application/json"
#define FORMAT_PROTOBUF "application/x-protobuf"

/* A topic's dead letters add a group's name, and a log takes 200 bytes. */
#define TOPIC_NAME_MAX   128
#define GROUP_NAME_MAX   64
#define RECORD_KEY_MAX   1024
#define RECORD_ID_MAX    100 /* as its sender gives it */
#define RECORD_TEXT_MAX  256 /* a whole id, a type or a user */
#define RECORD_VALUE_MAX ((size_t)1 << 20)
#define TRACE_BYTES      25

/* `at` is NULL if RECORD has no such header. */
struct cell_bytes record_header(const struct stream_record *record, const char *name);
/* The same as text, cut to RECORD_TEXT_MAX bytes; "" if there is none. Returns OUT. */
char *record_text(const struct stream_record *record, const char *name,
		  char out[static RECORD_TEXT_MAX + 1]);
/* Add a header, unless TEXT is empty. TEXT is not copied, and NULL means no memory. */
int record_add(struct cell_call *call, struct stream_record *record, const char *name,
	       const char *text);

/* Whether a log may get RECORD again, and must then know it by its id. */
bool record_may_repeat(const struct stream_record *record);

/* Whether an aggregate of events-macros(7) has published it. */
bool record_is_event(const struct stream_record *record);

/* Whether it has moved, and was published before its topic was replicated. */
bool record_is_history(const struct stream_record *record);
/* Whether it was published during a move, and has yet to move. */
bool record_is_queued(const struct stream_record *record);
/* Whether HEADER_HANDLED names GROUP. */
bool record_is_handled(const struct stream_record *record, const char *group);

/* By its header; without one, by its first byte, which no protobuf of ours has. */
bool record_is_json(const struct stream_record *record);

/* The sealed members of RECORD, which may be empty. *RET_REST is its value without them. */
struct cell_bytes record_sealed(const struct stream_record *record,
				struct cell_bytes *ret_rest);

/* Write the W3C form of TRACE. Returns OUT. */
char *record_trace_write(const uint8_t trace[static TRACE_BYTES], char out[static 56]);
/* False if RECORD has no valid trace. */
bool record_trace_read(const struct stream_record *record, uint8_t out[static TRACE_BYTES]);

/* Both return 0 or CELL_INVALID_ARGUMENT. */
int topic_name_check(const char *name, struct cell_error *err);
int group_name_check(const char *name, struct cell_error *err);
