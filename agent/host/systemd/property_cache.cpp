// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/property_cache.h"

#include <QSet>

namespace qd::systemd {

namespace {

QVariantMap cachedPart(const QVariantMap &values)
{
    static const QSet<QString> names{
        QStringLiteral("ActiveState"),
        QStringLiteral("SubState"),
        QStringLiteral("InvocationID"),
        QStringLiteral("MainPID"),
        QStringLiteral("ConditionTimestamp"),
        QStringLiteral("ConditionResult"),
        QStringLiteral("AssertTimestamp"),
        QStringLiteral("AssertResult"),
        QStringLiteral("ActiveEnterTimestamp"),
        QStringLiteral("InactiveEnterTimestamp"),
        QStringLiteral("ActiveExitTimestamp"),
        QStringLiteral("InactiveExitTimestamp"),
        QStringLiteral("NRestarts")};
    QVariantMap part;
    for (auto it = values.begin(); it != values.end(); ++it) {
        if (names.contains(it.key()))
            part.insert(it.key(), it.value());
    }
    // An automatic restart resets these properties, so the last failure is kept until a requested
    // start resets the restart counter.
    const QString result = values.value(QStringLiteral("Result")).toString();
    const bool hasFailed = !result.isEmpty() && result != u"success";
    if (hasFailed) {
        const QVariant code = values.value(QStringLiteral("ExecMainCode"));
        const QVariant status = values.value(QStringLiteral("ExecMainStatus"));
        part.insert(QStringLiteral("LastFailure"), QVariantList{result, code, status});
    } else if (!result.isEmpty() && values.value(QStringLiteral("NRestarts")).toUInt() == 0) {
        part.insert(QStringLiteral("LastFailure"), QVariantList());
    }
    return part;
}

} // namespace

void PropertyCache::trackNew(const QString &unit)
{
    Entry entry;
    entry.values = {
        {QStringLiteral("ActiveState"), QStringLiteral("inactive")},
        {QStringLiteral("SubState"), QStringLiteral("dead")}};
    entry.isComplete = true;
    m_units.insert(unit, entry);
}

bool PropertyCache::applySignal(const QString &unit, const QVariantMap &values)
{
    const auto entry = m_units.find(unit);
    if (entry == m_units.end())
        return false;
    const QVariantMap part = cachedPart(values);
    const QVariantMap before = entry->values;
    entry->values.insert(part);
    entry->signalled.insert(part);
    return entry->values != before;
}

void PropertyCache::noteJobFinished(const QString &unit)
{
    const auto entry = m_units.find(unit);
    if (entry != m_units.end() && entry->signalled.isEmpty())
        entry->isComplete = false;
}

void PropertyCache::applyRead(const QString &unit, const QVariantMap &values)
{
    const auto entry = m_units.find(unit);
    if (entry == m_units.end())
        return;
    entry->values.removeIf([](QVariantMap::iterator it) { return it.key() != u"LastFailure"; });
    entry->values.insert(cachedPart(values));
    entry->values.insert(entry->signalled);
    entry->fragmentPath = values.value(QStringLiteral("FragmentPath")).toString();
    entry->isComplete = true;
}

bool PropertyCache::matches(
    const QString &unit, const QString &activeState, const QString &subState) const
{
    const auto entry = m_units.constFind(unit);
    return entry != m_units.constEnd() && entry->isComplete &&
           entry->values.value(QStringLiteral("ActiveState")).toString() == activeState &&
           entry->values.value(QStringLiteral("SubState")).toString() == subState;
}

void PropertyCache::setFragmentPath(const QString &unit, const QString &path)
{
    if (const auto entry = m_units.find(unit); entry != m_units.end())
        entry->fragmentPath = path;
}

void PropertyCache::forgetFragmentPaths()
{
    for (Entry &entry : m_units)
        entry.fragmentPath.reset();
}

} // namespace qd::systemd
