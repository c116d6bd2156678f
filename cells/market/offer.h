/* The rules of an offer: its mark, its hours, and whom it matches. Pure. */
#pragma once

#include <market_admin.cell.h>
#include <ops.cell.h>

#define MARK_OFFER 211110 /* of proto/market_marks.proto */
#define PRICE_MAX  1000000000
/* Of one program, and in one answer to a buyer. */
#define OFFERS_MAX 64

/* TEXT is "22-06", or "" for always. Bit N of *RET_HOURS is the hour from N:00. */
int hours_parse(const char *text, uint32_t *ret_hours, struct cell_error *err);
/* LOCAL_S is the time in seconds since 1970, plus the zone's offset. */
bool hours_contain(const char *text, int64_t local_s);

/* 0, or CELL_INVALID_ARGUMENT unless TAG is "" or like "gpu:fast". */
int capability_check(const char *tag, struct cell_error *err);

/* Whether WANT asks for a METHOD that has the parts of CAPABILITY. */
bool want_matches(const struct market_want *want, const char *method, const char *capability);

/* The checked marks of a program's schema, in ARENA. Zones are not checked. */
int offers_read(const struct ops_schema_report *report, struct cell_arena *arena,
		struct market_offer **ret_offers, size_t *ret_n, struct cell_error *err);
