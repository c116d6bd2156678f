#include "verify.h"

#include <cell/cell.h>
#include <stdio.h>

#define NEXT_STEP                                                                            \
	"Restore a backup, or accept its keys: `cell consensus backup - | cell consensus "   \
	"restore --replace -`"

/* One read of a member. */
struct look {
	struct sighting known; /* before the read was sent */
	struct sighting now;
	struct etcd_base base;
	struct etcd_header header;
};

struct name {
	size_t len;
	uint8_t at[CONF_TEXT_MAX + sizeof BASE_ID_KEY];
};

static void name_make(struct name *name, const struct endpoint *endpoint, const char *key)
{
	name->len = (size_t)snprintf((char *)name->at, sizeof name->at, "%s%s",
				     endpoint->conf->prefix, key);
}

static int txn_ask(struct cell_call *call, struct endpoint *endpoint,
		   const struct etcd_txn *in, struct etcd_txn_reply *ret_reply)
{
	const struct etcd_request request = { ETCD_METHOD("KV/Txn", txn, in, txn_reply,
							  ret_reply) };

	return endpoint_ask(call, endpoint, &request);
}

/* A learner would answer a bare range, but it refuses a transaction, as it does all calls. */
static int look_take(struct cell_call *call, struct endpoint *endpoint, bool stale,
		     struct look *look)
{
	const char *prefix = endpoint->conf->prefix;
	struct etcd_txn_reply out;
	struct etcd_range range;
	struct name key, end;
	int r;

	name_make(&key, endpoint, BASE_KEY);
	name_make(&end, endpoint, BASE_END);
	range = (struct etcd_range){ .n_key = key.len,
				     .key = key.at,
				     .n_end = end.len,
				     .end = end.at,
				     .stale = stale };
	look->known = endpoint->witness->seen;
	r = txn_ask(call, endpoint,
		    &(struct etcd_txn){ .n_then = 1,
					.then = &(struct etcd_op){ .range = &range } },
		    &out);
	if (r < 0)
		return r;
	if (!out.header || out.n_replies != 1 || !out.replies->range)
		return cell_refuse(call, CELL_INTERNAL,
				   "the answer does not fit the request");
	look->header = *out.header;
	if (!base_parse(prefix, out.replies->range, out.header->revision, &look->base,
			&look->now))
		return base_foreign(prefix, cell_error_slot(call));
	return 0;
}

/* Put ID, unless the key has changed since LOOK. A full store refuses; the next probe
 * retries. */
static void id_put(struct cell_call *call, struct endpoint *endpoint, const struct look *look,
		   uint64_t id)
{
	struct etcd_txn_reply out;
	struct name key;
	char value[24];
	int len = snprintf(value, sizeof value, "%" PRIu64, id);

	name_make(&key, endpoint, BASE_ID_KEY);
	const struct etcd_compare is_same = {
		.n_key = key.len,
		.key = key.at,
		.field = ETCD_FIELD_MODIFIED,
		.modified = look->now.changed ? look->now.changed - look->base.offset : 0,
	};
	const struct etcd_put put = { .n_key = key.len,
				      .key = key.at,
				      .n_value = (size_t)len,
				      .value = (const uint8_t *)value };
	const struct etcd_txn in = { .n_compares = 1,
				     .compares = &is_same,
				     .n_then = 1,
				     .then = &(struct etcd_op){ .put = &put } };

	(void)txn_ask(call, endpoint, &in, &out);
}

/* False also if another member has shown the witness a new store meanwhile. */
static bool follows(const struct endpoint *endpoint, const struct look *look)
{
	return look->known.id == endpoint->witness->seen.id &&
	       sighting_judge(&look->known, &look->now) == SIGHTING_FOLLOWS;
}

/* A member may only lag. A read through the leader tells. */
static int look_confirm(struct cell_call *call, struct endpoint *endpoint, struct look *look)
{
	int r;

	do {
		r = look_take(call, endpoint, false, look);
		if (r == 0 && !look->now.id && follows(endpoint, look)) {
			id_put(call, endpoint, look, witness_new_id());
			r = look_take(call, endpoint, false, look);
		}
	} while (r == 0 && look->known.id != endpoint->witness->seen.id);
	return r;
}

static int look_judge(struct cell_call *call, struct endpoint *endpoint,
		      const struct look *look)
{
	switch (sighting_judge(&look->known, &look->now)) {
	case SIGHTING_FOLLOWS: witness_take(endpoint->witness, &look->now); return 0;
	case SIGHTING_IS_OTHER:
		return cell_refuse(call, CELL_DATA_LOSS,
				   "it was wiped, or is another cluster. " NEXT_STEP);
	default:
		/* This tells the nodes that know less, and lasts when revisions grow again.
		 */
		if (look->now.id)
			id_put(call, endpoint, look, 0);
		return cell_refuse(call, CELL_DATA_LOSS,
				   "it went back, and has lost changes. " NEXT_STEP);
	}
}

int endpoint_verify(struct cell_call *call, struct endpoint *endpoint,
		    struct etcd_header *ret_header)
{
	struct look look = { 0 };
	int r = look_take(call, endpoint, true, &look);

	if (r == 0 &&
	    (look.now.id != look.known.id || !look.now.id || !follows(endpoint, &look)))
		r = look_confirm(call, endpoint, &look);
	*ret_header = look.header;
	return r ? r : look_judge(call, endpoint, &look);
}
