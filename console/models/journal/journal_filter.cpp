// SPDX-License-Identifier: GPL-3.0-or-later
#include "journal_filter.h"

#include "console/client/logs/log_times.h"
#include "shared/base/clock.h"

#include <QRegularExpression>

namespace qd::models {
namespace {

constexpr int kTypingMs = 300;

} // namespace

JournalFilter::JournalFilter(QObject *parent)
    : QObject(parent)
    , m_typing([this] { apply(); }, kTypingMs)
{
    connect(this, &JournalFilter::changed, &m_typing, qOverload<>(&QTimer::start));
}

bool JournalFilter::isEmpty() const
{
    return m_units.isEmpty() && m_pattern.isEmpty() && m_since.isEmpty() && m_until.isEmpty() &&
           m_priority == 7 && m_matches.isEmpty() && m_nodes.isEmpty();
}

JournalQuery JournalFilter::read(QVariantMap *troubles) const
{
    JournalQuery out;
    out.nodes = m_nodes;
    out.matches = m_matches;
    static const QRegularExpression between(QStringLiteral("[\\s,]+"));
    for (const QString &word : m_units.split(between, Qt::SkipEmptyParts)) {
        if (const auto ok = logs::takeWord(word, &out); !ok)
            troubles->insert(QStringLiteral("units"), ok.error().message);
    }
    if (m_priority < 7)
        out.priorityTo = m_priority;
    out.pattern = m_pattern;
    out.ignoreCase = m_pattern == m_pattern.toLower();
    const QRegularExpression pattern(m_pattern);
    if (!pattern.isValid())
        troubles->insert(
            QStringLiteral("pattern"), tr("Invalid regular expression at character %1: %2")
                                           .arg(pattern.patternErrorOffset() + 1)
                                           .arg(pattern.errorString()));
    const qint64 nowUs = SystemClock().wallUs();
    const auto time = [&](const QString &name, const QString &text) -> qint64 {
        if (text.trimmed().isEmpty())
            return 0;
        const auto us = logs::parseLogTime(text, nowUs);
        if (!us)
            troubles->insert(name, us.error().message);
        return us.value_or(0);
    };
    out.sinceUs = time(QStringLiteral("since"), m_since);
    out.untilUs = time(QStringLiteral("until"), m_until);
    if (out.sinceUs > 0 && out.untilUs > 0 && out.untilUs < out.sinceUs)
        troubles->insert(QStringLiteral("until"), tr("The end time is before the start time."));
    return out;
}

void JournalFilter::apply()
{
    m_typing.stop();
    QVariantMap troubles;
    const JournalQuery query = read(&troubles);
    if (troubles != m_troubles) {
        m_troubles = troubles;
        Q_EMIT troublesChanged();
    }
    if (!troubles.isEmpty() || query == m_query)
        return;
    m_query = query;
    Q_EMIT applied();
}

void JournalFilter::chooseNode(const QString &nodeId, bool more, const QStringList &all)
{
    QStringList chosen = m_nodes.isEmpty() ? all : m_nodes;
    if (!more)
        chosen = m_nodes == QStringList{nodeId} ? all : QStringList{nodeId};
    else if (!chosen.contains(nodeId))
        chosen.append(nodeId);
    else if (chosen.size() > 1)
        chosen.removeAll(nodeId);
    m_nodes = chosen.size() == all.size() ? QStringList() : chosen;
    Q_EMIT changed();
    apply();
}

void JournalFilter::addMatch(const QString &field, const QString &value)
{
    const QString match = field + QLatin1Char('=') + value;
    if (m_matches.contains(match))
        return;
    m_matches.append(match);
    Q_EMIT changed();
    apply();
}

void JournalFilter::removeMatch(const QString &match)
{
    m_matches.removeAll(match);
    Q_EMIT changed();
    apply();
}

void JournalFilter::clear()
{
    m_units.clear();
    m_pattern.clear();
    m_since.clear();
    m_until.clear();
    m_priority = 7;
    m_nodes.clear();
    m_matches.clear();
    Q_EMIT changed();
    apply();
}

} // namespace qd::models
