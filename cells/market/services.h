/* The handlers that main.c serves. Each gets the struct market. */
#pragma once

#include "state.h"

#include <deliver.cell.h>
#include <market.cell.h>
#include <market_storage.cell.h>
#include <ops_metrics.cell.h>

extern const struct market_handlers market_for_programs;
extern const struct market_storage_handlers market_storage_for_owner;
extern const struct market_peer_handlers market_for_peers;
extern const struct market_admin_handlers market_for_owner;
extern const struct deliver_deliverer_handlers market_deliverer;
extern const struct ops_metrics_handlers market_metrics;

/* Refuse all callers but the node's owner, and open the tables. */
int owner_begin(struct market *market, struct cell_call *call);
