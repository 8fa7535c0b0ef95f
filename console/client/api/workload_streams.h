// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/base/error_equality.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/json_lines.h"
#include "shared/protocol/api/methods/containers.h"
#include "shared/protocol/api/methods/images.h"

#include <QFile>

/// The client side of the streamed container and image methods. Destroying an object cancels its
/// call. Its last signal is finished(), in whose handlers it may be destroyed.
namespace qd::session {

/// For calls that can pull an image or wait for a container to stop: the agent's maximum.
inline constexpr int kWorkloadDeadlineMs = 600'000;

/// A stream of JSON lines.
class JsonLineStream : public QObject {
    Q_OBJECT
public:
    explicit JsonLineStream(std::unique_ptr<ByteStream> stream);
    /// For flow control: setPaced(), queued() and drained().
    ByteStream &bytes() { return *m_stream; }

protected:
    /// An error ends the stream.
    virtual Result<void> takeLine(const QCborMap &line) = 0;
    /// Called once, from the event loop.
    virtual void reportEnd(const Result<void> &end) = 0;
    void end(const Result<void> &result);
    /// Writes the open file to the stream, as fast as the agent reads it.
    void upload(std::unique_ptr<QFile> file);

private:
    void receive(const QByteArray &bytes);
    void uploadChunk();

    std::unique_ptr<ByteStream> m_stream;
    api::JsonLineReader m_reader;
    bool m_hasEnded = false;
    std::unique_ptr<QFile> m_file;
    qint64 m_remainingBytes = 0;
    SingleShotTimer m_uploadTimer{[this] { uploadChunk(); }};
};

/// Fails unless `path` is a readable regular file that is not empty.
Result<std::unique_ptr<QFile>> openUpload(const QString &path);

/// A container's log or output, or a command in a container.
class ContainerStream final : public JsonLineStream {
    Q_OBJECT
public:
    ContainerStream(Client &client, const api::ContainerLogs &request);
    ContainerStream(Client &client, const api::ContainerExec &request);
    /// The output of a container that was just run with ContainerRun::attach.
    ContainerStream(Client &client, const api::ContainerName &request);

    /// These three are for exec, and may be called at once.
    void write(const QByteArray &input);
    void closeInput();
    void resize(int columns, int rows);

Q_SIGNALS:
    /// A piece may end inside a line or inside a UTF-8 sequence.
    void output(const QByteArray &bytes, bool isStandardError);
    /// With the exit code; without one for the log of a container that is still running.
    void finished(const qd::Result<std::optional<int>> &exitCode);

private:
    Result<void> takeLine(const QCborMap &line) override;
    void reportEnd(const Result<void> &end) override;

    std::optional<int> m_exitCode;
};

/// An image pull, or the import of a local archive.
class ImageTransfer final : public JsonLineStream {
    Q_OBJECT
public:
    ImageTransfer(Client &client, const api::ImagePull &request);
    /// Uploads the open `archive` as fast as the agent reads it.
    ImageTransfer(Client &client, std::unique_ptr<QFile> archive, const QString &name);
    /// Fails if `path` is not a readable regular file. `name` empty: the names in the archive.
    static Result<std::unique_ptr<ImageTransfer>>
    importFile(Client &client, const QString &path, const QString &name);

Q_SIGNALS:
    void progress(const qd::api::ImageProgress &progress);
    /// With the last line, which has the names and the warnings.
    void finished(const qd::Result<qd::api::ImageProgress> &last);

private:
    Result<void> takeLine(const QCborMap &line) override;
    void reportEnd(const Result<void> &end) override;

    api::ImageProgress m_last;
};

} // namespace qd::session
