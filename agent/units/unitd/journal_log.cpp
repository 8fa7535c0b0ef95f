// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/journal_log.h"

#include "agent/units/driver/proc.h"

#include "shared/os/proc.h"
#include <algorithm>
#include <ctime>
#include <unistd.h>

namespace qd::units {

namespace {

const QByteArray kIdentifier = "quarterdeck-unitd";

bool has(const QList<JournalField> &fields, QByteArrayView name)
{
    return std::any_of(fields.begin(), fields.end(), [&](const JournalField &field) {
        return field.name == name;
    });
}

QByteArray valueOf(const QList<JournalField> &fields, QByteArrayView name)
{
    for (const JournalField &field : fields) {
        if (field.name == name)
            return field.value;
    }
    return {};
}

/// Who does not say how urgent it is says info, as with journald.
int priorityOf(const QByteArray &value)
{
    constexpr int kInfo = 6;
    return value.size() == 1 && value.at(0) >= '0' && value.at(0) <= '7' ? value.at(0) - '0'
                                                                         : kInfo;
}

quint64 nowUs()
{
    timespec now{};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return quint64(now.tv_sec) * 1'000'000 + quint64(now.tv_nsec) / 1000;
}

const QByteArray kDropped = "a596d6fe7bfa4994828e72309e95d61e"; ///< of sd-messages.h

} // namespace

JournalLog::JournalLog(JournalWriter &writer)
    : m_writer(writer)
    , m_own{{"_PID", QByteArray::number(getpid())}, {"_UID", QByteArray::number(getuid())},
            {"_GID", QByteArray::number(getgid())}, {"_COMM", procFile(getpid(), "comm").trimmed()},
            {"_EXE", procProgram(getpid())},        {"_TRANSPORT", "journal"}}
{
}

void JournalLog::forget(const QString &unit)
{
    const QByteArray name = unit.toUtf8();
    if (const quint64 suppressed = m_limit.forget(name); suppressed > 0)
        saySuppressed(name, suppressed);
}

/// What a unit's processes say is counted; what the engine says of it is not.
bool JournalLog::isTooMuch(const QByteArray &unit, const QByteArray &priority)
{
    if (!m_rules || unit.isEmpty())
        return false;
    constexpr qsizetype kMostKnown = 4096;
    if (m_known.size() >= kMostKnown && !m_known.contains(unit))
        m_known.clear();
    auto known = m_known.constFind(unit);
    if (known == m_known.constEnd())
        known = m_known.insert(unit, m_rules(QString::fromUtf8(unit)));
    if (priorityOf(priority) > m_writer.settings().maxLevel)
        return true;
    journal::RateLimit::Rule rule = *known;
    rule.burst = journal::burstWith(rule.burst, m_writer.room());
    const auto verdict = m_limit.test(unit, rule, priorityOf(priority), nowUs());
    if (verdict.suppressed > 0)
        saySuppressed(unit, verdict.suppressed);
    return !verdict.passes;
}

void JournalLog::saySuppressed(const QByteArray &unit, quint64 count)
{
    const QByteArray number = QByteArray::number(count);
    entry(
        {{"MESSAGE", "Suppressed " + number + " messages from " + unit},
         {"MESSAGE_ID", kDropped},
         {"PRIORITY", "6"},
         {"N_DROPPED", number},
         {"OBJECT_SYSTEMD_UNIT", unit}});
}

void JournalLog::entry(const QList<JournalField> &fields)
{
    JournalEntry entry;
    entry.fields = fields;
    // Without a process of its own it is the engine that speaks (systemd1-dbus.md 9).
    if (!has(fields, "_PID")) {
        entry.common = m_own;
        if (!has(fields, "SYSLOG_IDENTIFIER"))
            entry.add("SYSLOG_IDENTIFIER", kIdentifier);
    } else if (isTooMuch(valueOf(fields, "_SYSTEMD_UNIT"), valueOf(fields, "PRIORITY"))) {
        return;
    }
    m_writer.append(std::move(entry));
}

void JournalLog::line(const QList<JournalField> &fields, const QList<JournalField> &speaker)
{
    if (isTooMuch(valueOf(speaker, "_SYSTEMD_UNIT"), valueOf(fields, "PRIORITY")))
        return;
    JournalEntry entry;
    entry.fields = fields;
    entry.common = speaker;
    m_writer.append(std::move(entry));
}

} // namespace qd::units
