// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/progress_stream.h"

#include "agent/cluster/control/disk_space.h"
#include "shared/async/file_worker.h"
#include "shared/async/timeout.h"
#include "shared/os/files.h"

namespace qd::control {

ProgressStream::ProgressStream(std::shared_ptr<rpc::Stream> stream, QObject *parent)
    : QObject(parent)
    , m_stream(std::move(stream))
{
    m_stream->setAutoCredit(false);
    connect(m_stream.get(), &rpc::Stream::received, this, [this](const QByteArray &bytes) {
        m_input.append(bytes);
        m_inputArrived.notify();
    });
    connect(m_stream.get(), &rpc::Stream::ended, this, &QObject::deleteLater);
}

ProgressStream::~ProgressStream()
{
    m_task.cancel();
}

void ProgressStream::finish(const Result<QByteArray> &lastLine)
{
    if (!lastLine) {
        m_stream->abort(lastLine.error());
        return deleteLater();
    }
    m_stream->write(*lastLine);
    m_stream->end();
}

Task<> ProgressStream::send(QByteArray lines)
{
    m_stream->write(lines);
    while (m_stream->queued() >= kMaxQueuedBytes) {
        const QScopedPointer<QObject, QScopedPointerDeleteLater> receiver(new QObject);
        auto drained = fromCallback<void>([&](const auto &done) {
            connect(
                m_stream.get(), &rpc::Stream::drained, receiver.get(),
                [done] { done(Result<void>()); }, Qt::QueuedConnection);
        });
        const auto waited = co_await withTimeout(std::move(drained), std::chrono::minutes(2));
        if (!waited)
            co_return fail(code::deadline, "the client has read no data for 2 minutes");
    }
    co_return {};
}

Task<> ProgressStream::receive(
    std::shared_ptr<const QString> path, qint64 sizeBytes, std::function<void(qint64)> progress)
{
    QTimer stalled;
    stalled.setSingleShot(true);
    stalled.setInterval(std::chrono::minutes(2));
    connect(
        &stalled, &QTimer::timeout, this, [this] { m_inputArrived.notify(); },
        Qt::QueuedConnection);
    progress(0);
    for (qint64 received = 0; received < sizeBytes;) {
        stalled.start();
        while (m_input.isEmpty() && stalled.isActive())
            ignore(co_await m_inputArrived.wait());
        if (m_input.isEmpty())
            co_return fail(code::deadline, "the client has sent no data for 2 minutes");
        const QByteArray bytes = std::exchange(m_input, {});
        received += bytes.size();
        if (received > sizeBytes)
            break;
        auto write = onWorker<void>([path, bytes](const CancelFlag &) {
            return appendToFile(*path, bytes).and_then([&] { return checkFreeSpace(*path, 0); });
        });
        QD_CO_TRY(co_await write);
        m_stream->consumed(bytes.size());
        progress(received);
        if (received == sizeBytes && m_input.isEmpty())
            co_return {};
    }
    co_return fail(code::badInput, "the client sent more data than it announced");
}

} // namespace qd::control
