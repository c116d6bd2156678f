#!/usr/bin/env bats
# web::bundle and web::wasm, with the newest esbuild, Tailwind and TypeScript.

load project

# The packages come by the build's own advice.
setup_file() {
	make_setup
	node_start
	export dir core
	cd "$dir"
	project_new first
	run -1 cell build
	advice=$(sed -n 's/.*the page needs esbuild.*; run: //p' <<<"$output")
	echo '{}' >package.json
	npm_config_ignore_scripts=true npm_config_audit=false $advice
	mv node_modules package.json "$dir"
}
teardown_file() { node_stop; }

setup() {
	make_setup
	cd "$dir"
	site=site$BATS_TEST_NUMBER
	project_new "$site"
}
teardown() {
	cell -q forget "$site" || true
	cell -q retire "$site" || true
	cell -q http remove "$site" || true
}

# fails_with TEXT: the build does
fails_with() {
	run -1 cell build
	echo "$output"
	[[ $output == *"$1"* ]]
}

@test "the page is hashed, compressed and styled, and is built only after a change" {
	mkdir web/public
	echo hello >web/public/robots.txt
	cell build
	url=$(cell http address)
	old=$(asset js)
	[[ $(http_get "$old" --compressed -i) == *immutable*'content-encoding: br'*version-one* ]]
	[[ $(http_get "$(asset css)") == *'.underline{'* ]]
	[ "$(http_get /robots.txt)" = hello ]

	touch web/main.ts
	sed -i 's/"hi"/"ho"/' route.c
	run -0 cell build
	[[ $output != *WEB* ]]

	sed -i s/version-one/version-two/ web/main.ts
	run -0 cell build
	[[ $output == *'WEB web/main.ts'* ]]
	[ ! -e "build/web.dist/page$old" ]

	mv build/web.dist before
	rm -r build
	CELL_RUNDIR=$dir/none cell build --frozen
	diff -r before build/web.dist
}

@test "a renamed member fails the type check, and the old version still serves" {
	cell build
	url=$(cell http address)
	sed -i 's/text/word/g; s/const char/[[cell::renamed(from = "text")]] &/' route.c
	fails_with "Property 'text' does not exist"
	fails_with 'web/main.ts fails its type check'
	[ "$(http_get /word)" = '{"text":"hi"}' ]
}

@test "each mistake in a page names its file" {
	echo '<head></head>' | iconv -t UTF-16 >web/index.html
	fails_with 'web/index.html is not UTF-8'
	printf '\xef\xbb\xbf<head>\r\n</HEAD>\r\n' >web/index.html
	mkdir web/public
	ln -s ../../route.c web/public/link
	fails_with 'web/public/link is not a plain file'
	rm web/public/link
	cell build
	echo '{"files": ["build/web.gen/assets.d.ts"]}' >tsconfig.json
	fails_with 'tsconfig.json leaves out web/main.ts'
	rm web/main.ts
	fails_with "web::bundle: the manifest's folder has no script 'web/main.ts'"
}

@test "each kind of member passes through WebAssembly" {
	cp "$BATS_TEST_DIRNAME"/kinds/*.c .
	cp "$BATS_TEST_DIRNAME"/kinds/main.ts web
	cell build
	url=$(cell http address)
	http_get "$(asset js)" | sed "s,\"/_assets/,\"$url/_assets/," >page.mjs
	[ "$(node page.mjs)" = 'all pass' ]

	run -0 cell build
	[[ $output != *WASM* ]]
	sed -i 's/n \* n/n * n * n/' square.c
	run -0 cell build
	[[ $output == *WASM*WEB* ]]
}

# uses EXPRESSION: a function with web::wasm reaches it, beside a table and a handler
uses() {
	cat >pure.c <<-C
		#include <stdlib.h>
		enum mood { CALM };
		struct [[db::table, cell::message]] row { [[db::key]] int32_t id; [[db::index]] enum mood mood; };
		[[cell::service("$site")]];
		int counter;
		[[cell::handler, auth::protected]]
		static int put(struct cell_call *call, const struct row *in) { return auth_user(call) ? row_put(call, in) : 0; }
		static int helper(struct cell_call *call, const struct row *in) { return call && in && $1; }
		[[web::wasm]]
		static int f(struct cell_call *call, const struct row *in, struct row *) { return helper(call, in); }
	C
}

@test "an impure function is an error that names the cause" {
	printf '[uses]\ncelldb = app macro\n' >>"$site.cell"
	uses 'rand()'
	CELL_WASM_CC=no-clang fails_with 'apt install clang lld wasi-libc'
	fails_with "pure.c: web::wasm: f() is not pure: it uses 'rand', through helper"
	uses 'row_put(call, in)'
	fails_with "it uses 'row_put'"
	uses counter
	fails_with "it uses the variable 'counter'"
	uses 'abs(in->id)'
	cell build
	sed -i 's/db::key/&, validate::range(1, 9)/; s/^static int helper/[[validate::checked]] &/' pure.c
	fails_with 'f() calls helper(), whose attributes would not run in the page'
}

@test "--fix adds the page's folder to the manifest" {
	sed -i 's|^files = .*|files = web|' "$site.cell"
	fails_with 'add "files = build/web.dist" under [sandbox]'
	cell build --fix
	grep -x 'files = web build/web.dist' "$site.cell"
	sed -i 's|^files = .*|files = build|' "$site.cell"
	touch route.c
	cell build
}

@test "the program tells its routes in its sandbox, with the manifest's variables" {
	echo 'env = MOOD=calm' >>"$site.cell"
	cat >main.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		#include <stdlib.h>
		#include <unistd.h>
		int main(void)
		{
			struct cell_call *call;

			unlink("precious");
			if (!getenv("MOOD")) {
				fputs("no mood\n", stderr);
				return 1;
			}
			call = cell_open("site");
			return cell_exit(call, cell_serve_linked(call) ?: cell_loop_run(call));
		}
	C
	touch precious
	MOOD=calm cell build
	[ -e precious ]
	rm build/web.gen/api.ts
	cell build SAN=address RUN=true

	# As in most containers.
	mkdir broken
	ln -s /bin/false broken/bwrap
	PATH=$PWD/broken:$PATH run -0 cell build
	[[ $output == *'runs in the mode landlock'* || $output == *'runs without one'* ]]

	sed -i /MOOD/d "$site.cell"
	rm build/web.gen/api.ts
	MOOD=calm fails_with $'no mood\nerror: web::bundle: '"build/$site did not tell its routes"
}

@test "only a style sheet that the page imports counts for Tailwind" {
	echo '@import "tailwindcss"; @theme { --color-own: red; }' >web/other.css
	cell build
	grep -q '\.underline{' build/web.dist/page/_assets/*.css
	sed -i 's/, tailwind = true//' route.c
	cell build
	echo 'import "./other.css"; document.body.className = "bg-own";' >web/main.ts
	fails_with 'web/other.css needs `tailwind = true`'
	sed -i 's/main.ts"/&, tailwind = true/' route.c
	cell build
	grep -q '\.bg-own{' build/web.dist/page/_assets/*.css
}

@test "a class in a file that Tailwind reads outside the entry's folder reaches the page" {
	mkdir parts
	echo '@import "tailwindcss"; @source "../parts";' >web/other.css
	echo 'import "./other.css";' >web/main.ts
	cell build
	echo '<p class="line-through">' >parts/new.html
	cell build
	grep -q '\.line-through{' build/web.dist/page/_assets/*.css
}

@test "a page without WebAssembly may import styles, with the template's tsconfig.json" {
	cp "$CELL_TOP/clients/templates/react/tsconfig.json" .
	echo '.own { color: red }' >web/a.module.css
	echo 'import classes from "./a.module.css"; console.log(classes);' >>web/main.ts
	cell build
}

@test "a public file may become a folder, and a file again" {
	mkdir web/public
	echo one >web/public/about
	cell build
	rm web/public/about
	mkdir web/public/about
	echo two >web/public/about/index.html
	cell build
	rm -r web/public/about
	echo three >web/public/about
	cell build
	grep -qx three build/web.dist/page/about
}
