/* Makes the rows that callers see from an engine's rows: unsealed, filtered, with versions.
 * Pure. */
#pragma once

#include <cell/internal/driver/scan.h>
#include <sodium.h>

/* It is set in each version that is a digest, and in no version of a commit. */
#define DIGEST_BIT (UINT64_C(1) << 63)

struct reading {
	struct driver_sink sink;
	struct driver_env env;
	const struct driver_scan *scan;
	bool is_filtered; /* by the engine */
	int64_t now_us;
	bool has_mark;
	/* May be NULL. ROW lasts until it returns. It returns as `take` of the sink. */
	int (*on_row)(struct reading *reading, const struct driver_row *row);

	uint64_t n; /* rows so far */
	crypto_generichash_state mark;
};

/* Returns the scan that the engine is to run into the sink. */
struct driver_scan reading_begin(struct reading *reading);
/* One row, for a sink with its own `take`. Returns as that. */
int reading_add(struct reading *reading, struct driver_row row);
void reading_mark(const struct reading *reading, uint8_t ret[static DRIVER_MARK_SIZE]);
/* CELL_ABORTED unless the rows so far have MARK. */
int reading_check(const struct reading *reading, const uint8_t *mark);

/* A reading that keeps its rows. The caller prepares and frees ARENA. */
struct reading_page {
	struct reading reading;
	struct cell_arena arena;
	struct driver_row *rows;
	size_t n;
};

/* Its `on_row`. */
int reading_keep(struct reading *reading, const struct driver_row *row);

bool reading_is_expired(const struct schema *schema, const struct value *values,
			int64_t now_us);
/* The version of an encoded ROW. */
uint64_t reading_digest(struct cell_bytes row);
/* Give ROW, which is not sealed, that version if it has none. */
int reading_version(const struct driver_env *env, const struct driver_view *view,
		    struct driver_row *row);

#define DRIVER_KEY_DIGEST_SIZE 16
void reading_key_digest(const struct schema_key *key, const struct value *values,
			uint8_t ret[static DRIVER_KEY_DIGEST_SIZE]);
