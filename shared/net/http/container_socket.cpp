// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/container_socket.h"

#include "shared/os/file_descriptor.h"
#include "shared/os/files.h"

#include <QDir>
#include <QRegularExpression>
#include <QVersionNumber>
#include <array>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <linux/magic.h>
#include <optional>
#include <sys/vfs.h>

namespace qd::http {
namespace {

/// In the cgroup of a container's processes: the ID that Docker, Podman and containerd give it, or
/// that of the native runtime.
constexpr char kContainerId[] = "[0-9a-f]{64}|/container-[0-9a-f]{32}";
/// On a hybrid hierarchy, a native container has no cgroup v2 but that of its unit.
constexpr char kContainerUnit[] = R"(/container-[^/]+-[0-9a-f]{8}\.service)";

/// `cgroups` has a path on each line. The trusted slice counts only above the container's cgroup,
/// because the container may choose the names below it.
bool isOtherContainer(const QString &cgroups, const QRegularExpression &pattern)
{
    static const QString own = QString::fromUtf8(readOrEmpty("/proc/self/cgroup"));
    for (const QString &path : cgroups.split(u'\n')) {
        const QString untrusted = path.left(path.indexOf(u"/trusted.slice/"));
        for (auto matches = pattern.globalMatch(untrusted); matches.hasNext();) {
            if (!own.contains(matches.next().captured()))
                return true;
        }
    }
    return false;
}

QString linkTarget(const QString &path)
{
    std::error_code failed; // then the target is empty
    return QString::fromStdString(std::filesystem::read_symlink(path.toStdString(), failed));
}

FileDescriptor openUnifiedHierarchy()
{
    for (const char *path : {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}) {
        struct statfs about = {};
        if (statfs(path, &about) == 0 && about.f_type == CGROUP2_SUPER_MAGIC)
            return FileDescriptor(open(path, O_RDONLY | O_CLOEXEC));
    }
    return {};
}

/// Empty if the ID tells nothing, the cgroup is gone, or this process may not look it up.
QString cgroupPath(quint64 id)
{
    constexpr quint64 kRootId = 1;
    constexpr int kKernfsHandle = 0xfe;
    // Once net_cls is in use, an older kernel assigns every socket to the root.
    if (id == kRootId &&
        QVersionNumber::fromString(QSysInfo::kernelVersion()) < QVersionNumber(5, 15))
        return {};
    alignas(file_handle) std::array<char, sizeof(file_handle) + sizeof id> bytes{};
    auto *const handle = reinterpret_cast<file_handle *>(bytes.data());
    handle->handle_bytes = sizeof id;
    handle->handle_type = kKernfsHandle;
    std::memcpy(bytes.data() + sizeof(file_handle), &id, sizeof id);
    const FileDescriptor top = openUnifiedHierarchy();
    const FileDescriptor cgroup(open_by_handle_at(top.get(), handle, O_PATH | O_CLOEXEC));
    return cgroup.isValid() ? linkTarget("/proc/self/fd/" + QString::number(cgroup.get()))
                            : QString();
}

bool holdsSocket(const QString &process, quint32 inode)
{
    const QString socket = QStringLiteral("socket:[%1]").arg(inode);
    const QDir files(process + "/fd");
    return std::ranges::any_of(files.entryList(QDir::Files | QDir::System), [&](const auto &name) {
        return linkTarget(files.filePath(name)) == socket;
    });
}

/// The slow way. A container can hide its socket in a message, so where one shares this network,
/// the socket counts as a container's unless another process holds it.
bool mayBelongToContainer(quint32 inode)
{
    static const QRegularExpression pattern(kContainerId);
    const QString network = linkTarget("/proc/self/ns/net");
    bool hasContainers = false;
    QStringList others;
    for (const QString &pid : QDir("/proc").entryList({"[0-9]*"}, QDir::Dirs, QDir::Unsorted)) {
        const QString process = "/proc/" + pid;
        if (linkTarget(process + "/ns/net") != network)
            continue;
        if (isOtherContainer(QString::fromUtf8(readOrEmpty(process + "/cgroup")), pattern))
            hasContainers = true;
        else
            others.prepend(process); // a client is usually a recent process
    }
    return hasContainers && std::ranges::none_of(others, [inode](const QString &process) {
               return holdsSocket(process, inode);
           });
}

} // namespace

bool isContainerSocket(quint64 cgroupId, quint32 inode)
{
    static const QRegularExpression pattern(QString(kContainerId) + u'|' + kContainerUnit);
    const QString path = cgroupPath(cgroupId);
    return path.isEmpty() ? mayBelongToContainer(inode) : isOtherContainer(path, pattern);
}

} // namespace qd::http
