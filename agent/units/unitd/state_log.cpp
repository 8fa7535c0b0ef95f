// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/state_log.h"

#include "shared/base/crc32c.h"
#include "shared/base/log.h"

#include "shared/os/files.h"
#include <QCborValue>
#include <QFile>
#include <QtEndian>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

const QByteArray kMagic = "quarterdeck-unitd state";
constexpr int kFormat = 1;
constexpr qsizetype kRecordHead = 8;
constexpr qint64 kLeastLimit = 1024 * 1024;
constexpr qint64 kGrowth = 4; ///< of the file, until it is written anew

QByteArray recordOf(const QCborMap &map)
{
    const QByteArray body = QCborValue(map).toCbor();
    QByteArray out(kRecordHead, Qt::Uninitialized);
    qToLittleEndian(quint32(body.size()), out.data());
    qToLittleEndian(crc32c(body), out.data() + 4);
    return out + body;
}

} // namespace

StateLog::StateLog(QString path, QByteArray boot)
    : m_path(std::move(path))
    , m_head(kMagic + ' ' + QByteArray::number(kFormat) + ' ' + std::move(boot) + '\n')
{
}

StateLog::~StateLog() = default;

Result<std::optional<SavedState>> StateLog::read() const
{
    QFile file(m_path);
    if (!file.exists())
        return std::nullopt;
    if (!file.open(QIODevice::ReadOnly))
        return fail(code::io, QStringLiteral("cannot read %1: %2").arg(m_path, file.errorString()));
    const QByteArray text = file.readAll();
    const qsizetype end = text.indexOf('\n') + 1;
    const QByteArrayList words = text.left(std::max<qsizetype>(end - 1, 0)).split(' ');
    const int format = words.value(2).toInt();
    if (!text.startsWith(kMagic + ' ') || format < 1)
        return fail(
            code::corrupt, QStringLiteral("%1 is not a unit engine state file").arg(m_path));
    if (format > kFormat)
        return fail(
            code::unsupported,
            QStringLiteral("%1 has format %2, but this unit engine supports formats up to %3")
                .arg(m_path)
                .arg(format)
                .arg(kFormat));
    if (text.left(end) != m_head)
        return std::nullopt; // of an earlier start of the machine: nothing of it lives
    SavedState out;
    for (qsizetype at = end; at < text.size();) {
        const qsizetype left = text.size() - at - kRecordHead;
        const qsizetype size = left < 0 ? 0 : qFromLittleEndian<quint32>(text.constData() + at);
        if (left < 0 || size > left)
            break; // cut off
        const QByteArray body = text.mid(at + kRecordHead, size);
        const QCborValue map = QCborValue::fromCbor(body);
        if (crc32c(body) != qFromLittleEndian<quint32>(text.constData() + at + 4) || !map.isMap())
            return fail(
                code::corrupt, QStringLiteral("%1 is damaged at byte %2").arg(m_path).arg(at));
        out.add(map.toMap());
        at += kRecordHead + size;
    }
    return out;
}

bool StateLog::keep(const QCborMap &changes)
{
    if (m_hasEnded)
        return true;
    const QByteArray record = recordOf(changes);
    if (!m_file.isValid() || m_size + record.size() > m_limit || !writeAll(m_file.get(), record))
        return false;
    m_size += record.size();
    return true;
}

/// The old file is whole until the new one is.
void StateLog::keepAll(const QCborMap &everything)
{
    const QByteArray text = m_head + recordOf(everything);
    const QByteArray path = QFile::encodeName(m_path);
    const QByteArray fresh = path + ".new";
    m_file.reset();
    m_file = openFile(QFile::decodeName(fresh), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND);
    if (m_file.isValid() && writeAll(m_file.get(), text) &&
        ::rename(fresh.constData(), path.constData()) == 0) {
        m_size = text.size();
        m_limit = std::max(kLeastLimit, kGrowth * m_size);
        return;
    }
    if (!std::exchange(m_hasComplained, true))
        qCWarning(lcUnits).noquote()
            << "cannot save the unit engine's state to" << m_path << ':' << strerror(errno);
    // A state that is not of now is worse than none.
    ::unlink(path.constData());
    m_file.reset();
}

void StateLog::end()
{
    m_hasEnded = true;
    ::unlink(QFile::encodeName(m_path).constData());
}

} // namespace qd::units
