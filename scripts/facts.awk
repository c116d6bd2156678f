# usage: awk -f facts.awk NAME...
# Prints cells/NAME/NAME.facts as initializers of struct facts.
# Refuses what cell-facts(5) does not define. A unit test compares the result with facts_read().

# Each of the keys NAMES takes a value of KIND: "one" or "some" of WORDS, "numbers", "time"
# or "text".
function define(section, names, kind, words,    list, i) {
	if (!(section in keys_of))
		all_sections = all_sections " " section
	keys_of[section] = keys_of[section] " " names
	for (i = split(names, list); i > 0; i--) {
		kind_of[section, list[i]] = kind
		words_of[section, list[i]] = words
	}
}

function define_all() {
	define("cell", "roles", "some",
	       "front-door ticket-issuer deliverer auditor collector table-keeper table-user " \
	       "no-ticket application")
	define("cell", "status", "one", "stable preview")
	define("cell", "preview-reason", "text")
	define("cell", "reserved", "some", "name namespace grants verbs")
	define("cell", "node-data plain-state tables reads", "text")
	define("cell", "plain-calls copy second-name", "one", "yes no")
	define("cell", "runs-as", "one", "owner")
	define("cell", "idle-timeout", "time")
	define("macros", "delivered embeds messages methods not-remote publishes readers role-names senders stores table-names", "text")
	define("tables", "namespace title attribute", "text")
	define("tables", "features", "some",
	       "same-rows two-phase schemas sees-all-writes outside-writes exact-keys text-search erase " \
	       "source-queries one-store trials")
	define("deliver", "marks", "numbers")
	define("deliver", "local", "one", "yes no")
	define("deploy", "releases", "one", "local")
	define("deploy", "buckets", "text")
	define("deploy", "erases", "one", "yes no")
	define("verbs", "*", "one", "start look use machines deploy write later keep other")
	define("backup", "drain mesh notice", "one", "yes no")
	define("backup", "order", "one", "first late last")
	define("backup", "outside key-file topic", "text")
	define("backup-files", "keep never key node node-key replicated immutable outside", "text")
	define("copy", "part", "one", "mail payments chain none")
	define("copy", "own", "one", "settings state")
	define("copy", "override rows sends", "text")
	define("calls", "record slow-start proxy", "one", "yes no")
	define("calls", "cpu-metric", "text")
	define("calls", "repeat", "one", "always never http")
	define("calls", "faults", "some",
	       "NOT_FOUND PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION UNAUTHENTICATED")
	define("secrets", "named-in", "one", "settings")
	define("settings", "kind", "one", "hosts files task")
	define("settings", "files", "text")
	define("personal", "holds accounts sealed not-covered", "text")
	define("personal", "clears", "one", "yes once no")
	define("recover", "loses", "text")
	define("health", "checks needs without", "text")
	define("health", "start", "one", "yes no")
}

function refuse(place, why) {
	print place ": " why "; see cell-facts(5)" >"/dev/stderr"
	exit 1
}

function check_word(place, what, word, known) {
	if (word ~ /[ \t]/ || word == "" || !index(" " known " ", " " word " "))
		refuse(place, "unknown " what " '" word "' (known: " trimmed(known) ")")
}

function check_fact(place, section, key, value,    kind, list, i) {
	if (value == "")
		refuse(place, "'" key "' has no value")
	if ((section, "*") in kind_of)
		key = "*"
	check_word(place, "key", key, keys_of[section])
	kind = kind_of[section, key]
	if (kind == "one")
		check_word(place, "value", value, words_of[section, key])
	if (kind == "some")
		for (i = split(value, list); i > 0; i--)
			check_word(place, "value", list[i], words_of[section, key])
	if (kind == "numbers" && value !~ /^[0-9 \t]+$/)
		refuse(place, "'" key "' takes numbers")
	if (kind == "time" && value !~ /^[1-9][0-9]*[smh]$/)
		refuse(place, "'" key "' takes a time, such as 3m")
}

function trimmed(text) {
	gsub(/^[ \t]+|[ \t]+$/, "", text)
	return text
}

function quoted(text) {
	gsub(/[\\"]/, "\\\\&", text)
	return "\"" text "\""
}

# Fills places, sections, keys and values, and returns their number.
function read_facts(path,    line, number, section, n) {
	while ((getline line <path) > 0) {
		number++
		sub(/(^|[ \t])[;#].*/, "", line)
		if (trimmed(line) == "")
			continue
		if (line ~ /^\[.*\]/) {
			section = substr(line, 2, index(line, "]") - 2)
			check_word(path ":" number, "section", section, all_sections)
		} else if (line ~ /^[ \t]/ && n) {
			values[n] = values[n] " " trimmed(line)
		} else if (line ~ /=/ && section != "") {
			sections[++n] = section
			places[n] = path ":" number
			keys[n] = trimmed(substr(line, 1, index(line, "=") - 1))
			values[n] = trimmed(substr(line, index(line, "=") + 1))
		} else {
			refuse(path ":" number, "expected [section], or key = value below one")
		}
	}
	close(path)
	return n
}

function check_status(path, n,    i, cell) {
	for (i = 1; i <= n; i++)
		if (sections[i] == "cell")
			cell[keys[i]] = values[i]
	if (!("status" in cell))
		refuse(path, "[cell] needs 'status = stable' or 'status = preview'")
	if ((cell["status"] == "preview") != ("preview-reason" in cell))
		refuse(path, "'status = preview' and 'preview-reason' go together")
}

function print_cell(name,    path, n, i, roles) {
	path = "cells/" name "/" name ".facts"
	n = read_facts(path)
	printf "{ .name = %s, .n_items = %d,\n", quoted(name), n
	print "  .items = (const struct fact[]){"
	for (i = 1; i <= n; i++) {
		check_fact(places[i], sections[i], keys[i], trimmed(values[i]))
		printf "\t{ %s, %s, %s },\n", quoted(sections[i]), quoted(keys[i]), quoted(values[i])
		if (sections[i] == "cell" && keys[i] == "roles")
			roles = toupper(values[i])
	}
	check_status(path, n)
	print "  },"
	gsub(/-/, "_", roles)
	gsub(/[^ \t]+/, "| ROLE_&", roles)
	print "  .roles = 0 " roles " },"
}

BEGIN {
	define_all()
	for (arg = 1; arg < ARGC; arg++)
		print_cell(ARGV[arg])
}
