# A small project with a page, for the stories of the cell web.

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/until"

make_setup() {
	local flags main libs
	compile_setup
	compile_by_make
	unset MAKEFLAGS MFLAGS MAKEOVERRIDES CC
}

# project_new NAME: make it in the current folder, and enter it
project_new() {
	cell -q new --web "$1"
	cd "$1" || return
	rm notes.[ch] test.c web/*
	printf '[cell]\nexec = build/%s\n[sandbox]\nfiles = build/web.dist\n' "$1" >"$1.cell"
	cat >route.c <<-C
		[[cell::service("$1")]];
		[[web::bundle("/", entry = "web/main.ts", tailwind = true)]];
		struct [[cell::message]] said { const char *text; };
		[[cell::handler, http::get("/word", public = true)]]
		static int say(struct cell_call *, struct said *out) { out->text = "hi"; return 0; }
	C
	cat >web/main.ts <<-'TS'
		import { createClient } from "../build/web.gen/api";
		document.body.className = "underline";
		document.title = `version-one ${(await createClient().say()).text}`;
	TS
}

# The path of the page's file with the ending $1.
asset() { http_get / | grep -o "/_assets/main-[A-Z0-9]*\.$1"; }
