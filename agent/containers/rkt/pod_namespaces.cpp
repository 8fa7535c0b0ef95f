// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/pod_namespaces.h"

#include "agent/containers/native/container_files.h"
#include "agent/containers/rkt/common.h"
#include "agent/containers/service/limit_support.h"
#include "shared/base/user_namespace.h"

#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <systemd/sd-daemon.h>
#include <thread>

namespace qd::appc {
namespace {

/// Runs after a raw clone, so it makes only system calls.
[[noreturn]] void runPodInit(int lifeline, const char *emptyDirectory, bool hasOwnNetwork)
{
    constexpr long nobody = 65534;
    signal(SIGCHLD, SIG_IGN); // the kernel reaps the orphans
    prctl(PR_SET_NAME, "rkt-init");
    ifreq loopback{};
    qstrcpy(loopback.ifr_name, "lo");
    loopback.ifr_flags = IFF_UP;
    char byte = 0;
    if ((!hasOwnNetwork || ioctl(socket(AF_INET, SOCK_DGRAM, 0), SIOCSIFFLAGS, &loopback) == 0) &&
        dup2(lifeline, 0) == 0 && close_range(1, ~0U, 0) == 0 && chroot(emptyDirectory) == 0 &&
        chdir("/") == 0 && syscall(SYS_setgroups, 0, nullptr) == 0 &&
        syscall(SYS_setgid, nobody) == 0 && syscall(SYS_setuid, nobody) == 0 &&
        prctl(PR_SET_DUMPABLE, 0) == 0 && write(0, &byte, 1) == 1) {
        while (read(0, &byte, 1) < 0 && errno == EINTR) {
        }
    }
    _exit(0);
}

Result<FileDescriptor> openActivatedSocket(const Port &port)
{
    const int type = port.protocol == u"tcp" ? SOCK_STREAM : SOCK_DGRAM;
    for (int i = 0; i < sd_listen_fds(0); ++i) {
        if (sd_is_socket_inet(SD_LISTEN_FDS_START + i, AF_UNSPEC, type, -1, quint16(port.port)) > 0)
            return FileDescriptor(fcntl(SD_LISTEN_FDS_START + i, F_DUPFD_CLOEXEC, 0));
    }
    FileDescriptor listener(socket(AF_INET, type | SOCK_CLOEXEC, 0));
    if (!listener.isValid())
        return systemError(u"cannot listen on port", QString::number(port.port));
    const int ignoresTimeWait = type == SOCK_STREAM ? 1 : 0;
    setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &ignoresTimeWait, sizeof ignoresTimeWait);
    const sockaddr_in address{AF_INET, htons(quint16(port.port))};
    if (bind(listener.get(), reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0 ||
        (type == SOCK_STREAM && listen(listener.get(), SOMAXCONN) != 0))
        return systemError(u"cannot listen on port", QString::number(port.port));
    return listener;
}

void setJsonPath(QJsonObject &object, const QString &path, const QJsonValue &value)
{
    const QString key = path.section(u'.', 0, 0);
    QJsonObject child = object.value(key).toObject();
    if (key != path)
        setJsonPath(child, path.section(u'.', 1), value);
    object.insert(key, key == path ? value : child);
}

} // namespace

Result<PodInit> startPodInit(const Pod &pod)
{
    const QByteArray empty = QFile::encodeName(pod.path() + "/empty");
    QD_TRY(makeDirectory(empty, 0));
    int ends[2] = {-1, -1};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return systemError(u"cannot create a socket for pod", pod.uuid);
    PodInit init{0, FileDescriptor(ends[0])};
    const bool hasOwnNetwork = pod.record.sandbox.network == u"none";
    const long flags =
        CLONE_NEWPID | CLONE_NEWIPC | CLONE_NEWUTS | (hasOwnNetwork ? CLONE_NEWNET : 0);
    init.pid = pid_t(syscall(SYS_clone, flags | SIGCHLD, nullptr, nullptr, nullptr, nullptr));
    if (init.pid == 0)
        runPodInit(ends[1], empty, hasOwnNetwork);
    close(ends[1]);
    if (char ready = 0; init.pid < 0 || read(init.lifeline.get(), &ready, 1) != 1)
        return systemError(u"cannot create the namespaces of pod", pod.uuid);
    return init;
}

Result<void> mountAppRoot(const Pod &pod, const AppRecord &app)
{
    const QString path = pod.runtimeLayout().bundle(app.id) + "/rootfs";
    QD_TRY(makeDirectory(path));
    const QByteArray target = QFile::encodeName(path);
    // Relative paths, because commas and colons have a meaning in these options. A pod never runs
    // twice, so its changes need not be synced.
    const QByteArray options = QByteArray("lowerdir=lower,upperdir=upper,workdir=work,index=off") +
                               overlayAttributeOption();
    const auto mountOverlay = [&target](const QByteArray &text) {
        return mount("overlay", target, "overlay", 0, text) == 0;
    };
    if (chdir(QFile::encodeName(pod.appPath(app))) == 0 &&
        (app.tree.isEmpty() ? mount("lower", target, nullptr, MS_BIND, nullptr) == 0
                            : mountOverlay(options + ",volatile") || mountOverlay(options)))
        return {};
    return systemError(u"cannot mount the root (try --no-overlay) of app", app.name);
}

Result<std::vector<FileDescriptor>>
openAppSockets(const AppRecord &app, const QString &namespacePath)
{
    const auto openAll = [&]() -> Result<std::vector<FileDescriptor>> {
        const FileDescriptor network(open(QFile::encodeName(namespacePath), O_RDONLY | O_CLOEXEC));
        if (!namespacePath.isEmpty() && setns(network.get(), CLONE_NEWNET) != 0)
            return systemError(u"cannot enter", namespacePath);
        std::vector<FileDescriptor> sockets;
        for (const Port &port : app.sockets) {
            QD_TRY_ASSIGN(opened, openActivatedSocket(port));
            // Above the numbers that they have in the app, as spawnProcess() requires.
            sockets.emplace_back(fcntl(
                opened->get(), F_DUPFD_CLOEXEC, SD_LISTEN_FDS_START + int(app.sockets.size())));
        }
        return sockets;
    };
    Result<std::vector<FileDescriptor>> sockets;
    std::thread([&] { sockets = openAll(); }).join();
    return sockets;
}

QByteArray appConfig(
    const Pod &pod, const AppRecord &app, const QStringList &handler, const PodInit &init,
    const nativeruntime::SandboxAccess &sandbox)
{
    nativeruntime::Launch launch = app.launch;
    printWarnings(containers::dropUnenforceable(launch.limits));
    for (nativeruntime::Mount &mount : launch.mounts) {
        if (!mount.source.startsWith(u'/'))
            mount.source.prepend(pod.path() + "/sharedVolumes/");
    }
    if (!handler.isEmpty()) {
        launch.process.arguments = handler;
        launch.terminal = false;
    }
    // LISTEN_PID must be known before the process exists, so such an app is process 1 of its own.
    const bool isActivated = handler.isEmpty() && !app.sockets.isEmpty();
    if (isActivated)
        launch.process.environment = nativeruntime::mergeEnvironment(
            launch.process.environment,
            {"LISTEN_PID=1", "LISTEN_FDS=" + QString::number(app.sockets.size())});
    const QString &user = launch.process.user;
    const qint64 gid = user.section(u':', 1).toLongLong();
    QJsonObject config = nativeruntime::ociConfig(
        launch, {user.section(u':', 0, 0).toLongLong(), gid, {gid}, {}}, sandbox, "rkt-" + app.id,
        {containers::canLimitSwap(), {}, mappedGroupCount()});
    QJsonArray namespaces;
    for (const auto &item : config.value(u"linux")[u"namespaces"].toArray()) {
        QJsonObject entry = item.toObject();
        const QByteArray type = entry.value(u"type").toString().toLatin1();
        if (type == "ipc" || type == "uts" || (type == "pid" && !isActivated))
            entry.insert(u"path", init.namespacePath(type));
        namespaces.append(entry);
    }
    setJsonPath(config, "linux.namespaces", namespaces);
    const auto support = containers::LimitSupport::detect();
    if (app.cpuRequestMillicores > 0 && support.cpu)
        setJsonPath(
            config, "linux.resources.cpu.shares",
            std::clamp<qint64>(app.cpuRequestMillicores * 1024 / 1000, 2, 1 << 18));
    if (app.memoryRequestBytes > 0 && support.memory)
        setJsonPath(config, "linux.resources.memory.reservation", app.memoryRequestBytes);
    return QJsonDocument(config).toJson();
}

} // namespace qd::appc
