/* Records what each instance has declared. Instances outlive their engine, so it is a file.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/macro.h>
#include <core.cell.h>
#include <string.h>

/* Some 10,000 declarations. The loop waits while the file is copied. */
#define FILE_BYTES_MAX (4 << 20)

static const char *starts_path(struct cell_call *call)
{
	return cell_arena_printf(cell_arena(call), "%s/running", cell_state_folder()) ?: "";
}

/* A power cut may damage the file, but also ends all its instances. */
static struct running_tables starts_load(struct cell_call *call)
{
	struct cell_arena *arena = cell_arena(call);
	struct running_tables all;
	char *bytes;
	size_t len;

	if (path_read(starts_path(call), FILE_BYTES_MAX, arena, &bytes, &len, NULL) < 0 ||
	    running_tables_type.decode(&all, (uint8_t *)bytes, len, 0, arena, NULL) < 0)
		return (struct running_tables){ 0 };
	return all;
}

static int starts_save(struct cell_call *call, const struct running_tables *all)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &running_tables_type, all);

	if (!bytes.at || bytes.len >= FILE_BYTES_MAX)
		return -ENOMEM;
	return path_put(starts_path(call), bytes.at, bytes.len, 0600, PUT_ONLY_WRITER);
}

/* All pages as one. */
static int instances_read(struct cell_call *call, struct core_instance_page *all)
{
	struct core_list_request in = { 0 };
	struct core_instance_page page = { .more = true };
	int r = 0;

	while (r == 0 && page.more) {
		r = core_list_instances(call, &in, &page);
		for (size_t i = 0; r == 0 && i < page.n_instances; i++) {
			in.after = page.instances[i].instance;
			if (page.instances[i].state <= CORE_INSTANCE_STATE_DRAINING)
				r = cell_append(call, all->n_instances, all->instances,
						page.instances[i]);
		}
	}
	return r;
}

static const struct core_instance_info *instance_find(const struct core_instance_page *all,
						      uint64_t id)
{
	for (size_t i = 0; i < all->n_instances; i++)
		if (all->instances[i].instance == id)
			return &all->instances[i];
	return NULL;
}

/* It reads the file after its last wait, so the caller may replace that. */
static int starts_read(struct cell_call *call, struct core_instance_page *instances,
		       struct running_tables *ret)
{
	const uint64_t asked_ms = clock_ms(CLOCK_MONOTONIC);
	int r = instances_read(call, instances);
	const struct running_tables all = starts_load(call);

	*ret = (struct running_tables){ 0 };
	for (size_t i = 0; r == 0 && i < all.n_tables; i++) {
		const struct running_table *table = &all.tables[i];
		const struct core_instance_info *info =
			instance_find(instances, table->instance);

		if (!info || strcmp(info->cell, table->program) != 0)
			continue;
		/* Each start of the node uses the same ids. */
		if (table->at_ms + info->started_ms_ago + 1 >= asked_ms &&
		    table->at_ms <= clock_ms(CLOCK_MONOTONIC))
			r = cell_append(call, ret->n_tables, ret->tables, *table);
	}
	return r;
}

int rules_starts_read(struct cell_call *call, struct running_tables *ret)
{
	return starts_read(call, &(struct core_instance_page){ 0 }, ret);
}

static bool starts_have(const struct running_tables *all, const struct running_table *table)
{
	for (size_t i = 0; i < all->n_tables; i++) {
		const struct running_table *it = &all->tables[i];

		if (it->instance == table->instance && it->n_body == table->n_body &&
		    memcmp(it->body, table->body, it->n_body) == 0)
			return true;
	}
	return false;
}

static int starts_add(struct cell_call *call, const struct macro_declared *const *declared,
		      size_t n)
{
	struct core_instance_page instances = { 0 };
	struct running_tables all;
	int r = starts_read(call, &instances, &all);
	const struct core_instance_info *info =
		instance_find(&instances, cell_call_peer(call)->instance);

	if (r < 0 || !info)
		return r;
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct running_table table = { .program = cell_call_peer(call)->cell,
						     .instance = info->instance,
						     .at_ms = clock_ms(CLOCK_MONOTONIC),
						     .body = declared[i]->body,
						     .n_body = declared[i]->n_body };

		if (!starts_have(&all, &table))
			r = cell_append(call, all.n_tables, all.tables, table);
	}
	return r ?: starts_save(call, &all);
}

void rules_note_start(struct cell_macro_work *work)
{
	struct cell_call *call = cell_macro_call(work);
	const struct cell_peer *peer = cell_call_peer(call);
	size_t n;
	const struct macro_declared *const *declared = cell_provision_together(work, &n);
	int r;

	if (peer->is_outside || !peer->instance || !cell_state_folder() ||
	    facts_of_caller(call))
		return;
	r = starts_add(call, declared, n);
	if (r < 0)
		cell_log(CELL_LOG_WARN, "table", "start_not_recorded", "of=%s status=%s",
			 peer->cell, cell_status_name(r));
}
