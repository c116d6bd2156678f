/*
 * What one vivaldi says to another. The first two bytes are the round trip that was measured
 * to it, in units that make absurd ones likely.
 */
#include "vivaldi/parcel.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct nodes nodes;
	struct node *from, *other;
	uint8_t answer[PARCEL_MAX];
	double rtt_ms;
	int kind;

	if (size < 2)
		return 0;
	nodes_init(&nodes, size);
	from = nodes_add(&nodes, "a");
	other = nodes_add(&nodes, "b");
	cell_assert(from && other);
	rtt_ms = (data[0] | data[1] << 8) - 1000;
	(void)nodes_measured(&nodes, from, rtt_ms, 1);
	for (uint64_t now = 1; now < 4; now++) {
		kind = parcel_read(&nodes, from, data + 2, size - 2, now);
		cell_assert((kind >= 0) == from->has_coord);
		cell_assert(!other->has_coord || coordinate_is_valid(&other->coord));
		cell_assert(coordinate_is_valid(&nodes.place.coord));
		(void)nodes_estimate(&nodes);
	}
	/* Whatever was taken can be told. */
	size = parcel_write(&nodes, PARCEL_TELL, NULL, 5, answer);
	cell_assert(parcel_read(&nodes, from, answer, size, 6) == PARCEL_TELL);
	nodes_deinit(&nodes);
	return 0;
}
