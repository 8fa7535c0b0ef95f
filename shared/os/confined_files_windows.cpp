// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/confined_files.h"

#include "shared/base/invalid.h"
#include "shared/base/random.h"
#include "shared/os/file_status.h"
#include "shared/os/native_windows.h"
#include "shared/os/paths.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QJsonObject>

namespace qd::os::confined {
namespace {

using Kind = FileStatus::Kind;

/// Opens what is not a link. While it is open, it cannot be removed, renamed or replaced.
Result<FileDescriptor>
pin(const QString &path, Kind kind, DWORD access = 0, DWORD creation = OPEN_EXISTING)
{
    // Sharing is enforced only for an access to the data.
    access |= FILE_READ_ATTRIBUTES | (kind == Kind::Directory ? FILE_TRAVERSE : FILE_READ_DATA);
    FileDescriptor file = openNative(
        path, {access, FILE_SHARE_READ | FILE_SHARE_WRITE, creation,
               FILE_FLAG_BACKUP_SEMANTICS | FILE_FLAG_OPEN_REPARSE_POINT});
    if (!file.isValid())
        return systemError(u"Cannot open", path);
    QD_TRY_ASSIGN(status, statusOf(file.get()));
    if (status->kind == kind)
        return file;
    return kind == Kind::File ? invalid(path + " is not a regular file")
                              : fail(code::notFound, path + " is not a directory");
}

/// Windows has no openat(). While all directories above it are pinned, a path keeps its meaning.
Result<std::vector<FileDescriptor>> pinParents(const QString &path)
{
    QD_TRY(require(isPlainWindowsPath(path), "Invalid path " + path));
    std::vector<FileDescriptor> parents;
    for (qsizetype end = path.indexOf(u'/', 3); end > 0; end = path.indexOf(u'/', end + 1)) {
        auto parent = pin(path.left(end), Kind::Directory);
        QD_TRY(parent);
        parents.push_back(std::move(*parent));
    }
    return parents;
}

Result<QJsonValue> describeEntry(const QString &path)
{
    QD_TRY_ASSIGN(status, statusOf(path));
    return QJsonObject{
        {"name", path.section(u'/', -1)},
        {"isDirectory", status->kind == Kind::Directory},
        {"isFile", status->kind == Kind::File},
        {"isSymbolicLink", status->kind == Kind::Link},
        {"size", status->size},
        {"modified", status->modifiedNs / 1'000'000}};
}

} // namespace

Result<QByteArray> read(const QString &path)
{
    QD_TRY_ASSIGN(parents, pinParents(path));
    QD_TRY_ASSIGN(file, pin(path, Kind::File));
    return readFileBytes(path, kMaxFileBytes);
}

Result<void> write(const QString &path, const QByteArray &bytes, bool isPrivate)
{
    QD_TRY(checkSize(path, bytes));
    QD_TRY_ASSIGN(parents, pinParents(path));
    NativeOpen how{.access = GENERIC_WRITE, .creation = CREATE_NEW, .flags = 0};
    if (const auto old = pin(path, Kind::File, READ_CONTROL))
        how.security = securityOf(*old);
    else if (old.error().code != code::notFound)
        return fail(old.error());
    if (isPrivate)
        how.security = securityFor(0600);
    // replaceFile() follows links.
    const QString temporary =
        QFileInfo(path).dir().filePath(".qd-" + SystemRandom::bytes(8).toHex());
    FileDescriptor file = openNative(temporary, how);
    if (file.isValid() && writeAll(file.get(), bytes) &&
        succeeded(FlushFileBuffers(handleOf(file.get()))) && ::close(file.release()) == 0 &&
        moveNative(temporary, path))
        return {};
    auto failure = systemError(u"Cannot write", path);
    ignore(removeFile(temporary));
    return failure;
}

Result<void> append(const QString &path, const QByteArray &bytes, bool)
{
    QD_TRY(checkSize(path, bytes));
    QD_TRY_ASSIGN(parents, pinParents(path));
    QD_TRY_ASSIGN(file, pin(path, Kind::File, 0, OPEN_ALWAYS));
    return appendToFile(path, bytes);
}

Result<QJsonValue> describe(const QString &path)
{
    QD_TRY_ASSIGN(parents, pinParents(path));
    return describeEntry(path);
}

Result<QJsonValue> list(const QString &path)
{
    QD_TRY_ASSIGN(parents, pinParents(path + u'/'));
    QD_TRY_ASSIGN(names, namesInDirectory(path));
    if (names->size() > kMaxDirectoryEntries)
        return fail(code::limit, path + " has more than 100,000 entries");
    QJsonArray entries;
    for (const QString &name : *names) {
        if (const auto described = describeEntry(path + u'/' + name))
            entries.append(*described);
        else if (described.error().code != code::notFound) // otherwise it was just removed
            return fail(described.error());
    }
    return entries;
}

Result<void> makeDirectory(const QString &path)
{
    QD_TRY_ASSIGN(parents, pinParents(path));
    if (succeeded(CreateDirectoryW(nativePath(path).c_str(), nullptr)))
        return {};
    auto failure = systemError(u"Cannot create", path);
    return pin(path, Kind::Directory) ? Result<void>() : failure;
}

Result<void> remove(const QString &path)
{
    QD_TRY_ASSIGN(parents, pinParents(path));
    QD_TRY(statusOf(path));
    return removeFile(path);
}

} // namespace qd::os::confined
