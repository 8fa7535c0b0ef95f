// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/informer.h"
#include "console/models/applications/grouping.h"
#include "console/models/common/collection_mirror.h"
#include "console/models/common/visible_model.h"
#include "shared/protocol/model/usage.h"

namespace qd::models {

struct ApplicationRow {
    Q_GADGET
    Q_PROPERTY(QString key MEMBER key)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString ns MEMBER ns)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QString address MEMBER address)
    Q_PROPERTY(QString contents MEMBER contents)
    Q_PROPERTY(qint32 tone MEMBER tone)
    Q_PROPERTY(qint64 cpu MEMBER cpu)
    Q_PROPERTY(qint64 memory MEMBER memory)
public:
    QString key, kind, ns, name, state, address, contents;
    qint32 tone = Tone::Neutral;
    qint64 cpu = -1; ///< in millicores; -1: unknown
    qint64 memory = -1;
};

/// The list of applications. It uses a cluster's Kubernetes API only once something else has.
class ApplicationsModel : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    /// Columns: health, name, namespace, source, URL, the cause or summary, CPU and memory.
    Q_PROPERTY(qd::models::LiveTable *table READ table CONSTANT)
    /// Of the selected application: {source, summary, cause, parts, links, historyKey, runs,
    /// hasStopped, hasVolumes}.
    Q_PROPERTY(QVariantMap current MEMBER m_current NOTIFY changed)
    Q_PROPERTY(QStringList failures MEMBER m_failures NOTIFY changed)
    /// By application, the text of its incidents. It replaces the cause in the list.
    Q_PROPERTY(QVariantMap incidents MEMBER m_incidents NOTIFY incidentsChanged)
public:
    explicit ApplicationsModel(QObject *parent = nullptr);

    LiveTable *table() { return m_table.get(); }
    ApplicationGroup group(const QString &key) const { return m_groups.value(key); }
    Q_INVOKABLE QStringList keys() const { return m_groups.keys(); }
    Q_INVOKABLE void watchKubernetes();

Q_SIGNALS:
    void changed();
    void incidentsChanged();

private:
    void follow(session::Client *client) override;
    void refresh() override;
    void regroup();
    QHash<QString, QList<WorkloadUsage>> usageWithUnits() const;
    ObjectState stateOfGroup(const QString &key, const ApplicationGroup &group) const;
    void describeCurrent();
    Task<> diagnose(kubeclient::Client client);
    Task<> measure(kubeclient::Client client, kubeclient::Query query);

    std::unique_ptr<LiveTable> m_table;
    QPointer<session::Subscription> m_rows; ///< owned by the table; the scope of one follow()
    std::vector<std::unique_ptr<kubeclient::Informer>> m_informers;
    CollectionMirror<PodGroup> m_pods;
    CollectionMirror<ObjectState> m_states;
    CollectionMirror<IngressSettings> m_ingress;
    CollectionMirror<IngressRoute> m_routes;
    CollectionMirror<TlsCertificate> m_certificates;
    std::map<QString, Result<deploy::Revision>> m_decoded; ///< by name and resourceVersion
    CollectionMirror<NodeUsage> m_nodeUsage;
    QHash<QString, QList<WorkloadUsage>> m_usage; ///< by application
    QList<QJsonObject> m_unready;
    QHash<QString, deploy::Status> m_diagnoses;
    QMap<QString, ApplicationGroup> m_groups;
    QVariantMap m_current;
    QVariantMap m_incidents;
    QStringList m_failures;
    session::AddressBook m_addressBook;
};

} // namespace qd::models
