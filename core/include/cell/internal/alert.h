/* What cell alert and the cells agree on: see cell-alert(1) and proto/alert.proto. */
#pragma once

#include <alert.cell.h>
#include <string.h>

/* No cell has this name. Only the owner writes the setting. */
#define ALERT_SETTING "alert"
/* This cell follows it. */
#define ALERT_KEEPER "backup"

#define ALERT_AFTER_DEFAULT_MS 120000
/* A fault lasts once so many pauses between rounds have passed. */
#define ALERT_PAUSES 4

/* The pause between two rounds of checks, for `after_ms` of the settings. */
static inline uint64_t alert_pause_ms(uint64_t after_ms)
{
	return (after_ms ?: ALERT_AFTER_DEFAULT_MS) / ALERT_PAUSES;
}

/* A new sender's ledger is later than all that the old one may still write. */
static inline bool alert_ledger_is_later(const struct alert_ledger *a,
					 const struct alert_ledger *b)
{
	if (a->term != b->term)
		return a->term > b->term;
	if (strcmp(a->sender, b->sender) != 0)
		return strcmp(a->sender, b->sender) > 0;
	if (a->version != b->version)
		return a->version > b->version;
	return a->round > b->round;
}
