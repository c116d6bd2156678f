/* Says which goals a placement does not meet. Pure. */
#pragma once

#include "goals.h"

#include <cell/internal/strbuf.h>

/* The instances of all revisions that NODE is to run. */
uint32_t shares_on(const struct record *record, const struct node *node);

/* Each adds one sentence to TEXT, or nothing if the goal is met. */
void unmet_spread(const struct record *record, const struct mesh *mesh, struct strbuf *text);
void unmet_cost(const struct record *record, const struct mesh *mesh, struct strbuf *text);
void unmet_second_node(const struct record *record, const struct mesh *mesh,
		       struct strbuf *text);
void unmet_data(const struct record *record, const struct mesh *mesh,
		const struct locality *locality, struct strbuf *text);
void unmet_budget(const struct record *record, const struct mesh *mesh,
		  const struct locality *locality, const struct deploy_budget *budget,
		  const struct nucleus_distance_list *distances, struct strbuf *text);
