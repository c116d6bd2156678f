# Finds statements such as "[ a ] && [ b ]". Under set -e, a failure left of && ends nothing,
# so the story passes without having checked. Conditions, and lists that end in ||, are fine.

statement == "" { first = FNR }
{ statement = statement $0 }
/(&&|\\)$/ { next }

{
	is_condition = statement ~ /^[ \t]*(#|(if|elif|while|until) |[a-z_]+\(\) \{)/
	starts_with_check = statement ~ /^[ \t]*\[\[? .* \]\]? &&/
	ends_with_check = statement ~ /&&[ \t\\]+\[\[? .* \]\]?$/
	if (!is_condition && statement !~ /\|\|/ && (starts_with_check || ends_with_check)) {
		printf "%s:%d: bats ignores a failure left of &&; use two lines\n", FILENAME, first
		found = 1
	}
	statement = ""
}

END { exit found }
