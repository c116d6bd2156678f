#!/bin/sh
# Dependencies point one way: who includes what, and what cellcore links.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD check-layers.sh [-h] [-c]

Checks the rules that cells/README.md and core/README.md state, printing one line
for each breach; exits 1 if there is one.
  - no file includes one of a sibling's folder: a cell only its own files,
    <cell/...> and headers generated from a proto; each part of core likewise,
    and the parts of libcell below it
  - pure files include no header for I/O, clocks or randomness, and their objects
    call no such function: every .c in cells/NAME/ but main, store, rpc, cmd, cmd_*, cmd/*,
    macros and those that NAME_IMPURE in cells/NAME/rules.mk lists; in core the list below
  - core/libcell uses the other folders of its library only through hooks, and
    its folders base, wire and transport use nothing of call
  - the folders of core that make libcell name no provider, but for macro, http, stream
    and jobs
  - cells/NAME/client uses only its own files, public headers and stable symbols
  - core/cellcore uses nothing of core/launch, and no function that reads a
    configuration, a manifest or a folder; its pure files call each other one way only
  - core/cellcore and core/launch name no cell, apart from the keys and defaults of node.conf
  - the gateway's files call each other in no circle, and use only federation.h of federation
  - the layers of celldb, as its README lists them, call each other one way only
  - libcell, cellcore and cell-sandbox link the libraries named below and no other
  - LMDB is seen by libcellstore and the cells' store.c alone
  - libcellgen is for protoc-gen-cell, the cells macro and codegen, and the pages of crud
Then prints how many lines core/cellcore and core/launch have.
-c checks only the cells.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."
O=${O:-build}
faults=$(mktemp)
undefined=$(mktemp)
trap 'rm -f "$faults" "$undefined"' EXIT

core_pure='core/libcellgen/check.c core/libcellgen/decode.c core/libcellgen/encode.c
	core/libcellgen/header.c core/libcellgen/model.c core/libcellgen/names.c core/cell/node/verdict.c
	core/libcellgen/service.c core/libcellgen/stubs.c core/libcell/wire/fileset.c core/provider/ctext.c
	core/libcell/wire/secrets.c core/libcell/wire/descriptor.c core/libcell/wire/records.c
	core/personal/envelope.c core/personal/key_cache.c
	core/personal/message_plan.c core/personal/message_wire.c
	core/provider/macro_check.c core/provider/macro_text.c
	core/libcell/call/crash_text.c
	core/libcell/wire/frame.c core/libcell/wire/http_marks.c core/libcell/base/wheel.c core/libcell/wire/codec.c
	core/cell-host/services.c core/libcellnet/endpoint.c
	core/libcells3/location.c core/libcells3/reply.c core/libcells3/sign.c core/libcells3/xml.c
	core/libcellhttp/body.c core/libcellhttp/buffer.c core/libcellhttp/conf.c
	core/libcellhttp/http1.c core/libcellhttp/http2.c core/libcellhttp/origin.c
	core/cellc/source/lex.c core/cellc/source/lines.c core/cellc/source/arguments.c core/cellc/source/scan.c
	core/cellc/source/scan_directive.c core/cellc/source/scan_list.c core/cellc/plain/glance.c
	core/cellc/source/calls.c core/cellc/source/names.c core/cellc/source/mentions.c
	core/cellc/source/outline.c core/cellc/source/declare_doc.c core/cellc/source/declare.c core/cellc/output/splice.c
	core/cellc/cmdline/command.c core/cellc/cmdline/command_names.c core/cellc/cmdline/option.c
	core/cellc/cmdline/own_option.c core/cellc/cmdline/command_words.c
	core/table-server/value.c core/table-server/value_parse.c core/table-server/literal.c
	core/table-server/nested.c core/table-server/nested_shape.c
	core/table-server/schema.c core/table-server/schema_check.c
	core/table-server/row.c core/table-server/row_finish.c core/table-server/key.c
	core/table-server/expression.c core/table-server/expression_type.c
	core/table-server/expression_value.c core/table-server/expression_sql.c
	core/table-server/migrate.c core/table-server/migrate_convert.c
	core/table-server/migrate_judge.c core/table-server/migrate_print.c
	core/table-server/driver/view.c core/table-server/driver/request.c
	core/table-server/driver/reading.c core/table-server/driver/sql.c
	core/table-server/driver/apply.c core/table-server/driver/reference.c
	core/table-server/migrate_coexists.c core/table-server/rename.c
	core/table-server/rules.c'
# The pure files of core/cellcore. Each may use only those before it.
kernel_pure='quota supervise settings kernel link instance pulse rights request choice remote
	route broker deployment permit boot shutdown step'
reading_headers='dirent|ftw|fts|glob|ini|sys/inotify|cell/internal/file'
reading_calls='(fd)?opendir|readdir.*|scandir.*|getdents.*|n?ftw.*|fts_.*|glob.*|inotify_.*|ini_.*|fopen.*|file_read.*|file_text|cell_manifest_(read|parse)'
io_headers='sys/socket|sys/un|sys/epoll|sys/eventfd|sys/signalfd|sys/timerfd|sys/mman|sys/stat|sys/wait|sys/random|sys/time|netinet/.*|arpa/.*|netdb|net/.*|poll|unistd|fcntl|dirent|signal|time|spawn|pthread|threads|ev|lmdb|curl/.*|gnutls/.*|ngtcp2/.*'
io_calls='socket|connect|accept4?|bind|listen|send|sendto|sendmsg|recv|recvfrom|recvmsg|read|write|pread|pwrite|open|openat|fopen|fread|fwrite|close|stat|unlink|rename|fork|execv.*|posix_spawn.*|clock_gettime|gettimeofday|time|nanosleep|usleep|sleep|rand|random|getrandom|randombytes_.*|getenv|ev_.*|mdb_.*|kill|mmap|poll|epoll_.*'
core_libraries='libev|libprotobuf-c|libsodium|libc|libm|libgcc_s|ld-linux.*'

fault() {
	printf '%s\n' "$*" >>"$faults"
}

# below FOLDER: the other folders whose headers it may include
below() {
	case $1 in
	cells/*) ! grep -qs "^${1#cells/}_ARCHIVES.*COMMAND_LIB" "$1/rules.mk" || echo core/libcell-json ;;
	core/libcell | core/libcellstore) ;;
	core/machine | core/provider | core/trail) echo core/libcell ;;
	core/personal) echo core/libcell core/trail ;;
	core/table-client) echo core/libcell core/personal ;;
	core/cell-host) echo core/libcell core/machine core/table-client ;;
	core/linked) echo core/libcell core/table-client ;;
	core/launch) echo core/libcell core/machine core/cellcore ;;
	core/cell) echo core/libcell core/machine core/libcell-json ;;
	core/table-server) echo core/libcell core/provider ;;
	*) echo core/libcell core/machine ;;
	esac
}

# check_includes FOLDER: the quoted includes of its files are generated, in FOLDER, or below it
check_includes() {
	# shellcheck disable=SC2016 # for awk
	find "$1" -maxdepth 2 -name '*.[ch]' -exec awk -v folders="$1 $(below "$1")" '
	function is_allowed(header,    path, i, line) {
		path = FILENAME
		sub("[^/]*$", header, path)
		while (sub("[^/.]+/\\.\\./", "", path))
			;
		if ((getline line <path) < 0)
			return 0
		close(path)
		for (i in allowed)
			if (index(path, allowed[i] "/") == 1)
				return 1
		return 0
	}
	BEGIN { FS = "\""; split(folders, allowed, " ") }
	/^[ \t]*#[ \t]*include[ \t]+"/ && $2 !~ /\.(cell|pb-c)\.h$/ && !is_allowed($2) {
		print FILENAME ": includes \"" $2 "\", which " allowed[1] " may not use"
	}
	/^[ \t]*#[ \t]*include[ \t]+<cells?\/\.\.\/|<(cells|core|libcell|cellcore)\// {
		print FILENAME ":" FNR ":" $0
	}' {} + >>"$faults"
}

for folder in core/*/ cells/*/; do
	case $folder in core/include/ | cells/examples/) ;; *) check_includes "${folder%/}" ;; esac
done

# nm runs once for all objects, because each start loads the plugins of all compilers.
[ ! -d "$O/obj" ] || find "$O/obj/" -name tests -prune -o -name '*.o' -exec nm -APu {} + >"$undefined"

# uses FILE: the symbols that its object needs, if that is built
uses() {
	grep -F "$O/obj/${1%.c}.o: " "$undefined" | cut -d ' ' -f 2
}

check_pure() {
	grep -nE "^[ \t]*#[ \t]*include[ \t]+<($io_headers)\.h>" "$1" |
		sed "s,^,$1:," | sed 's,$,    (a pure file),' >>"$faults" || true
	# Sanitizers and coverage add calls of their own, so only a plain tree is asked.
	case $O in
	*-*) return 0 ;;
	esac
	uses "$1" | sed 's/@.*//; s/^__\(.*\)_chk$/\1/' |
		grep -xE "($io_calls)" | while read -r call; do
		fault "$1: calls $call() (a pure file)"
	done
}

[ "${1:-}" != -c ] || core_pure='' kernel_pure=''
for file in $core_pure; do
	[ -e "$file" ] || fault "$file: is listed as pure, but does not exist"
	check_pure "$file"
done
for folder in cells/*/; do
	name=$(basename "$folder")
	impure=$(sed -nE 's/^[a-z0-9-]+_IMPURE *[:+]?= *//p' "$folder"rules.mk "$folder"*/rules.mk 2>/dev/null | tr '\n' ' ')
	[ -e "$folder/main.c" ] || [ -e "$folder/cmd.c" ] || continue
	for file in "$folder"*.c "$folder"*/*.c; do
		[ -e "$file" ] || continue
		stem=${file#"$folder"}
		stem=${stem%.c}
		case $stem in cmd_* | cmd/* | client/*) continue ;; esac
		case " main store rpc cmd macros $impure " in
		*" $stem "*) continue ;;
		esac
		! grep -qE '^(int[ \t]+)?main[ \t]*\(' "$file" || continue
		check_pure "cells/$name/$stem.c"
	done
done

# symbols OPTION FILE...: the global symbols of their objects, as far as these are built
symbols() {
	option=$1
	shift
	for source; do
		[ ! -e "$O/obj/${source%.c}.o" ] || echo "$O/obj/${source%.c}.o"
	done | xargs -r nm -gj "$option"
}

# check_calls FILE NAMES WHY [-E]: its object uses none of these symbols; with -E they are patterns
check_calls() {
	uses "$1" | grep -x "${4:--F}" "$2" |
		sed "s,.*,$1: uses & ($3)," >>"$faults" || true
}

optional_symbols=$(symbols --defined-only core/machine/*.c core/linked/*.c \
	core/personal/*.c core/provider/*.c core/table-client/*.c core/trail/*.c | grep -v '_hook$' || true)
for file in core/libcell/*/*.c; do
	check_calls "$file" "$optional_symbols" 'calls reach the other parts only through hooks.h'
done

# A provider's name may be an ordinary word, so it is found only where it is used as a name.
# The facts of the older providers say that the name is reserved: those are found anywhere.
for manifest in cells/*/*.cell; do
	name=$(basename "$manifest" .cell)
	grep -qx '\[macros\]' "$manifest" || continue
	pattern="$name::|cell[-_/]$name([^a-z]|\$)|$name\\.cell"
	case $name in
	secret | validate) ;;
	*) ! grep -qs '^reserved.*name' "${manifest%.cell}.facts" || pattern="(^|[^a-z])$name([^a-z]|\$)" ;;
	esac
	[ "$name" != test ] || pattern='test::|cell[-/]test([^a-z_]|$)'
	[ "$name" != place ] || pattern='place::|cell[-/]place([^a-z_]|$)' # struct cell_place is libcell's
	# libcell serves the channels of these four.
	case $name in macro | http | stream | jobs) continue ;; esac
	# Two functions name the default engine. Released hints name no engine, and mean postgres.
	# All providers that store messages share one advice about personal data.
	grep -rniE "$pattern" core/libcell core/linked core/machine \
		core/provider core/table-client |
		grep -vE '^core/table-client/table\.c:.*return strcmp\(ref->cell, "celldb"\) == 0;' |
		grep -vE '^core/table-client/own_home\.c:.*"postgres"' |
		grep -vE '^core/provider/macro_personal\.c:.*security::subject' |
		sed "s,\$,    (that belongs in cells/$name/client)," >>"$faults" || true
done

private_symbols=$(symbols --defined-only core/libcell/*/*.c | grep -vxF -e "$(sed -n \
	's/^ \(.*\)@.*/\1/p' core/symbols/libcell.symbols)" || true)
for file in cells/*/client/*.[ch]; do
	grep -HnE '^#include (<cell/internal/|"\.\./)' "$file" |
		sed 's,$,    (a client has only public headers),' >>"$faults" || true
	check_calls "$file" "$private_symbols" 'that is private to libcell'
done

calls_symbols=$(symbols --defined-only core/libcell/call/*.c)
for file in core/libcell/base/*.c core/libcell/wire/*.c core/libcell/transport/*.c; do
	check_calls "$file" "$calls_symbols" 'that is in a layer above it'
done

launch_symbols=$(symbols --defined-only core/launch/*.c)
for file in core/cellcore/*.c; do
	check_calls "$file" "$launch_symbols" 'that is in core/launch'
	check_calls "$file" "$reading_calls" 'only core/launch reads files and folders' -E
done
grep -nE "^[ \t]*#[ \t]*include[ \t]+<($reading_headers)\.h>" core/cellcore/*.[ch] |
	sed 's,$,    (only core/launch reads files and folders),' >>"$faults" || true

# cellcore knows cells by their roles. A line that says "not a cell" has the word in another sense.
names=$(printf '%s\n' cells/*/*.cell | cut -d / -f 2 | paste -sd '|')
macros=$(grep -rhE "^#define +[A-Z_]+[[:space:]]+\"($names)\"" core | awk '{ printf "|%s", $2 }')
grep -HnE "\"($names)[\"@]|\\b([A-Z]+_CELL$macros)\\b" core/cellcore/*.[ch] core/launch/*.[ch] |
	grep -vE '^[^ ]*:[[:space:]]*(/\*|\* )|/\* (not a cell|a default of node.conf) \*/$' |
	grep -vE '^core/launch/conf\.c:[0-9]+:[[:space:]]*\{ "' |
	sed 's,$,    (cellcore names no cell; give it a role in cell-facts(5)),' >>"$faults" || true

above=$(printf '%s\n' core/cellcore/*.c)
for stem in $kernel_pure; do
	file=core/cellcore/$stem.c
	above=$(echo "$above" | grep -vxF "$file")
	check_pure "$file"
	# shellcheck disable=SC2086 # a list of files
	check_calls "$file" "$(symbols --defined-only $above)" 'that is in a layer above it'
	echo "$above" | sed 's,.*/,#include ",; s,c$,h",' | grep -nFf - "$file" "${file%.c}.h" |
		sed 's,$,    (that is in a layer above it),' >>"$faults" || true
done

# The files of link/, mux/ and roster/ share an inside.h, and the commands a cmd.h: each set is one.
symbols -AP cells/gateway/*.c cells/gateway/*/*.c |
	sed -E 's,.*/obj/cells/,cells/,; s,\.o:,.c,; s,/(link|mux|roster|cmd)[/_.][^ ]*,/\1,' |
	awk '$3 == "U" { uses[$1, $2]; next } { at[$2] = $1 }
	END { for (use in uses) { split(use, u, SUBSEP); if (u[2] in at) print u[1], at[u[2]] } }' |
	tsort 2>&1 >/dev/null | sed -n 's,^tsort: \(cells/.*\),\1: is in a circle of calls,p' | sort -u >>"$faults"
grep -rsn '#include ".*federation/' cells/gateway | grep -v '/federation\.h"' |
	sed 's,$,    (only federation.h is for other files),' >>"$faults"

# The layers of celldb, from the top. None may use one before it.
upper=cells/celldb/celldb.c
for layer in split/ directory dispatch move/ modes shard/ raft/ engine/ storage/; do
	[ -d cells/celldb ] || break
	# shellcheck disable=SC2086 # a list of files
	upper_symbols=$(symbols --defined-only $upper)
	for file in "cells/celldb/$layer"*.c; do
		[ -e "$file" ] || fault "cells/celldb/$layer: is listed as a layer, but does not exist"
		check_calls "$file" "$upper_symbols" 'that is in a layer above it'
		upper="$upper $file"
	done
done
grep -Hn '^#include "\.\./celldb\.h"' cells/celldb/move/*.[ch] cells/celldb/shard/*.[ch] |
	sed 's,$,    (that is in a layer above it),' >>"$faults" || true

# The generator of codecs is for those whose text is generated.
grep -rlE '<cell/internal/gen\.h>' core cells --include='*.[ch]' 2>/dev/null |
	grep -vE '^(core/(libcellgen|protoc-gen-cell)|cells/(macro|codegen|chain/macros))/|^core/table-server/crud_page\.c$' |
	sed 's,$,: includes cell/internal/gen.h; that is for generators,' >>"$faults" || true

grep -rlE '<lmdb\.h>' core cells --include='*.[ch]' 2>/dev/null |
	grep -vE '^(core/libcellstore/.*|cells/[^/]+/store\.[ch]|core/include/cell/store\.h)$' |
	sed 's,$,: includes lmdb.h; that is for store.c,' >>"$faults" || true

check_links() {
	[ -e "$1" ] || return 0
	readelf -d "$1" | sed -nE 's/.*NEEDED.*\[(.*)\.so.*/\1/p' | while read -r library; do
		printf '%s\n' "$library" | grep -qxE "$core_libraries${2:+|$2}|lib(asan|ubsan|tsan|gcov).*" ||
			fault "$1: links $library"
	done
	forbidden='getaddrinfo|gethostbyname.*|res_.*|inet_.*'
	case ${2:-} in
	*liblmdb*) ;;
	*) forbidden="$forbidden|mdb_.*" ;;
	esac
	nm -D --undefined-only "$1" | awk '{ print $2 }' | sed 's/@.*//' |
		grep -xE "$forbidden" | while read -r call; do
		fault "$1: calls $call()"
	done
}
check_links "$O/bin/cellcore" libcell
check_links "$O/bin/cell-host" libcell
check_links "$O/bin/cell-sandbox" libseccomp
check_links "$O/lib/libcell.so.0"
check_links "$O/lib/libcellstore.so.0" 'libcell|liblmdb'

if [ -s "$faults" ]; then
	cat "$faults" >&2
	echo "check-layers: $(wc -l <"$faults") breaches" >&2
	exit 1
fi
echo "check-layers: nothing to report; core/cellcore has $(cat core/cellcore/*.[ch] | wc -l) lines," \
	"core/launch $(cat core/launch/*.[ch] | wc -l)"
