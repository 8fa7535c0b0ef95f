// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/models/common/live_table_model.h"

#include <QJSValue>
#include <QJsonObject>

namespace qd::models {

/// A row as a view presents it.
struct PresentedRow {
    Q_GADGET
    Q_PROPERTY(QString key MEMBER key)
    Q_PROPERTY(QStringList cells MEMBER cells)
    Q_PROPERTY(QStringList sortKeys MEMBER sortKeys)
    Q_PROPERTY(qint32 tone MEMBER tone)
    Q_PROPERTY(QString reporter MEMBER reporter)
public:
    QString key;
    QStringList cells;
    QStringList sortKeys; ///< one for each cell
    qint32 tone = Tone::Neutral;
    QString reporter; ///< the machine ID of the node that reports the row, if one does
};

/// Any collection of the control protocol, for a view that formats the rows itself. Each row passes
/// through JavaScript, so a collection of more than a few thousand rows needs a typed table.
class CollectionModel : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QString collection MEMBER m_collection NOTIFY sourceChanged)
    /// {method, list, key, intervalMs}: polls a method instead. Its reply has the rows in `list`.
    Q_PROPERTY(QVariantMap poll MEMBER m_poll NOTIFY sourceChanged)
    Q_PROPERTY(QVariant reply READ reply NOTIFY rowsChanged)
    /// The collection is subscribed to only while this is true.
    Q_PROPERTY(bool active MEMBER m_active NOTIFY sourceChanged)
    /// A function from a row to the fields of a PresentedRow, with at most kMaxColumns cells.
    Q_PROPERTY(QJSValue present READ present WRITE setPresent NOTIFY sourceChanged)
    Q_PROPERTY(qd::models::LiveTable *table READ table CONSTANT)
    /// The rows as the agent sent them, by key.
    Q_PROPERTY(QVariantMap rows MEMBER m_rows NOTIFY rowsChanged)
public:
    static constexpr int kMaxColumns = 8;
    static constexpr int kPollMs = 1'000;

    explicit CollectionModel(QObject *parent = nullptr);

    LiveTable *table() { return m_table.get(); }
    QVariant reply() const { return m_reply; }
    QJSValue present() const { return m_present; }
    void setPresent(const QJSValue &function);

Q_SIGNALS:
    void sourceChanged();
    void rowsChanged();

private:
    void setClient(qd::session::Client *client) override;
    void subscribe();
    void poll();
    QList<QCborMap> take(const QList<QCborMap> &rows);

    session::Client *m_client = nullptr;
    QString m_collection;
    QVariantMap m_poll;
    QJsonObject m_reply;
    QString m_keyField;
    bool m_active = false;
    QJSValue m_present;
    QVariantMap m_rows;
    std::unique_ptr<LiveTable> m_table;
    std::unique_ptr<session::Subscription> m_source;
    SingleShotTimer m_subscribeSoon{[this] { subscribe(); }};
};

} // namespace qd::models
