// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/bench/fleet/at_rest.h"

#include "agent/store/v2/command.h"
#include "tests/unit/fleet/fleet_node.h"

#include <QDeadlineTimer>
#include <QEventLoop>

namespace qd::bench {

using namespace qd::fleet;
using namespace qd::test;

namespace {

constexpr int kMachines = 3;
constexpr int kTtl = 30;             ///< as agents have it
constexpr int kStartMs = 60'000;     ///< at most, until all units run
constexpr int kQuietAfterMs = 3'000; ///< until the last of that has been told

void pass(
    qint64 mostMs, const std::function<bool()> &isOver = [] { return false; })
{
    const QDeadlineTimer deadline(mostMs);
    QEventLoop loop;
    while (!isOver() && !deadline.hasExpired())
        loop.processEvents(QEventLoop::WaitForMoreEvents); // the machines look every half second
}

void addUnits(LogStore &store, int count)
{
    const Keys keys;
    const QByteArray text = "[Service]\nExecStart=/bin/app\n";
    const QString hash = unitfile::fleetHash(text);
    store.put(keys.unit(hash), encodeUnitText(QString::fromUtf8(text)));
    for (int i = 0; i < count; ++i) {
        const QString unit = QStringLiteral("app@%1.service").arg(i);
        store.put(keys.jobObject(unit), encodeJob(unit, hash));
        store.put(keys.targetState(unit), "launched");
    }
}

/// What has come since `from`.
AtRest counted(const std::vector<store::Command> &log, size_t from, double seconds)
{
    AtRest out;
    for (size_t i = from; i < log.size(); ++i) {
        const bool isLeaders = log[i].write.key == Keys().lease();
        Writes &whose = isLeaders ? out.leader : out.machine;
        const double part = 1 / seconds / (isLeaders ? 1 : kMachines);
        whose.count += part;
        whose.bytes += part * double(store::encodeCommand(log[i]).size());
    }
    return out;
}

} // namespace

AtRest measureAtRest(int unitsPerMachine, int seconds)
{
    const SystemClock clock;
    SharedLog log(clock);
    std::vector<std::unique_ptr<FleetNode>> machines;
    for (int i = 1; i <= kMachines; ++i) {
        machines.push_back(std::make_unique<FleetNode>(i, log, clock, kTtl));
        machines.back()->start();
    }
    const auto allRun = [&] {
        return std::all_of(machines.begin(), machines.end(), [&](const auto &node) {
            const auto &units = node->machine.units;
            return units.size() == unitsPerMachine &&
                   std::all_of(units.begin(), units.end(), [](const FakeMachine::OnDisk &unit) {
                       return unit.state.activeState == QLatin1String("active");
                   });
        });
    };
    pass(kStartMs, [&] { return machines[0]->service->state().machines().size() == kMachines; });
    addUnits(machines[0]->store, kMachines * unitsPerMachine);
    pass(kStartMs, allRun);
    if (!allRun())
        return {};
    pass(kQuietAfterMs);
    const size_t from = log.commands().size();
    pass(qint64(seconds) * 1000);
    return counted(log.commands(), from, seconds);
}

} // namespace qd::bench
