// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/replace_file.h"

#include "shared/base/random.h"

#include <QFile>
#include <QFileInfo>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <sys/stat.h>

namespace qd {
namespace {

constexpr int kMaxSymbolicLinks = 40;
constexpr qsizetype kCopyChunkBytes = 256 << 10;

/// The file that `path` leads to, which need not exist.
QByteArray finalTargetOf(const QString &path)
{
    QFileInfo file(path);
    for (int links = 0; links < kMaxSymbolicLinks && file.isSymLink(); ++links)
        file.setFile(file.symLinkTarget());
    return QFile::encodeName(file.filePath());
}

/// With its final slash; empty for a bare name.
QByteArray directoryPartOf(const QByteArray &path)
{
    return path.left(path.lastIndexOf('/') + 1);
}

} // namespace

Result<FileReplacement> FileReplacement::begin(const QString &path, std::optional<mode_t> mode)
{
    FileReplacement out;
    out.m_path = path;
    const QByteArray name = QFile::encodeName(path);
    struct stat old = {};
    const bool exists = ::stat(name.constData(), &old) == 0;
    if (exists ? ::access(name.constData(), W_OK) != 0 : errno != ENOENT || name.isEmpty())
        return out.failure();
    if (exists && !S_ISREG(old.st_mode)) {
        out.m_file = FileDescriptor(::open(name.constData(), O_WRONLY | O_CLOEXEC | O_NOCTTY));
        return out.m_file.isValid() ? Result<FileReplacement>(std::move(out)) : out.failure();
    }
    if (exists && !mode)
        mode = old.st_mode & ACCESSPERMS;
    out.m_target = finalTargetOf(path);
    const QByteArray temporary =
        directoryPartOf(out.m_target) + ".qd-" + SystemRandom::bytes(8).toHex();
    out.m_file = FileDescriptor(
        ::open(temporary.constData(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode ? 0600 : 0666));
    if (!out.m_file.isValid())
        return out.failure();
    out.m_temporary = temporary;
    if (mode && ::fchmod(out.m_file.get(), *mode) != 0 && errno != EPERM) // FAT has no modes
        return out.failure();
    return out;
}

FileReplacement::FileReplacement(FileReplacement &&other) noexcept
    : m_path(std::move(other.m_path))
    , m_target(std::move(other.m_target))
    , m_temporary(std::exchange(other.m_temporary, {}))
    , m_file(std::move(other.m_file))
    , m_errno(other.m_errno)
{
}

FileReplacement::~FileReplacement()
{
    if (!m_temporary.isEmpty())
        ::unlink(m_temporary.constData());
}

tl::unexpected<Error> FileReplacement::failure()
{
    if (m_errno == 0)
        m_errno = errno;
    const bool isFull = m_errno == ENOSPC || m_errno == EDQUOT;
    const Error cause{isFull ? code::noSpace : code::io, qt_error_string(m_errno), {}, nullptr};
    return fail(cause.during(QStringLiteral("Cannot write %1").arg(m_path)));
}

Result<void> FileReplacement::write(QByteArrayView bytes)
{
    while (!bytes.isEmpty()) {
        const ssize_t count = ::write(m_file.get(), bytes.data(), size_t(bytes.size()));
        if (count < 0 && errno != EINTR)
            return failure();
        bytes = bytes.sliced(std::max<ssize_t>(count, 0));
    }
    return {};
}

Result<void> FileReplacement::commit()
{
    if (m_errno != 0)
        return failure();
    if (m_temporary.isEmpty())
        return {};
    if (::fsync(m_file.get()) != 0 || ::close(m_file.release()) != 0 ||
        std::rename(m_temporary.constData(), m_target.constData()) != 0)
        return failure();
    m_temporary.clear();
    const QByteArray parent = directoryPartOf(m_target) + '.';
    const FileDescriptor directory(::open(parent.constData(), O_RDONLY | O_CLOEXEC));
    // A directory may be writable but unreadable, and some file systems cannot sync one.
    if (directory.isValid() ? ::fsync(directory.get()) != 0 && errno != EINVAL : errno != EACCES)
        return failure();
    return {};
}

Result<void> replaceFile(const QString &path, const QByteArray &bytes, std::optional<mode_t> mode)
{
    auto file = FileReplacement::begin(path, mode);
    QD_TRY(file);
    return file->write(bytes).and_then([&] { return file->commit(); });
}

Result<void> copyFile(const QString &from, const QString &to, std::optional<mode_t> mode)
{
    QFile source(from);
    const auto unreadable = [&source] {
        return fail(
            code::io,
            QStringLiteral("Cannot read %1: %2").arg(source.fileName(), source.errorString()));
    };
    if (!source.open(QIODevice::ReadOnly))
        return unreadable();
    auto target = FileReplacement::begin(to, mode);
    QD_TRY(target);
    QByteArray chunk(kCopyChunkBytes, Qt::Uninitialized);
    while (const qint64 count = source.read(chunk.data(), chunk.size())) {
        if (count < 0)
            return unreadable();
        QD_TRY(target->write({chunk.constData(), count}));
    }
    return target->commit();
}

} // namespace qd
