#include "line.h"

#include <cell/internal/rfc3339.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#define TRACE_ID_BYTES 16

const char *outcome_name(enum trail_outcome outcome)
{
	switch (outcome) {
	case TRAIL_OUTCOME_OK: return "ok";
	case TRAIL_OUTCOME_FAILED: return "failed";
	case TRAIL_OUTCOME_REFUSED: return "refused";
	case TRAIL_OUTCOME_STARTED: return "started";
	default: return "unknown";
	}
}

/* The values of a name that repeats are joined. */
static json_t *arguments_json(const struct trail_entry *entry)
{
	json_t *all = json_object();

	for (size_t i = 0; i < entry->n_arguments; i++) {
		const struct trail_argument *it = &entry->arguments[i];
		const char *before = json_string_value(json_object_get(all, it->name));
		const char *value = it->n_sealed ? "(personal)" : it->value;

		if (json_object_set_new(all, it->name,
					before ? json_sprintf("%s, %s", before, value)
					       : json_string(value)) < 0) {
			json_decref(all);
			return NULL;
		}
	}
	return all;
}

json_t *entry_json(uint64_t number, const struct trail_entry *entry)
{
	char time[TEXT_TIME_SIZE], trace[2 * TRACE_ID_BYTES + 1] = "", run[17] = "";

	if (entry->n_trace == TRACE_ID_BYTES)
		(void)sodium_bin2hex(trace, sizeof trace, entry->trace, TRACE_ID_BYTES);
	if (entry->run)
		(void)snprintf(run, sizeof run, "%016" PRIx64, entry->run);
	/* clang-format off */
	return json_pack("{sI ss ss ss ss ss ss ss ss ss sI ss ss so}",
			 "number", (json_int_t)number,
			 "time", time_print(time, entry->time_us),
			 "node", entry->node,
			 "program", entry->program,
			 "user", entry->user,
			 "caller", entry->caller,
			 "action", entry->action,
			 "subject", entry->subject,
			 "outcome", outcome_name(entry->outcome),
			 "status", entry->status,
			 "count", (json_int_t)(entry->count ?: 1),
			 "trace", trace,
			 "run", run,
			 "arguments", arguments_json(entry));
	/* clang-format on */
}

static const char *hex_print(struct cell_arena *arena, const uint8_t *bytes, size_t len)
{
	char *text = cell_arena_calloc(arena, 2 * len + 1, 1);

	return text && len ? sodium_bin2hex(text, 2 * len + 1, bytes, len) : text;
}

static bool hex_parse(struct cell_arena *arena, const json_t *object, const char *key,
		      const uint8_t **ret_bytes, size_t *ret_len)
{
	const char *text = json_string_value(json_object_get(object, key)) ?: "";
	const size_t len = strlen(text);
	uint8_t *bytes = cell_arena_alloc(arena, len / 2 + 1);

	*ret_bytes = bytes;
	return bytes && sodium_hex2bin(bytes, len / 2, text, len, NULL, ret_len, NULL) == 0;
}

static int64_t integer_get(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/* Takes MADE. */
static bool is_same(const json_t *value, json_t *made)
{
	const bool are_equal = json_equal(value, made);

	json_decref(made);
	return are_equal;
}

json_t *link_json(const struct audit_link *link, struct cell_arena *arena)
{
	json_t *line,
		*proof = json_pack("{sI sI ss ss}", "number", (json_int_t)link->number,
				   "expires_us", (json_int_t)link->expires_us,
				   link->n_entry ? "entry" : "digest",
				   link->n_entry
					   ? hex_print(arena, link->entry, link->n_entry)
					   : hex_print(arena, link->digest, link->n_digest),
				   "hash", hex_print(arena, link->hash, link->n_hash));
	struct trail_entry entry;

	if (!link->n_entry ||
	    trail_entry_type.decode(&entry, link->entry, link->n_entry, 0, arena, NULL) < 0)
		return proof;
	line = entry_json(link->number, &entry);
	if (json_object_update_new(line, proof) == 0)
		return line;
	json_decref(line);
	return NULL;
}

bool link_parse(json_t *value, struct cell_arena *arena, struct audit_link *ret_link)
{
	struct audit_link link = { .number = (uint64_t)integer_get(value, "number"),
				   .expires_us = integer_get(value, "expires_us") };

	if (!hex_parse(arena, value, "entry", &link.entry, &link.n_entry) ||
	    !hex_parse(arena, value, "digest", &link.digest, &link.n_digest) ||
	    !hex_parse(arena, value, "hash", &link.hash, &link.n_hash) ||
	    !is_same(value, link_json(&link, arena)))
		return false;
	*ret_link = link;
	return true;
}

json_t *checkpoint_json(const struct audit_checkpoint *it, struct cell_arena *arena)
{
	return json_pack("{sI sI sI ss ss ss ss}", "first", (json_int_t)it->first, "last",
			 (json_int_t)it->last, "time_us", (json_int_t)it->time_us, "hash",
			 hex_print(arena, it->hash, it->n_hash), "node", it->node, "key",
			 hex_print(arena, it->key, it->n_key), "signature",
			 hex_print(arena, it->signature, it->n_signature));
}

bool checkpoint_parse(json_t *value, struct cell_arena *arena,
		      struct audit_checkpoint *ret_checkpoint)
{
	struct audit_checkpoint it = {
		.first = (uint64_t)integer_get(value, "first"),
		.last = (uint64_t)integer_get(value, "last"),
		.time_us = integer_get(value, "time_us"),
		.node = json_string_value(json_object_get(value, "node")) ?: "",
	};

	if (!hex_parse(arena, value, "hash", &it.hash, &it.n_hash) ||
	    !hex_parse(arena, value, "key", &it.key, &it.n_key) ||
	    !hex_parse(arena, value, "signature", &it.signature, &it.n_signature) ||
	    !is_same(value, checkpoint_json(&it, arena)))
		return false;
	*ret_checkpoint = it;
	return true;
}
