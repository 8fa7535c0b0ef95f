// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/world.h"

#include "shared/protocol/health/problems.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/disk.h"

namespace qd::opsim {
namespace {

constexpr int kTickMs = 250;
World *g_world = nullptr;

} // namespace

World &world()
{
    return *g_world;
}

bool Machine::isVoting() const
{
    return agent && agent->process.isAlive && agent->process.pausedUntilMs <= nowMs() && !isCutOff;
}

World::World(const QString &directory, const QStringList &workflowNames)
    : directory(directory)
{
    g_world = this;
    writeTree(directory, {});
    for (int i = 0; i < kNodes; ++i) {
        const QString number = QString::number(i + 1);
        machines[i] = {
            i, "node-" + number, number.repeated(32), "10.0.0.1" + number,
            directory + "/node-" + number};
        install(machines[i]);
        boot(machines[i]);
    }
    for (const QString &name : workflowNames)
        workflows.push_back(workflowTypes().value(name).make());
    after(kTickMs, outside(), [this] { tick(); });
}

void World::boot(Machine &machine)
{
    if (!machine.kernel || !machine.kernel->isAlive) {
        machine.kernel = &m_processes.emplace_back(Process{machine.index});
        writeTree(machine.directory + "/run", {});
    }
    Process &process = m_processes.emplace_back(*machine.kernel);
    after(0, process, [this, &machine] {
        trace("starts");
        machine.agent = new Agent(machine, machine.agent ? machine.agent->rawStore.applied() : 0);
        for (const auto &workflow : workflows)
            workflow->extend(*machine.agent);
    });
}

void World::tick()
{
    log.tick(kTickMs);
    if (nowMs() % 1'000 == 0)
        check();
    after(kTickMs, outside(), [this] { tick(); });
}

void World::inject(Fault fault, int node, int ms)
{
    static const QStringList names{
        "crash", "power cut", "partition",      "one-way partition", "full disk", "broken copies",
        "pause", "slowness",  "lost responses", "clock step",        "election",  "snapshot"};
    Machine &machine = machines.at(node);
    Process &process = machine.agent->process;
    if (!process.isAlive)
        return;
    trace(QStringLiteral("FAULT: %1 of %2 for %3 ms").arg(names[int(fault)], machine.name).arg(ms));
    ++faults;
    calmAtMs = std::max(calmAtMs, nowMs() + ms);
    const auto raise = [ms](bool &flag) {
        flag = true;
        after(ms, outside(), [&flag] { flag = false; });
    };
    const auto setClock = [&machine](qint64 errorMs) {
        machine.kernel->clockErrorMs = machine.agent->process.clockErrorMs = errorMs;
    };
    switch (fault) {
    case Fault::PowerCut:
        machine.kernel->isAlive = false;
        loseUnsyncedFiles(node);
        [[fallthrough]];
    case Fault::Crash:
        process.isAlive = false;
        return after(ms, outside(), [this, &machine] { boot(machine); });
    case Fault::Partition:
        return raise(machine.isCutOff);
    case Fault::OneWayPartition:
        for (bool *const drops : chooseDirections(node))
            raise(*drops);
        return;
    case Fault::FullDisk:
        return raise(machine.isDiskFull);
    case Fault::BrokenCopies:
        return raise(machine.breaksCopies);
    case Fault::Slowness:
        return raise(machine.isSlow);
    case Fault::LostResponses:
        return raise(machine.isLossy);
    case Fault::Pause:
        process.pausedUntilMs = std::max(process.pausedUntilMs, nowMs() + ms);
        return;
    case Fault::ClockStep:
        setClock(between(-100, 100) * (oneIn(2) ? 1'000LL : 8'640'000LL));
        return after(ms, outside(), [setClock] { setClock(0); });
    case Fault::Election:
        return log.deposeLeader();
    case Fault::Snapshot:
        return after(0, process, [agent = machine.agent] { agent->rawStore.installSnapshot(); });
    }
}

QList<bool *> World::chooseDirections(int node)
{
    const bool isOutbound = oneIn(2);
    const int spared = oneIn(3) ? (node + between(1, kNodes - 1)) % kNodes : node;
    QList<bool *> flags;
    for (int other = 0; other < kNodes; ++other) {
        if (other == node || other == spared)
            continue;
        const auto [from, to] = isOutbound ? std::pair(node, other) : std::pair(other, node);
        trace("drops the packets from " + machines[from].name + " to " + machines[to].name);
        flags += &machines[from].dropsTo[to];
    }
    return flags;
}

bool World::canSend(int from, int to) const
{
    if (from >= 0 && to >= 0 && machines[from].dropsTo[to])
        return false;
    const auto isOnline = [&](int node) {
        return node < 0 ||
               (machines[node].kernel->isAlive && (!machines[node].isCutOff || from < 0 || to < 0));
    };
    return from == to || (isOnline(from) && isOnline(to));
}

bool World::noteEffect(const Process &actor, const QString &what)
{
    trace(machines.at(actor.node).name + u' ' + what);
    after(0, outside(), [this] { check(); });
    const bool isHeard = !onEffect || onEffect(actor.node);
    faults += !isHeard;
    return isHeard;
}

void World::check()
{
    for (const auto &workflow : workflows)
        workflow->check();
}

int World::leader() const
{
    for (const Machine &machine : machines) {
        if (machine.isVoting() && machine.agent->runtime.isLeader())
            return machine.index;
    }
    return -1;
}

QList<HealthProblem> World::problems() const
{
    QList<HealthProblem> all;
    for (const kube::ObjectPtr &pod :
         objects().podsOnNode({})) // agent/node/health is not simulated
        all += health::problemOf(
            "pod.unschedulable", health::Severity::Warning, {pod->uid, pod->key.name}, {});
    for (const Machine &machine : machines) {
        if (machine.isVoting())
            all += machine.agent->runtime.problems() + machine.agent->features.problems();
    }
    return all;
}

void World::record(ClusterEvent event)
{
    trace(event.kind + ": " + event.message);
    event.id = QString::number(events.size() + 1);
    event.time = QDateTime::currentDateTimeUtc();
    if (currentProcess().isAlive)
        events.append(event);
}

} // namespace qd::opsim

QString qd::os::findProgram(const QString &name)
{
    return "/usr/bin/" + name;
}

qd::Task<qd::os::Output> qd::os::run(Command command)
{
    const auto program = opsim::world().programs.value(command.arguments.first().section(u'/', -1));
    if (!program)
        opsim::violated("no stand-in for " + command.arguments.join(u' '));
    co_await opsim::sleepBetween(1, 300);
    const Output output = program(command);
    co_await opsim::sleepBetween(1, 300);
    co_return output;
}
