#include "emitter.h"

struct code *job_file(struct job *job, const char *path)
{
	struct job_file *file = gen_take(sizeof *file);

	file->path = path;
	file->code.indent = job->emitter->indent;
	file->next = job->files;
	job->files = file;
	return &file->code;
}

int job_stock(struct job *job, const struct stock *stock)
{
	return job->error.code ? job->error.code : job->run_stock(job, stock, &job->error);
}

int job_refuse(struct job *job, const struct model_file *file, const char *format, ...)
{
	va_list args;

	if (job->error.code)
		return CELL_INVALID_ARGUMENT;
	va_start(args, format);
	(void)cell_failv(&job->error, CELL_INVALID_ARGUMENT, format, args);
	va_end(args);
	if (file)
		(void)cell_wrap(&job->error, CELL_INVALID_ARGUMENT, "%s", file->name);
	return CELL_INVALID_ARGUMENT;
}
