// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pod_diagnosis.h"
#include "console/models/pods/pods_model.h"

namespace qd::models {

/// The selected object of a PodsModel, with its events, related objects and diagnosis.
/// Each property changes only when its value does, so that views keep their delegates.
class ObjectDetails : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::PodsModel *model READ model WRITE setModel NOTIFY objectChanged)
    /// {key, uid, kind, ns, name, verbs, denied, replicas, port, shellPod, containers}; empty for
    /// none.
    Q_PROPERTY(QVariantMap object MEMBER m_summary NOTIFY objectChanged)
    Q_PROPERTY(QVariantList fields MEMBER m_fields NOTIFY fieldsChanged)
    Q_PROPERTY(QVariantList entries MEMBER m_entries NOTIFY fieldsChanged)
    /// A Secret's values are shown. Selecting another object resets it.
    Q_PROPERTY(bool revealed MEMBER m_revealed WRITE setRevealed NOTIFY fieldsChanged)
    Q_PROPERTY(QString yaml READ yaml NOTIFY yamlChanged)
    /// {title, text, tone}, of the object or of its worst pod; empty if nothing is wrong.
    Q_PROPERTY(QVariantMap diagnosis MEMBER m_diagnosis NOTIFY diagnosisChanged)
    Q_PROPERTY(QString lastLines MEMBER m_lastLines NOTIFY diagnosisChanged)
    /// {done, all, text}; empty unless the object is a workload.
    Q_PROPERTY(QVariantMap rollout MEMBER m_rollout NOTIFY rolloutChanged)
    /// {key, name, note, tone}
    Q_PROPERTY(QVariantList related MEMBER m_related NOTIFY relatedChanged)
    Q_PROPERTY(QString relatedNote MEMBER m_relatedNote NOTIFY relatedChanged)
    /// Newest first: {reason, message, timeMs, count, warning}.
    Q_PROPERTY(QVariantList events MEMBER m_events NOTIFY eventsChanged)
    Q_PROPERTY(QString eventsError MEMBER m_eventsError NOTIFY eventsChanged)
    Q_PROPERTY(bool eventsLive MEMBER m_eventsLive NOTIFY eventsChanged)
public:
    static constexpr qsizetype kMaxRelatedPods = 20;
    static constexpr qsizetype kMaxEvents = 20;

    explicit ObjectDetails(QObject *parent = nullptr);
    ~ObjectDetails() override;

    PodsModel *model() const { return m_model; }
    void setModel(PodsModel *model);
    void setRevealed(bool revealed);
    /// Empty for a Secret that is not revealed.
    QString yaml() const;
    /// The object if it is a pod, or else the first kMaxRelatedPods that it selects.
    const QList<QJsonObject> &pods() const { return m_pods; }
    qsizetype podCount() const { return m_podCount; }
    QString uid() const { return kube::stringAt(m_object, "metadata.uid"); }

Q_SIGNALS:
    void objectChanged();
    void fieldsChanged();
    void yamlChanged();
    void diagnosisChanged();
    void rolloutChanged();
    void relatedChanged();
    void eventsChanged();
    /// After each update, whatever it has changed.
    void updated();

private:
    void update();
    void watchEvents();
    void reviewAccess();
    void updateFields();
    void updatePods();
    void updateSummary();
    void updateRollout();
    void updateRelated();
    QList<QJsonObject> updateEvents();
    void updateDiagnosis(const QList<QJsonObject> &events);
    void readLastLines(const QJsonObject &pod, const PodDiagnosis &diagnosis);
    template <class T>
    void assign(T &member, const T &value, void (ObjectDetails::*signal)())
    {
        if (std::exchange(member, value) != value)
            Q_EMIT(this->*signal)();
    }

    QPointer<PodsModel> m_model;
    QString m_key;
    QJsonObject m_object;
    QList<QJsonObject> m_pods;
    qsizetype m_podCount = 0;
    std::unique_ptr<kubeclient::Informer> m_eventInformer;
    std::unique_ptr<kubeclient::Stream> m_logStream;
    QString m_logSource; ///< identifies the run of a container that m_lastLines is from
    std::unique_ptr<QObject> m_reviews; ///< owns the access reviews in flight
    QStringList m_denied;               ///< the verbs that the user's roles forbid
    QVariantMap m_summary;
    QVariantMap m_diagnosis;
    QVariantMap m_rollout;
    QVariantList m_fields;
    QVariantList m_entries;
    qsizetype m_revisions = 0; ///< of a Deployment
    QVariantList m_related;
    QVariantList m_events;
    QString m_relatedNote;
    QString m_eventsError;
    QString m_lastLines;
    bool m_eventsLive = false;
    bool m_revealed = false;
};

} // namespace qd::models
