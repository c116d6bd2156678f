/* What the shell's completion offers for `cell consensus`. */
#include "cmd.h"

#include <string.h>

#include "gateway.cell.h"

/* Completion must not keep the shell waiting. */
#define OFFER_MS   300
#define OFFER_KEYS 1000

/* Others choose the keys, so offer only those that mean nothing to a shell or a terminal. */
static bool key_is_plain(const struct kv_pair *pair)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789/._-+,";

	for (size_t i = 0; i < pair->n_key; i++)
		if (!memchr(plain, pair->key[i], sizeof plain - 1))
			return false;
	return true;
}

void offer_keys(void *, enum opts_words, char **args, size_t n_args, FILE *file)
{
	const char *typed = args[n_args] ? args[n_args] : "";
	const struct kv_range_request request = {
		.key = (const uint8_t *)typed,
		.n_key = strlen(typed),
		.prefix = true,
		.limit = OFFER_KEYS,
		.keys_only = true,
		.stale = true,
	};
	struct cell_call *root = cell_open("cell-complete");
	struct kv_range_reply reply = { 0 };

	(void)kv_key_value_range(cell_within_ms(root, OFFER_MS), &request, &reply);
	for (size_t i = 0; i < reply.n_pairs; i++)
		if (key_is_plain(&reply.pairs[i]))
			fprintf(file, "%.*s\ta key\n", (int)reply.pairs[i].n_key,
				(const char *)reply.pairs[i].key);
	cell_close(root);
}

void offer_nodes(void *, enum opts_words, char **, size_t, FILE *file)
{
	struct cell_call *root = cell_open("cell-complete");
	struct gateway_member_list list = { 0 };

	(void)gateway_list_members(cell_within_ms(root, OFFER_MS), &list);
	for (size_t i = 0; i < list.n_members; i++)
		if (!list.members[i].removed)
			fprintf(file, "%s\ta node of the mesh\n", list.members[i].node);
	cell_close(root);
}
