// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/slot_image.h"

#include "shared/os/files.h"
#include <QDir>
#include <QRegularExpression>
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>

namespace qd::host {
namespace {

constexpr qint64 kSlotChunkBytes = 1 << 20;

/// Feeds libarchive with the signed bytes of a slot, and no others.
struct SlotReader {
    const update::SystemDisk &disk;
    const update::Slot &slot;
    qint64 offset = 0;
    QByteArray chunk;

    static la_ssize_t next(archive *tar, void *data, const void **bytes)
    {
        auto &self = *static_cast<SlotReader *>(data);
        const qint64 size = std::min(kSlotChunkBytes, self.slot.manifest->imageBytes - self.offset);
        const auto read = self.disk.readImage(self.slot, self.offset, size);
        if (!read) {
            archive_set_error(tar, EIO, "%s", qUtf8Printable(read.error().text()));
            return -1;
        }
        self.chunk = *read;
        self.offset += size;
        *bytes = self.chunk.constData();
        return size;
    }
};

tl::unexpected<Error> unpackFailure(archive *tar)
{
    return fail(
        code::corrupt, QStringLiteral("cannot unpack the image: %1")
                           .arg(QString::fromUtf8(archive_error_string(tar))));
}

/// No entry can be the parent of another and none is overwritten, so links lead nowhere else.
Result<void> unpackEntry(archive *tar, archive_entry *entry, const QString &directory)
{
    static const QRegularExpression allowed(R"(\A(\./)?(os-release|bin/\w[\w.-]*)\z)");
    const QString name = QString::fromUtf8(archive_entry_pathname(entry));
    const auto type = archive_entry_filetype(entry);
    const bool isLink = type == AE_IFLNK && name.contains(u"bin/");
    if (type == AE_IFDIR)
        return {};
    if (!name.contains(allowed) || (type != AE_IFREG && !isLink) || archive_entry_hardlink(entry))
        return fail(
            code::corrupt, QStringLiteral("unexpected entry \"%1\" in the image").arg(name));
    const QByteArray path = QFile::encodeName(directory + u'/' + name);
    if (isLink && archive_entry_symlink(entry) && symlink(archive_entry_symlink(entry), path) == 0)
        return {};
    const FileDescriptor file(
        isLink ? -1 : ::open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (file.isValid() && archive_read_data_into_fd(tar, file.get()) != ARCHIVE_OK)
        return unpackFailure(tar);
    if (!file.isValid() || fchmod(file.get(), archive_entry_perm(entry) & 0755) != 0 ||
        fsync(file.get()) != 0)
        return errnoFailure(QStringLiteral("cannot unpack %1").arg(name));
    return {};
}

Result<void> unpackEntries(SlotReader reader, const QString &directory)
{
    const std::unique_ptr<archive, int (*)(archive *)> tar(archive_read_new(), archive_read_free);
    archive_read_support_format_tar(tar.get());
    if (archive_read_open(tar.get(), &reader, nullptr, &SlotReader::next, nullptr) != ARCHIVE_OK)
        return unpackFailure(tar.get());
    qint64 bytesLeft = reader.slot.capacityBytes(); // sparse entries can exceed the image
    for (int count = 0;; ++count) {
        archive_entry *entry = nullptr;
        const int status = archive_read_next_header(tar.get(), &entry);
        if (status == ARCHIVE_EOF)
            return {};
        if (status != ARCHIVE_OK)
            return unpackFailure(tar.get());
        bytesLeft -= std::max<qint64>(archive_entry_size(entry), 0);
        if (count == kMaxSlotImageEntries || bytesLeft < 0)
            return fail(code::limit, QStringLiteral("the image has too many or too large files"));
        QD_TRY(unpackEntry(tar.get(), entry, directory));
    }
}

} // namespace

Result<void>
unpackSlot(const update::SystemDisk &disk, const update::Slot &slot, const QString &directory)
{
    if (QFileInfo::exists(directory))
        return {};
    const QString draft = directory + ".new";
    QDir(draft).removeRecursively();
    if (!QDir().mkpath(draft + "/bin") || chmod(QFile::encodeName(draft + "/bin"), 0755) != 0)
        return errnoFailure(QStringLiteral("cannot create %1").arg(draft));
    auto done = unpackEntries({disk, slot}, draft);
    if (done && !QFileInfo::exists(draft + "/os-release"))
        done = fail(code::corrupt, QStringLiteral("the image has no os-release"));
    if (done && !QDir().rename(draft, directory))
        done = errnoFailure(QStringLiteral("cannot create %1").arg(directory));
    QDir(draft).removeRecursively();
    return done;
}

} // namespace qd::host
