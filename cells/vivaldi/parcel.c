#include "parcel.h"

#include <assert.h>
#include <cell/bytes.h>
#include <cell/internal/random.h>
#include <errno.h>
#include <math.h>
#include <string.h>

#define ERROR_UNIT 10000.0
#define AGE_MAX_S  UINT16_MAX

static_assert(PARCEL_COORD_SIZE == (COORDINATE_DIMENSIONS + 1) * 4 + 2,
	      "floats and an error");

/* ---- coordinates -------------------------------------------------------------------------
 */

static void write_float(struct cell_writer *writer, double value)
{
	float narrow = (float)value;
	uint32_t bits;

	memcpy(&bits, &narrow, sizeof bits);
	cell_write_u32(writer, bits);
}

static double read_float(struct cell_reader *reader)
{
	uint32_t bits = cell_read_u32(reader);
	float value;

	memcpy(&value, &bits, sizeof value);
	return value;
}

void parcel_write_coord(const struct coordinate *coord, uint8_t out[static PARCEL_COORD_SIZE])
{
	struct cell_writer writer = cell_writer(out, PARCEL_COORD_SIZE);

	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		write_float(&writer, coord->position[i]);
	write_float(&writer, coord->height);
	cell_write_u16(&writer, (uint16_t)lround(coord->error * ERROR_UNIT));
}

struct coordinate parcel_read_coord(const uint8_t bytes[static PARCEL_COORD_SIZE])
{
	struct cell_reader reader = cell_reader(bytes, PARCEL_COORD_SIZE);
	struct coordinate coord = { .dimensions = COORDINATE_DIMENSIONS };

	for (int i = 0; i < COORDINATE_DIMENSIONS; i++)
		coord.position[i] = read_float(&reader);
	coord.height = read_float(&reader);
	coord.error = cell_read_u16(&reader) / ERROR_UNIT;
	return coord;
}

/* ---- writing --------------------------------------------------------------------------- */

static void write_other(struct cell_writer *writer, const struct node *node, uint64_t now_ms)
{
	uint64_t age_s = (now_ms - node->said_ms) / 1000;
	size_t len = strlen(node->name);
	uint8_t *room;

	cell_write_u8(writer, (uint8_t)len);
	room = cell_write_room(writer, len);
	if (room)
		memcpy(room, node->name, len);
	cell_write_u16(writer, (uint16_t)(age_s < AGE_MAX_S ? age_s : AGE_MAX_S));
	room = cell_write_room(writer, PARCEL_COORD_SIZE);
	if (room)
		parcel_write_coord(&node->coord, room);
}

size_t parcel_write(struct nodes *nodes, enum parcel_kind kind, const struct node *to,
		    uint64_t now_ms, uint8_t out[static PARCEL_MAX])
{
	struct cell_writer writer = cell_writer(out, PARCEL_MAX);
	uint8_t *n_others;
	size_t first = random_below(&nodes->place.random, nodes->n);

	cell_write_u8(&writer, (uint8_t)kind);
	parcel_write_coord(&nodes->place.coord, cell_write_room(&writer, PARCEL_COORD_SIZE));
	n_others = writer.at;
	cell_write_u8(&writer, 0);
	/* From anywhere on, so that all have their turn. */
	for (size_t i = 0; i < nodes->n && *n_others < PARCEL_OTHERS_MAX; i++) {
		const struct node *node = nodes->items[(first + i) % nodes->n];

		if (node == to || !node->is_member || !node->has_coord)
			continue;
		write_other(&writer, node, now_ms);
		(*n_others)++;
	}
	return (size_t)(writer.at - out);
}

/* ---- reading ------------------------------------------------------------------------------
 */

struct other {
	struct node *node; /* NULL: not a member */
	uint64_t said_ms;
	struct coordinate coord;
};

static struct other read_other(const struct nodes *nodes, struct cell_reader *reader,
			       uint64_t now_ms)
{
	size_t len = cell_read_u8(reader);
	const uint8_t *name = cell_read_bytes(reader, len), *bytes;
	uint64_t age_ms = cell_read_u16(reader) * UINT64_C(1000);
	char text[NODE_NAME_MAX + 1] = "";
	struct other other = { .said_ms = now_ms > age_ms ? now_ms - age_ms : 0 };

	bytes = cell_read_bytes(reader, PARCEL_COORD_SIZE);
	if (!name || !bytes || len == 0 || len > NODE_NAME_MAX || memchr(name, 0, len)) {
		reader->failed = true;
		return other;
	}
	memcpy(text, name, len);
	other.node = nodes_find(nodes, text);
	other.coord = parcel_read_coord(bytes);
	if (!coordinate_is_valid(&other.coord))
		reader->failed = true;
	return other;
}

int parcel_read(struct nodes *nodes, struct node *from, const uint8_t *bytes, size_t len,
		uint64_t now_ms)
{
	struct cell_reader reader = cell_reader(bytes, len);
	int kind = cell_read_u8(&reader);
	const uint8_t *own = cell_read_bytes(&reader, PARCEL_COORD_SIZE);
	struct other others[PARCEL_OTHERS_MAX];
	struct coordinate coord = own ? parcel_read_coord(own) : (struct coordinate){ 0 };
	size_t n = cell_read_u8(&reader);

	for (size_t i = 0; i < n && n <= PARCEL_OTHERS_MAX && !reader.failed; i++)
		others[i] = read_other(nodes, &reader, now_ms);
	if (!cell_reader_is_done(&reader) || n > PARCEL_OTHERS_MAX ||
	    (kind != PARCEL_ASK && kind != PARCEL_TELL) || !coordinate_is_valid(&coord)) {
		nodes->place.rejected++;
		return -EINVAL;
	}
	(void)nodes_heard(nodes, from, &coord, true, now_ms, now_ms);
	for (size_t i = 0; i < n; i++)
		if (others[i].node && others[i].node->is_member && others[i].node != from)
			(void)nodes_heard(nodes, others[i].node, &others[i].coord, false,
					  others[i].said_ms, now_ms);
	return kind;
}
