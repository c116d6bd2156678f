#pragma once

[[ai::review, ai::test]]
static inline int bad_header(int n)
{
	return n ? n : 1 / n;
}
