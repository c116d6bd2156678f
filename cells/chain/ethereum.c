#include "ethereum.h"

#include "amount.h"
#include "wallet.h"

#include <cell/internal/fetch.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>

#define REQUEST_MS      10000
#define REPLY_BYTES_MAX (15 << 20)
/* A round that began anew after each throttled request might never reach its end. */
#define THROTTLED_TRIES    3
#define THROTTLED_PAUSE_MS 1000

static int path_read(struct server *server)
{
	const char *text = "";
	int err;

	if (server->path || !*server->account->url_secret)
		return 0;
	err = secret_read(server->call, server->account->url_secret, &text);
	if (err)
		return err;
	if (*text != '/' && *text != '?')
		return cell_refuse(server->call, CELL_UNAVAILABLE,
				   "the secret %s must have the URL's path, such as /v3/KEY",
				   server->account->url_secret);
	server->path = text;
	return 0;
}

static int post(struct server *server, const char *body,
		struct egress_hidden_reply *ret_reply)
{
	const struct egress_header type = { .name = "Content-Type",
					    .value = "application/json" };
	const struct egress_request http = { .url = server->account->url,
					     .path = server->path,
					     .n_headers = 1,
					     .headers = &type,
					     .n_body = strlen(body),
					     .body = (const uint8_t *)body,
					     .limit_bytes = REPLY_BYTES_MAX };
	const int err =
		egress_fetch_hidden(cell_within_ms(server->call, REQUEST_MS),
				    &(struct egress_hidden_request){ .request = &http },
				    ret_reply);

	return err ? fetch_fail(server->call, err, &http, "run there: cell chain allow") : 0;
}

static int checked(struct server *server, const struct answer *answer)
{
	if (!answer->bad)
		return 0;
	return cell_refuse(server->call, CELL_UNAVAILABLE,
			   "the server's answer has no valid `%s`", answer->bad);
}

static json_t *block_name(uint64_t number)
{
	if (number == BLOCK_LATEST)
		return json_string("latest");
	if (number == BLOCK_PENDING)
		return json_string("pending");
	return json_sprintf("0x%" PRIx64, number);
}

static json_t *request_new(int id, const char *method, json_t *params)
{
	return json_pack("{ss si ss so}", "jsonrpc", "2.0", "id", id, "method", method,
			 "params", params);
}

/* It takes PARAMS. The caller frees the result, which is NULL without memory. */
static char *body_new(const struct block *required, const char *method, json_t *params)
{
	json_t *request = request_new(ID_REQUEST, method, params);
	char *body;

	if (required) {
		json_t *block = json_pack("[o b]", block_name(required->number), false);

		request = json_pack("[o o]",
				    request_new(ID_BLOCK, "eth_getBlockByNumber", block),
				    request);
	}
	body = json_dumps(request, JSON_COMPACT);
	json_decref(request);
	return body;
}

static int exchange(struct server *server, const char *body, struct answer *answer,
		    unsigned *ret_status)
{
	for (unsigned n = 1;; n++) {
		struct egress_hidden_reply hidden;
		int err = post(server, body, &hidden);

		if (err)
			return err;
		answer_init(answer,
			    (struct cell_bytes){ .at = hidden.reply->body,
						 .len = hidden.reply->n_body },
			    cell_arena(server->call));
		answer_redact(answer, server->path ?: "");
		*ret_status = hidden.reply->status;
		if (n == THROTTLED_TRIES || (*ret_status != 429 && !answer->is_throttled))
			return 0;
		answer_deinit(answer);
		err = cell_sleep_ms(server->call, THROTTLED_PAUSE_MS);
		if (err)
			return err;
	}
}

static int refuse_behind(struct server *server, uint64_t block)
{
	return cell_refuse(server->call, CELL_UNAVAILABLE,
			   "the server lacks block %" PRIu64 "; check that it is in sync",
			   block);
}

static bool is_behind(const struct server *server, const struct answer *answer)
{
	const char *hash = json_string_value(json_object_get(answer->block, "hash")) ?: "";

	return server->required && strcasecmp(hash, server->required->hash) != 0;
}

/* It takes PARAMS, which is NULL without memory. */
static int ask(struct server *server, struct answer *answer, const char *method,
	       json_t *params)
{
	char *body = body_new(server->required, method, params);
	struct cell_call *call = server->call;
	unsigned status = 0;
	int err;

	server->has_error = server->is_rejected = false;
	server->revert = NULL;
	if (!body)
		return no_memory(cell_error_slot(call), "a request");
	err = path_read(server) ?: exchange(server, body, answer, &status);
	free(body);
	if (err)
		return err;
	if (status != 200 && (status != 400 || !answer->message))
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the server answers %s with HTTP status %u", method,
				   status);
	if (is_behind(server, answer) && !answer->block)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the server refuses a batch with %s: %s", method,
				   answer->message ?: "it sends no block");
	if (is_behind(server, answer))
		return refuse_behind(server, server->required->number);
	if (answer->bad || answer->result)
		return checked(server, answer);
	server->has_error = true;
	server->is_rejected = answer->is_rejected;
	server->revert = answer->revert;
	return cell_refuse(call, CELL_UNAVAILABLE, "the server refuses %s: %s", method,
			   answer->message);
}

static int number_ask(struct server *server, const char *method, json_t *params,
		      uint64_t *ret_number)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err = ask(server, &answer, method, params);

	if (err)
		return err;
	*ret_number = answer_number(&answer, NULL, NULL);
	return checked(server, &answer);
}

static int hex_ask(struct server *server, const char *method, json_t *params,
		   const char **ret_hex)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err = ask(server, &answer, method, params);

	if (err)
		return err;
	*ret_hex = answer_hex(&answer, NULL, NULL, 0);
	return checked(server, &answer);
}

/* ---- the chain ---- */

int ethereum_check_chain(struct server *server)
{
	uint64_t id = 0;
	const int err = number_ask(server, "eth_chainId", json_array(), &id);

	if (err || id == server->account->chain_id)
		return err;
	return cell_refuse(server->call, CELL_FAILED_PRECONDITION,
			   "nothing is sent: the server has the chain id %" PRIu64
			   ", and the account %" PRIu64,
			   id, server->account->chain_id);
}

int ethereum_get_block(struct server *server, uint64_t number, struct block *ret_block)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err = ask(server, &answer, "eth_getBlockByNumber",
			    json_pack("[o b]", block_name(number), false));

	if (err)
		return err;
	*ret_block = (struct block){ 0 };
	if (!json_is_null(answer.result) || number == BLOCK_LATEST)
		*ret_block = answer_block(&answer);
	return checked(server, &answer);
}

int ethereum_count_nonces(struct server *server, uint64_t block, uint64_t *ret_n)
{
	return number_ask(server, "eth_getTransactionCount",
			  json_pack("[s o]", server->account->address, block_name(block)),
			  ret_n);
}

int ethereum_get_balance(struct server *server, uint64_t block, const char **ret_wei)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err = ask(server, &answer, "eth_getBalance",
			    json_pack("[s o]", server->account->address, block_name(block)));

	if (err)
		return err;
	*ret_wei = answer_amount(&answer, NULL, NULL);
	return checked(server, &answer);
}

int ethereum_get_tip(struct server *server, uint64_t *ret_wei)
{
	return number_ask(server, "eth_maxPriorityFeePerGas", json_array(), ret_wei);
}

int ethereum_has_code(struct server *server, const char *address, bool *ret_has_code)
{
	const char *code = "";
	const int err =
		hex_ask(server, "eth_getCode", json_pack("[s s]", address, "latest"), &code);

	if (!err)
		*ret_has_code = strcmp(code, "0x") != 0;
	return err;
}

/* ---- transactions ---- */

static json_t *call_params(const struct server *server, const struct chain_record *record,
			   uint64_t block)
{
	const char *value =
		amount_quantity(amount_of(record->value), cell_arena(server->call));
	json_t *list = NULL;

	if (record->id)
		list = json_pack("[{ss s[s]}]", "address", TAG_ADDRESS, "storageKeys",
				 record->id);
	return json_pack("[{ss ss ss ss so*} o]", "from", server->account->address, "to",
			 record->to, "value", value, "data", record->data, "accessList", list,
			 block_name(block));
}

int ethereum_call(struct server *server, const struct chain_record *record, uint64_t block,
		  const char **ret_data)
{
	return hex_ask(server, "eth_call", call_params(server, record, block), ret_data);
}

int ethereum_estimate(struct server *server, const struct chain_record *record,
		      uint64_t *ret_gas)
{
	return number_ask(server, "eth_estimateGas",
			  call_params(server, record, BLOCK_LATEST), ret_gas);
}

int ethereum_send(struct server *server, const char *raw)
{
	const char *hash;

	return hex_ask(server, "eth_sendRawTransaction", json_pack("[s]", raw), &hash);
}

int ethereum_find(struct server *server, const char *hash, struct sighting *ret_seen)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err =
		ask(server, &answer, "eth_getTransactionByHash", json_pack("[s]", hash));

	/* While geth builds its index, an unknown hash is an error. */
	*ret_seen = (struct sighting){ 0 };
	if (err)
		return server->has_error && answer.is_general ? 0 : err;
	if (!json_is_null(answer.result))
		*ret_seen = answer_sighting(&answer, answer.result);
	return checked(server, &answer);
}

int ethereum_search(struct server *server, uint64_t block, uint64_t nonce,
		    struct sighting *ret_seen)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err = ask(server, &answer, "eth_getBlockByNumber",
			    json_pack("[o b]", block_name(block), true));

	if (err)
		return err;
	*ret_seen = answer_search(&answer, server->account->address, nonce);
	return checked(server, &answer);
}

int ethereum_get_outcome(struct server *server, const char *hash, struct outcome *ret_outcome)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err =
		ask(server, &answer, "eth_getTransactionReceipt", json_pack("[s]", hash));

	if (err)
		return err;
	if (json_is_null(answer.result))
		return cell_refuse(server->call, CELL_UNAVAILABLE,
				   "the server has no receipt of %s", hash);
	*ret_outcome = answer_outcome(&answer);
	return checked(server, &answer);
}

/* ---- logs ---- */

int ethereum_find_witness(struct server *server, uint64_t block, const char **ret_address)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	const int err = ask(server, &answer, "eth_getLogs",
			    json_pack("[{so so}]", "fromBlock", block_name(block), "toBlock",
				      block_name(block)));

	if (err)
		return err;
	*ret_address = answer_rarest_address(&answer);
	return checked(server, &answer);
}

static int logs_ask(struct server *server, json_t *params, struct log_range *range)
{
	cell_cleanup(answer_deinit) struct answer answer = { 0 };
	int err = ask(server, &answer, "eth_getLogs", params);

	if (err)
		return err;
	if (!json_is_array(answer.result))
		answer.bad = "result";
	for (size_t i = 0; !err && i < json_array_size(answer.result); i++) {
		const struct contract_log log =
			answer_log(&answer, json_array_get(answer.result, i));

		if (log.event.block < range->first || log.event.block > range->last)
			answer.bad = "blockNumber";
		range->unproven = MAX(range->unproven, log.event.block + 1);
		if (strcmp(log.address, range->address) == 0)
			err = cell_append(server->call, range->n_logs, range->logs, log);
		else if (!range->witness || strcmp(log.address, range->witness) != 0)
			answer.bad = "address";
	}
	return err ?: checked(server, &answer);
}

int ethereum_get_logs(struct server *server, struct log_range *range)
{
	range->unproven = range->first;
	return logs_ask(server,
			json_pack("[{s[s s*] so so}]", "address", range->address,
				  range->witness, "fromBlock", block_name(range->first),
				  "toBlock", block_name(range->last)),
			range);
}

int ethereum_add_logs(struct server *server, uint64_t number, struct log_range *range)
{
	struct block block;
	const int err = ethereum_get_block(server, number, &block);

	if (err)
		return err;
	if (!block.hash)
		return refuse_behind(server, number);
	if (!block_may_have_logs(&block, range->address))
		return 0;
	return logs_ask(server,
			json_pack("[{ss ss}]", "address", range->address, "blockHash",
				  block.hash),
			range);
}
