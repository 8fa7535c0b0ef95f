// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/files.h"

#include <QFile>
#include <archive.h>
#include <archive_entry.h>
#include <span>

namespace qd::images {

using ArchivePtr = std::unique_ptr<archive, int (*)(archive *)>;
using ByteSink = std::function<Result<void>(QByteArrayView)>;

inline Error tarError(archive *handle)
{
    const char *const cause = archive_error_string(handle);
    return {
        code::badInput,
        QStringLiteral("it is not a valid tar archive (%1)")
            .arg(QString::fromUtf8(cause ? cause : "unexpected end")),
        {},
        nullptr};
}

/// Walks a tar file that may be compressed. One libarchive reader decompresses and feeds a second,
/// so that every uncompressed byte is counted, including those between and after the entries.
class TarWalk {
public:
    using Visitor = std::function<Result<void>(archive_entry *, const QByteArray &path)>;
    /// Fills the buffer with uncompressed bytes, and gives their number: fewer only at the end.
    using Source = std::function<Result<qsizetype>(std::span<char>)>;

    TarWalk(UnpackBudget &budget, const CancelFlag &cancelled)
        : m_budget(budget)
        , m_cancelled(cancelled)
    {
        archive_read_support_filter_gzip(m_stream.get());
        archive_read_support_filter_zstd(m_stream.get());
        archive_read_support_format_raw(m_stream.get());
        archive_read_support_format_empty(m_stream.get());
        archive_read_support_format_tar(m_tar.get());
        archive_read_support_format_empty(m_tar.get());
    }

    Result<void> open(const QString &path)
    {
        archive_entry *entry = nullptr;
        if (archive_read_open_filename(m_stream.get(), QFile::encodeName(path), kMebibyte) < 0)
            return fail(tarError(m_stream.get()));
        const int status = archive_read_next_header(m_stream.get(), &entry);
        m_isAtEnd = status == ARCHIVE_EOF;
        return status < 0 ? fail(tarError(m_stream.get())) : Result<void>();
    }

    /// Replaces libarchive's decompressor.
    void readFrom(Source source) { m_source = std::move(source); }

    bool isCompressed() const { return archive_filter_count(m_stream.get()) > 1; }
    bool isZstd() const { return archive_filter_code(m_stream.get(), 0) == ARCHIVE_FILTER_ZSTD; }
    /// For a visitor: where the entry's first header starts, which may be an extended one.
    qint64 headerOffset() const { return archive_read_header_position(m_tar.get()); }
    /// For a visitor: the type in the entry's header, or '?' if the buffer no longer has it.
    /// libarchive reports unknown types as regular files.
    char typeFlag() const
    {
        constexpr qint64 bytesBeforeData = 512 - 156;
        const qint64 at = archive_filter_bytes(m_tar.get(), 0) - bytesBeforeData - m_bufferOffset;
        return at >= 0 && at < kBufferBytes ? m_buffer[at] : '?';
    }
    /// For a visitor, to read the entry's data without a copy.
    archive *reader() const { return m_tar.get(); }
    /// Accepts a stream that ends right after the data of its last entry, as Go's reader does.
    void allowMissingPadding() { m_allowsMissingPadding = true; }

    /// `sink` gets the uncompressed stream.
    Result<void> run(ByteSink sink, const Visitor &visit)
    {
        m_sink = std::move(sink);
        if (archive_read_open(m_tar.get(), this, nullptr, &TarWalk::feed, nullptr) < 0)
            return fail(cause());
        archive_entry *entry = nullptr;
        // A warning is about the character set of a name.
        for (int status = 0;
             (status = archive_read_next_header(m_tar.get(), &entry)) != ARCHIVE_EOF;) {
            if (status != ARCHIVE_OK && status != ARCHIVE_WARN)
                return fail(cause());
            m_entryEnd = archive_filter_bytes(m_tar.get(), 0) +
                         std::min<qint64>(archive_entry_size(entry), kMaxUnpackedBytes);
            const QByteArray path(archive_entry_pathname(entry));
            const auto accepted =
                m_budget.addEntry(path, archive_entry_hardlink(entry), archive_entry_size(entry))
                    .and_then([&] { return visit(entry, path); });
            QD_TRY(accepted);
        }
        while (refill() > 0) {
        }
        return m_state;
    }

    /// For a visitor: passes the entry's data to `sink`.
    Result<void> readData(const std::function<void(QByteArrayView)> &sink)
    {
        QByteArray buffer(kBufferBytes, Qt::Uninitialized);
        for (;;) {
            const la_ssize_t count = archive_read_data(m_tar.get(), buffer.data(), kBufferBytes);
            if (count <= 0)
                return count == 0 ? Result<void>() : fail(cause());
            sink(QByteArrayView(buffer).first(count));
        }
    }

private:
    static constexpr qsizetype kBufferBytes = 256 * 1024;

    static la_ssize_t feed(archive *, void *self, const void **bytes)
    {
        auto *const walk = static_cast<TarWalk *>(self);
        *bytes = walk->m_buffer.constData();
        const la_ssize_t count = walk->refill();
        walk->m_bufferOffset = walk->m_fedBytes;
        walk->m_fedBytes += count;
        return count == 0 ? walk->pad() : count;
    }

    la_ssize_t pad()
    {
        constexpr qint64 blockBytes = 512;
        const qint64 missing = (m_entryEnd + blockBytes - 1) / blockBytes * blockBytes - m_fedBytes;
        if (!m_allowsMissingPadding || m_fedBytes < m_entryEnd || missing <= 0)
            return 0;
        std::fill_n(m_buffer.data(), missing, '\0');
        m_fedBytes += missing;
        return missing;
    }

    Result<qsizetype> decompress(std::span<char> buffer)
    {
        const la_ssize_t count = archive_read_data(m_stream.get(), buffer.data(), buffer.size());
        return count < 0 ? fail(tarError(m_stream.get())) : Result<qsizetype>(count);
    }

    la_ssize_t refill()
    {
        if (m_isAtEnd || !m_state)
            return m_state ? 0 : -1;
        const auto read = m_source({m_buffer.data(), size_t(kBufferBytes)});
        const la_ssize_t count = read.value_or(-1);
        m_isAtEnd = count == 0;
        if (count < 0 || m_cancelled)
            m_state = fail(count < 0 ? read.error() : control::cancelledError());
        else
            m_state = m_budget.addStreamBytes(count).and_then(
                [&] { return m_sink(QByteArrayView(m_buffer).first(count)); });
        return m_state ? count : -1;
    }

    Error cause() const { return m_state ? tarError(m_tar.get()) : m_state.error(); }

    UnpackBudget &m_budget;
    const CancelFlag &m_cancelled;
    Source m_source = std::bind_front(&TarWalk::decompress, this);
    ByteSink m_sink;
    Result<void> m_state;
    bool m_isAtEnd = false;
    bool m_allowsMissingPadding = false;
    qint64 m_fedBytes = 0;     ///< to the tar reader
    qint64 m_bufferOffset = 0; ///< in the stream
    qint64 m_entryEnd = 0;     ///< the offset after the current entry's data
    QByteArray m_buffer{kBufferBytes, Qt::Uninitialized};
    ArchivePtr m_stream{archive_read_new(), &archive_read_free};
    ArchivePtr m_tar{archive_read_new(), &archive_read_free};
};

} // namespace qd::images
