#include "breakers.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <stdio.h>
#include <string.h>

#define LINE_FORMAT "%4s %-12.12s %-26.26s %-9.9s %8s %7s %8s"

/* Not in place, as both read the same bytes. */
static int reply_decode(void *message, const uint8_t *bytes, size_t len, unsigned,
			struct cell_arena *arena, struct cell_error *err)
{
	struct stats_reply *reply = message;

	return ops_stats_report_type.decode(&reply->report, bytes, len, 0, arena, err)
		       ?: resilience_report_type.decode(&reply->more, bytes, len, 0, arena,
							err);
}

struct cell_future stats_reply_start(struct cell_call *call)
{
	static const struct cell_message_type reply = { .name = "cell.ops.v1.StatsReport",
							.size = sizeof(struct stats_reply),
							.decode = reply_decode };
	static struct cell_method stats;

	for (size_t i = 0; !stats.name; i++)
		if (strcmp(ops_methods[i].name, "Stats") == 0)
			stats = ops_methods[i];
	stats.out = &reply;
	return cell_invoke_start(call, &ops_ref, &stats, &(struct common_empty){ 0 });
}

void breakers_clear(struct breakers *breakers)
{
	cell_arena_deinit(&breakers->arena);
	*breakers = (struct breakers){ 0 };
}

void breakers_add(struct breakers *breakers, const struct core_instance_info *instance,
		  const struct stats_reply *reply)
{
	struct cell_arena *arena = &breakers->arena;

	for (size_t i = 0; i < reply->more.n_breakers; i++) {
		const struct breaker_row made = { instance->instance,
						  cell_arena_strdup(arena, instance->cell),
						  message_clone(arena,
								&resilience_breaker_type,
								&reply->more.breakers[i]) };
		struct breaker_row *row =
			made.cell && made.breaker
				? array_push(arena, breakers->rows, breakers->n)
				: NULL;

		if (!row)
			return;
		*row = made;
		breakers->n_open += strcmp(made.breaker->state, "closed") != 0;
	}
}

void breakers_line(const struct breakers *breakers, size_t i, char *line, size_t size)
{
	char id[32], name[128], plain[128], state[32], numbers[3][OUT_NUMBER_SIZE];
	const struct resilience_breaker *it;

	if (i == breakers->n) {
		(void)snprintf(line, size, LINE_FORMAT, "ID", "CELL", "BREAKER", "STATE",
			       "FAILURES", "OPENED", "REFUSED");
		return;
	}
	it = breakers->rows[i].breaker;
	(void)snprintf(id, sizeof id, "%" PRIu64, breakers->rows[i].instance);
	(void)snprintf(name, sizeof name, it->is_client ? "to %s" : "%s()", it->name);
	(void)snprintf(line, size, LINE_FORMAT, id, breakers->rows[i].cell,
		       out_plain(plain, sizeof plain, name),
		       out_plain(state, sizeof state, it->state),
		       out_count(numbers[0], it->failures),
		       out_count(numbers[1], (double)it->opened),
		       out_count(numbers[2], (double)it->refused));
}

json_t *breakers_json(const struct breakers *breakers, uint64_t instance)
{
	json_t *all = json_array();

	for (size_t i = 0; i < breakers->n; i++) {
		const struct resilience_breaker *it = breakers->rows[i].breaker;

		if (breakers->rows[i].instance == instance)
			(void)json_array_append_new(
				all,
				json_pack("{s:s, s:b, s:s, s:I, s:I, s:I}", "name", it->name,
					  "is_client", it->is_client, "state", it->state,
					  "failures", (json_int_t)it->failures, "opened",
					  (json_int_t)it->opened, "refused",
					  (json_int_t)it->refused));
	}
	return all;
}
