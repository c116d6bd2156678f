#!/usr/bin/env bats
# Programs that know different members of a custom table's nested column: db-custom(7).
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

bats_require_minimum_version 1.5.0
load cart

teardown() { replicas_stop; }

# build NODE PROGRAM MEMBERS STATEMENTS: a program that gets the row, and puts it again
build() {
	cat >best.c <<-C
		#include <cell/cell.h>
		struct ${DROPPED:-} scores { $3 };
		struct [[db::table(replicate = "custom", merge = best_merge)]] best {
			[[db::key]] int64_t id;
			struct scores scores;
			${COLUMN:-}
		};
		#define KEEP(m) if (other->scores.m > into->scores.m) into->scores.m = other->scores.m
		static int best_merge(struct cell_call *, struct best *into, const struct best *other)
		{
			$4
			return 0;
		}
		int main(void)
		{
			struct cell_call *call = cell_open("best");
			struct best best;

			return cell_exit(call, best_get(call, 1, &best) ?: best_put(call, &best));
		}
	C
	mesh_on "$1" cellc --start $flags -o "$2" best.c $libs
}
old_build() { build "$1" old 'int32_t day;' 'KEEP(day);'; }
new_build() { build "$1" new 'int32_t day, night;' 'KEEP(day); KEEP(night);'; }

# add NODE SCORES...: a version for each
add() { printf '{"id": 1, "scores": %s}\n' "${@:2}" | db_on "$1" put best; }
versions() { db_on "$1" get best 1 --json | jq -r '.scores | "\(.day)/\(.night // 0)"' | xargs; }

@test "an older program replaces no version with a nested member that it lacks" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	old_build 1
	new_build 1
	add 1 '{"day": 1, "night": 7}' '{"day": 3}' '{"day": 2}'
	mesh_on 1 ./old
	mesh_on 1 ./old
	[ "$(versions 1)" = "1/7 3/0" ]
	mesh_on 1 ./new
	mesh_on 1 ./old
	[ "$(versions 1)" = "3/7" ]
}

@test "nor does a program on a node that lacks the member" {
	mesh_apart=unrecorded replicas_start 0 2
	project_enter "$BATS_TEST_TMPDIR/best" best
	old_build 1
	new_build 2
	run -3 mesh_on 1 ./old
	run -3 mesh_on 2 ./new
	add 2 '{"day": 1, "night": 7}' '{"day": 2}'
	until_so 60 prints "1/0 2/0" versions 1
	mesh_on 1 ./old
	add 1 '{"day": 3}'
	until_so 60 prints "1/7 2/0 3/0" versions 2
	mesh_on 2 ./new
	[ "$(versions 2)" = "3/7" ]
}

@test "a member that only an older version fills is given up only when asked" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	new_build 1
	add 1 '{"day": 1, "night": 7}' '{"day": 2}'
	run -1 build 1 last 'int32_t day, dusk;' 'KEEP(day);'
	[[ $output == *night* ]]
	[ "$(versions 1)" = "1/7 2/0" ]
	DROPPED='[[db::dropped("night")]]' build 1 last 'int32_t day, dusk;' 'KEEP(day);'
	mesh_on 1 ./last
	[ "$(versions 1)" = "2/0" ]
}

@test "a column that only an older version fills is not dropped unasked" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	COLUMN='bool has_note; const char *note;' old_build 1
	printf '%s\n' '{"id": 1, "note": "mine"}' '{"id": 1}' | db_on 1 put best
	run -1 old_build 1
	[[ $output == *'dropped("note")'* ]]
	db_on 1 get best 1 | grep -q mine
}
