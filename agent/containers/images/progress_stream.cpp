// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/progress_stream.h"

#include "agent/containers/images/files.h"
#include "agent/containers/images/transfers.h"
#include "shared/protocol/api/json_lines.h"

namespace qd::images {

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

void ProgressStream::run(Task<api::ImageProgress> task)
{
    m_task = std::move(task).spawn(this, [this](const Result<api::ImageProgress> &last) {
        if (last) {
            m_stream->write(api::toJsonLine(*last));
            m_stream->end();
        } else {
            m_stream->abort(last.error());
            deleteLater();
        }
    });
}

void ProgressStream::report(const api::ImageProgress &progress)
{
    constexpr qsizetype maxQueuedBytes = 64 * 1024;
    if (m_stream->queued() < maxQueuedBytes)
        m_stream->write(api::toJsonLine(progress));
}

Task<> ProgressStream::receive(QString path, qint64 sizeBytes, Transfer *transfer)
{
    QTimer stalled;
    stalled.setSingleShot(true);
    stalled.setInterval(std::chrono::minutes(2));
    connect(
        &stalled, &QTimer::timeout, this, [this] { m_inputArrived.notify(); },
        Qt::QueuedConnection);
    transfer->report("Receiving", 0, sizeBytes);
    for (qint64 received = 0; received < sizeBytes;) {
        stalled.start();
        while (m_input.isEmpty() && stalled.isActive())
            co_await m_inputArrived.wait();
        if (m_input.isEmpty())
            co_return fail(code::deadline, "the client has sent no data for 2 minutes");
        const QByteArray bytes = std::exchange(m_input, {});
        received += bytes.size();
        if (received > sizeBytes)
            break;
        auto write = onWorker<void>([path, bytes](const CancelFlag &) {
            return appendToFile(path, bytes).and_then([&] { return checkFreeSpace(path, 0); });
        });
        if (const auto written = co_await write; !written)
            co_return written;
        m_stream->consumed(bytes.size());
        transfer->report("Receiving", received, sizeBytes);
        if (received == sizeBytes && m_input.isEmpty())
            co_return {};
    }
    co_return fail(code::badInput, "the client sent more data than it announced");
}

} // namespace qd::images
