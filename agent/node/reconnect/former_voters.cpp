// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/former_voters.h"

#include "agent/network/mesh/state.h"
#include "shared/async/run_all.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

namespace qd::reconnect {
namespace {

constexpr QLatin1String kFormerVoterFile("/former_voters");
/// The file's first line. Each further line is a host.
constexpr QLatin1String kFormerVoterHeader("version 1");
constexpr int kNoticeDays = 30;
constexpr std::chrono::seconds kNoticePause{15};

} // namespace

Result<void> saveFormerVoters(const Query &query)
{
    if (!mesh::isOnMesh(query.paths.state))
        return {};
    QD_TRY_ASSIGN(hosts, hostsOutsideMesh(query));
    const QStringList lines = QStringList{kFormerVoterHeader} + *hosts;
    return replaceFile(query.paths.state + kFormerVoterFile, lines.join(u'\n').toUtf8());
}

Task<> notifyFormerVoters(
    Query query, quint16 port, api::RemovedMembers notice, std::function<bool()> isNeeded)
{
    const QString path = query.paths.state + kFormerVoterFile;
    if (!QFileInfo::exists(path))
        co_return {};
    QD_CO_TRY_ASSIGN(text, readTextFile(path, kMaxConfigFileBytes));
    QStringList hosts = QString::fromUtf8(*text).split(u'\n');
    if (hosts.takeFirst() != kFormerVoterHeader)
        co_return fail(code::corrupt, path + " does not contain hosts of version 1");
    const Request request{api::kMemberRemoved.name, api::toMap(notice)};
    const QDateTime end = QFileInfo(path).lastModified().addDays(kNoticeDays);
    while (isNeeded() && QDateTime::currentDateTimeUtc() < end) {
        std::vector<Task<Sighting>> calls;
        calls.reserve(size_t(hosts.size()));
        for (const QString &host : std::as_const(hosts))
            calls.push_back(probeAgent({host, port}, query.credentials, request));
        auto all = runAll(std::move(calls));
        ignore(co_await all); // they are expected to be dead
        co_await sleepFor(kNoticePause);
    }
    co_return removeFile(path);
}

} // namespace qd::reconnect
