#!/bin/sh
# Dependencies point one way: who includes what, and what cellcore links.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD check-layers.sh [-h] [-c]

Checks the rules that cells/README.md and core/README.md state, printing one line
for each breach; exits 1 if there is one.
  - a layer of core uses only those before it: runtime, compiler, tables, shared, commands.
    The kernel uses only the runtime, and no other layer or cell uses the kernel
  - no file includes one of a sibling's folder: a cell only its own files,
    <cell/...> and headers generated from a proto; each part of core likewise,
    and the parts of libcell below it
  - pure files include no header for I/O, clocks or randomness, and their objects
    call no such function: every .c in cells/NAME/ but main, store, rpc, cmd, cmd_*, cmd/*,
    macros, backup_hooks and those that NAME_IMPURE in cells/NAME/rules.mk lists; in core the list below
  - core/runtime/libcell uses the other folders of its library only through hooks, and
    its folders base, wire and transport use nothing of call
  - the folders of core that make libcell name no provider, but for macro, http, stream
    and jobs
  - cells/NAME/client uses only its own files, public headers and stable symbols
  - core/kernel/cellcore uses nothing of core/kernel/launch, and no function that reads a
    configuration, a manifest or a folder; its pure files call each other one way only
  - core/kernel/cellcore and core/kernel/launch name no cell, apart from the keys and defaults of node.conf
  - cells/backup names no cell that has backup_hooks.c
  - the gateway's files call each other in no circle, and use only federation.h of federation
  - the layers of celldb, as its README lists them, call each other one way only
  - libcell, cellcore and cell-sandbox link the libraries named below and no other
  - no file uses a function that glibc 2.34 lacks
  - LMDB is seen by libcellstore and the cells' store.c alone
  - libcellgen is for protoc-gen-cell, the cells macro and codegen, and the pages of crud
Then prints how many lines core/kernel/cellcore and core/kernel/launch have.
-c checks only the cells.
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."
O=${O:-build}
faults=$(mktemp)
undefined=$(mktemp)
trap 'rm -f "$faults" "$undefined"' EXIT

# sources FOLDER STEM...: the paths of these files of core
sources() {
	folder=$1
	shift
	printf "core/$folder/%s.c\n" "$@"
}

core_pure=$(
	sources commands/cell-host services validation
	sources commands/cell-host/port head http1 http2 mark
	sources commands/cell-host/launch dns names
	sources commands/cell/node verdict
	sources compiler/cellc/cmdline command command_names command_words option \
		own_option
	sources compiler/cellc/output splice
	sources compiler/cellc/plain glance
	sources compiler/cellc/source arguments calls declare declare_doc lex lines \
		mentions names outline scan scan_directive scan_list
	sources compiler/libcellgen check decode encode header model names service stubs
	sources runtime/libcell/base wheel
	sources runtime/libcell/call crash_text
	sources runtime/libcell/wire codec descriptor fileset frame http_marks records \
		secrets
	sources runtime/personal envelope key_cache message_plan message_wire
	sources runtime/provider ctext macro_check macro_text
	sources shared/libcelldue due health
	sources shared/libcellfollower rules
	sources shared/libcellhttp body buffer conf http1 http2 origin port
	sources shared/libcellnet endpoint
	sources shared/libcells3 location reply sign xml
	sources tables/table-server expression expression_sql expression_type \
		expression_value key literal migrate migrate_coexists migrate_convert \
		migrate_judge migrate_print nested nested_shape rename row row_finish rules \
		schema schema_check value value_parse
	sources tables/table-server/merge json match node object value
	sources tables/table-server/driver apply by_key_read by_key_sum net net_order net_park net_rebase net_rows reading reference request sql view
)
# Each layer of core may use only those before it. None uses the kernel.
layers='runtime compiler tables shared commands'
# The pure files of core/kernel/cellcore. Each may use only those before it.
kernel_pure='quota supervise settings kernel link instance pulse rights request choice node_data
	remote route broker deployment permit boot shutdown step'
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
	cells/* | core/runtime/libcell | core/tables/libcellstore) ;;
	core/runtime/machine | core/runtime/provider | core/runtime/trail) echo core/runtime/libcell ;;
	core/runtime/personal) echo core/runtime/libcell core/runtime/trail ;;
	core/runtime/table-client) echo core/runtime/libcell core/runtime/personal ;;
	core/commands/cell-host) echo core/runtime/libcell core/runtime/machine core/runtime/table-client ;;
	core/runtime/linked) echo core/runtime/libcell core/runtime/table-client ;;
	core/kernel/launch) echo core/runtime/libcell core/runtime/machine core/kernel/cellcore ;;
	core/commands/project) echo core/runtime/libcell core/runtime/machine core/compiler/cellc ;;
	core/tables/table-server) echo core/runtime/libcell core/runtime/provider ;;
	*) echo core/runtime/libcell core/runtime/machine ;;
	esac
}

# check_includes FOLDER: the quoted includes of its files are generated, in FOLDER, or below it
check_includes() {
	# shellcheck disable=SC2016 # for awk
	find "$1" -name share -prune -o -name '*.[ch]' -exec awk -v folders="$1 $(below "$1")" '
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

for folder in core/*/*/ cells/*/; do
	case $folder in core/include/* | cells/examples/) ;; *) check_includes "${folder%/}" ;; esac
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
		case " main store rpc cmd macros backup_hooks $impure " in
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

for folder in core/*/; do
	case " $layers kernel include symbols " in
	*" $(basename "$folder") "*) ;;
	*) fault "$folder: is not a layer of core" ;;
	esac
done

# Programs may have functions of the same name. So one definition that may be used is enough.
# shellcheck disable=SC2046 # a list of files
symbols -AP $(find core cells -name '*.c') | sed 's,.*/obj/,,; s,\.o:,.c,' | awk -v layers="$layers cells" '
	function may_use(user, owner) {
		if (user == owner || owner == "runtime")
			return 1
		return user != "kernel" && owner != "kernel" && rank[owner] < rank[user]
	}
	BEGIN { for (i = split(layers, names, " "); i > 0; i--) rank[names[i]] = i }
	{ split($1, path, "/"); layer[$1] = path[1] == "core" ? path[2] : "cells" }
	/^cells\/(coord|dht)\/client\// { layer[$1] = "runtime" } # libcell has a copy
	/^cells\/blob\/client\// { layer[$1] = "shared" } # cell-host links it for its programs
	$3 == "U" { uses[$1, $2] }
	$3 !~ /[Uwv]/ { owners[$2] = owners[$2] " " layer[$1] }
	END {
		for (use in uses) {
			split(use, u, SUBSEP)
			n = split(owners[u[2]], found, " ")
			for (i = 1; i <= n && !may_use(layer[u[1]], found[i]); i++)
				;
			if (n > 0 && i > n)
				print u[1] ": uses " u[2] " (that is in the layer " found[1] ")"
		}
	}' | sort >>"$faults"

optional_symbols=$(symbols --defined-only core/runtime/machine/*.c core/runtime/linked/*.c \
	core/runtime/personal/*.c core/runtime/provider/*.c core/runtime/table-client/*.c core/runtime/trail/*.c | grep -v '_hook$' || true)
for file in core/runtime/libcell/*/*.c; do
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
	grep -rniE "$pattern" core/runtime/libcell core/runtime/linked core/runtime/machine \
		core/runtime/provider core/runtime/table-client |
		grep -vE '^core/runtime/table-client/table\.c:.*return strcmp\(ref->cell, "celldb"\) == 0;' |
		grep -vE '^core/runtime/table-client/own_home\.c:.*"postgres"' |
		grep -vE '^core/runtime/provider/macro_personal\.c:.*security::subject' |
		sed "s,\$,    (that belongs in cells/$name/client)," >>"$faults" || true
done

private_symbols=$(symbols --defined-only core/runtime/libcell/*/*.c | grep -vxF -e "$(sed -n \
	's/^ \(.*\)@.*/\1/p' core/symbols/libcell.symbols)" || true)
for file in cells/*/client/*.[ch]; do
	grep -HnE '^#include (<cell/internal/|"\.\./)' "$file" |
		sed 's,$,    (a client has only public headers),' >>"$faults" || true
	check_calls "$file" "$private_symbols" 'that is private to libcell'
done

calls_symbols=$(symbols --defined-only core/runtime/libcell/call/*.c)
for file in core/runtime/libcell/base/*.c core/runtime/libcell/wire/*.c core/runtime/libcell/transport/*.c; do
	check_calls "$file" "$calls_symbols" 'that is in a layer above it'
done

launch_symbols=$(symbols --defined-only core/kernel/launch/*.c)
for file in core/kernel/cellcore/*.c; do
	check_calls "$file" "$launch_symbols" 'that is in core/kernel/launch'
	check_calls "$file" "$reading_calls" 'only core/kernel/launch reads files and folders' -E
done
grep -nE "^[ \t]*#[ \t]*include[ \t]+<($reading_headers)\.h>" core/kernel/cellcore/*.[ch] |
	sed 's,$,    (only core/kernel/launch reads files and folders),' >>"$faults" || true

# cellcore knows cells by their roles. A line that says "not a cell" has the word in another sense.
names=$(printf '%s\n' cells/*/*.cell | cut -d / -f 2 | paste -sd '|')
macros=$(grep -rhE "^#define +[A-Z_]+[[:space:]]+\"($names)\"" core | awk '{ printf "|%s", $2 }')
grep -HnE "\"($names)[\"@]|\\b([A-Z]+_CELL$macros)\\b" core/kernel/cellcore/*.[ch] core/kernel/launch/*.[ch] |
	grep -vE '^[^ ]*:[[:space:]]*(/\*|\* )|/\* (not a cell|a default of node.conf) \*/$' |
	grep -vE '^core/kernel/launch/conf\.c:[0-9]+:[[:space:]]*\{ "' |
	sed 's,$,    (cellcore names no cell; give it a role in cell-facts(5)),' >>"$faults" || true

for hooks in cells/*/backup_hooks.c; do
	[ -e "$hooks" ] || continue
	name=$(basename "${hooks%/*}")
	grep -rnE --include='*.[ch]' "[\"/]${name}[\"/.]|\\b${name}_" cells/backup |
		grep -vE '/\* not a cell \*/$' |
		sed "s,\$,    (that belongs in $hooks)," >>"$faults" || true
done

above=$(printf '%s\n' core/kernel/cellcore/*.c)
for stem in $kernel_pure; do
	file=core/kernel/cellcore/$stem.c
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
	grep -vE '^(core/compiler/(libcellgen|protoc-gen-cell)|cells/(macro|codegen|chain/macros))/|^core/tables/table-server/crud_page\.c$' |
	sed 's,$,: includes cell/internal/gen.h; that is for generators,' >>"$faults" || true

grep -rlE '<lmdb\.h>' core cells --include='*.[ch]' 2>/dev/null |
	grep -vE '^(core/tables/libcellstore/.*|cells/[^/]+/store\.[ch]|core/include/cell/store\.h)$' |
	sed 's,$,: includes lmdb.h; that is for store.c,' >>"$faults" || true

# This machine's glibc says when each function came. Its headers rename strtol and others to
# __isoc23_*, and gcc's unwinder calls _dl_find_object only where that exists.
nm -Dj --defined-only "$(cc -print-file-name=libc.so.6)" "$(cc -print-file-name=libm.so.6)" | awk '
	NR == FNR && split($0, symbol, /@+GLIBC_2\./) == 2 {
		if (symbol[2] + 0 > 34)
			is_new[symbol[1]]
		else
			is_old[symbol[1]]
	}
	NR > FNR && $2 in is_new && !($2 in is_old) && $2 !~ /^(__isoc23_|_dl_find_object$)/ {
		sub(".*/obj/", "", $1)
		sub("\\.o:", ".c", $1)
		print $1 ": uses " $2 " (glibc 2.34 lacks it)"
	}' - "$undefined" >>"$faults"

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
check_links "$O/bin/cell-host" 'libcell|libnghttp2|libllhttp'
check_links "$O/bin/cell-sandbox" libseccomp
check_links "$O/lib/libcell.so.0"
check_links "$O/lib/libcellstore.so.0" 'libcell|liblmdb'

if [ -s "$faults" ]; then
	cat "$faults" >&2
	echo "check-layers: $(wc -l <"$faults") breaches" >&2
	exit 1
fi
echo "check-layers: nothing to report; core/kernel/cellcore has $(cat core/kernel/cellcore/*.[ch] | wc -l) lines," \
	"core/kernel/launch $(cat core/kernel/launch/*.[ch] | wc -l)"
