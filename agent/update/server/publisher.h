// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/server/release_files.h"
#include "shared/net/rpc/stream.h"

namespace qd::update::server {

/// One call of release.publish: receive, verify, copy to a second node, enter into the catalog.
/// It deletes itself when the stream ends, which cancels it.
class Publisher : public QObject {
public:
    struct Services {
        StoredState &stored;
        ReleaseFiles &files;
        control::NodeLookup nodes;
        const Clock &clock;
        QStringList keyDirectories;
    };
    /// Checks what can be checked before the upload.
    static Result<void> check(const api::ReleasePublish &request);

    Publisher(
        Services services, api::ReleasePublish request, std::shared_ptr<rpc::Stream> stream,
        QObject *parent);
    ~Publisher() override;

    /// `published` is called on success, and returns the row for the last line.
    void start(const std::function<Release(const ReleaseRecord &)> &published);

private:
    Task<ReleaseRecord> run();
    Task<> receive(std::shared_ptr<const QString> path);
    Task<QStringList> replicate(const ReleaseRecord *release);
    void report(const QString &message, qint64 doneBytes);

    Services m_services;
    api::ReleasePublish m_request;
    std::shared_ptr<rpc::Stream> m_stream;
    QByteArray m_input; ///< bounded by the stream's credit
    images::Notifier m_inputArrived;
    TaskHandle m_task;
};

} // namespace qd::update::server
