#!/bin/sh
# usage: screenshot.sh [-h]
# Runs `make check-dashboard`, and keeps its picture of an application as cells/dashboard/screenshot.png.
set -eu

[ "${1:-}" != -h ] || { sed -n 's/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/.."
make O="${O:-build}" check-dashboard
cp "${O:-build}/real/dashboard/app.png" cells/dashboard/screenshot.png
