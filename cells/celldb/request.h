/*
 * What is asked of a database, in one form for all modes. A mode passes it on to the
 * database, or the node, that can answer.
 */
#pragma once

#include "storage/catalog.h"

#include <cell/call.h>
#include <cell/internal/table/grant.h>

struct database;

/* The methods of Tables, Replicated and Admin have the types that their protos give them. */
enum op {
	OP_GET,
	OP_COUNT,
	OP_SCAN,
	OP_WATCH,
	OP_QUERY, /* query.Request to a stream of query.Item */
	OP_COMMIT,
	OP_PREPARE,
	OP_DECIDE,
	OP_PART,   /* split.Part to split.Promise */
	OP_SETTLE, /* as OP_DECIDE, whoever asks */
	OP_FENCE,  /* split.Tokens, to none of them */
	OP_NEXT,
	OP_TAKE_TURN,
	OP_LEAVE_TURN,
	OP_LIST,
	OP_DESCRIBE,
	OP_DROP,
	OP_FIND,     /* table.TableRef to replica.Found, whoever asks */
	OP_PAST,     /* the same to replica.Past */
	OP_ALTER,    /* macro.ProvisionRequest, parents first, to replica.Altered */
	OP_BACKFILL, /* celldb.BackfillRequest to celldb.BackfillReply */
	OP_HISTORY,  /* celldb.HistoryRequest to a stream of celldb.HistoryItem */
	OP_COMMIT_RESTRICTED,
	OP_HEAD, /* replica.Head to the same */
	/* Of shards, with the types of proto/shard.proto: */
	OP_SHARD_DECLARATION,
	OP_SHARD_STATE,
	OP_SHARD_PLAN,
	OP_SHARD_STEP,
	OP_SHARD_CUTS,
	OP_SHARD_NUMBERS,
	OP_SHARD_TAKEN,
	OP_SHARD_PLACE, /* logs.Name to logs.Done */
	/* Of upkeep/: */
	OP_AUDIT,  /* nothing to upkeep.Audit */
	OP_ROTATE, /* nothing to celldb.Rotated */
	OP_PRUNE,  /* nothing to nothing */
	OP_HOLD,   /* upkeep.Hold to upkeep.Held */
	OP_DUMP,   /* upkeep.DumpRequest to a stream of celldb.Chunk */
	/* Of move/: */
	OP_MARKS,   /* move.Marks to the same */
	OP_MARKING, /* move.Marking to move.Marks */
	OP_END
};

/* Takes the items of a stream. ITEM is good until send() returns, which may wait. */
struct sink {
	int (*send)(struct sink *sink, const void *item);
};

/* A sink for a handler's own stream. */
struct stream_sink {
	struct sink sink;
	struct cell_stream *stream;
};

int stream_sink_send(struct sink *sink, const void *item);

struct request {
	enum op op;
	struct catalog_peer peer; /* in whose name */
	uint32_t max_age_ms;      /* a read may show a state so old; 0 = it is linearizable */
	bool is_causal;           /* see <cell/internal/table/hints.h> */
	uint64_t came_ns; /* a read shows all before then, by replica_clock_ns(); 0 = now */
	const char *forwarder;    /* the node that has passed it on, or NULL */
	const void *in;
	void *out;         /* zeroed; what it points to afterwards lives in the call */
	struct sink *sink; /* instead, for a stream */
};

struct operation {
	const char *name; /* between nodes */
	const struct cell_message_type *in, *out;
	int (*serve)(struct database *db, struct cell_call *call,
		     const struct request *request);
	/* Only a leader does it. It is repeated if the leader changes meanwhile. */
	bool is_write;
	bool is_stream;
};

extern const struct operation operations[OP_END];

/* The name of REQUEST between nodes. */
const char *request_name(const struct request *request);
/* OP_END if there is none. */
enum op op_by_name(const char *name);

/* Who calls. */
static inline struct catalog_peer request_peer(const struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	return (struct catalog_peer){ .cell = peer->cell,
				      .is_owner = peer->is_owner,
				      .has_no_grants = grants_exclude_caller(call) };
}

/* For what celldb asks of itself. */
#define REQUEST_OWNER ((struct catalog_peer){ .cell = "", .is_owner = true })
