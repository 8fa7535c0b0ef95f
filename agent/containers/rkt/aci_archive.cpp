// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/aci_archive.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/cluster/control/file_digest.h"
#include "agent/containers/rkt/common.h"

#include <QDir>
#include <QScopeGuard>
#include <archive.h>
#include <archive_entry.h>

namespace qd::appc {
namespace {

using ArchiveHandle = std::unique_ptr<archive, int (*)(archive *)>;
using EntryHandle = std::unique_ptr<archive_entry, void (*)(archive_entry *)>;
using EntryVisitor = std::function<Result<void>(archive *, archive_entry *)>;

/// A warning of a tar reader or writer is about the character set of a name.
Result<void> checkArchive(archive *handle, la_ssize_t status, int worstAccepted = ARCHIVE_WARN)
{
    if (status >= worstAccepted)
        return {};
    const char *const cause = archive_error_string(handle);
    const bool isFull = archive_errno(handle) == ENOSPC;
    return invalid(isFull ? qt_error_string(ENOSPC) : cause ? cause : "truncated archive");
}

Result<ArchiveHandle> openArchive(const QString &path, int (*enableFormat)(archive *))
{
    ArchiveHandle reader(archive_read_new(), &archive_read_free);
    archive_read_support_filter_gzip(reader.get());
    archive_read_support_filter_bzip2(reader.get());
    archive_read_support_filter_xz(reader.get());
    enableFormat(reader.get());
    QD_TRY(checkArchive(
        reader.get(), archive_read_open_filename(reader.get(), QFile::encodeName(path), 1 << 16)));
    return reader;
}

Result<void> readContent(archive *reader, const std::function<Result<void>(QByteArrayView)> &sink)
{
    char buffer[1 << 16];
    for (;;) {
        const la_ssize_t count = archive_read_data(reader, buffer, sizeof buffer);
        if (count <= 0)
            return checkArchive(reader, count, 0);
        QD_TRY(sink(QByteArrayView(buffer, count)));
    }
}

Result<void> visitEntries(archive *reader, const EntryVisitor &visit)
{
    for (archive_entry *entry = nullptr;;) {
        const int status = archive_read_next_header(reader, &entry);
        if (status == ARCHIVE_EOF)
            return {};
        QD_TRY(checkArchive(reader, status == ARCHIVE_RETRY ? ARCHIVE_FATAL : status));
        QD_TRY(visit(reader, entry));
    }
}

/// Presents a directory like a tar archive of its content.
Result<void> visitDirectory(const QString &path, const EntryVisitor &visit)
{
    const QByteArray root = QFile::encodeName(path) + "/.";
    const ArchiveHandle disk(archive_read_disk_new(), &archive_read_free);
    archive_read_disk_set_behavior(
        disk.get(), ARCHIVE_READDISK_NO_SPARSE | ARCHIVE_READDISK_NO_FFLAGS);
    QD_TRY(checkArchive(disk.get(), archive_read_disk_open(disk.get(), root)));
    QHash<std::pair<quint64, qint64>, QByteArray> inodes;
    return visitEntries(disk.get(), [&](archive *reader, archive_entry *entry) {
        archive_read_disk_descend(reader);
        const QByteArray name =
            cleanEntryPath(QByteArray(archive_entry_pathname(entry)).mid(root.size()));
        archive_entry_copy_pathname(entry, name);
        if (archive_entry_filetype(entry) == AE_IFREG && archive_entry_nlink(entry) > 1) {
            QByteArray &first = inodes[{archive_entry_dev(entry), archive_entry_ino64(entry)}];
            if (first.isEmpty())
                first = name;
            else
                archive_entry_copy_hardlink(entry, first);
        }
        return visit(reader, entry);
    });
}

/// Leaves out the entry for "." of an ACI.
Result<void> visitLayer(const Layer &layer, const EntryVisitor &visit)
{
    const auto filtered = [&](archive *reader, archive_entry *entry) {
        const bool isTop = cleanEntryPath(archive_entry_pathname(entry)).isEmpty();
        return isTop && !layer.isDocker ? Result<void>() : visit(reader, entry);
    };
    if (QFileInfo(layer.file).isDir())
        return visitDirectory(layer.file, filtered);
    const auto reader = openArchive(layer.file, [](archive *handle) {
        archive_read_support_format_empty(handle);
        return archive_read_support_format_tar(handle);
    });
    return reader.and_then([&](const auto &open) { return visitEntries(open.get(), filtered); });
}

Result<Layer> listLayer(const QString &path, bool isDocker, QByteArray &manifest)
{
    const QFileInfo file(path);
    Layer layer{file.absoluteFilePath(), isDocker};
    images::UnpackBudget budget(file.isDir() ? images::kMaxUnpackedBytes : file.size());
    const QByteArray prefix = isDocker ? "rootfs/" : "";
    QHash<QByteArray, qsizetype> linkable;
    QD_TRY(visitLayer(layer, [&](archive *reader, archive_entry *raw) -> Result<void> {
        const QByteArray name = archive_entry_pathname(raw);
        const QByteArray link = archive_entry_hardlink(raw);
        QD_TRY(budget.addEntry(name, link, archive_entry_size(raw)));
        if (!isDocker && name.startsWith('/'))
            return invalid("unrecognized file path in layout: " + quoted(name));
        Entry entry{cleanEntryPath(prefix + name)};
        entry.isDirectory = link.isEmpty() && archive_entry_filetype(raw) == AE_IFDIR;
        if (!link.isEmpty()) {
            entry.linkTarget = linkable.value(cleanEntryPath(prefix + link), -1);
            if (entry.linkTarget < 0)
                return invalid("the hard link " + quoted(name) + " has no target in rootfs");
        }
        if (!entry.isDirectory && entry.path != "manifest")
            linkable.insert(entry.path, link.isEmpty() ? layer.entries.size() : entry.linkTarget);
        layer.entries.append(entry);
        if (entry.path != "manifest")
            return {};
        if (archive_entry_filetype(raw) != AE_IFREG ||
            archive_entry_size(raw) > images::kMaxDocumentBytes)
            return invalid("the manifest must be a regular file of at most 4 MiB");
        manifest.clear();
        return readContent(reader, [&manifest](QByteArrayView bytes) {
            manifest += bytes;
            return Result<void>();
        });
    }));
    return layer;
}

class ImageWriter {
public:
    explicit ImageWriter(ImageFormat format)
        : m_format(format)
        , m_handle(isOnDisk() ? archive_write_disk_new() : archive_write_new(), &archive_write_free)
    {
    }

    Result<void> open(const QString &path)
    {
        archive *const handle = m_handle.get();
        if (isOnDisk()) {
            // The merge plan already keeps every path inside; these flags are a second check.
            archive_write_disk_set_options(
                handle, ARCHIVE_EXTRACT_SECURE_SYMLINKS | ARCHIVE_EXTRACT_SECURE_NODOTDOT |
                            ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS | ARCHIVE_EXTRACT_OWNER |
                            ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_XATTR);
            return QDir::setCurrent(path) ? Result<void>() : systemError(u"cannot open", path);
        }
        archive_write_set_format_pax_restricted(handle);
        if (m_format == ImageFormat::Gzip)
            archive_write_add_filter_gzip(handle);
        return check(archive_write_open_filename(handle, QFile::encodeName(path)));
    }

    Result<void> add(const char *name, mode_t mode, const QByteArray &content = {})
    {
        const EntryHandle entry(archive_entry_new(), &archive_entry_free);
        archive_entry_copy_pathname(entry.get(), name);
        archive_entry_set_mode(entry.get(), mode);
        archive_entry_set_size(entry.get(), content.size());
        QD_TRY(check(archive_write_header(m_handle.get(), entry.get())));
        return content.isEmpty() ? Result<void>() : write(content);
    }

    Result<void> copy(archive *reader, archive_entry *entry, const Placement &place)
    {
        const auto type = archive_entry_filetype(entry);
        if (isOnDisk() && (type == AE_IFCHR || type == AE_IFBLK)) {
            m_skipped.insert(place.path);
            return {};
        }
        if (m_skipped.contains(place.linkTarget))
            return {};
        const bool isLink = !place.linkTarget.isEmpty();
        archive_entry_copy_pathname(entry, place.path);
        archive_entry_copy_hardlink(entry, isLink ? place.linkTarget.constData() : nullptr);
        archive_entry_sparse_clear(entry);
        if (isLink || type != AE_IFREG)
            archive_entry_set_size(entry, 0);
        if (isOnDisk())
            dropPrivilegedAttributes(entry);
        QD_TRY(check(archive_write_header(m_handle.get(), entry)));
        if (archive_entry_size(entry) > 0)
            QD_TRY(readContent(reader, [this](QByteArrayView bytes) { return write(bytes); }));
        return check(archive_write_finish_entry(m_handle.get()));
    }

    Result<void> close()
    {
        if (!m_skipped.isEmpty())
            m_warnings.append(
                QStringLiteral("not unpacking %1 device node(s)").arg(m_skipped.size()));
        const auto closed = check(archive_write_close(m_handle.get()));
        printWarnings(m_warnings);
        return closed;
    }

private:
    static constexpr qsizetype kMaxWarnings = 10;

    bool isOnDisk() const { return m_format == ImageFormat::Directory; }

    void warn(const QString &text)
    {
        if (m_warnings.size() < kMaxWarnings && !m_warnings.contains(text))
            m_warnings.append(text);
    }

    Result<void> check(int status)
    {
        if (status == ARCHIVE_WARN && isOnDisk())
            warn(archive_error_string(m_handle.get()));
        return checkArchive(m_handle.get(), status);
    }

    Result<void> write(QByteArrayView bytes)
    {
        archive *const handle = m_handle.get();
        return checkArchive(
            handle, archive_write_data(handle, bytes.data(), size_t(bytes.size())), 0);
    }

    /// Attributes such as trusted.overlay.redirect would instruct the node's kernel.
    void dropPrivilegedAttributes(archive_entry *entry)
    {
        const EntryHandle original(archive_entry_clone(entry), &archive_entry_free);
        archive_entry_xattr_clear(entry);
        archive_entry_xattr_reset(original.get());
        const char *name = nullptr;
        const void *value = nullptr;
        for (size_t size = 0;
             archive_entry_xattr_next(original.get(), &name, &value, &size) == 0;) {
            if (QByteArrayView(name).startsWith("user.") ||
                qstrcmp(name, "security.capability") == 0)
                archive_entry_xattr_add_entry(entry, name, value, size);
            else
                warn("not unpacking the extended attribute " + quoted(name));
        }
    }

    ImageFormat m_format;
    ArchiveHandle m_handle;
    QSet<QByteArray> m_skipped;
    QStringList m_warnings;
};

} // namespace

Result<Aci> readAci(const QString &path)
{
    Aci aci;
    QD_TRY_ASSIGN(layer, listLayer(path, false, aci.manifestText));
    QD_TRY(checkLayout(layer->entries));
    const auto manifest = parseImageManifest(aci.manifestText, &aci.warnings);
    if (!manifest)
        return fail(manifest.error().during("image manifest validation failed"));
    aci.layer = *layer;
    aci.manifest = *manifest;
    return aci;
}

Result<Layer> readDockerLayer(const QString &path)
{
    QByteArray unused;
    return listLayer(path, true, unused);
}

Result<QString> decompressAci(const QString &source, const QString &target)
{
    QD_TRY_ASSIGN(reader, openArchive(source, archive_read_support_format_raw));
    const FileDescriptor file = openFile(target, O_WRONLY | O_CREAT | O_EXCL, 0644);
    if (!file.isValid())
        return systemError(u"cannot create", target);
    control::Hasher hash(control::Hasher::Algorithm::Sha512);
    images::UnpackBudget budget(QFileInfo(source).size());
    QD_TRY(visitEntries(reader->get(), [&](archive *stream, archive_entry *) {
        return readContent(stream, [&](QByteArrayView bytes) -> Result<void> {
            QD_TRY(budget.addStreamBytes(bytes.size()));
            QD_TRY(control::checkFreeSpace(target, bytes.size()));
            hash.add(bytes);
            return writeAll(file.get(), bytes) ? Result<void>()
                                               : errnoFailure("cannot write " + target);
        });
    }));
    return "sha512-" + hash.finish();
}

Result<void> writeImage(
    const QList<Layer> &layers, const QByteArray &manifest, const QString &path, ImageFormat format)
{
    const MergePlan plan = planMerge(layers);
    const auto restore =
        qScopeGuard([previous = QDir::currentPath()] { QDir::setCurrent(previous); });
    ImageWriter writer(format); // its destructor may still use relative paths
    QD_TRY(writer.open(path));
    QD_TRY(writer.add("manifest", AE_IFREG | 0644, manifest));
    const auto hasRoot = [](const auto &placements) {
        return std::any_of(placements.begin(), placements.end(), [](const Placement &place) {
            return place.path == "rootfs";
        });
    };
    if (std::ranges::none_of(plan, hasRoot))
        QD_TRY(writer.add("rootfs", AE_IFDIR | 0755));
    for (qsizetype i = 0; i < layers.size(); ++i) {
        qsizetype index = 0;
        QD_TRY(visitLayer(layers[i], [&](archive *reader, archive_entry *entry) -> Result<void> {
            const auto place = plan[i].find(index++);
            if (place == plan[i].end())
                return {};
            if (format == ImageFormat::Directory)
                QD_TRY(control::checkFreeSpace(".", archive_entry_size(entry)));
            return writer.copy(reader, entry, *place);
        }));
    }
    return writer.close();
}

} // namespace qd::appc
