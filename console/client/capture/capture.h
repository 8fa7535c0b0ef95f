// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QCborMap>
#include <functional>
#include <limits>

namespace qd::capture {

inline constexpr qsizetype kMaxFileBytes = 256 << 20;
inline constexpr qsizetype kMaxFrames = 1'000'000;
/// These two apply to the uncompressed size.
inline constexpr qsizetype kMaxFrameBytes = 16 << 20;
inline constexpr qsizetype kMaxExpandedBytes = 1 << 30;

/// One row: {connected, cluster, node}, as the console saw its connection.
inline const QString kSessionSource = QStringLiteral("$session");
/// The replies of calls, by replyKey().
inline const QString kRepliesSource = QStringLiteral("$replies");
/// Numbers, empty strings and the default kind of a metrics query are not part of the key.
QString replyKey(const QString &method, const QCborMap &params);

/// The history of some collections ("sources"), as compressed frames in time order. Copies are
/// cheap and independent. Times are milliseconds since 1970. README.md describes the file format.
class Capture {
public:
    /// Reset replaces a source's rows, Delta changes some, and Missing makes them unknown.
    enum class Kind : quint8 { Reset, Delta, Missing };
    /// CBOR by key. An empty value stands for a removed row.
    using Rows = QMap<QString, QByteArray>;
    struct Change {
        Kind kind = Kind::Delta;
        Rows rows;
    };

    /// A time before the last frame's counts as that frame's time.
    void add(qint64 time, const QString &source, Kind kind, const Rows &rows = {});
    /// What happened after `from`, up to and including `to`.
    Change between(const QString &source, qint64 from, qint64 to) const;
    /// The kind is Reset or Missing.
    Change at(const QString &source, qint64 time) const;

    /// {time, row} of each key that first appears after the source's first snapshot, oldest first.
    QList<std::pair<qint64, QByteArray>> arrivals(const QString &source) const;

    /// The first time at which the initial snapshots are complete.
    qint64 start() const;
    qint64 end() const { return m_frames.isEmpty() ? 0 : m_frames.last().time; }
    /// The size of the frames that trim() has not merged yet.
    qsizetype historyBytes() const { return m_historyBytes; }
    /// Merges the older half of the history into one snapshot. Later states do not change.
    void trim();

    QByteArray encode() const;
    static Result<Capture> decode(QByteArrayView bytes);
    /// Replaces the file atomically, with mode 0600.
    Result<void> save(const QString &path) const;
    static Result<Capture> load(const QString &path);

private:
    struct Frame {
        qint64 time = 0;
        Kind kind = Kind::Delta;
        QString source;
        quint32 expandedBytes = 0;
        QByteArray compressed;
    };
    using Visitor = std::function<void(const QString &key, const QByteArray &row)>;
    static constexpr qint64 kBeginning = std::numeric_limits<qint64>::min();

    /// Visits the newest version of each row that changed.
    Kind visit(const QString &source, qint64 from, qint64 to, const Visitor &visitor) const;
    static bool readRows(const Frame &frame, const Visitor &visitor);
    static qsizetype costOf(const Frame &frame);
    void push(Frame frame);

    QList<Frame> m_frames;
    qsizetype m_baseFrames = 0; ///< the snapshot that trim() wrote
    qsizetype m_historyBytes = 0;
};

/// Empty if the bytes are not a CBOR map.
QCborMap decodeRow(const QByteArray &row);

} // namespace qd::capture
