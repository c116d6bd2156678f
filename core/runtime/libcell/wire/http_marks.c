#include <cell/internal/descriptor.h>
#include <cell/internal/http_marks.h>

#include <cell/internal/deliver.h>
#include <cell/internal/text.h>
#include <ops.cell.h>
#include <stdio.h>

/* A field number of http_marks.proto. */
enum { FOLDER_DIR = 2 };

#define FULL_NAME_MAX 1024
#define TEXT(part)    (int)((part).end - (part).at), (const char *)(part).at

struct scan {
	const struct ops_schema_report *report;
	void (*fn)(void *, const char *);
	void *userdata;
	size_t n, n_private;
	void (*on_folder)(void *, const char *, size_t);
	void (*on_routed_field)(void *, const char *);
};

static bool has(struct descriptor_marks marks, uint32_t mark)
{
	return descriptor_mark(marks, mark).field != 0;
}

static bool is_routed(struct descriptor_marks method, struct descriptor_marks service)
{
	return has(method, MARK_ROUTE) || has(method, MARK_RPC) ||
	       (has(method, MARK_GOOGLE) && has(service, MARK_SERVICE_ROUTES));
}

static bool is_resolver(struct descriptor_marks marks)
{
	for (struct part mark; descriptor_next_mark(&marks, 0, &mark);)
		if (mark.field >= MARK_QUERY && mark.field <= MARK_FIELD)
			return true;
	return false;
}

static void scan_folders(struct scan *scan, struct descriptor_marks marks)
{
	struct part mark;

	while (descriptor_next_mark(&marks, MARK_FILES, &mark))
		descriptor_walk(folder, mark, 0) {
			const struct part dir = descriptor_get(folder, FOLDER_DIR);

			scan->n++;
			if (scan->on_folder)
				scan->on_folder(scan->userdata, (const char *)dir.at,
						(size_t)(dir.end - dir.at));
		}
}

static void scan_service(struct scan *scan, struct part package, struct part service)
{
	const struct descriptor_marks own =
		descriptor_marks(service, DESCRIPTOR_SERVICE_OPTIONS);
	char name[FULL_NAME_MAX];
	int len = snprintf(name, sizeof name, "%.*s%s%.*s", TEXT(package),
			   package.at == package.end ? "" : ".",
			   TEXT(descriptor_get(service, DESCRIPTOR_NAME)));
	bool is_whole = has(own, MARK_SERVICE_RPC) || starts_with(name, "cell.http.v1.");

	if (len >= FULL_NAME_MAX ||
	    !strings_have(scan->report->services, scan->report->n_services, name))
		return;
	scan_folders(scan, own);
	descriptor_walk(method, service, DESCRIPTOR_SERVICE_METHOD) {
		const struct descriptor_marks options =
			descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS);
		const bool has_route = is_whole || is_routed(options, own);

		if (deliverer_of(options))
			continue;
		if (!has_route && !is_resolver(options)) {
			scan->n_private += has(options, MARK_GOOGLE);
			continue;
		}
		(void)snprintf(name + len, sizeof name - (size_t)len, "/%.*s",
			       TEXT(descriptor_get(method, DESCRIPTOR_NAME)));
		scan->n++;
		if (scan->fn)
			scan->fn(scan->userdata, name);
		if (scan->on_routed_field && has_route && has(options, MARK_FIELD))
			scan->on_routed_field(scan->userdata, name);
	}
}

static void scan_all(struct scan *scan)
{
	const struct part set = descriptor_of(scan->report->file_descriptor_set,
					      scan->report->n_file_descriptor_set);

	descriptor_walk(file, set, DESCRIPTOR_SET_FILE)
		descriptor_walk(service, file, DESCRIPTOR_FILE_SERVICE)
			scan_service(scan, descriptor_get(file, DESCRIPTOR_FILE_PACKAGE),
				     service);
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

void http_marks_routed_fields(const struct ops_schema_report *report,
			      void (*fn)(void *userdata, const char *method), void *userdata)
{
	scan_all(&(struct scan){ report, .userdata = userdata, .on_routed_field = fn });
}

void http_marks_folders(const struct ops_schema_report *report,
			void (*fn)(void *userdata, const char *dir, size_t len),
			void *userdata)
{
	scan_all(&(struct scan){ report, .userdata = userdata, .on_folder = fn });
}
