#!/bin/sh
# The build copies this script to NAME, where it runs dist/NAME.js.
exec node "$(dirname "$0")/dist/${0##*/}.js" "$@"
