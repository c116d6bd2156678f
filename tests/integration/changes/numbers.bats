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
mend() { site_builder sh -c "$(grep -o 'cell build --[fc].*' <<<"$output") -- -s"; }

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
	site_deploy --accept callers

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
	[[ $output == *'cell build --column shop/item:stars=3,rank=4'$'\n'*'[[db::dropped("stars")]]'* ]]
	run -0 mend
	[[ $output == *'shop/item has lost the values of rank'* ]]
	[ "$(site_builder cell db scan shop/item --csv | tr -d '\r' | xargs)" = 'id,price,rank 8,80,2' ]
	run -1 site_deploy
	[[ $output == *"1 row has a value of 'stars'"*'write [[db::dropped("stars")]]'* ]]
	edit 's/db::table/&, db::dropped("stars")/'
	laptop_build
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

@test "without the lock's numbers, only a name that follows a gap is refused" {
	hide() {
		objcopy --rename-section cell_numbers=unknown shop/build/shop hidden
		mv hidden shop/build/shop
	}
	jobs_write
	edit 's|/\* more|int64_t coupon; &|'
	laptop_build
	site_deploy
	edit 's/int64_t coupon/[[cell::renamed(from = "coupon")]] int64_t voucher/'
	laptop_build
	hide
	site_deploy
	revert
	laptop_build
	site_deploy --accept callers
	edit 's|/\* more|int64_t discount; &|'
	laptop_build
	hide
	run -1 site_deploy
	[[ $output == *'2 belongs to voucher'*'add --accept numbers'* ]]
	site_deploy --accept numbers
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
	run -1 site_deploy --accept callers
	[[ $output == *'would misread'* ]]
	mend
	site_deploy
	cell db put shop/gate id=1
	cell jobs retry shop/bill 7
	until_so 30 cell db get shop/paid 7
}
