# usage: awk -f undocumented.awk PAGE... cell-attributes.7 HEADER...
# Prints one line for each function of the headers, and each argument of an attribute, that the
# pages lack. The files must come in this order. check-docs.sh -h has the rules.

# Notes that the current page shows each word of TEXT as an argument.
function add_terms(text,    words, i) {
	for (i = split(text, words, /[^a-z0-9_]+/); i > 0; i--)
		is_term[FILENAME, words[i]]
}

# Adds the terms in each part of the line that matches PATTERN.
function add_matches(pattern,    rest) {
	for (rest = $0; match(rest, pattern); rest = substr(rest, RSTART + RLENGTH))
		add_terms(substr(rest, RSTART, RLENGTH))
}

function read_page_line(    words, i) {
	for (i = split($0, words, /[^A-Za-z0-9_:]+/); i > 0; i--) {
		sub(/:$/, "", words[i])
		is_in_manual[words[i]]
		if (words[i] ~ /::/ && !index(pages_of[words[i]], FILENAME))
			pages_of[words[i]] = pages_of[words[i]] " " FILENAME
	}
	add_matches("[a-z0-9_]+ =")
	if (/^\./) {
		add_matches("[. ](Ar|Cm|Fa|Li) [a-z0-9_]+( , [a-z0-9_]+)*( |$)")
		add_matches("[(][a-z0-9_, =.]+[)]")
	}
}

# The page of the attribute's namespace counts, and so does each page that names the attribute.
function check_argument(attribute, argument,    list, pages, i) {
	list = namespace_page pages_of[attribute]
	# Each engine has all attributes of db::, and its page says so.
	if (match(attribute, /^(postgres|sqlite|mongo)::/))
		list = list " man/db-macros.7" pages_of["db::" substr(attribute, RLENGTH + 1)]
	for (i = split(list, pages); i > 0; i--)
		if ((pages[i], tolower(argument)) in is_term)
			return
	print namespace_page ": does not tell of the argument " argument " of " attribute
}

# The name that the header's line declares as a function, or as a macro like one; or "".
function declared_name(    line) {
	line = $0
	if (line !~ /^([a-z_]|#define [a-z])/ || line ~ /^(typedef|static_assert)/)
		return ""
	gsub(/__attribute__\(\([^()]*(\([^()]*\)[^()]*)*\)\)/, "", line)
	if (!match(line, /[a-z0-9_]+\(/))
		return ""
	return substr(line, RSTART, RLENGTH - 1)
}

FNR == 1 { is_for_generated_code = 0 }

FILENAME ~ /\.h$/ {
	if (/^ ?\/?\*.*what generated /)
		is_for_generated_code = 1
	name = declared_name()
	if (name != "" && !is_for_generated_code && !(name in is_in_manual))
		print FILENAME ":" FNR ": no page tells of " name "()"
	next
}

FILENAME ~ /cell-attributes\.7$/ {
	if ($1 == ".Xr")
		namespace_page = "man/" $2 "." $3
	if ($1 == ".It")
		for (field = 4; field < NF; field++)
			if ($field == "Ar")
				check_argument($3, $(field + 1))
	next
}

!/^\.\\"/ { read_page_line() }
