# The tables of http.sh. Input: "ROUND PART PEER REQUESTS CPU-NS HANDLER-NS", and
# "idle PROTOCOL KIB-BEFORE KIB-AFTER CONNECTIONS".

$1 == "idle" { protocols[++n_protocols] = $2; before[$2] = $3; after[$2] = $4; count[$2] = $5; next }
!(($2 " " $3) in seen) { seen[$2 " " $3]; rows[++n_rows] = $2 " " $3 }
{
	values[$2 " " $3, $1] = $5 / $4 / 1000
	values[$2 " " $3 " handler", $1] = $6 / $4 / 1000
	values[$2 " " $3 " rate", $1] = $4 / ($2 ~ /-tls$/ ? 3 * seconds : seconds)
}

function ratio_of(what, key, other, sign, bound) { target(what, key, other, other, sign, bound) }

END {
	if (n_rows)
		printf "\n%-16s %24s %12s %26s\n", "", "CPU us a request", "requests/s",
			"us in the handler's cell"
	for (r = 1; r <= n_rows; r++) {
		rate = median(rows[r] " rate")
		handler = rows[r] ~ /cell/ ? sprintf(" %26.1f", median(rows[r] " handler")) : ""
		us = median(rows[r])
		printf "%-16s %24s %12d%s\n", rows[r], sprintf("%.1f (%.1f-%.1f)", us, LOW, HIGH), rate,
			handler
	}
	if (n_protocols)
		printf "\n%-16s %24s %12s %26s\n", "", "idle connections", "MiB of http", "KiB a connection"
	for (r = 1; r <= n_protocols; r++) {
		name = protocols[r]
		printf "%-16s %24d %12.1f %26.1f\n", name, count[name], after[name] / 1024,
			(after[name] - before[name]) / count[name]
	}
	print ""
	ratio_of("a GET's CPU time, over that of actix-web", "get cell", "get actix", "<=", 1.1)
	ratio_of("the same, over actix-web with one worker", "get cell", "get actix1", "<=", 1.1)
	ratio_of("a POST's CPU time, over that of actix-web", "post cell", "post actix", "<=", 1.1)
	ratio_of("a GET's CPU time with TLS, over actix-web's", "get-tls cell", "get-tls actix", "<=", 1.1)
	ratio_of("a POST's CPU time with TLS, over actix-web's", "post-tls cell", "post-tls actix", "<=", 1.1)
	ratio_of("a GET's CPU time, over h2o's fixed reply", "get cell", "get h2o", "<=", 2)
	ratio_of("the same with TLS", "get-tls cell", "get-tls h2o", "<=", 2)
	ratio_of("a GET's CPU time, over that of Go's net/http", "get cell", "get go", "<=", 0.5)
	ratio_of("a GET's CPU time, over nginx's fixed reply", "get cell", "get nginx", "<=", 2)
	ratio_of("a POST's CPU time, over that of Go's net/http", "post cell", "post go", "<=", 0.5)
	ratio_of("a gRPC call's CPU time, over that of grpc-go", "grpc cell", "grpc go", "<=", 0.5)
	ratio_of("small files for a CPU second, over nginx's", "small nginx", "small cell", ">=", 0.8)
	ratio_of("large files for a CPU second, over nginx's", "large nginx", "large cell", ">=", 0.8)
	ratio_of("small files for a CPU second, over h2o's", "small h2o", "small cell", ">=", 0.8)
	ratio_of("large files for a CPU second, over h2o's", "large h2o", "large cell", ">=", 0.8)
	ratio_of("large files with TLS, over h2o's", "large-tls h2o", "large-tls cell", ">=", 0.8)
	if (count["HTTP/1.1"] == 10000)
		printf "%-50s %5.1f %12s <100 %s\n", "MiB with 10,000 idle connections of HTTP/1.1",
			after["HTTP/1.1"] / 1024, "", after["HTTP/1.1"] < 102400 ? "met" : "MISSED"
}
