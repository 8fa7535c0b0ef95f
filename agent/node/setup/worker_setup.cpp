// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/setup/worker_setup.h"

#include "agent/cluster/config/outside_addresses.h"
#include "agent/node/setup/setup.h"
#include "agent/store/encryption/key_directory.h"
#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/net/security/pki_folder.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>
#include <QJsonDocument>
#include <QJsonObject>
#include <QNetworkProxy>
#include <QRandomGenerator>
#include <QUdpSocket>

namespace qd::node {
namespace {

constexpr int kJoinRetryMs = 1'000;

Task<WorkerIdentity> joinThrough(Config config, security::JoinToken token, QString peer)
{
    QD_CO_TRY_ASSIGN(voter, parseHostPort(peer, rpc::kControlPort));
    // Deleted later, because the task resumes inside its callbacks.
    const QScopedPointer<rpc::JoinClient, QScopedPointerDeleteLater> client(
        new rpc::JoinClient(token));
    auto connecting = fromCallback<QSslCertificate>(
        [&](const auto &done) { client->connectTo(voter->host, voter->port, done); });
    QD_CO_TRY(co_await connecting);
    if (config.address.isEmpty())
        config.address = client->localAddress();
    QD_CO_TRY_ASSIGN(request, makeWorkerRequest(config));
    auto asking = fromCallback<QCborMap>(
        [&](const auto &done) { client->ask(api::kWorkerJoin.name, api::toMap(*request), done); });
    const auto answer = co_await asking;
    const auto reply = answer ? api::fromCbor<api::WorkerJoinReply>(*answer) : fail(answer.error());
    QD_CO_TRY(reply);
    QD_CO_TRY(saveGivenOutsideAddresses(config));
    co_return saveJoinedWorker(config.paths, *request, *reply);
}

} // namespace

bool isWorkerFolder(const NodePaths &paths)
{
    if (!QFile::exists(paths.workerIdentity()))
        return false;
    const auto voter = loadIdentity(paths);
    return voter ? voter->removed : voter.error().code == code::notFound;
}

Result<WorkerIdentity> loadWorkerIdentity(const NodePaths &paths)
{
    QD_TRY_ASSIGN(bytes, readFileBytes(paths.workerIdentity(), kMaxConfigFileBytes));
    const QJsonObject json = QJsonDocument::fromJson(*bytes).object();
    auto identity = api::fromCbor<WorkerIdentity>(QCborMap::fromJsonObject(json));
    if (!identity || identity->version != WorkerIdentity().version ||
        identity->machineId.isEmpty() || identity->voters.isEmpty())
        return fail(
            code::corrupt, QStringLiteral("%1 does not contain a worker identity of version 1")
                               .arg(paths.workerIdentity()));
    return identity;
}

Result<void> saveWorkerIdentity(const NodePaths &paths, const WorkerIdentity &identity)
{
    return replaceFile(
               paths.workerIdentity(), QJsonDocument(api::toMap(identity).toJsonObject()).toJson())
        .map_error(uncapitalized);
}

Result<void> discardVoterState(const NodePaths &paths)
{
    QStringList files;
    if (QFile::exists(paths.identity())) { // the log's directory may be a mount point
        for (const QFileInfo &file : QDir(paths.wal()).entryInfoList({"*.wal*", "*.snap*"}))
            files.append(file.filePath());
    }
    for (const QString &keys : {paths.pki(), encryption::KeyDirectory(paths.state).path()}) {
        for (const QFileInfo &file : QDir(keys).entryInfoList(QDir::Files | QDir::Hidden))
            files.append(file.filePath());
    }
    files << paths.madeAlone() << paths.restored() << paths.recovered() << paths.identity();
    for (const QString &file : std::as_const(files)) {
        if (QFile::exists(file) && !QFile::remove(file))
            return fail(code::io, QStringLiteral("cannot delete %1").arg(file));
    }
    return {};
}

Result<api::WorkerJoinRequest> makeWorkerRequest(const Config &config)
{
    QD_TRY_ASSIGN(self, thisMachine(config));
    const auto csr =
        security::PkiFolder(config.paths.worker()).ensureNodeKey().and_then([&](const auto &key) {
            return security::makeRequest(key, self->name);
        });
    QD_TRY(csr);
    const QHostAddress ip(self->address);
    return api::WorkerJoinRequest{
        {},
        QString::fromLatin1(*csr),
        self->machineId,
        self->name,
        ip.isNull() ? self->address : ip.toString(),
        self->controlPort};
}

Result<WorkerIdentity> saveJoinedWorker(
    const NodePaths &paths, const api::WorkerJoinRequest &request,
    const api::WorkerJoinReply &reply)
{
    const WorkerIdentity identity{
        .clusterId = reply.clusterId,
        .clusterName = reply.clusterName,
        .machineId = request.machineId,
        .name = request.name,
        .address = request.address,
        .voters = reply.voters};
    const security::PkiFolder pki(paths.worker());
    return pki.ensureNodeKey()
        .and_then(
            [&](const QByteArray &key) { return pki.saveNode(reply.certificate.toLatin1(), key); })
        .and_then([&] { return pki.saveAuthorityCertificate(reply.ca.toLatin1()); })
        .and_then([&] { return pki.node(); })
        .and_then([&](const auto &) { return saveWorkerIdentity(paths, identity); })
        .map([&identity] { return identity; });
}

QString localAddressTowards(const QString &ip)
{
    QUdpSocket probe;
    probe.setProxy(QNetworkProxy::NoProxy);
    probe.connectToHost(QHostAddress(ip), rpc::kControlPort); // synchronous for UDP
    return probe.state() == QAbstractSocket::ConnectedState ? probe.localAddress().toString()
                                                            : QString();
}

Task<WorkerIdentity>
joinAsWorker(Config config, QString token, QStringList peers, QDeadlineTimer patience)
{
    QD_CO_TRY_ASSIGN(parsed, security::JoinToken::parse(token));
    if (peers.isEmpty())
        co_return fail(code::badInput, QStringLiteral("a worker needs the address of a voter"));
    QD_CO_TRY(claimStateFolder(config.paths));
    QString lastFailure;
    for (qsizetype attempt = 1;; ++attempt) {
        const QString &peer = peers.at((attempt - 1) % peers.size());
        auto joined = co_await joinThrough(config, *parsed, peer);
        if (joined)
            co_return joined;
        const Error &error = joined.error();
        const bool isFinal = error.code == code::denied || error.code == code::badInput ||
                             error.code == code::io || error.code == code::noSpace ||
                             error.code == code::limit;
        if (isFinal || (attempt >= peers.size() && patience.hasExpired()))
            co_return joined;
        if (attempt % peers.size() != 0)
            continue;
        if (patience.isForever() && std::exchange(lastFailure, error.text()) != error.text())
            qCWarning(lcNode).noquote() << "cannot join as a worker yet:" << lastFailure;
        // Jitter, because an autoscaler starts many workers at once.
        const int delayMs = kJoinRetryMs + QRandomGenerator::global()->bounded(kJoinRetryMs);
        co_await sleepFor(std::chrono::milliseconds(delayMs));
    }
}

} // namespace qd::node
