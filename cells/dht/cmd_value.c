/* cell dht put, get, delete, watch, announce and find. */
#include "cmd.h"

#include <cell/internal/clock.h>
#include <sodium.h>
#include <string.h>

#define MS_NS     UINT64_C(1000000)
#define SECOND_NS (1000 * MS_NS)

#define invalid(command, ...) command_fail(command, CELL_INVALID_ARGUMENT, __VA_ARGS__)

/* ---- arguments ---- */

struct key {
	struct dht_key message;
	uint8_t bytes[IDENTITY_KEY_SIZE];
};

static int key_parse(struct command *command, const struct options *options, struct key *key)
{
	const char *name = command_arg(command, 0);
	size_t len = 0;

	if (options->immutable + options->mine + !!options->owner > 1)
		return invalid(command, "give only one of --immutable, --mine and --owner");
	if (options->immutable) {
		key->message = (struct dht_key){ .n_hash = HASH_SIZE, .hash = key->bytes };
		if (sodium_hex2bin(key->bytes, HASH_SIZE, name, strlen(name), NULL, &len,
				   NULL) < 0 ||
		    len != HASH_SIZE)
			return invalid(command, "'%.60s' is not a hash (40 hex digits)",
				       name);
		return 0;
	}
	key->message = (struct dht_key){ .name = name, .mine = options->mine };
	if (!options->owner)
		return 0;
	key->message.n_owner = IDENTITY_KEY_SIZE;
	key->message.owner = key->bytes;
	return identity_parse(key->bytes, options->owner, &command->error);
}

static int ttl_parse(struct command *command, const struct options *options, uint32_t *ret_s)
{
	uint64_t ns = options->ttl_ns;

	if (ns == NOT_GIVEN)
		return 0;
	if (ns == 0 || ns % SECOND_NS || ns / SECOND_NS > CELL_ANNOUNCE_TTL_MAX_S)
		return invalid(command, "--ttl must be whole seconds from 1s to 168h");
	*ret_s = (uint32_t)(ns / SECOND_NS);
	return 0;
}

/* Put the name before what the cell has said of it. */
static int about_name(struct command *command, int err)
{
	if (err != CELL_NOT_FOUND && err != CELL_ABORTED)
		return err;
	return command_fail(command, err, "'%.80s': %s", command_arg(command, 0),
			    cell_error(command_call(command))->text);
}

/* ---- results ---- */

static uint64_t seconds_left(uint64_t expires_ms)
{
	uint64_t now_ms = clock_ms(CLOCK_REALTIME);

	return expires_ms > now_ms ? (expires_ms - now_ms + 999) / 1000 : 0;
}

static json_t *life_json(uint64_t expires_ms)
{
	return json_pack("{s:I, s:I}", "expires_ms", (json_int_t)expires_ms, "ttl_s",
			 (json_int_t)seconds_left(expires_ms));
}

static json_t *version_json(uint64_t expires_ms, uint64_t sequence, const uint8_t *owner,
			    size_t len)
{
	json_t *object = life_json(expires_ms);
	char text[IDENTITY_TEXT_SIZE];

	if (len)
		(void)json_object_update_new(object, json_pack("{s:I, s:s}", "sequence",
							       (json_int_t)sequence, "owner",
							       key_text(text, owner, len)));
	return object;
}

static json_t *stored_json(const struct dht_stored *stored)
{
	json_t *object = version_json(stored->expires_ms, stored->sequence, stored->owner,
				      stored->n_owner);
	char hash[2 * HASH_SIZE + 1];

	(void)json_object_set_new(object, "copies", json_integer(stored->copies));
	if (stored->n_hash)
		(void)json_object_set_new(object, "hash",
					  json_string(id_text(hash, stored->hash,
							      stored->n_hash)));
	return object;
}

static int stored_print(struct command *command, const char *verb,
			const struct dht_stored *stored)
{
	const char *plural = stored->copies == 1 ? "" : "s";
	char hash[2 * HASH_SIZE + 1];

	if (command->is_json)
		return command_json(command, stored_json(stored));
	if (stored->n_hash) {
		printf("%s\n", id_text(hash, stored->hash, stored->n_hash));
		(void)fflush(stdout);
		command_note(command, "%s on %u node%s", verb, stored->copies, plural);
	} else if (!command->opts.common.quiet) {
		printf("%s on %u node%s, sequence %" PRIu64 "\n", verb, stored->copies,
		       plural, stored->sequence);
	}
	return 0;
}

static json_t *value_json(const struct dht_value *value)
{
	json_t *object;

	if (value->absent)
		return json_pack("{s:b}", "absent", 1);
	object = version_json(value->expires_ms, value->sequence, value->owner,
			      value->n_owner);
	blob_json_set(object, "value", "value_base64", value->value, value->n_value);
	return object;
}

/* One document on one line. Takes VALUE. */
static void line_json(json_t *value)
{
	(void)out_json(stdout, value, false);
	json_decref(value);
}

static int line_end(struct command *command)
{
	return fflush(stdout) == 0 ? 0
				   : command_fail(command, -errno, "writing the result: %s",
						  strerror(errno));
}

/* ---- values ---- */

int cmd_put(struct command *command, const struct options *options)
{
	struct dht_key key = { .name = command_arg(command, 0), .mine = options->mine };
	struct dht_put_request request = { .key = options->immutable ? NULL : &key,
					   .compare = options->expected != NOT_GIVEN,
					   .expected = options->expected };
	struct dht_stored stored;
	int err;

	if (options->immutable &&
	    (command->opts.n_args > 1 || options->mine || request.compare))
		return invalid(
			command,
			"--immutable cannot be combined with NAME, --mine or --if-sequence");
	if (!options->immutable && !key.name)
		return invalid(command, "NAME is missing");
	err = ttl_parse(command, options, &request.ttl_s);
	err = err ? err
		  : blob_read(command, command_arg(command, !options->immutable),
			      options->file, VALUE_MAX, &request.value, &request.n_value);
	if (err)
		return err;
	err = dht_put(command_call(command), &request, &stored);
	if (err)
		return options->immutable ? err : about_name(command, err);
	return stored_print(command, "stored", &stored);
}

int cmd_get(struct command *command, const struct options *options)
{
	struct dht_value value;
	struct key key;
	int err = key_parse(command, options, &key);

	if (err)
		return err;
	err = dht_get(command_call(command),
		      &(struct dht_get_request){ &key.message, options->fresh }, &value);
	if (err)
		return about_name(command, err);
	if (command->is_json)
		return command_json(command, value_json(&value));
	blob_print(command, value.value, value.n_value);
	return 0;
}

int cmd_delete(struct command *command, const struct options *options)
{
	const struct dht_key key = { .name = command_arg(command, 0), .mine = options->mine };
	const struct dht_delete_request request = { .key = &key,
						    .compare = options->expected != NOT_GIVEN,
						    .expected = options->expected };
	struct dht_stored stored;
	int err = dht_delete(command_call(command), &request, &stored);

	return err ? about_name(command, err) : stored_print(command, "deleted", &stored);
}

static int change_print(struct command *command, const struct dht_value *value)
{
	if (command->is_json) {
		line_json(value_json(value));
	} else if (value->absent) {
		puts("absent");
	} else {
		printf("%" PRIu64 "\t", value->sequence);
		blob_print_field(command, value->value, value->n_value);
		putchar('\n');
	}
	return line_end(command);
}

int cmd_watch(struct command *command, const struct options *options)
{
	struct key key;
	struct dht_watch_request request = { .key = &key.message };
	int err = key_parse(command, options, &key), end;
	struct dht_watch_cursor changes;
	const struct dht_value *value;
	uint64_t n = 0;

	if (err)
		return err;
	if (options->interval_ns != NOT_GIVEN) {
		if (options->interval_ns < 100 * MS_NS ||
		    options->interval_ns > 86400 * SECOND_NS)
			return invalid(command, "--interval must be from 100ms to 24h");
		request.interval_ms = (uint32_t)(options->interval_ns / MS_NS);
	}
	changes = dht_watch(command_call(command), &request);
	while (!err && (!options->limit || n < options->limit) &&
	       (value = dht_watch_next(&changes))) {
		err = change_print(command, value);
		if (value->absent)
			cmd_warn(command, false);
		n++;
	}
	end = dht_watch_end(&changes);
	return err || (options->limit && n == options->limit) ? err : end;
}

/* ---- announcements ---- */

int cmd_announce(struct command *command, const struct options *options)
{
	const char *data = command_arg(command, 1);
	struct dht_announce_request request = { .name = command_arg(command, 0),
						.n_data = data ? strlen(data) : 0,
						.data = (const uint8_t *)data };
	int err = ttl_parse(command, options, &request.ttl_s), end;
	struct dht_announce_cursor reports;
	const struct dht_stored *stored;

	if (err)
		return err;
	reports = dht_announce(command_call(command), &request);
	while (!err && (stored = dht_announce_next(&reports))) {
		if (command->is_json)
			line_json(stored_json(stored));
		else if (!command->opts.common.quiet)
			printf("announced on %u node%s\n", stored->copies,
			       stored->copies == 1 ? "" : "s");
		err = line_end(command);
		cmd_warn(command, false);
	}
	end = dht_announce_end(&reports);
	return err ? err : end;
}

static json_t *provider_json(const struct dht_provider *provider)
{
	json_t *object = life_json(provider->expires_ms), *addresses = json_array();
	char owner[IDENTITY_TEXT_SIZE];

	for (size_t i = 0; i < provider->n_addresses; i++)
		(void)json_array_append_new(addresses, json_string(provider->addresses[i]));
	(void)json_object_update_new(
		object,
		json_pack("{s:s, s:o, s:s}", "node", provider->node, "addresses", addresses,
			  "owner", key_text(owner, provider->owner, provider->n_owner)));
	blob_json_set(object, "data", "data_base64", provider->data, provider->n_data);
	return object;
}

static void providers_print(struct command *command, const struct dht_providers *found)
{
	static const struct out_column columns[] = {
		{ "NODE", .may_shrink = true }, { .title = "ADDRESS" },
		{ "TTL", .is_right = true },    { "DATA", .may_shrink = true },
		{ "OWNER", .leaves = 1 },       { 0 },
	};
	struct out_table *rows = out_table_new(columns);
	char owner[IDENTITY_TEXT_SIZE], left[OUT_NUMBER_SIZE];

	for (size_t i = 0; i < found->n_providers; i++) {
		const struct dht_provider *provider = &found->providers[i];

		out_cell(rows, OUT_PLAIN, "%s", provider->node);
		out_cell(rows, OUT_PLAIN, "%s",
			 provider->n_addresses ? provider->addresses[0] : "");
		out_cell(rows, OUT_PLAIN, "%s",
			 out_duration(left, seconds_left(provider->expires_ms) * SECOND_NS));
		out_cell(rows, OUT_PLAIN, "%.*s", (int)provider->n_data,
			 provider->n_data ? (const char *)provider->data : "");
		out_cell(rows, OUT_DIM, "%s",
			 key_text(owner, provider->owner, provider->n_owner));
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

int cmd_find(struct command *command, const struct options *)
{
	const struct dht_find_request request = { command_arg(command, 0) };
	struct dht_providers found;
	int err = dht_find(command_call(command), &request, &found);
	json_t *list;

	if (err)
		return err;
	if (command->is_json) {
		list = json_array();
		for (size_t i = 0; i < found.n_providers; i++)
			(void)json_array_append_new(list, provider_json(&found.providers[i]));
		return command_json(command, json_pack("{s:o}", "providers", list));
	}
	if (found.n_providers == 0)
		return command_fail(command, CELL_NOT_FOUND, "no node announces '%.80s'",
				    request.name);
	providers_print(command, &found);
	return 0;
}
