-- Reads and writes random keys, with one wrk thread per node, and prints one line of JSON at the end.
local addresses = {}
local threads = {}

function setup(thread)
  if #addresses == 0 then
    for host, port in os.getenv("BENCH_ADDRESSES"):gmatch("([^:,]+):(%d+)") do
      addresses[#addresses + 1] = wrk.lookup(host, port)[1]
    end
  end
  thread.addr = addresses[#threads % #addresses + 1]
  thread:set("seed", os.time() * 31 + #threads)
  threads[#threads + 1] = thread
end

-- The constant parts of requests are built once, since the generator shares the machine with the servers.
local function layOut(host, query, body)
  getHead, putHead = "GET /v1/kv/" .. prefix, "PUT /v1/kv/" .. prefix
  get = query .. " HTTP/1.1\r\n" .. host .. "\r\n"
  put = " HTTP/1.1\r\n" .. host .. "Content-Type: application/octet-stream\r\nContent-Length: " .. #body .. "\r\n\r\n" ..
    body
end

function init()
  math.randomseed(seed)
  keys = tonumber(os.getenv("BENCH_KEYS"))
  prefix = os.getenv("BENCH_PREFIX")
  reads = tonumber(os.getenv("BENCH_READS"))
  local host = "Host: " .. wrk.host .. ":" .. wrk.port .. "\r\n"
  local body = string.rep("x", tonumber(os.getenv("BENCH_VALUE_BYTES")))
  layOut(host, os.getenv("BENCH_QUERY"), body)
  -- Looking at every reply costs time, which is negligible only beside a large request.
  if #body >= 65536 then
    response = function(status, _, text)
      if status >= 400 and firstError == nil then firstError = status .. " " .. text end
    end
  end
end

function request()
  local key = math.random(1, keys)
  local name = string.format("%08d", key - 1)
  if reads > 0 and math.random() < reads then return getHead .. name .. get end
  return putHead .. name .. put
end

-- The measured count of each latency. wrk corrects its histogram for coordinated omission: if e is the mean time of a
-- call, it counts each time n >= 2e again at n - e, n - 2e, ..., while that is above e. The other generators do not, so
-- this undoes it: for m > e, the measured count is the count at m minus the count at m + e. The counts are read from
-- wrk's memory, because its API walks the whole histogram for each one.
local ffi = require("ffi")
ffi.cdef("typedef struct { uint64_t count, limit, min, max, data[]; } bench_latencies;")

local function measuredTimes(summary, latency)
  local counted = ffi.cast("bench_latencies **", latency)[0]
  local least, most = tonumber(counted.min), tonumber(counted.max)
  if summary.requests == 0 then return function() return 0 end, 0, -1 end
  if least ~= latency.min or most ~= latency.max then error("this version of wrk has a different histogram layout") end
  local perClient = math.floor(summary.requests / tonumber(os.getenv("BENCH_CONNECTIONS")))
  local mean = perClient > 0 and math.floor(summary.duration / perClient) or most
  local function at(m)
    local count = counted.data[m]
    if m > mean and m + mean <= most then count = count - counted.data[m + mean] end
    return tonumber(count)
  end
  return at, least, most
end

-- Quantiles of the measured latencies, in milliseconds. Their number must equal the number of replies.
local function computePercentiles(summary, latency, parts)
  local at, least, most = measuredTimes(summary, latency)
  local replies = summary.requests - summary.errors.timeout -- calls that timed out have no latency
  local found, next, sum = {}, 1, 0
  for m = least, most do
    sum = sum + at(m)
    while next <= #parts and sum >= math.ceil(parts[next] * replies) do
      found[next] = m / 1e3
      next = next + 1
    end
  end
  if sum ~= replies then error(string.format("%d replies, but %d times", replies, sum)) end
  for part = next, #parts do found[part] = 0 end
  return found
end

function done(summary, latency)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  local p = computePercentiles(summary, latency, { 0.5, 0.9, 0.99, 0.999, 1 })
  for _, thread in ipairs(threads) do
    if thread:get("firstError") then print("ERROR " .. thread:get("firstError")) end
  end
  io.write(string.format(
    'RESULT {"operations":%d,"errors":%d,"seconds":%f,"latency":{"p50":%f,"p90":%f,"p99":%f,"p999":%f,"max":%f}}\n',
    summary.requests - errors.status - errors.timeout, failed, summary.duration / 1e6, p[1], p[2], p[3], p[4], p[5]))
end
