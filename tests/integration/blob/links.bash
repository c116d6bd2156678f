# Helpers for the cell of links.c.

load "$CELL_TOP/tests/lib/http"

links_start() {
	MANIFEST='[uses]\nblob = app\ncelldb = app macro' \
		http_app links "$CELL_TOP/tests/integration/blob/links.c"
}

# down QUERY, up QUERY: an address. The query begins with the object's name.
down() { http_get "/link?name=$1" -f | jq -er .url; }
up() { down "$1&upload=true"; }

# put QUERY FILE [CURL-OPTION...]: prints the status
put() { http_code "$(up "$1")" -T "${@:2}"; }
