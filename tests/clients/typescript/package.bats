#!/usr/bin/env bats
# The runtime as a user installs it, with the examples of cell-typescript(7).

load "$CELL_TOP/tests/clients/package"

setup() {
	package_setup
	export npm_config_audit=false npm_config_fund=false npm_config_prefer_offline=true
}

teardown() { package_teardown; }

example() { package_example cell-typescript.7 "$1"; }

@test "the first example runs with a read-only runtime, which stays as it is" {
	mkdir "$dir/clients"
	cp -R "$runtimes/typescript" "$dir/clients"
	chmod -R a-w "$dir/clients"
	example 1 >main.ts
	example 2 | sed "s|/usr/local/share/cell|$dir|" >steps.sh
	run sh -e steps.sh
	echo "$output"
	[ "$status" -eq 0 ]
	[ "${lines[-1]}" = "Hello, TypeScript!" ]
	diff -r "$runtimes/typescript" "$dir/clients/typescript"
}

@test "the other examples run with a runtime from git" {
	url=$(package_repository "$CELL_PREFIX/share/cell")
	echo '{ "type": "module" }' >package.json
	npm install @bufbuild/protobuf@2.17.0 typescript@7.1.2
	example 3 | sed "s|/src/cell|${url#file://}|" >steps.sh
	sh -e steps.sh
	example 4 >calls.ts
	example 5 >server.ts
	cell generate greeter --language typescript --output greeter.ts
	npx tsc --strict --skipLibCheck --module nodenext calls.ts server.ts
	node calls.js >said
	printf '%s\n' 'Hello, Ada, Alan!' 'Hello, Ada!' 'Hello, Alan!' \
		'INVALID_ARGUMENT a greeting needs a name' | diff - said

	printf '%s\n' '[cell]' 'language = typescript' 'exec = node server.js' 'ready-timeout = 60s' \
		'[sandbox]' 'files = package.json server.js greeter.js node_modules' >example.cell
	cell run .
	cell call example greet '{"name": "Ada"}' | grep -F '"Hello, Ada"'
}

@test "CommonJS, Jest and a bundle that is an ES module can call a cell" {
	echo '{}' >package.json
	npm install --install-links "$runtimes/typescript" @bufbuild/protobuf@2.17.0 typescript@7.1.2 \
		jest@30.5.2 esbuild@0.28.2
	cell generate greeter --language typescript --output greeter.ts
	example 1 >main.mts
	npx tsc --strict --skipLibCheck --module node16 greeter.ts
	cat >greeter.test.js <<-'END'
		const { Status } = require("cell-runtime");
		const { GreeterClient } = require("./greeter.js");

		test("calls work, and errors of Node's own realm are understood", async () => {
		  const greeter = new GreeterClient();
		  const reply = await greeter.greet({ name: "Ada" }, { idempotencyKey: "one" });
		  expect(reply.text).toBe("Hello, Ada!");
		  const signal = AbortSignal.abort(new DOMException("late", "TimeoutError"));
		  await expect(greeter.greet({ name: "Ada" }, { signal })).rejects.toMatchObject({
		    status: Status.DEADLINE_EXCEEDED,
		  });
		  greeter.close();
		});
	END
	npx jest --no-cache --cacheDirectory "$dir/jest" --no-watchman
	npx esbuild main.mts --bundle --platform=node --format=esm --outfile=bundle.mjs
	[ "$(node bundle.mjs)" = "Hello, TypeScript!" ]
}

@test "a new project builds, passes its tests and runs" {
	cell new --language typescript my-echo
	cd my-echo
	make
	make -q
	make test
	cell run .
	cell call my-echo echo '{"text": "hi", "count": 2}' | grep hihi
	package_bundled my-echo .
}

@test "a new project is published, installed and called" {
	cell new --language typescript parrot
	cd parrot
	make vendor
	package_released parrot
}
