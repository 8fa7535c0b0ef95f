// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/gzip_reader.h"
#include "agent/containers/images/loose_layer.h"
#include "agent/containers/images/tar_walk.h"

#include <QSemaphore>
#include <array>
#include <clocale>
#include <sys/xattr.h>
#include <tar.h>

namespace qd::images {
namespace {

constexpr qint64 kMaxNameBytes = 32 * kMebibyte;
/// The size of a layer is unknown until its end, so its space is reserved in steps.
constexpr qint64 kRoomStepBytes = 16 * kMebibyte;
/// A file of this size goes to the disk at once, which shortens the store's final sync.
constexpr qint64 kMinEarlyWriteBytes = 128 << 10;

/// TarWalk has already refused "..".
QByteArray pathInLayer(const QByteArray &name)
{
    QByteArray path = kLayerRoot;
    for (const QByteArray &part : name.split('/')) {
        if (!part.isEmpty() && part != ".")
            path.append('/').append(part);
    }
    return path;
}

/// Whether libarchive and umoci create the same file, and an overlay gives it no special meaning.
bool isOrdinaryEntry(archive_entry *entry, char typeFlag)
{
    const char *name = nullptr;
    const void *value = nullptr;
    size_t size = 0;
    archive_entry_xattr_reset(entry);
    while (archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK) {
        const QByteArray key(name);
        const bool isPlain = key.startsWith("user.") && !key.startsWith("user.overlay.") &&
                             key != "user.rootlesscontainers";
        if (size == 0 || (!isPlain && key != "security.capability"))
            return false;
    }
    if (typeFlag == REGTYPE || typeFlag == AREGTYPE)
        return archive_entry_filetype(entry) == AE_IFREG && archive_entry_sparse_count(entry) == 0;
    if (archive_entry_size(entry) != 0)
        return false;
    switch (typeFlag) {
    case LNKTYPE:
        return qstrlen(archive_entry_hardlink(entry)) > 0;
    case SYMTYPE:
        return qstrlen(archive_entry_symlink(entry)) > 0;
    case CHRTYPE:
        return archive_entry_rdev(entry) != 0; // an overlay's whiteout
    default:
        return typeFlag == BLKTYPE || typeFlag == DIRTYPE || typeFlag == FIFOTYPE;
    }
}

/// Hashes on a second thread. That is a third of the work, and most images have one large layer.
class ParallelHasher {
public:
    ParallelHasher() { m_thread.setMaxThreadCount(1); }

    void add(QByteArrayView bytes)
    {
        m_free.acquire();
        std::string &copy = m_copies[m_added++ % kCopies];
        copy.assign(bytes.data(), size_t(bytes.size()));
        m_thread.start([this, &copy] {
            m_hash.add(copy);
            m_free.release();
        });
    }

    QString finish()
    {
        m_thread.waitForDone();
        return m_hash.finish();
    }

private:
    static constexpr int kCopies = 4;

    control::Hasher m_hash;
    std::array<std::string, kCopies> m_copies;
    size_t m_added = 0;
    QSemaphore m_free{kCopies};
    QThreadPool m_thread; ///< last, so that its destructor waits for the work first
};

/// Passes a layer's entries to libarchive's extractor, which writes to the current directory.
///
/// Invariant: each parent of an entry is in `directories`. Such a path did not exist before it
/// became a directory, and is never replaced. So no path leads through a symbolic link.
class LayerExtraction {
public:
    LayerExtraction(LooseLayer &layer, SharedBudget &budget, const CancelFlag &cancelled)
        : m_layer(layer)
        , m_budget(budget)
        , m_walk(layer.content, cancelled)
    {
    }

    Result<void> run()
    {
        QD_TRY(m_walk.open(m_layer.blobFile));
        m_walk.allowMissingPadding();
        m_layer.isZstd = m_walk.isZstd();
        m_layer.blob.isCompressed = m_walk.isCompressed() && !m_layer.isZstd;
        if (m_layer.blob.isCompressed)
            m_walk.readFrom(std::bind_front(&GzipReader::read, &m_gzip));
        QD_TRY(m_walk.run(
            std::bind_front(&LayerExtraction::addBytes, this),
            std::bind_front(&LayerExtraction::addEntry, this)));
        m_layer.diffId = "sha256:" + m_hash.finish();
        QD_TRY(addParents(kLayerRoot)); // of an empty layer
        return needsUmociIf(archive_write_close(m_disk.get()) != ARCHIVE_OK, "a write failed");
    }

private:
    Result<void> addBytes(QByteArrayView bytes)
    {
        m_hash.add(bytes);
        m_layer.streamBytes += bytes.size();
        if (m_layer.streamBytes % kRoomStepBytes < bytes.size())
            QD_TRY(checkFreeSpace(m_layer.directory, 0));
        const std::lock_guard lock(m_budget.mutex);
        return m_budget.content.addStreamBytes(bytes.size());
    }

    Result<void> addEntry(archive_entry *entry, const QByteArray &rawPath)
    {
        QD_TRY(reserve(archive_entry_size(entry)));
        const int warning = archive_errno(m_walk.reader()); // EILSEQ: a name is not ASCII
        QD_TRY(needsUmociIf(warning != 0 && warning != EILSEQ, "a damaged header"));
        QD_TRY(needsUmociIf(!isOrdinaryEntry(entry, m_walk.typeFlag()), "an unusual entry"));
        const QByteArray path = pathInLayer(rawPath);
        const QByteArray parent = parentInLayer(path);
        if (path.contains("/.wh."))
            return addWhiteout(parent, path.sliced(parent.size() + 1));
        QD_TRY(needsUmociIf(m_layer.directories.contains(path), "a directory is replaced"));
        QD_TRY(addParents(parent));
        if (m_walk.typeFlag() == DIRTYPE)
            QD_TRY(addDirectory(path, {}));
        else
            QD_TRY(needsUmociIf(path == kLayerRoot, "the root is not a directory"));
        if (const char *const target = archive_entry_hardlink(entry))
            archive_entry_copy_hardlink(entry, pathInLayer(target).constData());
        archive_entry_copy_pathname(entry, path.constData());
        if (!archive_entry_atime_is_set(entry))
            archive_entry_set_atime(
                entry, archive_entry_mtime(entry), archive_entry_mtime_nsec(entry));
        return write(entry, parent);
    }

    Result<void> reserve(qint64 fileBytes)
    {
        if (const qint64 needed = m_layer.content.diskBytes(); needed > m_reservedBytes) {
            m_room.reset();
            // The image may turn out not to fit. A volume's floor is above the level at which the
            // kubelet evicts pods.
            QD_TRY_ASSIGN(
                room, control::tryReserveRoom(
                          m_layer.directory, fileBytes + kRoomStepBytes, control::RoomUse::Volume));
            m_room = *room;
            m_reservedBytes = needed + kRoomStepBytes;
        }
        const std::lock_guard lock(m_budget.mutex);
        return m_budget.content.addLayer(1, fileBytes);
    }

    Result<void> countName(const QByteArray &name)
    {
        constexpr qint64 overheadBytes = 128;
        m_budget.nameBytes += name.size() + overheadBytes;
        return needsUmociIf(m_budget.nameBytes > kMaxNameBytes, "too many names");
    }

    Result<void> addDirectory(const QByteArray &path, const LooseLayer::Directory &directory)
    {
        struct stat about {};
        QD_TRY(needsUmociIf(
            lstat(path.constData(), &about) == 0 || errno != ENOENT,
            "a file is used as a directory"));
        if (directory.isImplied && mkdir(path.constData(), 0755) != 0)
            return errnoFailure("cannot create a directory");
        m_layer.directories.emplace(path, directory);
        return countName(path);
    }

    Result<void> addParents(QByteArray path)
    {
        QByteArrayList missing;
        for (; !path.isEmpty() && !m_layer.directories.contains(path); path = parentInLayer(path))
            missing.prepend(path);
        for (const QByteArray &each : std::as_const(missing)) {
            QD_TRY(checkFreeSpace(m_layer.directory, 0)); // only entries are reserved
            QD_TRY(addDirectory(each, {.isImplied = true}));
        }
        return {};
    }

    /// A whiteout does not imply its directory.
    Result<void> addWhiteout(const QByteArray &parent, const QByteArray &name)
    {
        QD_TRY(addParents(kLayerRoot));
        const auto found = m_layer.directories.find(parent);
        QD_TRY(needsUmociIf(found == m_layer.directories.end(), "a whiteout has no directory"));
        if (name == ".wh..wh..opq")
            found->second.isOpaque = true;
        else
            found->second.whiteouts.append(name.sliced(qstrlen(".wh.")));
        return countName(name);
    }

    Result<void> write(archive_entry *entry, const QByteArray &parent)
    {
        int options = ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME |
                      ARCHIVE_EXTRACT_XATTR | ARCHIVE_EXTRACT_NO_AUTODIR |
                      ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS;
        // This checks a hard link's target, and the invariant again. It opens every parent, so it
        // is not repeated for a regular file beside the previous entry.
        if (parent != m_checkedParent || m_walk.typeFlag() != REGTYPE)
            options |= ARCHIVE_EXTRACT_SECURE_SYMLINKS;
        m_checkedParent = parent;
        archive_write_disk_set_options(m_disk.get(), options);
        if (archive_read_extract2(m_walk.reader(), entry, m_disk.get()) != ARCHIVE_OK)
            return fail(code::io, QString::fromUtf8(archive_error_string(m_walk.reader())));
        if (archive_entry_size(entry) >= kMinEarlyWriteBytes) {
            const FileDescriptor file(
                open(archive_entry_pathname(entry), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
            sync_file_range(file.get(), 0, 0, SYNC_FILE_RANGE_WRITE); // the sync reports errors
        }
        return {};
    }

    LooseLayer &m_layer;
    SharedBudget &m_budget;
    GzipReader m_gzip{m_layer.blobFile};
    TarWalk m_walk;
    ParallelHasher m_hash;
    control::Reservation m_room;
    qint64 m_reservedBytes = 0; ///< in all steps
    QByteArray m_checkedParent;
    ArchivePtr m_disk{archive_write_disk_new(), &archive_write_free};
};

} // namespace

Result<LooseLayer> extractLayer(LooseLayer layer, SharedBudget &budget, const CancelFlag &cancelled)
{
    QD_TRY(makeSubdirectory(layer.directory));
    // A new thread, because it gets its own directory, umask and locale.
    const auto extract = [&]() -> Result<void> {
        // In a UTF-8 locale, libarchive would normalize names.
        static const locale_t bytes = newlocale(LC_ALL_MASK, "C", nullptr);
        uselocale(bytes);
        if (unshare(CLONE_FS) != 0 || chdir(QFile::encodeName(layer.directory).constData()) != 0 ||
            chmod(".", 0700) != 0) // an inherited setgid bit would spread
            return errnoFailure("cannot enter " + layer.directory);
        umask(022);
        QD_TRY(needsUmociIf(
            getxattr(".", "system.posix_acl_default", nullptr, 0) > 0,
            "files would inherit an ACL"));
        return LayerExtraction(layer, budget, cancelled).run();
    };
    QD_TRY(onNewThread(extract));
    return layer;
}

} // namespace qd::images
