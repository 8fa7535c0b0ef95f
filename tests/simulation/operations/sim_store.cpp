// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/sim_store.h"

#include "tests/simulation/operations/agent.h"

namespace qd::opsim {
namespace {

constexpr int kRequestPauseMs = 500;
/// As in the replica, a request is neither sent nor answered later, even if its process was paused.
constexpr int kRequestTimeoutMs = 5'000;

/// Writes that are no step of a workflow.
bool isRoutine(const store::WriteRequest &request)
{
    return (request.key.startsWith(u"/_coreos.com/") && !request.key.contains(u"/task")) ||
           request.key.startsWith(u"/registry/events/") || request.key == u"/_qd/history-trim";
}

} // namespace

SimStore::SimStore(size_t applied)
    : m_keyspace([this](std::function<void()> call) { after(0, m_process, std::move(call)); })
{
    ignore(applyUpTo(applied));
}

void SimStore::submit(
    const std::function<void()> &atLeader, const store::EventHandler &done, qint64 deadlineMs)
{
    if (!m_process.isAlive)
        return;
    m_arrivalMs = std::max(m_arrivalMs, nowMs() + between(1, 10));
    after(m_arrivalMs - nowMs(), outside(), [=, this] {
        if (world().log.hears(m_process.node))
            return atLeader();
        after(kRequestPauseMs, m_process, [=, this] {
            if (nowMs() < deadlineMs)
                submit(atLeader, done, deadlineMs);
            else
                done(fail(code::noLeader, "The cluster has no leader"));
        });
    });
}

void SimStore::get(const store::GetRequest &request, store::EventHandler done)
{
    if (isLoading)
        return after(100, m_process, [=, this] { get(request, done); });
    const auto respond = [this, request, done] {
        // What the watches have queued comes first.
        after(0, m_process, [done, read = getLocal(request)] { done(read); });
    };
    const qint64 deadlineMs = nowMs() + kRequestTimeoutMs;
    const auto readIndex = [this, respond, done, deadlineMs] {
        if (!world().log.reaches(m_process.node))
            return after(kRequestTimeoutMs, m_process, [done] {
                done(fail(code::noLeader, "The cluster has no leader"));
            });
        after(
            world().latencyMs(m_process.node), m_process,
            [=, this, count = world().log.truth.applied()] {
                ignore(applyUpTo(count));
                if (nowMs() >= deadlineMs)
                    return done(fail(code::deadline, "The read was not confirmed in time"));
                respond();
            });
    };
    if (request.quorum)
        submit(readIndex, done, deadlineMs);
    else
        respond();
}

void SimStore::write(const store::WriteRequest &request, store::EventHandler done)
{
    const auto commit = [this, request, done] {
        const Error unknown{code::unknownOutcome, "The write timed out"};
        const bool isLossy = world().machines.at(m_process.node).isLossy;
        const bool isAnswered = world().log.reaches(m_process.node);
        Result<store::Event> outcome = fail(unknown);
        if (world().log.isFull)
            outcome = fail(code::limit, "The store is full");
        else if (!isLossy || !oneIn(8))
            outcome = world().log.append({.write = request});
        const char *verb =
            request.kind == store::WriteRequest::Kind::Delete ? "deleted " : "wrote ";
        if (outcome && !isRoutine(request) && !world().noteEffect(m_process, verb + request.key))
            outcome = fail(unknown);
        if (isLossy && oneIn(8))
            outcome = fail(unknown);
        if (!isAnswered)
            return after(kRequestTimeoutMs, m_process, [=] { done(fail(unknown)); });
        after(world().latencyMs(m_process.node), m_process, [done, outcome] { done(outcome); });
    };
    submit(commit, done, nowMs() + kRequestTimeoutMs);
}

bool SimStore::isLeader() const
{
    return world().log.leader() == m_process.node;
}

store::StoreImage SimStore::save() const
{
    store::StoreImage image;
    ByteWriter writer(image.v2);
    m_keyspace.save(writer);
    return image;
}

void SimStore::installSnapshot()
{
    if (!m_keyspace.restore(save().v2))
        violated("a snapshot is unreadable");
}

Result<store::Event> SimStore::applyUpTo(size_t count)
{
    Result<store::Event> outcome;
    for (; m_applied < count; ++m_applied)
        outcome = m_keyspace.apply(m_applied + 1, 1, world().log.m_commands[m_applied]);
    return outcome;
}

void SimStore::replicate()
{
    const size_t count = world().log.truth.applied();
    if (m_sent < count && world().log.reaches(m_process.node)) {
        m_sent = count;
        after(world().latencyMs(m_process.node), m_process, [this, count] {
            ignore(applyUpTo(count));
        });
    }
}

SimLog::SimLog()
    : m_clockUs(SystemClock().wallUs())
{
}

bool SimLog::hasLeader() const
{
    const auto &machines = world().machines;
    const auto follows = [this](const Machine &machine) {
        return machine.isVoting() && world().canReach(machine.index, m_leader);
    };
    return m_leader >= 0 && machines[m_leader].isVoting() &&
           std::ranges::count_if(machines, follows) > kNodes / 2;
}

bool SimLog::hears(int node) const
{
    const Machine &machine = world().machines.at(node);
    return hasLeader() && !machine.isCutOff && !machine.dropsTo[m_leader];
}

bool SimLog::reaches(int node) const
{
    return hasLeader() && !world().machines.at(node).isCutOff &&
           !world().machines[m_leader].dropsTo[node];
}

bool SimLog::hasQuorum(int node) const
{
    return hears(node) && reaches(node);
}

void SimLog::deposeLeader()
{
    m_leader = -1;
    m_electionMs = nowMs() + between(500, 2'000);
}

void SimLog::tick(qint64 elapsedMs)
{
    if (m_leader < 0 && nowMs() >= m_electionMs) {
        m_leader = between(0, kNodes - 1);
        if (!hasQuorum(m_leader))
            m_leader = -1;
    } else if (m_leader >= 0 && !hasQuorum(m_leader)) {
        deposeLeader();
    }
    if (m_leader < 0)
        return;
    m_clockUs += elapsedMs * 1000;
    if (truth.m_keyspace.nextExpiryUs() <= m_clockUs)
        ignore(append({.type = store::CommandType::Sync}));
    for (const Machine &machine : world().machines)
        machine.agent->rawStore.replicate();
}

void SimLog::commitUnheard(const store::WriteRequest &request)
{
    if (const auto written = commit({.write = request}); !written)
        violated(written.error().text());
}

Result<store::Event> SimLog::commit(store::Command command)
{
    command.clockUs = m_clockUs;
    command.write.keepAlive = false;
    if (command.write.ttl)
        command.expirationUs = m_clockUs + *command.write.ttl * 1'000'000;
    m_commands.push_back(command);
    return truth.applyUpTo(m_commands.size());
}

Result<store::Event> SimLog::append(store::Command command)
{
    auto outcome = commit(std::move(command));
    for (const Machine &machine : world().machines)
        machine.agent->rawStore.replicate();
    return outcome;
}

} // namespace qd::opsim
