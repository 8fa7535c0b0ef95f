// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/ownership.h"

#include "agent/localcluster/boot_loader.h"
#include "agent/localcluster/network_switch.h"

#include <QDir>
#include <QFile>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::host {

namespace {

/// Changes only what root owns, and follows no links.
void returnTree(const QString &top, const QStringList &skipped)
{
    const auto user = uid_t(qEnvironmentVariableIntValue("SUDO_UID"));
    const auto group = gid_t(qEnvironmentVariableIntValue("SUDO_GID"));
    if (geteuid() != 0 || user == 0)
        return;
    const auto giveBack = [user, group](const char *path) {
        struct stat status {};
        const bool isRoots = lstat(path, &status) == 0 && status.st_uid == 0 &&
                             (S_ISDIR(status.st_mode) || status.st_nlink == 1);
        if (isRoots && lchown(path, user, group) != 0)
            perror(path);
    };
    const QByteArray root = QFile::encodeName(top);
    giveBack(root.constData());
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(root.constData(), error), end;
         !error && entry != end; entry.increment(error)) {
        if (skipped.contains(QFile::decodeName(entry->path().c_str())))
            entry.disable_recursion_pending();
        else
            giveBack(entry->path().c_str());
    }
}

bool isForeign(const QString &path)
{
    return QFileInfo::exists(path) && ::access(QFile::encodeName(path).constData(), W_OK) != 0;
}

} // namespace

void returnProfileToUser(const LocalCluster &cluster)
{
    QStringList nodes;
    for (const NodeSpec &spec : cluster.nodes)
        nodes.append(spec.dir);
    returnTree(cluster.dir, nodes);
}

void returnReleaseKeyToUser(const LocalCluster &cluster)
{
    returnTree(releaseKeyFile(cluster.dir), {});
}

void returnFilesToUser(const LocalCluster &cluster)
{
    QStringList skipped;
    for (const NodeSpec &spec : cluster.nodes)
        skipped += spec.containerDirs();
    returnTree(cluster.dir, skipped);
}

Result<void> requireControl(const LocalCluster &cluster)
{
    if (geteuid() == 0 || !cluster.network.isOwn ||
        (!cluster.hasRunningNode() && !isSwitchRunning(cluster.dir)))
        return {};
    return fail(
        code::denied, QStringLiteral("the cluster in %1 runs as root; repeat the command with sudo")
                          .arg(cluster.dir));
}

Result<void> requireFileAccess(const LocalCluster &cluster, bool includingDisks)
{
    for (const NodeSpec &spec : cluster.nodes) {
        if (!QFileInfo::exists(spec.diskDir()))
            continue;
        if (isForeign(spec.stateDir()) || (includingDisks && isForeign(spec.diskDir())))
            return fail(
                code::denied, QStringLiteral("%1 contains files that belong to root; repeat the "
                                             "command with sudo, or choose another --dir")
                                  .arg(spec.dir));
    }
    return {};
}

} // namespace qd::host
