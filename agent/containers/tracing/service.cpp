// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/tracing/service.h"

#include "agent/cluster/control/node_lookup.h"
#include "agent/containers/tracing/probe.h"
#include "agent/containers/tracing/sampler.h"
#include "shared/async/async.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/json_lines.h"
#include "shared/protocol/tracing/report.h"

#include <QDir>
#include <unistd.h>

namespace qd::tracing {
namespace {

constexpr std::chrono::milliseconds kEventInterval{250};
constexpr qint64 kSampleIntervalMs = 1000;
/// The first events of a container precede the runtime's report of its PID.
constexpr qint64 kAttributionDelayUs = 1'000'000;
constexpr qsizetype kMaxFrameBytes = api::kMaxJsonLineBytes * 3 / 4;
constexpr qsizetype kMaxQueuedTraceBytes = 8 << 20;
constexpr qsizetype kShortIdLength = 12;

struct Tracer : QObject {
    Tracer(const control::FeatureContext &context, std::function<QList<Container>()> list)
        : nodes(context)
        , clock(context.clock)
        , containers(std::move(list))
    {
        pool.setMaxThreadCount(1);
    }

    control::NodeLookup nodes;
    const Clock &clock;
    std::function<QList<Container>()> containers;
    QThreadPool pool;
    QObject captures; ///< their parent
};

/// The containers that systemd-machined knows, which include those of systemd-nspawn.
QList<Container> registeredMachines()
{
    QList<Container> machines;
    for (const QFileInfo &file :
         QDir("/run/systemd/machines").entryInfoList(QDir::Files | QDir::NoSymLinks)) {
        const QString state = readFileBytes(file.filePath(), kMaxConfigFileBytes).value_or("");
        Container &machine = machines.emplace_back();
        machine.name = file.fileName();
        machine.pid = state.section("\nLEADER=", 1).section(u'\n', 0, 0).toInt();
    }
    return machines;
}

/// One client's trace. It deletes itself when the stream ends.
class Capture : public QObject {
public:
    Capture(Tracer &tracer, QStringList sources, Filter filter, std::shared_ptr<rpc::Stream> stream)
        : QObject(&tracer.captures)
        , m_tracer(tracer)
        , m_sources(std::move(sources))
        , m_filter(std::move(filter))
        , m_stream(std::move(stream))
    {
        if (m_sources.contains(u"commands") || m_sources.contains(u"files"))
            m_probe = std::make_unique<Probe>(m_sources.contains(u"files"), tracer);
        connect(m_stream.get(), &rpc::Stream::ended, this, &QObject::deleteLater);
        run().spawn(this, [this](const Result<void> &ended) {
            if (!ended)
                m_stream->abort(ended.error());
            deleteLater();
        });
    }

private:
    Task<> run();
    void findContainers();
    bool attribute(Observed &observed) const;
    QList<Observed> takeEvents(api::TraceFrame &frame);
    void fill(api::TraceFrame &frame, QList<Observed> observations) const;

    Tracer &m_tracer;
    const QStringList m_sources;
    const Filter m_filter;
    const std::shared_ptr<rpc::Stream> m_stream;
    const quint64 m_nodePids = namespaceOf(getpid(), "pid");
    std::unique_ptr<Probe> m_probe;
    QHash<quint64, Container> m_owners;         ///< by mount or PID namespace
    QHash<quint64, Container> m_previousOwners; ///< for the last events of a container
    QList<Observed> m_unattributed;
};

Task<> Capture::run()
{
    const bool samples =
        m_sources.contains(u"cpu") || m_sources.contains(u"io") || m_sources.contains(u"network");
    std::optional<Snapshot> previous;
    std::optional<QMap<QString, QString>> reported;
    while (m_stream->queued() < kMaxQueuedTraceBytes) {
        co_await sleepFor(kEventInterval);
        findContainers();
        if (m_probe && m_probe->isStarting())
            continue;
        api::TraceFrame frame;
        QList<Observed> activity;
        if (samples && (!previous ||
                        SystemClock().monotonicMs() >= previous->monotonicMs + kSampleIntervalMs)) {
            QD_CO_TRY_ASSIGN(snapshot, co_await inWorker(m_tracer.pool, takeSnapshot, m_sources));
            if (previous) {
                frame.intervalMs = snapshot->monotonicMs - previous->monotonicMs;
                activity = activityBetween(*previous, *snapshot);
            }
            previous = *snapshot;
        }
        frame.timeUs = m_tracer.clock.wallUs();
        if (previous)
            frame.unavailable = previous->unavailable;
        fill(frame, takeEvents(frame) + activity);
        if (frame.intervalMs > 0 || frame.lost > 0 || !frame.records.isEmpty() ||
            reported != frame.unavailable)
            m_stream->write(api::toJsonLine(frame));
        reported = frame.unavailable;
    }
    co_return fail(code::limit, QStringLiteral("The client reads the trace too slowly."));
}

void Capture::findContainers()
{
    m_previousOwners = std::exchange(m_owners, {});
    for (const Container &container : registeredMachines() + m_tracer.containers()) {
        for (const char *kind : {"mnt", "pid"}) {
            const quint64 space = namespaceOf(container.pid, kind);
            if (space != 0 && space != m_nodePids)
                m_owners.insert(space, container);
        }
    }
}

/// Returns false for a process in a PID namespace that belongs to no known container.
bool Capture::attribute(Observed &observed) const
{
    api::TraceRecord &record = observed.record;
    for (const auto *owners : {&m_owners, &m_previousOwners}) {
        for (const quint64 space : {observed.mountNamespace, observed.pidNamespace}) {
            if (const auto owner = owners->constFind(space); owner != owners->end()) {
                record.container = owner->name;
                record.containerId = owner->id.left(kShortIdLength);
                return true;
            }
        }
    }
    const bool isHost = observed.pidNamespace == m_nodePids;
    record.container = isHost ? "host" : "unknown";
    record.containerId = isHost ? "host" : "";
    return isHost;
}

QList<Observed> Capture::takeEvents(api::TraceFrame &frame)
{
    if (!m_probe)
        return {};
    for (const char *source : {"commands", "files"}) {
        if (!m_probe->failure().isEmpty() && m_sources.contains(source))
            frame.unavailable.insert(source, m_probe->failure());
    }
    QList<Observed> ready;
    for (Observed &event :
         std::exchange(m_unattributed, {}) + m_probe->take(frame.timeUs, frame.lost)) {
        const bool mayWait = qAbs(frame.timeUs - event.record.timeUs) < kAttributionDelayUs;
        if (event.record.type == u"open" || m_sources.contains(u"commands"))
            (attribute(event) || !mayWait ? ready : m_unattributed).append(event);
    }
    return ready;
}

void Capture::fill(api::TraceFrame &frame, QList<Observed> observations) const
{
    frame.version = api::kTraceVersion;
    frame.node = m_tracer.nodes.selfName();
    frame.sources = m_sources;
    qsizetype bytes = 0;
    for (Observed &observed : observations) {
        attribute(observed);
        if (!isEvent(observed.record))
            observed.record.timeUs = frame.timeUs;
        if (!m_filter(observed.record))
            continue;
        if (bytes < kMaxFrameBytes) {
            bytes += api::toJsonLine(observed.record).size();
            frame.records.append(observed.record);
        } else {
            ++frame.lost;
        }
    }
}

Result<Filter> checkTrace(const Tracer &tracer, const api::TraceRequest &request)
{
    const QStringList known = allSources();
    const auto isKnown = [&known](const QString &source) { return known.contains(source); };
    if (request.sources.isEmpty() || request.sources.size() > known.size() ||
        !std::ranges::all_of(request.sources, isKnown))
        return fail(code::badInput, "The sources of a trace must be among: " + known.join(", "));
    if (geteuid() != 0)
        return fail(code::unsupported, QStringLiteral("Tracing needs an agent that runs as root."));
    if (tracer.captures.children().size() >= kMaxTraces)
        return fail(
            code::limit, QStringLiteral("%1 already serves %2 traces.")
                             .arg(tracer.nodes.selfName(), QString::number(kMaxTraces)));
    return parseFilter(request.filter);
}

} // namespace

control::Feature
start(const control::FeatureContext &context, const std::function<QList<Container>()> &containers)
{
    auto tracer = std::make_unique<Tracer>(context, containers);
    rpc::serve(context.methods, api::kTraceCapture, [self = tracer.get()](const auto &call) {
        if (!self->nodes.runsHere(call.raw(), call->node))
            return;
        const auto filter = checkTrace(*self, call.request());
        if (!filter)
            call.reply(fail(filter.error()));
        else if (auto stream = call.raw()->stream())
            new Capture(*self, call->sources, *filter, std::move(stream));
    });
    return tracer;
}

} // namespace qd::tracing
