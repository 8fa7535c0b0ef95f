// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/workload_streams.h"
#include "shared/protocol/api/methods/releases.h"

namespace qd::session {

/// Publishes a local release file. Destroying it cancels the upload.
class ReleaseUpload final : public JsonLineStream {
    Q_OBJECT
public:
    /// Takes the size from the file. Fails if `path` is not a readable regular file.
    static Result<std::unique_ptr<ReleaseUpload>>
    start(Client &client, const QString &path, api::ReleasePublish request);
    ReleaseUpload(Client &client, std::unique_ptr<QFile> file, const api::ReleasePublish &request);

Q_SIGNALS:
    void progress(const QString &message, qint64 doneBytes, qint64 totalBytes);
    /// The last signal, in whose handlers the object may be destroyed.
    void finished(const qd::Result<qd::Release> &release);

private:
    Result<void> takeLine(const QCborMap &line) override;
    void reportEnd(const Result<void> &end) override;

    qint64 m_totalBytes;
    std::optional<Release> m_release;
};

/// The same without progress reports. The upload ends with the client at the latest.
QFuture<Result<Release>>
publishRelease(Client &client, const QString &path, const api::ReleasePublish &request);

} // namespace qd::session
