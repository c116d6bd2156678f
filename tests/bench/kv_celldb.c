/* Puts into a table of one of the node's engines, as the code of db::table makes them. */
#include "bench.h"
#include "kv_load.h"

#include <cell/bytes.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/mode.h>
#include <cell/table.h>
#include <macro.cell.h>
#include <sodium.h>

struct pair {
	const char *name;
	uint64_t serial;
	size_t n_value;
	const uint8_t *value;
};

#define COLUMN(column_number, member, column_kind, count)                                    \
	{                                                                                    \
		.name = #member, .number = (column_number), .kind = (column_kind),           \
		.offset = offsetof(struct pair, member), .has_offset = UINT32_MAX,           \
		.count_offset = (count), .size = sizeof((struct pair *)NULL)->member         \
	}

static const struct cell_column columns[] = {
	COLUMN(1, name, CELL_COLUMN_TEXT, UINT32_MAX),
	COLUMN(2, serial, CELL_COLUMN_UINT64, UINT32_MAX),
	COLUMN(3, value, CELL_COLUMN_BYTES, offsetof(struct pair, n_value)),
};
static const struct table_column columns_told[] = {
	{ .number = 1, .name = "name", .type = TABLE_COLUMN_TYPE_TEXT },
	{ .number = 2, .name = "serial", .type = TABLE_COLUMN_TYPE_UINT64 },
	{ .number = 3, .name = "value", .type = TABLE_COLUMN_TYPE_BYTES },
};
static const struct cell_table_key key = { "name", (const uint16_t[]){ 0 }, 1, true };
static const struct table_index key_told = { .n_columns = 1,
					     .columns = (const uint32_t[]){ 1 },
					     .unique = true };

static struct cell_ref database = CELL_REF("celldb");
static struct cell_table pairs = { .ref = &database,
				   .store = "bench",
				   .row_size = sizeof(struct pair),
				   .columns = columns,
				   .n_columns = 3,
				   .keys = &key,
				   .n_keys = 1 };

void celldb_use(struct cell_call *root, const char *engine, const char *mode)
{
	struct table_table told = { .store = pairs.store,
				    .name = mode,
				    .n_columns = 3,
				    .columns = columns_told,
				    .key = &key_told };
	uint8_t body[512], digest[32];
	struct macro_declared declared = { .ns = table_engine_namespace(
						   table_engine_of_cell(engine)),
					   .name = mode,
					   .n_digest = sizeof digest,
					   .digest = digest,
					   .body = body };
	const struct macro_provision_request request = { .program = pairs.store,
							 .n_declared = 1,
							 .declared = &declared };
	struct macro_provisioned answer;

	if (!declared.ns)
		bench_die("there is no engine '%s'", engine);
	database.cell = engine;
	if (!table_mode_set(&told, table_mode_by_name(mode), 1, NULL, cell_arena(root)))
		bench_die("no memory for a declaration");
	cell_assert(table_table_type.bound(&told) <= sizeof body);
	declared.n_body = (size_t)(table_table_type.encode(&told, body) - body);
	(void)crypto_generichash(digest, sizeof digest, body, declared.n_body, NULL, 0);
	pairs.name = mode;
	pairs.version = cell_load_u64(digest);
	if (macro_provider_provision(cell_to(root, engine, 0), &request, &answer))
		bench_die("provisioning: %s", cell_error(root)->text);
	if (answer.status != 0)
		bench_die("provisioning: %s",
			  answer.n_diagnostics ? answer.diagnostics[0].text : "refused");
}

int celldb_call(struct cell_call *call, const struct load_request *request)
{
	const struct pair pair = { request->key, request->serial, request->value_bytes,
				   request->value };

	return cell_table_put(call, &pairs, &pair);
}
