# 29 ordinary changes of the second year. Each is built on a fresh node, deployed, undone and
# deployed again, while visitors come and work waits.
# shellcheck disable=SC2154,SC2034 # the helpers share variables

# change_take N
change_take() {
	local began=$SECONDS
	work_park
	visitor_start
	"change_$1"
	visitor_stop
	work_finish
	books_check
	commit
	echo "# change $1: $((SECONDS - began)) s; $(wc -l <"$own/sold") orders so far" >&3
}

# edit SED-SCRIPT [FILE...]: it must change something
edit() {
	local files=("${@:2}") before
	[ $# -gt 1 ] || files=(shop/shop.c)
	before=$(cat "${files[@]}")
	sed -i "$1" "${files[@]}"
	[ "$(cat "${files[@]}")" != "$before" ]
}

says() { [[ $output == *"$1"* ]] || { echo "not '$1': $output"; false; }; }

# refused TEXT: the deploy says that, and so does its check
refused() {
	run -1 site_deploy --check
	run -1 site_deploy
	says "$1"
	[[ $output != *--force* ]]
}

# Do what the refusal in $output advises first.
line_add() { grep -m1 -o '\[\(renamed\|unused\)\] .*' <<<"$output" >>site.app; }
lock_mend() {
	site_builder_start
	site_builder sh -c "$(grep -m1 -o 'cell build --[fc].*' <<<"$output") -- -s"
	site_builder_stop
}

# there_and_back [CHECK [CHECK-OF-UNDO]]
there_and_back() {
	site_deploy
	eval "${1:-}"
	site_undo
	eval "${2:-}"
	site_deploy
	eval "${1:-}"
}

# passes SED-SCRIPT [CHECK [CHECK-OF-UNDO]]
passes() {
	edit "$1"
	site_build
	there_and_back "${@:2}"
}

# needs_line TEXT [CHECK [CHECK-OF-UNDO]]
needs_line() {
	site_build
	refused "$1"
	line_add
	there_and_back "${@:2}"
}

# value COLUMN [ID]: of an item
value() { cell db get "shop/${item:-item}" "${2:-1}" --json | jq -r ".$1"; }
has() { until_so 60 prints "$2" value "$1"; }
has_table() { until_so 60 cell -q db count "$1" >/dev/null; }
column_add() { edit "s|/\\* columns|$1 &|"; }

# reverted SED-SCRIPT COMMAND [OPTION...]: deploy that edit, run the command, and deploy the
# reverted source, which needs the options
reverted() {
	edit "$1"
	site_build
	site_deploy
	commit
	eval "$2"
	git revert --no-edit HEAD
	site_build
	[ $# -eq 2 ] || refused "add ${*:3}"
	site_deploy "${@:3}"
}

# column_replace OLD MEMBER VALUE ROW COPY LAST-EDITS DEFAULT-EDIT: the three deploys that a refusal advises
column_replace() {
	says "keep '$1' as it was, and replace it in three deploys"
	says "give '$1' a default"
	git checkout -q shop
	passes "$2; s|/\\* values|$3 &|"
	n_migrations=$((n_migrations + 1))
	cat >>shop/shop.c <<-C
		[[db::migration($n_migrations)]] int fill(struct cell_call *call) { \
			struct $4_cursor all = $4_each(call); char text[16] = ""; int err = *text; \
			for (struct $4 *row; !err && (row = $4_next(&all));) { $5; err = $4_put(call, row); } \
			return $4_end(&all) ?: err; }
	C
	edit "$7"
	site_build
	site_deploy
	edit "s/]] $4 {/, db::dropped(\"$1\")&/; /db::migration/d; $6"
	site_build
	run -0 site_deploy --plan
	says 'cannot be undone'
	site_deploy
}

# cell_rename OLD NEW
cell_rename() {
	git mv "$1" "$2"
	git mv "$2/$1.c" "$2/$2.c"
	git mv "$2/$1.cell" "$2/$2.cell"
	rm -rf "$2/build"
	edit "s/\\<$1\\>/$2/" "$2/$2".{c,cell} "$2/.cell/project" site.app
	needs_line "[renamed] cell.$1 = $2"
}

# Rename a searched table, with its attribute.
change_1() {
	passes 's/]] item {/, db::renamed(from = "item")]] product {/; s/struct item/struct product/; s/item_/product_/' \
		'has_table shop/product' 'has_table shop/item'
	item=product
	until_so 60 eval 'cell search --wait shop/product chair | grep -q chair'
}

# Rename a column, with its attribute.
change_2() {
	passes 's/const char .title;/[[db::renamed(from = "title")]] const char *label;/; s/\.title/.label/' 'has label chair'
}

# Add a column with a default.
change_3() { passes 's|/\* columns|[[db::default(7)]] int64_t views; &|' 'has views 7'; }

# Add a unique uuid.
change_4() {
	passes 's|/\* columns|[[db::unique, db::default(uuid())]] uint8_t token[16]; &|'
	[ "$(value token 1)" != "$(value token 2)" ]
}

# Add a step to a workflow.
change_5() {
	passes 's|/\* steps|[[jobs::step]] static int wrap(struct cell_call *, const struct key *) { return 0; } &|
		s|/\* new step|if (!err) err = wrap(call, \&(struct key){ in->id }); &|'
	cell jobs retry --all --state paused shop/fulfil
}

# Add a required column.
change_6() {
	column_add 'int64_t depth;'
	site_build
	refused 'write [[db::default(0)]] before it'
	passes 's/int64_t depth/[[db::default(0)]] &/' 'has depth 0'
}

# Make a column with duplicates unique.
change_7() {
	edit 's/const char .code;/[[db::unique]] &/'
	site_build
	refused 'see the rows (id 1) and (id 2)'
	cell -q db delete "shop/${item:-item}" 2
	there_and_back 'run ! item_copy' 'until_so 60 item_copy; cell -q db delete "shop/${item:-item}" 3'
}

# It has the code of the first.
item_copy() {
	cell db get "shop/${item:-item}" 1 --json | jq -c '.id = 3 | del(.token, .tax)' | cell -q db put "shop/${item:-item}"
}

# Rename a cell.
change_8() {
	cell_rename stats figures
	stats=figures
}

# Rename a job.
change_9() {
	edit 's/int mail(/int letter(/; s/mail_later/letter_later/'
	needs_line '[renamed] job.mail = letter'
}

# Rename a topic's member in two cells.
change_10() {
	edit 's/int64_t total;/[[cell::renamed(from = "total")]] int64_t amount;/; s/in->total/in->amount/' -- */*.c
	site_build
	there_and_back
}

# Change a number to text.
change_11() {
	edit 's/int32_t shelf/const char *shelf/; s/shelf = 9/shelf = "9"/'
	site_build
	refused 'cannot become text'
	column_replace shelf 's|/\* columns|[[db::default("")]] const char *place; &|' 'good.place = "9";' "${item:-item}" \
		'snprintf(text, sizeof text, "%d", row->shelf); row->place = text' '/int32_t shelf/d; /good.shelf/d' \
		's/int32_t shelf/[[db::default(0)]] &/'
	has place 1
}

# Rename the struct of a workflow's request.
change_12() { passes 's/struct order/struct purchase/; s/]] order {/]] purchase {/'; }

# Add a column after a revert.
change_13() {
	reverted 's|/\* columns|[[db::default(1)]] int64_t stars; &|' 'has stars 1'
	column_add '[[db::default(2)]] int64_t rank;'
	site_build
	refused 'write [[db::dropped("stars")]] at struct'
	edit "s/]] ${item:-item} {/, db::dropped(\"stars\")&/"
	lock_mend
	there_and_back 'has rank 2'
}

# Widen a number.
change_14() { passes 's/int32_t weight/int64_t weight/' 'has weight 5'; }

# Make a column personal.
change_15() {
	edit 's/const char .email;/[[security::pii]] &/'
	site_build
	refused 'personal data now'
	column_replace email 's|/\* personal|[[security::pii]] const char *contact; &|' 'person.contact = "cy@example.org";' buyer \
		'row->contact = row->email' '/const char .email/d; /person.email/d' \
		's/const char .email/[[db::default("")]] &/'
	[ "$(cell db get shop/buyer 1 --json | jq -r .contact)" = ada@example.org ]
}

# Remove a feature with a waiting run.
change_16() {
	cell -q jobs run shop/remind --id 5 --delay 1h '{"id": 5}'
	edit '/jobs::task/{N; /int remind/{N;N;N;d}}'
	needs_line '[unused] job = remind' '' reminder_runs
}

reminder_runs() {
	cell -q jobs retry shop/remind 5
	until_so 60 prints 1 site_rows global.books/deed --where 'what == "remind"'
}

# Rename a static handler, and keep its route.
change_17() { passes 's/int show(/int display(/'; }

# Drop an index.
change_18() { passes 's/..db::index.. const char .maker/const char *maker/' 'until_so 60 lacks_index' has_index; }
has_index() { cell -q db scan "shop/${item:-item}" --index maker >/dev/null 2>&1; }
lacks_index() { ! has_index; }

# Add a schedule.
change_19() {
	passes '$a [[jobs::every("2s")]] static int tick(struct cell_call *) { return 0; }' 'until_so 60 has_ticked'
}
has_ticked() { cell jobs --json | jq -e '.jobs[] | select(.job == "shop/tick") | .done > 0' >/dev/null; }

# Rename a topic.
change_20() {
	edit 's/"orders"/"purchases"/' -- */*.c
	needs_line '[renamed] topic.orders = purchases'
}

# Rename a bucket.
change_21() {
	edit 's/photos/images/'
	needs_line '[renamed] bucket.photos = images'
}

# Split a cell, and move a subscriber.
change_22() {
	local subscriber='/]] sale {/,/note(call, "bill"/'
	{ cat "$sources/books.h"; sed -n "${subscriber}p" shop/shop.c; echo '}'; } | site_program money
	edit 's/^cells = .*/& money/' site.app
	passes "$subscriber{/note(call/N; d}" 'is_billed_by money' 'is_billed_by shop'
}
is_billed_by() { until_so 60 prints "$1" eval "cell stream lag --json | jq -r '.groups[] | select(.group == \"billing\").cell'"; }

# Rename a signal that a run has passed.
change_23() {
	edit 's/"paid"/"settled"/'
	needs_line '[renamed] signal.paid = settled'
}

# Change a rule of a table back.
change_24() {
	passes 's/id \* 19/id * 16/' 'has tax 16' 'has tax 19'
	passes 's/id \* 16/id * 19/' 'has tax 19' 'has tax 16'
}

# Add a member to a job's request after a revert.
change_25() {
	reverted 's|/\* members|int64_t coupon; &|' \
		"cell -q jobs run shop/mail --id 7000000 --delay 1h '{\"id\": 7000000, \"coupon\": 50}'" \
		--accept runs
	edit 's|/\* members|int64_t discount; &|; s/"mail", in->id, in->cents/& - in->discount/'
	site_build
	refused 'cell build --field'
	lock_mend
	site_deploy
	site_undo
	site_deploy
	cell -q jobs retry shop/mail 7000000
	until_so 60 prints 1 site_rows global.books/deed --where 'sale == 7000000 && cents == 0'
	cell -q db delete global.books/deed "$(cell db scan global.books/deed --where 'sale == 7000000' --json | jq -r .id)"
}

# Rename a table without the attribute.
change_26() {
	edit 's/]] post {/]] article {/; s/struct post/struct article/; s/post_/article_/'
	needs_line '[renamed] table.post = article' 'has_table shop/article' 'has_table shop/post'
}

# Rename a cell that has only local tables.
change_27() {
	cell_rename till counter
	till=counter
}

# Remove a table that has a reference.
change_28() {
	edit '/]] review {/,/^};/d'
	site_build
	run -0 site_deploy
	says 'the table review has 1 row'
	site_undo
	cell -q db put shop/buyer id=2 email=bo@example.org 2>/dev/null || cell -q db put shop/buyer id=2 contact=bo@example.org
	cell -q db put shop/review id=2 author=2
	run ! cell db delete shop/buyer 2
	site_deploy
	until_so 60 cell -q db delete shop/buyer 2
	[ "$(site_rows shop/review)" = 2 ]
}

# Rename a member of a route's request.
change_29() {
	edit 's/int64_t count;/[[cell::renamed(from = "count")]] int64_t limit;/; s/in->count/in->limit/'
	site_build
	run -0 site_deploy --plan
	says "warning: in the request of the route GET /show, 'count' is now 'limit'"
	there_and_back
}
