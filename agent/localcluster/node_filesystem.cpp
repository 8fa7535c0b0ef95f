// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/node_filesystem.h"

#include "agent/localcluster/core_user.h"
#include "agent/localcluster/network_namespace.h"

#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace qd::host {

namespace {

/// The host's own Docker and containerd must not show through, in data or in configuration.
constexpr std::array kPrivateDirectories{
    "/etc/docker", "/etc/containerd", "/var/lib/docker", "/var/lib/containerd", "/var/lib/cni"};
/// Mount points on a host that is itself a container. The node has its own.
constexpr std::array kPrivateFiles{"/etc/hosts",       "/etc/resolv.conf", "/etc/hostname",
                                   "/etc/environment", "/etc/machine-id",  "/etc/passwd",
                                   "/etc/group"};

/// A directory that stays reachable after something has been mounted over it. Its path also
/// contains none of the characters that are special in mount options.
class PinnedPath {
public:
    explicit PinnedPath(const QString &path)
        : m_handle(::open(QFile::encodeName(path).constData(), O_PATH | O_CLOEXEC))
    {
    }
    QByteArray path() const { return "/proc/self/fd/" + QByteArray::number(m_handle.get()); }

private:
    FileDescriptor m_handle;
};

Result<void> createDirectory(const QString &path)
{
    if (!QDir().mkpath(path))
        return errnoFailure(QStringLiteral("cannot create the directory %1").arg(path));
    return {};
}

Result<void> bindPath(const QByteArray &source, const QString &target)
{
    const QByteArray point = QFile::encodeName(target);
    if (mount(source.constData(), point.constData(), nullptr, MS_BIND | MS_REC, nullptr) != 0)
        return errnoFailure(QStringLiteral("cannot mount %1").arg(target));
    return {};
}

bool mountOverlay(const QString &target, const QByteArray &options)
{
    const QByteArray point = QFile::encodeName(target);
    return mount("overlay", point.constData(), "overlay", 0, options.constData()) == 0;
}

/// Keeps the changes to `target` in `layer`/files. `lower` lists the layers below them.
bool mountWritableOverlay(const QString &target, const QByteArray &lower, const QString &layer)
{
    // Without "volatile", unmounting would sync the host's whole file system. Such a mount needs a
    // new work directory.
    QDir(layer + "/work").removeRecursively();
    if (!QDir().mkpath(layer + "/files") || !QDir().mkpath(layer + "/work"))
        return false;
    chmod(QFile::encodeName(layer + "/files").constData(), 0755);
    const PinnedPath upper(layer + "/files");
    const PinnedPath work(layer + "/work");
    const QByteArray options =
        "index=off,lowerdir=" + lower + ",upperdir=" + upper.path() + ",workdir=" + work.path();
    return mountOverlay(target, options + ",volatile") || mountOverlay(target, options);
}

/// The paths below `directory` that must stay the host's: mount points, which an overlay would
/// hide, and the cluster's own files.
QStringList pathsToKeep(const QString &directory, const NodeNetwork &network)
{
    QStringList paths{
        QFileInfo(network.clusterDirectory).canonicalFilePath(),
        QCoreApplication::applicationDirPath()};
    QFile table(QStringLiteral("/proc/self/mounts"));
    if (table.open(QIODevice::ReadOnly)) {
        for (const QByteArray &line : table.readAll().split('\n'))
            paths.append(QFile::decodeName(line.split(' ').value(1).replace("\\040", " ")));
    }
    paths.sort();
    QStringList kept;
    for (const QString &path : std::as_const(paths)) {
        const auto contains = [&path](const QString &parent) {
            return path == parent || path.startsWith(parent + u'/');
        };
        if (path.startsWith(directory + u'/') && QFileInfo::exists(path) &&
            std::ranges::none_of(kept, contains) && std::ranges::none_of(kPrivateFiles, contains) &&
            std::ranges::none_of(kPrivateDirectories, contains))
            kept.append(path);
    }
    return kept;
}

/// The files in `defaults`, if that is given, replace the host's until the node changes them.
Result<void> makeWritable(
    const QString &directory, const NodeSpec &spec, const NodeNetwork &network,
    const QByteArray &defaults = {})
{
    if (!QFileInfo::exists(directory))
        return {};
    const PinnedPath original(directory);
    const QStringList kept = pathsToKeep(directory, network);
    const QString layer = spec.diskDir() + "/overlay" + directory;
    const QByteArray lower =
        (defaults.isEmpty() ? "" : defaults + ':') + QFile::encodeName(directory);
    if (!mountWritableOverlay(directory, lower, layer)) {
        // The cluster's directory is itself on an overlay or on NFS, or is below `directory`.
        fprintf(
            stderr, "node: changes to %s last only until the node stops\n", qPrintable(directory));
        if (mount("tmpfs", QFile::encodeName(layer).constData(), "tmpfs", 0, "mode=700") != 0 ||
            !mountWritableOverlay(directory, lower, layer))
            return errnoFailure(QStringLiteral("cannot mount an overlay on %1").arg(directory));
    }
    for (const QString &path : kept) {
        const QByteArray source = original.path() + QFile::encodeName(path.mid(directory.size()));
        if (const auto bound = bindPath(source, path); !bound)
            return bound;
    }
    return {};
}

Result<void> mountTools(const QString &tools)
{
    for (const QString &directory : {QStringLiteral("/usr/bin"), QStringLiteral("/usr/sbin")}) {
        if (tools.isEmpty() || !QFileInfo::exists(tools + directory))
            continue;
        const PinnedPath programs(tools + directory);
        if (!mountOverlay(directory, "lowerdir=" + programs.path() + ':' + directory.toLatin1()))
            return errnoFailure(QStringLiteral("cannot mount %1 on %2").arg(tools, directory));
    }
    return {};
}

Result<void> createFile(const QString &path, const QByteArray &text)
{
    QFile file(path);
    file.remove(); // it may be a symbolic link that leads out of the overlay
    if (!file.open(QIODevice::WriteOnly | QIODevice::NewOnly) || file.write(text) < 0 ||
        fchmod(file.handle(), 0644) != 0)
        return errnoFailure(QStringLiteral("cannot write %1").arg(path));
    return {};
}

QByteArray hostFile(const QString &path, const QByteArray &fallback)
{
    QFile file(path);
    return file.open(QIODevice::ReadOnly) ? file.readAll() : fallback;
}

/// Replaces the host's file in the node's /etc, unless the node already has its own.
Result<void> writeDefault(const NodeSpec &spec, const QString &name, const QByteArray &text)
{
    const QFileInfo own(spec.diskDir() + "/overlay/etc/files/" + name);
    return own.isFile() || own.isSymLink() ? Result<void>() : createFile("/etc/" + name, text);
}

/// The nodes' names, then the host's entries.
QByteArray hostsFile(const NodeNetwork &network)
{
    QByteArray text;
    for (const NodeAddresses &node : QList{network.self} + network.peers)
        text += node.ip.toLatin1() + ' ' + node.name.toLatin1() + '\n';
    return text + hostFile(QStringLiteral("/etc/hosts"), "127.0.0.1 localhost\n");
}

/// The accounts are derived from the host's at each boot, in a layer on a tmpfs of its own.
Result<void>
makeEtcWritable(const NodeSpec &spec, const NodeNetwork &network, const Accounts &accounts)
{
    const QString layer = spec.diskDir() + "/accounts";
    auto done = createDirectory(layer);
    if (done && mount("tmpfs", QFile::encodeName(layer).constData(), "tmpfs", 0, "mode=755") != 0)
        done = errnoFailure(QStringLiteral("cannot mount %1").arg(layer));
    if (done)
        done = createFile(layer + "/passwd", accounts.passwd);
    if (done)
        done = createFile(layer + "/group", accounts.group);
    return done ? makeWritable(QStringLiteral("/etc"), spec, network, PinnedPath(layer).path())
                : done;
}

Result<void> mountEtc(const NodeSpec &spec, const NodeNetwork &network, const Accounts &accounts)
{
    const QByteArray hosts = hostsFile(network);
    auto done = makeEtcWritable(spec, network, accounts);
    if (done)
        done = writeDefault(spec, QStringLiteral("hosts"), hosts);
    if (done)
        done = writeDefault(
            spec, QStringLiteral("resolv.conf"),
            "nameserver " + QByteArray(kSlirpDns.data()) + '\n');
    if (done)
        done = writeDefault(spec, QStringLiteral("hostname"), spec.name.toLatin1() + '\n');
    // Mount points for the node's own files.
    if (done)
        done = writeDefault(spec, QStringLiteral("environment"), {});
    if (done)
        done = writeDefault(spec, QStringLiteral("machine-id"), {});
    return done ? createDirectory(QStringLiteral("/etc/systemd/system")) : done;
}

Result<void> mountPrivateDirectory(const NodeSpec &spec, const QString &directory)
{
    if (QFileInfo(directory).isSymLink()) // to the host's data on another disk
        QFile::remove(directory);
    auto done = createDirectory(spec.diskDir() + directory);
    if (done)
        done = createDirectory(directory);
    return done ? bindPath(QFile::encodeName(spec.diskDir() + directory), directory) : done;
}

/// Gives the node its own `directory`, in which the host's existing entries remain the host's.
Result<void> mountOwnTopLevel(const NodeSpec &spec, const QString &directory)
{
    if (!QFileInfo(directory).isDir())
        return {};
    const PinnedPath original(directory);
    const QFileInfoList entries =
        QDir(directory).entryInfoList(QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot);
    const QString own = spec.diskDir() + directory;
    auto done = createDirectory(own);
    for (const QFileInfo &entry : entries) {
        const QString point = own + u'/' + entry.fileName();
        if (done && !QFileInfo::exists(point))
            done = entry.isDir() ? createDirectory(point) : createFile(point, {});
    }
    if (done)
        done = bindPath(QFile::encodeName(own), directory);
    for (const QFileInfo &entry : entries) {
        if (done)
            done = bindPath(
                original.path() + '/' + QFile::encodeName(entry.fileName()), entry.filePath());
    }
    return done;
}

/// A new sysfs shows the node's interfaces. The host's cgroup mounts must leave the mount table,
/// where runc would find them before the node's.
Result<void> mountSysfs()
{
    umount2("/sys", MNT_DETACH);
    if (mount("sysfs", "/sys", "sysfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr) != 0)
        return errnoFailure(QStringLiteral("cannot mount /sys"));
    return {};
}

} // namespace

bool hasOverlayFilesystem()
{
    // Unlike /proc/filesystems, this loads the module.
    const FileDescriptor context(int(syscall(SYS_fsopen, "overlay", 0)));
    return context.isValid() || errno != ENODEV;
}

Result<void> mountNodeFilesystem(const NodeSpec &spec, const NodeNetwork &network)
{
    auto done = createDirectory(spec.diskDir());
    // Images contain set-user-ID programs, which the host's users must not reach.
    if (done && chmod(QFile::encodeName(spec.diskDir()).constData(), 0700) != 0)
        done = errnoFailure(QStringLiteral("cannot protect %1").arg(spec.diskDir()));
    if (done)
        done = mountTools(network.settings.tools);
    const Accounts accounts = withCoreUser(hostFile("/etc/passwd", {}), hostFile("/etc/group", {}));
    if (done)
        done = mountEtc(spec, network, accounts);
    for (const char *directory : {"/home", "/srv"}) {
        if (done)
            done = mountOwnTopLevel(spec, QLatin1StringView(directory));
    }
    if (done && mkdir("/home/core", 0755) == 0 &&
        chown("/home/core", accounts.coreUid, accounts.coreGid) != 0)
        done = errnoFailure(QStringLiteral("cannot create /home/core"));
    for (const char *directory : {"/opt", "/var/lib"}) {
        if (done)
            done = makeWritable(QLatin1StringView(directory), spec, network);
    }
    for (const char *directory : kPrivateDirectories) {
        if (done)
            done = mountPrivateDirectory(spec, QLatin1StringView(directory));
    }
    return done ? mountSysfs() : done;
}

} // namespace qd::host
