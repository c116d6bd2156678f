/* cell consensus list: the keys with a prefix, read and printed one page at a time. */
#include "cmd.h"

#include <cell/internal/memory.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct listing {
	struct command *command;
	const struct options *options;
	struct kv_range_request request; /* of the next page */
	uint8_t from[KEY_MAX], end[KEY_MAX];
	bool has_no_end; /* no key sorts behind the prefix, so END is the greatest key */
	uint64_t pages, printed;
};

/* Make KEY the first key behind all that begin with it. Its length; 0 if there is none. */
static size_t key_skip_prefix(uint8_t *key, size_t len)
{
	while (len && key[len - 1] == UINT8_MAX)
		len--;
	if (len)
		key[len - 1]++;
	return len;
}

/* Make KEY the next possible key. Its length; 0 if there is none. */
static size_t key_advance(uint8_t key[static KEY_MAX], size_t len)
{
	if (len == KEY_MAX)
		return key_skip_prefix(key, len);
	key[len] = 0;
	return len + 1;
}

/* Later pages ask for a range, since a prefix cannot begin in the middle. */
static void prefix_to_range(struct listing *listing)
{
	struct kv_range_request *request = &listing->request;

	memcpy(listing->end, request->key, request->n_key);
	request->prefix = false;
	request->end = listing->end;
	request->n_end = key_skip_prefix(listing->end, request->n_key);
	listing->has_no_end = request->n_end == 0;
	if (listing->has_no_end) {
		memset(listing->end, UINT8_MAX, KEY_MAX);
		request->n_end = KEY_MAX;
	}
}

/* Set the request for the page after PAGE. False if PAGE was the last. */
static bool page_turn(struct listing *listing, const struct kv_range_reply *page)
{
	struct kv_range_request *request = &listing->request;
	const struct kv_pair *last = page->n_pairs ? &page->pairs[page->n_pairs - 1] : NULL;

	if (page->more && last && last->n_key <= KEY_MAX) {
		if (request->prefix)
			prefix_to_range(listing);
		memcpy(listing->from, last->key, last->n_key);
		request->key = listing->from;
		request->n_key = key_advance(listing->from, last->n_key);
		return request->n_key > 0;
	}
	if (!listing->has_no_end)
		return false;
	/* A range leaves out its end, so the greatest key needs a read of its own. */
	listing->has_no_end = false;
	request->key = listing->end;
	request->n_key = KEY_MAX;
	request->n_end = 0;
	return true;
}

static int pair_list(struct listing *listing, const struct kv_pair *pair)
{
	bool with_value = !listing->options->keys_only, is_first = listing->printed++ == 0;
	json_t *json;
	char *text;

	if (!listing->command->is_json) {
		pair_print(listing->command, pair, with_value);
		return 0;
	}
	json = pair_json(pair, with_value);
	text = json ? out_json_text(json, false) : NULL;
	json_decref(json);
	if (!text)
		return no_memory(&listing->command->error, "the result");
	printf("%s%s%s", is_first ? "" : ",", listing->command->out.is_terminal ? "\n  " : "",
	       text);
	free(text);
	return 0;
}

static int page_list(struct listing *listing, struct kv_range_reply *page)
{
	struct tries tries = tries_of_read(listing->command, listing->options);
	uint64_t limit = listing->options->limit;
	int err;

	listing->request.limit = limit ? (uint32_t)(limit - listing->printed) : 0;
	while (tries_next(&tries))
		tries.err = kv_key_value_range(tries.call, &listing->request, page);
	err = tries_end(&tries);
	/* A watch after the first page's revision misses nothing that later pages miss. */
	if (!err && listing->pages++ == 0 && listing->command->is_json)
		printf("{\"revision\":%" PRIu64 ",\"pairs\":[", page->revision);
	for (size_t i = 0; !err && i < page->n_pairs; i++)
		err = pair_list(listing, &page->pairs[i]);
	return err;
}

int cmd_list(struct command *command, const struct options *options)
{
	const char *prefix = command->opts.n_args ? command_arg(command, 0) : "";
	struct listing listing = {
		.command = command,
		.options = options,
		.request = { .key = (const uint8_t *)prefix,
			     .n_key = strlen(prefix),
			     .prefix = true,
			     .keys_only = options->keys_only,
			     .stale = options->stale },
	};
	struct cell_arena_mark mark = cell_mark(command_call(command));
	struct kv_range_reply page = { 0 };

	if (strlen(prefix) > KEY_MAX)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "a prefix of %zu bytes; a key has at most %d",
				    strlen(prefix), KEY_MAX);
	do {
		int err;

		cell_rewind(command_call(command), mark);
		err = page_list(&listing, &page);
		if (err)
			return err;
	} while ((!options->limit || listing.printed < options->limit) && !ferror(stdout) &&
		 page_turn(&listing, &page));
	if (command->is_json)
		printf("],\"more\":%s}\n", page.more ? "true" : "false");
	return 0;
}
