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
			${SCORES:-struct scores scores;}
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

			return cell_exit(call, ${READ:-best_get(call, 1, &best)} ?: best_put(call, &best));
		}
	C
	mesh_on "$1" cellc --start $flags -o "$2" best.c $libs
}
old_build() { build "$1" old 'int32_t day;' 'KEEP(day);'; }
new_build() { build "$1" new 'int32_t day, night;' 'KEEP(day); KEEP(night);'; }

# add NODE SCORES...: a version for each
add() { printf '{"id": 1, "scores": %s}\n' "${@:2}" | db_on "$1" put best; }
versions() { db_on "$1" get best 1 --json | jq -r '.scores | "\(.day)/\(.night // 0)"' | xargs; }
ranks() { db_on "$1" get best 1 --json | jq -r .rank | xargs; }

@test "an older program replaces no version with a nested member that it lacks" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	old_build 1
	new_build 1
	add 1 '{"day": 1, "night": 7}' '{"day": 3}' '{"day": 2}'
	run -1 mesh_on 1 ./old
	[[ $output == *"would lose members"*"'night'"* ]]
	[ "$(versions 1)" = "1/7 3/0 2/0" ]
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
	run -1 mesh_on 1 ./old
	[[ $output == *"would lose members"*"'night'"* ]]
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

@test "an older program keeps a version whose new member is zero" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	old_build 1
	new_build 1
	add 1 '{"day": 1, "night": 0}' '{"day": 1, "night": 5}'
	mesh_on 1 ./old
	[ "$(versions 1)" = "1/0 1/5" ]
	db_on 1 delete best 1
	add 1 '{"day": 1}' '{"day": 2}' '{"day": 3, "night": 5}'
	mesh_on 1 ./old
	[ "$(versions 1)" = "3/0 3/5" ]
}

@test "an older program's blind put takes nothing from other versions" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	local day
	for day in 1 2; do
		READ="(best = (struct best){ .id = 1, .scores.day = $day }, 0)" \
			build 1 "blind$day" 'int32_t day;' 'KEEP(day);'
	done
	COLUMN='[[db::default(3)]] int32_t rank;' new_build 1
	echo '{"id": 1, "scores": {"day": 1, "night": 5}, "rank": 9}' | db_on 1 put best
	mesh_on 1 ./blind2
	echo '{"id": 1, "scores": {"day": 1, "night": 5}, "rank": 9}' | db_on 1 put best
	mesh_on 1 ./blind1
	[ "$(versions 1)" = "1/5 2/0 1/5 1/0" ]
	[ "$(ranks 1)" = "9 3 9 3" ]
}

@test "an older program keeps the default of a version from before a column" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	old_build 1
	add 1 '{"day": 1}'
	COLUMN='[[db::default(3)]] int32_t rank;' new_build 1
	echo '{"id": 1, "scores": {"day": 1}, "rank": 9}' | db_on 1 put best
	mesh_on 1 ./old
	[ "$(ranks 1)" = "3 9" ]
}

@test "an older program's NULL removes a new member only if no version gave it that NULL" {
	local SCORES='const struct scores *scores;'
	local merge='if (other->scores && other->scores->day) *into = *other;'
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	build 1 old 'int32_t day;' "$merge"
	READ='best_get(call, 1, &best) ?: (best.scores = NULL, 0)' \
		build 1 clears 'int32_t day;' "$merge"
	build 1 new 'int32_t day, night;' "$merge"
	add 1 null '{"night": 7}'
	run -1 mesh_on 1 ./old
	[[ $output == *"would lose members"*"'night'"* ]]
	[ "$(versions 1)" = "null/0 0/7" ]

	db_on 1 delete best 1
	add 1 null '{"day": 1, "night": 7}'
	mesh_on 1 ./old
	[ "$(versions 1)" = "1/0 1/7" ]
	mesh_on 1 ./clears
	[ "$(versions 1)" = "null/0" ]
}
