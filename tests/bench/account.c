#include "account.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <macro.cell.h>
#include <sodium.h>
#include <table.cell.h>

#define DIGEST_BYTES 32

#define COLUMN(column_number, member, column_kind)                                           \
	{                                                                                    \
		.name = #member, .number = (column_number), .kind = (column_kind),           \
		.offset = offsetof(struct account, member), .has_offset = UINT32_MAX,        \
		.count_offset = UINT32_MAX, .size = sizeof((struct account *)NULL)->member   \
	}

static const struct cell_column columns[] = {
	COLUMN(1, id, CELL_COLUMN_UINT64),
	COLUMN(2, owner, CELL_COLUMN_TEXT),
	COLUMN(3, city, CELL_COLUMN_UINT32),
	COLUMN(4, balance, CELL_COLUMN_INT64),
};

static const uint16_t key_columns[] = { 0 };
static const uint16_t city_columns[] = { 2 };

static const struct cell_table_key keys[] = {
	{ .name = "id", .columns = key_columns, .n = 1, .is_unique = true },
	{ .name = "city", .columns = city_columns, .n = 1 },
};

static struct cell_ref celldb = CELL_REF("celldb");

struct cell_table account_table_make(const char *name)
{
	return (struct cell_table){
		.ref = &celldb,
		.store = ACCOUNT_STORE,
		.name = name,
		.row_size = sizeof(struct account),
		.columns = columns,
		.n_columns = sizeof columns / sizeof *columns,
		.keys = keys,
		.n_keys = sizeof keys / sizeof *keys,
	};
}

void account_must(struct cell_call *call, int err, const char *what)
{
	if (err)
		bench_die("%s: %s", what, cell_error(call)->text);
}

static void *take(struct cell_call *call, size_t n, size_t size)
{
	void *memory = cell_arena_calloc(cell_arena(call), n, size);

	if (!memory)
		bench_die("no memory for a declaration");
	return memory;
}

static struct macro_declared declared_make(struct cell_call *call, const char *name,
					   enum account_shape shape)
{
	const struct table_column told[] = {
		{ .number = 1, .name = "id", .type = TABLE_COLUMN_TYPE_UINT64 },
		{ .number = 2, .name = "owner", .type = TABLE_COLUMN_TYPE_TEXT },
		{ .number = 3, .name = "city", .type = TABLE_COLUMN_TYPE_UINT32 },
		{ .number = 4, .name = "balance", .type = TABLE_COLUMN_TYPE_INT64 },
		{ .number = 5,
		  .name = "note",
		  .type = TABLE_COLUMN_TYPE_TEXT,
		  .nullable = true,
		  .fallback = shape == ACCOUNT_NOTE_FILLED ? "\"new\"" : "" },
	};
	static const uint32_t key_numbers[] = { 1 };
	static const uint32_t city_numbers[] = { 3 };
	static const struct table_index key = { .n_columns = 1,
						.columns = key_numbers,
						.unique = true };
	static const struct table_index city = { .name = "city",
						 .n_columns = 1,
						 .columns = city_numbers };
	const struct table_table table = {
		.store = ACCOUNT_STORE,
		.name = name,
		.n_columns = shape == ACCOUNT_PLAIN ? 4 : 5,
		.columns = told,
		.key = &key,
		.n_indexes = 1,
		.indexes = &city,
	};
	uint8_t *body = take(call, 1, table_table_type.bound(&table));
	uint8_t *digest = take(call, 1, DIGEST_BYTES);
	size_t len = (size_t)(table_table_type.encode(&table, body) - body);

	(void)crypto_generichash(digest, DIGEST_BYTES, body, len, NULL, 0);
	return (struct macro_declared){ .ns = "db",
					.name = name,
					.n_digest = DIGEST_BYTES,
					.digest = digest,
					.n_body = len,
					.body = body };
}

void account_provision(struct cell_call *call, struct cell_table *tables, size_t n,
		       enum account_shape shape)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct macro_declared *declared = take(call, n, sizeof *declared);
	const struct macro_provision_request request = { .program = ACCOUNT_STORE,
							 .n_declared = n,
							 .declared = declared };
	struct macro_provisioned answer;

	for (size_t i = 0; i < n; i++) {
		declared[i] = declared_make(call, tables[i].name, shape);
		tables[i].version = cell_load_u64(declared[i].digest);
	}
	account_must(call,
		     macro_provider_provision(cell_to(call, "celldb", 0), &request, &answer),
		     "provisioning");
	if (answer.status != 0)
		bench_die("provisioning: %s",
			  answer.n_diagnostics > 0 ? answer.diagnostics[0].text : "refused");
	cell_rewind(call, mark);
}
