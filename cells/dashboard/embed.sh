#!/bin/sh
# usage: embed.sh FILE...
# Prints C source: dashboard_files has each file's base name, then its text, and NULL at last.
set -eu

[ "${1:--h}" != -h ] || { sed -n 's/^# //p' "$0"; exit 0; }
echo 'const char *const dashboard_files[] = {'
for file; do
	printf '"%s",\n' "${file##*/}"
	sed 's/[\\"?]/\\&/g; s/.*/"&\\n"/' "$file"
	echo ,
done
echo '0 };'
