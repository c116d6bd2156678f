#!/bin/sh
# Write the lists in the documentation that name every cell.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD lists.sh [-h] [-c]

Rewrites these lists; `make lists` runs it.
  cells/README.md        the rows of the cells, from their manifests
  README.md              the line of the previews, from the cells' facts
  man/cell-releases.7    the previews; each of their own pages also gets a note
  man/cell-manual.7      the tasks that pages name in a line  .\" task: SUBSECTION: TASK
  man/cell-attributes.7  all of it, from the built providers
-c changes nothing. It prints the differences, and exits 1 if there is one.
TXT
}

case ${1:-} in
-h) usage && exit 0 ;;
-c | '') mode=${1:-} ;;
*) usage >&2 && exit 2 ;;
esac
cd "$(dirname "$0")/.."
export LC_ALL=C
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT
status=0

# "NAME REASON" for each cell that is a preview.
grep '^preview-reason *=' cells/*/*.facts |
	sed 's,^cells/\([^/]*\)/[^=]*= *,\1 ,' >"$temp/previews"

preview_reason() { sed -n "s/^$1 //p" "$temp/previews"; }

cell_rows() {
	for manifest in cells/*/*.cell; do
		name=$(basename "$manifest" .cell)
		summary=$(sed -n 's/^summary *= *//p' "$manifest")
		[ -z "$(preview_reason "$name")" ] || summary="$summary (preview)"
		namespaces=$(sed -n 's/^namespace *= *//p' "$manifest" | sed -E "s/[^ ]+/\`&::\`/g")
		echo "| [$name]($name/) | $summary | $namespaces |"
	done
}

# A row stays under its heading. The rows of new cells follow the last one.
cells_readme() {
	cell_rows >"$temp/rows"
	awk '
	FNR == 1 { pass++ }
	pass == 1 { rows[$2] = $0; cells[++n] = $2 }
	pass == 2 && /^\| \[/ { listed[$2]; last = FNR }
	pass < 3 { next }
	!/^\| \[/ { print; next }
	$2 in rows { print rows[$2] }
	FNR == last {
		for (i = 1; i <= n; i++)
			if (!(cells[i] in listed))
				print rows[cells[i]]
	}' "$temp/rows" cells/README.md cells/README.md
}

# Each subsection ends with its pages' tasks. A page of section 7 is the one to start with.
manual() {
	grep '^\.\\" task: ' man/*.7 man/*.[1-68] | sort -s -t : -k 3 >"$temp/tasks"
	awk -F ': ?' '
	BEGIN { mark = ".\\\" \"make lists\" writes the rest of this list." }
	NR == FNR {
		page = substr($1, length("man/") + 1)
		sub(/\./, " ", page)
		if ($3 $4 == last)
			tasks[$3] = tasks[$3] " ,\n.Xr " page
		else
			tasks[$3] = tasks[$3] "\n.It " $4 "\n.Xr " page
		last = $3 $4
		source[$3] = $1
		next
	}
	/^\.Ss / { subsection = substr($0, 5) }
	$0 == mark { is_generated = 1 }
	$0 == ".El" {
		if (subsection in tasks)
			print mark tasks[subsection]
		delete tasks[subsection]
		is_generated = 0
	}
	!is_generated
	END {
		for (subsection in tasks) {
			print source[subsection] ": cell-manual(7) has no subsection " subsection >"/dev/stderr"
			exit 1
		}
	}' "$temp/tasks" man/cell-manual.7
}

readme() {
	names=$(cut -d ' ' -f 1 "$temp/previews" | paste -sd , | sed 's/,/, /g')
	sed "s/^\(- Previews[^:]*: \).*/\1$names./" README.md
}

releases() {
	awk '
	NR == FNR { list = list ".It " $1 "\n" substr($0, length($1) + 2) "\n"; next }
	$0 == ".El" { is_generated = 0 }
	!is_generated
	/"make lists" writes the previews/ { printf "%s", list; is_generated = 1 }
	' "$temp/previews" man/cell-releases.7
}

# noted PAGE REASON: the page, whose description begins with a note unless REASON is empty
noted() {
	reason=$2 awk '
	BEGIN { mark = ".\\\" \"make lists\" writes this paragraph." }
	$0 == mark { is_generated = 1 }
	!is_generated
	$0 == ".Pp" { is_generated = 0 }
	$0 == ".Sh DESCRIPTION" && ENVIRON["reason"] != "" {
		print mark "\nThis cell is a preview\n.Pq Xr cell-releases 7 ."
		print ENVIRON["reason"] "\n.Pp"
	}' "$1"
}

# update FILE: $temp/new is what it should be
update() {
	if diff -I '^\.Dd' "$1" "$temp/new" >"$temp/diff"; then
		return
	fi
	if [ "$mode" = -c ]; then
		cat "$temp/diff"
		echo "$1 is out of date; run: make lists"
		status=1
		return
	fi
	cp "$temp/new" "$1"
	echo "wrote $1"
}

cells_readme >"$temp/new"
update cells/README.md
manual >"$temp/new"
update man/cell-manual.7
readme >"$temp/new"
update README.md
releases >"$temp/new"
update man/cell-releases.7
for manifest in cells/*/*.cell; do
	name=$(basename "$manifest" .cell)
	reason=$(preview_reason "$name")
	for page in man/cell-"$name".[178] man/"$name"-macros.7; do
		[ -e "$page" ] || continue
		noted "$page" "$reason" >"$temp/new"
		update "$page"
	done
done
sh scripts/attributes.sh >"$temp/new"
update man/cell-attributes.7
exit $status
