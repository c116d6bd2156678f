/* From a preprocessed source to its text with all expansions. */
#include "job.h"

#include "output/compdb.h"
#include "output/link_info.h"
#include "source/cxx_handlers.h"
#include "util/writer.h"

#include <cell/internal/memory.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* An outcome of unit_expand(): preprocess the source again. */
#define NEEDS_HEADERS 1

/* The options that make libclang see the same code as the compiler. */
static const char *const *unit_flags(const struct job *job)
{
	const struct command_line *line = job->line;
	const struct compiler nothing = { 0 };

	/* clang's text keeps its #ifdef lines, which ask for the user's definitions. */
	return compiler_argv(&nothing, job->arena, line->target_flags,
			     is_clang(job) ? line->defines : NULL, NULL);
}

static const char *main_file(const struct job *job)
{
	const char *path = job->source->input->path;

	return strcmp(path, "-") == 0 ? "<stdin>" : path;
}

/* If all attributes are off, write nothing to .cell. */
static void record_command(const struct job *job)
{
	const struct project *project = &job->project;

	if (!getenv("CELLC_COMPDB") && !project->locked && job->expansion.n_depends > 0)
		compdb_record(job->line, job->compiler, job->source->input,
			      must_printf(job->arena, "%s/" COMPDB_FOLDER, project->folder),
			      job->arena);
}

/* Take the text and the expansion from the cache entry. */
static int text_from_cache(struct job *job)
{
	const struct unit_entry *entry = &job->source->cache->entry;

	job->is_from_cache = true;
	job->text = entry->text;
	job->text_len = entry->text_len;
	job->expansion = (struct expansion){
		.basis = entry->basis,
		.depends = entry->depends,
		.n_depends = entry->n_depends,
		.declared = entry->declared,
		.sites = entry->sites,
		.n_declared = entry->n_declared,
		.files = entry->files,
		.n_files = entry->n_files,
	};
	expand_restore(&job->expansion, &job->project, job->arena);
	record_command(job);
	return diag_errors(job->diag) ? -EINVAL : 0;
}

static int find_project(struct job *job, struct project *project)
{
	return say(job, project_for_command(project, job->line, job->source->input->path,
					    job->arena, &job->err));
}

/* Parse the source into UNIT, and fill job->expansion. Returns 0, NEEDS_HEADERS or negative.
 */
static int unit_expand(struct job *job, const struct project *project, struct unit *unit)
{
	const struct compile_source *source = job->source;
	const char *const *flags = unit_flags(job);
	struct unit_options options = {
		.main_file = main_file(job),
		.standard = job->line->standard,
		.target_flags = flags,
		.libclang = getenv("CELLC_LIBCLANG"),
		.cache_home = project->fresh ? NULL : cache_home(job->arena),
	};
	int r = 0;

	*unit = (struct unit){ .text = source->text.text,
			       .len = source->text.len,
			       .scan = source->scan,
			       .includes = job->includes };
	if (!flags)
		return say(job, no_memory(&job->err, "'%s'", job->source->input->path));
	/* After a cache hit, and with added headers, the text has not been scanned. */
	if (!unit->scan.n_attributes)
		r = scan_text(&unit->scan, unit->text, unit->len, options.main_file,
			      job->arena, job->diag);
	if (r == 0)
		r = cxx_handlers_rewrite(unit, job->line->defines, options.main_file,
					 job->arena, job->diag);
	if (r < 0)
		return r;
	if (!job->session)
		job->session = session_new(project);
	if (job->includes->n_read == 0) {
		r = expand_headers(unit, job->session, project, job->arena, job->diag);
		if (r < 0)
			return r;
		includes_need_names(job->includes, &unit->scan, job->arena);
	}
	if (includes_are_pending(job->includes))
		return NEEDS_HEADERS;
	r = unit_find_clients(unit, &options, job->arena, job->diag, &job->err);
	if (r == 0 && unit->n_declarations)
		r = expand_types(unit, job->session, project, job->arena, job->diag);
	if (includes_are_pending(job->includes) && !diag_errors(job->diag))
		return NEEDS_HEADERS;
	if (r == 0)
		r = unit_parse(unit, &options, job->arena, job->diag, &job->err);
	if (r < 0)
		return r == -EINVAL && diag_errors(job->diag) ? r : say(job, r);
	r = expand_unit(&job->expansion, unit, job->session, project, job->arena, job->diag);
	if (includes_are_pending(job->includes) && !diag_errors(job->diag))
		return NEEDS_HEADERS;
	for (size_t i = 0; r == 0 && i < job->expansion.splice.n_insertions; i++)
		r = cxx_handlers_check_insertion(unit, job->line->defines,
						 job->expansion.splice.insertions[i].at,
						 job->diag);
	return r;
}

/* The preprocessor has refused the headers from the FIRST on. */
static int headers_refused(const struct job *job, size_t first)
{
	const struct include *it = includes_blame(job->includes, first, job->arena);

	diag_say(job->diag, SEVERITY_ERROR, &it->by->at, it->by->ns,
		 "%s::%s: the generated code needs %s, which the compiler cannot include",
		 it->by->ns, it->by->name, it->header);
	diag_say(job->diag, SEVERITY_NOTE, NULL, it->by->ns,
		 "install the provider's header, or add its folder with -I");
	return -EINVAL;
}

/* Replace the job's source by one that has the headers which UNIT lacks. */
static int headers_add(struct job *job, const struct unit *unit)
{
	struct compile_source *source = must_new(job->arena, struct compile_source, 1);
	size_t first = job->includes->n_read;
	int r;

	job->line = includes_apply(job->includes, job->line, &unit->scan, job->arena);
	*source = (struct compile_source){ .input = job->source->input,
					   .stdin_fd = job->source->stdin_fd };
	r = preprocess_source(&source->text, job->line, job->compiler, source->input,
			      source->stdin_fd, false, job->arena, &job->err);
	if (r == PREPROCESS_REFUSED)
		return headers_refused(job, first);
	if (r < 0)
		return say(job, r);
	source->cache = must_new(job->arena, struct unit_cache, 1);
	unit_cache_init(source->cache, job->line, job->compiler, source->input, &source->text,
			cache_home(job->arena), job->arena, job->diag);
	source->cache->session = job->session;
	job->source = source;
	return 0;
}

static int text_expand(struct job *job)
{
	const char *notes, *spliced;
	char *whole;
	struct unit *unit = &job->unit;
	int r = unit_expand(job, &job->project, unit);

	if (r != 0)
		return r;
	record_command(job);
	r = say(job,
		splice_with_copies(unit, &job->expansion.splice, job->arena, &spliced,
				   &job->text_len, &job->copies, &job->n_copies, &job->err));
	if (r < 0)
		return r;
	notes = link_info_source(unit, &job->expansion, job->line, main_file(job),
				 job->arena);
	whole = notes ? cell_arena_alloc(job->arena, job->text_len + strlen(notes) + 1)
		      : NULL;
	if (!whole)
		return say(job, no_memory(&job->err, "'%s'", job->source->input->path));
	memcpy(mempcpy(whole, spliced, job->text_len), notes, strlen(notes) + 1);
	job->text = whole;
	job->text_len += strlen(notes);
	return 0;
}

int job_text_make(struct job *job)
{
	struct unit_cache *cache = job->source->cache;
	int r;

	if (!cache->has_project) {
		job->err = cache->err;
		return say(job, job->err.code);
	}
	job->project = cache->project;
	if (!job->session)
		job->session = cache->session ? cache->session : session_new(&job->project);
	if (cache->is_found && !job->has_changed)
		return text_from_cache(job);
	job->is_from_cache = false;
	unit_cache_capture(cache, true);
	r = text_expand(job);
	unit_cache_capture(cache, false);
	if (r != NEEDS_HEADERS)
		return r;
	r = headers_add(job, &job->unit);
	if (r < 0)
		return r;
	(void)unit_cache_lookup(job->source->cache);
	return job_text_make(job);
}

int compile_look(const struct command_line *line, const struct compiler *compiler,
		 const struct compile_source *source, struct project *ret_project,
		 struct unit *ret_unit, struct expansion *ret, struct cell_arena *arena,
		 struct diag *diag)
{
	struct job job = { .line = line,
			   .compiler = compiler,
			   .source = source,
			   .includes = must_new(arena, struct includes, 1),
			   .arena = arena,
			   .diag = diag };
	int r = find_project(&job, ret_project);

	if (r < 0)
		return r;
	ret_project->offline = ret_project->looks_only = true;
	ret_project->fresh = false;
	r = unit_expand(&job, ret_project, ret_unit);
	while (r == NEEDS_HEADERS) {
		r = headers_add(&job, ret_unit);
		if (r == 0)
			r = unit_expand(&job, ret_project, ret_unit);
	}
	session_free(job.session);
	*ret = job.expansion;
	return r;
}
