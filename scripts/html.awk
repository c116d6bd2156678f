# One web page of the manual, from mandoc's fragment. The first input has "NAME.SECTION PAGE"
# for each name. Adds [page, id, heading, text] to INDEX_FILE for each section.

function plain(html) {
	gsub(/<[^>]*>/, "", html)
	gsub(/[ \t\n]+/, " ", html)
	return html
}

# Text from mandoc has no bare quotes.
function quoted(text) {
	gsub(/\\/, "\\&#92;", text)
	return "\"" text "\""
}

# Our names lead to the page that has them. Others are Debian's.
function resolved(html,    done, name) {
	while (match(html, /<a class="Xr" href="[^"]*"/)) {
		name = substr(html, RSTART + 20, RLENGTH - 21)
		done = done substr(html, 1, RSTART + 19) \
			(name in pages ? pages[name] ".html" : "https://manpages.debian.org/" name)
		html = substr(html, RSTART + RLENGTH - 1)
	}
	return done html
}

# PART begins inside the tag of a heading: 1 class="Sh" id="NAME">…</h1>…
function section_add(part,    id, heading) {
	match(part, /id="[^"]*"/)
	id = substr(part, RSTART + 4, RLENGTH - 5)
	match(part, /<\/h[12]>/)
	heading = plain("<" substr(part, 1, RSTART - 1))
	printf "[%s,%s,%s,%s],\n", quoted(page), quoted(id), quoted(heading),
		quoted(plain(substr(part, RSTART))) >>index_file
	contents = contents "<li class=\"level" substr(part, 1, 1) "\"><a href=\"#" id "\">" \
		heading "</a></li>\n"
}

NR == FNR { pages[$1] = $2; next }
{ body = body $0 "\n" }

END {
	gsub(/<a class="Xr"[ \n]+href=/, "<a class=\"Xr\" href=", body)
	body = resolved(body)
	n = split(substr(body, 1, index(body, "<table class=\"foot\"") - 1), parts, "<h")
	for (i = 2; i <= n; i++)
		section_add(parts[i])
	if (page ~ /^cell-(manual|architecture)\.7$/)
		sub(/<h2/, "<a href=\"architecture.svg\"><img src=\"architecture.svg\" " \
			"alt=\"Two nodes. On each, cellcore starts and connects the cells.\"></a>\n<h2",
			body)
	title = page
	sub(/\./, "(", title)
	print "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">"
	print "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"
	print "<title>" title ") - Cell</title>\n<link rel=\"icon\" href=\"data:,\">"
	print "<link rel=\"stylesheet\" href=\"style.css\">"
	print "<script defer src=\"search.js\"></script>\n</head>\n<body>"
	print "<header><a href=\"index.html\">Cell manual</a>"
	print "<input type=\"search\" placeholder=\"Search\" aria-label=\"Search the manual\"></header>"
	print "<ol id=\"results\" aria-live=\"polite\" hidden></ol>"
	print "<nav aria-label=\"This page\"><ul>\n" contents "</ul></nav>"
	print "<main>\n" body "</main>\n</body>\n</html>"
}
