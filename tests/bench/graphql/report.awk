# The table of graphql.sh. Input: "ROUND USERS PEER REQUESTS CPU-NS".

!($2 in seen) { seen[$2]; sizes[++n_sizes] = $2 }
{ values[$2 " " $3, $1] = $5 / $4 / 1000 }

function spread(key,    us) {
	us = median(key)
	return sprintf("%.0f (%.0f-%.0f)", us, LOW, HIGH)
}

END {
	format = "%-16s %22s %22s %22s\n"
	printf "\n" format, "CPU us a query", "cell", "gqlgen", "mercurius"
	for (s = 1; s <= n_sizes; s++) {
		n = sizes[s]
		printf format, "users: " n, spread(n " cell"), spread(n " gqlgen"), spread(n " mercurius")
	}
	print ""
	for (s = 1; s <= n_sizes; s++) {
		n = sizes[s]
		target("users: " n ", over gqlgen", n " cell", n " gqlgen", n " gqlgen", "<=", 0.333)
		target("users: " n ", over Mercurius", n " cell", n " mercurius", n " mercurius", "<=", 0.333)
	}
}
