/* payment::stripe and payment::on. */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit payment_kit;
