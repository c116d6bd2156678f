#include "library.h"

#include "source.h"

#include <dlfcn.h>
#include <malloc.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const sqlite3_api_routines *sqlite3_api;
_Thread_local struct budget *budget_in_use;
/* What all budgets have beyond their safe bytes. So small queries share no cache line. */
static atomic_size_t all_bytes;
static char overflow[64];

/* ---- memory ---- */

static bool budget_allows(size_t more)
{
	size_t bytes = budget_in_use ? budget_in_use->bytes + more : 0;

	return bytes <= BUDGET_SAFE_BYTES ||
	       (bytes <= BUDGET_BYTES && all_bytes + more <= BUDGET_ALL_BYTES);
}

static size_t unsafe_bytes(const struct budget *budget)
{
	return budget->bytes > BUDGET_SAFE_BYTES ? budget->bytes - BUDGET_SAFE_BYTES : 0;
}

static void budget_count(struct budget *budget, size_t more, size_t less)
{
	size_t before;

	if (!budget)
		return;
	before = unsafe_bytes(budget);
	budget->bytes += more - less;
	if (unsafe_bytes(budget) != before)
		all_bytes += unsafe_bytes(budget) - before;
	if (budget->bytes > budget->peak_bytes)
		budget->peak_bytes = budget->bytes;
}

bool source_charge(size_t bytes)
{
	if (!budget_allows(bytes))
		return false;
	budget_in_use->charged_bytes += bytes;
	budget_count(budget_in_use, bytes, 0);
	return true;
}

void budget_settle(struct budget *budget)
{
	budget_count(budget, 0, budget->charged_bytes);
	/* Else each thread would keep the memory of its largest query. */
	if (budget->peak_bytes > BUDGET_BYTES / 8)
		(void)malloc_trim(0);
	budget->charged_bytes = budget->peak_bytes = 0;
}

static void *on_realloc(void *old, int size)
{
	size_t had = malloc_usable_size(old), wants = (size_t)size;
	void *bytes = wants <= had || budget_allows(wants - had) ? realloc(old, wants) : NULL;

	if (bytes)
		budget_count(budget_in_use, malloc_usable_size(bytes), had);
	return bytes;
}

static void *on_malloc(int size)
{
	void *bytes = budget_allows((size_t)size) ? malloc((size_t)size) : NULL;

	if (bytes)
		budget_count(budget_in_use, malloc_usable_size(bytes), 0);
	return bytes;
}

static void on_free(void *bytes)
{
	budget_count(budget_in_use, 0, malloc_usable_size(bytes));
	free(bytes);
}

static int on_size(void *bytes)
{
	return (int)malloc_usable_size(bytes);
}

static int on_roundup(int size)
{
	return (size + 7) & ~7;
}

static int on_init(void *)
{
	return SQLITE_OK;
}

/* ---- loading ---- */

static int on_first_open(sqlite3 *db, char **, const sqlite3_api_routines *api)
{
	sqlite3_api = api;
	(void)sqlite3_exec(db, "SELECT abs(-9223372036854775807 - 1)", NULL, NULL, NULL);
	(void)snprintf(overflow, sizeof overflow, "%s", sqlite3_errmsg(db));
	sqlite3_reset_auto_extension();
	/* Clear the error, or the open fails. */
	return sqlite3_exec(db, "", NULL, NULL, NULL);
}

static int load(struct cell_error *err)
{
	static const sqlite3_mem_methods memory = { on_malloc,        on_free,    on_realloc,
						    on_size,          on_roundup, on_init,
						    .xShutdown = NULL };
	void *library = dlopen("libsqlite3.so.0", RTLD_NOW);
	int (*config)(int, ...), (*extend)(typeof(on_first_open) *);
	int (*open)(const char *, sqlite3 **), (*version)(void);
	sqlite3 *db = NULL;

	if (!library)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "queries need the package libsqlite3-0: %s", dlerror());
	version = dlsym(library, "sqlite3_libversion_number");
	config = dlsym(library, "sqlite3_config");
	extend = dlsym(library, "sqlite3_auto_extension");
	open = dlsym(library, "sqlite3_open");
	/* By default each sort and subquery would begin with a cache of 20 pages. */
	if (version() < 3040000 || config(SQLITE_CONFIG_MALLOC, &memory) ||
	    config(SQLITE_CONFIG_PAGECACHE, NULL, 0, 0) ||
	    config(SQLITE_CONFIG_MEMSTATUS, 0) || config(SQLITE_CONFIG_MULTITHREAD) ||
	    extend(on_first_open) || open(":memory:", &db))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "queries need SQLite 3.40 or newer, with threads");
	return sqlite3_close(db);
}

int library_load(struct cell_error *err)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	int r;

	(void)pthread_mutex_lock(&lock);
	r = sqlite3_api ? 0 : load(err);
	(void)pthread_mutex_unlock(&lock);
	return r;
}

bool library_says_overflow(const char *message)
{
	return strcmp(message, overflow) == 0;
}
