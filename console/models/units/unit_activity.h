// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/node_units_api.h"
#include "process_list.h"

#include <QPointer>

namespace qd::models {

/// What one unit of a node does: its processes, and what it has used second by second since it was
/// looked at. While no unit is set the node measures nothing.
class UnitActivity : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QString unit READ unit WRITE setUnit NOTIFY unitChanged)
    Q_PROPERTY(qd::models::ProcessList *processes READ processes CONSTANT)
    Q_PROPERTY(QVariantMap cpu READ cpu NOTIFY sampled)
    Q_PROPERTY(QVariantMap memory READ memory NOTIFY sampled)
    Q_PROPERTY(QVariantMap disk READ disk NOTIFY sampled)
    Q_PROPERTY(QVariantMap tasks READ tasks NOTIFY sampled)
    Q_PROPERTY(bool byGroup READ isByGroup NOTIFY sampled)
    Q_PROPERTY(bool known READ isKnown NOTIFY sampled)
    Q_PROPERTY(int samples READ samples CONSTANT)
    Q_PROPERTY(QString trouble READ trouble NOTIFY troubleChanged)
public:
    static constexpr int kSamples = 120; ///< one a second

    explicit UnitActivity(QObject *parent = nullptr);

    void setSource(session::Client *client, const QString &nodeId);
    QString unit() const { return m_unit; }
    /// Empty: nobody looks.
    void setUnit(const QString &unit);
    ProcessList *processes() { return &m_list; }
    /// For a chart each: {series: [{name, values (oldest first, -1: not known)}], unit}.
    QVariantMap cpu() const;
    QVariantMap memory() const;
    QVariantMap disk() const;
    QVariantMap tasks() const;
    /// Measured by the control group; else summed over processes.
    bool isByGroup() const { return !m_use.isEmpty() && m_use.last().byGroup; }
    bool isKnown() const { return !m_use.isEmpty(); }
    int samples() const { return kSamples; }
    QString trouble() const { return m_trouble; }

Q_SIGNALS:
    void unitChanged();
    void sampled();
    void troubleChanged();

private:
    void attach();
    void takeUse(const QList<QCborMap> &rows);
    void takeProcesses(const QList<QCborMap> &rows, const QStringList &removed);
    void setTrouble(const QString &trouble);

    QPointer<session::Client> m_client;
    QString m_nodeId;
    QString m_unit;
    QString m_trouble;
    std::unique_ptr<session::Subscription> m_useRows;
    std::unique_ptr<session::Subscription> m_processRows;
    QMap<QString, NodeProcess> m_known;
    QList<UnitUse> m_use; ///< oldest first; a second that was missed is a row of unknowns
    ProcessList m_list;
};

} // namespace qd::models
