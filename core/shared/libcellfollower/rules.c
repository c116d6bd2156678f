#include <cell/internal/follower_rules.h>

#include <cell/error.h>
#include <cell/internal/backoff.h>
#include <string.h>

#define FIRST_PAUSE_MS     10
#define CONSENSUS_PAUSE_MS 250
/* Each try may move a whole copy. */
#define SNAPSHOT_PAUSE_MS 2000
/* Meanwhile the lead moves away: consensus gives it only to nodes whose owner follows. */
#define COPY_PAUSE_MS 2000
#define LASTING_MS    5000

#define STEP_MS    3600000
#define FULL_BYTES ((uint64_t)16 << 20)

uint64_t follower_retry_pause(struct follower_retry *retry, enum follower_cause cause)
{
	if (cause == FOLLOWER_CAUSE_COPY)
		return COPY_PAUSE_MS;
	retry->pause_ms = backoff_next(retry->pause_ms, FIRST_PAUSE_MS,
				       cause == FOLLOWER_CAUSE_SNAPSHOT ? SNAPSHOT_PAUSE_MS
									: CONSENSUS_PAUSE_MS);
	return retry->pause_ms;
}

bool follower_retry_is_lasting(const struct follower_retry *retry, enum follower_cause cause,
			       uint64_t now_ms)
{
	return cause == FOLLOWER_CAUSE_COPY || now_ms >= retry->well_ms + LASTING_MS;
}

bool follower_trim_is_due(const struct follower_trim *trim, size_t keep_bytes,
			  uint64_t now_ms)
{
	return !trim->stepped_ms || trim->bytes >= keep_bytes ||
	       now_ms >= trim->stepped_ms + STEP_MS;
}

void follower_trim_step(struct follower_trim *trim, uint64_t durable, uint64_t now_ms)
{
	/* A snapshot may have released more. */
	if (trim->released < trim->next)
		trim->released = trim->next;
	trim->next = durable;
	trim->stepped_ms = now_ms;
	trim->bytes = 0;
	trim->must_send = true;
}

bool follower_room_is_full(uint64_t room_bytes)
{
	return room_bytes < FULL_BYTES;
}

/* An older consensus takes no reports. */
bool follower_room_must_report(bool is_full, int status)
{
	return is_full || (status < 0 && status != CELL_UNIMPLEMENTED);
}

bool follower_gap_needs_snapshot(uint64_t gap, uint64_t stored, bool needs_last_entry)
{
	return stored < gap || (stored == gap && needs_last_entry);
}

const char *follower_next_source(const struct follower_place *place, const char *self,
				 const char *last)
{
	size_t first = 0;

	if (!*last && *place->leader && strcmp(place->leader, self) != 0)
		return place->leader;
	for (size_t i = 0; i < place->n_holders; i++)
		if (strcmp(place->holders[i], last) == 0)
			first = i + 1;
	for (size_t i = 0; i < place->n_holders; i++) {
		const char *node = place->holders[(first + i) % place->n_holders];

		if (strcmp(node, self) != 0)
			return node;
	}
	return NULL;
}
