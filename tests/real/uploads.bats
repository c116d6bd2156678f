#!/usr/bin/env bats
# Chromium opens uploaded pages and scripts. `make check-web` runs this.
# shellcheck disable=SC2154 # the helpers set $dir and $url

load "$CELL_TOP/tests/integration/blob/links"

setup() {
	node_start
	links_start
	cd "$dir" || return
}
teardown() { node_stop; }

@test "an upload never runs, though the same file from the disk does" {
	echo 'console.log("ran from", (document.currentScript.src || location.href).slice(0, 4));' >a.js
	echo "<script>$(<a.js)</script>" | tee a.html a.txt >a.png
	echo "<svg xmlns='http://www.w3.org/2000/svg' width='7' height='7'>$(<a.html)</svg>" >a.svg
	for name in a.{js,html,txt,png,svg}; do
		[ "$(put "$name" "$name")" = 201 ]
		echo "<iframe src='$url$(down "$name")'></iframe><script src='$url$(down "$name")'></script>"
	done >page.html
	cat >>page.html <<-HTML
		<iframe src="a.html"></iframe><iframe src="a.svg"></iframe><script src="a.js"></script>
		<img src="$url$(down a.svg)" onload="console.log('width', this.width)">
	HTML
	HOME=$PWD timeout 200 chromium --headless --no-sandbox --disable-gpu --user-data-dir="$PWD/profile" \
		--no-first-run --no-proxy-server --disable-background-networking --disable-component-update \
		--host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --enable-logging=stderr \
		--dump-dom "file://$PWD/page.html" >/dev/null 2>browser.log 3>&-
	grep CONSOLE browser.log
	[ "$(grep -c '"ran from file"' browser.log)" = 3 ]
	grep -q '"width 7"' browser.log
	run -1 grep '"ran from http"' browser.log
}
