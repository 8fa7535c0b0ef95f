// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/confined_files.h"

#include "shared/base/invalid.h"
#include "shared/base/random.h"
#include "shared/os/file_status.h"
#include "shared/os/files.h"
#include "shared/os/libc/file_flags.h"
#include "shared/os/text_file.h"

#include <QFile>
#include <QJsonObject>
#include <QScopeGuard>
#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::os::confined {
namespace {

constexpr int kNoLinks = O_NOFOLLOW | O_CLOEXEC;
#ifdef Q_OS_LINUX
constexpr const char *kOwnDescriptors = "/proc/self/fd/";
constexpr int kUnlinkedDirectory = EISDIR;
#else
constexpr const char *kOwnDescriptors = "/dev/fd/";
constexpr int kUnlinkedDirectory = EPERM;
#endif

/// A name in an open directory.
struct Entry {
    FileDescriptor parent;
    QByteArray name;
};

Result<Entry> findEntry(const QString &path)
{
    QByteArrayList names = QFile::encodeName(path).split('/').mid(1);
    const QByteArray last = names.takeLast();
    FileDescriptor directory = openFile(QStringLiteral("/"), O_PATH);
    if (!directory.isValid())
        return systemError(u"Cannot open", path);
    for (const QByteArray &name : std::as_const(names)) {
        const int child = ::openat(directory.get(), name, O_PATH | O_DIRECTORY | kNoLinks);
        if (child < 0)
            return systemError(u"Cannot open", path);
        directory = FileDescriptor(child);
    }
    return Entry{std::move(directory), last.isEmpty() ? "." : last};
}

Result<FileDescriptor> openRegular(const QString &path, int flags)
{
    QD_TRY_ASSIGN(entry, findEntry(path));
    // Without O_NONBLOCK, opening a pipe would wait for its other end.
    FileDescriptor file(
        ::openat(entry->parent.get(), entry->name, flags | O_NONBLOCK | O_NOCTTY | kNoLinks, 0666));
    struct stat status = {};
    if (!file.isValid() || ::fstat(file.get(), &status) != 0)
        return systemError(u"Cannot open", path);
    QD_TRY(require(S_ISREG(status.st_mode), path + QStringLiteral(" is not a regular file")));
    return file;
}

Result<QJsonValue> describeAt(int directory, const QByteArray &name, const QString &path)
{
    struct stat status = {};
    if (::fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0)
        return systemError(u"Cannot inspect", path);
    return QJsonObject{
        {"name", QFile::decodeName(name)},
        {"isDirectory", S_ISDIR(status.st_mode)},
        {"isFile", S_ISREG(status.st_mode)},
        {"isSymbolicLink", S_ISLNK(status.st_mode)},
        {"size", qint64(status.st_size)},
        {"modified", qint64(status.st_mtim.tv_sec) * 1000 + status.st_mtim.tv_nsec / 1'000'000}};
}

Result<QByteArrayList> namesIn(DIR *directory, const QString &path)
{
    QByteArrayList names;
    errno = 0;
    while (const dirent *const found = ::readdir(directory)) {
        if (const QByteArray name(found->d_name); name != "." && name != "..")
            names.append(name);
        if (names.size() > kMaxDirectoryEntries)
            return fail(code::limit, path + QStringLiteral(" has more than 100,000 entries"));
        errno = 0;
    }
    if (errno != 0)
        return systemError(u"Cannot list", path);
    std::ranges::sort(names);
    return names;
}

} // namespace

Result<QByteArray> read(const QString &path)
{
    QD_TRY_ASSIGN(file, openRegular(path, O_RDONLY));
    const auto bytes = readFileBytes(kOwnDescriptors + QString::number(file->get()), kMaxFileBytes);
    if (bytes)
        return *bytes;
    const Error &reason = bytes.error().cause ? *bytes.error().cause : bytes.error();
    return fail(reason.during(QStringLiteral("Cannot read ") + path).as(bytes.error().code));
}

Result<void> write(const QString &path, const QByteArray &bytes, bool isPrivate)
{
    QD_TRY(checkSize(path, bytes));
    QD_TRY_ASSIGN(entry, findEntry(path));
    const int parent = entry->parent.get();
    struct stat old = {};
    const bool exists = ::fstatat(parent, entry->name, &old, AT_SYMLINK_NOFOLLOW) == 0;
    QD_TRY(
        require(!exists || S_ISREG(old.st_mode), path + QStringLiteral(" is not a regular file")));
    // replaceFile() follows links.
    const QByteArray temporary = ".qd-" + SystemRandom::bytes(8).toHex();
    const mode_t allowed = isPrivate ? 0700 : 0777;
    const FileDescriptor file(::openat(
        parent, temporary, O_WRONLY | O_CREAT | O_EXCL | kNoLinks, exists ? 0600 : 0666 & allowed));
    if (file.isValid() && (!exists || ::fchmod(file.get(), old.st_mode & allowed) == 0) &&
        writeAll(file.get(), bytes) && ::fsync(file.get()) == 0 &&
        ::renameat(parent, temporary, parent, entry->name) == 0)
        return {};
    auto failure = systemError(u"Cannot write", path);
    ::unlinkat(parent, temporary, 0);
    return failure;
}

Result<void> append(const QString &path, const QByteArray &bytes, bool isPrivate)
{
    QD_TRY(checkSize(path, bytes));
    QD_TRY_ASSIGN(file, openRegular(path, O_WRONLY | O_APPEND | O_CREAT));
    if (isPrivate)
        QD_TRY(makePrivate(file->get()));
    if (!writeAll(file->get(), bytes))
        return systemError(u"Cannot write", path);
    return {};
}

Result<QJsonValue> describe(const QString &path)
{
    QD_TRY_ASSIGN(entry, findEntry(path));
    return describeAt(entry->parent.get(), entry->name, path);
}

Result<QJsonValue> list(const QString &path)
{
    QD_TRY_ASSIGN(entry, findEntry(path));
    FileDescriptor opened(::openat(entry->parent.get(), entry->name, O_DIRECTORY | kNoLinks));
    DIR *const directory = opened.isValid() ? ::fdopendir(opened.get()) : nullptr;
    if (directory == nullptr)
        return systemError(u"Cannot list", path);
    const int descriptor = opened.release();
    const auto closing = qScopeGuard([directory] { ::closedir(directory); });
    QD_TRY_ASSIGN(names, namesIn(directory, path));
    QJsonArray entries;
    for (const QByteArray &name : *names) {
        const auto described = describeAt(descriptor, name, path + u'/' + QFile::decodeName(name));
        if (described)
            entries.append(*described);
        else if (described.error().code != code::notFound) // otherwise it was just removed
            return fail(described.error());
    }
    return entries;
}

Result<void> makeDirectory(const QString &path)
{
    QD_TRY_ASSIGN(entry, findEntry(path));
    if (::mkdirat(entry->parent.get(), entry->name, 0777) == 0)
        return {};
    auto failure = systemError(u"Cannot create", path);
    const auto existing = describeAt(entry->parent.get(), entry->name, path);
    return existing && (*existing)[u"isDirectory"].toBool() ? Result<void>() : failure;
}

Result<void> remove(const QString &path)
{
    QD_TRY_ASSIGN(entry, findEntry(path));
    const int parent = entry->parent.get();
    if (::unlinkat(parent, entry->name, 0) == 0 ||
        (errno == kUnlinkedDirectory && ::unlinkat(parent, entry->name, AT_REMOVEDIR) == 0))
        return {};
    return systemError(u"Cannot remove", path);
}

} // namespace qd::os::confined
