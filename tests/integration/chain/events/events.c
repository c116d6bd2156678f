/* Two events with one signature, and an anonymous one. */
#include <string.h>

[[chain::contract(c = "events.json")]];

#define SIGNATURE "Moved(uint8)"

int main(void)
{
	struct cell_call *call = cell_open("events");
	struct cell_bytes32 topics[3] = { cell_keccak256(SIGNATURE, strlen(SIGNATURE)) };
	uint8_t data[32] = { 0 };
	struct cell_chain_log log = { "c", { 32, (uint8_t *)topics }, { 32, data } };

	cell_assert(c_moved_uint8_event_decode_e981b182(call, log, NULL) == 0);
	cell_assert(c_moved_uint8_event_decode_ea3bd8b5(call, log, NULL) == CELL_NOT_FOUND);
	cell_assert(c_noted_event_decode(call, log, NULL) == CELL_NOT_FOUND);

	log.topics.len = 64;
	cell_assert(c_moved_uint8_event_decode_e981b182(call, log, NULL) == CELL_NOT_FOUND);
	cell_assert(c_moved_uint8_event_decode_ea3bd8b5(call, log, NULL) == 0);

	log.topics.len = 96;
	cell_assert(c_moved_uint8_event_decode_e981b182(call, log, NULL) == CELL_DATA_LOSS);

	log.topics = (struct cell_bytes){ 32, topics[1].bytes };
	cell_assert(c_noted_event_decode(call, log, NULL) == 0);
	data[31] = 2;
	cell_assert(c_noted_event_decode(call, log, NULL) == CELL_NOT_FOUND);
	return cell_exit(call, 0);
}
