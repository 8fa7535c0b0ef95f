// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/state.h"

#include "agent/network/overlay/driver/files.h"
#include "shared/base/invalid.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFileInfo>

namespace qd::mesh {
namespace {

constexpr api::RecordFormat kMeshStateFormat{"the mesh", 1, 1 << 20};
constexpr qint64 kHintSeconds = 3'600;

QString hintsPath(const QString &stateDirectory)
{
    return stateDirectory + "/mesh/hints";
}

} // namespace

QString statePath(const QString &stateDirectory)
{
    return stateDirectory + "/mesh/state.json";
}

QString keyPath(const QString &stateDirectory)
{
    return stateDirectory + "/mesh/private.key";
}

Result<State> loadState(const QString &stateDirectory)
{
    const QString path = statePath(stateDirectory);
    if (!QFileInfo::exists(path))
        return fail(code::notFound, "This node is not on a mesh");
    QD_TRY_ASSIGN(bytes, readFileBytes(path, kMeshStateFormat.maxBytes));
    auto state = kMeshStateFormat.decode<State>(*bytes);
    const auto self = state ? parseMember(kMemberFormat.encode(state->self)) : fail(state.error());
    if (!self)
        return fail(code::corrupt, "Cannot read " + path + ": " + self.error().text());
    state->peers = peersOf(*self, state->peers);
    return state;
}

Result<void> saveState(const QString &stateDirectory, const State &state)
{
    QD_TRY(network::updateFile(statePath(stateDirectory), kMeshStateFormat.encode(state)));
    return {};
}

bool isOnMesh(const QString &stateDirectory)
{
    const auto state = loadState(stateDirectory);
    return state && state->hasMoved;
}

Result<void> addHints(const QString &stateDirectory, const QStringList &hosts)
{
    for (const QString &host : hosts)
        QD_TRY(require(isHost(host), '"' + host + "\" is not a host name or an IP address"));
    QD_TRY(require(
        hosts.size() <= kMaxAddresses, QString("Specify at most %1 hosts").arg(kMaxAddresses)));
    QStringList all = hosts + readHints(stateDirectory);
    all.removeDuplicates();
    return replaceFile(hintsPath(stateDirectory), all.join(u'\n').toUtf8());
}

QStringList readHints(const QString &stateDirectory)
{
    const QFileInfo file(hintsPath(stateDirectory));
    if (!file.exists() || file.lastModified().secsTo(QDateTime::currentDateTime()) > kHintSeconds)
        return {};
    QStringList hosts = QString::fromUtf8(readOrEmpty(file.filePath())).split(u'\n');
    hosts.removeIf(std::not_fn(isHost));
    return hosts.mid(0, kMaxAddresses);
}

} // namespace qd::mesh
