// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_logs.h"

#include "console/client/app_methods/log_tail.h"

namespace qd::models {
namespace {

constexpr int kMergeWindowMs = 150;
/// The backlogs are merged once every container has responded, or after this time.
constexpr int kMaxBacklogWaitMs = 3'000;

/// "x7k2p" for "web-5d8f-x7k2p".
QString podSuffix(const QJsonObject &pod)
{
    return kube::stringAt(pod, "metadata.name").section(u'-', -1);
}

QString pastKey(const QString &pod, const QDateTime &time, const QString &text)
{
    return pod + QString::number(time.toSecsSinceEpoch()) + text.left(100);
}

} // namespace

PodLogs::PodLogs(QObject *parent)
    : QObject(parent)
    , m_mergeTimer([this] { flush(); }, kMergeWindowMs)
{
    connect(this, &PodLogs::subjectChanged, this, &PodLogs::update, Qt::QueuedConnection);
    connect(this, &PodLogs::rangeChanged, this, &PodLogs::reload, Qt::QueuedConnection);
}

PodLogs::~PodLogs() = default;

void PodLogs::setDetails(ObjectDetails *details)
{
    if (m_details)
        m_details->disconnect(this);
    m_details = details;
    if (details)
        connect(details, &ObjectDetails::updated, this, &PodLogs::update);
    reload();
}

QString PodLogs::wantedId() const
{
    if (!m_details || !m_details->model() || !m_details->model()->client())
        return {};
    return m_subject.isEmpty() ? m_details->uid() : m_subject;
}

void PodLogs::update()
{
    m_uid == wantedId() ? follow() : reload();
}

QList<QJsonObject> PodLogs::wantedPods() const
{
    if (m_awaitsPast || m_untilMs > 0)
        return {};
    if (!m_details || !m_pods)
        return m_details ? m_details->pods() : QList<QJsonObject>();
    QList<QJsonObject> pods;
    for (const QString &key : m_labels.keys())
        pods += m_pods->objects().value(key);
    return pods;
}

void PodLogs::setPrevious(bool previous)
{
    m_previous = previous;
    reload();
}

void PodLogs::reload()
{
    m_sources.clear();
    m_unsorted.clear();
    m_uid = wantedId();
    m_pods.reset();
    if (!m_uid.isEmpty() && m_uid == m_subject) {
        m_pods = std::make_unique<kubeclient::Informer>(
            *m_details->model()->client(), kube::resourceOf(kube::Kind::Pod),
            kubeclient::Query{m_subject.section(u'/', 0, 0)});
        connect(m_pods.get(), &kubeclient::Informer::changed, this, &PodLogs::follow);
        connect(m_pods.get(), &kubeclient::Informer::stateChanged, this, &PodLogs::changed);
    }
    m_lines.setUnit({});
    if (!m_uid.isEmpty()) // only a label: this window has no client
        m_lines.setUnit(
            m_pods ? m_subject : m_details->model()->table()->currentKey().section(u'/', -1));
    m_waitedMs = 0;
    m_loading = true;
    m_mergeTimer.start();
    Q_EMIT cleared();
    m_pastTask.cancel();
    m_pastLines.clear();
    m_pastProblems.clear();
    m_awaitsPast = m_pods && !m_previous && !m_workloads.isEmpty();
    if (!m_awaitsPast)
        return follow();
    Q_EMIT changed();
    m_pastTask = readPast().spawn(this, [this](const Result<void> &read) {
        if (!read && read.error().code != code::unsupported)
            m_pastProblems += read.error().text();
        m_awaitsPast = false;
        m_mergeTimer.start();
        follow();
    });
}

Task<> PodLogs::readPast()
{
    const api::PodLogQuery query{
        .ns = m_subject.section(u'/', 0, 0),
        .workloads = m_workloads,
        .untilUs = qint64(m_untilMs) * 1000,
        .limit = LogWindow::kBacklog};
    session::Client *const client = m_details->model()->session()->client();
    QD_CO_TRY_ASSIGN(tail, co_await applications::readLogTail(client, query));
    m_pastProblems = tail->warnings;
    const auto add = [this](qint64 ms, const QString &message) {
        if (m_untilMs == 0 || ms <= qint64(m_untilMs))
            m_unsorted.append(
                {.time = QDateTime::fromMSecsSinceEpoch(ms).toUTC(), .message = message});
    };
    for (const auto &[timeUs, pod, bytes] : tail->lines) {
        const QString text = QString::fromUtf8(bytes);
        const QString label =
            m_labels.value(query.ns + u'/' + pod, applications::serviceOfPod(pod)).toString();
        add(timeUs / 1000, u'[' + label + "] " + text);
        ++m_pastLines[pastKey(pod, QDateTime::fromMSecsSinceEpoch(timeUs / 1000), text)];
    }
    for (const auto &[time, title] : m_marks.asKeyValueRange()) {
        if (!tail->lines.isEmpty() && time.toLongLong() * 1000 >= tail->lines[0].timeUs)
            add(time.toLongLong(), "\x1b[1;36m--- " + title.toString() + " ---\x1b[0m");
    }
    co_return {};
}

void PodLogs::follow()
{
    const QList<QJsonObject> pods = wantedPods();
    m_isTruncated = m_details && !m_pods && m_details->podCount() > pods.size();
    QSet<QString> wanted;
    for (const QJsonObject &pod : pods) {
        const QList<QJsonObject> statuses = kube::objectsAt(pod, "status.initContainerStatuses") +
                                            kube::objectsAt(pod, "status.containerStatuses");
        for (const QJsonObject &status : statuses) {
            const bool ranBefore = kube::valueAt(status, "lastState.terminated").isObject();
            const bool hasStarted = !kube::valueAt(status, "state.waiting").isObject();
            if (!ranBefore && (m_previous || !hasStarted))
                continue;
            const QString container = kube::stringAt(status, "name");
            const QString id = QStringLiteral("%1/%2/%3")
                                   .arg(kube::stringAt(pod, "metadata.uid"), container)
                                   .arg(m_previous ? 0 : kube::integerAt(status, "restartCount"));
            wanted.insert(id);
            if (m_sources.contains(id))
                continue;
            if (std::ranges::count_if(m_sources, [](const auto &each) {
                    return bool(each.second.stream);
                }) >= kMaxStreams) {
                m_isTruncated = true;
                continue;
            }
            Source &source = m_sources[id];
            source.pod = kube::stringAt(pod, "metadata.name");
            source.container = container;
            QStringList label;
            if (kube::stringAt(pod, "metadata.uid") != m_uid)
                label << m_labels.value(kubeclient::keyOf(pod), podSuffix(pod)).toString();
            if (statuses.size() > 1)
                label << container;
            source.label = label.join(u'/');
            open(source, pod);
        }
    }
    // A stream that is still open delivers the last lines of a deleted pod.
    std::erase_if(m_sources, [&](const auto &each) {
        return !each.second.stream && !wanted.contains(each.first);
    });
    Q_EMIT changed();
}

void PodLogs::open(Source &source, const QJsonObject &pod)
{
    const auto &client = m_details->model()->client();
    if (!client)
        return;
    source.stream = client->logs(
        kube::stringAt(pod, "metadata.namespace"), kube::stringAt(pod, "metadata.name"),
        {.container = source.container,
         .follow = !m_previous,
         .previous = m_previous,
         .timestamps = true,
         .tailLines = LogWindow::kBacklog});
    const kubeclient::Stream *const stream = source.stream.get();
    connect(stream, &kubeclient::Stream::opened, this, [&source] { source.hasResponded = true; });
    connect(stream, &kubeclient::Stream::received, this, [this, &source](const QByteArray &bytes) {
        append(source, bytes);
    });
    connect(stream, &kubeclient::Stream::ended, this, [this, &source](const Error &error) {
        if (!source.partial.isEmpty())
            append(source, "\n");
        source.error = error.text();
        source.hasResponded = true;
        source.stream.reset();
        Q_EMIT changed();
    });
}

void PodLogs::append(Source &source, const QByteArray &bytes)
{
    QByteArrayList lines = (source.partial + bytes).split('\n');
    source.partial = lines.takeLast();
    if (source.partial.size() > kMaxLineBytes)
        lines.append(std::exchange(source.partial, {}));
    const QString prefix = source.label.isEmpty() ? QString() : u'[' + source.label + "] ";
    for (const QByteArray &raw : std::as_const(lines)) {
        QString text = QString::fromUtf8(raw.endsWith('\r') ? raw.chopped(1) : raw);
        const qsizetype space = text.indexOf(u' ');
        if (const auto time = QDateTime::fromString(text.left(space), Qt::ISODateWithMs);
            time.isValid()) {
            source.lastTime = time.toUTC();
            text.remove(0, space < 0 ? text.size() : space + 1);
        }
        const auto past = m_pastLines.find(pastKey(source.pod, source.lastTime, text));
        if (past != m_pastLines.end() && --*past >= 0)
            continue;
        for (qsizetype at = 0; at == 0 || at < text.size(); at += kMaxLineBytes) {
            JournalLine line;
            line.time = source.lastTime;
            line.identifier = source.container;
            line.message = prefix + text.mid(at, kMaxLineBytes);
            m_unsorted.append(line);
        }
    }
    m_mergeTimer.schedule();
}

void PodLogs::flush()
{
    if (m_awaitsPast)
        return;
    const bool isWaiting =
        (m_pods && m_sources.empty() && m_untilMs == 0) ||
        std::ranges::any_of(m_sources, [](const auto &each) { return !each.second.hasResponded; });
    if (m_loading && isWaiting && (m_waitedMs += kMergeWindowMs) < kMaxBacklogWaitMs)
        return m_mergeTimer.start();
    std::ranges::stable_sort(m_unsorted, std::less(), &JournalLine::time);
    m_lines.append(std::exchange(m_unsorted, {}));
    m_lines.flush();
    if (std::exchange(m_loading, false))
        Q_EMIT changed();
}

QStringList PodLogs::problems() const
{
    QStringList lines = m_pastProblems;
    for (const auto &[id, source] : m_sources) {
        if (!source.error.isEmpty())
            lines.append(
                (source.label.isEmpty() ? source.container : source.label) + ": " + source.error);
    }
    if (m_pods && !m_pods->error().code.isEmpty())
        lines.append(m_pods->error().text());
    if (m_isTruncated)
        lines.append(tr("Too many containers: only some are followed."));
    return lines;
}

QString PodLogs::text() const
{
    QString text;
    for (int row = 0; row < m_lines.count(); ++row)
        text += m_lines.textOf(row) + u'\n';
    return text;
}

} // namespace qd::models
