#!/usr/bin/env bats
# telemetry::mutations: telemetry-macros(7).
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"

setup() {
	compile_setup
	node_start
	project_enter "$dir/project" depot
}
teardown() { node_stop; }

# counts TABLE: those that are not 0, as KIND=N
counts() {
	cell telemetry metrics |
		sed -n "s/^table_mutations_total{.*kind=\"\([a-z]*\)\".*table=\"$1\".*} \([1-9].*\)/\1=\2/p" | sort | xargs
}

@test "only the committed writes of a marked table count" {
	cat >tables.h <<-'C'
		struct [[db::table, telemetry::mutations]] item { [[db::key]] uint64_t id; int64_t n; };
		struct [[telemetry::mutations, sqlite::table]] note { [[sqlite::key]] int64_t id; };
		struct [[db::table]] other { [[db::key]] uint64_t id; };
	C
	printf '#include %s\n' '<cell/cell.h>' '"tables.h"' | tee second.c >depot.c
	cat >>depot.c <<-'C'
		[[cell::service("depot")]];
		[[db::exec("UPDATE item SET n = n + 1")]] int raise_all(struct cell_call *call);
		[[db::atomic]] static int add(struct cell_call *call, uint64_t id, int result)
		{
			return item_insert(call, &(struct item){ .id = id }) ?: other_put(call, &(struct other){ id }) ?: result;
		}
		[[cell::handler]] static int work(struct cell_call *call)
		{
			if (add(call, 1, 0) || add(call, 2, 0) || !add(call, 2, 0) || !add(call, 3, CELL_INTERNAL) ||
			    !item_delete(call, 9) || item_put(call, &(struct item){ .id = 4 }))
				return CELL_INTERNAL;
			return raise_all(call) ?: item_delete(call, 1) ?: note_put(call, &(struct note){ 1 });
		}
	C
	cellc --start $flags -o depot depot.c second.c $main $libs
	cell_from depot depot 'celldb = app macro' 'sqlite = app macro' 'telemetry = app'
	cell call depot work
	until_so 30 prints put=1 counts note
	[ "$(counts item)" = 'delete=1 insert=2 put=1 update=3' ]
	[ "$(counts other)" = '' ]

	echo 'struct [[telemetry::mutations]] plain { int n; };' >plain.c
	run ! cellc $flags -c plain.c
	[[ $output == *"'plain' is not a table"* ]]
}
