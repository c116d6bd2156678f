/* The fields of an ONNX file. Pure. */
#pragma once

#include <cell/internal/part.h>

/* Their numbers in onnx.proto. */
enum { MODEL_GRAPH = 7, MODEL_OPSET = 8, OPSET_DOMAIN = 1 };
enum { GRAPH_NODE = 1, GRAPH_INITIALIZER = 5, GRAPH_INPUT = 11, GRAPH_OUTPUT = 12 };
enum { NODE_INPUT = 1, NODE_OUTPUT = 2, NODE_OP = 4, NODE_ATTRIBUTE = 5, NODE_DOMAIN = 7 };
enum { ATTRIBUTE_NAME = 1, ATTRIBUTE_INT = 3, ATTRIBUTE_TENSOR = 5 };
enum { ATTRIBUTE_INTS = 8, ATTRIBUTE_STRINGS = 9 };
enum { TENSOR_SIZES = 1, TENSOR_NAME = 8, TENSOR_EXTERNAL = 13 };
enum { ENTRY_KEY = 1, ENTRY_VALUE = 2 };
enum { VALUE_NAME = 1, VALUE_TYPE = 2, TYPE_TENSOR = 1, TYPE_ELEMENT = 1, TYPE_SHAPE = 2 };
enum { SHAPE_DIMENSION = 1, DIMENSION_SIZE = 1, DIMENSION_SYMBOL = 2 };

/* Move PART, which starts zeroed, to the next field NUMBER of OUTER. */
static inline bool field_next(const struct part *outer, uint32_t number, struct part *part)
{
	for (const uint8_t *at = part->end ?: outer->at; part_next(&at, outer->end, part);)
		if (part->field == number)
			return true;
	return false;
}

static inline bool field_is(const struct part *outer, uint32_t number, const char *text)
{
	const struct part field = part_find(outer, number);

	return part_is(&field, text);
}

/* The item of the list LIST in OUTER whose field KEY is TEXT; or an empty part. */
static inline struct part item_find(const struct part *outer, uint32_t list, uint32_t key,
				    const char *text)
{
	for (struct part item = { 0 }; field_next(outer, list, &item);)
		if (field_is(&item, key, text))
			return item;
	return (struct part){ .at = outer->end, .end = outer->end };
}

/* The length of the list LIST in OUTER. Packed or not, each number has one byte below 0x80.
 */
static inline int64_t numbers_count(const struct part *outer, uint32_t list)
{
	int64_t n = 0;

	for (struct part item = { 0 }; field_next(outer, list, &item);)
		for (const uint8_t *at = item.at; at < item.end; at++)
			n += *at < 0x80;
	return n;
}
