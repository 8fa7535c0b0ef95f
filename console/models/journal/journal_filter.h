// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/single_shot_timer.h"
#include "shared/protocol/model/journal_query.h"

#include <QVariantMap>
#include <qqmlregistration.h>

namespace qd::models {

/// What a person has asked of the journal, as it was typed. What is wrong with a field is told
/// beside it, and the log stays as it was until it is right.
class JournalFilter : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QString units MEMBER m_units NOTIFY changed)
    Q_PROPERTY(QString pattern MEMBER m_pattern NOTIFY changed)
    Q_PROPERTY(QString since MEMBER m_since NOTIFY changed)
    Q_PROPERTY(QString until MEMBER m_until NOTIFY changed)
    Q_PROPERTY(int priority MEMBER m_priority NOTIFY changed)
    Q_PROPERTY(QStringList nodes READ nodes NOTIFY changed)
    Q_PROPERTY(QStringList matches READ matches NOTIFY changed)
    Q_PROPERTY(QVariantMap troubles READ troubles NOTIFY troublesChanged)
    Q_PROPERTY(bool empty READ isEmpty NOTIFY changed)
public:
    explicit JournalFilter(QObject *parent = nullptr);

    /// Ids; empty: all nodes.
    QStringList nodes() const { return m_nodes; }
    /// FIELD=value each.
    QStringList matches() const { return m_matches; }
    /// A sentence by the name of the field: units, pattern, since, until.
    QVariantMap troubles() const { return m_troubles; }
    bool isEmpty() const;
    /// As it was when it was last right.
    const JournalQuery &query() const { return m_query; }

    /// This node alone, or, with `more`, one more or less of those that are shown.
    Q_INVOKABLE void chooseNode(const QString &nodeId, bool more, const QStringList &all);
    Q_INVOKABLE void addMatch(const QString &field, const QString &value);
    Q_INVOKABLE void removeMatch(const QString &match);
    Q_INVOKABLE void clear();
    /// Does not wait for more to be typed.
    Q_INVOKABLE void apply();

Q_SIGNALS:
    void changed();
    void troublesChanged();
    /// query() is another one.
    void applied();

private:
    JournalQuery read(QVariantMap *troubles) const;

    SingleShotTimer m_typing;
    QString m_units;
    QString m_pattern;
    QString m_since;
    QString m_until;
    int m_priority = 7; ///< this bad and worse; 7 = all
    QStringList m_nodes;
    QStringList m_matches;
    QVariantMap m_troubles;
    JournalQuery m_query;
};

} // namespace qd::models
