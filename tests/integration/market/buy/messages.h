#pragma once

#include <cell/cell.h>

struct [[cell::message]] number {
	int64_t value;
};

struct [[cell::message]] text {
	const char *text;
};
