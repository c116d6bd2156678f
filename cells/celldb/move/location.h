/* The source or target of a move: the databases of a mode, or those in a state folder. */
#pragma once

#include "../modes.h"
#include "../shard/place.h"
#include "../storage/mark.h"
#include "plan.h"

#define LOCATION_ASIDE "aside"
#define LOCATION_ALONE "alone"

/* How long to wait for another node, if its answer is optional. */
#define LOCATION_ASK_MS 3000

/* For a request that is about all parts. */
#define LOCATION_WHOLE UINT32_MAX

#define LOCATION_MOVER ((struct catalog_peer){ .cell = MARK_MOVER, .is_owner = true })

struct location {
	struct modes *modes;
	struct cell_call *call;
	const char *name;
	int mode;             /* -1: it is a folder */
	uint32_t n_parts;     /* shards; else 1. 0: the folder has no database */
	struct shard_map map; /* of the parts, if they are shards */
	struct database *databases[SHARDS_ALL_MAX]; /* of a folder */
};

static inline bool location_is_folder(const struct location *location)
{
	return location->mode < 0;
}

/* So many parts, from the first on, have the table DECLARATION. */
static inline uint32_t location_parts_of(const struct location *location,
					 const struct table_table *declaration)
{
	if (table_home_column(declaration))
		return location->n_parts;
	return location->n_parts - location->map.n_homes * HOME_SHARDS;
}

/* NAME is a mode, or a folder. *ret is for location_close(), also after an error. */
int location_open(struct location *ret, struct modes *modes, struct cell_call *call,
		  const char *name);
/* A new folder under aside/, for rows of the location FROM. */
int location_create(struct location *ret, const struct location *from);
void location_close(struct location *location);

/* The path of the folder NAME, in CALL. Never NULL. */
const char *location_path(const struct modes *modes, struct cell_call *call,
			  const char *name);
/* Close a folder, and remove it if it has no tables, or with FORCE. */
int location_remove(struct location *location, bool force);
/* Close a folder, and move it under aside/. */
int location_set_aside(struct location *location, const char *kind);

/* Wait until the transactions that are prepared in a folder are decided. */
int location_resolve(const struct location *folder);
/* Whether FOLDER, which failed to open with STATUS, is a damaged copy of a raft database. */
bool location_is_damaged_copy(const struct location *folder, int status);
enum {
	LOCATION_OLD_COPY = 1, /* the cluster has its database in the same or a later state */
	LOCATION_DIVERGED_COPY, /* the cluster has its database, but may lack some commits */
};
/* Returns one of those if FOLDER is such a copy. Else 0, or an error. */
int location_compare(const struct location *folder);

/* Carry out REQUEST on one PART. It retries while the database is busy or unavailable. */
int location_serve(const struct location *location, uint32_t part,
		   const struct request *request);
/* The same, with the mover as the caller. */
int location_ask(const struct location *location, uint32_t part, enum op op, const void *in,
		 void *out);

/* The tables of STORE ("" = all), in the location's call. */
int location_tables(const struct location *location, const char *store,
		    struct plan_table **ret, size_t *ret_n);
/* One of them. CELL_NOT_FOUND. */
int location_table(const struct location *location, const char *store, const char *name,
		   struct plan_table *ret);
/* Drop those tables of MARKS that exist. */
int location_drop(const struct location *location, const struct move_mark *marks, size_t n);
/* Write MARKING in each part: in part 0 first, but last if it ends the move there. */
int location_mark(const struct location *location, const struct move_marking *marking);
