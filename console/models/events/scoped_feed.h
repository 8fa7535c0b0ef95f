// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"

#include <QVariantMap>

namespace qd::models {

/// Passes on the rows of a log that are within a scope. The scope has `from` and `to` (milliseconds
/// since 1970) and, by field name, the accepted values. An absent or empty entry accepts every row.
class ScopedFeed : public session::Subscription {
public:
    explicit ScopedFeed(std::unique_ptr<session::Subscription> source);

    void setScope(const QVariantMap &scope);
    /// The distinct values of a field, in and out of scope, sorted.
    QStringList valuesOf(const QString &field) const;

private:
    bool isInScope(const QCborMap &row) const;
    void publishAll();
    void apply(const QList<QCborMap> &rows, QStringList removed);

    std::unique_ptr<session::Subscription> m_source;
    QHash<QString, QCborMap> m_rows;
    QHash<QString, QStringList> m_accepted;
    qint64 m_fromMs = 0;
    qint64 m_toMs = 0;
    bool m_isLoaded = false;
};

} // namespace qd::models
