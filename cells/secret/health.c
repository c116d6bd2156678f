/* What `cell health` and `cell secret` report. Each text ends with the next step. */
#include "secret.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/text.h>

/* A token that cannot be renewed is reported so long before its end. */
#define TOKEN_WARNING_MS (7 * 24 * 3600 * UINT64_C(1000))

const char *health_of(const struct secrets *secrets, const struct entry *entry,
		      struct cell_arena *arena)
{
	if (entry->trouble.error.code)
		return cell_arena_strdup(arena, entry->trouble.error.text) ?: "";
	return copies_trouble(secrets, entry->record.name, arena) ?: "";
}

/* A grant or a value mends a refusal at once. A manifest does so at the next read. */
static const char *refusal_text(const struct secrets *secrets, const struct refusal *refusal,
				struct cell_arena *arena)
{
	struct trouble trouble = { 0 };

	if (!refusal->at_ms || clock_ms(CLOCK_MONOTONIC) - refusal->at_ms > REFUSAL_KEPT_MS)
		return NULL;
	if (refusal->is_unnamed)
		(void)access_unnamed(refusal->cell, refusal->name, &trouble);
	else
		(void)access_judge(secrets, refusal->cell, refusal->name, &trouble);
	return cell_arena_strdup(arena, trouble.error.text);
}

static const char *token_text(const struct secrets *secrets, struct cell_arena *arena)
{
	const struct vault_state *state = &secrets->vault;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (!secrets->settings.vault)
		return NULL;
	if (state->trouble.error.code)
		return cell_arena_strdup(arena, state->trouble.error.text);
	if (!state->token_ends_ms || state->token_ends_ms > now_ms + TOKEN_WARNING_MS)
		return NULL;
	return cell_arena_printf(arena,
				 "Vault's token ends within %" PRIu64
				 " min, and cannot be renewed; for a new one, "
				 "run: cell secret vault %s",
				 (state->token_ends_ms > now_ms
					  ? state->token_ends_ms - now_ms
					  : 0) / 60000 +
					 1,
				 secrets->settings.vault->address);
}

static int add(struct cell_call *call, struct secret_listing *out, const char *text)
{
	if (!text || !*text || strings_have(out->troubles, out->n_troubles, text))
		return 0;
	return cell_append(call, out->n_troubles, out->troubles, text);
}

int health_list(struct cell_call *call, const struct secrets *secrets,
		struct secret_listing *out)
{
	struct cell_arena *arena = cell_arena(call);
	int err = add(call, out, store_key_trouble(secrets, arena))
			  ?: add(call, out, token_text(secrets, arena));
	const struct holder *holder;
	const struct entry *entry;

	list_walk(entry, &secrets->entries, struct entry, node)
		err = err ?: add(call, out, health_of(secrets, entry, arena));
	list_walk(holder, &secrets->holders, struct holder, node)
		err = err ?: add(call, out, holder_trouble(secrets, holder, arena));
	for (size_t i = 0; i < REFUSALS_MAX; i++)
		err = err
			      ?: add(call, out,
				     refusal_text(secrets, &secrets->refusals[i], arena));
	return err;
}

void health_update(struct cell_call *call, void *self)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct secret_listing all = { 0 };
	const char *text;

	(void)health_list(call, self, &all);
	text = all.n_troubles ? all.troubles[0] : NULL;
	if (all.n_troubles > 1)
		text = cell_arena_printf(cell_arena(call),
					 "1 of %zu that `cell secret` lists: %s",
					 all.n_troubles, text)
			       ?: text;
	cell_set_health(call, text);
	cell_rewind(call, mark);
}
