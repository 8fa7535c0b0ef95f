// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/object_details.h"

#include "console/client/logs/log_styles.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/yaml.h"

namespace qd::models {
namespace {

using kube::objectsAt;
using kube::stringAt;

constexpr int kLastLines = 8;
constexpr qsizetype kMaxLastLinesBytes = 4'096;

QStringList
verbsOf(const QJsonObject &object, bool hasRevisions, const kubeclient::ServedKind *served)
{
    const QString kind = ObjectSummary::kindOf(object);
    const bool isPaused = kube::boolAt(object, "spec.paused");
    QStringList verbs;
    if (ObjectSummary::isWorkload(object) && kind != "Job" && kind != "DaemonSet")
        verbs << "scale";
    if (!isPaused && (kind == "Deployment" || kind == "DaemonSet" || kind == "StatefulSet"))
        verbs << "restart";
    if (kind == "Deployment")
        verbs << (isPaused ? "resume" : "pause");
    if (hasRevisions && !isPaused)
        verbs << "undo";
    if (kind == "Pod" || ObjectSummary::selectsPods(object))
        verbs << "forward";
    if ((!served || served->verbs.contains("update")) && !PodRows::isOutline(object))
        verbs << "edit";
    if (!served || served->verbs.contains("delete"))
        verbs << "delete";
    return verbs;
}

} // namespace

ObjectDetails::ObjectDetails(QObject *parent)
    : QObject(parent)
{
}

ObjectDetails::~ObjectDetails() = default;

void ObjectDetails::setModel(PodsModel *model)
{
    m_model = model;
    if (!model)
        return;
    connect(model, &PodsModel::objectsChanged, this, &ObjectDetails::update);
    connect(model->table(), &LiveTable::currentChanged, this, [this] {
        if (m_key != m_model->table()->currentKey())
            update();
        else if (m_model->chosenKind())
            updateFields();
    });
    update();
}

void ObjectDetails::setRevealed(bool revealed)
{
    m_revealed = revealed;
    m_entries = ObjectSummary::entriesOf(m_object, revealed);
    Q_EMIT fieldsChanged();
    Q_EMIT yamlChanged();
}

QString ObjectDetails::yaml() const
{
    if (m_object.isEmpty() || PodRows::isOutline(m_object) ||
        (ObjectSummary::kindOf(m_object) == QLatin1String("Secret") && !m_revealed))
        return {};
    QJsonObject shown = m_object;
    kube::removeAt(shown, "metadata.managedFields");
    return kube::toYaml(shown);
}

void ObjectDetails::update()
{
    if (!m_model)
        return;
    const QString previousUid = uid();
    m_key = m_model->table()->currentKey();
    m_model->loadPodsOf(m_key);
    const QJsonObject previous = std::exchange(m_object, m_model->find(m_key));
    if (uid() != previousUid) {
        setRevealed(false);
        watchEvents();
        reviewAccess();
    } else if (m_object != previous) {
        Q_EMIT yamlChanged();
    }
    updateFields();
    assign(
        m_entries, ObjectSummary::entriesOf(m_object, m_revealed), &ObjectDetails::fieldsChanged);
    updatePods();
    updateRollout();
    updateSummary();
    updateRelated();
    updateDiagnosis(updateEvents());
    Q_EMIT updated();
}

void ObjectDetails::watchEvents()
{
    m_eventInformer.reset();
    if (uid().isEmpty() || !m_model->client())
        return;
    m_eventInformer = std::make_unique<kubeclient::Informer>(
        *m_model->client(), kube::resourceOf(kube::Kind::Event),
        kubeclient::Query{
            .ns = stringAt(m_object, "metadata.namespace"),
            .fieldSelector = "involvedObject.uid=" + uid()});
    connect(m_eventInformer.get(), &kubeclient::Informer::changed, this, &ObjectDetails::update);
    connect(
        m_eventInformer.get(), &kubeclient::Informer::stateChanged, this, &ObjectDetails::update);
}

/// If a review fails, the action stays available and the server decides.
void ObjectDetails::reviewAccess()
{
    m_denied.clear();
    m_reviews = std::make_unique<QObject>();
    if (m_object.isEmpty() || !m_model->chosenKind() || !m_model->mayChange())
        return;
    for (const auto &verb : {std::pair("edit", "update"), {"delete", "delete"}}) {
        kubeclient::isAllowed(
            *m_model->client(), verb.second, m_model->chosenKind()->type,
            stringAt(m_object, "metadata.namespace"), stringAt(m_object, "metadata.name"))
            .spawn(m_reviews.get(), [this, verb](const Result<bool> &allowed) {
                if (!allowed.value_or(true))
                    m_denied.append(verb.first);
                updateSummary();
            });
    }
}

/// The server's columns come first, because the list hides those that do not fit.
void ObjectDetails::updateFields()
{
    const auto labelOf = [](const QVariant &field) {
        return field.toMap().value("label").toString();
    };
    QVariantList fields = m_model->table()->serverFields(m_key);
    for (const QVariant &field : ObjectSummary::fieldsOf(m_object)) {
        if (std::ranges::count(fields, labelOf(field), labelOf) == 0)
            fields.append(field);
    }
    assign(m_fields, fields, &ObjectDetails::fieldsChanged);
}

void ObjectDetails::updatePods()
{
    const QStringList keys =
        m_key.startsWith("Pod/") && !m_object.isEmpty() && !PodRows::isOutline(m_object)
            ? QStringList{m_key}
            : m_model->podsOf(m_object);
    m_podCount = keys.size();
    m_pods.clear();
    // Pods that are not ready come first when there are too many to show.
    QList<QJsonObject> ready;
    for (const QString &key : keys) {
        const QJsonObject pod = m_model->find(key);
        (m_podCount > kMaxRelatedPods && kube::isPodReady(pod) ? ready : m_pods).append(pod);
        if (m_pods.size() == kMaxRelatedPods)
            break;
    }
    m_pods += ready.mid(0, kMaxRelatedPods - m_pods.size());
}

void ObjectDetails::updateSummary()
{
    if (m_object.isEmpty())
        return assign(m_summary, {}, &ObjectDetails::objectChanged);
    QJsonObject running; // the same pod for as long as it runs, because it may have a shell
    for (const QJsonObject &pod : std::as_const(m_pods)) {
        if (stringAt(pod, "status.phase") == QLatin1String("Running") &&
            stringAt(pod, "metadata.deletionTimestamp").isEmpty() &&
            (running.isEmpty() || m_summary.value("shellPod") == stringAt(pod, "metadata.name")))
            running = pod;
    }
    QStringList containers;
    QList<QJsonObject> ports = objectsAt(m_object, "spec.ports");
    const QJsonObject spec = ObjectSummary::podSpecOf(running.isEmpty() ? m_object : running);
    for (const QJsonObject &container : objectsAt(spec, "containers")) {
        containers.append(stringAt(container, "name"));
        ports += objectsAt(container, "ports");
    }
    const QVariantMap summary{
        {"key", m_key},
        {"uid", uid()},
        {"kind", ObjectSummary::kindOf(m_object)},
        {"ns", stringAt(m_object, "metadata.namespace")},
        {"name", stringAt(m_object, "metadata.name")},
        {"verbs", verbsOf(m_object, m_revisions > 1, m_model->chosenKind())},
        {"denied", m_denied},
        {"replicas", kube::integerAt(m_object, "spec.replicas")},
        {"port",
         kube::integerAt(ports.value(0), "port", kube::integerAt(ports.value(0), "containerPort"))},
        {"shellPod", stringAt(running, "metadata.name")},
        {"containers", containers}};
    assign(m_summary, summary, &ObjectDetails::objectChanged);
}

void ObjectDetails::updateRollout()
{
    QVariantMap progress;
    if (ObjectSummary::isWorkload(m_object)) {
        const Rollout rollout = ObjectSummary::rolloutOf(m_object);
        QString text = m_key.startsWith("Job/")
                           ? tr("%1 of %2 completed").arg(rollout.ready).arg(rollout.desired)
                           : tr("%1 of %2 updated, %3 ready")
                                 .arg(rollout.updated)
                                 .arg(rollout.desired)
                                 .arg(rollout.ready);
        if (rollout.old > 0)
            text = tr("%1, %2 old").arg(text).arg(rollout.old);
        // Ready pods of earlier revisions are not progress.
        const qint64 done =
            std::min({rollout.updated, rollout.desired, rollout.ready - rollout.old});
        progress = {
            {"done", std::max<qint64>(0, done)},
            {"all", rollout.desired},
            {"text", text},
            {"revision", ObjectSummary::revisionOf(m_object)}};
    }
    assign(m_rollout, progress, &ObjectDetails::rolloutChanged);
    const auto replicaSets =
        m_key.startsWith("Deployment/") ? m_model->objectsOf("ReplicaSet") : QList<QJsonObject>();
    m_revisions = std::ranges::count(replicaSets, m_key, ObjectSummary::ownerKeyOf);
}

void ObjectDetails::updateRelated()
{
    const bool isPod = m_key.startsWith("Pod/");
    QList<QJsonObject> objects;
    if (!m_pods.isEmpty() && !m_key.startsWith("Service/"))
        objects = m_model->servicesOf(m_pods.first());
    if (!m_pods.isEmpty() && !ObjectSummary::isWorkload(m_object))
        objects.append(m_model->workloadOf(m_pods.first()));
    QVariantList related;
    for (const QJsonObject &object : isPod ? objects : objects + m_pods) {
        if (object.isEmpty())
            continue;
        const ObjectRow row = m_model->shownRow(object);
        QStringList note = row.kind == QLatin1String("Pod") ? QStringList{row.state, row.node}
                                                            : QStringList{row.kind, row.ready};
        note.removeAll(QString());
        related.append(QVariantMap{
            {"key", row.key}, {"name", row.name}, {"note", note.join(", ")}, {"tone", row.tone}});
    }
    assign(m_related, related, &ObjectDetails::relatedChanged);
    assign(
        m_relatedNote,
        m_podCount > m_pods.size() ? tr("%1 of %2 pods").arg(m_pods.size()).arg(m_podCount)
                                   : QString(),
        &ObjectDetails::relatedChanged);
}

QList<QJsonObject> ObjectDetails::updateEvents()
{
    QList<QJsonObject> events =
        m_eventInformer ? m_eventInformer->objects().values() : QList<QJsonObject>();
    std::ranges::sort(events, std::greater(), [](const QJsonObject &event) {
        return std::pair(ObjectSummary::eventTime(event), stringAt(event, "metadata.name"));
    });
    QVariantList rows;
    for (const QJsonObject &event : events.mid(0, kMaxEvents))
        rows.append(QVariantMap{
            {"reason", stringAt(event, "reason")},
            {"message", stringAt(event, "message")},
            {"timeMs", double(ObjectSummary::eventTime(event))},
            {"count", kube::integerAt(event, "series.count", kube::integerAt(event, "count", 1))},
            {"warning", stringAt(event, "type") == QLatin1String("Warning")}});
    assign(m_events, rows, &ObjectDetails::eventsChanged);
    assign(
        m_eventsError, m_eventInformer ? m_eventInformer->error().text() : QString(),
        &ObjectDetails::eventsChanged);
    const bool isLive =
        m_eventInformer && m_eventInformer->state() == kubeclient::Informer::State::Live;
    assign(m_eventsLive, isLive, &ObjectDetails::eventsChanged);
    return events;
}

void ObjectDetails::updateDiagnosis(const QList<QJsonObject> &events)
{
    const bool isPod = m_key.startsWith("Pod/");
    PodDiagnosis worst;
    QJsonObject worstPod;
    for (const QJsonObject &pod : std::as_const(m_pods)) {
        const PodDiagnosis found = PodDiagnosis::of(pod, isPod ? events : QList<QJsonObject>());
        if (!found.title.isEmpty() && (worstPod.isEmpty() || found.tone > worst.tone)) {
            worst = found;
            worstPod = pod;
        }
    }
    if (!isPod && !worstPod.isEmpty())
        worst.text =
            (tr("Pod %1").arg(stringAt(worstPod, "metadata.name")) + u'\n' + worst.text).trimmed();
    const Rollout rollout =
        ObjectSummary::isWorkload(m_object) ? ObjectSummary::rolloutOf(m_object) : Rollout();
    if ((worstPod.isEmpty() || worst.tone == Tone::Neutral) && !rollout.problem.isEmpty())
        worst = {rollout.state, rollout.problem, Tone::Bad};
    else if (m_key.startsWith("Job/") && kube::isConditionTrue(m_object, "Complete"))
        worst = {};
    else if (
        m_key.startsWith("Service/") && m_pods.isEmpty() && m_model->arePodsLive() &&
        kube::podSelectorOf(m_object))
        worst = {tr("No pod matches the selector"), {}};
    const QVariantMap shown{
        {"title", worst.title}, {"text", worst.text}, {"tone", int(worst.tone)}};
    assign(
        m_diagnosis, worst.title.isEmpty() ? QVariantMap() : shown,
        &ObjectDetails::diagnosisChanged);
    readLastLines(worstPod, worst);
}

void ObjectDetails::readLastLines(const QJsonObject &pod, const PodDiagnosis &diagnosis)
{
    const QString source = diagnosis.logContainer.isEmpty()
                               ? QString()
                               : stringAt(pod, "metadata.uid") + diagnosis.title + diagnosis.text;
    if (std::exchange(m_logSource, source) == source)
        return;
    m_logStream.reset();
    assign(m_lastLines, {}, &ObjectDetails::diagnosisChanged);
    if (source.isEmpty() || !m_model->client())
        return;
    m_logStream = m_model->client()->logs(
        stringAt(pod, "metadata.namespace"), stringAt(pod, "metadata.name"),
        {.container = diagnosis.logContainer,
         .previous = diagnosis.logPrevious,
         .tailLines = kLastLines});
    const auto bytes = std::make_shared<QByteArray>();
    connect(
        m_logStream.get(), &kubeclient::Stream::received, this,
        [bytes](const QByteArray &more) { *bytes = (*bytes + more).right(kMaxLastLinesBytes); });
    connect(m_logStream.get(), &kubeclient::Stream::ended, this, [this, bytes](const Error &error) {
        const QString text = error.code.isEmpty()
                                 ? QString::fromUtf8(*bytes).remove(u'\r').trimmed()
                                 : tr("Cannot read the log: %1").arg(error.text());
        assign(m_lastLines, logs::styledText(text, false), &ObjectDetails::diagnosisChanged);
    });
}

} // namespace qd::models
