/*
 * Answers to another mesh's queries. They list only cells of this node whose manifests serve
 * that mesh, without labels, reasons or the node's name.
 */
#pragma once

#include <cell/internal/list.h>
#include <stddef.h>
#include <stdint.h>

/* Bytes of one mesh's queries that may wait. More are answered with a failure. */
#define EXPORTS_BYTES_MAX (256u * 1024)

struct trunk;

/* The queries of one mesh. One task answers them in turn. */
struct exports {
	struct list queries;
	size_t bytes;
	bool is_running;
};

void exports_init(struct exports *exports);
void exports_deinit(struct exports *exports);

/* BYTES are a checked envelope with the query ID. The answer follows on TRUNK. */
void export_ask(struct trunk *trunk, uint64_t id, const uint8_t *bytes, size_t len);
