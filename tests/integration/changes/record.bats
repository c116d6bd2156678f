#!/usr/bin/env bats
# The record of an application: refusals and their advice, the plan, and data that is left.

load site

setup() { site_start; }
teardown() { site_stop; }

# program CELL TABLE...: each has the same columns
program() {
	local table
	for table in "${@:2}"; do
		echo "struct [[db::table]] $table { [[db::key]] int64_t id; const char *text; };"
	done | cat - <(echo '[[cell::handler]] static int ping(struct cell_call *) { return 0; }') |
		site_program "$1"
}

# advice TEXT: the line or command of the last output that has it
advice() { sed -n "s/.*   //p" <<<"$output" | grep -F "$1"; }
plan() { cell deploy --plan --json | jq -r '.changes[] | "\(.what): \(.now), \(.next)"'; }
unused() { cell app show --json | jq -r '.unused[] | "\(.kind) \(.name): \(.detail)"'; }

@test "a table with a new name is refused, and each line of the advice works as it is printed" {
	program shop post
	site_build
	site_deploy
	cell db put shop/post id=1 text=hello
	program shop article
	site_build

	run ! cell deploy --check
	run ! site_deploy
	[[ $output == *'the table post has 1 row, and this release names article in its place'* ]]
	rename=$(advice '[renamed]') leave=$(advice '[unused]')
	[ "$(cell app list --json | jq '.apps[].release')" = 1 ]

	echo "$rename" >>site.app
	cell deploy --check
	[[ $(plan) == *'data of table shop/post: 1 row, renamed to shop/article'* ]]
	site_deploy
	[ "$(site_rows shop/article)" = 1 ]
	site_undo
	[ "$(site_rows shop/post)" = 1 ]
	[ -z "$(unused)" ]

	program shop note
	site_build
	site_cells shop
	echo "$leave" >>site.app
	[[ $(plan) == *'data of table shop/post: 1 row, unused, and kept'* ]]
	site_deploy
	[ "$(unused)" = 'table shop/post: 1 row' ]
	[[ $(cell app show) == *UNUSED*'shop/post'* ]]

	run ! cell app delete site table note
	[[ $output == *'may use the table shop/note'* ]]
	run -3 cell app delete site table psot
	run -2 cell app delete site tabel post
	cell app delete site table post
	[ -z "$(unused)" ]
	run -3 cell db count shop/post
	cell health
}

@test "a new table under a former name is empty, even if its struct is the old one" {
	program shop post
	site_build
	site_deploy
	cell db put shop/post id=1 text=hello
	program shop article
	site_add renamed 'table.post = article'
	site_build
	site_deploy
	program shop article post
	sed -i 's/{ return 0; }/{ return post_insert(call, \&(struct post){ 2, "new" }); }/' shop/shop.c
	sed -i 's/cell_call \*)/cell_call *call)/' shop/shop.c
	site_build
	site_deploy --accept reused-name
	cell call shop ping
	[ "$(site_rows shop/article) $(site_rows shop/post)" = '1 1' ]
	cell db get shop/post 2
}

@test "data from before the record is listed, and can be deleted" {
	site_program shop <<-'C'
		#include <cell/blob.h>
		#include <cell/jobs.h>
		[[blob::bucket("scans")]];
		struct [[cell::message, stream::topic("orders")]] placed { int64_t id; };
		[[jobs::task]] static int mail(struct cell_call *, const struct placed *) { return 0; }
		[[stream::subscribe("orders", group = "billing")]]
		static int bill(struct cell_call *, const struct placed *) { return CELL_UNAVAILABLE; }
		[[cell::handler]] static int fill(struct cell_call *call)
		{
			const struct placed order = { .id = 1 };

			return scans_put(call, "a", "", 0, NULL) ?: mail_later(call, &order, "1h") ?: placed_publish(call, &order);
		}
	C
	# A program that is started by hand leaves no record.
	cell -q build --fix -- -s
	cell call shop fill
	program shop post
	cell -q build --fix -- -s
	site_deploy

	diff - <(unused | sort) <<-END
		bucket shop/scans: 1 object
		group orders/billing: 1 waiting message
		job shop/mail: 1 unfinished run
		topic orders: 1 waiting message; a program may still publish to it
	END
	for item in 'bucket scans' 'group billing' 'job mail' 'topic orders'; do
		cell app delete site "${item% *}" "${item#* }"
	done
	[ -z "$(unused)" ]
}

@test "a cell that is deployed alone leaves its data only by a named risk" {
	program shop post
	site_build
	cell deploy ./shop
	cell db put shop/post id=1 text=hello
	program shop article
	site_build

	run ! cell deploy ./shop
	[[ $output == *'or, to leave it:   --accept table.post'* ]]
	run -2 cell deploy ./shop --accept tabel.post
	cell deploy ./shop --accept table.post
	cell restart shop
	cell rollout undo shop
	[ "$(site_rows shop/post)" = 1 ]
}
