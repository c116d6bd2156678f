/*
 * Parcels of gossip, by members of the mesh, who may be as wrong as anybody. The input is
 * what one of four says, one after the other: 1 byte who, 1 byte after how long (in 50 ms), 2
 * bytes size, the parcel. Whatever it is, the others stay listed, those who are damaged are
 * refused whole, and what we answer can be read.
 */
#include "nucleus/gossip/gossip.h"
#include "nucleus/gossip/inside.h"

#include <cell/cell.h>
#include <errno.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define MEMBERS 4

static const char *const names[] = { "node0", "node1", "node2", "node3" };

static void on_send(void *userdata, const char *to, const uint8_t *bytes, size_t size)
{
	struct gossip_parcel parcel;
	struct gossip_item item;

	(void)userdata;
	cell_assert(strcmp(to, "node4") != 0);
	cell_assert(size <= GOSSIP_RUMOUR_MAX + 64);
	cell_assert(gossip_read(&parcel, bytes, size) == 0);
	while (gossip_read_item(&parcel, &item))
		cell_assert(item.kind <= ITEM_RUMOUR);
	cell_assert(parcel.items_size == 0);
}

static void on_member(void *userdata, const struct gossip_member *member, bool is_new)
{
	(void)userdata;
	(void)is_new;
	cell_assert(member->incarnation <= INCARNATION_MAX);
}

static uint64_t on_rumour(void *userdata, const char *from, const uint8_t *bytes, size_t size)
{
	(void)userdata;
	cell_assert(*from && size && size <= GOSSIP_RUMOUR_MAX);
	return bytes[0] % 8;
}

static void on_preserving(void *userdata, bool is_preserving)
{
	(void)userdata;
	(void)is_preserving;
}

static const struct gossip_ops ops = { on_send, on_member, on_rumour, on_preserving };

static void let_pass(struct gossip *gossip, uint64_t *now_ms, uint64_t ms)
{
	uint64_t until = *now_ms + ms;

	for (int i = 0; gossip_due(gossip) <= until; i++) {
		cell_assert(i < 1000); /* it has nothing to do all the time */
		*now_ms = gossip_due(gossip) > *now_ms ? gossip_due(gossip) : *now_ms;
		gossip_tick(gossip, *now_ms);
	}
	*now_ms = until;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct gossip_config config = {
		.name = "node4", .started_ms = UINT64_C(1750000000000), .seed = 1, .ops = &ops
	};
	struct gossip *gossip;
	uint64_t now_ms = 1000;

	cell_assert(gossip_new(&gossip, &config, now_ms, NULL) == 0);
	for (size_t i = 0; i < MEMBERS; i++)
		cell_assert(gossip_add(gossip, names[i], now_ms, NULL) == 0);
	while (size >= 4) {
		const char *from = names[data[0] % MEMBERS];
		size_t length = data[2] | (size_t)data[3] << 8;
		int r;

		let_pass(gossip, &now_ms, data[1] * 50u);
		data += 4;
		size -= 4;
		length = length < size ? length : size;
		r = gossip_receive(gossip, from, data, length, now_ms);
		cell_assert(r == 0 || r == -EPROTO);
		data += length;
		size -= length;
	}
	let_pass(gossip, &now_ms, 10000);
	for (size_t i = 0; i < MEMBERS; i++)
		cell_assert(gossip_find(gossip, names[i])->state <= GOSSIP_LEFT);
	gossip_free(gossip);
	return 0;
}
