// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/discovery.h"
#include "console/client/kube/informer.h"
#include "console/client/kube/open_context.h"
#include "console/models/common/feature_model.h"
#include "console/models/pods/object_table.h"
#include "console/models/pods/pod_rows.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/kube/labels.h"

#include <map>
#include <set>

namespace qd::models {

/// The model of the Kubernetes view: the connection, the mirrored objects, the list and actions.
/// An object's key is ObjectSummary::keyOf().
/// Pods that fill more than a page are mirrored as PodRows, and whole only for the selection.
class PodsModel : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    /// The session's cluster is contacted only once this has been true.
    Q_PROPERTY(bool active MEMBER m_active WRITE setActive NOTIFY viewChanged)
    /// "workloads", "pods", "services", "config", "graph", "kinds" or "events"
    Q_PROPERTY(QString section MEMBER m_section WRITE setSection NOTIFY viewChanged)
    /// What the section "kinds" lists: {id, name, apiVersion, namespaced}. Otherwise empty.
    Q_PROPERTY(QVariantMap kind READ describeKind NOTIFY viewChanged)
    /// How often that kind is listed if it cannot be watched; otherwise 0.
    Q_PROPERTY(int pollSeconds MEMBER m_pollSeconds NOTIFY statusChanged)
    /// One or several, comma-separated. Empty: all of the user's.
    Q_PROPERTY(QString ns READ ns WRITE setNamespace NOTIFY viewChanged)
    Q_PROPERTY(QString selector MEMBER m_selectorText WRITE setSelector NOTIFY viewChanged)
    Q_PROPERTY(QString selectorError MEMBER m_selectorError NOTIFY viewChanged)
    Q_PROPERTY(QStringList namespaces MEMBER m_namespaces NOTIFY namespacesChanged)
    Q_PROPERTY(qd::models::ObjectTable *table READ table CONSTANT)
    Q_PROPERTY(bool connected READ isConnected NOTIFY connectionChanged)
    /// The session's kubeconfig context and its server; empty for a Quarterdeck cluster.
    Q_PROPERTY(QString context MEMBER m_context NOTIFY connectionChanged)
    Q_PROPERTY(QString server MEMBER m_server NOTIFY connectionChanged)
    /// The kinds of this section that cannot be listed, one line for each cause.
    Q_PROPERTY(QStringList failures MEMBER m_failures NOTIFY statusChanged)
    Q_PROPERTY(bool forbidden MEMBER m_forbidden NOTIFY statusChanged)
    Q_PROPERTY(bool loading MEMBER m_loading NOTIFY statusChanged)
    /// Why the watches are interrupted; empty while they are not.
    Q_PROPERTY(QString interruption MEMBER m_interruption NOTIFY statusChanged)
    Q_PROPERTY(bool mayChange READ mayChange NOTIFY statusChanged)
public:
    explicit PodsModel(QObject *parent = nullptr);
    ~PodsModel() override;

    void setActive(bool active);
    void setSection(const QString &section);
    QString ns() const { return m_namespace; }
    /// As ns(), but lists the namespaces of a confined user.
    QString scope() const { return m_namespace.isEmpty() ? m_granted.join(u',') : m_namespace; }
    qsizetype podCount() const
    {
        return m_podRows ? std::ssize(m_podRows->pods()) : m_podLabels.size();
    }
    void setNamespace(const QString &ns);
    void setSelector(const QString &text);
    ObjectTable *table() { return &m_table; }
    bool isConnected() const { return m_client.has_value(); }
    bool mayChange() const;
    /// Takes an ObjectSummary::kindOf() that is built in or chosen.
    kube::Resource resourceNamed(const QString &kind) const;
    /// Lists a kind in the section "kinds".
    void chooseKind(const kubeclient::ServedKind &kind);
    /// Null in other sections.
    const kubeclient::ServedKind *chosenKind() const;
    QVariantMap describeKind() const;

    /// Lists everything again.
    Q_INVOKABLE void reload();
    /// Goes to the object's section and selects it.
    Q_INVOKABLE void show(const QString &key);

    Q_INVOKABLE void scale(const QString &key, int replicas);
    Q_INVOKABLE void setPaused(const QString &key, bool paused);
    Q_INVOKABLE void restart(const QString &key);

    const std::optional<kubeclient::Client> &client() const { return m_client; }
    /// Mirrors this pod, or those that this object selects, as whole objects, until the next call.
    void loadPodsOf(const QString &key);
    /// Empty if it is not mirrored. A pod that is not loaded is a PodRows::outline().
    QJsonObject find(const QString &key) const;
    QList<QJsonObject> objectsOf(const QString &kind) const;
    bool arePodsLive() const;
    /// The keys of the loaded pods that a workload or service selects, sorted.
    QStringList podsOf(const QJsonObject &object) const;
    /// The keys of the pods that the user's label selector matches, sorted.
    QStringList selectedPods() const;
    /// The outermost mirrored controller of a pod; empty if it has none.
    QJsonObject workloadOf(const QJsonObject &pod) const;
    QList<QJsonObject> servicesOf(const QJsonObject &pod) const;
    /// With its tone adjusted for staleness.
    ObjectRow shownRow(const QJsonObject &object) const;

Q_SIGNALS:
    void viewChanged();
    void namespacesChanged();
    /// Another cluster, or none. Whatever belongs to the previous one must end.
    void connectionChanged();
    void statusChanged();
    /// Some object or its staleness has changed. Throttled.
    void objectsChanged();

private:
    void setClient(qd::session::Client *client) override;
    void connectToSession();
    void startInformers();
    void startInformer(const QString &kind, const kubeclient::Query &query);
    void startPodRows();
    void takeNodes(const QList<QJsonObject> &added, const QList<QJsonObject> &modified);
    void sendPodRow(const ListedRow &row, bool isRemoved = false);
    void startTableInformer();
    QJsonObject findIn(const QString &informerName, const QString &key) const;
    void takeChanges(const QString &kind, const QList<QJsonObject> &objects, bool removed);
    void refillTable();
    void publishRows();
    bool hasRow(const QJsonObject &object) const;
    void sendRows(const QList<QJsonObject> &objects, const QStringList &removed);
    void updateStatus();
    QStringList podsMatching(const QString &ns, const kube::Selector &selector) const;
    using Write = std::function<Task<kubeclient::Written>(
        const kube::Resource &type, const QString &ns, const QString &name)>;
    void
    write(const QString &key, const QString &success, const QString &failure, const Write &start);
    void patch(
        const QString &key, const QString &success, const QString &failure, kube::PatchType format,
        const QByteArray &body);

    ObjectTable m_table{this};
    PodRows *m_podRows = nullptr;            ///< in m_informers
    std::optional<std::string> m_nextPodRow; ///< the first that the table has not received yet
    QString m_loadedPods;                    ///< identifies the query of loadPodsOf()
    bool m_mayUsePodRows = true;
    session::Client *m_sessionClient = nullptr;
    std::optional<kubeclient::Client> m_client;
    std::map<QString, std::unique_ptr<kubeclient::Informer>> m_informers; ///< by kind
    QMap<QString, kube::StringMap> m_podLabels;                           ///< by key
    std::set<QString> m_dirtyKeys; ///< rows that the table has not received yet
    SingleShotTimer m_publishTimer{[this] { publishRows(); }};
    SingleShotTimer m_changeTimer;
    kube::Selector m_selector;
    kubeclient::ServedKind m_chosen;
    QString m_chosenId; ///< its ObjectSummary::kindOf(); empty if no kind is chosen
    QString m_section = QStringLiteral("workloads");
    QString m_namespace;
    QString m_selectorText;
    QString m_selectorError;
    QString m_context;
    QString m_server;
    QString m_interruption;
    QStringList m_namespaces;
    QStringList m_granted; ///< empty unless the user is confined to these namespaces
    QStringList m_failures;
    int m_pollSeconds = 0;
    bool m_active = false;
    bool m_forbidden = false;
    bool m_loading = true;
};

} // namespace qd::models
