#!/usr/bin/env bats
# codegen::model: see codegen-macros(7). `make check-models` runs the models themselves.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	project_enter "$dir/app"
}

teardown() { node_stop; }

stamps() { stat -c '%n %i %y' out/models/*; }

@test "models are written beside the output, from the lock too, and only when they change" {
	cp "$BATS_TEST_DIRNAME/models/judge.c" .
	mkdir out again
	cellc $flags --start -c -o out/judge.o judge.c
	python3 -W error -m ast out/models/order.py >/dev/null
	grep -F '.min(9007199254740993n).max(9223372036854775806n)' out/models/order.ts
	grep -Fx '  /** So does this: ") *&#47; \x */' out/models/order.ts
	[ "$(jq -r '.required | join(" ")' out/models/order.schema.json)" = "serial debt mail str first list" ]
	[ "$(jq -r '.fields[0].doc' out/models/order.avsc)" = 'So does this: ") */ \x' ]

	before=$(stamps)
	echo 'int more;' >>judge.c
	cellc $flags --locked -c -o out/judge.o judge.c
	[ "$(stamps)" = "$before" ]

	# A guard of an inner struct changes three files. Avro has no rules.
	sed -i 's/max = 99/max = 98/' judge.c
	cellc $flags -c -o out/judge.o judge.c
	[[ $(grep -Fx "$before" <(stamps) | cut -d ' ' -f 1) == out/models/order.avsc ]]

	CELL_RUNDIR=$dir/none cellc $flags --frozen -c -o again/judge.o judge.c
	diff -r out/models again/models
}

@test "an error names what no model can say, and where" {
	cat >plan.c <<-'END'
		#include <cell/cell.h>
		struct [[cell::message, codegen::model(zod, yup)]] a { bool x; };
		struct [[cell::message, codegen::model]] b { bool x; };
		struct [[codegen::model(zod)]] c { bool x; };
		struct [[cell::message, codegen::model(zod, names = 1)]] d { bool x; };
	END
	run -1 cellc $flags --start -c plan.c
	[[ $output == *'plan.c:2:45: error: codegen::model: unknown format; use pydantic'* ]]
	[[ $output == *':3:'*'name a format'*':4:'*"'c' is not a message"*':5:'*'the only option'* ]]

	cat >members.c <<-'END'
		#include <cell/cell.h>
		struct [[cell::message, codegen::model(zod)]] a { [[validate::range(1, 2)]] cell_time x; };
		struct [[cell::message, codegen::model(zod)]] b { [[validate::range(3000000000)]] int32_t x; };
		struct [[cell::message, codegen::model(zod)]] c { bool to_string; };
		struct [[cell::message, codegen::model(zod, names_as_written = true)]] d { bool to_string; };
	END
	run -1 cellc $flags --start -c members.c
	[[ $output == *':2:'*'a.x: a model cannot check'*':3:'*'b.x: no value'*':4:'*'c.to_string: every'* ]]
	[[ $output != *d.to_string* ]]
	[ ! -e models ]
}
