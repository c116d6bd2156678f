#!/usr/bin/env bats
# Outside libraries judge the files of codegen::model. `make check-models` runs this.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

teardown() { node_stop; }

@test "pydantic, zod and ajv give the verdict of validate::, and fastavro keeps the values" {
	compile_setup
	judges=$CELL_BUILD/real/models lint=$CELL_TOP/tests/clients/typescript/lint
	[ -e "$judges/python/bin/pip" ] || python3 -m venv "$judges/python"
	PATH=$judges/python/bin:$judges/node_modules/.bin:$PATH
	pip -q install -r "$CELL_TOP/tests/clients/python/requirements-linters.txt" \
		pydantic==2.14.4 fastavro==1.16.0
	cp "$lint/package.json" "$judges"
	npm install --silent --ignore-scripts --prefix "$judges" zod@4.7.4 ajv@8.21.0

	node_start
	project_enter "$dir/app"
	cp "$CELL_TOP"/tests/{real,integration/codegen}/models/* "$lint"/{package.json,eslint.config.js} .
	ln -s "$judges/node_modules" .
	cellc $flags --start -o judge judge.c "$CELL_BUILD/lib/libcell-json.a" $libs -ljansson
	jq '.include = ["judge.ts"]' "$lint/tsconfig.json" >tsconfig.json
	tsc --noEmit false --skipLibCheck
	python compare.py "${MESSAGES:-10000}" "${SEED:-1}" >"$CELL_BUILD/check-models.txt"

	eslint --max-warnings 0 judge.ts models/order.ts
	ruff check --isolated --target-version py310 models
	mypy --strict compare.py
}
