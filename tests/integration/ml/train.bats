#!/usr/bin/env bats
# ml::train: targets, mistakes, the schedule and kills.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load churn

setup() {
	compile_setup
	node_start
}
teardown() {
	[ -z "${disk:-}" ] || umount -l "$disk"
	node_stop
}

@test "enums and numbers are targets, and personal members are left out" {
	project_enter "$dir/project" targets
	cp "$BATS_TEST_DIRNAME/targets.c" .
	cellc --start $flags -o targets targets.c $libs
	run ! grep -w jobs <(cell ps)
	./targets
	[[ $(cell ml show person) == *'id (a key), born (personal), badge (a key), tags (no single'* ]]
	[[ $(cell ml show person) == *'cut       nickname: version '*' tells 1 of '*' values apart'* ]]
	[ "$(shown '.serving.cuts[] | .feature' person)" = nickname ]
	[ "$(shown .serving.rows flat)" = 120 ]
	last=$(shown '.versions[-1].trained_us' flat)
	cell ml forget flat
	cell ml train flat
	(($(shown '.versions[0].trained_us' flat) > last))

	sed -i -e 's/, ml::train([^)]*)//' -e '/^..db::atomic/,$d' targets.c
	cellc $flags -c targets.c
	cell ml forget flat
	cell ml forget person
	[ "$(n_blobs)" = 0 ]
	run ! cell ml show flat
}

@test "a mistake is a compile error" {
	project_enter "$dir/project" wrong
	refuses() {
		echo "struct [[$1]] t { $2 };" | cat <(echo '#include <cell/cell.h>') - >wrong.c
		run ! cellc --start $flags -c wrong.c
		[[ $output == *"$3"* ]]
	}
	key='[[db::key]] uint64_t id;'
	refuses 'ml::train(y)' 'bool x, y;' 'is not a table'
	refuses 'db::table, ml::train(churnd)' "$key bool x, churned;" "did you mean 'churned'"
	refuses 'db::table, ml::train(y)' "$key bool x; const char *y;" "'y' is a text"
	refuses 'db::table, ml::train(y)' "$key bool y;" 'has no feature'
	refuses 'db::table, security::subject(id), ml::train(y)' "$key bool x; [[security::pii]] const char *y;" "'y' is personal, so"
	refuses 'db::table' "$key [[ml::ignore]] bool y;" 'has no ml::train'
}

@test "runs come on schedule, and old models are pruned" {
	churn_start 's/rounds = 20/&, every = "1s"/'
	fill
	until_so 60 prints '1 stays' judge
	for _ in {1..11}; do
		cell ml train customer
	done
	[ "$(shown '.versions | length') $(judge)" = '10 1 stays' ]
	until_so 60 prints 10 n_blobs
}

@test "a killed run leaves the old model serving" {
	churn_start
	fill
	cell ml train customer
	fill 'is_inverted: true'
	run_hold
	node_kill ml
	kill -CONT "${stopped[@]}"
	until_so 60 health_says 'was interrupted'
	[ "$(judge)" = '1 stays' ]
	cell ml train customer
	[ "$(judge)" = '2 leaves' ]
	until_so 30 cell health
}

@test "a lost model is reported, and the next run replaces it" {
	churn_start
	fill
	cell ml train customer
	cell blob delete --prefix ml/models churn/
	run ! cell call churn judge '{}'
	until_so 30 health_says 'cannot be loaded'
	cell ml train customer
	[ "$(judge)" = '2 stays' ]
	until_so 30 cell health
}

@test "a full disk fails a run, and the old model serves on" {
	mkdir -p "$CELL_STATEDIR/blob.shipped"
	mount -t tmpfs -o size=74M tmpfs "$CELL_STATEDIR/blob.shipped" 2>/dev/null || skip "no small disk: for root only"
	disk=$CELL_STATEDIR/blob.shipped
	churn_start
	fill
	cell ml train customer
	fill 'is_inverted: true'
	run ! dd if=/dev/zero of="$disk/other" bs=1M
	run ! cell ml train customer
	[[ $output == *'storing the model'*'is full'* ]]
	until_so 30 health_says 'a run has failed'
	[ "$(judge)" = '1 stays' ]
	rm "$disk/other"
	cell ml train customer
	[ "$(verdict)" = leaves ]
	until_so 30 cell health
}

@test "a member that becomes personal takes its models with it" {
	churn_start
	fill
	cell ml train customer
	# The older program goes on, as in a rollout.
	churn_build 's/db::table/&, security::subject(id)/; s/const char .city/[[security::pii, ml::ignore]] &/'
	cell ml train customer
	[ "$(shown '.versions[0].version') $(judge 'country: "SE"')" = '2 2 leaves' ]
	until_so 30 prints 1 n_blobs
}

@test "it reads a table of another engine" {
	uses+=('sqlite = app macro')
	churn_start 's/\<db::/sqlite::/g'
	fill
	cell ml train customer
	[ "$(judge 'plan: 7') $(judge)" = '1 leaves 1 stays' ]
}

@test "another program gets no predictions" {
	churn_start
	cat >other.c <<-'C'
		#include <cell/cell.h>
		#include <ml.cell.h>
		[[cell::service("other")]];
		[[cell::handler]] static int ask(struct cell_call *call)
		{
			const struct ml_member member = { .name = "calls" };
			const struct ml_declaration it = { .cell = "celldb", .store = "churn",
				.table = "customer", .target = &member, .features = &member,
				.n_features = 1, .every_ms = 1000, .rounds = 1, .depth = 1 };
			uint8_t bytes[1024];
			const struct ml_question question = { .declaration = bytes,
				.n_declaration = (size_t)(ml_declaration_type.encode(&it, bytes) - bytes) };

			return ml_predict(call, &question, &(struct ml_answer){ 0 });
		}
	C
	cellc $flags -o other other.c "$CELL_BUILD/lib/libcell-ml.a" $main $libs
	cell_from other other 'ml = app'
	run ! cell call other ask '{}'
	[[ $output == *PERMISSION_DENIED*'belong to churn'* ]]
}

@test "a held queue begins no run, also after a restart, until it is released" {
	churn_start 's/rounds = 20/&, every = "1s"/'
	cell ml hold
	until_so 60 health_says 'cell ml release'
	fill
	run ! cell ml train customer
	[[ $output == *'cell ml release'* ]]
	node_kill ml
	until_so 60 health_says 'cell ml release'
	[ "$(shown '.versions | length')" = 0 ]
	cell ml release
	until_so 60 prints stays verdict
	until_so 60 cell health ml
}
