#!/bin/sh
# Put a list of files in their places, or take them away.
set -eu

usage() {
	cat <<'TXT'
usage: DESTDIR= PREFIX=DIR LIBDIR=DIR STRIP=PROGRAM install.sh [-h] [-s] [-u] KIND:SOURCE:TARGET ...

Installs each SOURCE; -u removes each TARGET, and the folders that are empty then.
A TARGET is below PREFIX, or below LIBDIR if it starts with LIBDIR/. The kinds:
  data     a copy
  script   an executable copy
  library  a copy without debug data
  program  the same, executable
  link     a relative link; SOURCE is the TARGET of an earlier entry
A SOURCE that is a link stays one.
-s says that the loader searches LIBDIR by itself: programs lose their runpath.
TXT
}

is_system=false removes=false
while getopts hsu option; do
	case $option in
	h) usage; exit 0 ;;
	s) is_system=true ;;
	u) removes=true ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))

set -f
case $LIBDIR in
/*) ;;
*) echo "LIBDIR=$LIBDIR: give an absolute path, such as $PREFIX/lib64" >&2; exit 2 ;;
esac

# locate TARGET: set $path
locate() {
	case $1 in
	LIBDIR/*) path=$DESTDIR${LIBDIR%/}/${1#LIBDIR/} ;;
	*) path=$DESTDIR${PREFIX%/}/$1 ;;
	esac
}

# link TARGET PATH: there is nothing to do if both name the same file
link() {
	locate "$1"
	[ "$(realpath "${path%/*}")" = "$(realpath "${2%/*}")" ] || ln -sfnr "$path" "$2"
}

# variables_options PROGRAM: those of strip for each name that no function has too
variables_options() {
	readelf -sW "$1" | awk '
		$4 == "OBJECT" { variables[$8] }
		$4 == "FUNC" { functions[$8] }
		END { for (name in variables) if (!(name in functions)) print "-N" name }'
}

# binary MODE SOURCE PATH: a running node must never start half a file
binary() {
	install -m "$1" "$2" "$3.new"
	$STRIP --strip-debug --remove-section=.comment "$3.new"
	# No backtrace needs these names: aliases, those of protobuf-c and of variables, and the
	# imports, which the dynamic symbols repeat.
	# shellcheck disable=SC2046 # a list of options
	[ "$1" != 755 ] || $STRIP --strip-debug --wildcard --strip-symbol='*.localalias' \
		--strip-symbol='google__protobuf__*' --strip-symbol='*@*' \
		$(variables_options "$3.new") "$3.new"
	[ "$1" != 755 ] || ! $is_system || chrpath -d "$3.new"
	mv -f "$3.new" "$3"
}

# Data files come by the hundred, so one process copies all that go to the same folder.
batch='' batch_folder=''
batch_flush() {
	# shellcheck disable=SC2086 # make's file names have no spaces
	[ -z "$batch" ] || install -m 644 -t "$batch_folder" $batch
	batch=''
}

# data SOURCE PATH
data() {
	if [ "${1##*/}" != "${2##*/}" ]; then
		install -m 644 "$1" "$2"
	else
		[ "${2%/*}" = "$batch_folder" ] || batch_flush
		batch="$batch $1" batch_folder=${2%/*}
	fi
}

put() {
	kind=${1%%:*} source=${1#*:}
	source=${source%:*}
	locate "${1##*:}"
	[ -d "${path%/*}" ] || install -d "${path%/*}"
	[ "$kind" = link ] || [ ! -L "$source" ] || kind=copied-link
	case $kind in
	data) data "$source" "$path" ;;
	script) install -m 755 "$source" "$path" ;;
	library) binary 644 "$source" "$path" ;;
	program) binary 755 "$source" "$path" ;;
	link) link "$source" "$path" ;;
	copied-link) ln -sfn "$(readlink "$source")" "$path" ;;
	*) echo "install.sh: $1: no such kind" >&2; exit 2 ;;
	esac
}

# is_kept FOLDER: it was there before us
is_kept() {
	case ${1#"$DESTDIR"} in
	"${PREFIX%/}"/*) ;;
	"${LIBDIR%/}"/*) return 1 ;;
	*) return 0 ;;
	esac
	[ -z "$DESTDIR" ] || return 1
	case ${PREFIX%/} in /usr | /usr/local) ;; *) return 1 ;; esac
	case ${1#"${PREFIX%/}"/} in bin | include | lib | share | share/man) ;; *) return 1 ;; esac
}

remove() {
	for entry; do
		locate "${entry##*:}"
		printf '%s\n' "$path"
	done | tr '\n' '\0' | xargs -0 rm -f
	for entry; do
		locate "${entry##*:}"
		printf '%s\n' "${path%/*}"
	done | sort -u | while read -r folder; do
		while ! is_kept "$folder" && rmdir "$folder" 2>/dev/null; do
			folder=${folder%/*}
		done
	done
}

if $removes; then
	remove "$@"
else
	for entry; do put "$entry"; done
	batch_flush
fi
if [ -z "$DESTDIR" ] && [ "$(id -u)" -eq 0 ]; then PATH=$PATH:/usr/sbin:/sbin ldconfig; fi
