/* ai::review and ai::test. Each leaves a mark in the object file, and adds no code. */
#pragma once

#include <cell/macro.h>

/*
 * A mark is this text and a JSON object with `macro` and `function`. That of ai::test also
 * has `inputs`; see describe.h. The text makes cell.mk run share/build-step.
 */
#define MARK_PREFIX "cell-build-step:ai:"

extern const struct cell_macro_provider ai_provider;
