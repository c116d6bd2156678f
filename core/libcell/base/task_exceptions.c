#include "task_exceptions.h"

#include <dlfcn.h>
#include <link.h>
#include <stddef.h>
#include <string.h>

#define GETTER "__cxa_get_globals"

typedef struct task_exceptions *getter_fn(void);
extern getter_fn linked_getter __asm__(GETTER) __attribute__((weak));

static int on_first_object(struct dl_phdr_info *object, size_t, void *n_loads)
{
	*(unsigned long long *)n_loads = object->dlpi_adds;
	return 1;
}

static int on_object(struct dl_phdr_info *object, size_t, void *ret_name)
{
	static const char *const names[] = { "libstdc++.so.6", "libc++abi.so.1" };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		if (strstr(object->dlpi_name, names[i])) {
			*(const char **)ret_name = names[i];
			return 1;
		}
	}
	return 0;
}

/* The library stays open, since the caller keeps a pointer into it. */
static getter_fn *loaded_getter(void)
{
	typeof(dlopen) *library_open;
	const char *name;
	void *library;

	if (!dl_iterate_phdr(on_object, &name))
		return NULL;
	/* A plain call of dlopen() would give each static link a warning. */
	library_open = dlsym(RTLD_DEFAULT, "dlopen");
	if (!library_open)
		return NULL;
	library = library_open(name, RTLD_LAZY | RTLD_NOLOAD);
	return library ? dlsym(library, GETTER) : NULL;
}

struct task_exceptions *task_exceptions_find(unsigned long long *n_loads)
{
	unsigned long long n_before = *n_loads;
	getter_fn *getter;

	if (linked_getter)
		return linked_getter();
	(void)dl_iterate_phdr(on_first_object, n_loads);
	if (*n_loads == n_before)
		return NULL;
	getter = loaded_getter();
	return getter ? getter() : NULL;
}
