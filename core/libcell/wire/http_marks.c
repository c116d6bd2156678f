#include <cell/internal/http_marks.h>

#include <cell/internal/deliver.h>
#include <cell/internal/part.h>
#include <cell/internal/text.h>
#include <ops.cell.h>
#include <stdio.h>

/* Field numbers of descriptor.proto. Services and methods have their name as 1. */
enum {
	NAME = 1,
	FILE_PACKAGE = 2,
	FILE_SERVICE = 6,
	SERVICE_METHOD = 2,
	SERVICE_OPTIONS = 3,
	METHOD_OPTIONS = 4,
	FOLDER_DIR = 2 /* of http_marks.proto */
};

#define FULL_NAME_MAX 1024
#define TEXT(part)    (int)((part).end - (part).at), (const char *)(part).at

struct scan {
	const struct ops_schema_report *report;
	void (*fn)(void *, const char *);
	void *userdata;
	size_t n, n_private;
	void (*on_folder)(void *, const char *, size_t);
};

static bool has(struct part options, uint32_t mark)
{
	return part_find(&options, mark).field != 0;
}

static void scan_folders(struct scan *scan, struct part options)
{
	struct part mark, folder;

	while (part_next(&options.at, options.end, &mark))
		while (mark.field == MARK_FILES && part_next(&mark.at, mark.end, &folder)) {
			const struct part dir = part_find(&folder, FOLDER_DIR);

			scan->n++;
			if (scan->on_folder)
				scan->on_folder(scan->userdata, (const char *)dir.at,
						(size_t)(dir.end - dir.at));
		}
}

static void scan_service(struct scan *scan, struct part package, struct part service)
{
	const struct part own = part_find(&service, SERVICE_OPTIONS);
	char name[FULL_NAME_MAX];
	int len = snprintf(name, sizeof name, "%.*s%s%.*s", TEXT(package),
			   package.at == package.end ? "" : ".",
			   TEXT(part_find(&service, NAME)));
	bool is_whole = has(own, MARK_SERVICE_RPC) || starts_with(name, "cell.http.v1.");
	struct part method;

	if (len >= FULL_NAME_MAX ||
	    !strings_have(scan->report->services, scan->report->n_services, name))
		return;
	scan_folders(scan, own);
	while (part_next(&service.at, service.end, &method)) {
		struct part options;

		if (method.field != SERVICE_METHOD)
			continue;
		options = part_find(&method, METHOD_OPTIONS);
		if (deliverer_of(options))
			continue;
		if (!is_whole && !has(options, MARK_ROUTE) && !has(options, MARK_RPC) &&
		    !(has(options, MARK_GOOGLE) && has(own, MARK_SERVICE_ROUTES))) {
			scan->n_private += has(options, MARK_GOOGLE);
			continue;
		}
		(void)snprintf(name + len, sizeof name - (size_t)len, "/%.*s",
			       TEXT(part_find(&method, NAME)));
		scan->n++;
		if (scan->fn)
			scan->fn(scan->userdata, name);
	}
}

static void scan_all(struct scan *scan)
{
	const uint8_t *at = scan->report->file_descriptor_set;
	const uint8_t *end = at ? at + scan->report->n_file_descriptor_set : at;
	struct part file, part;

	while (part_next(&at, end, &file))
		for (const uint8_t *in = file.at; part_next(&in, file.end, &part);)
			if (part.field == FILE_SERVICE)
				scan_service(scan, part_find(&file, FILE_PACKAGE), part);
}

size_t http_marks_scan(const struct ops_schema_report *report,
		       void (*fn)(void *userdata, const char *method), void *userdata,
		       size_t *ret_n_private)
{
	struct scan scan = { report, fn, .userdata = userdata };

	scan_all(&scan);
	*ret_n_private = scan.n_private;
	return scan.n;
}

void http_marks_folders(const struct ops_schema_report *report,
			void (*fn)(void *userdata, const char *dir, size_t len),
			void *userdata)
{
	scan_all(&(struct scan){ report, .userdata = userdata, .on_folder = fn });
}
