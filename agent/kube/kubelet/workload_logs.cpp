// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/workload_logs.h"

#include "agent/cluster/control/node_lookup.h"
#include "agent/containers/native/instance.h"
#include "agent/containers/native/log_reader.h"
#include "agent/containers/native/monitor/log_framer.h"
#include "shared/async/async.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/pod_output.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/pod_logs.h"

namespace qd::kube::kubelet {
namespace {

constexpr const char *kWorkloadField = "QD_WORKLOAD";
constexpr const char *kWorkloadPodField = "QD_WORKLOAD_POD";
/// With the encoding's overhead and one more line, a page fits in a frame.
constexpr qsizetype kMaxLogPageBytes = 256 << 10;
/// The last lines of a run that has ended this recently may not be in the journal yet.
constexpr qint64 kRecentExitMs = 60'000;

QString logField(const char *field, const Object &ns, const QString &name)
{
    return QLatin1String(field) + u'=' + ns.uid + u'/' + name;
}

QString firstContainerOf(const QJsonObject &pod)
{
    return stringAt(objectsAt(pod, "spec.containers").value(0), "name");
}

/// Any one of `subjects` selects an entry. Only a unit's own output counts, because a program that
/// writes to the journal's socket can set any field.
JournalQuery journalQueryOf(const api::PodLogQuery &request, const QStringList &subjects)
{
    Q_ASSERT(!subjects.isEmpty()); // that would select the whole journal
    JournalQuery query;
    for (const QString &subject : subjects) {
        query.matches << subject << "_TRANSPORT=stdout";
        for (const int level : {monitor::kStandardOutputPriority, monitor::kStandardErrorPriority})
            query.matches += QStringLiteral("PRIORITY=%1").arg(level);
        query.matches += "+";
    }
    query.sinceUs = request.sinceUs;
    query.untilUs = request.untilUs;
    query.cursor = request.cursor;
    query.afterCursor = !request.includesCursor;
    query.newestFirst = request.newestFirst;
    query.lines = request.limit;
    return query;
}

Result<api::PodLogPage>
readLogPage(const QString &directory, const JournalQuery &query, const StringMap &podsByUnit)
{
    QD_TRY_ASSIGN(opened, JournalReader::open(directory, query));
    JournalReader &reader = **opened;
    api::PodLogPage page{{}, query.cursor};
    for (qsizetype bytes = 0; bytes < kMaxLogPageBytes && page.lines.size() < query.lines;) {
        const JournalReader::Step step = reader.next();
        if (step == JournalReader::Step::End)
            return page;
        if (step == JournalReader::Step::Busy)
            continue;
        const JournalLine entry = reader.line();
        const QString pod = podsByUnit.value(
            entry.unit, QString::fromUtf8(reader.field(kWorkloadPodField)).section(u'/', 1));
        QByteArray text = nativeruntime::unframeLine(reader.field("MESSAGE"), false);
        // A shorter text without a line end is a run's last, which the next run does not continue.
        if (reader.field("_LINE_BREAK").isEmpty() ||
            size_t(text.size()) < monitor::LogFramer::kMaxLineBytes)
            text += '\n';
        page.lines.append({reader.seenUs(), pod, text});
        page.cursor = entry.cursor;
        bytes += pod.size() + text.size();
    }
    page.isLast = false;
    return page;
}

class WorkloadLogs final : public QObject {
public:
    WorkloadLogs(
        Context context, const control::FeatureContext &agent,
        nativeruntime::NativeRuntime &runtime, QObject *owner)
        : QObject(owner)
        , m_context(std::move(context))
        , m_runtime(runtime)
        , m_journalDirectory(agent.journalDirectory)
    {
        m_readers.setMaxThreadCount(2);
        rpc::serveTask(agent.methods, api::kPodLogNodes, this, &WorkloadLogs::listNodes, this);
        rpc::serve(
            agent.methods, api::kPodLogs,
            [this, nodes = control::NodeLookup(agent)](const auto &call) {
                if (nodes.runsHere(call.raw(), call->node))
                    read(call.request()).spawn(this, call);
            });
    }

private:
    Task<api::Items<api::LogNode>> listNodes(api::LogNodesRequest request)
    {
        QSet<QString> used;
        for (const ObjectPtr &pod : m_context.state().inNamespace(Kind::Pod, request.ns))
            used.insert(pod->nodeName);
        api::Items<api::LogNode> nodes;
        for (const auto &[key, node] : m_context.state().all(Kind::Node)) {
            const QString id = stringAt(node->json, "status.nodeInfo.machineID");
            const QString ready = stringAt(findCondition(node->json, "Ready"), "status");
            if (!id.isEmpty())
                nodes.items.append({id, used.contains(key.name), ready == u"Unknown"});
        }
        co_return nodes;
    }

    /// A run's own log ends only after the journal has all of its lines.
    Task<> awaitLastLines(QString runId)
    {
        const auto log = m_runtime.readLog(runId, {.tail = 0});
        if (!log) // it has been removed meanwhile
            co_return {};
        auto ending = fromCallback<std::optional<int>>([&log](const auto &done) {
            connect(
                log->get(), &containers::Attachment::finished,
                [done](const Result<std::optional<int>> &end) { done(end); });
        });
        QD_CO_TRY(co_await ending);
        co_return {};
    }

    Task<api::PodLogPage> read(api::PodLogQuery request)
    {
        QD_CO_TRY(require(
            request.workloads.size() + request.pods.size() <= api::kMaxLogSubjects,
            QStringLiteral("Select at most %1 workloads and pods").arg(api::kMaxLogSubjects)));
        request.limit = std::clamp(request.limit, 1, api::kMaxLogPageLines);
        const ObjectPtr ns = m_context.state().find({Kind::Namespace, {}, request.ns});
        if (!ns || !m_runtime.services() || (request.workloads + request.pods).isEmpty())
            co_return api::PodLogPage{{}, request.cursor};
        QStringList subjects;
        for (const QString &name : std::as_const(request.workloads))
            subjects += logField(kWorkloadField, *ns, name);
        StringMap podsByUnit;
        QStringList justEnded;
        for (const QString &name : std::as_const(request.pods)) {
            subjects += logField(kWorkloadPodField, *ns, name);
            const ObjectPtr pod = m_context.state().find({Kind::Pod, request.ns, name});
            if (!pod)
                continue;
            for (const nativeruntime::Instance *run : m_runtime.podContainers(pod->uid)) {
                const nativeruntime::Record &record = run->record();
                if (!record.pod || record.pod->container != firstContainerOf(pod->json))
                    continue;
                // A run that an earlier release has started lacks the fields.
                podsByUnit.insert(nativeruntime::unitName(record), name);
                subjects += "_SYSTEMD_UNIT=" + nativeruntime::unitName(record);
                if (run->status().finishedMs > m_context.nowMs() - kRecentExitMs)
                    justEnded += record.id;
            }
        }
        for (const QString &id : std::as_const(justEnded))
            QD_CO_TRY(co_await awaitLastLines(id));
        const JournalQuery query = journalQueryOf(request, subjects);
        co_return co_await inWorker(m_readers, readLogPage, m_journalDirectory, query, podsByUnit);
    }

    Context m_context;
    nativeruntime::NativeRuntime &m_runtime;
    const QString m_journalDirectory;
    QThreadPool m_readers; ///< its own, so that no search delays the start of a container
};

} // namespace

QStringList logFieldsOf(
    const State &objects, const nativeruntime::NativeRuntime &runtime, const QJsonObject &pod,
    const QString &container)
{
    if (container != firstContainerOf(pod))
        return {};
    // A container can restart before a new agent has loaded the namespaces.
    for (const nativeruntime::Instance *run :
         runtime.podContainers(stringAt(pod, "metadata.uid"))) {
        if (const auto &member = run->record().pod; member && !member->logFields.isEmpty())
            return member->logFields;
    }
    const ObjectPtr ns = objects.find({Kind::Namespace, {}, stringAt(pod, "metadata.namespace")});
    // The author of a pod can give its owner any name.
    if (!ns || !matchesWhole(workloadNameOf(pod), R"([\w.-]{1,253})"))
        return {};
    return {
        logField(kWorkloadField, *ns, workloadNameOf(pod)),
        logField(kWorkloadPodField, *ns, stringAt(pod, "metadata.name"))};
}

void serveWorkloadLogs(
    const Context &context, const control::FeatureContext &agent,
    nativeruntime::NativeRuntime &runtime, QObject *owner)
{
    new WorkloadLogs(context, agent, runtime, owner);
}

} // namespace qd::kube::kubelet
