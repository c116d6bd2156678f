/* Experiments on a simulated DHT. Each prints its figures beside their bounds. */
#pragma once

#include "net.h"

struct stage {
	struct net *net;
	struct net_value *values; /* each is stored, for two days */
	unsigned n_values;
	unsigned n_gets; /* for one figure */
	unsigned hours;  /* of churn */
	bool is_quiet;   /* print only the figures that miss their bounds */
	unsigned n_missed;
};

struct scene {
	const char *name, *summary;
	void (*run)(struct stage *stage); /* spoils the stage for others */
};

/* Ends with a NULL name. */
extern const struct scene scenes[];

/* Let N_NODES join STAGE's net through one of them, and store its N_VALUES values. */
void stage_set(struct stage *stage, unsigned n_nodes);
void stage_clear(struct stage *stage);
