-- The requests of wrk: wrk -t 1 -s load.lua URL PAGE [RATE]
-- With RATE, use one connection: it asks for so many pages a second.
local ffi = require "ffi"
local currencies = { "USD", "EUR", "GBP", "CHF", "NOK" }
local requests, n = {}, 0

ffi.cdef "int clock_gettime(int clock, long *time);"

local function now_ms()
	local CLOCK_MONOTONIC, time = 1, ffi.new "long[2]"

	ffi.C.clock_gettime(CLOCK_MONOTONIC, time)
	return tonumber(time[0]) * 1e3 + tonumber(time[1]) / 1e6
end

function init(args)
	local rate, due_ms = tonumber(args[2])

	for user = 0, 999 do
		local path = ("/%s/%d?user=%d&currency=%s"):format(args[1], 1 + user * 13 % 100, user,
			currencies[1 + user % #currencies])

		requests[#requests + 1] = wrk.format("GET", path)
	end
	delay = rate and function()
		due_ms = math.max((due_ms or 0) + 1e3 / rate, now_ms() - 1)
		return math.max(0, math.floor(due_ms - now_ms()))
	end
end

function request()
	n = n + 1
	return requests[1 + n % #requests]
end

function done(summary, latency)
	local e = summary.errors

	print(("result %d %d %f %d %d"):format(e.connect + e.read + e.write + e.status + e.timeout,
		summary.requests, summary.duration / 1e6, latency:percentile(50), latency:percentile(99)))
end
