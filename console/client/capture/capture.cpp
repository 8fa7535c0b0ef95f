// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/capture/capture.h"

#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QSet>
#include <QtEndian>
#include <zlib.h>

namespace qd::capture {
namespace {

constexpr QByteArrayView kMagic = "QDCAPTURE\n";
constexpr quint32 kFormatVersion = 1;
constexpr qsizetype kTargetFrameBytes = 256 << 10;
constexpr qsizetype kTrimBatchRows = 1'000;
/// Sources that begin this soon after the first frame belong to the initial snapshot.
constexpr qint64 kInitialSnapshotMs = 5'000;
constexpr qint64 kMaxTimeMs = 253'402'300'799'000; // the end of the year 9999

template <class T>
void putNumber(QByteArray &out, T number)
{
    out.resize(out.size() + qsizetype(sizeof(T)));
    qToBigEndian(number, out.end() - sizeof(T));
}

void putBlob(QByteArray &out, const QByteArray &bytes)
{
    putNumber(out, quint32(bytes.size()));
    out += bytes;
}

/// After a read past the end, `ok` is false and every result is empty.
struct FieldReader {
    QByteArrayView rest;
    bool ok = true;

    QByteArrayView take(qsizetype size)
    {
        ok = ok && size <= rest.size();
        return ok ? std::exchange(rest, rest.sliced(size)).first(size) : QByteArrayView();
    }
    template <class T>
    T number()
    {
        const QByteArrayView bytes = take(sizeof(T));
        return ok ? qFromBigEndian<T>(bytes.data()) : T();
    }
    QByteArrayView blob() { return take(number<quint32>()); }
};

} // namespace

QString replyKey(const QString &method, const QCborMap &params)
{
    QStringList fields;
    for (const auto &field : params) {
        const QString term = field.first.toString() + u'=' + field.second.toString();
        if (!field.second.toString().isEmpty() && term != QLatin1String("kind=node"))
            fields.append(term);
    }
    fields.sort();
    return method + u' ' + fields.join(u' ');
}

QCborMap decodeRow(const QByteArray &row)
{
    QCborParserError error;
    const QCborValue value = QCborValue::fromCbor(row, &error);
    return error.error == QCborError::NoError ? value.toMap() : QCborMap();
}

qsizetype Capture::costOf(const Frame &frame)
{
    return frame.compressed.size() + 2 * qsizetype(sizeof(Frame));
}

void Capture::push(Frame frame)
{
    m_historyBytes += costOf(frame);
    m_frames.append(std::move(frame));
}

void Capture::add(qint64 time, const QString &source, Kind kind, const Rows &rows)
{
    auto row = rows.cbegin();
    do {
        QByteArray plain;
        for (; row != rows.cend() && plain.size() < kTargetFrameBytes; ++row) {
            putBlob(plain, row.key().toUtf8());
            putBlob(plain, row.value());
        }
        const QByteArray compressed = qCompress(plain, 1).sliced(4); // without Qt's size prefix
        push(
            {std::max(time, end()), std::exchange(kind, Kind::Delta), source, quint32(plain.size()),
             compressed});
    } while (row != rows.cend());
}

bool Capture::readRows(const Frame &frame, const Visitor &visitor)
{
    // qUncompress() would grow its buffer beyond the declared size.
    QByteArray plain(frame.expandedBytes, Qt::Uninitialized);
    uLongf size = frame.expandedBytes;
    if (size > 0 && (uncompress(
                         reinterpret_cast<Bytef *>(plain.data()), &size,
                         reinterpret_cast<const Bytef *>(frame.compressed.constData()),
                         uLong(frame.compressed.size())) != Z_OK ||
                     size != frame.expandedBytes))
        return false;
    FieldReader in{plain};
    while (in.ok && !in.rest.isEmpty()) {
        const QByteArrayView key = in.blob();
        const QByteArrayView row = in.blob();
        if (in.ok && visitor)
            visitor(QString::fromUtf8(key), row.toByteArray());
    }
    return in.ok;
}

Capture::Kind
Capture::visit(const QString &source, qint64 from, qint64 to, const Visitor &visitor) const
{
    const auto isInRange = [&](const Frame &frame) {
        return frame.time > from && frame.time <= to && frame.source == source;
    };
    const auto first = std::find_if(m_frames.crbegin(), m_frames.crend(), [&](const Frame &frame) {
        return frame.time <= from || (frame.kind != Kind::Delta && isInRange(frame));
    });
    const bool restarts = first != m_frames.crend() && first->time > from;
    const Kind kind = restarts ? first->kind : from == kBeginning ? Kind::Missing : Kind::Delta;
    if (kind == Kind::Missing)
        return kind;
    QSet<QString> seen;
    for (auto frame = m_frames.crbegin(); frame != (restarts ? first + 1 : first); ++frame) {
        if (!isInRange(*frame))
            continue;
        readRows(*frame, [&](const QString &key, const QByteArray &row) {
            if (!seen.contains(key) && !(restarts && row.isEmpty()))
                visitor(key, row);
            seen.insert(key);
        });
    }
    return kind;
}

Capture::Change Capture::between(const QString &source, qint64 from, qint64 to) const
{
    Change change;
    change.kind = visit(source, from, to, [&change](const QString &key, const QByteArray &row) {
        change.rows.insert(key, row);
    });
    return change;
}

Capture::Change Capture::at(const QString &source, qint64 time) const
{
    return between(source, kBeginning, time);
}

QList<std::pair<qint64, QByteArray>> Capture::arrivals(const QString &source) const
{
    QList<std::pair<qint64, QByteArray>> found;
    QSet<QString> seen;
    std::optional<qint64> firstTime;
    for (const Frame &frame : m_frames) {
        if (frame.source != source)
            continue;
        firstTime = firstTime.value_or(frame.time);
        readRows(frame, [&](const QString &key, const QByteArray &row) {
            if (frame.time > *firstTime && !seen.contains(key))
                found.emplaceBack(frame.time, row);
            seen.insert(key);
        });
    }
    return found;
}

qint64 Capture::start() const
{
    QSet<QString> seen;
    qint64 time = 0;
    for (const Frame &frame : m_frames) {
        if (frame.time > m_frames.first().time + kInitialSnapshotMs)
            break;
        if (!seen.contains(frame.source))
            time = frame.time;
        seen.insert(frame.source);
    }
    return time;
}

void Capture::trim()
{
    QSet<QString> sources;
    qint64 cut = 0;
    qsizetype merged = 0;
    for (qsizetype i = 0; i < m_frames.size() && merged <= m_historyBytes / 2; ++i) {
        cut = m_frames.at(i).time;
        merged += i < m_baseFrames ? 0 : costOf(m_frames.at(i));
    }
    for (const Frame &frame : std::as_const(m_frames))
        sources.insert(frame.source);
    Capture trimmed;
    for (const QString &source : std::as_const(sources)) {
        Rows batch;
        Kind next = Kind::Reset;
        const Kind kind =
            visit(source, kBeginning, cut, [&](const QString &key, const QByteArray &row) {
                batch.insert(key, row);
                if (batch.size() == kTrimBatchRows)
                    trimmed.add(
                        cut, source, std::exchange(next, Kind::Delta), std::exchange(batch, {}));
            });
        trimmed.add(cut, source, kind == Kind::Missing ? kind : next, batch);
    }
    trimmed.m_baseFrames = trimmed.m_frames.size();
    trimmed.m_historyBytes = 0;
    for (const Frame &frame : std::as_const(m_frames)) {
        if (frame.time > cut)
            trimmed.push(frame);
    }
    *this = std::move(trimmed);
}

QByteArray Capture::encode() const
{
    QByteArray out = kMagic.toByteArray();
    putNumber(out, kFormatVersion);
    putNumber(out, quint32(m_frames.size()));
    for (const Frame &frame : m_frames) {
        putNumber(out, frame.time);
        putNumber(out, quint8(frame.kind));
        putBlob(out, frame.source.toUtf8());
        putNumber(out, frame.expandedBytes);
        putBlob(out, frame.compressed);
    }
    return out;
}

Result<Capture> Capture::decode(QByteArrayView bytes)
{
    FieldReader in{bytes};
    if (in.take(kMagic.size()) != kMagic)
        return fail(code::badInput, QStringLiteral("not a Quarterdeck capture"));
    if (const auto version = in.number<quint32>(); in.ok && version != kFormatVersion)
        return fail(
            code::unsupported,
            QStringLiteral("format version %1 is not supported; update Quarterdeck").arg(version));
    const qsizetype count = in.number<quint32>();
    if (count > kMaxFrames)
        return fail(code::limit, QStringLiteral("more than %1 frames").arg(kMaxFrames));
    Capture capture;
    qsizetype expanded = 0;
    while (in.ok && capture.m_frames.size() < count) {
        Frame frame;
        frame.time = in.number<qint64>();
        frame.kind = Kind(in.number<quint8>());
        frame.source = QString::fromUtf8(in.blob());
        frame.expandedBytes = in.number<quint32>();
        frame.compressed = in.blob().toByteArray();
        expanded += frame.expandedBytes;
        if (frame.expandedBytes > kMaxFrameBytes || expanded > kMaxExpandedBytes)
            return fail(code::limit, QStringLiteral("the uncompressed data is too large"));
        in.ok = in.ok && frame.kind <= Kind::Missing && frame.time >= capture.end() &&
                frame.time <= kMaxTimeMs && readRows(frame, {});
        capture.push(std::move(frame));
    }
    if (!in.ok || !in.rest.isEmpty() || count == 0)
        return fail(code::corrupt, QStringLiteral("the file is truncated or corrupt"));
    return capture;
}

Result<void> Capture::save(const QString &path) const
{
    return replaceFile(path, encode(), 0600);
}

Result<Capture> Capture::load(const QString &path)
{
    return readFileBytes(path, kMaxFileBytes).and_then([&path](const QByteArray &bytes) {
        return decode(bytes).map_error([&path](const Error &error) {
            return error.during(QStringLiteral("Cannot read %1").arg(path));
        });
    });
}

} // namespace qd::capture
