/* Names and addresses were checked, so they need no quoting. */
#include "config.h"

#include "../keys.h"
#include "../ledger/armor.h"

#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <time.h>

#define CONFIG_FOLDER RUN_FOLDER "/config"
#define BASE64        sodium_base64_VARIANT_ORIGINAL

static int file_write(const char *path, const char *text, struct cell_error *err)
{
	int r;

	if (!text)
		return no_memory(err, "%s", path);
	r = path_put(path, text, strlen(text), 0600, PUT_ONLY_WRITER);
	return r < 0 ? path_fail(err, r, "write", path) : 0;
}

static int key_write(const char *path, const struct identity *identity,
		     struct cell_error *err)
{
	struct {
		uint8_t pair[2 * IDENTITY_KEY_SIZE];
		char base64[128], text[256];
	} secret;
	int r;

	memcpy(secret.pair, identity->seed, IDENTITY_KEY_SIZE);
	memcpy(secret.pair + IDENTITY_KEY_SIZE, identity->key, IDENTITY_KEY_SIZE);
	sodium_bin2base64(secret.base64, sizeof secret.base64, secret.pair,
			  sizeof secret.pair, BASE64);
	(void)snprintf(
		secret.text, sizeof secret.text,
		"{\"priv_key\":{\"type\":\"tendermint/PrivKeyEd25519\",\"value\":\"%s\"}}\n",
		secret.base64);
	r = file_write(path, secret.text, err);
	sodium_memzero(&secret, sizeof secret);
	return r;
}

/* All validators of a ledger must have the same, also those of later releases. */
static const char *genesis_text(const struct ledger *ledger, struct cell_arena *arena)
{
	const time_t seconds = (time_t)ledger->charter.time_s;
	struct strbuf text = strbuf_new(arena);
	struct tm parts = { 0 };
	char time[64];

	(void)gmtime_r(&seconds, &parts);
	(void)strftime(time, sizeof time, "%FT%TZ", &parts);
	strbuf_put(
		&text,
		"{\"genesis_time\":\"%s\",\"chain_id\":\"%s\",\"consensus_params\":{\n"
		"\"block\":{\"max_bytes\":\"4194304\",\"max_gas\":\"-1\"},\n"
		"\"evidence\":{\"max_age_num_blocks\":\"100000\",\"max_bytes\":\"65536\",\n"
		"\"max_age_duration\":\"172800000000000\"},\n"
		"\"validator\":{\"pub_key_types\":[\"ed25519\"]}},\n"
		"\"validators\":[",
		time, ledger->id.hex);
	for (size_t i = 0; i < ledger->charter.n_cards; i++) {
		const char *key = base64_text(arena, ledger->charter.cards[i].validator,
					      IDENTITY_KEY_SIZE);

		if (!key)
			return NULL;
		strbuf_put(&text,
			   "%s\n{\"power\":\"1\",\"pub_key\":"
			   "{\"type\":\"tendermint/PubKeyEd25519\",\"value\":\"%s\"}}",
			   i ? "," : "", key);
	}
	strbuf_put(&text, "]}\n");
	return strbuf_text(&text);
}

const char *config_peers(const struct ledger *ledger, const char *separator,
			 struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	for (size_t i = 0; i < ledger->head.n_members; i++)
		if (i != ledger->self)
			strbuf_put(&text, "%s%s@%s", text.len ? separator : "",
				   key_id_of(ledger->charter.cards[i].peer).hex,
				   ledger->head.members[i].address);
	return strbuf_text(&text);
}

static const char *settings_text(const struct ledger *ledger, const char *listen,
				 struct cell_arena *arena)
{
	const char *peers = config_peers(ledger, ",", arena), *id = ledger->id.hex;
	struct strbuf text = strbuf_new(arena);

	if (!peers)
		return NULL;
	strbuf_put(&text,
		   "moniker = '%s'\n"
		   "proxy_app = 'unix://" ABCI_SOCKET "'\n"
		   "db_dir = '../" LEDGERS_FOLDER "/%s/blocks'\n"
		   "priv_validator_state_file = '../" LAST_VOTE_FILE "'\n"
		   "log_level = 'error'\n"
		   "filter_peers = true\n",
		   ledger_self(ledger)->name, id, id);
	/* dial_peers counts as unsafe. Only the cell's user can open the socket. */
	strbuf_put(&text, "[rpc]\n"
			  "laddr = 'unix://" RPC_SOCKET "'\n"
			  "unsafe = true\n");
	strbuf_put(&text,
		   "[p2p]\n"
		   "laddr = 'tcp://%s'\n"
		   "persistent_peers = '%s'\n"
		   "pex = false\n"
		   "addr_book_strict = false\n"
		   "allow_duplicate_ip = true\n",
		   listen, peers);
	strbuf_put(&text,
		   "[mempool]\n"
		   "max_tx_bytes = %u\n"
		   "max_txs_bytes = %zu\n"
		   "size = %zu\n",
		   TRANSACTION_BYTES_MAX, ledger->head.n_members * SHARE_BYTES,
		   ledger->head.n_members * SHARE_TRANSACTIONS);
	strbuf_put(&text,
		   "[consensus]\n"
		   "wal_file = '../" LEDGERS_FOLDER "/%s/blocks/cs.wal/wal'\n"
		   "timeout_commit = '%dms'\n"
		   "create_empty_blocks = false\n"
		   "create_empty_blocks_interval = '%" PRIu64 "ms'\n",
		   id, COMMIT_PAUSE_MS, ledger->charter.heartbeat_ms);
	strbuf_put(&text, "[storage]\n"
			  "discard_abci_responses = true\n"
			  "[tx_index]\n"
			  "indexer = 'null'\n");
	return strbuf_text(&text);
}

int config_write(const struct bft *bft, struct cell_call *call)
{
	struct cell_error *err = cell_error_slot(call);
	struct cell_arena *arena = cell_arena(call);
	char *listen;
	size_t len;
	int r = path_read(LISTEN_FILE, HOST_SIZE, arena, &listen, &len, err)
			?: host_check(listen, err);

	if (r < 0)
		return r;
	r = path_remove(CONFIG_FOLDER, err) ?: folder_create(CONFIG_FOLDER, err);
	if (r < 0)
		return r;
	r = key_write(CONFIG_FOLDER "/node_key.json", &bft->keys.peer, err)
		    ?: key_write(CONFIG_FOLDER "/priv_validator_key.json",
				 &bft->keys.validator, err);
	if (r < 0)
		return r;
	return file_write(CONFIG_FOLDER "/genesis.json", genesis_text(bft->ledger, arena),
			  err)
		       ?: file_write(CONFIG_FOLDER "/config.toml",
				     settings_text(bft->ledger, listen, arena), err);
}
