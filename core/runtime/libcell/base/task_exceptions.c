#include "task_exceptions.h"

#include <cell/internal/text.h>
#include <cell/log.h>
#include <dlfcn.h>
#include <link.h>
#include <stdlib.h>

#define GETTER "__cxa_get_globals"
/* The ABI's name of a type that only the run-time library defines. */
#define RUNTIME_TYPE "N10__cxxabiv117__class_type_infoE"

typedef struct task_exception_record *getter_fn(void);
extern getter_fn linked_getter __asm__(GETTER) __attribute__((weak));

/* A shared library with thread-local data. */
struct library {
	unsigned n_before; /* so many of them are skipped */
	char *path;
	bool has_runtime; /* false if that is not known */
};

static bool record_add(struct task_exceptions *exceptions,
		       struct task_exception_record *record)
{
	for (unsigned i = 0; i < exceptions->n; i++)
		if (exceptions->records[i] == record)
			return true;
	if (exceptions->n == TASK_RUNTIMES_MAX)
		return false;
	exceptions->records[exceptions->n++] = record;
	return true;
}

void task_exceptions_init(struct task_exceptions *exceptions)
{
	*exceptions = (struct task_exceptions){ .n = 0 };
	if (linked_getter)
		(void)record_add(exceptions, linked_getter());
}

/* Whether OBJECT defines RUNTIME_TYPE. A sanitizer would object to reading all its data. */
__attribute__((no_sanitize("address"))) static bool has_runtime(
	const struct dl_phdr_info *object)
{
	for (unsigned i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
		const char *bytes = (const char *)(object->dlpi_addr + segment->p_vaddr);

		if (segment->p_type != PT_LOAD || (segment->p_flags & (PF_R | PF_W)) != PF_R)
			continue;
		for (size_t at = 1; at + sizeof RUNTIME_TYPE <= segment->p_filesz; at++) {
			size_t n = 0;

			while (n < sizeof RUNTIME_TYPE && bytes[at + n] == RUNTIME_TYPE[n])
				n++;
			/* Other libraries import its vtable, whose name has "_ZTV" before it.
			 */
			if (n == sizeof RUNTIME_TYPE && bytes[at - 1] != 'V')
				return true;
		}
	}
	return false;
}

static int on_object(struct dl_phdr_info *object, size_t, void *userdata)
{
	const char *path = object->dlpi_name;
	struct library *library = userdata;

	if (!object->dlpi_tls_modid || !*path || starts_with(base_name(path), "libcell."))
		return 0;
	if (library->n_before-- > 0)
		return 0;
	library->path = strdup(path);
	/* A distribution shares one run-time library, so its files need not be read. */
	if (!starts_with(path, "/lib") && !starts_with(path, "/usr/lib"))
		library->has_runtime = has_runtime(object);
	return 1;
}

/* The getter that PATH itself exports, or NULL. With one, the library stays open. */
static getter_fn *getter_find(const char *path)
{
	/* A plain call of dlopen() would give each static link a warning. */
	typeof(dlopen) *library_open = dlsym(RTLD_DEFAULT, "dlopen");
	void *handle = library_open ? library_open(path, RTLD_LAZY | RTLD_NOLOAD) : NULL;
	void *getter;
	Dl_info owner;

	if (!handle)
		return NULL;
	getter = dlsym(handle, GETTER);
	if (getter && dladdr(getter, &owner) && strcmp(owner.dli_fname, path) == 0)
		return getter;
	(void)dlclose(handle);
	return NULL;
}

static void library_add(struct task_exceptions *exceptions, const struct library *library)
{
	getter_fn *getter = getter_find(library->path);
	char path[256];

	if (getter ? record_add(exceptions, getter()) : !library->has_runtime)
		return;
	cell_log(
		CELL_LOG_ERR, "task", "own_cxx_runtime",
		"library=\"%s\" hint=\"if it waits in a catch block, callers swap exceptions; "
		"link it without -static-libstdc++\"",
		cell_log_quote(path, sizeof path, library->path));
}

static int on_first_object(struct dl_phdr_info *object, size_t, void *n_loads)
{
	*(unsigned long long *)n_loads = object->dlpi_adds;
	return 1;
}

void task_exceptions_update(struct task_exceptions *exceptions)
{
	unsigned long long n_loads = exceptions->n_loads;

	(void)dl_iterate_phdr(on_first_object, &exceptions->n_loads);
	if (exceptions->n_loads == n_loads)
		return;
	/* dlopen() within dl_iterate_phdr() could deadlock, so each library gets its own
	 * walk. */
	for (unsigned i = 0;; i++) {
		struct library library = { .n_before = i };

		(void)dl_iterate_phdr(on_object, &library);
		if (!library.path)
			return;
		library_add(exceptions, &library);
		free(library.path);
	}
}
