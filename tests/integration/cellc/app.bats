#!/usr/bin/env bats
# cell build and cell test take a whole NAME.app.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/story"

# The file lists the cells against their needs: front calls prices, and audit reads front's topic.
setup() {
	skip_if_sanitized
	compile_by_make
	unset CC
	node_folder app
	export CELL_TELEMETRY_HTTP=off
	mkdir "$dir/shop"
	cd "$dir/shop" || return
	printf '[app]\ncells = audit front services/prices\n' >shop.app
	cell_write services/prices '' <<-'C'
		[[cell::service("prices")]];
		struct [[cell::message]] price { int32_t cents; };
		/* front calls this. */
		[[cell::handler]] static int get(struct cell_call *, struct price *out)
		{
			out->cents = 7;
			return 0;
		}
	C
	cell_write front $'prices = app\nstream = app macro' <<-'C'
		[[cell::service("front"), cell::remote(prices = "prices")]];
		struct [[cell::message, stream::topic("sales", readers = ["audit"])]] sale { int32_t cents; };
		[[cell::handler]] static int buy(struct cell_call *call, struct sale *out)
		{
			struct prices_price price = { 0 };
			int err = prices_get(call, &price);
			out->cents = price.cents;
			return err;
		}
	C
	cell_write audit 'stream = app macro' <<-'C'
		[[cell::service("audit")]];
		struct [[cell::message]] sale { int32_t cents; };
		[[stream::subscribe("sales", group = "audit")]]
		static int note(struct cell_call *, const struct sale *) { return 0; }
	C
}

teardown() {
	[ -n "${dir:-}" ] || return 0
	cell -q down --force || true
	rm -rf "$dir"
}

# cell_write FOLDER USES: a cell whose source is standard input
cell_write() {
	local name=${1##*/}
	mkdir -p "$1"
	# shellcheck disable=SC2016 # for make
	echo 'include $(shell cellc --makefile)' >"$1/Makefile"
	printf '[cell]\nexec = build/%s\n[uses]\n%s\n' "$name" "$2" >"$1/$name.cell"
	cat >"$1/$name.c"
}

# built: the cells that $output names, in its order
built() { sed -n 's/^cell [a-z]*: building //p' <<<"$output" | xargs; }

@test "builds each cell after those that its attributes name, and names one that fails" {
	run -0 cell build
	[ "$(built)" = 'prices front audit' ]
	[ "$(cell call front buy)" = '{"cents":7}' ]

	sed -i 's/= 7/= 8/' services/prices/prices.c
	run -0 cell build -C audit ../shop.app
	[ "$(grep -c '^CC ' <<<"$output")" = 1 ]
	[ "$(cell call front buy)" = '{"cents":8}' ]

	sed -i 's/price.cents/price.cent/' front/front.c
	run -1 cell -q build
	[[ $output == *'front.c:7:'*"front did not build; the files above are in $dir/shop/front" ]]
	run -3 cell build shpo.app
	[[ $output == *shpo.app* ]]

	sed -i 's/price.cent/&s/' front/front.c
	cell -q build clean
	mv audit/Makefile saved
	run -3 cell build
	[[ $output == *'audit has no Makefile, so nothing builds its program'* ]]
	mv saved audit/Makefile
	cell -q build clean
	[ ! -e front/build ]
	cell -q down
	cell -q build --frozen
	[ -x audit/build/audit ]
	run -4 cell ps
}

@test "a new schema of one cell rebuilds its callers, and mixed objects are not linked" {
	echo '[[cell::service("front"), cell::remote(prices = "prices")]];' >front/front.h
	sed -i '1s/.*/#include "front.h"/' front/front.c
	cat >front/relay.c <<-'C'
		#include "front.h"
		[[cell::handler]] static int relay(struct cell_call *call, struct prices_price *out)
		{
			return prices_get(call, out);
		}
	C
	cell -q build
	cp front/build/front.o old.o
	sed -i 's/int32_t cents;/& int64_t tax;/; s/out->cents = 7;/& out->tax = 2;/' services/prices/prices.c
	cell -q build
	[ "$(cell call front relay)" = '{"cents":7,"tax":"2"}' ]
	run -0 cell build
	[[ $output != *'CC '* ]]

	cp old.o front/build/front.o
	run ! cell -q build
	[[ $output == *'the schema of cell prices is not the same in build/front.o'*'compile the older one again'* ]]
}

@test "one cell's build brings the cells that it needs, also one with rules of its own" {
	printf 'build/prices: prices.c\n\tmkdir -p build\n\t$(CC) %s -o $@ $< %s\n' \
		"$(compile_setup && echo "$flags")" "$(compile_setup && echo "$main $libs")" \
		>services/prices/Makefile
	cd front
	run -1 cell build --alone
	[[ $output == *front.c:1:*prices* ]]
	run -0 cell build
	[ "$(built)" = prices ]
	[ "$(cell call front buy)" = '{"cents":7}' ]
	run -0 cell build
	[ "$(built)" = '' ]
}

@test "tests all cells on one node, or one cell with those that it needs" {
	echo 'cell call front buy' >front/test.sh
	echo 'cell ps | grep -ow -e audit -e front | sort | xargs' >services/prices/test.sh
	run -0 cell -q test -- -s
	[[ $output == *$'audit front\n{"cents":7}\naudit has no tests'* ]]
	run -0 cell -q test -C front -- -s
	[ "${lines[-1]}" = '{"cents":7}' ]
	echo false >services/prices/test.sh
	run -1 cell -q test shop.app -- -s
	[[ $output == *'test.sh failed'*'prices failed its tests'* ]]
	run -2 cell test --record
	run -4 cell ps
}

@test "a test's node has made-up secrets, and a test may set its own" {
	printf '%s\n' 'secret = app macro' '[sandbox]' 'secrets = rate' >>services/prices/prices.cell
	sed -i 's/out->cents = 7;/const char *text = ""; int err = rate(call, \&text); out->cents = strlen(text);/
		s/return 0/return err/; s/cell_call \*,/cell_call *call,/
		1i #include <string.h>\n[[secret::value(rate = "rate")]];' services/prices/prices.c
	printf '%s\n' 'cell call front buy' 'echo own | cell -q secret set rate' 'cell call front buy' >front/test.sh
	run -0 cell -q test -- -s
	[[ $output == *$'{"cents":9}\n{"cents":3}'* && $output != *secret* ]]
	run -0 cell -q test -C front -- -s
	[[ $output == *$'{"cents":9}\n{"cents":3}' ]]
	echo 'cell call prices get' >services/prices/test.sh
	run -0 cell -q test --alone -C services/prices -- -s
	[ "$output" = '{"cents":9}' ]
}
