/* Predictions of models. See ml-macros(7). */
#pragma once

#include <cell/call.h>
#include <cell/linked.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls --- */

#ifdef __cplusplus
}
#endif
