#!/usr/bin/env bats
# What stays out of a bundle, and what gets a warning: "bundle" in cell-registry(1).

setup() {
	mkdir -p "$BATS_TEST_TMPDIR/top/site"
	cd "$BATS_TEST_TMPDIR/top/site" || return
	cp /bin/true site
	printf '[sandbox]\nfiles = .\n' >site.cell
}

# put PATH...
put() { for path; do install -Dm 644 /dev/stdin "$path" <<<'A=b'; done; }

packed() {
	cell registry bundle --files . | while IFS= read -r path; do
		[ -d "$path" ] || echo "$path"
	done | LC_ALL=C sort
}
warnings() { { cell -q registry bundle --files . >/dev/null; } 2>&1; }

@test "a repository stays out, but the files that git ignores do not" {
	git init -q
	put module/.git built
	echo built >.gitignore
	[ "$(packed | xargs)" = '.gitignore built site site.cell' ]
}

@test "git leaves out the same files by the same patterns" {
	git init -q ..
	put {,a/,a/b/,out/,doc/,doc/x/}{one.log,keep.log,top,n1,nx,'#h','!i','s p',é.tmp,far} a/out
	printf '%s\n' '# note' '*.log' '!keep.log' /top out/ '!out/top' 'doc/**/n[0-9]' \
		'\#h' '\!i' 's p  ' 'a/*/n?' '**/x/é.*' >.cellignore
	printf '!one.log\n/keep.log' >a/.cellignore
	echo /site/a/far >../.cellignore
	[ "$(packed)" = "$(git ls-files -oz --exclude-per-directory .cellignore -x .cellignore | tr '\0' '\n')" ]
}

@test "the rules may be saved on Windows" {
	put .env grün/file
	for encoding in UTF-8 UTF-16LE; do
		printf '\xef\xbb\xbf.env\r\ngrün/\r\n' | iconv -f UTF-8 -t $encoding >.cellignore
		[ "$(packed | xargs)" = 'site site.cell' ]
	done
}

@test "named paths are packed, and unreadable rules are an error" {
	put dist/app.{js,map}
	printf '[sandbox]\nfiles = dist\n' >site.cell
	touch ../shop.app
	printf '%s\n' site dist/ '*.map' >../.cellignore
	[ "$(packed | xargs)" = 'dist/app.js site site.cell' ]
	mkdir .cellignore
	run warnings
	[ "$status" != 0 ]
	[[ $output == *.cellignore* ]]
}

@test "secrets get a warning, whose advice works" {
	put .env conf/.env.local .env.example ca.pem node_modules/x/test.key
	echo '-----BEGIN PRIVATE KEY-----' >tls.pem
	advice=$(warnings | sed 's/.*add the line \(.*\) to .cellignore beside site.cell.*/\1/')
	[ "$(xargs <<<"$advice")" = '/.env /conf/.env.local /tls.pem' ]
	echo "$advice" >.cellignore
	[ -z "$(warnings)" ]
	printf '[sandbox]\nfiles = .env\n' >site.cell
	[[ $(warnings) == *'.env looks like a secret'*'take it out of'* ]]
}

@test "a private key gets a warning under any name, but its bare header does not" {
	mkdir .ssh
	printf -- '-----BEGIN OPENSSH PRIVATE KEY-----\n%070d\n' 0 >.ssh/deploy
	openssl genpkey -algorithm ed25519 >prod.pem.bak
	openssl genrsa -traditional -aes256 -passout pass:word 1024 >locked
	sed 's/^/  /' prod.pem.bak >values.yaml
	openssl pkey -pubout <prod.pem.bak >public
	echo 'HEADER = "-----BEGIN PRIVATE KEY-----"' >parse.py
	[ "$(warnings | grep -o '[^ ]* looks' | cut -d ' ' -f 1 | xargs)" = '.ssh/deploy locked prod.pem.bak values.yaml' ]
}

@test "a backup and its keys get a warning under any name" {
	cp "$CELL_TOP/tests/formats/backup-1/node.tar" monday
	cp "$CELL_TOP/tests/formats/keys-backup-2" people
	echo 'cell-backup 2' >rows
	echo 'cell-seal 1' >seal
	printf KVP1 >votes
	tar cf other.tar site.cell
	[ "$(warnings | grep -o '[^ ]* looks' | cut -d ' ' -f 1 | xargs)" = 'monday people rows seal votes' ]
}

@test "--quiet does not hide a stale program" {
	touch -d '1 minute' Makefile site.c
	[[ $(warnings) == *'site.c has changed since site was last built'* ]]
}
