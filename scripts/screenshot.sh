#!/bin/sh
# usage: screenshot.sh [-h]
# Runs `make check-dashboard check-shop`, and keeps a picture of each for the README.
set -eu

[ "${1:-}" != -h ] || { sed -n 's/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/.."
make O="${O:-build}" check-dashboard
cp "${O:-build}/real/dashboard/shop.png" cells/dashboard/screenshot.png
make O="${O:-build}" check-shop
/usr/bin/python3 -c 'import sys, PIL.Image; PIL.Image.open(sys.argv[1]).save(sys.argv[2], quality=90)' \
	"${O:-build}/real/shop/shop.png" cells/examples/shop/screenshot.webp
