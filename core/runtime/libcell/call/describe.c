#include "describe.h"

#include "callstate.h"
#include "server.h"

#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/linked.h>
#include <ops.cell.h>
#include <string.h>

/* Fields of proto/ops_release.proto, which libcell does not carry. */
enum { ITEM_CELL = 1, ITEM_NS, ITEM_NAME, ITEM_BODY };
enum { DESCRIPTION_ITEMS = 1001, DESCRIPTION_LISTS_ITEMS, DESCRIPTION_OWN_PLACE, DESCRIPTION_OWN_ENGINE };

/* A field's tag and length. */
#define HEAD_MAX ((size_t)16)

static int bytes_write(struct cell_call *call, const uint8_t *bytes, size_t len)
{
	int r = -ENOMEM;

	if (bytes)
		r = fd_write_all(atoi(getenv(DESCRIBE_VARIABLE) ?: "-1"), bytes, len);
	return r < 0 ? call_refuse(call, r, "writing the schema: %s", strerror(-r)) : 0;
}

static uint8_t *field_put(uint8_t *out, uint32_t number, const void *bytes, size_t len)
{
	return cell_encode_bytes(cell_encode_varint(out, number << 3 | 2), bytes, len);
}

int describe_provision(struct cell_call *call, const struct cell_provision *it)
{
	const size_t room = strlen(it->cell) + strlen(it->ns) + strlen(it->name) +
			    it->body_len + 5 * HEAD_MAX;
	uint8_t *item = cell_arena_alloc(cell_arena(call), room), *end;
	uint8_t *field = cell_arena_alloc(cell_arena(call), room);

	if (!item || !field)
		return call_refuse(call, -ENOMEM, "no memory to describe %s", it->name);
	end = field_put(item, ITEM_CELL, it->cell, strlen(it->cell));
	end = field_put(end, ITEM_NS, it->ns, strlen(it->ns));
	end = field_put(end, ITEM_NAME, it->name, strlen(it->name));
	end = field_put(end, ITEM_BODY, it->body, it->body_len);
	end = field_put(field, DESCRIPTION_ITEMS, item, (size_t)(end - item));
	return bytes_write(call, field, (size_t)(end - field));
}

static int number_write(struct cell_call *call, uint32_t field, uint32_t value)
{
	uint8_t bytes[HEAD_MAX];
	uint8_t *end = cell_encode_varint(cell_encode_varint(bytes, field << 3), value);

	return bytes_write(call, bytes, (size_t)(end - bytes));
}

int describe_own_place(struct cell_call *call, uint32_t place, const char *engine)
{
	uint8_t *field = cell_arena_calloc(cell_arena(call), HEAD_MAX + strlen(engine), 1);
	uint8_t *end;

	if (!field)
		return call_refuse(call, -ENOMEM, "no memory to describe the program");
	end = field_put(field, DESCRIPTION_OWN_ENGINE, engine, strlen(engine));
	return number_write(call, DESCRIPTION_OWN_PLACE, place)
		       ?: bytes_write(call, field, (size_t)(end - field));
}

int describe_write(struct cell_call *call)
{
	struct ops_schema_report report;
	struct cell_bytes bytes;
	int r = ops_handlers.schema(call, call->root->rt, &report);

	if (r < 0)
		return r;
	bytes = message_encode(cell_arena(call), &ops_schema_report_type, &report);
	return number_write(call, DESCRIPTION_LISTS_ITEMS, true)
		       ?: bytes_write(call, bytes.at, bytes.len);
}
