/* Instances that have a secret in a variable, and so cannot take a new value. */
#include "secret.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <sodium.h>

int holders_hold(struct cell_call *call, void *self, const struct secret_kept *in,
		 struct common_empty_sink *)
{
	struct holder holder = { .cell = cell_call_peer(call)->cell, .held = in };
	struct secrets *secrets = self;
	struct cell_event never = { 0 };
	int err = access_check_named(call, in->name);

	if (err)
		return err;
	list_append(&secrets->holders, &holder.node);
	cell_idle_begin(call);
	while (!err)
		err = cell_event_wait(call, &never);
	cell_idle_end(call);
	list_unlink(&holder.node);
	return err;
}

const char *holder_trouble(const struct secrets *secrets, const struct holder *holder,
			   struct cell_arena *arena)
{
	const struct secret_kept *held = holder->held;
	const struct entry *entry = store_find_live(secrets, held->name);
	struct trouble trouble = { 0 };

	if (access_judge(secrets, holder->cell, held->name, &trouble) < 0)
		return cell_arena_printf(arena,
					 "%s still has the secret %s in a variable, and "
					 "cannot start again: %s",
					 holder->cell, held->name, trouble.error.text);
	if (!entry->value || (entry->len == held->n_value &&
			      sodium_memcmp(entry->value, held->value, entry->len) == 0))
		return NULL;
	return cell_arena_printf(
		arena,
		"%s has an old value of the secret %s in a variable; if it is "
		"deployed, run: cell restart %s; if not: cell retire %s",
		holder->cell, held->name, holder->cell, holder->cell);
}
