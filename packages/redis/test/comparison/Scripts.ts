/** Scripts that must give what they give in Redis, one in each line. */
export const scripts: ReadonlyArray<string> = String.raw`
return {1, 2.9, -2.9, "a", true, false, {2, {}}, 2^53 + 2, nil, 5}
return {KEYS, ARGV, #KEYS, _VERSION, redis.REDIS_VERSION, redis.REDIS_VERSION_NUM, redis.LOG_WARNING}
return {{ok = "a\r\nb"}, {err = "NO way"}, {double = 0.1}, {big_number = "12"}, {map = {a = 1}}, {set = {a = 1}}}
return {verbatim_string = {format = "txt", string = "hi"}}
redis.setresp(3) return {true, false, redis.call("get", "none") == nil}
redis.setresp(4)
return {redis.status_reply("A"), redis.error_reply("B"), redis.error_reply("-C d"), redis.error_reply(1)}
return {redis.sha1hex(""), redis.sha1hex("\255"), redis.sha1hex(1), redis.replicate_commands()}
return redis.sha1hex()
return {redis.call("echo", 0.1), redis.call("echo", 2^53), redis.call("echo", 1e17), redis.call("echo", -1/0)}
return {redis.pcall(), redis.pcall("no"), redis.pcall("get"), redis.pcall("get", {}), redis.pcall("multi")}
return {redis.call("blmpop", 0, 1, "none", "left"), redis.pcall("XREAD", "block", 0, "streams", "none", "$")}
return {pcall(redis.call, "incrby", "a", "b")}
return {xpcall(function() redis.call("no") end, type)}
return coroutine.wrap(function() coroutine.yield(redis.call("ping")) end)()
return {coroutine.resume(coroutine.create(function() cjson.decode("[") end))}
error("a")
error({err = "MY error"})
error()
return 1 +
return nil + 1
local function f() return 1 + f() end return f()
return missing
created = 1
redis = nil
redis.call = nil
string.rep = nil
return {(pcall(rawset, _G, "a", 1)), (pcall(setmetatable, _G, {})), (pcall(table.insert, math, 1))}
return {loadstring("return 1")(), (pcall(loadstring("return io")))}
return {tostring(1700000000000), tostring(2^53), 1e15 .. "", 0.1 .. "", 2^53 % 4096, math.floor(2^40 + .5)}
return {tonumber("ffffffffff", 16), tonumber("0x1ffffffff"), tonumber("z", 36), tonumber("9", 8) == nil}
return tonumber()
return string.format("%d %5d %-5d| %05d %+d %% %s %.15d %.2f", 2^40, -3, -3, -3, 2^31, "a", 1.7e12, 2^40)
return string.format("%x %#X %o %u %i %q %g %c", 2^40, 2^35 - 1, 2^33, 2^32, "5000000000", "a\n", 1e20, 65)
return string.format("%d", "a")
math.randomseed(7) return {tostring(math.random()), math.random(10), math.random(-5, 5), math.random(2.9)}
math.randomseed(1767225600000) local sum = 0 for i = 1, 1e5 do sum = sum + math.random(1e9) end return sum
local function e(...) return select(2, pcall(math.random, ...)) end return {e(0), e(2, 1), e(1, 2, 3), e("a")}
return math.randomseed()
return ("abc"):sub("a")
local t = {} for i = 1, 20 do t[("a"):rep(99) .. i .. ("b"):rep(99)] = i end return cjson.encode(t)
local function count(n) return select("#", unpack({}, 1, n)) end return {count(7997), pcall(count, 7998)}
return {pcall(unpack, {}, 0, 2^31 - 1)}
return {pcall(unpack, {}, -2^31, 2^31 - 1)}
local function depth(n) return n > 0 and 1 + depth(n - 1) or 0 end return depth(16000)
return {("a:b:c"):match("(.*):(.*)"), ("abc"):gsub("%w", "%0%0"), ("f(a(b))"):find("%b()")}
local t = {"b", "a", "B"} table.sort(t) table.insert(t, 1, "c") return table.concat(t, ",")
return {bit.band(7e15 + 5, 0xfff), bit.bor(1, 2, 4), bit.bxor(-1, 5), bit.bnot(0), bit.tobit(2^32 + 2.5)}
return {bit.lshift(1, 31), bit.rshift(-1, 0), bit.arshift(-9, 1), bit.rol(-2, 33), bit.ror(3, 1), bit.bswap(258)}
return {bit.tohex(255), bit.tohex(-2, -3), bit.tohex(1, 20), bit.tohex(1, 0)}
return bit.band("a")
return cjson.encode({1, 0.1, 1e14, 2^53, "a/\0\127\255\n\"", true, cjson.null, {}, {[3] = 1}, {[1.5] = 1}})
return cjson.encode({attempts = 3, delay = 0, jobId = "a", backoff = {type = "fixed", delay = 5}, 1})
return cjson.encode({[20] = 1})
return cjson.encode({[true] = 1})
return cjson.encode(1/0)
return cjson.encode(type)
return cjson.encode()
local t = {} t[1] = t return cjson.encode(t)
return cjson.encode(cjson.decode([[ {"b": [1, -2.5e3, null, false], "2": "\u00e9\ud83d\ude00\/ \n ", "a": {} } ]]))
return cjson.decode(("["):rep(1001))
local function e(s) return select(2, pcall(cjson.decode, s)) end return {e"", e"[1,]", e"{1}", e'{"a" 1}', e"[1 2]"}
local function e(s) return select(2, pcall(cjson.decode, s)) end return {e'"a', e'"\\x"', e'"\\ud800"', e"1 x", e"-"}
return cmsgpack.pack(0, 127, 128, 256, 65536, 2^32, -1, -32, -33, -128, -129, -32769, -2^31 - 1, 0.5, 0.1, 1/0)
return cmsgpack.pack(nil, true, "", ("a"):rep(32), ("a"):rep(256), {}, {1, 2}, {a = 1}, {[2] = 1}, type)
local t = {} t[1] = t return cmsgpack.pack(t, {("a"):rep(16):byte(1, -1)})
return {cmsgpack.unpack(cmsgpack.pack(200, 2^16, 2^31, 2^40, -5, -200, -2^20, -2^40, 2.5, 2.1, ("\255"):rep(300)))}
return cjson.encode({cmsgpack.unpack("\222\0\1\161a\220\0\3\1\192\194")})
return {{cmsgpack.unpack_one("\1\2\3", 1)}, {cmsgpack.unpack_limit("\1\2\3", 5, 1)}}
return cmsgpack.unpack("\221\255\255\255\255")
return cmsgpack.unpack("\196\1a")
return cmsgpack.unpack("\129\192\1")
return struct.pack(">bBhHi3I<lLdfxsc2c0!4bi", -1, 200, -2, 3, -4, 5, -6, 2^40, 0.1, 0.5, "a", "bcd", "ef", 1, 2)
return {struct.unpack(">hI3<ldsBc0", "?" .. struct.pack(">hI3<ldsBc0", -2, 70000, -2^40, 9.5, "ab", 2, "cd"), 2)}
return {struct.size("!bd"), struct.size("bdc5")}
return struct.unpack("i", "a")
return struct.pack("c5", "a")
return struct.pack("y")
return {{cjson.encode_sparse_array(true)}, cjson.encode({[20] = 1}), cjson.encode_keep_buffer("off")}
cjson.encode_invalid_numbers(true) cjson.encode_number_precision(1) return cjson.encode({1/0, 2.5, 35})
cjson.encode_max_depth(1) cjson.decode_max_depth(1) return {{pcall(cjson.encode, {{}})}, {pcall(cjson.decode, "[[]]")}}
#!lua flags=no-writes<newline>return {redis.pcall("set", "a", 1), redis.pcall("publish", "a", 1)}
#!lua<newline>error("a")
#!lua flags=other<newline>
#!js<newline>
#!lua`.trim().split("\n").map((line) => line.replace("<newline>", "\n"))

const wideNumbers = [
  ..."2^31 2^32 2^32+2 2^32-2 1e10 1767225600000 2^53 2^62 2^63 2^64 1/0 2^32+2.5".split(" "),
  ..."-2^31-1 -2^32 -2^32+2 -2^32-2 -1e10 -2^63 -1/0 0/0 '4294967298'".split(" ")
]

const wideCalls = String.raw`
s:sub(n)
s:sub(2, n)
s:byte(n)
s:byte(2, n)
s:find("", n)
s:find("c", n, true)
s:match(".*", n)
s:gsub(".", "x", n)
n % 2^32 > 9 or #s:rep(n)
string.char(n)
("%d %i %c"):format(n, n, n)
("%x %u %o"):format(n, n, n)
math.randomseed(n), math.random(1e6)
math.random(n)
math.random(1, n)
math.random(2^32 + 1, n)
math.ldexp(1, n)
select(n, 1, 2, 3)
unpack(t, n, 3)
unpack(t, 1, n)
table.concat(t, "", n, 3)
table.concat(t, "", 1, n)
table.remove(t, n)
n % 2^32 > 9 or table.insert(t, n, 0), t[2]
ipairs(t)(t, n)
tonumber("11", n)
error("a", n)
bit.tobit(n)
cjson.decode_max_depth(n)
(pcall(cmsgpack.unpack_one, s, n))
(pcall(struct.unpack, "b", s, n))
struct.pack("ilL", n, n, n)
n ~= n or redis.call("echo", n)`.trim().split("\n")

/** Each call of a library with each number `n` that does not fit into 32 bits. The results become strings. */
export const wideScripts: ReadonlyArray<string> = wideCalls.flatMap((call) =>
  wideNumbers.map((n) =>
    `local n, s, t = ${n}, "abcde", {1, 2, 3} math.randomseed(1) local all = {pcall(function() return ${call} end)} ` +
    "for i = 1, table.maxn(all) do all[i] = tostring(all[i]) end return all"
  )
)
