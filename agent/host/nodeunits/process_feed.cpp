// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/process_feed.h"

namespace qd::nodeunits {

namespace {

constexpr int kSampleMs = 1'000;
const QString kAllUnits = QStringLiteral("-.slice");

/// "org.freedesktop.systemd1.Service" of "a.service": there stands what a unit uses.
QString interfaceOf(const QString &unit)
{
    const QString type = unit.section(u'.', -1);
    return QStringLiteral("org.freedesktop.systemd1.") + type.left(1).toUpper() + type.mid(1);
}

} // namespace

ProcessFeed::ProcessFeed(EngineBus::Setup setup, const Clock &clock, QString unit)
    : m_bus(std::move(setup))
    , m_clock(clock)
    , m_unit(std::move(unit))
    , m_processes(&NodeProcess::id)
    , m_use(&UnitUse::name)
{
    m_second.setInterval(kSampleMs);
    connect(&m_second, &QTimer::timeout, this, &ProcessFeed::sample);
    connect(&m_bus, &EngineBus::connected, this, &ProcessFeed::sample);
    connect(&m_bus, &EngineBus::lost, this, [this] {
        m_isAsking = false;
        m_processes.clear();
        m_use.clear();
        settle(fail(noEngine()));
    });
    m_bus.keepOpen();
    m_second.start();
}

void ProcessFeed::whenReady(Ready ready)
{
    if (m_isReady)
        return ready({});
    m_waiting.append(std::move(ready));
    if (!m_bus.isOpen())
        settle(fail(noEngine()));
}

void ProcessFeed::settle(const Result<void> &result)
{
    m_isReady = m_isReady || result.has_value();
    const QList<Ready> waiting = std::exchange(m_waiting, {});
    for (const Ready &ready : waiting)
        ready(result);
}

void ProcessFeed::sample()
{
    if (m_isAsking || !m_bus.isOpen())
        return;
    m_isAsking = true;
    if (m_unit.isEmpty())
        return askProcesses({});
    m_bus.properties(
        fleet::unitObjectPath(m_unit), interfaceOf(m_unit),
        [this](const Result<QVariantMap> &properties) {
            askProcesses(properties.value_or(QVariantMap())); // a target has none of these
        });
}

void ProcessFeed::askProcesses(const QVariantMap &properties)
{
    m_bus.manager(
        QStringLiteral("GetUnitProcesses"), {m_unit.isEmpty() ? kAllUnits : m_unit},
        [this, properties](const Result<QVariantList> &answer) {
            m_isAsking = false;
            // A unit that rests may not be loaded, and has no processes then.
            const bool isIdle = !answer && answer.error().code == code::notFound;
            if (answer || isIdle)
                take(properties, answer ? answer->value(0) : QVariant());
            settle(answer || isIdle ? Result<void>() : fail(answer.error()));
        });
}

void ProcessFeed::take(const QVariantMap &properties, const QVariant &answer)
{
    const Moment now{m_clock.wallUs(), m_clock.monotonicMs() * 1000};
    const UseMeter::Rows rows =
        m_meter.take(m_unit, properties, processesFrom(answer), readFigures, now);
    m_processes.assign(rows.processes);
    m_use.assign(rows.units);
}

} // namespace qd::nodeunits
