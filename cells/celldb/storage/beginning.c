#include "beginning.h"

/* A full batch of ../move/rows.c has at least one of these, also as it is stored. */
#define FULL_ROWS  4096
#define FULL_BYTES (256 * 1024)

void beginning_step(struct beginning *beginning, uint64_t commit,
		    const struct record_change *change)
{
	const bool is_full =
		beginning->n_rows >= FULL_ROWS || beginning->n_bytes >= FULL_BYTES;

	if (beginning->first_us && commit != beginning->commit && !is_full)
		beginning->is_over = true;
	if (beginning->is_over)
		return;
	if (commit != beginning->commit)
		*beginning =
			(struct beginning){ .first_us = beginning->first_us ?: change->at_us,
					    .commit = commit,
					    .earlier_us = beginning->at_us };
	if (change->before.at) {
		beginning->at_us = beginning->earlier_us;
		beginning->is_over = true;
		return;
	}
	beginning->at_us = change->at_us;
	beginning->n_rows++;
	beginning->n_bytes += change->key.len + change->after.len;
}
