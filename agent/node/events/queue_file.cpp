// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/events/queue_file.h"

#include "shared/base/log.h"

#include <QDir>
#include <QFileInfo>

namespace qd::events {

QueueFile::QueueFile(const QString &path)
    : m_file(path)
{
}

DecodedSegment QueueFile::load()
{
    if (m_file.fileName().isEmpty() || m_file.size() == 0 || !open())
        return {};
    m_size = m_file.size();
    return decodeSegment(m_file.read(kMaxSegmentBytes)).value_or(DecodedSegment{{}, true});
}

void QueueFile::append(const Entry &entry)
{
    QByteArray bytes = m_size == 0 ? emptySegment() : QByteArray();
    appendEntry(bytes, entry);
    write(bytes);
}

void QueueFile::replace(const QList<Entry> &entries)
{
    if (m_size > 0 && open() && !m_file.resize(0))
        return warn();
    m_size = 0;
    if (entries.isEmpty())
        return;
    QByteArray bytes = emptySegment();
    for (const Entry &entry : entries)
        appendEntry(bytes, entry);
    write(bytes);
}

bool QueueFile::open()
{
    if (m_file.isOpen() || m_file.fileName().isEmpty())
        return m_file.isOpen();
    QDir().mkdir(QFileInfo(m_file).path());
    if (!m_file.open(
            QIODevice::ReadWrite | QIODevice::Unbuffered, QFile::ReadOwner | QFile::WriteOwner))
        warn();
    return m_file.isOpen();
}

void QueueFile::write(const QByteArray &bytes)
{
    if (!open())
        return;
    if (m_file.seek(m_size) && m_file.write(bytes) == bytes.size()) {
        m_size += bytes.size();
        return;
    }
    warn();
    m_file.resize(m_size); // removes a partial entry
}

void QueueFile::warn()
{
    if (!std::exchange(m_hasWarned, true))
        qCWarning(lcNode).noquote()
            << QStringLiteral("Cannot use %1: %2. Queued log records will not survive a restart.")
                   .arg(m_file.fileName(), m_file.errorString());
}

} // namespace qd::events
