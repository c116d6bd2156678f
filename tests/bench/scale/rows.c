#include "rows.h"

#include "../proc.h"
#include "report.h"
#include "timing.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#define HOT_ROWS            1000 /* they fit the processor's cache */
#define SCATTER_ROWS_PER_MS 250  /* of round_ms */

static const struct rows_ops *ops;
static pid_t keeper;
static uint64_t empty_cpu_ns, empty_written; /* the keeper's, before the first row */

void rows_begin(const struct rows_ops *own, pid_t pid)
{
	ops = own;
	keeper = pid;
	empty_cpu_ns = bench_cpu_ns(pid);
	empty_written = proc_written_bytes(pid);
}

/* Time is counted until the last answer; CPU and bytes until the keeper rests. */
void rows_load(const struct scale_side *side)
{
	static double us;
	uint64_t n = side->size / SCALE_SLICES, first = side->round * n;
	uint64_t began = bench_now_ns();

	for (uint64_t id = first; id < first + n; id += ROWS_BATCH)
		ops->load(id);
	us += timing_us_since(began);
	if (side->round + 1 < SCALE_SLICES)
		return;
	ops->rest();
	report_add(side, "load, us a row", us / (double)side->size);
	report_add(side, "... the database's CPU, us a row",
		   (double)(bench_cpu_ns(keeper) - empty_cpu_ns) / 1e3 / (double)side->size);
	report_add(side, "... written to the disk, bytes a row",
		   (double)(proc_written_bytes(keeper) - empty_written) / (double)side->size);
}

static void read_hot(const struct scale_side *side)
{
	ops->read(timing_random(HOT_ROWS) * (side->size / HOT_ROWS));
}

void rows_read_hot(const struct scale_side *side)
{
	report_add(side, "read one of 1,000 rows spread over the table, p50 us",
		   timing_p50_us(side, read_hot));
}

static void read_any(const struct scale_side *side)
{
	ops->read(timing_random(side->size));
}

void rows_read(const struct scale_side *side)
{
	report_add(side, "read any row, p50 us", timing_p50_us(side, read_any));
}

static void scan_any(const struct scale_side *side)
{
	uint64_t first = timing_random(side->size / TABLE_ROWS) * TABLE_CITIES +
			 timing_random(TABLE_CITIES - TABLE_SCAN_CITIES + 1);
	size_t n = ops->scan((uint32_t)first);

	if (n != TABLE_SCAN_ROWS)
		bench_die("a scan of %zu rows, not %d", n, TABLE_SCAN_ROWS);
}

void rows_scan(const struct scale_side *side)
{
	report_add(side, "scan 1,000 rows by the index, p50 ns a row",
		   timing_p50_us(side, scan_any) * 1e3 / (int)TABLE_SCAN_ROWS);
}

static void write_any(const struct scale_side *side)
{
	uint64_t id = timing_random(side->size);

	ops->write(&id, 1);
}

void rows_write(const struct scale_side *side)
{
	report_add(side, "write any row, durable, p50 us", timing_p50_us(side, write_any));
	ops->rest();
}

void rows_scatter(const struct scale_side *side)
{
	uint64_t cpu_ns = bench_cpu_ns(keeper), written = proc_written_bytes(keeper);
	uint64_t began = bench_now_ns(), ids[ROWS_BATCH];
	unsigned n = 0;

	for (; n < side->round_ms * SCATTER_ROWS_PER_MS; n += ROWS_BATCH) {
		for (size_t i = 0; i < ROWS_BATCH; i++)
			ids[i] = timing_random(side->size);
		ops->write(ids, ROWS_BATCH);
	}
	report_add(side, "write any 500 rows a commit, us a row", timing_us_since(began) / n);
	ops->rest();
	report_add(side, "... the database's CPU for them, us a row",
		   (double)(bench_cpu_ns(keeper) - cpu_ns) / 1e3 / n);
	report_add(side, "... written to the disk for them, bytes a row",
		   (double)(proc_written_bytes(keeper) - written) / n);
}

void rows_footprint(const struct scale_side *side, const char *name)
{
	double memory = (double)proc_anonymous_bytes(keeper);
	struct stat status;
	char path[600];

	(void)snprintf(path, sizeof path, "%s/%s", side->data, name);
	if (stat(path, &status) < 0)
		bench_die("%s: %s", path, strerror(errno));
	report_add(side, "file, bytes a row", (double)status.st_size / (double)side->size);
	report_add(side, "anonymous memory, bytes a row", memory / (double)side->size);
}
