// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/events/scoped_feed.h"

#include <set>

namespace qd::models {

ScopedFeed::ScopedFeed(std::unique_ptr<session::Subscription> source)
    : m_source(std::move(source))
{
    connect(m_source.get(), &Subscription::reset, this, [this](const QList<QCborMap> &rows) {
        m_isLoaded = true;
        m_rows.clear();
        for (const QCborMap &row : rows)
            m_rows.insert(row.value(QLatin1String("id")).toString(), row);
        publishAll();
    });
    connect(m_source.get(), &Subscription::changed, this, &ScopedFeed::apply);
    connect(m_source.get(), &Subscription::failed, this, [this](const Error &error) {
        m_isLoaded = false;
        Q_EMIT failed(error);
    });
}

void ScopedFeed::setScope(const QVariantMap &scope)
{
    m_accepted.clear();
    m_fromMs = scope.value(QStringLiteral("from")).toLongLong();
    m_toMs = scope.value(QStringLiteral("to")).toLongLong();
    for (auto it = scope.cbegin(); it != scope.cend(); ++it) {
        QStringList values = it->toStringList();
        values.removeAll(QString());
        if (it.key() != u"from" && it.key() != u"to" && !values.isEmpty())
            m_accepted.insert(it.key(), values);
    }
    if (m_isLoaded)
        publishAll();
}

QStringList ScopedFeed::valuesOf(const QString &field) const
{
    std::set<QString> values;
    for (const QCborMap &row : m_rows)
        values.insert(row.value(field).toString());
    values.erase(QString());
    return {values.begin(), values.end()};
}

bool ScopedFeed::isInScope(const QCborMap &row) const
{
    for (auto it = m_accepted.cbegin(); it != m_accepted.cend(); ++it) {
        if (!it->contains(row.value(it.key()).toString()))
            return false;
    }
    const qint64 timeMs = row.value(QLatin1String("time")).toInteger();
    return timeMs >= m_fromMs && (m_toMs == 0 || timeMs <= m_toMs);
}

void ScopedFeed::publishAll()
{
    QList<QCborMap> rows;
    for (const QCborMap &row : std::as_const(m_rows)) {
        if (isInScope(row))
            rows.append(row);
    }
    Q_EMIT reset(rows);
}

void ScopedFeed::apply(const QList<QCborMap> &rows, QStringList removed)
{
    for (const QString &id : std::as_const(removed))
        m_rows.remove(id);
    QList<QCborMap> accepted;
    for (const QCborMap &row : rows) {
        const QString id = row.value(QLatin1String("id")).toString();
        m_rows.insert(id, row);
        if (isInScope(row))
            accepted.append(row);
        else
            removed.append(id); // an audit record leaves the scope when it gets its result
    }
    Q_EMIT changed(accepted, removed);
}

} // namespace qd::models
