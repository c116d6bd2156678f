/*
 * Nodes that share a server have a key file each. One with the wrong keys must write no
 * encrypted value, and must say so. The server has a mark of the last new key. Before the
 * first one, only the rows can tell.
 */
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/table/seal.h>
#include <core.cell.h>
#include <sodium.h>

/* No store has this name. Its mark is "NUMBER PRINT NODE", with the key's print in hex. */
#define KEY_MARK    "/key"
#define FRESH_MS    1000
#define SAMPLE_ROWS 16
#define REMEDY_TEXT                                                                          \
	"run `cell %s add-keys FILE` here, with a copy of the file keys in the state "       \
	"folder of %s on %.40s"

/* ---- the mark ---- */

int driver_keys_mark(struct driver_session *s)
{
	const struct seal_name name = seal_in_use(s->driver->seal);
	char print[2 * SEAL_PRINT_BYTES + 1];
	struct core_node_status status;
	const char *mark;
	int r;

	if (!s->driver->ops->marks)
		return 0;
	r = core_status(s->call, &status);
	if (r)
		return r;
	(void)sodium_bin2hex(print, sizeof print, name.print, sizeof name.print);
	mark = cell_arena_printf(cell_arena(s->call), "%u %s %s", name.number, print,
				 status.node);
	if (!mark)
		return no_memory(cell_error_slot(s->call), "a name");
	return s->driver->ops->marks->put(s, KEY_MARK, mark);
}

/* Returns the node's name; or NULL if MARK makes no sense. */
static const char *mark_parse(const char *mark, struct seal_name *ret)
{
	char *print;
	const char *end;

	*ret = (struct seal_name){ .number = (uint32_t)strtoul(mark, &print, 10) };
	if (*print++ != ' ' || sodium_hex2bin(ret->print, sizeof ret->print, print,
					      strcspn(print, " "), NULL, NULL, &end) != 0)
		return NULL;
	return *end == ' ' ? end + 1 : NULL;
}

int driver_keys_check_mark(struct driver_session *s)
{
	struct driver *driver = s->driver;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const char *cell = driver->provider.cell, *mark = NULL, *node = NULL;
	struct seal_name name;
	int r;

	if (!driver->ops->marks || now_ms < driver->key_fits_until_ms)
		return 0;
	r = driver->ops->marks->get(s, KEY_MARK, &mark);
	if (r)
		return r;
	if (mark)
		node = mark_parse(mark, &name);
	if (node && !seal_find(driver->seal, &name))
		return cell_refuse(
			s->call, CELL_FAILED_PRECONDITION,
			"this node lacks key %u of the encrypted columns; " REMEDY_TEXT,
			name.number, cell, cell, node);
	driver->key_fits_until_ms = now_ms + FRESH_MS;
	return 0;
}

/* ---- the rows ---- */

struct sample {
	struct driver_sink sink;
	struct driver_env env;
	const struct driver_view *view;
	size_t n_rows, n_failed;
	bool has_opened;
};

static bool has_sealed(const struct driver_view *view, const struct value *values)
{
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (view->columns[i].told->encrypted && values[i].kind != VALUE_NULL)
			return true;
	return false;
}

static int sample_take(struct driver_sink *sink, const struct driver_row *rows, size_t n)
{
	struct sample *sample = cell_container_of(sink, struct sample, sink);

	sample->n_rows += n;
	for (size_t i = 0; i < n; i++) {
		struct value *plain;
		int r;

		if (!has_sealed(sample->view, rows[i].values))
			continue;
		r = driver_row_unseal(&sample->env, sample->view, rows[i].values, &plain);
		if (r == -ENOMEM)
			return r;
		if (r)
			sample->n_failed++;
		else
			sample->has_opened = true;
	}
	return 0;
}

/* One row that opens is enough: the others may be damaged. */
static int rows_check(struct driver_session *s, struct driver_view *view)
{
	const struct driver_scan scan = { .view = view,
					  .key = view->schema->keys,
					  .limit = SAMPLE_ROWS };
	struct sample sample = { .sink.take = sample_take,
				 .env = driver_env_of(s->call, s->driver),
				 .view = view };
	const char *cell = s->driver->provider.cell;
	int r = s->driver->ops->scan(s, &scan, &sample.sink);

	if (r == CELL_UNAVAILABLE)
		return r;
	/* The table may have changed. The commit finds that out, and gets a new view. */
	if (r)
		return 0;
	if (sample.n_failed && !sample.has_opened)
		return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
				   "this node's keys do not open %.40s; " REMEDY_TEXT,
				   view->name, cell, cell, "a node that reads the table");
	view->keys_fit = sample.has_opened || sample.n_rows == SAMPLE_ROWS;
	return 0;
}

int driver_keys_check(struct driver_session *s, struct driver_view *view)
{
	int r;

	if (!s->driver->ops->marks || !view->now->has_encrypted)
		return 0;
	r = driver_keys_check_mark(s);
	if (r || view->now->keys_fit)
		return r;
	return rows_check(s, view->now);
}

bool driver_has_encrypted(const struct table_table *table)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (table->columns[i].encrypted)
			return true;
	return false;
}

void driver_keys_watch(struct driver_session *s, const struct table_table *table)
{
	const struct table_table_ref ref = { .store = table->store, .name = table->name };
	DRIVER_VIEW *view = NULL;

	if (s->driver->ops->marks && driver_has_encrypted(table) &&
	    driver_view_find(s, &ref, &view) == 0)
		driver_hurry(s->driver);
}

/* Only tables that this node has used count. Another node may have some with its own keys. */
const char *driver_keys_trouble(struct cell_call *call, struct driver *driver)
{
	DRIVER_SESSION s = { .call = call, .driver = driver, .is_passive = true };
	struct driver_view *cached;
	int r;

	if (!driver->ops->marks || driver_open(&s))
		return NULL;
	r = driver_keys_check_mark(&s);
	for (size_t i = 0; !r && (cached = driver_encrypted(driver, i)); i++) {
		DRIVER_VIEW *view = driver_view_ref(cached);

		r = driver_keys_check(&s, view);
		if (!r && view->has_unopened)
			r = cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"this node could not open a value of %.40s: it is damaged, "
				"or its writer has other keys; see cell-keys(5)",
				view->name);
	}
	if (r != CELL_FAILED_PRECONDITION)
		return NULL;
	return cell_arena_strdup(cell_arena(call), cell_error(call)->text);
}
