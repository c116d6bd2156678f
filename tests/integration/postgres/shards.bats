#!/usr/bin/env bats
# postgres::table(shard_by = …): hash partitions.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	postgres_skip
	node_start
	postgres_start
	project_enter "$dir/project" log
}

teardown() {
	postgres_stop
	node_stop
}

# build ARGUMENTS [ATTRIBUTES]: ./log, whose table has them. It adds 40 rows in two months, and
# counts all.
build() {
	cat >log.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>

		struct [[postgres::table($1)${2:+, $2}]] event {
			[[postgres::key, postgres::serial]] int64_t id;
			[[postgres::key]] int64_t at;
			[[postgres::index]] int64_t size;
		};

		int main(void)
		{
			struct cell_call *call = cell_open("log");
			uint64_t n = 0;
			int err = 0;

			for (int i = 0; !err && i < 40; i++)
				err = event_insert(call, &(struct event){ .at = i - 20 });
			err = err ?: event_count(call, &n);
			printf("%d", (int)n);
			return cell_exit(call, err);
		}
	C
	cellc --start $flags -o log log.c $libs
}

refuses() {
	run -1 build "$1"
	[[ $output == *"$2"* ]]
}

filled() { sql "SELECT DISTINCT tableoid::regclass::text FROM event ORDER BY 1" | xargs; }

@test "a table with rows gets hash partitions, and keeps them" {
	build '"event"'
	./log
	refuses 'shard_by = "size"' "the key lacks 'size'"
	refuses 'shard_by = "sice"' "did you mean 'size'"
	refuses 'shard_by = "id", shards = 1' '2 to 256 shards'
	refuses 'shards = 3' 'add shard_by'
	refuses 'replica = "east"' 'write "read_only(NAME)"'
	run -0 build 'shard_by = "id", shards = 3'
	[[ $output == *'partitioned table event by hash'* ]]
	[ "$(./log)" = 80 ]
	[ "$(filled)" = 'event_0 event_1 event_2' ]
	refuses 'shard_by = "id"' 'keep shard_by = "id", shards = 3'
	build '"deed", shard_by = "id", shards = 3' 'postgres::renamed("event"), postgres::outside_writes'
	[ "$(./log)" = 120 ]
	[ "$(sql 'SELECT count(*) FROM deed')" = 120 ]
}

@test "each month has its own shards, with the table's row-level security" {
	build 'shard_by = "id", shards = 2, partitions = "by_month(at)"'
	sql 'ALTER TABLE event ENABLE ROW LEVEL SECURITY'
	[ "$(./log)" = 40 ]
	[ "$(filled)" = 'event_1969_12_0 event_1969_12_1 event_1970_01_0 event_1970_01_1' ]
	[ "$(sql 'SELECT count(*) FROM pg_class WHERE relrowsecurity')" = 7 ]
}

@test "a table that was made by hand needs the same partitions" {
	sql 'CREATE TABLE event (id bigserial, at bigint, size bigint NOT NULL, PRIMARY KEY (id, at))
		PARTITION BY HASH (id);
		CREATE TABLE a PARTITION OF event FOR VALUES WITH (MODULUS 2, REMAINDER 0);
		CREATE TABLE b PARTITION OF event FOR VALUES WITH (MODULUS 2, REMAINDER 1);
		CREATE INDEX ON event (size)'
	refuses 'shard_by = "at", shards = 2' 'lacks these partitions'
	refuses 'shard_by = "id"' 'lacks these partitions'
	build 'shard_by = "id", shards = 2'
	[ "$(./log)" = 40 ]
}
