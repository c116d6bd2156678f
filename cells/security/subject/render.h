/*
 * An export in each of its formats. The document is:
 *
 *	{ "subject": "shop/customer:7", "forgotten": false, "missing": ["node2: REASON"],
 *	  "records": [{ "place": "table shop/customer", "id": "id 7", "values": {...} }] }
 *
 * It may also have the text "assumes".
 */
#pragma once

#include "security.cell.h"

#include <jansson.h>

/* The caller frees the text. NULL without memory. */
char *document_render(const json_t *document, enum security_format format);
