#include "space.h"

#include <stdatomic.h>
#include <sys/auxv.h>
#include <sys/param.h>
#include <sys/resource.h>

/* Sanitizers keep most of the address space, or a shadow of all that is mapped. */
#ifdef __has_feature
#define HAS_FEATURE(name) __has_feature(name)
#else
#define HAS_FEATURE(name) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__) ||                         \
	HAS_FEATURE(address_sanitizer) || HAS_FEATURE(thread_sanitizer)
#define SPACE_MOST (UINT64_C(8) << 30)
#else
#define SPACE_MOST (UINT64_C(1) << 40)
#endif

/*
 * The first store gets a quarter of what is left, the second a fifth, and so on to the last
 * divisor. Most programs have one store, and celldb has one for each shard. With 47 bits, 64
 * stores get SPACE_MOST. With 39 bits, the first gets 96 GiB, and 120 fit.
 */
#define DIVISOR_FIRST 4
#define DIVISOR_LAST  32

static _Atomic uint64_t taken_bytes;
static atomic_uint n_stores;

/* No call tells how many bits an address has. But the first stack is near the end. */
static uint64_t space_bytes(void)
{
	const uint64_t on_stack = getauxval(AT_RANDOM);
	uint64_t bytes = UINT64_C(1) << 32;
	struct rlimit limit;

	while (bytes < on_stack)
		bytes *= 2;
	if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < bytes)
		return limit.rlim_cur;
	return bytes;
}

uint64_t space_share(uint64_t file_bytes)
{
	/* A quarter stays for the heap, stacks and payloads. */
	const uint64_t all = space_bytes() / 4 * 3, taken = taken_bytes;
	const uint64_t left = all > taken ? all - taken : 0;
	const unsigned divisor = DIVISOR_FIRST + n_stores;
	uint64_t bytes = left / MIN(divisor, DIVISOR_LAST);

	/* A store that has filled its share can grow again after a restart. */
	if (bytes < 2 * file_bytes)
		bytes = MIN(2 * file_bytes, left);
	if (bytes < SPACE_LEAST)
		return SPACE_LEAST;
	return MIN(bytes, SPACE_MOST);
}

void space_take(uint64_t bytes)
{
	taken_bytes += bytes;
	n_stores++;
}

void space_release(uint64_t bytes)
{
	taken_bytes -= bytes;
	n_stores--;
}
