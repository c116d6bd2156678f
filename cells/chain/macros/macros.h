/* chain::contract. See chain-macros(7). */
#pragma once

#include <cell/macro.h>

extern const struct cell_macro_provider chain_provider;
