// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::ingress {

/// The Lua actions of logins. HAProxy continues after an action that fails, so each sets
/// txn.admitted as its last step, and a rule refuses every request without it.
inline constexpr const char *kLoginScript = R"lua(
local MAX_REPLY_BYTES = 30000
local FRAMING = {["connection"] = true, ["content-length"] = true, ["expect"] = true,
  ["host"] = true, ["keep-alive"] = true, ["te"] = true, ["transfer-encoding"] = true,
  ["upgrade"] = true}

local function escape(text)
  return (text:gsub("[^%w._~-]", function(c) return ("%%%02X"):format(c:byte()) end))
end

-- Sends the request's headers to the verifier. HTTP/1.0 keeps the response free of chunks.
local function ask(txn, request)
  local lines = {
    "GET " .. txn:get_var("txn.auth_path") .. " HTTP/1.0",
    "host: " .. (txn:get_var("txn.auth_host") or request.host),
    "x-forwarded-route: " .. txn:get_var("txn.auth_backend"),
    "x-forwarded-method: " .. request.request_method,
    "x-forwarded-uri: " .. request.request_uri,
    "x-original-method: " .. request.request_method,
    "x-original-url: " .. request.url}
  for name, value in txn.f:req_hdrs():gmatch("([^:\r\n]+): ([^\r\n]*)") do
    if not FRAMING[name] then lines[#lines + 1] = name .. ": " .. value end
  end
  local socket = core.tcp()
  socket:settimeout(15)
  local response = socket:connect("unix@/relay.sock")
    and socket:send(table.concat(lines, "\r\n") .. "\r\n\r\n") and socket:receive(MAX_REPLY_BYTES)
  socket:close()
  local status, head, body = (response or ""):match("^HTTP/1%.%d (%d+)(.-)\r\n\r\n(.*)")
  if not status then return 503 end
  local headers = {}
  for name, value in head:gmatch("\n([^:]+): ([^\r]*)") do
    if not FRAMING[name] then
      headers[name] = headers[name] or {}
      table.insert(headers[name], value)
    end
  end
  return tonumber(status), headers, #response < MAX_REPLY_BYTES and body or ""
end

local function admit(txn, headers)
  for name in (txn:get_var("txn.auth_headers") or ""):gmatch("%S+") do
    local values = headers[name] or {}
    txn.http:req_del_header(name)
    for _, value in ipairs(values) do txn.http:req_add_header(name, value) end
    if txn.f:req_fhdr_cnt(name) ~= #values then return end -- the buffer is full
  end
  if headers["set-cookie"] then
    txn:set_var("txn.cookies", table.concat(headers["set-cookie"], "\n"))
  end
  txn:set_var("txn.admitted", true)
end

core.register_action("verify", {"http-req"}, function(txn)
  local host, uri = txn.f:req_fhdr("host"), txn.f:pathq()
  local scheme = txn.f:req_fhdr("x-forwarded-proto")
  local request = {scheme = scheme, host = host, http_host = host, request_uri = uri,
    request_method = txn.sf:method(), url = scheme .. "://" .. host .. uri}
  local status, headers, body = ask(txn, request)
  if status < 200 or status >= 500 then return end
  if status < 300 then return admit(txn, headers) end
  local signin = txn:get_var("txn.auth_signin")
  if status == 401 and signin then
    request.escaped_request_uri = escape(uri)
    local url = signin:gsub("%$([%a_]+)", request)
    if not signin:find("[?&]rd=") then
      url = url .. (url:find("?", 1, true) and "&rd=" or "?rd=") .. escape(request.url)
    end
    status, headers, body = 302, {location = {url}, ["set-cookie"] = headers["set-cookie"]}, ""
  end
  txn:done(txn:reply{status = status, headers = headers, body = body})
end)

-- A verifier renews its session with these.
core.register_action("cookies", {"http-res"}, function(txn)
  for cookie in txn:get_var("txn.cookies"):gmatch("[^\n]+") do
    txn.http:res_add_header("set-cookie", cookie)
  end
end)

-- The default hash of htpasswd, which crypt(3) lacks: MD5-crypt with another prefix.
core.register_action("apr1", {"http-req"}, function(txn)
  local DIGITS = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
  local function md5(text) return txn.c:digest(text, "md5") end
  local word = txn.f:http_auth_pass()
  local salt, expected = txn:get_var("txn.hash"):match("^%$apr1%$(.*)%$(.*)")
  local text = word .. "$apr1$" .. salt .. md5(word .. salt .. word):rep(#word):sub(1, #word)
  local bits = #word
  while bits > 0 do
    text, bits = text .. (bits & 1 == 1 and "\0" or word:sub(1, 1)), bits >> 1
  end
  local sum = md5(text)
  for round = 0, 999 do
    local middle = (round % 3 > 0 and salt or "") .. (round % 7 > 0 and word or "")
    sum = md5(round % 2 == 1 and word .. middle .. sum or sum .. middle .. word)
  end
  local hash = ""
  for _, group in ipairs{{1, 7, 13}, {2, 8, 14}, {3, 9, 15}, {4, 10, 16}, {5, 11, 6}, {12}} do
    local number = 0
    for _, index in ipairs(group) do number = number << 8 | sum:byte(index) end
    for _ = 0, #group do
      hash, number = hash .. DIGITS:sub(number % 64 + 1, number % 64 + 1), number >> 6
    end
  end
  if hash == expected then txn:set_var("txn.admitted", true) end
end)
)lua";

} // namespace qd::ingress
