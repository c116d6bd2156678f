/* A subject's entries, for `cell security export`. To forget them, the dead key is enough. */
#include "auditor.h"
#include "line.h"

#include <cell/internal/encode.h>
#include <cell/internal/holder.h>
#include <cell/internal/rfc3339.h>
#include <cell/personal.h>
#include <inttypes.h>
#include <stdio.h>

struct search {
	struct cell_call *call;
	const char *subject;
	int64_t forgotten_us;
	struct ops_held_record_sink *out;
};

static bool may_have(struct cell_bytes bytes, const char *subject)
{
	return bytes.len && memmem(bytes.at, bytes.len, subject, strlen(subject));
}

/* Of an entry about somebody else, only the subject's own sealed values count. */
static int argument_add(const struct search *search, const struct trail_argument *argument,
			bool is_about, struct ops_held_record *record)
{
	const struct cell_bytes sealed = { .at = argument->sealed,
					   .len = argument->n_sealed };
	struct ops_held_value value = held_text(argument->name, argument->value);
	struct cell_personal_label label;

	if (sealed.len) {
		is_about = cell_personal_peek(sealed, &label) &&
			   strcmp(label.subject, search->subject) == 0;
		value.form = OPS_HELD_VALUE_FORM_SEALED;
		value.n_value = sealed.len;
		value.value = sealed.at;
	}
	if (!is_about)
		return 0;
	value.name = cell_arena_printf(cell_arena(search->call), "arguments.%s", value.name);
	if (!value.name)
		return no_memory(cell_error_slot(search->call), "a name");
	return cell_append(search->call, record->n_values, record->values, value);
}

static int entry_send(const struct search *search, uint64_t number,
		      const struct trail_entry *entry)
{
	const bool is_about = strcmp(entry->subject, search->subject) == 0;
	char id[24], time[TEXT_TIME_SIZE];
	const struct ops_held_value values[] = {
		held_text("time", time_print(time, entry->time_us)),
		held_text("program", entry->program),
		held_text("action", entry->action),
		held_text("outcome", outcome_name(entry->outcome)),
	};
	struct ops_held_record record = { .place = "audit trail",
					  .id = id,
					  .n_values = sizeof values / sizeof *values,
					  .values = values };
	int err = 0;

	if (entry->time_us <= search->forgotten_us)
		return 0;
	(void)snprintf(id, sizeof id, "%" PRIu64, number);
	for (size_t i = 0; !err && i < entry->n_arguments; i++)
		err = argument_add(search, &entry->arguments[i], is_about, &record);
	if (err || (!is_about && record.values == values))
		return err;
	return ops_held_record_send(search->out, &record);
}

static int block_search(const struct search *search, struct cell_bytes bytes)
{
	struct cell_error *error = cell_error_slot(search->call);
	struct cell_arena *arena = cell_arena(search->call);
	struct audit_block block;
	int err = message_decode(arena, &audit_block_type, bytes, &block, error);

	for (size_t i = 0; !err && i < block.n_links; i++) {
		const struct audit_link *link = &block.links[i];
		const struct cell_bytes encoded = { .at = link->entry, .len = link->n_entry };
		struct trail_entry entry;

		if (may_have(encoded, search->subject))
			err = message_decode(arena, &trail_entry_type, encoded, &entry, error)
				      ?: entry_send(search, link->number, &entry);
	}
	return err;
}

static int find(struct cell_call *call, void *self, const struct ops_subject *in,
		struct ops_held_record_sink *out)
{
	const struct search search = { .call = call,
				       .subject = in->name,
				       .forgotten_us = in->forgotten_us,
				       .out = out };
	const struct cell_arena_mark mark = cell_mark(call);
	struct auditor *auditor = self;
	struct audit_page page = { 0 };
	int err = holder_check(call);

	if (err)
		return err;
	err = auditor->is_started ? spool_drain(auditor, call) : store_probe(call);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	do {
		err = store_read(call, &(struct audit_range){ .from = page.next }, &page);
		for (size_t i = 0; !err && i < page.n_blocks; i++)
			if (may_have(page.blocks[i], in->name))
				err = block_search(&search, page.blocks[i]);
		cell_rewind(call, mark);
	} while (!err && page.next);
	return err;
}

const struct ops_holder_handlers auditor_holder = { .find = find };
