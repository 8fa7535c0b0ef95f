// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QSocketNotifier>
#include <memory>

namespace qd::nodeunits {

/// A pipe whose reading end somebody else gets. What is to be read there comes in frames: four
/// bytes of length, the largest first, and so many bytes; a frame of none is the end. Behind a
/// length of all ones stands how large a terminal is now: rows and columns, two bytes each.
class InputPipe : public QObject {
    Q_OBJECT
public:
    explicit InputPipe(QObject *parent = nullptr);
    /// Writes to a terminal, whose descriptor it takes.
    explicit InputPipe(int file, QObject *parent = nullptr);
    ~InputPipe() override;

    /// To hand on, by a copy; then closed here, so that the end of the others' is the end.
    int readingEnd() const { return m_read; }
    void closeReadingEnd();
    /// Whole frames, or parts of some.
    void take(const QByteArray &bytes);

Q_SIGNALS:
    /// So many bytes have left for the reader, or were for one that is gone.
    void had(qint64 bytes);

private:
    void writeTo(int file);
    void unpack();
    void resize(const char *size) const;
    void write();
    void close();

    int m_read = -1;
    int m_write = -1;
    QByteArray m_frames; ///< that have not come as a whole
    QByteArray m_bytes;  ///< that wait for the reader
    bool m_isEnding = false;
    std::unique_ptr<QSocketNotifier> m_notifier;
};

} // namespace qd::nodeunits
