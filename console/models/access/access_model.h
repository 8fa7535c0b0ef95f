// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/models/common/live_table_model.h"
#include "shared/protocol/model/access_entry.h"

namespace qd::models {

/// The rows of the `access` collection: the certificates of nodes and consoles.
#ifdef Q_MOC_RUN // moc cannot see through the template
class AccessTable : public qd::models::LiveTable {
#else
class AccessTable : public LiveTableModel<AccessEntry> {
#endif
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by AccessModel")
public:
    enum Columns { State, Name, Kind, AccessRole, Expiry, LastSeen, Id };
    Q_ENUM(Columns)
    explicit AccessTable(QObject *parent = nullptr);

    /// The ID of this console's certificate. Set it before the rows arrive.
    void setOwnId(const QString &id);
    Q_INVOKABLE bool isOwn(const QString &id) const;
    /// The name, followed by the start of the ID if another certificate has the same name.
    Q_INVOKABLE QString labelOf(const QString &id) const;

protected:
    Tone::Value toneOfRow(const AccessEntry &row) const override;
    QString cell(Slot slot, int column) const override;
    QStringList cells(Slot slot) const override;

private:
    QString m_ownId;
};

/// The model of the Access workspace.
class AccessModel : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::AccessTable *table READ table CONSTANT)
    /// The collection is subscribed to only while this is true.
    Q_PROPERTY(bool active MEMBER m_active NOTIFY activeChanged)
    /// Each node's warnings about listeners and settings that admit unauthenticated callers.
    Q_PROPERTY(QStringList warnings MEMBER m_warnings NOTIFY warningsChanged)
public:
    explicit AccessModel(QObject *parent = nullptr);

    AccessTable *table() { return &m_table; }
    Q_INVOKABLE void revoke(const QString &id, const QString &name);

Q_SIGNALS:
    void activeChanged();
    void warningsChanged();

private:
    void setClient(qd::session::Client *client) override;
    void subscribe();
    void loadWarnings(const Node &node);

    session::Client *m_client = nullptr;
    bool m_active = false;
    AccessTable m_table{this};
    QStringList m_warnings;
    /// The context of everything that subscribe() started.
    std::unique_ptr<QObject> m_requests;
};

} // namespace qd::models
