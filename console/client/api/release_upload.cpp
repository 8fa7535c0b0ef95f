// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/release_upload.h"

#include "console/client/session/calls.h"

#include <QPromise>
#include <QRegularExpression>

namespace qd::session {
namespace {

/// The version in the manifest of a Quarterdeck release; empty for any other file. With it in the
/// request, the audit log names the release. The agent rejects a file of another version.
QString declaredVersion(QFile &file)
{
    constexpr qint64 kHeaderBytes = 16'384;
    static const QRegularExpression version(R"x("version":"(\d+\.\d+\.\d+)")x");
    const QByteArray header = file.peek(kHeaderBytes);
    return header.startsWith("QDRELEASE/") ? version.match(QString::fromLatin1(header)).captured(1)
                                           : QString();
}

} // namespace

Result<std::unique_ptr<ReleaseUpload>>
ReleaseUpload::start(Client &client, const QString &path, api::ReleasePublish request)
{
    auto file = openUpload(path);
    QD_TRY(file);
    request.sizeBytes = (*file)->size();
    if (request.version.isEmpty())
        request.version = declaredVersion(**file);
    return std::make_unique<ReleaseUpload>(client, std::move(*file), request);
}

ReleaseUpload::ReleaseUpload(
    Client &client, std::unique_ptr<QFile> file, const api::ReleasePublish &request)
    : JsonLineStream(openStream(client, api::kReleasePublish, request, {kWorkloadDeadlineMs, {}}))
    , m_totalBytes(request.sizeBytes)
{
    upload(std::move(file));
}

Result<void> ReleaseUpload::takeLine(const QCborMap &line)
{
    QD_TRY_ASSIGN(step, api::fromCbor<api::ReleaseProgress>(line));
    if (step->release)
        m_release = step->release;
    else
        Q_EMIT progress(step->message, step->doneBytes, m_totalBytes);
    return {};
}

void ReleaseUpload::reportEnd(const Result<void> &end)
{
    Q_EMIT finished(end.and_then([this]() -> Result<Release> {
        if (m_release)
            return *m_release;
        return fail(code::unknownOutcome, QStringLiteral("The agent did not confirm the release."));
    }));
}

QFuture<Result<Release>>
publishRelease(Client &client, const QString &path, const api::ReleasePublish &request)
{
    const auto promise = std::make_shared<QPromise<Result<Release>>>();
    const auto finish = [promise](const Result<Release> &release) {
        promise->addResult(release);
        promise->finish();
    };
    promise->start();
    if (auto started = ReleaseUpload::start(client, path, request)) {
        ReleaseUpload *const upload = started->release();
        upload->setParent(&client);
        QObject::connect(upload, &ReleaseUpload::finished, upload, finish);
        QObject::connect(upload, &ReleaseUpload::finished, upload, &QObject::deleteLater);
    } else {
        finish(fail(started.error()));
    }
    return promise->future();
}

} // namespace qd::session
