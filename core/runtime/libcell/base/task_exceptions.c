#include "task_exceptions.h"

#include <cell/internal/text.h>
#include <cell/log.h>
#include <dlfcn.h>
#include <errno.h>
#include <execinfo.h>
#include <link.h>
#include <stdatomic.h>
#include <stdlib.h>

#define GETTER "__cxa_get_globals"
/* The ABI's name of a type that only the run-time library defines. */
#define RUNTIME_TYPE "N10__cxxabiv117__class_type_infoE"

#define FRAMES_MAX 256

typedef struct task_exception_record *getter_fn(void);
extern getter_fn linked_getter __asm__(GETTER) __attribute__((weak));

/* A shared library or program with thread-local data. */
struct library {
	unsigned n_before; /* so many of them are skipped */
	char *path;
	struct dl_phdr_info info;
	struct task_object object;
};

static const char *_Atomic fault;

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
		for (size_t at = 4; at + sizeof RUNTIME_TYPE <= segment->p_filesz; at++) {
			size_t n = 0;

			while (n < sizeof RUNTIME_TYPE && bytes[at + n] == RUNTIME_TYPE[n])
				n++;
			/* The names that other libraries import have "_ZTV" or "_ZTI" first.
			 */
			if (n == sizeof RUNTIME_TYPE &&
			    (bytes[at - 3] != 'Z' || bytes[at - 2] != 'T'))
				return true;
		}
	}
	return false;
}

/* Whether it imports what an unwinder needs. Most libraries do not, and need not be read. */
static bool may_throw(const struct link_map *map)
{
	static const char *const needs[] = { "_Unwind_RaiseException", "_dl_find_object",
					     "dl_iterate_phdr" };
	uintptr_t names = 0;
	size_t len = 0;

	for (const ElfW(Dyn) *entry = map->l_ld; entry->d_tag != DT_NULL; entry++) {
		if (entry->d_tag == DT_STRTAB)
			names = entry->d_un.d_ptr;
		if (entry->d_tag == DT_STRSZ)
			len = entry->d_un.d_val;
	}
	/* The loader does not relocate a read-only dynamic section. */
	if (names < map->l_addr)
		names += map->l_addr;
	for (size_t i = 0; names && i < sizeof needs / sizeof *needs; i++)
		if (memmem((const void *)names, len, needs[i], strlen(needs[i])))
			return true;
	return false;
}

static struct task_object object_of(const struct dl_phdr_info *info)
{
	struct task_object object = { .path = *info->dlpi_name
						      ? info->dlpi_name
						      : program_invocation_short_name };

	/* These segments are sorted by address. */
	for (unsigned i = 0; i < info->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &info->dlpi_phdr[i];

		if (segment->p_type != PT_LOAD)
			continue;
		if (!object.end)
			object.start = info->dlpi_addr + segment->p_vaddr;
		object.end = info->dlpi_addr + segment->p_vaddr + segment->p_memsz;
	}
	return object;
}

static bool object_has(const struct task_object *object, const void *address)
{
	return (uintptr_t)address >= object->start && (uintptr_t)address < object->end;
}

static int on_object(struct dl_phdr_info *info, size_t, void *userdata)
{
	struct library *library = userdata;

	if (!info->dlpi_tls_modid || starts_with(base_name(info->dlpi_name), "libc.so"))
		return 0;
	library->object = object_of(info);
	/* In the object that has this code, linked_getter reaches even a hidden record. */
	if (object_has(&library->object, (const void *)&fault) || library->n_before-- > 0)
		return 0;
	library->path = strdup(info->dlpi_name);
	library->info = *info;
	return 1;
}

static void fault_set(const struct task_object *object)
{
	char path[256];

	if (atomic_exchange(&fault, object->path))
		return;
	/* The name of this event also tells this libcell from an old one: old_libcell.c. */
	cell_log(CELL_LOG_ERR, "task", "own_cxx_runtime", "library=\"%s\" hint=\"it %s\"",
		 cell_log_quote(path, sizeof path, object->path), TASK_EXCEPTIONS_ADVICE);
}

const char *task_exceptions_fault(void)
{
	return fault;
}

static void hidden_add(struct task_exceptions *exceptions, const struct task_object *object)
{
	if (exceptions->n_hidden < TASK_RUNTIMES_MAX)
		exceptions->hidden[exceptions->n_hidden++] = *object;
	else
		fault_set(object);
}

/* A library with its own run-time library stays open. */
static void library_add(struct task_exceptions *exceptions, const struct library *library)
{
	/* A plain call of dlopen() would give each static link a warning. */
	typeof(dlopen) *library_open = dlsym(RTLD_DEFAULT, "dlopen");
	const char *path = *library->path ? library->path : NULL;
	void *handle = library_open ? library_open(path, RTLD_LAZY | RTLD_NOLOAD) : NULL;
	struct link_map *map;
	getter_fn *getter;

	if (!handle)
		return;
	getter = dlsym(handle, GETTER);
	if (object_has(&library->object, getter)) {
		if (!record_add(exceptions, getter()))
			hidden_add(exceptions, &library->object);
		return;
	}
	if (dlinfo(handle, RTLD_DI_LINKMAP, &map) == 0 && may_throw(map) &&
	    has_runtime(&library->info))
		hidden_add(exceptions, &library->object);
	else
		(void)dlclose(handle);
}

/* Only a task with a frame of such a library can be in one of its catch blocks. */
static __attribute__((cold, noinline)) void frames_check(
	const struct task_exceptions *exceptions)
{
	void *frames[FRAMES_MAX];
	const int n = backtrace(frames, FRAMES_MAX);

	for (int i = 0; i < n; i++) {
		if (frames[i] == exceptions->outermost)
			return;
		for (unsigned k = 0; k < exceptions->n_hidden; k++) {
			if (!object_has(&exceptions->hidden[k], frames[i]))
				continue;
			fault_set(&exceptions->hidden[k]);
			return;
		}
	}
	/* The rest of the stack is not known. */
	fault_set(&exceptions->hidden[0]);
}

static int on_first_object(struct dl_phdr_info *object, size_t, void *n_loads)
{
	*(unsigned long long *)n_loads = object->dlpi_adds;
	return 1;
}

static __attribute__((cold, noinline)) void libraries_search(
	struct task_exceptions *exceptions)
{
	exceptions->n_hidden = 0;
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

void task_exceptions_update(struct task_exceptions *exceptions)
{
	unsigned long long n_loads = exceptions->n_loads;

	(void)dl_iterate_phdr(on_first_object, &exceptions->n_loads);
	if (exceptions->n_loads != n_loads)
		libraries_search(exceptions);
	if (exceptions->n_hidden && !fault)
		frames_check(exceptions);
}
