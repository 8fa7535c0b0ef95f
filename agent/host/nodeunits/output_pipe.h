// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QSocketNotifier>
#include <memory>

namespace qd::nodeunits {

/// A pipe whose writing end somebody else gets; what is written there comes here.
class OutputPipe : public QObject {
    Q_OBJECT
public:
    explicit OutputPipe(QObject *parent = nullptr);
    /// Reads from a terminal instead, whose descriptor it takes.
    void readFrom(int file);
    ~OutputPipe() override;

    bool isOpen() const { return m_read >= 0; }
    /// To hand on, by a copy; then closed here, so that the end of the others' is the end.
    int writingEnd() const { return m_write; }
    void closeWritingEnd();
    /// Off: what is written waits, and then its writer.
    void setReading(bool on);
    /// All that is there now.
    void readRest();

Q_SIGNALS:
    /// Text comes in whole characters.
    void came(const QByteArray &bytes);

private:
    void listen();
    void close();
    bool read();
    void give(qsizetype size);

    int m_read = -1;
    int m_write = -1;
    QByteArray m_bytes; ///< the beginning of a character whose end has not come
    std::unique_ptr<QSocketNotifier> m_notifier;
};

} // namespace qd::nodeunits
