-- The requests of wrk: wrk -t 1 -s load.lua URL PEER PART FIRST
-- Request N is for a pair of a person and an article that no earlier one had.
local tokens, slugs, form, n = {}, {}
local lines = {
	feed = "GET /api/articles/feed",
	article = "GET /api/articles/%s",
	favorite = "POST /api/articles/%s/favorite",
}

function init(args)
	for line in io.lines(args[1] .. ".tokens") do tokens[#tokens + 1] = line end
	for line in io.lines(args[1] .. ".slugs") do slugs[#slugs + 1] = line end
	form, n = lines[args[2]], tonumber(args[3])
end

function request()
	local token = tokens[(n + math.floor(n / #slugs)) % #tokens + 1]
	local line = form:format(slugs[n % #slugs + 1])

	n = n + 1
	return line .. " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nAuthorization: Token " ..
		token .. "\r\n\r\n"
end

function done(summary, latency)
	local e = summary.errors

	print(("result %d %d %f %d"):format(e.connect + e.read + e.write + e.status + e.timeout,
		summary.requests, summary.duration / 1e6, latency:percentile(99)))
end
