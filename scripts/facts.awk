# usage: awk -f facts.awk NAME...
# Prints cells/NAME/NAME.facts as initializers of struct facts. A missing file has no facts.
# The compiler refuses an unknown role. A unit test compares the result with facts_read().

function trimmed(text) {
	gsub(/^[ \t]+|[ \t]+$/, "", text)
	return text
}

function quoted(text) {
	gsub(/[\\"]/, "\\\\&", text)
	return "\"" text "\""
}

# Fills sections, keys and values, and returns their number.
function read_facts(path,    line, number, section, n) {
	while ((getline line <path) > 0) {
		number++
		sub(/(^|[ \t])[;#].*/, "", line)
		if (trimmed(line) == "")
			continue
		if (line ~ /^\[.*\]/) {
			section = substr(line, 2, index(line, "]") - 2)
		} else if (line ~ /^[ \t]/ && n) {
			values[n] = values[n] " " trimmed(line)
		} else if (line ~ /=/ && section != "") {
			sections[++n] = section
			keys[n] = trimmed(substr(line, 1, index(line, "=") - 1))
			values[n] = trimmed(substr(line, index(line, "=") + 1))
		} else {
			print path ":" number ": expected [section], or key = value below one" >"/dev/stderr"
			exit 1
		}
	}
	close(path)
	return n
}

function print_cell(name,    n, i, roles) {
	n = read_facts("cells/" name "/" name ".facts")
	printf "{ .name = %s, .n_items = %d,\n", quoted(name), n
	if (n)
		print "  .items = (const struct fact[]){"
	for (i = 1; i <= n; i++) {
		printf "\t{ %s, %s, %s },\n", quoted(sections[i]), quoted(keys[i]), quoted(values[i])
		if (sections[i] == "cell" && keys[i] == "roles")
			roles = toupper(values[i])
	}
	if (n)
		print "  },"
	gsub(/-/, "_", roles)
	gsub(/[^ \t]+/, "| ROLE_&", roles)
	print "  .roles = 0 " roles " },"
}

BEGIN {
	for (arg = 1; arg < ARGC; arg++)
		print_cell(ARGV[arg])
}
