#include "task_memory.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#define AREA_SIZE (TASK_GUARD_SIZE + TASK_STACK_SIZE)

static atomic_size_t n_mapped;

/* In mode 2, Linux ignores MAP_NORESERVE. Whole stacks would use up the machine's memory. */
static bool is_overcommit_off(void)
{
	int fd = open("/proc/sys/vm/overcommit_memory", O_RDONLY | O_CLOEXEC);
	bool is_off;
	char mode;

	if (fd < 0)
		return false;
	is_off = read(fd, &mode, 1) == 1 && mode == '2';
	(void)close(fd);
	return is_off;
}

size_t task_memory_writable(void)
{
	static atomic_size_t size;

	if (!size)
		size = is_overcommit_off() ? TASK_STACK_COMMITTED_SIZE : TASK_STACK_SIZE;
	return size;
}

/* Stacks take half of a small address space at most, so that malloc() still works. */
static size_t stacks_max(void)
{
	struct rlimit limit;
	size_t space = SIZE_MAX;

	if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < space)
		space = (size_t)limit.rlim_cur;
	return space / 2 / AREA_SIZE;
}

uint8_t *task_memory_map(void)
{
	/* The stack never grows. But with MAP_GROWSDOWN, RLIMIT_DATA does not count it. */
	const int flags =
		MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK | MAP_GROWSDOWN;
	size_t writable = task_memory_writable();
	uint8_t *area;

	if (n_mapped > 0 && n_mapped >= stacks_max())
		return NULL;
	area = mmap(NULL, AREA_SIZE, PROT_NONE, flags, -1, 0);
	if (area == MAP_FAILED)
		return NULL;
	/* Before Linux 6.7, the first touch could take a page of 2 MiB. */
	(void)madvise(area, AREA_SIZE, MADV_NOHUGEPAGE);
	if (mprotect(area + AREA_SIZE - writable, writable, PROT_READ | PROT_WRITE) < 0) {
		(void)munmap(area, AREA_SIZE);
		return NULL;
	}
	n_mapped++;
	return area + TASK_GUARD_SIZE;
}

void task_memory_unmap(uint8_t *base)
{
	(void)munmap(base - TASK_GUARD_SIZE, AREA_SIZE);
	n_mapped--;
}
