// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/models/common/live_table_model.h"
#include "shared/protocol/model/kv_entry.h"

namespace qd::models {

/// One live page of the v3 keyspace, and one version of its current key.
class KvBrowser : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::LiveTable *table READ table CONSTANT)
    /// It is subscribed only while it is active.
    Q_PROPERTY(bool active MEMBER m_active NOTIFY scopeChanged)
    Q_PROPERTY(QString prefix MEMBER m_prefix NOTIFY prefixChanged)
    Q_PROPERTY(int page READ page NOTIFY scopeChanged)
    Q_PROPERTY(int pageRows READ pageRows CONSTANT)
    /// The reply of `kv.status`; empty while it is unknown.
    Q_PROPERTY(QVariantMap status MEMBER m_status NOTIFY statusChanged)
    /// {createRevision, modRevision, version, size, lease, ttl, text, isText, isCut}, or {error}.
    Q_PROPERTY(QVariantMap detail MEMBER m_detail NOTIFY detailChanged)
    /// The revision of `detail`; 0: the current one.
    Q_PROPERTY(double revision MEMBER m_revision NOTIFY revisionChanged)
public:
    enum Column { Key, Value, Size, Modified, Version, Lease };
    Q_ENUM(Column)

    explicit KvBrowser(QObject *parent = nullptr);

    LiveTable *table() const { return m_table; }
    int page() const { return int(m_pageStarts.size()) + 1; }
    static int pageRows();
    Q_INVOKABLE void nextPage();
    Q_INVOKABLE void previousPage();

Q_SIGNALS:
    void scopeChanged();
    void prefixChanged();
    void statusChanged();
    void detailChanged();
    void revisionChanged();

private:
    void setClient(qd::session::Client *client) override;
    void subscribe();
    void loadStatus();
    void followCurrentKey();
    void loadDetail();
    void showDetail(const KvEntry &entry);

    LiveTableModel<KvEntry> *m_table;
    session::Client *m_client = nullptr;
    bool m_active = false;
    QString m_prefix;
    QByteArrayList m_pageStarts; ///< the last key of each earlier page
    QVariantMap m_status;
    QVariantMap m_detail;
    qint64 m_revision = 0;
    KvEntry m_current;
    int m_detailRequest = 0; ///< replies to earlier ones are dropped
};

} // namespace qd::models
