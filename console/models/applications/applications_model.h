// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/informer.h"
#include "console/models/applications/grouping.h"
#include "console/models/common/collection_mirror.h"
#include "console/models/common/visible_model.h"
#include "shared/protocol/model/usage.h"

namespace qd::models {

/// The list of applications. It uses a cluster's Kubernetes API only once something else has.
class ApplicationsModel : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    /// Columns: health, name, namespace, source, URL, and the cause or summary.
    Q_PROPERTY(qd::models::LiveTable *table READ table CONSTANT)
    /// {source, summary, parts, historyKey} of the selected application.
    Q_PROPERTY(QVariantMap current MEMBER m_current NOTIFY changed)
    Q_PROPERTY(QStringList failures MEMBER m_failures NOTIFY changed)
public:
    explicit ApplicationsModel(QObject *parent = nullptr);

    LiveTable *table() { return m_table.get(); }
    ApplicationGroup group(const QString &key) const { return m_groups.value(key); }
    Q_INVOKABLE void watchKubernetes();

Q_SIGNALS:
    void changed();

private:
    void follow(session::Client *client) override;
    void refresh() override;
    void regroup();
    void describeCurrent();
    Task<> diagnose(kubeclient::Client client);

    std::unique_ptr<LiveTable> m_table;
    QPointer<session::Subscription> m_rows; ///< owned by the table; the scope of one follow()
    std::vector<std::unique_ptr<kubeclient::Informer>> m_informers;
    CollectionMirror<PodGroup> m_pods;
    CollectionMirror<IngressSettings> m_ingress;
    CollectionMirror<IngressRoute> m_routes;
    CollectionMirror<TlsCertificate> m_certificates;
    std::map<QString, Result<deploy::Revision>> m_decoded; ///< by name and resourceVersion
    QList<QJsonObject> m_unready;
    QHash<QString, deploy::Status> m_diagnoses;
    QMap<QString, ApplicationGroup> m_groups;
    QVariantMap m_current;
    QStringList m_failures;
};

} // namespace qd::models
