/* What an instance of coord knows, and where its methods are. */
#pragma once

#include "coord.cell.h"
#include "window.h"

#include <cell/internal/hash.h>
#include <cell/kit.h>

struct coord {
	struct cell_call *root;
	struct hash places_by_name, places_by_ticket; /* hold.c */
	bool is_watching;
	uint64_t base;           /* of tokens: the store has at least this one */
	uint64_t base_raised_ms; /* monotonic; 0 = raise it now */
	struct hash gates;       /* admit.c */
	struct carry_lease carry_lease;
};

extern const struct coord_handlers coord_handlers;
extern const struct coord_permits_handlers coord_permits_handlers;
extern const struct cell_kit coord_kit;

/* The methods of coord.proto, for requests that rpc.c has checked. */
int hold_serve(struct cell_call *call, struct coord *coord,
	       const struct coord_hold_request *in, struct coord_standing_sink *out);
int hold_release(struct cell_call *call, struct coord *coord, uint64_t ticket);
int admit_serve(struct cell_call *call, struct coord *coord,
		const struct coord_draw_request *in, struct coord_drawn *out);
int list_serve(struct cell_call *call, const struct coord_list_request *in,
	       struct coord_entry_sink *out);

/* After the loop has been closed. */
void admit_deinit(struct coord *coord);
