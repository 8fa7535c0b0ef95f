// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/volume_ownership.h"

#include "agent/kube/kubelet/pod_files.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/os/files.h"

#include <filesystem>
#include <sys/stat.h>

namespace qd::kube::kubelet {
namespace {

constexpr int kMaxOwnershipDepth = 512;
constexpr int kMaxSlowThreads = 256;

/// Containers may change the tree meanwhile, so each file is reached through its descriptor.
struct OwnershipWalk {
    gid_t group = 0;
    bool trustsRoot = false; ///< OnRootMismatch
    qint64 refused = 0;      ///< files that cannot be changed, as with NFS's root_squash

    Result<void> visit(const FileDescriptor &file, int depth)
    {
        struct stat about {};
        if (!file.isValid() || fstat(file.get(), &about) != 0)
            return errno == ENOENT && depth > 0 ? Result<void>() : errnoFailure();
        const mode_t mode = (about.st_mode & ALLPERMS) | (S_ISDIR(about.st_mode) ? 02770U : 0660U);
        const bool isRight = about.st_gid == group && (about.st_mode & ALLPERMS) == mode;
        if (S_ISLNK(about.st_mode) || (isRight && trustsRoot && depth == 0))
            return {};
        if (depth > kMaxOwnershipDepth)
            return fail(code::limit, "its directories are nested too deeply");
        const std::string self = "/proc/self/fd/" + std::to_string(file.get());
        if (S_ISDIR(about.st_mode)) {
            std::error_code error;
            for (std::filesystem::directory_iterator entry(self, error), end;
                 !error && entry != end; entry.increment(error)) {
                const FileDescriptor child(
                    ::open(entry->path().c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
                QD_TRY(visit(child, depth + 1));
            }
            if (error)
                return fail(errnoError({}, error.value()));
        }
        // The root comes last, so it shows whether an earlier walk has ended.
        if (!isRight &&
            (chown(self.c_str(), uid_t(-1), group) != 0 || chmod(self.c_str(), mode) != 0))
            ++refused;
        return {};
    }
};

} // namespace

QThreadPool &slowVolumePool()
{
    static auto *const pool = new QThreadPool; // never destroyed, which would wait for its threads
    pool->setMaxThreadCount(kMaxSlowThreads);
    return *pool;
}

Result<void> applyFsGroup(const QString &path, const QJsonObject &pod)
{
    const QJsonObject security = objectAt(pod, "spec.securityContext");
    if (!security.contains(u"fsGroup"))
        return {};
    OwnershipWalk walk{
        gid_t(integerAt(security, "fsGroup")),
        stringAt(security, "fsGroupChangePolicy") == u"OnRootMismatch"};
    if (const auto done = walk.visit(openFile(path, O_PATH), 0); !done)
        return fail(done.error().during("Cannot apply fsGroup to " + path));
    if (walk.refused > 0)
        qCWarning(lcNode).noquote()
            << "Cannot apply fsGroup to" << walk.refused << "files in" << path;
    return {};
}

Task<> applyFsGroupToClaims(ClaimedVolumes claims, QJsonObject pod)
{
    for (auto claim = claims.cbegin(); claim != claims.cend(); ++claim) {
        if (!claim->takesFsGroup)
            continue;
        const auto done = co_await inWorker(slowVolumePool(), applyFsGroup, claim->path, pod);
        if (!done)
            co_return fail(volumeError(done.error(), claim.key()));
    }
    co_return {};
}

} // namespace qd::kube::kubelet
