-- wrk script: posts one fixed request, checks every response and prints a line of JSON.
-- Arguments: BODY KEY [timed]. `timed` records latencies and needs exactly one connection.
-- wrk's own percentiles are not used, because it adds estimated samples for every stall.

local ffi = require("ffi")
ffi.cdef([[
typedef struct { long seconds; long nanoseconds; } bench_timespec;
int clock_gettime(int clock, bench_timespec *time);
]])
local CLOCK_MONOTONIC = 1
local DONE = "data: [DONE]\n\n"
local clock = ffi.new("bench_timespec")
local threads = {}
local streamed, sent

-- Global, so that `done` can read them from each thread.
failures = {}
latencies = {}

local function microseconds()
  ffi.C.clock_gettime(CLOCK_MONOTONIC, clock)
  return tonumber(clock.seconds) * 1e6 + tonumber(clock.nanoseconds) / 1e3
end

local function add(counts, key, amount)
  counts[key] = (counts[key] or 0) + amount
end

function setup(thread)
  table.insert(threads, thread)
end

function init(args)
  wrk.method = "POST"
  wrk.body = args[1]
  wrk.headers["Content-Type"] = "application/json"
  wrk.headers["Authorization"] = "Bearer " .. args[2]
  streamed = wrk.body:find('"stream":true', 1, true)
  if args[3] == "timed" then
    local text = wrk.format()
    request = function()
      sent = microseconds()
      return text
    end
  end
end

function response(status, _, body)
  if status ~= 200 then
    add(failures, "status " .. status, 1)
  elseif streamed and body:sub(-#DONE) ~= DONE then
    add(failures, "incomplete stream", 1)
  elseif sent then
    add(latencies, math.floor(microseconds() - sent + 0.5), 1)
  end
end

local function merged_json(name)
  local counts, members = {}, {}
  for _, thread in ipairs(threads) do
    for key, count in pairs(thread:get(name)) do
      add(counts, key, count)
    end
  end
  for key, count in pairs(counts) do
    table.insert(members, string.format('"%s":%d', key, count))
  end
  return "{" .. table.concat(members, ",") .. "}"
end

function done(summary)
  local errors = summary.errors
  print(string.format(
    '{"responses":%d,"microseconds":%d,"socket_errors":%d,"failures":%s,"latencies":%s}',
    summary.requests, summary.duration,
    errors.connect + errors.read + errors.write + errors.timeout,
    merged_json("failures"), merged_json("latencies")))
end
