#!/usr/bin/env bats
# Tables that a release moves to another cell, alone or with their renamed cell.
# shellcheck disable=SC2034,SC2154 # variables of the helpers

load site
load "$CELL_TOP/tests/lib/engine"

setup() {
	site_start "$([[ $BATS_TEST_DESCRIPTION == *servers* ]] && echo 3 || echo 1)"
	own=$BATS_TEST_TMPDIR
	engine_start
	: >"$own/added"
}

teardown() {
	calls_stop
	engine_stop
	site_stop
}

# posts_write CELL [SED]: posts, and comments that refer to them
posts_write() {
	sed -e "${2:-}" -e "${mode_edit:-}" -e "$to_engine" <<-'C' | site_program "$1"
		struct [[db::table]] post {
			[[db::key, db::serial]] uint64_t id;
			[[db::index]] const char *title;
			[[db::encrypted]] const char *note;
		};
		struct [[db::table]] comment { [[db::key]] uint64_t id; [[db::ref("post")]] uint64_t parent; };

		struct [[cell::message]] number { uint64_t id; };

		[[cell::handler]] int add(struct cell_call *call, const struct number *in, struct number *out)
		{
			struct post row = { .id = in->id, .title = "hello", .note = "private" };
			int err = post_insert(call, &row);

			out->id = row.id;
			return err;
		}
	C
}

# plain_write CELL: the same method, without tables
plain_write() {
	site_program "$1" <<-'C'
		struct [[cell::message]] number { uint64_t id; };
		[[cell::handler]] int add(struct cell_call *, const struct number *, struct number *) { return 0; }
	C
}

# The node that builds has a server of its own.
all_build() {
	site_builder_start
	(
		export CELL_RUNDIR=$builder/run CELL_STATEDIR=$builder/state
		dir=$builder
		engine_start
		trap engine_stop EXIT
		cell -q build --fix -- -s
	)
	site_builder_stop
}

# blog_begin [SED [OPTION...]]: deploy the first version, and write rows
blog_begin() {
	site_cells blog
	posts_write blog "${1:-}"
	all_build
	site_deploy "${@:2}"
	for _ in 1 2 3; do cell call blog add --json >>"$own/added"; done
	cell -q db put blog/comment id=1 parent=1
}

# feed_rename [SED]: the next version is called feed
feed_rename() {
	site_cells feed
	site_add renamed 'cell.blog = feed'
	posts_write feed "${1:-}"
	all_build
}

# calls_begin CELL: it is called until calls_stop.
calls_begin() {
	for file in calls failed lost; do : >"$own/$file"; done
	while [ -e "$own/calls" ]; do
		cell call "$1" add --json >>"$own/added" 2>>"$own/failed" && cat "$own/failed" >>"$own/lost"
		sleep 0.1
	done 3>&- &
	caller=$!
}

calls_stop() {
	[ -n "${caller:-}" ] || return 0
	rm "$own/calls"
	wait "$caller"
	caller=
}

# Only the last calls may fail, as a renamed cell ends.
calls_end() {
	calls_stop
	diff /dev/null "$own/lost"
	run ! grep table "$own/failed"
}

# is_at PATH OTHER: only PATH is a table, and it has a row for each call that gave an id
is_at() {
	diff <(jq -r '.id // empty' "$own/added" | grep -vx 0 | sort -n) \
		<(cell db scan "$1" --json | jq -r 'select(.note == "private").id' | sort -n) || return
	! cell db count "$2" 2>/dev/null
}

# has_lost PROGRAM: its table has moved away, and that move has ended
has_lost() { "$1" 2>&1 | grep -q 'only a deploy moves it back'; }

# bats test_tags=engines
@test "a renamed cell takes its tables along under load, and an undo takes them back" {
	blog_begin '/]] comment/s/$/ struct [[db::table]] draft { [[db::key, db::ref("post")]] uint64_t id; };/'
	cell -q db put blog/draft id=2
	feed_rename
	site_add unused 'table = draft'
	mesh_begin 1 cell db watch blog/post --json >"$own/watched"
	calls_begin blog
	site_deploy
	calls_end
	cell call feed add '{"id": 1000}' --json >>"$own/added"
	is_at feed/post blog/post
	until_so 30 grep -q '1000.*private' "$own/watched"
	run ! cell db delete feed/post 1
	cell app show site | grep 'draft.* 1 row'
	# The unused table has lost its reference.
	until_so 60 cell -q db put feed/draft id=9999
	cell -q db delete feed/draft 9999
	until_so 60 has_lost blog/build/blog

	calls_begin feed
	site_undo
	calls_end
	cell call blog add --json >>"$own/added"
	is_at blog/post feed/post
	run ! cell db delete blog/post 1
	[ "$(site_rows blog/draft)" = 1 ]
	until_so 60 has_lost feed/build/feed
}

# bats test_tags=engines
@test "the old cell uses a table that had another name before, until it ends" {
	local edit='s/post/article/g'
	blog_begin
	posts_write blog "$edit"
	site_add renamed 'table.post = article'
	all_build
	site_deploy

	# The deploy of a second cell keeps the old one alive.
	feed_rename "$edit"
	sed -i 's/^cells = feed/& slow/' site.app
	site_program slow <<-'C'
		[[cell::start]] static int begin(struct cell_call *call) { return cell_sleep_ms(call, 4000); }
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	all_build
	calls_begin blog
	site_deploy
	calls_end
	is_at feed/article blog/article
}

@test "a rollback gives the tables back to the old cell" {
	blog_begin
	# This start fails only where the table has its rows.
	feed_rename '$a [[cell::start]] int seed(struct cell_call *call) \
		{ return add(call, &(struct number){ .id = 1 }, &(struct number){ 0 }); }'
	calls_begin blog
	run ! site_deploy
	[[ $output == *"seed: "* ]]
	until_so 60 cell -q db count blog/post
	until_so 60 has_lost feed/build/feed
	calls_end
	is_at blog/post feed/post
}

@test "health tells of a move in PostgreSQL that a restart has left open" {
	engine_choose postgres
	engine_start
	blog_begin
	# The deploy must die before it ends blog.
	feed_rename '$a [[cell::start]] int slow(struct cell_call *call) { return cell_sleep_ms(call, 2000); }'
	cell deploy --grant >/dev/null 2>&1 3>&- &
	until_so 60 eval 'cell rollout status feed >/dev/null 2>&1'
	kill -KILL $!
	cell rollout status --wait feed
	node_kill nucleus
	until_so 60 cell forget blog
	until_so 60 eval 'cell health 2>&1 | grep "move of .* has not ended" >"$own/health"'
	run ! has_lost blog/build/blog
	grep -q 'run: cell restart feed' "$own/health"
	cell restart feed
	until_so 60 has_lost blog/build/blog
	until_so 60 cell health
	is_at feed/post blog/post
}

# tables_move: blog loses its tables to feed, where the posts are articles
# tables_move [SED]
tables_move() {
	site_cells feed blog
	site_add renamed 'table.blog/post = feed/article'
	site_add renamed 'table.blog/comment = feed/comment'
	posts_write feed "${1:-}; s/\\<post/article/g"
	plain_write blog
	all_build
}

# bats test_tags=engines
@test "a line moves tables to another cell under load, and an undo moves them back" {
	blog_begin
	cp blog/build/blog "$own"
	tables_move
	if engine_has one-store; then
		run ! site_deploy
		[[ $output == *"moves only if blog is renamed"* ]]
		is_at blog/post feed/article
		return
	fi
	calls_begin blog
	site_deploy
	calls_end
	is_at feed/article blog/post
	run ! cell db delete feed/article 1
	until_so 60 has_lost "$own/blog"

	calls_begin feed
	site_undo
	calls_end
	cell call blog add --json >>"$own/added"
	is_at blog/post feed/article
	run ! cell db delete blog/post 1
}

@test "a table that moves and loses a column is refused, and the plan tells of the loss" {
	local without='s/table]] post/table, db::dropped("stars")]] post/'
	blog_begin 's/^.*db::encrypted.*/& int64_t stars;/'
	feed_rename "$without"
	run -0 site_deploy --plan --accept old-version
	[[ $output == *'cannot be undone'*'3 rows'*'dropped column stars'* ]]

	tables_move
	run -1 site_deploy --plan --accept old-version
	[[ $output == *"3 rows have a value of 'stars'"* ]]

	tables_move "$without"
	run -1 site_deploy
	[[ $output == *'blog would not survive'*'stars'*'add --accept old-version'* ]]
	run -0 site_deploy --plan --accept old-version
	[[ $output == *'cannot be undone'*'3 rows'*'dropped column stars'* ]]

	site_deploy --accept old-version
	until_so 60 prints false eval 'cell db get feed/article 1 --json | jq "has(\"stars\")"'
	run -1 site_undo --accept old-version
	[[ $output == *'stars, which was dropped'*'nothing was changed'* ]]
}

@test "the attribute moves a table as a line does" {
	blog_begin '/]] comment/s/\[\[db::ref([^)]*)]]//'
	site_cells feed blog
	site_add unused 'table = comment'
	posts_write feed '/]] comment/d; s|table]] post|table, db::renamed(from = "blog/post")]] post|'
	plain_write blog
	all_build
	calls_begin blog
	site_deploy
	calls_end
	is_at feed/post blog/post
	site_undo
	is_at blog/post feed/post
}

# bats test_tags=engines
@test "the node that serves may build both names" {
	[ "$database" != mongo ] || skip 'mongo drops no table'
	[ "$database" != postgres ] || mode_edit='s/db::table/&(schema = "blog")/'
	blog_begin
	site_cells feed
	site_add renamed 'cell.blog = feed'
	mode_edit=${mode_edit/blog/feed}
	posts_write feed
	cell -q build --fix -- -s
	[ "$(site_rows feed/post)" = 0 ]
	site_deploy
	is_at feed/post blog/post
	run ! cell db delete feed/post 1

	site_undo
	until_so 60 has_lost feed/build/feed
	echo 'int later;' >>feed/feed.c
	run ! cell -q build
	[[ $output == *'`cell build -- program` builds'* ]]
	cell -q build -- program
	is_at blog/post feed/post
	site_deploy
	is_at feed/post blog/post
}

@test "a search and personal data go on in a renamed cell" {
	edit='s/table]] post/table, search::index, security::subject(id, of = "blog\/post")]] post/
		s/db::index/search::text/; s/db::encrypted/security::pii/'
	blog_begin "$edit"
	feed_rename "$edit; s/, of = [^)]*//"
	run ! site_deploy
	[[ $output == *'security::subject(id, of = "blog/post")'* ]]
	feed_rename "$edit"
	calls_begin blog
	site_deploy
	calls_end
	cell call feed add --json >>"$own/added"
	is_at feed/post blog/post
	until_so 60 eval 'cell search --wait feed/post hello | grep -q hello'
}

@test "a gossip table does not move" {
	mode_edit='s/db::table/&(replicate = "gossip")/; s/\[\[db::ref([^)]*)]]//; s/, db::serial//
		s/in->id/cell_now_ns()/; 1i #include <cell/extend.h>'
	blog_begin
	feed_rename
	run -1 site_deploy --check
	[[ $output == *'the gossip table blog/post cannot move'* ]]
}

@test "an outbox in a file of SQLite moves only once its old cell has ended" {
	engine_choose sqlite
	engine_start
	edit='$a [[cell::handler]] int nothing(struct cell_call *, const struct number *, struct number *) { return 0; } \
		[[cell::handler]] int later(struct cell_call *call, const struct number *in, struct number *) { \
		static const struct cell_method method = { .full_name = "cell.blog.v1.Blog/Nothing", .in = &cell_number_type }; \
		static struct cell_ref self = CELL_REF("blog"); \
		return cell_invoke(cell_after_commit(call), &self, &method, in, 0); }'
	for one in blog feed; do
		plain_write "$one"
		echo "$one = app" >>"$one/$one.cell"
	done
	blog_begin "$edit"
	cell call blog later
	feed_rename "$(sed 's/blog/feed/; s/Blog/Feed/' <<<"$edit")"
	run ! site_deploy
	[[ $output == *'run `cell forget blog`, and deploy again'* ]]
	is_at blog/post feed/post
	cell forget blog
	site_deploy
	is_at feed/post blog/post
}

@test "a sharded table moves, too" {
	cell -q db shards 2
	mode_edit='s/db::table/&(replicate = "sharded", key = id)/; s/\[\[db::ref([^)]*)]]//'
	blog_begin
	feed_rename
	calls_begin blog
	site_deploy
	calls_end
	is_at feed/post blog/post
}

@test "two instances on three servers move raft tables by a line at the same time" {
	mode_edit='s/db::table/&(replicate = "raft")/'
	blog_begin '' --instances 2
	sed -i '/^celldb =/d' blog/blog.cell
	tables_move
	calls_begin blog
	site_deploy --instances 2 --steps 100%
	calls_end
	is_at feed/article blog/post
	calls_begin feed
	site_undo --steps 100%
	calls_end
	is_at blog/post feed/article
}

@test "three servers move raft tables, and move them back" {
	mode_edit='s/db::table/&(replicate = "raft")/'
	blog_begin '' --instances 3
	feed_rename
	calls_begin blog
	site_deploy
	calls_end
	is_at feed/post blog/post
	until_so 60 has_lost blog/build/blog
	calls_begin feed
	site_undo
	calls_end
	is_at blog/post feed/post
}
