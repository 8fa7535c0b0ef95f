// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/workload_streams.h"

#include "console/client/session/calls.h"

#include <QFileInfo>
#include <QPointer>

namespace qd::session {
namespace {

constexpr qint64 kUploadChunkBytes = 256 * 1024;
const CallOptions kWorkloadCall{kWorkloadDeadlineMs, {}};

tl::unexpected<Error> unreadableUpload(const QString &path, const QString &cause)
{
    return fail(code::io, QStringLiteral("Cannot read %1: %2.").arg(path, cause));
}

} // namespace

JsonLineStream::JsonLineStream(std::unique_ptr<ByteStream> stream)
    : m_stream(std::move(stream))
{
    connect(m_stream.get(), &ByteStream::received, this, &JsonLineStream::receive);
    connect(m_stream.get(), &ByteStream::ended, this, [this](const Error &error) {
        if (error.code == code::unreachable)
            end(fail(error.during(QStringLiteral("The connection was lost"))));
        else if (!error.code.isEmpty())
            end(fail(error));
        else if (m_reader.hasPartialLine())
            end(fail(code::corrupt, QStringLiteral("The stream ended inside a line.")));
        else
            end({});
    });
}

void JsonLineStream::receive(const QByteArray &bytes)
{
    if (m_hasEnded)
        return;
    const auto lines = m_reader.feed(bytes);
    if (!lines)
        return end(fail(lines.error()));
    const QPointer<JsonLineStream> self(this);
    for (const QCborMap &line : *lines) {
        const auto taken = takeLine(line);
        if (!self)
            return;
        if (!taken)
            return end(taken);
    }
}

void JsonLineStream::end(const Result<void> &result)
{
    if (!std::exchange(m_hasEnded, true))
        QMetaObject::invokeMethod(
            this, [this, result] { reportEnd(result); }, Qt::QueuedConnection);
}

void JsonLineStream::upload(std::unique_ptr<QFile> file)
{
    m_file = std::move(file);
    m_remainingBytes = m_file->size();
    connect(&bytes(), &ByteStream::drained, &m_uploadTimer, qOverload<>(&QTimer::start));
    m_uploadTimer.start();
}

void JsonLineStream::uploadChunk()
{
    if (m_hasEnded || m_remainingBytes == 0 || bytes().queued() >= kUploadChunkBytes)
        return;
    const QByteArray chunk = m_file->read(std::min(kUploadChunkBytes, m_remainingBytes));
    if (chunk.isEmpty()) {
        const bool wasTruncated = m_file->error() == QFile::NoError;
        return end(unreadableUpload(
            m_file->fileName(), wasTruncated ? QStringLiteral("it was truncated during the upload")
                                             : m_file->errorString()));
    }
    m_remainingBytes -= chunk.size();
    bytes().write(chunk);
    m_uploadTimer.start();
}

Result<std::unique_ptr<QFile>> openUpload(const QString &path)
{
    // Checked first, because opening a named pipe blocks.
    if (const QFileInfo info(path); info.exists() && !info.isFile())
        return unreadableUpload(path, QStringLiteral("it is not a regular file"));
    auto file = std::make_unique<QFile>(path);
    if (!file->open(QIODevice::ReadOnly))
        return unreadableUpload(path, file->errorString());
    if (file->size() == 0)
        return unreadableUpload(path, QStringLiteral("it is empty"));
    return file;
}

ContainerStream::ContainerStream(Client &client, const api::ContainerLogs &request)
    : JsonLineStream(openStream(client, api::kContainerLogs, request, kWorkloadCall))
{
}

ContainerStream::ContainerStream(Client &client, const api::ContainerExec &request)
    : JsonLineStream(openStream(client, api::kContainerExec, request, kWorkloadCall))
{
}

ContainerStream::ContainerStream(Client &client, const api::ContainerName &request)
    : JsonLineStream(openStream(client, api::kContainerAttach, request, kWorkloadCall))
{
}

void ContainerStream::write(const QByteArray &input)
{
    for (qsizetype start = 0; start < input.size(); start += api::kJsonLineChunkBytes)
        bytes().write(
            api::toJsonLine(api::ContainerInput{input.mid(start, api::kJsonLineChunkBytes)}));
}

void ContainerStream::closeInput()
{
    bytes().write(api::toJsonLine(api::ContainerInput{.close = true}));
}

void ContainerStream::resize(int columns, int rows)
{
    bytes().write(api::toJsonLine(api::ContainerInput{.columns = columns, .rows = rows}));
}

Result<void> ContainerStream::takeLine(const QCborMap &line)
{
    QD_TRY_ASSIGN(piece, api::fromCbor<api::ContainerOutput>(line));
    if (piece->exitCode)
        m_exitCode = piece->exitCode;
    const QPointer<ContainerStream> self(this);
    if (!piece->out.isEmpty())
        Q_EMIT output(piece->out, false);
    if (self && !piece->err.isEmpty())
        Q_EMIT output(piece->err, true);
    return {};
}

void ContainerStream::reportEnd(const Result<void> &end)
{
    Q_EMIT finished(end.map([this] { return m_exitCode; }));
}

ImageTransfer::ImageTransfer(Client &client, const api::ImagePull &request)
    : JsonLineStream(openStream(client, api::kImagePull, request, kWorkloadCall))
{
}

ImageTransfer::ImageTransfer(Client &client, std::unique_ptr<QFile> archive, const QString &name)
    : JsonLineStream(openStream(client, api::kImageImport, {name, archive->size()}, kWorkloadCall))
{
    upload(std::move(archive));
}

Result<std::unique_ptr<ImageTransfer>>
ImageTransfer::importFile(Client &client, const QString &path, const QString &name)
{
    auto archive = openUpload(path);
    QD_TRY(archive);
    return std::make_unique<ImageTransfer>(client, std::move(*archive), name);
}

Result<void> ImageTransfer::takeLine(const QCborMap &line)
{
    QD_TRY_ASSIGN(step, api::fromCbor<api::ImageProgress>(line));
    m_last = *step;
    Q_EMIT progress(*step);
    return {};
}

void ImageTransfer::reportEnd(const Result<void> &end)
{
    Q_EMIT finished(end.map([this] { return m_last; }));
}

} // namespace qd::session
