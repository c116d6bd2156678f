/*
 * The floor of the databases: one write and one fdatasync() for the rows of all clients, and no
 * other work. The file is written once beforehand, so that a sync changes none of its metadata.
 */
#include "table.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define BLOCK  4096 /* holds a row of each client */
#define BLOCKS 1024

static int fd;

static void block_write(void)
{
	static char block[BLOCK];
	static off_t next;

	block[0]++;
	if (pwrite(fd, block, BLOCK, next++ % BLOCKS * BLOCK) != BLOCK)
		bench_die("writing: %s", strerror(errno));
}

static void disk_sync(void)
{
	if (fdatasync(fd) < 0)
		bench_die("fdatasync: %s", strerror(errno));
}

static void disk_connect(struct bench_pair *pair)
{
	char path[512];

	(void)snprintf(path, sizeof path, "%s/log", table_dir(pair));
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		bench_die("opening %s: %s", path, strerror(errno));
	for (int i = 0; i < BLOCKS; i++)
		block_write();
	disk_sync();
}

static void disk_writes(struct table_run *run, unsigned n_clients)
{
	for (uint64_t now = bench_now_ns(); now < run->end_ns;) {
		uint64_t began = now;

		block_write();
		disk_sync();
		for (unsigned i = 0; i < n_clients; i++)
			now = table_done(run, began);
	}
}

static void disk_transfer(struct table_run *run, uint64_t from, uint64_t to, int64_t amount)
{
	(void)run, (void)from, (void)to, (void)amount;
	block_write();
	disk_sync();
}

static void disk_measure(struct bench_pair *pair, unsigned ms)
{
	static const struct table_ops ops = { .writes = disk_writes,
					      .transfer = disk_transfer };

	table_measure(pair, ms, &ops);
}

static const struct bench_variant variants[] = {
	{ .name = "disk", .connect = disk_connect, .measure = disk_measure },
};

BENCH_MAIN(variants)
