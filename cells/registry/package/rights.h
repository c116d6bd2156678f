/* The rights that a manifest asks for. Pure. */
#pragma once

#include "../base/memory.h"

#include <cell/internal/manifest.h>
#include <jansson.h>

/* The caller's. Each member is a text or a list of them, under the manifest's key. */
json_t *rights_of(const struct cell_manifest *manifest);

/* The texts of such a member. They live as long as it does. */
struct strings rights_words(const json_t *value);

/* Add each right to LIST: "network host", "uses celldb". */
void rights_list(const struct cell_manifest *manifest, struct strings *list);

/* The same, ordered, without what every cell may do, and by channel: "uses celldb app". */
struct strings rights_of_bundle(const struct cell_manifest *manifest);
