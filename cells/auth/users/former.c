/*
 * The addresses that sealed accounts have left. A later link to one has the key of a new
 * name, which a forget of the account must reach.
 *
 * Each has a row among the links. Its `email` names the account, and its id ends with the
 * address's index. Its `next` is an envelope, or reseal.c would drop the row.
 */
#include "inside.h"

#include <string.h>

/* The row goes with its account. */
#define LIFE_US (INT64_C(100) * 365 * 24 * 3600 * CELL_TIME_SECOND)

/* No address has a space. */
static const char *key_of(struct cell_call *call, const char *user)
{
	return cell_arena_printf(cell_arena(call), "former %s", user);
}

int former_add(struct cell_call *call, const char *user, const char *email)
{
	struct link_row row = { .email = key_of(call, user),
				.purpose = LINK_FORMER,
				.created = cell_time_now() };
	const char *about, *index;
	int err = account_about(call, user, &about);

	if (err || !*about || !*email)
		return err;
	err = address_index(call, email, &index) ?: account_seal(call, user, user, &row.next);
	if (err)
		return err;
	if (row.email)
		row.id = cell_arena_printf(cell_arena(call), "%s %s", row.email, index);
	if (!row.id)
		return out_of_memory(call);
	row.expires = row.created + LIFE_US;
	return cell_table_put(call, &link_table, &row);
}

int formers_delete(struct cell_call *call, const char *user)
{
	const char *key = key_of(call, user);

	if (!key)
		return out_of_memory(call);
	return scanned_delete(call, index_scan(call, key));
}

int formers_forget(struct cell_call *call, const char *user, cell_time until)
{
	const char *key = key_of(call, user), **indexes = NULL;
	const struct link_row *row;
	struct cell_cursor rows;
	size_t n = 0;
	int err = 0;

	if (!key)
		return out_of_memory(call);
	rows = index_scan(call, key);
	while (!err && (row = cell_cursor_next(&rows))) {
		const char *index =
			cell_arena_strdup(cell_arena(call), strrchr(row->id, ' ') + 1);

		if (!index)
			err = out_of_memory(call);
		else if (row->created <= until)
			err = cell_append(call, n, indexes, index);
	}
	err = cell_cursor_end(&rows) ?: err;
	for (size_t i = 0; !err && i < n; i++)
		err = index_forget_reserved(call, indexes[i], "");
	return err;
}
