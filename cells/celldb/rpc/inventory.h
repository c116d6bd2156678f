/* `count`, `drop` and `list` of struct rules_engine. SELF is the struct celldb. */
#pragma once

#include <cell/internal/table/rules.h>

struct celldb;
struct celldb_table_list;

/* All tables of STORE that have MODE. CELL_UNAVAILABLE if one waits for its region. */
int celldb_store_list(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		      const char *store, struct celldb_table_list *ret_list);

int celldb_table_count(struct cell_call *call, void *self, enum table_mode mode,
		       const char *store, const char *name, struct rules_count *ret);
int celldb_table_drop(struct cell_call *call, void *self, enum table_mode mode,
		      const char *store, const char *name, bool only_empty);
int celldb_table_list(struct cell_call *call, void *self, enum table_mode mode,
		      const char *store, const char *const **ret, size_t *ret_n);
