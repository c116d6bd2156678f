#include "broker.h"

#include "broker.cell.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/batcher.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/setting.h>

#define BATCH_MAX       4096
#define BATCH_MAX_BYTES (4 << 20)
/* A call needs a deadline, also one that waits for news. */
#define LONG_WAIT_MS (24 * 3600 * 1000)

/* The records of all publishers that came while the topic's last batch was on its way. */
struct batch {
	struct list node;
	struct cell_arena arena;
	struct broker_batch request;
	struct stream_record *records;
	const struct broker_receipt *receipts;
	struct cell_error error;
	struct condition sent;
	size_t n_holders;
	bool is_sent;
};

struct remote_topic {
	struct remote_topic *next;
	struct remote *remote;
	struct batcher batches;
	struct cell_arena arena; /* has the next two */
	const char *type;
	struct cell_bytes schema;
	char name[];
};

struct remote {
	struct log log;
	struct remote_topic *topics;
};

static struct cell_call *to(struct log *log, struct cell_call *call)
{
	return cell_to(call, log->kind, 0);
}

/* A missing package or right must not make an outbox give its messages up. */
static int missing_as_unavailable(struct log *log, struct cell_call *call, int err)
{
	if (err != CELL_NOT_FOUND && err != CELL_PERMISSION_DENIED)
		return err;
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "the package cell-%s",
			 log->kind);
}

/* NULL without memory. */
static struct remote_topic *topic_of(struct log *log, const char *name)
{
	struct remote *remote = cell_container_of(log, struct remote, log);
	struct remote_topic **at = &remote->topics;

	while (*at && strcmp((*at)->name, name) != 0)
		at = &(*at)->next;
	if (*at)
		return *at;
	*at = calloc(1, sizeof **at + strlen(name) + 1);
	if (!*at)
		return NULL;
	(*at)->remote = remote;
	memcpy((*at)->name, name, strlen(name));
	return *at;
}

static int partitions_take(struct cell_call *call, const char *topic, uint32_t n,
			   uint32_t *ret_partitions)
{
	if (n > LOG_PARTITIONS_MAX)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the topic '%s' has %u partitions, and the limit is %d",
				   topic, n, LOG_PARTITIONS_MAX);
	*ret_partitions = n;
	return 0;
}

static int ensure(struct log *log, struct cell_call *call, const struct log_topic *request,
		  uint32_t *ret_partitions)
{
	struct broker_topic made = { .name = request->name,
				     .retention_ms = request->retention_ms,
				     .partitions = request->partitions,
				     .keeps_retention = request->keeps_retention,
				     .only_reads = request->only_reads };
	int err =
		missing_as_unavailable(log, call, broker_ensure(to(log, call), &made, &made));

	if (err)
		return err;
	return partitions_take(call, request->name, made.partitions, ret_partitions);
}

static int partitions(struct log *log, struct cell_call *call, const char *topic,
		      uint32_t *ret_partitions)
{
	const struct broker_place place = { .topic = topic, .partition = UINT32_MAX };
	struct broker_bounds reply;
	int err = broker_get_bounds(to(log, call), &place, &reply);

	if (err)
		return err;
	return partitions_take(call, topic, reply.partitions, ret_partitions);
}

/* ---- writing ---- */

static int describe(struct log *log, struct cell_call *call, const struct stream_topic *it)
{
	struct remote_topic *topic = topic_of(log, it->name);

	if (!topic)
		return no_memory(cell_error_slot(call), "a topic");
	if (topic->schema.len == it->n_schema &&
	    (!it->n_schema || (strcmp(topic->type, it->type) == 0 &&
			       memcmp(topic->schema.at, it->schema, it->n_schema) == 0)))
		return 0;
	cell_arena_deinit(&topic->arena);
	cell_arena_init(&topic->arena, 0);
	topic->schema.len = 0;
	topic->type = cell_arena_strdup(&topic->arena, it->type);
	topic->schema.at = arena_copy(&topic->arena, it->schema, it->n_schema);
	if (!topic->type || !topic->schema.at)
		return no_memory(cell_error_slot(call), "a schema");
	topic->schema.len = it->n_schema;
	return 0;
}

/* A copy, because the type may change while the batch is on the way. */
static int batch_describe(struct batch *batch, const struct remote_topic *topic)
{
	struct broker_batch *request = &batch->request;

	request->type = cell_arena_strdup(&batch->arena, topic->type ?: "");
	request->schema = arena_copy(&batch->arena, topic->schema.at, topic->schema.len);
	request->n_schema = topic->schema.len;
	return request->type && request->schema ? 0 : no_memory(&batch->error, "a schema");
}

static void batch_release(struct batch *batch)
{
	if (--batch->n_holders == 0) {
		cell_arena_deinit(&batch->arena);
		free(batch);
	}
}

static void batch_send(struct cell_call *call, struct log *log, struct batch *batch)
{
	struct broker_receipts reply;
	struct broker_receipt *copies;

	batch->request.records = batch->records;
	if (missing_as_unavailable(log, call,
				   broker_append(to(log, call), &batch->request, &reply))) {
		batch->error = *cell_error(call);
		return;
	}
	batch->receipts = copies = array_copy(&batch->arena, reply.receipts, reply.n_receipts,
					      1, sizeof *copies);
	cell_assert(reply.n_receipts == batch->request.n_records);
	for (size_t i = 0; copies && i < reply.n_receipts; i++) {
		copies[i].refusal = cell_arena_strdup(&batch->arena, copies[i].refusal);
		if (!copies[i].refusal)
			copies = NULL;
	}
	if (!copies)
		(void)no_memory(&batch->error, "receipts");
}

static void batch_end(struct batch *batch)
{
	batch->is_sent = true;
	list_unlink(&batch->node);
	condition_wake(&batch->sent);
	batch_release(batch);
}

static void batch_run(struct batcher *batches, struct cell_call *call)
{
	struct remote_topic *topic = cell_container_of(batches, struct remote_topic, batches);
	struct batch *batch = list_entry(batches->queue.next, struct batch, node), *later;

	list_unlink(&batch->node);
	if (batch_describe(batch, topic) == 0)
		batch_send(call, &topic->remote->log, batch);
	/* After a failure the later batches fail, too. Else they would overtake this one. */
	if (batch->error.code) {
		list_walk(later, &batches->queue, struct batch, node) {
			later->error = batch->error;
			batch_end(later);
		}
	}
	batch_end(batch);
}

/* The batch that takes more records; NULL if that fails. */
static struct batch *batch_open(struct cell_call *call, struct remote_topic *topic)
{
	struct batch *batch = batcher_last(&topic->batches, struct batch, node);

	if (batch && batch->request.n_records < BATCH_MAX &&
	    batch->arena.held_bytes < BATCH_MAX_BYTES)
		return batch;
	batch = calloc(1, sizeof *batch);
	if (!batch || batcher_add(&topic->batches, call, batch_run, &batch->node) < 0) {
		free(batch);
		return NULL;
	}
	batch->request.topic = topic->name;
	batch->n_holders = 1;
	return batch;
}

/* A copy, because a publisher may give up while its batch is on the way. */
static bool record_add(struct batch *batch, struct stream_record record)
{
	struct cell_arena *arena = &batch->arena;
	struct stream_header *headers =
		arena_copy(arena, record.headers, record.n_headers * sizeof *headers);
	struct stream_record *slot;

	if (!headers)
		return false;
	for (size_t i = 0; i < record.n_headers; i++) {
		headers[i].name = cell_arena_strdup(arena, headers[i].name);
		headers[i].value = arena_copy(arena, headers[i].value, headers[i].n_value);
		if (!headers[i].name || !headers[i].value)
			return false;
	}
	record.headers = headers;
	record.key = arena_copy(arena, record.key, record.n_key);
	record.value = arena_copy(arena, record.value, record.n_value);
	if (!record.key || !record.value)
		return false;
	slot = array_push(arena, batch->records, batch->request.n_records);
	if (!slot)
		return false;
	*slot = record;
	return true;
}

static int append(struct log *log, struct cell_call *call, const char *name,
		  struct stream_record *records, size_t n)
{
	struct remote_topic *topic = topic_of(log, name);
	struct batch *batch = topic ? batch_open(call, topic) : NULL;
	size_t first;
	int err = 0;

	if (!batch)
		return cell_refuse(call, CELL_UNAVAILABLE, "no room for a batch");
	first = batch->request.n_records;
	batch->n_holders++;
	for (size_t i = 0; !err && i < n; i++)
		if (!record_add(batch, records[i]))
			err = no_memory(cell_error_slot(call), "records");
	while (!err && !batch->is_sent)
		err = condition_wait(&batch->sent, call);
	if (!err && batch->error.code)
		err = cell_refuse(call, batch->error.code, "%s", batch->error.text);
	for (size_t i = 0; !err && i < n; i++) {
		const struct broker_receipt *receipt = &batch->receipts[first + i];

		records[i].partition = receipt->partition;
		records[i].offset = receipt->offset;
		if (*receipt->refusal)
			err = cell_refuse(call, CELL_INVALID_ARGUMENT,
					  "%s refuses a message of '%s': %s", log->kind, name,
					  receipt->refusal);
	}
	batch_release(batch);
	return err;
}

/* ---- reading ---- */

static bool must_wait_again(struct cell_call *call, int err)
{
	return err == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(call);
}

static int read_range(struct log *log, struct cell_call *call, const struct log_range *range,
		      struct log_batch *ret_batch)
{
	const struct broker_range request = {
		.topic = range->topic,
		.partition = range->partition,
		.from = range->from,
		.max = range->max < BATCH_MAX ? (uint32_t)range->max : BATCH_MAX,
		.max_bytes = range->max_bytes,
		.waits = range->waits,
		.partitions = range->partitions,
		.group = range->group,
	};
	struct broker_batch batch;
	int err;

	do {
		struct cell_call *limited =
			range->waits ? cell_within_ms(call, LONG_WAIT_MS) : call;

		err = broker_read(to(log, limited), &request, &batch);
	} while (range->waits && must_wait_again(call, err));
	if (err)
		return err;
	*ret_batch = (struct log_batch){ .records = (struct stream_record *)batch.records,
					 .n = batch.n_records,
					 .next = batch.next,
					 .may_have_lost = batch.may_have_lost };
	return 0;
}

static int bounds(struct log *log, struct cell_call *call, const char *topic,
		  uint32_t partition, struct log_bounds *ret_bounds)
{
	const struct broker_place place = { .topic = topic, .partition = partition };
	struct broker_bounds reply;
	int err = broker_get_bounds(to(log, call), &place, &reply);

	if (!err)
		*ret_bounds = (struct log_bounds){ .first = reply.first,
						   .end = reply.end,
						   .is_shared = reply.is_shared };
	return err;
}

static int find(struct log *log, struct cell_call *call, const char *topic,
		uint32_t partition, int64_t time_ms, uint64_t *ret_offset)
{
	const struct broker_place place = { .topic = topic,
					    .partition = partition,
					    .time_ms = time_ms };
	struct broker_offset reply;
	int err = broker_find(to(log, call), &place, &reply);

	if (!err)
		*ret_offset = reply.offset;
	return err;
}

static int count(struct log *log, struct cell_call *call, const char *topic,
		 uint32_t partition, uint64_t from, uint64_t *ret_count)
{
	const struct broker_place place = { .topic = topic,
					    .partition = partition,
					    .offset = from };
	struct broker_total reply;
	int err = broker_count(to(log, call), &place, &reply);

	if (!err)
		*ret_count = reply.records;
	return err;
}

static int erase(struct log *log, struct cell_call *call, const char *topic, uint64_t below)
{
	return broker_erase(to(log, call),
			    &(struct broker_place){ .topic = topic, .offset = below });
}

/* ---- groups ---- */

static int position(struct log *log, struct cell_call *call, const char *topic,
		    const char *group, uint32_t partition, uint64_t *ret_offset)
{
	const struct broker_place place = { .topic = topic,
					    .group = group,
					    .partition = partition };
	struct broker_offset reply;
	int err = broker_get_position(to(log, call), &place, &reply);

	if (!err)
		*ret_offset = reply.offset;
	return err;
}

static int commit(struct log *log, struct cell_call *call, const char *topic,
		  const char *group, uint32_t partition, uint64_t offset)
{
	const struct broker_place place = {
		.topic = topic, .group = group, .partition = partition, .offset = offset
	};

	return broker_commit(to(log, call), &place);
}

static int forget(struct log *log, struct cell_call *call, const char *topic,
		  const char *group)
{
	return broker_forget(to(log, call),
			     &(struct broker_place){ .topic = topic, .group = group });
}

/* A node has all partitions of a group, or none. */
static int claim(struct log *log, struct cell_call *call, const char *topic,
		 const char *group, struct log_share *share)
{
	const struct broker_place place = { .topic = topic, .group = group };
	bool had = share->has[0];
	int err;

	if (had) {
		do
			err = broker_await_loss(to(log, cell_within_ms(call, LONG_WAIT_MS)),
						&place);
		while (must_wait_again(call, err));
	} else {
		err = broker_claim(to(log, call), &place);
	}
	if (err)
		return err;
	memset(share->has, !had, sizeof share->has);
	share->epoch++;
	return 0;
}

/* ---- the setting ---- */

static const struct log_ops ops = {
	.ensure = ensure,
	.append = append,
	.describe = describe,
	.read = read_range,
	.bounds = bounds,
	.find = find,
	.count = count,
	.partitions = partitions,
	.erase = erase,
	.position = position,
	.commit = commit,
	.forget = forget,
	.claim = claim,
};

static struct remote kafka = { .log = { .ops = &ops, .kind = "kafka" } };
static struct remote nats = { .log = { .ops = &ops, .kind = "nats" } };

struct log *broker_log(const char *kind)
{
	return strcmp(kind, kafka.log.kind) == 0 ? &kafka.log : &nats.log;
}

static const char *const servers[] = { "embedded", "kafka", "nats", NULL };

static const struct setting rows[] = {
	{ NULL, "server", SETTING_CHOICE, .size = sizeof(unsigned), .choices = servers },
	{ 0 },
};

int broker_log_choose(struct cell_call *call, const char *folder, struct log **ret_log)
{
	const char *path = cell_arena_printf(cell_arena(call), "%s/stream.conf", folder);
	unsigned server = 0;
	struct setting_reader reader = {
		.file = { .path = path, .err = cell_error_slot(call) },
		.rows = rows,
		.page = "cell-broker(7)",
		.target = &server,
		.repeat = SETTING_REPEAT_ALWAYS,
	};
	char *text = (char[]){ "" };
	size_t len = 0;
	int r;

	if (!path)
		return -ENOMEM;
	r = path_read(path, 16384, cell_arena(call), &text, &len, reader.file.err);
	if (r == 0 || r == -ENOENT)
		r = setting_parse(&reader, text, len);
	inifile_log(&reader.file.warning);
	if (r || !server)
		return r;
	*ret_log = broker_log(servers[server]);
	return 0;
}
