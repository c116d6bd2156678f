#!/usr/bin/env bats
# After a git revert, a lock gives out a number that the servers know.
# shellcheck disable=SC2154 # bats sets $output

load site
load "$CELL_TOP/tests/lib/until"

setup() { site_start; }
teardown() { site_stop; }

edit() { sed -i "$1" shop/shop.c; }
laptop_build() { site_builder cell -q build --fix -- -s; }

# A revert brings back the source and .cell, with new times.
commit() { tar cf "$BATS_TEST_TMPDIR/commit.tar" --exclude state shop/shop.c shop/.cell; }
revert() { tar xmf "$BATS_TEST_TMPDIR/commit.tar"; }

# Type the command that $output advises.
mend() { site_builder sh -c "$(grep -o 'cell build --[cef].*' <<<"$output") -- -s"; }

number() { sed -n "s/^kept .* $1 = //p" shop/.cell/*.schema.lock; }

# A run of `bill` fails until `gate` has a row. Then it stores its discount.
jobs_write() {
	site_program shop <<-'C'
		#include <cell/jobs.h>
		struct [[db::table]] gate { [[db::key]] uint64_t id; };
		struct [[db::table]] paid { [[db::key]] uint64_t id; int64_t discount; };
		struct [[cell::message]] order { uint64_t id; /* more */ };
		[[jobs::task(retries = 0)]] static int bill(struct cell_call *call, const struct order *in)
		{
			struct paid row = { .id = in->id, .discount = 0 };
			struct gate gate;

			return gate_get(call, 1, &gate) ?: paid_insert(call, &row);
		}
	C
	site_builder_start
	laptop_build
	commit
}

@test "a waiting run's coupon does not become a discount" {
	jobs_write
	edit 's|/\* more|int64_t coupon; int64_t gift; &|'
	laptop_build
	site_deploy
	run ! cell jobs run --wait --id 7 shop/bill '{"id": 7, "coupon": 50}'
	revert
	laptop_build
	site_deploy --accept runs

	edit 's|/\* more|int64_t discount; &|; s/discount = 0/discount = in->discount/'
	laptop_build
	run -1 site_deploy --accept callers
	[[ $output == *'the number 2 belongs to coupon, but this version gives it to discount'* ]]
	[[ $output == *'cell build --field shop/order:coupon=2,gift=3,discount=4'$'\n'* ]]
	mend
	site_deploy
	cell db put shop/gate id=1
	cell jobs retry shop/bill 7
	until_so 30 prints 0 eval 'cell db get shop/paid 7 --json | jq -r .discount'

	edit 's|/\* more|int64_t tip; &|'
	site_build
	[ "$(number 'field tip')" = 5 ]
	run -2 cell build --field shop/order:tip
	run ! cell build --field shop/other:tip=9
	[[ $output == *'has fields of a struct other'* ]]
}

@test "a rename passes and comes back, but the running version's number is not free" {
	jobs_write
	edit 's|/\* more|int64_t coupon; &|'
	laptop_build
	site_deploy
	revert
	edit 's|/\* more|int64_t voucher; &|'
	laptop_build
	run -1 site_deploy --plan
	[[ $output == *'--field shop/order:coupon=2,voucher=3'*'[[cell::renamed(from = "coupon")]]'* ]]
	edit 's/int64_t voucher/[[cell::renamed(from = "coupon")]] &/'
	laptop_build
	site_deploy
	revert
	edit 's|/\* more \*/|int64_t coupon;|; s/retries = 0/retries = 1/'
	laptop_build
	site_deploy
}

@test "a new column gets a new number, also where the laptop's table has the wrong one" {
	site_program shop <<-'C'
		struct [[db::table]] item { [[db::key]] uint64_t id; int64_t price; /* more */ };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	site_build
	site_deploy
	commit
	edit 's|/\* more|[[db::default(1)]] int64_t stars; &|'
	site_build
	site_deploy
	cell db put shop/item id=1 price=10 stars=5
	revert
	site_build
	site_deploy --accept old-version

	edit 's|/\* more|[[db::default(2), db::index]] int64_t rank; &|'
	site_builder_start
	laptop_build
	site_builder cell db put shop/item id=8 price=80 rank=9
	cp -a "$builder/state" "$BATS_TEST_TMPDIR/colleague"
	run -1 site_deploy
	[[ $output == *'write [[db::dropped("stars")]] at struct item'*'cell build --column shop/item:stars=3,rank=4'$'\n'* ]]
	[[ $output != *--accept* ]]
	edit 's/db::table/&, db::dropped("stars")/'
	run -0 mend
	[[ $output == *'shop/item has lost the values of rank'* ]]
	[ "$(site_builder cell db scan shop/item --csv | tr -d '\r' | xargs)" = 'id,price,rank 8,80,2' ]
	site_deploy
	[ "$(cell db scan shop/item --csv | tr -d '\r' | xargs)" = 'id,price,rank 1,10,2' ]

	# Another laptop still has the wrong number.
	site_builder cell -q down --force --drain 100ms
	rm -r "$builder/state"
	mv "$BATS_TEST_TMPDIR/colleague" "$builder/state"
	edit 's|/\* more|[[db::default(3)]] int64_t views; &|'
	run ! laptop_build
	mend
	[ "$(number 'column rank') $(number 'column views')" = '4 5' ]
}

@test "the first refusal names a reverted column, also if its table is renamed" {
	site_program shop <<-'C'
		struct [[db::table]] item { [[db::key]] uint64_t id; /* more */ };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	site_build
	site_deploy
	commit
	edit 's|/\* more|[[db::default(1)]] int64_t stars; &|'
	site_build
	site_deploy
	cell db put shop/item id=1 stars=5
	site_undo
	revert
	edit 's/]] item/]] article/; s|/\* more|[[db::default(2)]] int64_t rank; &|'
	site_add renamed 'table.item = article'
	site_builder_start
	laptop_build
	run -1 site_deploy
	[[ $output == *'write [[db::dropped("stars")]] at struct article'* ]]
	edit 's/db::table/&, db::dropped("stars")/'
	mend
	site_deploy
	[ "$(cell db get shop/article 1 --json | jq -r .rank)" = 2 ]
}

@test "a renamed table keeps its numbers, though the lock knows nothing of the new name" {
	site_program shop <<-'C'
		struct [[db::table]] item { [[db::key]] uint64_t id; int64_t price; int64_t stock; };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	site_build
	site_deploy
	cell db put shop/item id=1 price=10 stock=20
	edit 's/]] item/]] article/; s/int64_t price; int64_t stock/int64_t stock; int64_t price/'
	site_add renamed 'table.item = article'
	site_builder_start
	laptop_build
	run -1 site_deploy
	[[ $output == *'cell build --column shop/article:stock=3,price=2'$'\n'* ]]
	mend
	site_deploy
	[ "$(cell db get shop/article 1 --json | jq -r '"\(.price) \(.stock)"')" = '10 20' ]
}

@test "the first refusal names all steps, also if the revert was never deployed" {
	site_program shop <<-'C'
		struct [[db::table, cell::message]] item { [[db::key]] uint64_t id; /* more */ };
		[[cell::handler]] static int add(struct cell_call *call, const struct item *in) { return item_put(call, in); }
	C
	site_build
	commit
	edit 's|/\* more|[[db::default(1)]] int64_t stars; &|'
	site_build
	site_deploy
	cell call shop add '{"id": 1, "stars": 5}'
	revert
	edit 's|/\* more|[[db::default(2)]] int64_t rank; &|'
	site_builder_start
	laptop_build
	run -1 site_deploy
	[[ $output == *'write [[db::dropped("stars")]] at struct item'*'cell build '*'deploy with --accept callers,'* ]]
	edit 's/db::table/&, db::dropped("stars")/'
	mend
	site_deploy --accept callers
	[ "$(cell db scan shop/item --csv | tr -d '\r' | xargs)" = 'id,rank 1,2' ]
}

@test "a reverted enumerator keeps its value, in rows and in a step's result" {
	site_program shop <<-'C'
		#include <cell/jobs.h>
		enum state { NEW, /* states */ };
		enum size { SMALL, /* sizes */ };
		struct [[db::table]] item { [[db::key]] uint64_t id; enum size size; };
		struct [[cell::message]] order { uint64_t id; };
		struct [[cell::message]] found { enum state state; int64_t n; };
		[[jobs::step]] static int look(struct cell_call *, struct found *) { return 0; }
		[[jobs::workflow]] static int fulfil(struct cell_call *call, const struct order *) { return look(call, &(struct found){ 0 }); }
	C
	site_builder_start
	laptop_build
	commit
	edit 's|/\* states|LENT, &|; s|/\* sizes|LARGE, &|'
	laptop_build
	site_deploy
	cell db put shop/item id=1 size=LARGE
	revert
	edit 's|/\* states|SOLD, LOST, &|; s|/\* sizes|TINY, &|'
	laptop_build
	run -1 site_deploy
	[[ $output == *'the value 1 of state belongs to LENT, but this version gives it to SOLD'* ]]
	[[ $output == *'write the enum as { NEW = 0, LENT = 1, SOLD = 3, LOST = 2 }'* ]]
	edit 's/{ NEW.*}/{ NEW = 0, LENT = 1, SOLD = 3, LOST = 2 }/'
	mend
	run -1 site_deploy
	[[ $output == *"1 row has a value of 'size' that its enum no longer has"* ]]
	edit 's/TINY/LARGE/; s/SOLD/GIVEN [[cell::renamed(from = "SOLD")]]/'
	laptop_build
	site_deploy

	# No method has this message, and the build takes any other whole number.
	edit 's/int64_t n/bool n/'
	laptop_build
	run -1 site_deploy --check
	[[ $output == *'in the message Found, n was int64, and is now bool'*'keep the type of n'* ]]
	edit 's/bool n/[[cell::field(7)]] int64_t n/'
	laptop_build
	run -1 site_deploy --check
	[[ $output == *'in the message Found, n has the number 2, but this version gives it 7'* ]]
	run -2 cell build --enumerator GIVEN
	run ! cell build --enumerator shop/NONE
	[[ $output == *'has no enumerator NONE'* ]]
}

@test "a struct inside a row gets a wider member, or loses an enumerator, not in silence" {
	site_program shop <<-'C'
		enum unit { GRAM, /* units */ };
		struct [[cell::message]] weight { int32_t n; enum unit unit; };
		struct [[db::table]] item { [[db::key]] uint64_t id; struct weight weight; };
		[[cell::handler]] static int work(struct cell_call *) { return 0; }
	C
	site_builder_start
	laptop_build
	site_deploy
	edit 's/int32_t n/int64_t n/; s|/\* units|POUND, &|'
	laptop_build
	run -1 site_deploy
	[[ $output == *'in the message Weight, n was int32, and is now int64'*'add --accept old-version'* ]]
	site_deploy --accept old-version
	run -1 site_undo
	[[ $output == *'n was int64, and is now int32'*'add --accept old-version'* ]]
	run -0 site_undo --accept old-version
	[[ $output == *'lacks POUND of unit'* ]]
}

# snake_edit SED-SCRIPT: change the .proto of a Python cell
snake_edit() {
	sed "$1" "$BATS_TEST_TMPDIR/snake.proto" >snake/snake.proto
	cell generate snake/snake.proto --language python --output snake/snake_cell.py
}

@test "a .proto gives no number another meaning" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	mkdir snake
	cp -r "$CELL_TOP"/tests/integration/jobs/snake.* "$CELL_TOP/clients/python/src/cell" snake
	sed -i '1a ready-timeout = 60s' snake/snake.cell
	printf '[deploy]\nwait = 10ms\n' >>snake/snake.cell
	printf '[uses]\ncelldb = app macro\n' >>snake/snake.cell
	sed 's/^import.*/& import "db_marks.proto";/; s/int32 n = 1;/& int32 coupon = 2; Size size = 3; Tax tax = 4;/
		$a enum Size { SMALL = 0; LARGE = 1; } message Tax { int32 rate = 1; } message Tip { int32 cents = 1; }
		$a message Place { string city = 1; }
		$a message Shop { option (cell.db.table).name = "shop"; int64 id = 1 [(cell.db.column).key = true]; Place place = 2; }' \
		snake/snake.proto >"$BATS_TEST_TMPDIR/snake.proto"
	site_cells snake
	snake_edit ''
	site_deploy

	snake_edit 's/int32 n/sint32 n/; s/LARGE/TINY/; s/Tax tax/Tip tax/; s/city/street/'
	run -1 site_deploy --check --accept callers
	[[ $output == *'n was int32, and is now sint32'*'1 of size belongs to LARGE'*'tax was message Tax, and is now message Tip'* ]]
	[[ $output == *'in the message Place, the number 1 belongs to city'* ]]
	[[ $output == *'write the enum as { SMALL = 0, LARGE = 1, TINY = 2 }'*'add --accept numbers --accept callers'* ]]

	snake_edit 's/string city = 1/string city = 2/'
	run -1 site_deploy --check
	[[ $output == *'city has the number 1, but this version gives it 2'* ]]

	snake_edit 's/coupon/discount/'
	run -1 site_deploy
	[[ $output == *'2 belongs to coupon'*'coupon=2,discount=5'*'deploy with --accept callers'*'add --accept numbers instead'* ]]
	site_deploy --check --accept numbers
	snake_edit 's/coupon = 2/voucher = 2 [(cell.db.column).renamed_from = "coupon"]/'
	site_deploy --check
	snake_edit 's/coupon = 2/discount = 5/; s/Tax/Duty/g'
	site_deploy --accept callers
}

@test "a struct with a new name keeps the numbers that waiting runs have" {
	jobs_write
	site_deploy
	edit 's/order { /&int64_t tax; /'
	laptop_build
	site_deploy
	run ! cell jobs run --wait --id 7 shop/bill '{"id": 7, "tax": 19}'

	edit 's/ order / purchase /'
	laptop_build
	run -1 site_deploy
	[[ $output == *'would misread'* ]]
	mend
	site_deploy
	cell db put shop/gate id=1
	cell jobs retry shop/bill 7
	until_so 30 cell db get shop/paid 7
}

@test "a job that returns, and a renamed cell, keep the numbers that waiting runs have" {
	jobs_write
	edit 's/order { /&int64_t tax; /; $a [[cell::handler]] static int ping(struct cell_call *) { return 0; }'
	laptop_build
	site_deploy
	run ! cell jobs run --wait --id 7 shop/bill '{"id": 7, "tax": 19}'
	cp shop/shop.c with-job
	edit '/cell::message/,/^}/d'
	laptop_build
	site_deploy --accept job.bill

	sed 's/ order / purchase /' with-job >shop/shop.c
	laptop_build
	run -1 site_deploy --check
	[[ $output == *'cell build --field shop/purchase:tax=2,id=1'$'\n'* ]]

	site_program web < <(tail -n +3 with-job)
	site_cells web
	site_add renamed 'cell.shop = web'
	laptop_build
	run -1 site_deploy
	[[ $output == *'cell build --field web/order:tax=2,id=1'$'\n'* ]]
	mend
	site_deploy
	cell db put web/gate id=1
	cell jobs retry web/bill 7
	until_so 30 cell db get web/paid 7
}

@test "--check fails for a step or a sleep that unfinished runs still need" {
	site_program shop <<-'C'
		#include <cell/jobs.h>
		struct [[cell::message]] order { uint64_t id; };
		[[jobs::step]] static int reserve(struct cell_call *, const struct order *) { return 0; }
		[[jobs::workflow]] static int fulfil(struct cell_call *call, const struct order *in)
		{
			return reserve(call, in) ?: jobs_sleep(call, "trial", "30d");
		}
	C
	site_builder_start
	laptop_build
	site_deploy
	cell jobs run shop/fulfil --id 7 '{"id": 7}'
	until_so 60 prints 'sleep trial' eval 'cell jobs show --json shop/fulfil 7 | jq -r .waits_for'

	edit 's/reserve/hold/'
	laptop_build
	run -1 site_deploy --check
	[[ $output == *"1 unfinished run of shop/fulfil has passed step 'reserve', which is gone"* ]]
	edit 's/jobs::step/&(name = "reserve")/; s/"trial"/"pause"/'
	laptop_build
	run -1 site_deploy --check
	[[ $output == *"1 unfinished run of shop/fulfil has begun the sleep 'trial'"* ]]
	edit 's/"pause"/in->id ? & : "rest"/'
	laptop_build
	site_deploy --check
	edit 's/in->id ? "pause" : "rest"/"trial"/; s/ order / purchase /'
	laptop_build
	run -0 site_deploy --check
	[[ $output != *'the sleep'* ]]
	[ "$(cell jobs --json | jq -r '.jobs[].kind')" = workflow ]

	site_program web < <(tail -n +3 shop/shop.c | sed 's/"reserve"/"hold"/')
	site_cells web
	site_add renamed 'cell.shop = web'
	laptop_build
	run -1 site_deploy --check
	[[ $output == *"has passed step 'reserve', which is gone"* ]]
	site_cells shop

	# An earlier release has stored no digest of the step's fields.
	cell db scan --json shop/cell_job_steps | jq -c 'select(.name == "reserve").until = 0' | cell db put shop/cell_job_steps
	run -1 site_deploy
	[[ $output == *'as (order -> nothing), and it is now (purchase -> nothing); keep the old structs'*'nothing was changed'* ]]
	cell jobs cancel --force shop/fulfil 7
	site_deploy
}

@test "--check fails for an unknown label, and for a program that is too old for a rename" {
	site_program shop <<-'C'
		#include <cell/blob.h>
		#include <cell/jobs.h>
		[[blob::bucket("photos")]];
		struct [[cell::message]] order { uint64_t id; };
		[[jobs::task(retries = 0)]] static int mail(struct cell_call *call, const struct order *) { return photos_delete(call, "x"); }
	C
	site_builder_start
	laptop_build
	site_deploy
	edit 's/photos/images/; s/mail/letter/'
	site_add renamed 'bucket.photos = images'
	site_add renamed 'job.mail = letter'
	laptop_build
	site_builder_stop
	site_deploy --check
	run -1 site_deploy --check --label disk=tape
	[[ $output == *'the label disk=tape'* ]]

	objcopy --rename-section cell_jobs_signals=unknown shop/build/shop
	run -1 site_deploy --check
	[[ $output == *'so its job letter would not find the runs of mail; build it again'* ]]
	sed -i 's|Blob/Attach|Blob/Former|g' shop/build/shop
	run -1 site_deploy --check
	[[ $output == *'so its bucket images would not find the objects of photos; build it again'* ]]
}
