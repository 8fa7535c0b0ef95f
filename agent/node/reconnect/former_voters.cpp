// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/former_voters.h"

#include "agent/cluster/membership/recovery.h"
#include "agent/network/mesh/state.h"
#include "shared/async/run_all.h"
#include "shared/net/security/pki_folder.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QMessageAuthenticationCode>
#include <openssl/crypto.h>

namespace qd::reconnect {
namespace {

constexpr QLatin1String kFormerVoterFile("/former_voters");
/// The file's first line. Each further line is a host.
constexpr QLatin1String kFormerVoterHeader("version 1");
constexpr int kNoticeDays = 30;
constexpr std::chrono::seconds kNoticePause{15};

Result<api::RestoreProof> proveRestore(const node::NodePaths &paths, quint64 restoredCluster)
{
    QD_TRY_ASSIGN(authority, security::PkiFolder(paths.pki()).authority());
    const QByteArray message = "restored as " + node::idText(restoredCluster).toLatin1();
    const QByteArray digest =
        QMessageAuthenticationCode::hash(message, authority->keyPem(), QCryptographicHash::Sha256);
    return api::RestoreProof{QString::fromLatin1(digest.toHex())};
}

/// Returns whether the host has joined the survivor's cluster.
Task<bool> notifyFormerVoter(Query query, Survivor self, QString host)
{
    const HostPort place{host, self.controlPort};
    // A sole voter's membership is final, because no other leader can overwrite it.
    const bool isFinal = self.isOnlyVoter();
    Request request;
    if (isFinal)
        request = {api::kMemberRemoved.name, api::toMap(self.removed)};
    QD_CO_TRY_ASSIGN(seen, co_await probeAgent(place, query.credentials, request));
    const quint64 cluster = node::idFromText(seen->clusterId);
    if (node::successorClusterId(cluster, self.machineId) != self.cluster)
        co_return !isFinal && seen->isTrusted && cluster == self.cluster;
    // That voter knows this machine only as a worker, and refuses its new certificate.
    QD_CO_TRY_ASSIGN(proof, proveRestore(query.paths, self.cluster));
    request = {api::kMemberReplaced.name, api::toMap(*proof), true};
    QD_CO_TRY(co_await probeAgent(place, query.credentials, request));
    co_return false;
}

} // namespace

bool isProofOfRestore(const QString &proof, const node::NodePaths &paths, quint64 restoredCluster)
{
    const auto expected = proveRestore(paths, restoredCluster);
    return expected && expected->proof.size() == proof.size() &&
           CRYPTO_memcmp(
               expected->proof.data(), proof.data(), size_t(proof.size()) * sizeof(QChar)) == 0;
}

Result<void> saveFormerVoters(const Query &query)
{
    if (!mesh::isOnMesh(query.paths.state))
        return {};
    QD_TRY_ASSIGN(hosts, hostsOutsideMesh(query));
    const QStringList lines = QStringList{kFormerVoterHeader} + *hosts;
    return replaceFile(query.paths.state + kFormerVoterFile, lines.join(u'\n').toUtf8());
}

Task<> notifyFormerVoters(Query query, Survivor self)
{
    const QString path = query.paths.state + kFormerVoterFile;
    if (!QFileInfo::exists(path))
        co_return {};
    QD_CO_TRY_ASSIGN(text, readTextFile(path, kMaxConfigFileBytes));
    QStringList hosts = QString::fromUtf8(*text).split(u'\n');
    if (hosts.takeFirst() != kFormerVoterHeader)
        co_return fail(code::corrupt, path + " does not contain hosts of version 1");
    const QDateTime end = QFileInfo(path).lastModified().addDays(kNoticeDays);
    while (QDateTime::currentDateTimeUtc() < end) {
        std::vector<Task<bool>> calls;
        calls.reserve(size_t(hosts.size()));
        for (const QString &host : std::as_const(hosts))
            calls.push_back(notifyFormerVoter(query, self, host));
        auto all = runAll(std::move(calls));
        QD_CO_TRY_ASSIGN(results, co_await all);
        // A failure is the usual result, because they are expected to be dead.
        if (std::ranges::any_of(*results, [](const auto &each) { return each.value_or(false); }))
            break;
        co_await sleepFor(kNoticePause);
    }
    co_return removeFile(path);
}

} // namespace qd::reconnect
