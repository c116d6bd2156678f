/* The program's buckets. The host has the library that blob::bucket links into a C program.
 */
#include "../../../runtime/libcell/call/describe.h"
#include "../../../runtime/table-client/own.h"
#include "inside.h"

#include <cell/blob.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <cell/internal/own_error.h>
#include <sodium.h>

#include <blob.cell.h>

#define BLOB_CELL "blob"

/* It lives in the arena of the assist. */
struct held_bucket {
	struct held_bucket *next;
	struct cell_blob_bucket bucket;
	struct cell_provision provision;
	uint8_t digest[32];
	bool is_declared;
};

static struct held_bucket *held_named(const struct assist *assist, const char *name)
{
	struct held_bucket *held = assist->buckets;

	while (held && strcmp(held->bucket.name, name) != 0)
		held = held->next;
	return held;
}

/* ---- declarations ---- */

/* The texts of N VALUES in ARENA, ended by NULL. NULL without memory. */
static const char *const *cells_copy(const struct assist_value *values, size_t n,
				     struct cell_arena *arena)
{
	const char **cells = cell_arena_calloc(arena, n + 1, sizeof *cells);

	for (size_t i = 0; cells && i < n; i++) {
		cells[i] = cell_arena_strdup(arena, values[i].text);
		if (!cells[i])
			return NULL;
	}
	return cells;
}

/* The bucket of IN, with the declaration that the macro makes. NULL without memory. */
static struct held_bucket *held_new(const struct assist_step *in, struct cell_arena *arena)
{
	struct held_bucket *held = cell_arena_calloc(arena, 1, sizeof *held);
	const struct blob_bucket told = { .name = cell_arena_strdup(arena, in->name),
					  .max_bytes = (uint64_t)in->number,
					  .n_readers = in->n_values,
					  .readers =
						  cells_copy(in->values, in->n_values, arena),
					  .n_writers = in->n_to,
					  .writers = cells_copy(in->to, in->n_to, arena) };
	const char *of = cell_arena_strdup(arena, in->text);
	const char *title = cell_arena_printf(arena, "bucket %s", in->name);
	struct cell_bytes body;

	if (!held || !told.name || !told.readers || !told.writers || !of || !title)
		return NULL;
	body = message_encode(arena, &blob_bucket_type, &told);
	if (!body.at)
		return NULL;
	(void)crypto_generichash(held->digest, sizeof held->digest, body.at, body.len, NULL,
				 0);
	held->bucket = (struct cell_blob_bucket){ .name = told.name,
						  .of = *of ? of : NULL,
						  .max_bytes = told.max_bytes,
						  .readers = told.readers,
						  .writers = told.writers };
	held->provision = (struct cell_provision){
		.linked = { CELL_LINKED_PROVISION, sizeof held->provision },
		.ns = BLOB_CELL,
		.cell = BLOB_CELL,
		.name = title,
		.digest = held->digest,
		.body = body.at,
		.body_len = body.len,
	};
	return held;
}

static int cell_check(const struct step *step, const char *cell)
{
	if (cell_name_is_valid(cell))
		return 0;
	return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
			   "bucket %.40s: '%.63s' is no name of a cell", step->in->name,
			   cell);
}

/* The cell blob checks the name. */
static int arguments_check(const struct step *step)
{
	const struct assist_step *in = step->in;
	int r = 0;

	if (in->number < 0)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "bucket %.40s: its largest size is negative", in->name);
	if (*in->text && (in->number || in->n_values || in->n_to))
		return cell_refuse(
			step->call, CELL_INVALID_ARGUMENT,
			"bucket %.40s: only %.63s can give its bucket other arguments",
			in->name, in->text);
	if (*in->text)
		return cell_check(step, in->text);
	for (size_t i = 0; r == 0 && i < in->n_values; i++)
		r = cell_check(step, in->values[i].text);
	for (size_t i = 0; r == 0 && i < in->n_to; i++)
		r = cell_check(step, in->to[i].text);
	return r;
}

static int repeat_check(const struct step *step, const struct held_bucket *known)
{
	const struct held_bucket *again = held_new(step->in, cell_arena(step->call));

	if (!again)
		return no_memory(cell_error_slot(step->call), "a bucket");
	if (memcmp(known->digest, again->digest, sizeof known->digest) == 0 &&
	    strcmp(known->bucket.of ?: "", step->in->text) == 0)
		return 0;
	return cell_refuse(step->call, CELL_ALREADY_EXISTS,
			   "the program has two different buckets with the name %.40s",
			   step->in->name);
}

int step_bucket(const struct step *step)
{
	struct assist *assist = step->assist;
	struct held_bucket *held = held_named(assist, step->in->name);
	int r = arguments_check(step);

	if (r < 0)
		return r;
	if (held)
		return repeat_check(step, held);
	/* Each start and each deploy would take such a bucket for a removed one. */
	if (assist->host->is_registered && !*step->in->text)
		return call_refuse(step->call, CELL_FAILED_PRECONDITION,
				   "the bucket %.40s must be declared before the cell serves",
				   step->in->name);
	if (assist->n_buckets == ASSIST_BUCKETS_MAX)
		return cell_refuse(step->call, CELL_RESOURCE_EXHAUSTED,
				   "a program may have %d buckets", ASSIST_BUCKETS_MAX);
	held = held_new(step->in, &assist->arena);
	if (!held)
		return no_memory(cell_error_slot(step->call), "a bucket");
	held->is_declared = held->bucket.of != NULL;
	held->next = assist->buckets;
	assist->buckets = held;
	assist->n_buckets++;
	if (!held->bucket.of)
		assist->hint.place = CELL_OWN_PREFER_RAFT;
	return 0;
}

/* The cell blob closes each bucket that is not among the records. So it gets all at once. */
static int own_provision(const struct held_bucket *first, struct cell_call *call)
{
	const struct cell_linked **records = NULL;
	size_t n = 0;

	for (const struct held_bucket *held = first; held; held = held->next) {
		if (held->bucket.of)
			continue;
		if (!array_push(cell_arena(call), records, n))
			return no_memory(cell_error_slot(call), "the buckets");
		records[n - 1] = &held->provision.linked;
	}
	return provision_all(call, records, n);
}

int buckets_declare(struct assist *assist, struct cell_call *call)
{
	struct held_bucket *const first = assist->buckets, *held = first;
	const struct cell_table *names;
	int r;

	while (held && held->is_declared)
		held = held->next;
	if (!held || describe_is_wanted())
		return 0;
	/* The library would look for the program's tables in the host's own records. */
	r = own_provision(first, call)
		    ?: cell_own_table_in(call, assist->records, records_end(assist),
					 &cell_blob_table, &names);
	for (; r == 0 && held; held = held->next) {
		r = cell_blob_attach(call, &held->bucket, NULL);
		held->is_declared |= r == 0;
	}
	return r;
}

int buckets_describe(struct assist *assist, struct cell_call *call)
{
	struct home home;
	int r;

	if (assist->hint.place == CELL_OWN_ANYWHERE)
		return 0;
	r = home_find(call, assist->records, records_end(assist), &home);
	if (r == 0 && home_describe(&home) != CELL_OWN_ANYWHERE)
		r = describe_own_place(call, home_describe(&home), home.place.engine->name);
	for (const struct held_bucket *held = assist->buckets; r == 0 && held;
	     held = held->next)
		if (!held->bucket.of)
			r = describe_provision(call, &held->provision);
	return r;
}

const struct cell_blob_bucket *step_find_bucket(const struct step *step)
{
	const struct held_bucket *held = held_named(step->assist, step->in->name);

	if (held && held->is_declared)
		return &held->bucket;
	(void)call_refuse(step->call, CELL_FAILED_PRECONDITION,
			  "the program has not declared the bucket %.40s", step->in->name);
	return NULL;
}
