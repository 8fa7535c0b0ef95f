// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/root_directory.h"

#include "shared/base/invalid.h"
#include "shared/base/layer_stack.h"
#include "shared/base/user_namespace.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"

#include <QFile>
#include <QFileInfo>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <thread>

namespace qd::nativeruntime {

Result<RootDirectory> RootDirectory::open(const QString &path)
{
    FileDescriptor root = openFile(path, O_PATH | O_DIRECTORY);
    if (!root.isValid())
        return systemError(u"Cannot open", path);
    return RootDirectory(std::move(root));
}

Result<RootDirectory> RootDirectory::openLayers(const QString &path)
{
    const QByteArray parent = QFile::encodeName(QFileInfo(path).path());
    const std::string options =
        lowerLayersOption(parent.toStdString()) + ",index=off" + overlayAttributeOption();
    Result<RootDirectory> root = fail(code::internal, {});
    // The descriptor keeps the mount usable after the thread's namespace has ended.
    std::thread([&] {
        if (mountPrivateOverlay(parent.constData(), "layers", options.c_str()))
            root = open(path);
        else
            root = systemError(u"Cannot mount the image at", path);
    }).join();
    return root;
}

Result<FileDescriptor> RootDirectory::resolve(const QString &path, int flags) const
{
    // EAGAIN: a rename anywhere on the machine has raced with the lookup of "..".
    constexpr int kMaxAttempts = 128;
    const QByteArray name = QFile::encodeName(path);
    open_how how{};
    how.flags = quint64(flags | O_PATH | O_CLOEXEC);
    how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
    for (int attempt = 1;; ++attempt) {
        const int file =
            int(syscall(SYS_openat2, m_root.get(), name.constData(), &how, sizeof how));
        if (file >= 0)
            return FileDescriptor(file);
        if (errno != EAGAIN || attempt == kMaxAttempts)
            return systemError(u"Cannot open the container's", path);
    }
}

Result<QByteArray> RootDirectory::readFile(const QString &path, qsizetype maxBytes) const
{
    // The type is checked on an O_PATH descriptor, because opening a device or a FIFO has effects.
    QD_TRY_ASSIGN(found, resolve(path, 0));
    struct stat about {};
    if (fstat(found->get(), &about) != 0 || !S_ISREG(about.st_mode))
        return invalid(QStringLiteral("The container's %1 is not a regular file.").arg(path));
    if (about.st_size > maxBytes)
        return fail(sizeLimitError(maxBytes).during(
            QStringLiteral("Cannot read the container's %1").arg(path)));
    if (about.st_size == 0) // also the files of /proc
        return QByteArray();
    const FileDescriptor file =
        openFile("/proc/self/fd/" + QString::number(found->get()), O_RDONLY | O_NONBLOCK);
    if (!file.isValid())
        return systemError(u"Cannot read the container's", path);
    return readUpTo(file.get(), about.st_size);
}

Result<FileDescriptor> RootDirectory::openDirectory(const QString &path) const
{
    return resolve(path, O_DIRECTORY);
}

Result<FileDescriptor> RootDirectory::openOrCreate(const QString &path) const
{
    struct stat root {};
    fstat(m_root.get(), &root);
    QString prefix = QStringLiteral(".");
    auto current = resolve(prefix, 0);
    for (const QString &name : path.split(u'/', Qt::SkipEmptyParts)) {
        if (!current)
            break;
        prefix += u'/' + name;
        const bool isNew = mkdirat(current->get(), QFile::encodeName(name).constData(), 0700) == 0;
        current = resolve(prefix, isNew ? O_DIRECTORY : 0);
        if (isNew && current)
            chmod(
                ("/proc/self/fd/" + std::to_string(current->get())).c_str(),
                root.st_mode & ALLPERMS);
    }
    return current;
}

Result<Credentials> RootDirectory::lookUpUser(const QString &spec) const
{
    const auto passwd = readFile(QStringLiteral("/etc/passwd"), kMaxAccountFileBytes);
    const auto group = readFile(QStringLiteral("/etc/group"), kMaxAccountFileBytes);
    for (const auto *file : {&passwd, &group}) {
        if (!*file && file->error().code != code::notFound)
            return fail(file->error());
    }
    return resolveUser(spec, passwd.value_or(QByteArray()), group.value_or(QByteArray()));
}

} // namespace qd::nativeruntime
