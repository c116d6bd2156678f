#!/bin/sh
# The example shop, with some goods, on a node of its own.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD SHOP_DIR=FOLDER run-shop.sh [-h | down]

Starts a node in FOLDER (default: rundir/shop) from what is built in BUILD (default:
build). Builds a copy of cells/examples/shop there, and opens it in your browser.
The first run gets the page's packages with npm, and adds the goods.
A later run builds your changes, and keeps the data.

`down` ends the node, as does `make stop-shop`.
TXT
}

case ${1:-} in
-h | --help) usage; exit 0 ;;
'' | down) ;;
*) usage >&2; exit 2 ;;
esac

cd "$(dirname "$0")/.."
bin=$(realpath -m "${O:-build}/bin")
folder=$(realpath -m "${SHOP_DIR:-rundir/shop}")
[ -x "$bin/cell" ] || { echo "run-shop: no $bin/cell; run: make" >&2; exit 1; }
export PATH="$bin:$PATH" CELL_RUNDIR="$folder/node"
# The project has its own make, and the node its own state.
unset MAKEFLAGS MFLAGS MAKEOVERRIDES MAKELEVEL O CC CELL_STATEDIR

[ "${1:-}" != down ] || exec cell down

mkdir -p "$folder/project"
cp -Ru cells/examples/shop/. "$folder/project"
cd "$folder/project"
npm install --ignore-scripts --no-audit --no-fund --prefer-offline --loglevel error
cell -q up
cell build
url=$(cell http address)
cell -q auth seal on >/dev/null
cell -q auth signup on --removal on --url "$url" >/dev/null

if [ ! -e "$CELL_RUNDIR/has-goods" ]; then
	goods/load.sh
	touch "$CELL_RUNDIR/has-goods"
fi

cat <<TXT

The shop is open: $url
Sign up with any address. No mail leaves this machine, and no card is charged.
Try, after: export PATH=$bin:\$PATH CELL_RUNDIR=$CELL_RUNDIR
  cell mail show      the newest mail: your link to sign up, or your receipt
  cell payment list   the payments
  cell audit list     who did what
  cell dashboard      all of it in your browser; and at last: make stop-shop
TXT
if [ -n "${DISPLAY:-}${WAYLAND_DISPLAY:-}" ]; then
	xdg-open "$url" >/dev/null 2>&1 &
fi
