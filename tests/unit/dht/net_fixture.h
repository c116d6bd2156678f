/* A simulated network without nodes for each test, and a value to put. */
#pragma once

#include "test.h"
#include "tests/dht/net.h"

static struct latency *latency;
static struct net *net;
static struct net_value value;

static inline void net_setup(void)
{
	latency = latency_random(16, 40, 10, 1);
	net = net_new(1, latency);
	net_value_init(&value, 0);
}

static inline void net_teardown(void)
{
	net_free(net);
	latency_free(latency);
}
