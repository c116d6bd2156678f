/* The settings of the mesh. They are one row, and a copy has another for its Mixpanel. */
#include "state.h"

#include <cell/internal/held.h>
#include <cell/own.h>
#include <sodium.h>

/* For all our tables. A lone node keeps them on its disk, until a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

enum { ROW_MAIN, ROW_OF_COPY };

struct row {
	uint32_t id;
	size_t n_user_key, n_mixpanel;
	const uint8_t *user_key, *mixpanel;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(row, id, UINT32),
	CELL_OWN_BYTES(row, user_key),
	CELL_OWN_BYTES(row, mixpanel),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("id", true, 0) };
static const struct cell_own_table settings = {
	CELL_OWN_TABLE("cell_analytics_settings", row, columns, keys),
};

/* Another node may insert the row first. Its key counts then. */
static int row_need(struct cell_call *call, const struct cell_table *table, uint32_t id,
		    struct row *ret_row)
{
	uint8_t key[USER_KEY_BYTES];
	struct row first = { .id = id, .n_user_key = sizeof key, .user_key = key };
	int err = cell_table_get(call, table, 0, &first, ret_row);

	if (err != CELL_NOT_FOUND)
		return err;
	randombytes_buf(key, sizeof key);
	err = cell_table_insert(call, table, &first);
	if (err && err != CELL_ALREADY_EXISTS)
		return err;
	return cell_table_get(call, table, 0, &first, ret_row);
}

int store_get_user_key(struct cell_call *call, uint8_t key[static USER_KEY_BYTES])
{
	const struct cell_table *table;
	struct row row;
	const int err = cell_own_table(call, &settings, &table)
				?: row_need(call, table, ROW_MAIN, &row);

	if (err)
		return err;
	if (row.n_user_key != USER_KEY_BYTES)
		return cell_refuse(call, CELL_DATA_LOSS, "the key in %s is damaged",
				   settings.name);
	memcpy(key, row.user_key, USER_KEY_BYTES);
	return 0;
}

/* A copy must not send to the original's project. */
static int mixpanel_row_find(struct cell_call *call, uint32_t *ret_id)
{
	bool is_copy = false;
	const int err = held_ask(call, HELD_COPY, &is_copy);

	if (!err)
		*ret_id = is_copy ? ROW_OF_COPY : ROW_MAIN;
	return err;
}

int store_get_mixpanel(struct cell_call *call, struct analytics_mixpanel *ret_mixpanel)
{
	const struct cell_table *table;
	struct row row = { 0 };
	int err = mixpanel_row_find(call, &row.id);

	if (err)
		return err;
	err = cell_own_table_of(call, &settings, "celldb", ANALYTICS_CELL, &table)
		      ?: cell_table_get(call, table, 0, &row, &row);
	if (err && err != CELL_NOT_FOUND)
		return err;
	return analytics_mixpanel_type.decode(ret_mixpanel,
					      row.mixpanel ?: (const uint8_t *)"",
					      row.n_mixpanel, 0, cell_arena(call),
					      cell_error_slot(call));
}

int store_put_mixpanel(struct cell_call *call, const struct analytics_mixpanel *mixpanel)
{
	const struct cell_bytes value =
		message_encode(cell_arena(call), &analytics_mixpanel_type, mixpanel);
	const struct cell_table *table;
	struct row row;
	uint32_t id = ROW_MAIN;
	int err = mixpanel_row_find(call, &id);

	if (err)
		return err;
	err = cell_own_table(call, &settings, &table) ?: row_need(call, table, id, &row);
	if (err)
		return err;
	if (!value.at)
		return no_memory(cell_error_slot(call), "the settings");
	row.n_mixpanel = value.len;
	row.mixpanel = value.at;
	return cell_table_put(call, table, &row);
}
