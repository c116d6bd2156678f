#!/bin/sh
# Make linked web pages of the manual.
set -eu

usage() {
	cat <<'TXT'
usage: html.sh [-h] FOLDER

Writes each page of man/ into FOLDER as NAME.SECTION.html, with a search box. index.html is
cell-manual(7). The pages need no server. Exits 1 if a link among them leads nowhere.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
[ $# -eq 1 ] || { usage >&2; exit 2; }
top=$(cd "$(dirname "$0")/.." && pwd)
mkdir -p "$1"
out=$(cd "$1" && pwd)
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT

# "NAME.SECTION PAGE" for every name under which man(1) finds a page.
cd "$top/man"
awk 'FNR == 1 && $1 != ".so" { print FILENAME, FILENAME }
	$1 == ".so" { sub(/.*\//, "", $2); print FILENAME, $2 }
	$1 == ".Sh" { in_name = $2 == "NAME" }
	in_name && $1 == ".Nm" { print $2 substr(FILENAME, length(FILENAME) - 1), FILENAME }' \
	./*.[1-9] | sed 's,\./,,g' >"$temp/names"

pages=$(awk '$1 == $2 { print $1 }' "$temp/names" | sort -u)

# source_of PAGE: the index also gets a list of all pages, so that none is out of reach
source_of() {
	[ "$1" = cell-manual.7 ] || { cat "$1"; return; }
	sed '/^\.Sh SEE ALSO/,$d' "$1"
	printf '.Ss All pages\n.Bl -column page\n'
	for one in $pages; do
		printf '.It Xr %s %s Ta "\\&%s"\n' "${one%.*}" "${one##*.}" "$(sed -n 's/^\.Nd //p' "$one")"
	done
	echo .El
}

for page in $pages; do
	source_of "$page" | mandoc -Thtml -O 'fragment,man=%N.%S' >"$temp/body"
	awk -v page="$page" -v index_file="$temp/index" -f "$top/scripts/html.awk" \
		"$temp/names" "$temp/body" >"$out/$page.html"
done
cp "$out/cell-manual.7.html" "$out/index.html"
cp html/* "$out"
{ echo 'globalThis.sections = ['; cat "$temp/index"; echo '];'; } >"$out/sections.js"

cd "$out"
awk -F'"' -v RS='<' '{
	for (i = 1; i < NF; i += 2)
		if ($i ~ /[ \n]id=$/)
			known[FILENAME "#" $(i + 1)]
		else if ($i ~ /[ \n](href|src)=$/ && $(i + 1) !~ /^(https?|data):/)
			links[($(i + 1) ~ /^#/ ? FILENAME : "") $(i + 1)] = FILENAME
} END {
	for (link in links)
		if (link ~ /#/ ? !(link in known) : system("test -e " link)) {
			print links[link] ": the link to " link " leads nowhere" >"/dev/stderr"
			status = 1
		}
	exit status
}' [a-z]*.html
