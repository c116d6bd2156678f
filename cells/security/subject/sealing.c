#include "sealing.h"

#include "catalog.h"

#include <cell/internal/holder.h>

#define ASK_MS 60000

/* *RET_CELL stays as it is unless the cell has ever sealed its accounts, and is to be asked.
 */
static int sealer_find(struct cell_call *call, struct keys *keys, bool may_start,
		       const char **ret_cell)
{
	const struct facts *facts = facts_next(NULL);
	struct sources sources;
	bool has_key;
	int err;

	while (facts && !facts_get(facts, "personal", "sealed"))
		facts = facts_next(facts);
	if (!facts)
		return 0;
	err = keys_has(call, keys, facts_get(facts, "personal", "sealed"), &has_key);
	if (err || !has_key)
		return err;
	err = sources_list(call, &sources);
	for (size_t i = 0; !err && i < sources.n; i++) {
		const struct source *it = &sources.at[i];

		if (it->facts == facts && (it->is_running || (may_start && !it->is_optional)))
			*ret_cell = facts->name;
	}
	return err;
}

int sealing_check(struct cell_call *call, struct subjects *subjects)
{
	struct ops_sealing_check check;
	const char *cell = NULL;
	const bool may_start = subjects->has_new_peer;
	int err;

	subjects->has_new_peer = false;
	err = sealer_find(call, subjects->keys, may_start, &cell);
	if (err)
		return err;
	if (!cell) {
		subjects->sealing_trouble.code = 0;
		return 0;
	}
	err = ops_accounts_check_sealing(cell_within_ms(cell_to(call, cell, 0), ASK_MS),
					 &check);
	if (err == CELL_UNIMPLEMENTED)
		return cell_fail(
			&subjects->sealing_trouble, err,
			"the running %s cannot read sealed accounts; run `cell retire %s`",
			cell, cell);
	/* That cell's own health tells why it does not answer. */
	if (err)
		return err;
	subjects->sealing_trouble.code = 0;
	if (!*check.trouble)
		return 0;
	return cell_fail(&subjects->sealing_trouble, CELL_FAILED_PRECONDITION, "%s",
			 check.trouble);
}
