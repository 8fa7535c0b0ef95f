// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/holding.h"

#include "agent/operations/ingress/engine/plan.h"

namespace qd::ingress {
namespace {

// nbsrv() would count the backup server. A process that is stopping learns of no new servers, so
// it releases its requests, which the backup server takes to its successor. A boolean sample is a
// number before HAProxy 3.1.
//
// Requests leave in turns. All at once, they would overflow the new server's listen queue, and
// TCP's backoff would then delay some of them beyond any timeout.
constexpr const char *kHoldScript = R"(
local POLL_MS = 50
local TURN_MS = 10
local seen = {} -- by backend: the last tick at which it had no server
local turns = {} -- by backend: when the last of its requests leaves

local function now_ms()
  local now = core.now()
  return now.sec * 1000 + now.usec // 1000
end

-- An old process also relays requests for a backend that does not hold any.
local function holds(name)
  local backend = name and core.backends[name]
  local server = backend and backend.servers.%1
  return server and server:get_stats().status ~= "MAINT"
end

local function has_server(name)
  local tick = now_ms() // POLL_MS
  if seen[name] == tick then return false end
  if core.backends[name]:get_stats().act > 0 then return true end
  seen[name] = tick
  return false
end

local function is_stopping(txn)
  local stopping = txn.f:stopping()
  return stopping == true or stopping == 1
end

local function await_turn(name)
  local now = now_ms()
  local queues = core.thread > 0 and core.get_info().Nbthread or 1 -- if loaded in each thread
  turns[name] = math.max(turns[name] or 0, now) + TURN_MS * queues
  core.msleep(turns[name] - now)
end

core.register_action("hold", {"http-req"}, function(txn)
  local name = txn:get_var("txn.backend")
  local deadline = now_ms() + %2
  local is_held = holds(name)
  while is_held and not is_stopping(txn) and not has_server(name) do
    if now_ms() >= deadline then return end
    core.msleep(POLL_MS)
    if has_server(name) then await_turn(name) end
  end
  txn:set_var("txn.released", true)
end)
)";

constexpr const char *kMaintenanceBody = R"(<!DOCTYPE html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Temporarily unavailable</title>
<h1>Temporarily unavailable</h1>
<p>This site is down for maintenance. Please try again in a moment.</p>
</html>
)";

QString holdKeyOf(const Backend &backend)
{
    return backend.ns + u'/' + backend.service + u':' + backend.port;
}

} // namespace

QString holdScript()
{
    return QString(kHoldScript).arg(kHoldServer).arg(kHoldMs);
}

QString maintenancePage()
{
    return QStringLiteral(
               "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/html\r\n"
               "Cache-Control: no-store\r\nRetry-After: 10\r\nContent-Length: %1\r\n\r\n")
               .arg(qstrlen(kMaintenanceBody)) +
           kMaintenanceBody;
}

void Holds::observe(const Table &table, const kube::State &state, qint64 nowMs)
{
    const auto before = std::exchange(m_lostAtMs, {});
    for (const Route &route : table.routes) {
        const QString key = holdKeyOf(route.backend);
        if (route.backend.service.isEmpty() || m_lostAtMs.contains(key))
            continue;
        if (serversOf(route.backend, state))
            m_lostAtMs.insert(key, std::nullopt);
        else if (before.contains(key) || !m_hasObserved)
            m_lostAtMs.insert(key, before.value(key).value_or(nowMs));
    }
    m_hasObserved = true;
}

bool Holds::expire(qint64 nowMs)
{
    return m_lostAtMs.removeIf([nowMs](decltype(m_lostAtMs)::iterator entry) {
        return nowMs - entry->value_or(nowMs) >= kHoldMs;
    }) > 0;
}

qint64 Holds::remainingMs(qint64 nowMs) const
{
    qint64 firstMs = nowMs;
    for (const std::optional<qint64> &lostAtMs : m_lostAtMs)
        firstMs = std::min(firstMs, lostAtMs.value_or(nowMs));
    return firstMs + kHoldMs - nowMs;
}

bool Holds::includes(const Backend &backend) const
{
    return m_lostAtMs.contains(holdKeyOf(backend));
}

} // namespace qd::ingress
