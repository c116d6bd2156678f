/* cell app owners. `cell secret` reads its JSON. */
#include "cmd_owners.h"

#include <cell/internal/show.h>
#include <cell/internal/text.h>

#define ASK_MS 10000

static bool is_first(const struct claims *claims, const struct claim *claim)
{
	for (const struct claim *it = claims->at; it < claim; it++)
		if (strcmp(it->name, claim->name) == 0)
			return false;
	return true;
}

static json_t *texts_json(const char *const *texts, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(list, json_string(texts[i]));
	return list;
}

static json_t *row_json(const struct owners *owners, const struct claim *owner)
{
	const char **guests =
		command_alloc(owners->command, owners->n_claimants * sizeof *guests);
	const struct party *party = owner->party;
	size_t n = 0;

	for (size_t i = 0; i < owners->n_claimants; i++) {
		const struct party *other = owners->claimants[i].party;

		if (other != party && party_uses(&owners->claims, other, owner->name) &&
		    !strings_have(guests, n, other->name))
			guests[n++] = other->name;
	}
	return json_pack("{s:s%, s:s, s:s, s:b, s:b, s:o, s:o}", "kind", owner->name,
			 (size_t)item_kind_len(owner->name), "name", item_path(owner->name),
			 "owner", party->name, "used",
			 party_uses(&owners->claims, party, owner->name), "private",
			 party->is_private || party->may_be_private, "shares",
			 texts_json(party->shares, party->n_shares), "guests",
			 texts_json(guests, n));
}

int owners_list(struct command *command)
{
	static const struct show listing = {
		.rows = "names",
		.columns = { { .key = "kind" },
			     { "name", .style = OUT_BOLD },
			     { .key = "owner" },
			     { .key = "used" },
			     { .key = "private" },
			     { .key = "shares" },
			     { "guests", .title = "ALSO USED BY" } },
		.none = "no deployed cell has a topic, a role, a secret or a shared table",
	};
	struct deploy_copies all;
	struct owners *owners;
	json_t *rows, *cells;
	int err = deploy_agent_list(cell_within_ms(command_call(command), ASK_MS), &all);

	if (!err)
		err = owners_read(command, &all, &owners);
	if (err)
		return err;
	rows = json_array();
	for (size_t i = 0; i < owners->claims.n; i++) {
		const struct claim *claim = &owners->claims.at[i], *owner = NULL;

		if (is_first(&owners->claims, claim))
			owner = owner_find(&owners->claims, claim->name);
		if (owner)
			(void)json_array_append_new(rows, row_json(owners, owner));
	}
	cells = json_object();
	for (size_t i = 0; i < owners->n_claimants; i++) {
		const struct claimant *it = &owners->claimants[i];

		if (it->party->is_application)
			(void)json_object_set_new(cells, it->deployment->cell,
						  json_string(it->party->name));
	}
	return show_json(command, json_pack("{s:o, s:o}", "names", rows, "cells", cells),
			 &listing);
}
