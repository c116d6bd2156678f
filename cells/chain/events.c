/*
 * Publishes the confirmed logs of contracts. They go into the outbox, in one commit with the
 * new position. So neither a crash nor a backup can come between the two. Each has an id, by
 * which the topic drops a repeat.
 */
#include "round.h"

#include <cell/internal/encode.h>
#include <cell/outbox.h>
#include <stdio.h>
#include <stdlib.h>
#include <stream.cell.h>
#include <sys/param.h>

#define SPAN_MAX     1000
#define DECLARE_MS   10000
#define RETENTION_MS (30 * UINT64_C(86400000))
/* A commit has so many logs, and the rest of their last block. */
#define COMMIT_LOGS 100
/* A round checks at most so many blocks one by one. */
#define HEADERS_MAX 32

int events_declare(struct cell_call *call, const char *topic)
{
	const struct stream_settings settings = { .key = "contract",
						  .retention_ms = RETENTION_MS,
						  .is_replicated = true,
						  .n_writers = 1,
						  .writers = (const char *[]){ CHAIN_CELL } };
	const struct stream_topic declared = { .name = topic,
					       .settings = &settings,
					       .type = chain_event_type.name,
					       .n_schema = chain_api_service.schema_len,
					       .schema = chain_api_service.schema };

	return stream_declare(cell_within_ms(call, DECLARE_MS), &declared);
}

static int log_publish(struct round *round, const struct chain_contract *contract,
		       struct contract_log log)
{
	struct cell_arena *arena = cell_arena(round->call);
	struct stream_message message = {
		.topic = contract->topic,
		.n_key = strlen(contract->name),
		.key = (const uint8_t *)contract->name,
		.type = chain_event_type.name,
		.id = cell_arena_printf(arena, "%s-%" PRIu64, log.block_hash,
					log.event.index),
	};
	struct cell_bytes value;

	log.event.contract = contract->name;
	log.event.chain_id = round->account.chain_id;
	value = message_encode(arena, &chain_event_type, &log.event);
	if (!value.at || !message.id)
		return no_memory(cell_error_slot(round->call), "an event");
	message.value = value.at;
	message.n_value = value.len;
	return cell_after_commit_joined(round->call, &stream_ref, &stream_methods[0],
					&(struct stream_batch){ .n_messages = 1,
								.messages = &message });
}

static int range_commit(struct round *round, struct chain_contract *contract,
			const struct log_range *range)
{
	uint64_t n = 0;
	int err = cell_txn_begin(round->call);

	if (err)
		return err;
	for (size_t i = 0; !err && i < range->n_logs; i++) {
		if (range->logs[i].event.block > range->last)
			continue;
		err = log_publish(round, contract, range->logs[i]);
		n++;
	}
	contract->next_block = range->last + 1;
	err = cell_txn_end(round->call, err ?: round_commit(round, NULL, 0));
	if (!err)
		round->worker->all->n_events += n;
	return err;
}

/*
 * Ask again for the logs of RANGE, together with those of a witness: any contract that has a
 * log in the last block. It saves a header for each block. If it fails, RANGE stays as it is.
 */
static void range_ask_with_witness(struct server *server, struct log_range *range)
{
	struct log_range again = { .address = range->address,
				   .first = range->first,
				   .last = range->last };

	if (ethereum_find_witness(server, range->last, &again.witness) < 0 || !again.witness)
		return;
	if (strcmp(again.witness, range->address) == 0)
		again.witness = NULL;
	if (ethereum_get_logs(server, &again) == 0 && again.unproven > range->unproven)
		*range = again;
}

/*
 * A provider may split a batch over its servers, and one of those may lag. So only a log
 * proves that the server had a block. The blocks after the last log are checked one by one.
 */
static int range_complete(struct server *server, struct log_range *range)
{
	int err = 0;

	if (range->unproven + HEADERS_MAX <= range->last)
		range_ask_with_witness(server, range);
	range->last = MIN(range->last, range->unproven + HEADERS_MAX - 1);
	for (uint64_t block = range->unproven; !err && block <= range->last; block++)
		err = ethereum_add_logs(server, block, range);
	return err;
}

/* Each server has its own limits on blocks and results. So any failure halves the range. */
static int range_read(struct round *round, uint64_t *span, struct log_range *range)
{
	const struct block anchor = { .number = round->account.anchor_block,
				      .hash = round->account.anchor_hash };
	int err;

	range->last = MIN(round->confirmed, range->first + *span - 1);
	/* Many servers leave out the blocks that they lack, and report no error. */
	round->server.required = &anchor;
	err = ethereum_get_logs(&round->server, range);
	round->server.required = NULL;
	if (!err)
		err = range_complete(&round->server, range);
	if (err)
		*span = (range->last - range->first) / 2 + 1;
	else
		*span = MIN(SPAN_MAX, *span + *span / 8 + 1);
	return err;
}

/* Only a failed commit is an error, so that one contract does not stop the others. */
static int contract_follow(struct round *round, struct reader *reader,
			   struct chain_contract *contract)
{
	struct log_range range = { .address = contract->address,
				   .first = contract->next_block };
	int err = range_read(round, &reader->span, &range);

	if (err && range.first < range.last)
		return 0; /* the next round tries fewer blocks */
	if (!err && range.n_logs)
		err = events_declare(round->call, contract->topic);
	if (err) {
		(void)cell_fail(&round->trouble, err,
				"the events of %s wait at block %" PRIu64 ": %s",
				contract->name, range.first, cell_error(round->call)->text);
		return 0;
	}
	if (range.n_logs > COMMIT_LOGS)
		range.last = range.logs[COMMIT_LOGS].event.block;
	round->has_more |= range.last < round->confirmed;
	return range_commit(round, contract, &range);
}

static void lag_check(struct round *round, struct reader *reader,
		      const struct chain_contract *contract)
{
	const uint64_t end = round->confirmed + 1;
	const uint64_t lag = end - MIN(end, contract->next_block);

	if (due_lag_note(&reader->lag, lag, due_clock_now()) && !round->trouble.code)
		(void)cell_fail(
			&round->trouble, CELL_UNAVAILABLE,
			"the events of %s are %" PRIu64
			" blocks behind, and do not catch up; see `cell chain contracts`, and use a faster server",
			contract->name, lag);
}

/* NULL without memory. */
static struct reader *reader_of(struct worker *worker, const char *contract)
{
	struct reader *reader;

	list_walk(reader, &worker->readers, struct reader, node)
		if (strcmp(reader->contract, contract) == 0)
			return reader;
	reader = calloc(1, sizeof *reader);
	if (!reader)
		return NULL;
	(void)snprintf(reader->contract, sizeof reader->contract, "%s", contract);
	reader->span = SPAN_MAX;
	list_append(&worker->readers, &reader->node);
	return reader;
}

void events_forget(struct worker *worker)
{
	struct reader *reader;

	list_walk(reader, &worker->readers, struct reader, node) {
		list_unlink(&reader->node);
		free(reader);
	}
}

static int contract_publish(struct round *round, struct chain_contract *contract)
{
	struct reader *reader = reader_of(round->worker, contract->name);
	int err = 0;

	if (!reader)
		return no_memory(cell_error_slot(round->call), "the events of a contract");
	if (contract->next_block <= round->confirmed)
		err = contract_follow(round, reader, contract);
	if (!err)
		lag_check(round, reader, contract);
	return err;
}

int events_publish(struct round *round)
{
	struct chain_account *account = &round->account;
	struct chain_contract *contracts;
	int err = contracts_edit(round->call, account, &contracts);

	for (size_t i = 0; !err && i < account->n_contracts; i++)
		if (*contracts[i].topic)
			err = contract_publish(round, &contracts[i]);
	return err;
}
