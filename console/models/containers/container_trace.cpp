// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/container_trace.h"

#include "console/client/session/calls.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"
#include "shared/protocol/tracing/report.h"

namespace qd::models {

ContainerTrace::ContainerTrace(QObject *parent)
    : ContainerDetail({"id"}, parent)
{
}

void ContainerTrace::clear()
{
    m_stream.reset();
    if (m_isFile) // a reconnection does not affect it
        return;
    m_reader = {};
    m_recorded.clear();
    m_totals.clear();
    m_commands.clear();
    m_unavailable.clear();
    m_recordedBytes = m_intervalMs = m_lost = 0;
    Q_EMIT changed();
    Q_EMIT commandsChanged();
}

void ContainerTrace::load(session::Client &client)
{
    const api::TraceRequest request{
        field("node"),
        "container.id=" + field("id").left(12),
        {"cpu", "io", "network", "commands"}};
    m_stream = session::openStream(client, api::kTraceCapture, request);
    connect(m_stream.get(), &session::ByteStream::received, this, &ContainerTrace::receive);
    connect(m_stream.get(), &session::ByteStream::ended, this, [this](const Error &error) {
        setStatus(false, error.code.isEmpty() ? tr("The trace has ended.") : error.text());
    });
}

void ContainerTrace::receive(const QByteArray &bytes)
{
    const auto lines = m_reader.feed(bytes);
    if (!lines)
        return setStatus(false, lines.error().text());
    for (const QCborMap &line : *lines) {
        const auto frame = tracing::decodeFrame(line);
        if (!frame)
            return setStatus(false, frame.error().text());
        m_recordedBytes +=
            m_recorded.emplace_back(frame->timeUs, api::jsonLineOf(line)).second.size();
        while (m_recordedBytes > kMaxRecordedBytes)
            m_recordedBytes -= m_recorded.takeFirst().second.size();
        if (frame->intervalMs > 0) {
            m_totals.clear();
            m_intervalMs = 0;
        }
        add(*frame);
        Q_EMIT changed();
        if (std::ranges::any_of(frame->records, tracing::isEvent))
            Q_EMIT commandsChanged();
        setStatus(m_intervalMs == 0);
    }
}

void ContainerTrace::add(const api::TraceFrame &frame)
{
    m_intervalMs += std::clamp<qint64>(frame.intervalMs, 0, std::numeric_limits<int>::max());
    m_lost += std::clamp<qint64>(frame.lost, 0, std::numeric_limits<int>::max());
    m_unavailable.clear();
    for (const QString &source : tracing::allSources()) {
        const bool isSampled =
            frame.sources.contains(source) || (source == u"cpu" && frame.sources.contains(u"io"));
        if (!isSampled || frame.unavailable.contains(source))
            m_unavailable.insert(
                source, frame.unavailable.value(source, tr("It was not recorded.")));
    }
    for (const api::TraceRecord &record : frame.records) {
        if (!tracing::isEvent(record)) {
            Totals &totals = m_totals[record.pid];
            totals.process = record;
            totals.cpuMs += double(record.cpuMs);
            (record.type == u"process" ? totals.ioBytes : totals.networkBytes) +=
                double(record.bytes.value_or(0));
        } else if (const QString command = tracing::commandOf(record); !command.isEmpty()) {
            m_commands.prepend(QVariantMap{
                {"time", QDateTime::fromMSecsSinceEpoch(record.timeUs / 1000)},
                {"user", tracing::userName(record)},
                {"container", record.container},
                {"command", command}});
        }
    }
    m_commands.resize(std::min(m_commands.size(), kMaxCommands));
}

QVariantList ContainerTrace::processes() const
{
    const double seconds = double(std::max<qint64>(m_intervalMs, 1)) / 1000;
    QVariantList rows;
    for (const Totals &totals : m_totals) {
        const api::TraceRecord &process = totals.process;
        rows.append(QVariantMap{
            {"name", process.name},
            {"command", process.command},
            {"container", process.container},
            {"pid", process.pid},
            {"vpid", process.vpid},
            {"cpu", totals.cpuMs / 10 / seconds},
            {"io", process.bytes ? totals.ioBytes / seconds : -1},
            {"network", totals.networkBytes / seconds}});
    }
    return rows;
}

int ContainerTrace::seconds() const
{
    if (m_recorded.isEmpty())
        return int(m_intervalMs / 1000);
    return int((m_recorded.last().first - m_recorded.first().first) / 1'000'000);
}

void ContainerTrace::save(const QUrl &file)
{
    QByteArray text;
    for (const auto &frame : std::as_const(m_recorded))
        text += frame.second;
    // Command lines can contain secrets.
    if (const auto saved = replaceFile(file.toLocalFile(), text, 0600); !saved)
        return Q_EMIT failed(tr("Cannot save the trace"), saved.error().cause->text());
    Q_EMIT done(tr("Saved the trace to %1").arg(file.toLocalFile()));
}

bool ContainerTrace::open(const QUrl &file)
{
    const auto frames = readFileBytes(file.toLocalFile(), tracing::kMaxTraceFileBytes)
                            .and_then(tracing::decodeTraceFile);
    if (!frames) {
        Q_EMIT failed(tr("Cannot open the trace"), frames.error().text());
        return false;
    }
    m_isFile = false;
    clear();
    m_isFile = true;
    for (const api::TraceFrame &frame : *frames)
        add(frame);
    Q_EMIT changed();
    Q_EMIT commandsChanged();
    return true;
}

} // namespace qd::models
