#!/usr/bin/env bats
# Wrappers: their order in a running program, and the locks that users have of them.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	cell -q run macro
	project_enter "$dir/app"
}

teardown() { node_stop; }

@test "wrappers run in the order of the manual, however they are listed" {
	printf '[cell]\nname = order\nexec = %s\n[macros]\nnamespace = order\n' \
		"$(command -v order_cell)" >../order.cell
	cell -q run ../order.cell
	order=(audit admit authenticate authorize validate trace phase51 cache fallback retry breaker
		timeout leader once lock transaction phase70)
	[ "$(sed -n '/^\.Sh ORDER/,/^\.El/s/^\.It \([A-Z]*\) Ta.*/\L\1/p' "$CELL_TOP/man/cell-macros.7")" = \
		"$(printf '%s\n' "${order[@]}" | grep -v phase)" ]
	cat >app.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>

		static char trail[400];
		static int len;

		static int mark(const char *word, int err)
		{
			len += snprintf(trail + len, sizeof trail - (size_t)len, "%s ", word);
			return err;
		}

		struct [[cell::message]] note { const char *text; };
		[[cell::service("app")]];

		[[$(printf 'order::%s, ' "${order[@]}" | tr ' ' '\n' | sort | xargs) cell::handler]]
		static int work(struct cell_call *call, const struct note *in) { return mark(in->text, !call); }

		[[cell::handler]]
		static int show(struct cell_call *call, struct note *out) { out->text = trail; return !call; }
	C
	printf '[cell]\nname = app\nexec = app\n' >app.cell
	cellc $flags -o app app.c $main $libs
	cell -q run app.cell
	cell call app work '{"text": "body"}'
	[ "$(cell call app show | jq -r .text)" = "${order[*]} body $(printf '/ %.0s' "${order[@]}")" ]
}

@test "the last release's locks of coord, dht and db::atomic hold" {
	cp -r "$CELL_TOP/tests/formats/lock-1-wrappers/." .
	cellc $flags --frozen -c jobs.c
	cellc $flags --start --locked -c jobs.c
}

@test "a lock holds when an argument gets more choices, until the source uses one" {
	cp -r "$CELL_TOP/tests/formats/lock-2-choices/." .
	cellc $flags --start --locked -c bank.c
	sed -i 's/aggregate/&(database = "sqlite")/' bank.c
	cellc $flags --start -c bank.c
	grep -q '^macro aggregate.*sqlite' .cell/events.schema.lock
}

@test "a provider's mistakes are errors, and its changed library is linked again" {
	compile_by_make
	cd "$dir"
	cell -q new --provider watch
	cell -q new --app shop
	printf 'CFLAGS += -I../watch/build/include\nLDFLAGS += -L../watch/build\n' >>shop/Makefile
	cp watch/test/use.c shop/client.c
	provide() { make -s -C watch && cell -q run ./watch; }
	build() { make -s -C shop -o running -o build/shop build/client; }
	provide
	build
	sed -i 's/"slow"/"sluggish"/' watch/client/watch.c
	make -s -C watch
	build
	shop/build/client 2>&1 | grep event=sluggish

	# shellcheck disable=SC2016 # words of a template
	sed -i 's/\$limit\$/$STATE$/; s/watch_begin(/watch_fin(/' watch/macros.c
	provide
	rm shop/build/client.o
	run build
	[ "$status" -eq 2 ]
	[[ $output == *error:*watch_fin*implicit-function-declaration* ]]
	[[ $output == *error:*int-conversion*"in the expansion of watch::slow"* ]]
}
