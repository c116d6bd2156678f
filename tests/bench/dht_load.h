/*
 * What dht_cell.c and dht_opendht.cc share: arguments, values, figures, and the loop that
 * sends requests to one node. dht.py runs both programs.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DHT_VALUE_BYTES   64
#define DHT_IN_FLIGHT_MAX 64
#define DHT_DATAGRAM_MAX  1500

enum dht_op { DHT_PUT, DHT_GET, DHT_GET_ALL };

struct dht_load {
	const char *peer;
	bool is_wire; /* single requests over UDP; else whole operations through the API */
	enum dht_op op;
	bool is_signed;
	uint32_t first, count; /* the numbers of the values */
	uint32_t in_flight;
	char **ports; /* of nodes at 127.0.0.1; the last one is NULL */
};

/* Prints the usage and exits if the arguments are wrong. */
struct dht_load dht_load_parse(const char *peer, int argc, char **argv);
uint16_t dht_port_parse(const char *text);

void dht_value_make(uint8_t *ret_value, uint32_t number);
/* Exits unless VALUE is that of NUMBER. */
void dht_value_check(const uint8_t *value, size_t len, uint32_t number);

/* Print "ready", wait for a line or the end of stdin, and start the clock. */
void dht_load_begin(void);
/* One operation has ended well. */
void dht_load_count(uint64_t began_ns);
/* Print the result lines. */
void dht_load_end(const struct dht_load *load);

enum dht_answer {
	DHT_DONE,
	DHT_BUSY,  /* the request is sent again after a pause */
	DHT_OTHER, /* it ends no request */
};

/* A protocol. I counts the requests from 0. A wrong reply ends the program. */
struct dht_wire {
	size_t (*encode)(uint8_t *out, uint32_t i);
	enum dht_answer (*decode)(const uint8_t *bytes, size_t len, uint32_t *ret_i);
};

/* Get COUNT requests done by the first node of LOAD. */
void dht_wire_run(const struct dht_load *load, const struct dht_wire *wire, uint32_t count);
