/* Finds the program's linked records, and checks them against its stored events. */
#include "inside.h"

#include "events.cell.h"

#include <cell/facts.h>
#include <cell/memo.h>
#include <cell/origin.h>
#include <link.h>
#include <stdlib.h>

#define DECLARE_MS 4000

static const struct cell_own_table own = EVENTS_TABLE;

int cell_events_table(struct cell_call *call, const struct cell_table **ret_table)
{
	return cell_own_table(call, &own, ret_table);
}

/* --- the fingerprint of snapshots ------------------------------------------------------ */

/*
 * The next 8 of LEN bytes. AddressSanitizer forbids the gaps between constants, also to
 * memcpy(), so this must not become a call of it.
 */
__attribute__((no_sanitize_address)) static uint64_t word_read(const volatile uint8_t *bytes, size_t len)
{
	uint64_t word = 0;

	for (size_t i = 0; i < len && i < sizeof word; i++)
		((uint8_t *)&word)[i] = bytes[i];
	return word;
}

static uint64_t hash_add(uint64_t hash, const void *bytes, size_t len)
{
	for (size_t i = 0; i < len; i += 8) {
		const uint64_t word = word_read((const uint8_t *)bytes + i, len - i);

		hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
		hash ^= hash >> 32;
	}
	return hash;
}

static bool has_build_id(const struct dl_phdr_info *info)
{
	const struct {
		ElfW(Word) type;
		char name[sizeof ELF_NOTE_GNU];
	} note = { .type = NT_GNU_BUILD_ID, .name = ELF_NOTE_GNU };

	for (const ElfW(Phdr) *it = info->dlpi_phdr; it < info->dlpi_phdr + info->dlpi_phnum; it++)
		if (it->p_type == PT_NOTE &&
		    memmem((const void *)(info->dlpi_addr + it->p_vaddr), /* NOLINT */
			   it->p_memsz, &note, sizeof note))
			return true;
	return false;
}

/*
 * Hash the code and constants of the object that has our table. They include its build id.
 * Without one, they miss the first values of variables.
 */
static int on_object(struct dl_phdr_info *info, size_t size, void *userdata)
{
	uint64_t *hash = userdata;
	bool is_ours = false;

	(void)size;
	for (const ElfW(Phdr) *it = info->dlpi_phdr; it < info->dlpi_phdr + info->dlpi_phnum;
	     it++)
		is_ours |= it->p_type == PT_LOAD &&
			   (uintptr_t)&own - (info->dlpi_addr + it->p_vaddr) < it->p_memsz;
	for (const ElfW(Phdr) *it = info->dlpi_phdr;
	     is_ours && it < info->dlpi_phdr + info->dlpi_phnum; it++)
		if (it->p_type == PT_LOAD && (it->p_flags & (PF_R | PF_W)) == PF_R)
			*hash = hash_add(*hash,
					 (const void *)(info->dlpi_addr +
							it->p_vaddr), /* NOLINT */
					 it->p_filesz);
	if (is_ours && !has_build_id(info)) {
		uint8_t id[CELL_DIGEST_BYTES];

		cell_program_id(id);
		*hash = hash_add(*hash, id, sizeof id);
	}
	return is_ours;
}

static uint64_t shape_hash(uint64_t hash, const struct cell_message_type *type,
			   unsigned depth)
{
	const char *shape = type->shape ?: "";
	size_t n = 0;

	hash = hash_add(hash, shape, strlen(shape) + 1);
	for (const char *at = shape; depth && type->parts && (at = strstr(at, " message "));
	     at++)
		hash = shape_hash(hash, type->parts[n++], depth - 1);
	return hash;
}

/*
 * An apply may call anything, so only a promise of its author lets snapshots outlast a build.
 */
static int64_t fingerprint_of(const struct cell_aggregate *aggregate)
{
	uint64_t hash = shape_hash(aggregate->revision, aggregate->type, 4);

	if (!aggregate->revision)
		(void)dl_iterate_phdr(on_object, &hash);
	return (int64_t)(hash >> 1);
}

/* --- aggregates and their applies ------------------------------------------------------ */

struct process {
	struct known *known;
	bool has_started;
};

static void process_end(void *state)
{
	struct process *process = state;

	for (struct known *known; (known = process->known); free(known))
		process->known = known->next;
}

static const struct cell_slot process_slot = { .size = sizeof(struct process),
					       .is_shared = true,
					       .on_end = process_end };

static const struct cell_aggregate *aggregate_find(const char *name)
{
	const struct cell_linked *const *at = NULL;
	const struct cell_aggregate *aggregate;

	while ((aggregate = record_next(&at, CELL_LINKED_AGGREGATE)) &&
	       strcmp(aggregate->name, name) != 0)
		continue;
	return aggregate;
}

struct known *cell_events_known(struct cell_call *call, const char *name)
{
	struct process *process = cell_slot_get(call, &process_slot);
	const size_t n_records = (size_t)(__stop_cell_linked - __start_cell_linked);
	struct known *known = process ? process->known : NULL;
	const struct cell_linked *const *at = NULL;
	const struct cell_aggregate *aggregate;

	while (known && strcmp(known->aggregate->name, name) != 0)
		known = known->next;
	if (known || !process)
		return known;
	aggregate = aggregate_find(name);
	if (!aggregate || !aggregate->type) {
		(void)cell_refuse(call, CELL_NOT_FOUND, "the program has no aggregate '%s'",
				  name);
		return NULL;
	}
	known = calloc(1, sizeof *known + n_records * sizeof *known->applies);
	if (!known) {
		(void)cell_refuse(call, -ENOMEM, "no memory for the aggregate %s", name);
		return NULL;
	}
	*known = (struct known){ process->known, aggregate, fingerprint_of(aggregate), 0 };
	for (const struct cell_apply *apply; (apply = record_next(&at, CELL_LINKED_APPLY));)
		if (strcmp(apply->aggregate->name, name) == 0)
			known->applies[known->n++].apply = apply;
	return process->known = known;
}

struct known_apply *cell_events_apply(struct cell_call *call, struct known *known,
				      const char *type)
{
	for (size_t i = 0; i < known->n; i++)
		if (strcmp(known->applies[i].apply->name, type) == 0)
			return &known->applies[i];
	(void)cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
			     ROWS_NO_APPLY_TEXT, known->aggregate->name, type, type);
	return NULL;
}

/* --- the start ------------------------------------------------------------------------- */

/* The field at *SHAPE, which is as "1 uint64 id; 2 string name". *SHAPE moves behind it. */
static unsigned long field_next(const char **shape, const char **ret_name, size_t *ret_len)
{
	const char *end = *shape + strcspn(*shape, ";"), *name = end;
	const unsigned long number = strtoul(*shape, NULL, 10);

	while (name > *shape && name[-1] != ' ')
		name--;
	*ret_name = name;
	*ret_len = (size_t)(end - name);
	*shape = end + strspn(end, "; ");
	return number;
}

/* A struct that is renamed, or has lost its lock, is numbered anew. */
static int numbers_check(struct cell_call *call, const struct events_row *stored,
			 const struct cell_apply *apply)
{
	for (const char *then = stored->type; *then;) {
		const char *name, *other;
		size_t len, other_len;
		const unsigned long number = field_next(&then, &name, &len);

		for (const char *now = apply->type->shape; *now;)
			if (field_next(&now, &other, &other_len) != number &&
			    other_len == len && memcmp(other, name, len) == 0)
				return cell_refuse_as(
					call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
					"the stored events '%s' have '%.*s' as field %lu; "
					"give that member cell::field(%lu)",
					stored->id, (int)len, name, number, number);
	}
	return 0;
}

static int stored_check(struct cell_call *call, const struct events_row *stored)
{
	const struct cell_aggregate *aggregate = aggregate_find(stored->name);
	struct known *known;
	struct known_apply *found;

	if (!aggregate)
		return cell_refuse_as(
			call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
			"events of the aggregate '%s' are stored; after a rename write "
			"events::aggregate(name = \"%s\"), else [[events::retired(\"%s\")]];",
			stored->name, stored->name, stored->name);
	if (!aggregate->type)
		return 0;
	known = cell_events_known(call, stored->name);
	found = known ? cell_events_apply(call, known, stored->id) : NULL;
	return found ? numbers_check(call, stored, found->apply) : cell_error(call)->code;
}

static int types_check(struct cell_call *call, const struct cell_table *table)
{
	struct cell_cursor cursor =
		rows_like(call, table, &(struct events_row){ .kind = ROW_TYPE }, 1);
	const struct events_row *row;
	int r = 0, ended;

	while (r == 0 && (row = cell_cursor_next(&cursor)))
		r = stored_check(call, row);
	ended = cell_cursor_end(&cursor);
	return r ?: ended;
}

/* Of two applies for one name, one would never run. */
static int applies_check(struct cell_call *call)
{
	const struct cell_linked *const *at = NULL;

	for (const struct cell_apply *apply; (apply = record_next(&at, CELL_LINKED_APPLY));) {
		struct known *known = cell_events_known(call, apply->aggregate->name);

		if (!known)
			return cell_error(call)->code;
		if (cell_events_apply(call, known, apply->name)->apply != apply)
			return cell_refuse(call, CELL_ALREADY_EXISTS,
					   "%s has two applies for the event '%s'",
					   apply->aggregate->name, apply->name);
	}
	return 0;
}

static void rebuild_task(struct cell_call *call, void *userdata)
{
	const struct cell_projection *projection = userdata;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	int r;

	/* The next start does it, if this instance must end first. */
	cell_idle_begin(call);
	r = cell_events_rebuild(call, projection, &(struct events_rebuilt){ 0 });
	cell_idle_end(call);
	if (r == 0 || r == CELL_ALREADY_EXISTS || r == CELL_CANCELLED)
		return;
	cell_log(CELL_LOG_ERR, "events", "rebuild_failed", "projection=%s reason=\"%s\"",
		 projection->name,
		 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	cell_set_health(call, cell_arena_printf(cell_arena(call),
						"the projection %s lacks events: %s",
						projection->name, cell_error(call)->text));
}

static bool is_replicated(const struct cell_table *table)
{
	return table->columns[0].flags & CELL_COLUMN_HAS_LEADER;
}

static int events_exist(struct cell_call *call, const struct cell_table *table,
			const char *aggregate, bool *ret_exist)
{
	struct cell_cursor types =
		rows_like(call, table, &(struct events_row){ ROW_TYPE, .name = aggregate },
			  2);

	*ret_exist = cell_cursor_next(&types);
	return cell_cursor_end(&types);
}

/* Before the first event, no node has a message of the topic. So its log may still change. */
static int topic_start(struct cell_call *call, const struct cell_table *table,
		       const struct cell_aggregate *aggregate)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	bool has_events;
	int r;

	if (!aggregate->type || !is_replicated(table))
		return 0;
	r = events_exist(call, table, aggregate->name, &has_events);
	if (r < 0 || has_events)
		return r;
	if (cell_topic_prefer_raft(cell_within_ms(call, DECLARE_MS), aggregate->topic) < 0)
		cell_log(CELL_LOG_WARN, "events", "topic_not_replicated",
			 "topic=%s reason=\"%s\"", aggregate->topic,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	return 0;
}

static bool may_be_on_other_nodes(const struct cell_table *table)
{
	const struct cell_method shipped = { .flags = CELL_METHOD_SHIPPED };
	const char *features = cell_fact(table->ref->cell, &shipped, "tables", "features");

	/* An older libcell knows no features. */
	return is_replicated(table) || !features || strstr(features, "same-rows");
}

/*
 * A new projection lacks the events that its topic has dropped. A broken swap must end, too.
 */
static int projection_start(struct cell_call *call, const struct cell_table *table,
			    const struct cell_projection *projection)
{
	struct events_row control = { ROW_CONTROL, projection->name, .id = "" };
	void *userdata = (void *)(uintptr_t)projection; /* NOLINT */
	bool has_events;
	int r = events_exist(call, table, projection->aggregate, &has_events)
			?: cell_events_get(call, table, &control);

	if (r == 0 && !cell_events_known(call, projection->aggregate))
		return cell_wrap(cell_error_slot(call), CELL_FAILED_PRECONDITION,
				 "the projection %s", projection->name);
	if (r == 0 && may_be_on_other_nodes(table))
		r = cell_spawn_task(call, cell_events_sweep_task, userdata);
	if (r < 0 || (control.number && control.builder >= 0))
		return r;
	if (has_events)
		return cell_spawn_task(call, rebuild_task, userdata);
	control.number = 1;
	r = cell_table_put(call, table, &control);
	return r == CELL_ABORTED ? 0 : r;
}

int cell_events_start(struct cell_call *call, void *self)
{
	struct process *process = cell_slot_get(call, &process_slot);
	const struct cell_linked *const *at = NULL;
	const struct cell_projection *projection;
	const struct cell_aggregate *aggregate;
	const struct cell_table *table;
	int r;

	(void)self;
	if (!process || process->has_started)
		return process ? 0 : -ENOMEM;
	process->has_started = true;
	r = applies_check(call) ?: cell_events_table(call, &table) ?: types_check(call, table);
	/* The rest is for the cell alone, and not for a service that stands in for it. */
	if (r < 0 || cell_call_peer(call)->is_outside)
		return r;
	while (r == 0 && (aggregate = record_next(&at, CELL_LINKED_AGGREGATE)))
		r = topic_start(call, table, aggregate);
	at = NULL;
	while (r == 0 && (projection = record_next(&at, CELL_LINKED_PROJECTION)))
		r = projection_start(call, table, projection);
	return r ?: cell_events_serve(call);
}
