/* Preloaded, it makes the kernel report the version $LANDLOCK_ABI of Landlock; 0 means none.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

long syscall(long number, ...)
{
	long (*real)(long, ...) = (long (*)(long, ...))dlsym(RTLD_NEXT, "syscall");
	const char *abi = getenv("LANDLOCK_ABI");
	va_list list;
	long a[6], r;

	va_start(list, number);
	for (int i = 0; i < 6; i++)
		a[i] = va_arg(list, long);
	va_end(list);
	r = real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
	if (number != SYS_landlock_create_ruleset || a[0] || !abi || r < atoi(abi))
		return r;
	errno = ENOSYS;
	return atoi(abi) > 0 ? atoi(abi) : -1;
}
