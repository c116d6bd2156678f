#include "recipe.h"

#include "../base/disk.h"
#include "products.h"
#include "sandbox.h"

#include <cell/internal/packages.h>
#include <sched.h>
#include <stdlib.h>

/* More compilers than this could exceed the default limit of memory. */
#define DEFAULT_JOBS_MAX 8
#define JOBS_MAX         256

const char *recipe_command(const struct pin *pin)
{
	static const char *const makefiles[] = { "GNUmakefile", "makefile", "Makefile",
						 NULL };
	const struct package *package = &pin->package;

	if (package->command || (package->cells.n == 0 && !package->archive))
		return package->command;
	for (const char *const *name = makefiles; *name; name++)
		if (path_exists(string_format("%s/%s", pin->folder, *name)))
			return path_exists(string_format("%s/.cell/project", pin->folder))
				       ? "make CC=cellc"
				       : "make";
	return NULL;
}

struct lock recipe_needs(struct pin *pin)
{
	struct lock needs = pin_closure(pin);

	needs.n--;
	return needs;
}

const char *recipe_libs(const struct lock *lock)
{
	struct strings options = { 0 };

	/* The linker wants an archive before those that it needs. */
	for (size_t i = lock->n; i-- > 0;) {
		const struct package *package = &lock->pins[i]->package;

		if (package->archive)
			strings_add(&options, string_format("-l:lib%s.a", package->library));
		if (!package->archive && package->headers.n == 0)
			continue;
		for (size_t k = 0; k < package->libraries.n; k++)
			strings_add(&options,
				    string_format("-l%s", package->libraries.items[k]));
	}
	return strings_join(&options, " ");
}

int recipe_merge(const struct lock *lock, const char *folder, bool is_input,
		 struct cell_error *err)
{
	int r = 0;

	for (const struct packages_variable *at = packages_variables; r == 0 && at->name;
	     at++)
		r = folder_create(string_format("%s/%s", folder, at->folder), err);
	for (size_t i = 0; r == 0 && i < lock->n; i++)
		r = products_merge(&(struct copy){
			.from = lock->pins[i]->products,
			.to = folder,
			.noun = string_format("%s: product", pin_label(lock->pins[i])),
			.is_input = is_input,
			.err = err,
		});
	return r;
}

static int inputs_copy(const struct pin *pin, const char *folder, struct cell_error *err)
{
	const struct strings *inputs = &pin->package.inputs;
	struct copy copy = { .from = pin->folder,
			     .to = folder,
			     .noun = "input",
			     .is_input = true,
			     .may_overlap = true,
			     .err = err };
	int r = inputs->n ? 0 : copy_path(&copy, ".", ".");

	for (size_t i = 0; r == 0 && i < inputs->n; i++)
		r = copy_path(&copy, inputs->items[i], inputs->items[i]);
	return r;
}

static int jobs_count(long *ret_jobs, struct cell_error *err)
{
	const char *text = getenv("CELL_BUILD_JOBS");
	long jobs = DEFAULT_JOBS_MAX;
	cpu_set_t cpus;
	char *end;

	if (text && *text) {
		jobs = strtol(text, &end, 10);
		if (*end || jobs < 1 || jobs > JOBS_MAX)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "CELL_BUILD_JOBS is not a number from 1 to %d",
					 JOBS_MAX);
	} else if (sched_getaffinity(0, sizeof cpus, &cpus) == 0 && CPU_COUNT(&cpus) < jobs) {
		jobs = CPU_COUNT(&cpus);
	}
	*ret_jobs = jobs;
	return 0;
}

static struct strings variables_make(const struct lock *needs, long jobs)
{
	struct strings variables = { 0 };

	strings_add(&variables, "CELL_PACKAGE_BUILD=1");
	strings_add(&variables, "CELLC_FLAGS=--frozen");
	strings_add(&variables, string_format("MAKEFLAGS=-j%ld", jobs));
	if (needs->n == 0)
		return variables;
	strings_add(&variables, string_format("LDLIBS=%s", recipe_libs(needs)));
	for (const struct packages_variable *at = packages_variables; at->name; at++)
		strings_add(&variables, string_format("%s=/build/" PACKAGES_FOLDER "/%s",
						      at->name, at->folder));
	return variables;
}

static int run_in_sandbox(struct command *command, struct pin *pin, const char *folder)
{
	const char *packages = string_format("%s/" PACKAGES_FOLDER, folder);
	const struct lock needs = recipe_needs(pin);
	struct sandbox_job job = { .folder = folder,
				   .script = recipe_command(pin),
				   .languages = languages_of(&pin->package.cells, pin->folder),
				   .memory = pin->package.memory,
				   .timeout = pin->package.timeout };
	long jobs = 1;
	int r = jobs_count(&jobs, &command->error);

	/* The dependencies come first, so that no link among the inputs can redirect them. */
	if (r == 0 && needs.n > 0)
		r = recipe_merge(&needs, packages, true, &command->error);
	if (r == 0)
		r = inputs_copy(pin, folder, &command->error);
	if (r < 0)
		return r;
	command_note(command, "building %s", pin_label(pin));
	job.variables = variables_make(&needs, jobs);
	return sandbox_run(command, &job);
}

int recipe_run(struct command *command, struct pin *pin, const char *folder,
	       const char *products)
{
	bool has_command = recipe_command(pin) != NULL;
	int r = has_command ? run_in_sandbox(command, pin, folder) : 0;

	if (r == 0)
		r = products_collect(&pin->package, has_command ? folder : pin->folder,
				     products, &command->error);
	return r;
}
